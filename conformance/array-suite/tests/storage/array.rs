//! The emulator's disk array in memory, behind ports that defects can be planted in.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use array_suite::{Answer, Bus, Options, Port, Subject, Timing, Tool, Validation};
use scsi::{InitiatorPort, Isid, Lun, Outcome};
use scsi_target::{Config, PortId, UnitConfig};

const BLOCKS: usize = 4096;
const LUN: Lun = Lun(0);

/// An array with one LUN. Clones share it.
#[derive(Clone)]
pub(crate) struct Array(Arc<Mutex<scsi_target::Array>>);

impl Array {
    pub(crate) fn new(serial: &str) -> Self {
        Self::of(UnitConfig::disk(LUN, BLOCKS as u64, serial))
    }

    pub(crate) fn of(unit: UnitConfig) -> Self {
        let config = Config {
            name: "iqn.2024-01.example:array".into(),
            port_groups: vec![1],
            units: vec![unit],
        };
        Self(Arc::new(Mutex::new(
            scsi_target::Array::new(config).unwrap(),
        )))
    }

    pub(crate) fn put(&self, offset: u64, bytes: &[u8]) {
        assert!(self.0.lock().unwrap().put(LUN, offset, bytes));
    }

    /// The blocks, the keys and the reservation.
    pub(crate) fn state(&self) -> (Vec<u8>, Vec<u8>, Vec<u8>) {
        let blocks = self.0.lock().unwrap().peek(LUN, 0, 64 * 4096).unwrap();
        let read = |action| {
            let cdb = [0x5e, action, 0, 0, 0, 0, 0, 0x10, 0, 0];
            // Without PRGENERATION, which only ever grows.
            let data = self.nexus(99, 0).insist(&cdb, &[]).data;
            data.into_iter().skip(4).collect()
        };
        (blocks, read(0), read(1))
    }

    pub(crate) fn nexus(&self, host: u8, session: u8) -> Nexus {
        let array = self.clone();
        let name = format!("iqn.2024-01.example:{host}");
        let port = InitiatorPort::new(name, Isid([0x80, 0, 0, 0, 0, session]));
        Nexus {
            array,
            port,
            session,
        }
    }

    /// A healthy host with one path, which can open more sessions.
    pub(crate) fn host(&self, number: u8) -> Host {
        Host {
            number,
            paths: vec![self.nexus(number, 0)],
            bus: Bus::Iscsi,
            sessions: Some(|number| number),
            filter: Arc::new(pass),
            tool: None,
        }
    }

    pub(crate) fn hosts(&self, count: u8) -> Vec<Host> {
        (1..=count).map(|number| self.host(number)).collect()
    }
}

/// An I_T nexus.
#[derive(Clone)]
pub(crate) struct Nexus {
    pub array: Array,
    port: InitiatorPort,
    session: u8,
}

impl Nexus {
    pub(crate) fn send(&self, cdb: &[u8], data: &[u8]) -> Answer {
        let mut array = self.array.0.lock().unwrap();
        let known = array.session(&self.port, PortId(0));
        let nexus = known.or_else(|| array.attach(&self.port, PortId(0)));
        match array.send(nexus.unwrap(), LUN, cdb, data) {
            Outcome::Good(data) => Answer { data, ..status(0) },
            Outcome::ReservationConflict => status(CONFLICT),
            Outcome::CheckCondition(it) => {
                let code = u16::from_be_bytes([it.additional.0, it.additional.1]);
                check(it.key as u8, code)
            }
            other => panic!("{other:?}"),
        }
    }

    /// Whether it is a session on a host's first path; those on the second count from 100.
    pub(crate) fn is_first_path(&self) -> bool {
        self.session < 100
    }

    /// Repeats a command after unit attentions.
    pub(crate) fn insist(&self, cdb: &[u8], data: &[u8]) -> Answer {
        let mut replies = std::iter::repeat_with(|| self.send(cdb, data));
        replies
            .find(|it| !matches!(it.sense, Some((6, _))))
            .unwrap()
    }

    /// PERSISTENT RESERVE OUT that must succeed.
    pub(crate) fn out(&self, action: u8, kind: u8, [key, other]: [u64; 2]) {
        let list = [key.to_be_bytes(), other.to_be_bytes(), [0; 8]].concat();
        let reply = self.insist(&[0x5f, action, kind, 0, 0, 0, 0, 0, 24, 0], &list);
        assert_eq!(reply.status, 0);
    }

    /// Registers and reserves.
    pub(crate) fn own(&self, key: u64, kind: u8) {
        self.out(6, 0, [0, key]);
        self.out(1, kind, [key, 0]);
    }
}

pub(crate) const CONFLICT: u8 = 0x18;

pub(crate) fn status(status: u8) -> Answer {
    let sense = None;
    let data = Vec::new();
    Answer {
        status,
        sense,
        data,
    }
}

pub(crate) fn check(key: u8, code: u16) -> Answer {
    let sense = Some((key, code));
    Answer { sense, ..status(2) }
}

pub(crate) type Reply = Result<Answer, String>;
/// What a host's storage stack does with a CDB and its data, given the host's paths.
pub(crate) type Filter = Arc<dyn Fn(&[Nexus], &[u8], &[u8]) -> Reply + Send + Sync>;

/// The healthy stack: it registers on all paths, and sends everything else on the first.
pub(crate) fn pass(paths: &[Nexus], cdb: &[u8], data: &[u8]) -> Reply {
    let reply = paths[0].send(cdb, data);
    if matches!(cdb, [0x5f, 0 | 6, ..]) && reply.status == 0 {
        paths[1..].iter().for_each(|it| drop(it.insist(cdb, data)));
    }
    Ok(reply)
}

#[derive(Clone)]
pub(crate) struct Host {
    pub number: u8,
    pub paths: Vec<Nexus>,
    pub bus: Bus,
    /// The session that the array takes an extra one for; `None` as for a block device.
    pub sessions: Option<fn(u8) -> u8>,
    pub filter: Filter,
    /// What its multipath tool does instead of `filter`, or why that cannot be used.
    pub tool: Option<Result<Filter, String>>,
}

impl Host {
    pub(crate) fn with(
        self,
        filter: impl Fn(&[Nexus], &[u8], &[u8]) -> Reply + Send + Sync + 'static,
    ) -> Self {
        let filter = Arc::new(filter);
        Self { filter, ..self }
    }

    pub(crate) fn with_two_paths(mut self) -> Self {
        let second = self.paths[0].array.nexus(self.number, 100);
        self.paths.push(second);
        self
    }

    fn through(&self, path: Nexus) -> Box<dyn Port> {
        let paths = vec![path];
        Box::new(Self {
            paths,
            ..self.clone()
        })
    }
}

impl Port for Host {
    fn name(&self) -> String {
        format!("host {}", self.number)
    }

    fn send(&mut self, cdb: &[u8], data_out: &[u8], _: usize) -> Reply {
        (self.filter)(&self.paths, cdb, data_out)
    }

    fn disconnect(&mut self) -> bool {
        self.sessions.is_some()
    }

    fn bus(&self) -> Bus {
        self.bus
    }

    fn paths(&mut self) -> Result<Vec<Box<dyn Port>>, String> {
        let paths = self.paths.iter().filter(|_| self.paths.len() > 1);
        Ok(paths.map(|path| self.through(path.clone())).collect())
    }

    fn tool(&mut self) -> Option<Tool> {
        let through = |filter| {
            Box::new(Self {
                filter,
                ..self.clone()
            }) as Box<dyn Port>
        };
        let port = self.tool.clone()?.map(through);
        Some(Tool { name: "tool", port })
    }

    fn extra_session(&mut self, number: u16) -> Result<Option<Box<dyn Port>>, String> {
        let session = self.sessions.map(|it| it(number.try_into().unwrap()));
        let Nexus {
            array,
            session: first,
            ..
        } = &self.paths[0];
        Ok(session.map(|it| self.through(array.nexus(self.number, first + it))))
    }
}

/// Options with a folder of their own, no waits, and a time limit that no busy machine reaches.
pub(crate) fn options() -> (Options, tempfile::TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let options = Options {
        may_write: true,
        folder: folder.path().to_owned(),
        timing: Timing {
            interval: Duration::ZERO,
            limit: Duration::from_secs(60),
        },
        ..Options::default()
    };
    (options, folder)
}

pub(crate) fn subject(hosts: Vec<Host>) -> Subject {
    let boxed = |host| Box::new(host) as Box<dyn Port>;
    Subject::Hosts(hosts.into_iter().map(boxed).collect())
}

pub(crate) fn validate(hosts: Vec<Host>, options: &Options) -> Validation {
    array_suite::validate(subject(hosts), options, &|_| {}).unwrap()
}
