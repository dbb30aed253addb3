//! Learns from the iSCSI target of an array which nodes hold the reservations of its disks: by
//! polling it, and from the log that it prints (`target --log-reservations`).
//!
//! A target that the lab runs is queried at its control socket, because an initiator cannot find
//! out who holds a disk by the SCSI command RESERVE, which clusters of Windows Server 2003 use.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::Duration;

use base::{DiskId, NodeId};
use lab_plan::Plan;
use runtime::INITIATOR_NAME;
use scsi::Lun;
use serde::Deserialize;
use serde_json::{Value, json};

use super::history::Event;
use super::input::Input;

/// The interval of polls while nobody requests one.
const POLL_EVERY: Duration = Duration::from_millis(250);
/// How long the target may take to answer.
pub(super) const LOOK_MAX: Duration = Duration::from_millis(500);

/// One entry of a target's reservation log.
#[derive(Debug, Deserialize)]
pub(crate) struct Reserved {
    lun: u16,
    /// The iSCSI name of the holder.
    holder: Option<String>,
    pub(super) monotonic_ns: u64,
}

impl Reserved {
    /// Converts an entry of the array with this index for the invariant checkers.
    pub(super) fn event(&self, array: usize, plan: &Plan) -> Option<Event> {
        let mut disks = plan.disks.iter();
        Some(Event::Reserved {
            disk: disks.find(|it| it.array == array && it.lun == self.lun)?.id,
            holder: self.holder.as_deref().and_then(node_of),
        })
    }
}

/// Starts a thread that polls `holders` and sends each change to `inbox`. It polls periodically,
/// and also on request: `asked` yields a sender, which is notified after that poll. The thread ends
/// when `asked` is closed.
pub(super) fn poll(
    mut holders: impl FnMut() -> Option<Vec<(DiskId, Option<NodeId>)>> + Send + 'static,
    asked: Receiver<Sender<()>>,
    inbox: Sender<Input>,
) {
    thread::spawn(move || {
        let mut known = BTreeMap::new();
        loop {
            let asker = asked.recv_timeout(POLL_EVERY);
            if let Err(RecvTimeoutError::Disconnected) = asker {
                return;
            }
            for (disk, holder) in holders().unwrap_or_default() {
                if known.insert(disk, holder) != Some(holder) {
                    let _closing = inbox.send(Input::Holder(disk, holder));
                }
            }
            if let Ok(asker) = asker {
                let _ignored = asker.send(());
            }
        }
    });
}

/// Queries a target's control socket for the holder of each disk; `None` if it does not answer.
pub(super) fn at_control(
    control: &Path,
    disks: &[(DiskId, Lun)],
) -> Option<Vec<(DiskId, Option<NodeId>)>> {
    let stream = UnixStream::connect(control).ok()?;
    let answer = request(stream, &[("show", "holders".to_owned())], LOOK_MAX).ok()?;
    let answer: Value = serde_json::from_str(&answer).ok()?;
    let holder = |(disk, lun): &(DiskId, Lun)| {
        let names = answer["reply"].get(lun.0.to_string())?;
        Some((*disk, names[0].as_str().and_then(node_of)))
    };
    disks.iter().map(holder).collect()
}

/// Sends one request to a target's control socket, and returns its answer. A repeated key is a
/// list.
pub(super) fn request(
    mut stream: UnixStream,
    words: &[(&str, String)],
    timeout: Duration,
) -> std::io::Result<String> {
    let mut lists: BTreeMap<&str, Vec<&String>> = BTreeMap::new();
    for (key, word) in words {
        lists.entry(key).or_default().push(word);
    }
    stream.set_read_timeout(Some(timeout))?;
    writeln!(stream, "{}", json!(lists))?;
    let mut answer = String::new();
    BufReader::new(stream).read_line(&mut answer)?;
    Ok(answer)
}

/// Returns the node that an iSCSI name belongs to.
fn node_of(initiator: &str) -> Option<NodeId> {
    NodeId::new(initiator.strip_prefix(INITIATOR_NAME)?.parse().ok()?)
}
