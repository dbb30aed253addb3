//! Finds the ledgers of a cluster among all that this account has on this machine.
//!
//! A member with quorum is asked for the cluster's identity. Without one, as after a power-off,
//! the names of the hosts decide. Ledgers of formats 1 to 3 have only the name of their folder, and
//! the nodes in their entries. A ledger that cannot be placed is reported, and never rolled back.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::{Path, PathBuf};
use std::{fs, io};

use lab_file::RealCluster;

use super::identity::{self, Identity, host};
use super::{ENTRIES, Journal, entries, for_each_member, unless_absent};
use crate::cluster::Cluster;
use crate::operation::RemoteOperation;

/// The ledgers of one cluster, each locked.
#[derive(Debug)]
pub(crate) struct Ledgers {
    /// The newest, or the place for a new one.
    pub(crate) newest: Journal,
    /// The others, newest first.
    pub(crate) older: VecDeque<Journal>,
    /// A sentence for each further ledger that may be of this cluster.
    pub(crate) doubts: Vec<String>,
}

/// Returns the folder of all ledgers. It is not temporary, because changes to a cluster outlast a
/// restart of this machine.
pub(crate) fn root() -> Result<PathBuf, String> {
    let state = platform::state_folder().ok_or("no folder for the ledger: set LOOKSALIVE_STATE")?;
    Ok(state.join("clusters"))
}

/// Returns the files of all ledgers of this account on this machine, whatever their cluster.
///
/// # Errors
/// Their folder cannot be read.
pub fn all_ledgers() -> io::Result<Vec<PathBuf>> {
    // Without a state folder, no run has been able to write one.
    let folders = root().map_or(Ok(Vec::new()), |it| folders_in(&it))?;
    Ok(folders.iter().map(|it| it.join(ENTRIES)).collect())
}

/// Returns the folders that have a ledger, in order.
fn folders_in(root: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = unless_absent(fs::read_dir(root))?.into_iter().flatten();
    let mut folders: Vec<PathBuf> = entries
        .map(|it| Ok(it?.path()))
        .collect::<io::Result<_>>()?;
    folders.retain(|it| it.join(ENTRIES).exists());
    folders.sort();
    Ok(folders)
}

/// Returns the folder that a new ledger gets, unless it has that of another cluster.
pub(crate) fn usual_folder(root: &Path, file: &RealCluster) -> PathBuf {
    let first = file.nodes.iter().map(|(_, destination)| destination).min();
    let name = file.name.as_deref().unwrap_or("unnamed");
    root.join(slug(&format!("{name}-{}", first.map_or("", |it| it))))
}

/// Finds and locks the ledgers of a cluster. It is only contacted if one may be its own.
pub(crate) fn find(root: &Path, cluster: &mut Cluster) -> Result<Ledgers, String> {
    let failed = |folder: &Path, why: io::Error| format!("{}: {why}", folder.display());
    let usual = usual_folder(root, &cluster.file);
    let mut stored = Stored::all(root, &usual).map_err(|why| failed(root, why))?;
    stored.retain(|it| it.may_be_of(&cluster.file));
    let seen = match stored.is_empty() {
        true => Sighting::default(),
        false => Sighting::of(cluster),
    };
    let mut own = Vec::new();
    let mut doubts = Vec::new();
    for it in stored {
        match it.owner(&cluster.file, &seen) {
            Owner::Other => {}
            Owner::This if cluster.file.name.is_some() => {
                let mut journal = Journal::at(&it.folder).map_err(|why| failed(&it.folder, why))?;
                journal.aliases = it.aliases(&cluster.file, &seen);
                own.push(journal);
            }
            Owner::This => doubts.push(it.doubt("the subject file does not name the cluster")),
            Owner::Unknown(why) => doubts.push(it.doubt(&why)),
        }
    }
    own.sort_by_key(Journal::age);
    let mut older = VecDeque::from(own);
    let newest = match older.pop_front() {
        Some(newest) => newest,
        None => {
            let numbered = (2..u32::MAX).map(|it| usual.with_extension(it.to_string()));
            let mut folders = [usual.clone()].into_iter().chain(numbered);
            let free = folders.find(|it| !it.join(ENTRIES).exists());
            let free = free.as_ref().unwrap_or(&usual);
            Journal::at(free).map_err(|why| failed(free, why))?
        }
    };
    Ok(Ledgers {
        newest,
        older,
        doubts,
    })
}

fn slug(text: &str) -> String {
    let text = text.to_lowercase();
    text.replace(|it: char| !it.is_alphanumeric(), "-")
}

fn hosts(file: &RealCluster) -> impl Iterator<Item = String> {
    file.nodes.iter().map(|(_, destination)| host(destination))
}

/// What the nodes in a subject file say about themselves now.
#[derive(Debug, Default)]
struct Sighting {
    /// The name in the file of each node that answers, by its own name in lower case.
    aliases: BTreeMap<String, String>,
    /// `None` unless a member with quorum answers.
    identity: Option<Identity>,
}

impl Sighting {
    fn of(cluster: &mut Cluster) -> Self {
        let looks = cluster.look_past_silent_nodes();
        let answers = looks.iter().filter_map(|(alias, look)| {
            let name = look.as_ref().ok()?.host.to_lowercase();
            Some((name, alias.clone()))
        });
        let aliases = answers.collect();
        let identity = cluster.speaker.clone().and_then(|alias| {
            let look = looks.get(&alias)?.as_ref().ok()?;
            let setup = cluster.setup_of(&alias).ok()?;
            Some(Identity::reported(&cluster.file, look, &setup, &aliases))
        });
        // A node that was only slow must not count as powered off in what follows.
        for alias in cluster.away.clone() {
            cluster.note_return(&alias);
        }
        Self { aliases, identity }
    }

    fn has_node(&self, name: &str) -> bool {
        let mut listed = self.identity.iter();
        self.aliases.contains_key(name) || listed.any(|it| it.nodes.contains_key(name))
    }
}

/// The cluster that a ledger is of.
#[derive(Debug, PartialEq, Eq)]
enum Owner {
    This,
    Other,
    /// It cannot be told, for this reason.
    Unknown(String),
}

const NO_MEMBER: &str = "no member with quorum answers";

/// What is known of a ledger on the disk.
#[derive(Debug)]
struct Stored {
    folder: PathBuf,
    /// Whether this very subject file would have chosen the folder.
    is_in_usual_folder: bool,
    identity: io::Result<Option<Identity>>,
    /// The names of the nodes in its entries, in lower case.
    nodes: BTreeSet<String>,
    /// Whether it switches on the power of a node, which cannot answer until then.
    has_hook: bool,
}

impl Stored {
    fn all(root: &Path, usual: &Path) -> io::Result<Vec<Self>> {
        let mut all = Vec::new();
        for folder in folders_in(root)? {
            // Entries that cannot be read place nothing. Their rollback reports the error.
            let mut entries = entries(&folder.join(ENTRIES)).unwrap_or_default();
            let mut nodes = BTreeSet::new();
            for_each_member(&mut entries, &mut |it| {
                nodes.extend([it.name.to_lowercase()])
            });
            let owed = serde_json::from_value::<Vec<RemoteOperation>>(entries);
            all.push(Self {
                is_in_usual_folder: folder == usual,
                identity: Identity::read(&folder),
                has_hook: owed.iter().flatten().any(RemoteOperation::is_hook),
                nodes,
                folder,
            });
        }
        Ok(all)
    }

    fn name(&self) -> String {
        let name = self.folder.file_name().unwrap_or_default();
        name.to_string_lossy().into_owned()
    }

    /// Returns whether it is worth asking the cluster, which may have been renamed.
    fn may_be_of(&self, file: &RealCluster) -> bool {
        match (&self.identity, &file.name) {
            (Ok(Some(it)), _) if it.subject != file.kind.label() => false,
            (Ok(Some(it)), Some(name)) => it.name == name.to_lowercase() || shares_a_host(it, file),
            (_, Some(name)) => self.name().starts_with(&slug(&format!("{name}-"))),
            (_, None) => true,
        }
    }

    fn owner(&self, file: &RealCluster, seen: &Sighting) -> Owner {
        match (&self.identity, &seen.identity) {
            (Ok(Some(written)), Some(now)) => by_identity(written, now, file),
            (Ok(Some(written)), None) => self.by_hosts(written, file, seen),
            (Ok(None), _) => self.by_folder(file, seen),
            (Err(why), _) => Owner::Unknown(format!("its {} is unusable: {why}", identity::FILE)),
        }
    }

    /// Returns whether a rollback could do anything by way of a subject file with other log-ons.
    fn can_begin(&self, seen: &Sighting) -> bool {
        self.has_hook || !seen.aliases.is_empty()
    }

    fn by_hosts(&self, written: &Identity, file: &RealCluster, seen: &Sighting) -> Owner {
        let has_name = file.name.iter().all(|it| it.to_lowercase() == written.name);
        let mut answering = seen.aliases.keys();
        if !seen.aliases.is_empty() && !answering.any(|it| written.nodes.contains_key(it)) {
            return Owner::Other;
        }
        let is_reached = self.is_in_usual_folder || self.can_begin(seen);
        match has_name && shares_a_host(written, file) && is_reached {
            true => Owner::This,
            false => Owner::Unknown(NO_MEMBER.to_owned()),
        }
    }

    /// Places a ledger without an identity. Its folder is named after the cluster and the least
    /// destination, with dashes for all punctuation, so `dr@srv1` looks like `dr-srv1`.
    fn by_folder(&self, file: &RealCluster, seen: &Sighting) -> Owner {
        let reported = seen.identity.as_ref().map(|it| &it.name);
        let Some(cluster) = file.name.as_ref().or(reported) else {
            return Owner::Unknown(NO_MEMBER.to_owned());
        };
        let name = self.name();
        let Some(destination) = name.strip_prefix(&slug(&format!("{cluster}-"))) else {
            return Owner::Other;
        };
        let places = seen.identity.iter().flat_map(|it| it.nodes.values());
        let addresses = places.flat_map(|it| it.addresses.clone());
        let is_in_name = |host: String| {
            let ends = [format!("-{host}"), format!("-{host}:22")];
            ends.iter().any(|it| name.ends_with(&slug(it)))
        };
        let is_named = hosts(file).chain(addresses).any(is_in_name);
        let known = self.nodes.iter().filter(|it| seen.has_node(it)).count();
        let has_other_nodes = seen.identity.is_some() && known == 0 && !self.nodes.is_empty();
        let is_host = hosts(file).any(|it| slug(&it) == destination);
        if has_other_nodes && self.is_in_usual_folder {
            Owner::Unknown("the cluster has none of the nodes that it names".to_owned())
        } else if has_other_nodes {
            Owner::Other
        } else if self.is_in_usual_folder
            || (is_host && self.can_begin(seen))
            || (is_named && known > 0 && known == self.nodes.len())
        {
            Owner::This
        } else if seen.identity.is_none() {
            Owner::Unknown(NO_MEMBER.to_owned())
        } else {
            Owner::Unknown("an earlier release wrote it without the cluster's identity".to_owned())
        }
    }

    /// Returns the names that the file has for nodes, by their own names in lower case.
    fn aliases(&self, file: &RealCluster, seen: &Sighting) -> BTreeMap<String, String> {
        let mut aliases = BTreeMap::new();
        let written = self.identity.iter().flatten().flat_map(|it| &it.nodes);
        for (alias, _) in &file.nodes {
            aliases.insert(alias.to_lowercase(), alias.clone());
        }
        for (name, place) in written {
            let mut listed = file.nodes.iter();
            let listed = listed.find(|(_, it)| place.host == Some(host(it)));
            aliases.extend(listed.map(|(alias, _)| (name.clone(), alias.clone())));
        }
        aliases.extend(seen.aliases.clone());
        aliases
    }

    fn doubt(&self, why: &str) -> String {
        format!(
            "{} may be a ledger of this cluster, and was not rolled back, because {why}. Run \
             `looksalive gc` with the --subject or --cluster of the run that has left it, or \
             delete the file if that cluster is gone",
            self.folder.join(ENTRIES).display()
        )
    }
}

fn shares_a_host(written: &Identity, file: &RealCluster) -> bool {
    let is_written = |host| {
        written
            .nodes
            .values()
            .any(|it| it.host.as_ref() == Some(&host))
    };
    hosts(file).any(is_written)
}

fn by_identity(written: &Identity, now: &Identity, file: &RealCluster) -> Owner {
    // The ids must be equal, or without them the names, and so must the name of a node. An address
    // or host in common then tells the cluster from another that is named alike.
    let has_ids = !written.id.is_empty() && !now.id.is_empty();
    let is_alike = match has_ids {
        true => written.id == now.id,
        false => written.name == now.name,
    };
    if !is_alike || !written.nodes.keys().any(|it| now.nodes.contains_key(it)) {
        Owner::Other
    } else if written.shares_an_address(now) || shares_a_host(written, file) {
        Owner::This
    } else if has_ids {
        // Copies of virtual machines have the id of their original.
        Owner::Unknown("its nodes had other addresses".to_owned())
    } else {
        Owner::Other
    }
}
