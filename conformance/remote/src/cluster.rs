//! The sessions with all nodes of a cluster: who is asked, and how long answers are waited for.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::Duration;

use file::RealCluster;

use crate::deed::{Deed, Turn};
use crate::dialect;
use crate::link::{Answer, Link};
use crate::look::{Look, Records, Setup};

/// How long a command may take: stopping a service waits for its groups.
const ANSWER_MAX: Duration = Duration::from_secs(300);
/// How long a look waits for a node that may have no power.
const AWAY_MAX: Duration = Duration::from_millis(200);

/// What each node tells, or why it tells nothing, by what the file calls it.
pub(crate) type Looks = BTreeMap<String, Result<Look, String>>;

#[derive(Debug)]
pub(crate) struct Cluster {
    pub(crate) file: RealCluster,
    links: BTreeMap<String, Link>,
    /// Nodes whose machine was ended and has not answered since.
    pub(crate) away: BTreeSet<String>,
    /// The member that orders go through, as of the last look.
    pub(crate) speaker: Option<String>,
}

impl Cluster {
    pub(crate) fn new(file: RealCluster) -> Self {
        Self {
            file,
            links: BTreeMap::new(),
            away: BTreeSet::new(),
            speaker: None,
        }
    }

    /// Asks all nodes at once, and for the events after the records of those that have some.
    pub(crate) fn look(&mut self, after: &BTreeMap<String, Records>) -> Looks {
        let dialect = dialect::of(&self.file);
        let nodes = self.file.nodes.clone();
        let ask = |(alias, _): (String, String)| {
            let sent = match self.links.get(&alias).is_some_and(Link::is_busy) {
                true => Ok(()),
                false => self.send(&alias, &dialect.ask_look(after.get(&alias).copied())),
            };
            (alias, sent)
        };
        let asked: Vec<_> = nodes.into_iter().map(ask).collect();
        let hear = |(alias, sent): (String, Result<(), String>)| {
            let look = sent.and_then(|()| self.hear_look(&alias));
            (alias, look)
        };
        let looks: Looks = asked.into_iter().map(hear).collect();
        self.speaker = speaker(&looks);
        looks
    }

    pub(crate) fn setup(&mut self, alias: &str) -> Result<Setup, String> {
        let dialect = dialect::of(&self.file);
        dialect.setup(&self.ask(alias, dialect.ask_setup())?.done()?)
    }

    /// Does a deed where it belongs. An error is that nobody has said how it went.
    pub(crate) fn run(&mut self, deed: &Deed, through: Option<&str>) -> Result<Answer, String> {
        let command = dialect::command(deed, &self.file).map_err(|why| why.to_string())?;
        let place = deed.place().map(|it| it.alias.as_str()).or(through);
        let alias = place.map(str::to_owned).or_else(|| self.speaker.clone());
        let alias = alias.ok_or("no node is a member with quorum")?;
        let answer = match deed.is_hook() {
            true => hook(&command),
            false => self
                .ask(&alias, &command)
                .map_err(|why| format!("{alias}: {why}")),
        };
        if matches!(deed, Deed::Node(_, Turn::PowerOff | Turn::Reboot)) {
            self.away.insert(alias);
        }
        answer
    }

    fn hear_look(&mut self, alias: &str) -> Result<Look, String> {
        let patience = if self.away.contains(alias) {
            AWAY_MAX
        } else {
            ANSWER_MAX
        };
        let look = dialect::of(&self.file).look(&self.receive(alias, patience)?.done()?)?;
        let is_other = |name: &&String| look.quorate && !name.eq_ignore_ascii_case(&look.cluster);
        if let Some(wanted) = self.file.name.as_ref().filter(is_other) {
            let name = look.cluster;
            return Err(format!(
                "it belongs to the cluster {name}, and the file says {wanted}"
            ));
        }
        self.away.remove(alias);
        Ok(look)
    }

    fn ask(&mut self, alias: &str, command: &str) -> Result<Answer, String> {
        self.send(alias, command)?;
        self.receive(alias, ANSWER_MAX)
    }

    fn send(&mut self, alias: &str, command: &str) -> Result<(), String> {
        let dialect = dialect::of(&self.file);
        let mut link = match self.links.remove(alias) {
            Some(link) => link,
            None => {
                let known = self.file.nodes.iter().find(|(name, _)| name == alias);
                let (_, destination) = known.ok_or("the file has no such node")?;
                Link::open(destination, dialect.agent())?
            }
        };
        link.send(&dialect.request(command));
        self.links.insert(alias.to_owned(), link);
        Ok(())
    }

    /// A session that has ended or hangs is dropped, and the next request opens another.
    fn receive(&mut self, alias: &str, patience: Duration) -> Result<Answer, String> {
        let mut link = self.links.remove(alias).ok_or("it was not asked")?;
        let answer = link.receive(patience)?;
        if answer.is_some() || patience < ANSWER_MAX {
            self.links.insert(alias.to_owned(), link);
        }
        answer.ok_or_else(|| "it does not answer".to_owned())
    }
}

/// After a loss the smallest view is the newest.
fn speaker(looks: &Looks) -> Option<String> {
    let told = looks
        .iter()
        .filter_map(|(alias, it)| Some((alias, it.as_ref().ok()?)));
    let members = told.filter(|(_, it)| it.member().is_some());
    let newest = members.min_by_key(|(_, it)| it.view().count());
    newest.map(|(alias, _)| alias.clone())
}

fn hook(command: &str) -> Result<Answer, String> {
    let mut shell = Command::new("sh");
    shell
        .args(["-c", command])
        .stdin(Stdio::null())
        .process_group(0);
    let ended = shell
        .output()
        .map_err(|why| format!("cannot start sh: {why}"))?;
    let said = String::from_utf8_lossy(&ended.stderr);
    Ok(Answer {
        ok: ended.status.success(),
        text: format!("`{command}` ended with {}: {}", ended.status, said.trim()),
        code: 0,
    })
}
