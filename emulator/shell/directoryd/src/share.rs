//! Handles control commands for virtual servers and their shares. This is the part of the Windows
//! server service (LanManServer) that cluster resources use to create and check shares.
//!
//! Shares move bulk data, so they have threads of their own.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

use shares::{
    Admission, BlockDisk, Contents, ImageFile, LunAddress, ShareSpec, Shares, lay_out_blank,
};
use tokio::runtime::{Builder, Runtime};

use crate::accounts::Accounts;
use crate::clients::Clients;
use crate::dns::Dns;
use crate::netbios::Netbios;
use crate::options::Options;
use crate::server::StartError;
use control::Fields;

/// The number of threads that serve shares.
const WORKERS: usize = 2;

/// The virtual servers, which listen on the SMB port of the emulated Active Directory.
pub(crate) struct VirtualServers {
    shares: Shares,
    clients: Arc<Clients>,
    dns: Arc<Dns>,
    netbios: Option<Arc<Netbios>>,
    domain: String,
    port: u16,
    /// The runtime of the shares; shut down in the background on drop.
    runtime: Option<Runtime>,
}

impl std::fmt::Debug for VirtualServers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("VirtualServers")
            .field("shares", &self.shares)
            .finish_non_exhaustive()
    }
}

impl Drop for VirtualServers {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

impl VirtualServers {
    /// Creates an empty set of servers. Clients log on with domain accounts; if the options name no
    /// users, anonymous access is allowed.
    pub(crate) fn new(
        options: &Options,
        accounts: Arc<Accounts>,
        dns: Arc<Dns>,
        netbios: Option<Arc<Netbios>>,
    ) -> Result<Self, StartError> {
        let clients = Arc::new(Clients {
            accounts,
            admits_anybody: options.users.is_empty(),
        });
        let runtime = Builder::new_multi_thread()
            .worker_threads(WORKERS)
            .thread_name("shares")
            .enable_all()
            .build()?;
        Ok(Self {
            shares: Shares::new(Arc::clone(&clients) as Arc<dyn Admission>, options.admitted),
            clients,
            dns,
            netbios,
            domain: options.domain.clone(),
            port: options.ports().smb,
            runtime: Some(runtime),
        })
    }

    /// Parses and executes a command.
    pub(crate) fn perform(&self, fields: &Fields) -> Result<(), String> {
        let command = ServerCommand::read(fields, self.port)?;
        let runtime = self.runtime.as_ref();
        let runtime = runtime.ok_or("the directory is about to stop")?;
        runtime.block_on(self.carry_out(command))
    }

    async fn carry_out(&self, command: ServerCommand) -> Result<(), String> {
        let ServerCommand { server, action } = command;
        let done = match action {
            Action::Online { at } => {
                tokio::task::block_in_place(|| self.clients.join(&server))?;
                let online = self.shares.bring_online(&server, at).await;
                online.map_err(|error| error.to_string())?;
                tokio::task::block_in_place(|| self.register_names(&server, at))?;
                Ok(())
            }
            Action::Offline => {
                let offline = self.shares.take_offline(&server).await;
                // The DNS records remain, as they do for an offline network name.
                if let (Ok(()), Some(netbios)) = (&offline, &self.netbios) {
                    netbios.give_up(&server);
                }
                offline
            }
            Action::Remove { share } => self.shares.remove(&server, &share).await,
            Action::Flags { share, flags } => self.shares.set_flags(&server, &share, flags).await,
            Action::Readers { share, path, users } => {
                let set = self.shares.set_readers(&server, &share, &path, &users);
                set.await
            }
            Action::Add { share, place } => {
                let contents = place.open().await?;
                self.shares.add(&server, share.with(contents)).await
            }
        };
        done.map_err(|error| error.to_string())
    }

    /// Registers the server's name in NetBIOS and DNS.
    fn register_names(&self, server: &str, at: SocketAddr) -> Result<(), String> {
        if let (IpAddr::V4(address), Some(netbios)) = (at.ip(), &self.netbios) {
            netbios.host(server, address);
        }
        self.dns.register(server, &self.domain, at)
    }
}

/// A command for a virtual server.
#[derive(Debug, PartialEq, Eq)]
struct ServerCommand {
    server: String,
    action: Action,
}

#[derive(Debug, PartialEq, Eq)]
enum Action {
    Online {
        at: SocketAddr,
    },
    Offline,
    Add {
        share: Wanted,
        place: Place,
    },
    Remove {
        share: String,
    },
    Flags {
        share: String,
        flags: u32,
    },
    Readers {
        share: String,
        path: String,
        users: Vec<String>,
    },
}

/// The settings of a share to add, without its contents.
#[derive(Debug, PartialEq, Eq)]
struct Wanted {
    name: String,
    remark: String,
    flags: u32,
    is_read_only: bool,
}

impl Wanted {
    fn with(self, contents: Contents) -> ShareSpec {
        ShareSpec {
            name: self.name,
            remark: self.remark,
            flags: self.flags,
            is_read_only: self.is_read_only,
            contents,
        }
    }
}

/// The storage that backs a share.
#[derive(Debug, PartialEq, Eq)]
enum Place {
    Folder(PathBuf),
    Image(PathBuf, Label),
    Lun(LunAddress, Label),
}

/// The volume label for formatting a blank disk; without a label a blank disk is refused.
type Label = Option<String>;

impl Place {
    async fn open(self) -> Result<Contents, String> {
        let (disk, label): (Box<dyn BlockDisk>, Label) = match self {
            Self::Folder(folder) => return Ok(Contents::Folder(folder)),
            Self::Image(path, label) => {
                let image = ImageFile::open(&path);
                let why = |error| format!("cannot use the disk {}: {error}", path.display());
                (Box::new(image.map_err(why)?), label)
            }
            Self::Lun(address, label) => {
                let lun = address.open().await;
                (Box::new(lun.map_err(|error| error.to_string())?), label)
            }
        };
        let Some(label) = label else {
            return Ok(Contents::Volume(disk));
        };
        laid_out(disk, label).await.map(Contents::Volume)
    }
}

async fn laid_out(
    mut disk: Box<dyn BlockDisk>,
    label: String,
) -> Result<Box<dyn BlockDisk>, String> {
    let work = tokio::task::spawn_blocking(move || {
        let laid_out = lay_out_blank(disk.as_mut(), &label);
        laid_out.map(|()| disk)
    });
    let done = work.await.map_err(|error| error.to_string())?;
    done.map_err(|error| format!("cannot lay the disk out: {error}"))
}

/// The valid keys of a command.
const KNOWN: [&str; 17] = [
    "server",
    "share",
    "do",
    "at",
    "folder",
    "image",
    "portal",
    "target",
    "lun",
    "initiator",
    "label",
    "key",
    "flags",
    "remark",
    "read-only",
    "path",
    "users",
];

impl ServerCommand {
    fn read(fields: &Fields, port: u16) -> Result<Self, String> {
        if let Some(key) = fields.keys().find(|key| !KNOWN.contains(&key.as_str())) {
            return Err(format!(
                "`{key}` is not known to virtual servers; valid keys: {}",
                KNOWN.join(", ")
            ));
        }
        let read = Reader { fields };
        let server = read.text("server")?.to_owned();
        let action = match (read.text("do")?, fields.contains_key("share")) {
            ("online", false) => {
                let at: IpAddr = read.parsed("at", "an address such as 127.0.0.2")?;
                let at = SocketAddr::new(at, port);
                Action::Online { at }
            }
            ("offline", false) => Action::Offline,
            ("remove", true) => Action::Remove {
                share: read.text("share")?.to_owned(),
            },
            ("flags", true) => Action::Flags {
                share: read.text("share")?.to_owned(),
                flags: read.flags()?,
            },
            ("readers", true) => Action::Readers {
                share: read.text("share")?.to_owned(),
                path: read.text("path")?.to_owned(),
                users: fields.get("users").cloned().unwrap_or_default(),
            },
            ("add", true) => Action::Add {
                share: read.wanted()?,
                place: read.place()?,
            },
            (other, _) => {
                return Err(format!(
                    "`{other}` is not a valid action: use online or offline for a virtual server, \
                     or add, remove, flags or readers with `share`"
                ));
            }
        };
        Ok(Self { server, action })
    }
}

struct Reader<'a> {
    fields: &'a Fields,
}

impl<'a> Reader<'a> {
    fn maybe(&self, key: &str) -> Option<&'a str> {
        match self.fields.get(key)?.as_slice() {
            [field_value] => Some(field_value),
            _ => None,
        }
    }

    fn text(&self, key: &str) -> Result<&'a str, String> {
        self.maybe(key)
            .filter(|it| !it.is_empty())
            .ok_or_else(|| format!("`{key}` is missing, or is not one word"))
    }

    fn parsed<T: std::str::FromStr>(&self, key: &str, what: &str) -> Result<T, String> {
        let text = self.text(key)?;
        text.parse()
            .map_err(|_| format!("`{key}` must be {what}, not `{text}`"))
    }

    /// Parses a decimal number, or a hexadecimal one with the prefix `0x`.
    fn number(&self, key: &str) -> Result<u64, String> {
        let text = self.text(key)?;
        let number = match text.strip_prefix("0x") {
            Some(digits) => u64::from_str_radix(digits, 16),
            None => text.parse(),
        };
        number.map_err(|_| format!("`{key}` must be a number such as 0x0800, not `{text}`"))
    }

    fn flags(&self) -> Result<u32, String> {
        let flags = self.number("flags")?;
        u32::try_from(flags).map_err(|_| "`flags` are 32 bits".to_owned())
    }

    fn wanted(&self) -> Result<Wanted, String> {
        let is_read_only = match self.maybe("read-only") {
            None | Some("false") => false,
            Some("true") => true,
            Some(other) => return Err(format!("`read-only` is true or false, not `{other}`")),
        };
        Ok(Wanted {
            name: self.text("share")?.to_owned(),
            remark: self.maybe("remark").unwrap_or_default().to_owned(),
            flags: match self.fields.contains_key("flags") {
                true => self.flags()?,
                false => 0,
            },
            is_read_only,
        })
    }

    fn place(&self) -> Result<Place, String> {
        let given = |key: &str| self.fields.contains_key(key);
        let label = self.maybe("label").map(str::to_owned);
        match (given("folder"), given("image"), given("target")) {
            (true, false, false) => Ok(Place::Folder(self.text("folder")?.into())),
            (false, true, false) => Ok(Place::Image(self.text("image")?.into(), label)),
            (false, false, true) => {
                let address = LunAddress {
                    portal: self.parsed("portal", "an address such as 127.0.0.1:3260")?,
                    target: self.text("target")?.to_owned(),
                    lun: self.parsed("lun", "a unit's number")?,
                    initiator: self.text("initiator")?.to_owned(),
                    key: match given("key") {
                        true => Some(self.number("key")?),
                        false => None,
                    },
                };
                Ok(Place::Lun(address, label))
            }
            _ => Err("a share needs exactly one of `folder`, `image` and `target`".to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fields(text: &str) -> Fields {
        let pair = |pair: &str| {
            let (key, field_value) = pair.split_once(": ").unwrap();
            (key.to_owned(), vec![field_value.to_owned()])
        };
        text.split(", ").map(pair).collect()
    }

    fn read(text: &str) -> Result<Action, String> {
        ServerCommand::read(&fields(text), 10_445).map(|it| it.action)
    }

    #[test]
    fn orders_are_read_in_words() {
        let at = "127.0.0.2:10445".parse().unwrap();
        let online = read("server: FS1, do: online, at: 127.0.0.2");
        assert_eq!(online, Ok(Action::Online { at }));
        let wanted = Action::Add {
            share: Wanted {
                name: "data".into(),
                remark: String::new(),
                flags: 0x800,
                is_read_only: false,
            },
            place: Place::Lun(
                LunAddress {
                    portal: "127.0.0.1:3260".parse().unwrap(),
                    target: "iqn.a:b".into(),
                    lun: 1,
                    initiator: "iqn.a:n1".into(),
                    key: Some(171),
                },
                None,
            ),
        };
        let text = "server: FS1, share: data, do: add, flags: 0x0800, portal: 127.0.0.1:3260, \
                    target: iqn.a:b, lun: 1, initiator: iqn.a:n1, key: 0xab";
        assert_eq!(read(text), Ok(wanted));
    }

    #[test]
    fn what_makes_no_sense_is_reported() {
        for (text, why) in [
            ("server: FS1, do: dance", "`dance` is not a valid action"),
            ("server: FS1, do: online", "`at` is missing"),
            ("server: FS1, do: online, at: here", "not `here`"),
            ("server: FS1, share: a, do: add", "exactly one of"),
            ("server: FS1, share: a, do: flags, flags: x", "0x0800"),
            (
                "server: FS1, do: offline, colour: red",
                "`colour` is not known",
            ),
        ] {
            let error = read(text).unwrap_err();
            assert!(error.contains(why), "{text}: {error}");
        }
    }
}
