//! Reads the calls that the recording resources have written down on the nodes. A recording
//! resource is a script of the suite that logs each call of its entry points.
//!
//! A reply is the node's clock and then the calls, each ended by a semicolon:
//! `9000; 8000 LooksAlive ok; 8500 IsAlive fail;`. Times are milliseconds.

use std::collections::BTreeMap;
use std::time::Duration;

use base::EntryName;
use conformance::Call;

use crate::cluster::{Cluster, Looks};
use crate::look::{Look, Program};
use crate::operation::{Member, RecorderFiles, RemoteOperation};
use crate::script::Script;

const ENTRIES: [EntryName; 7] = [
    EntryName::Open,
    EntryName::Close,
    EntryName::Online,
    EntryName::Offline,
    EntryName::Terminate,
    EntryName::LooksAlive,
    EntryName::IsAlive,
];

/// The records of all nodes, by node and resource as cases name them.
#[derive(Debug, Default)]
pub(crate) struct Recordings(BTreeMap<(String, String), Recording>);

impl Recordings {
    /// Returns the calls that were logged since the last read. Also adds each online recording
    /// resource to its node's programs in `looks`, since such a resource has no process of its own.
    pub(crate) fn read(
        &mut self,
        cluster: &mut Cluster,
        script: &Script,
        looks: &mut Looks,
        now: Duration,
    ) -> Result<Vec<Call>, String> {
        let mut calls = Vec::new();
        let clock = (now, script.survey.file.speed);
        let answers = |member: &Member| looks.get(&member.alias).is_some_and(Result::is_ok);
        let nodes: Vec<_> = script
            .survey
            .named()
            .filter(|(_, it)| answers(it))
            .collect();
        for (path, resource) in &script.recorders {
            let key = |node: &String| (node.clone(), path.clone());
            let read = |(node, member): &(String, &Member)| {
                let skipped = self.0.get(&key(node)).map_or(0, |it| it.read);
                RemoteOperation::Recorder(
                    (*member).clone(),
                    RecorderFiles::Calls(resource.clone(), skipped),
                )
            };
            let replies = cluster.run_each(&nodes.iter().map(read).collect::<Vec<_>>());
            for ((node, member), reply) in nodes.iter().zip(replies) {
                let recording = self.0.entry(key(node)).or_default();
                let new = recording.take(&reply?.text, clock, &key(node));
                calls.extend(new.map_err(|why| format!("{}: {why}", member.alias))?);
                if let Some(Ok(look)) = looks.get_mut(&member.alias) {
                    recording.list_in(look, resource.to_string());
                }
            }
        }
        Ok(calls)
    }
}

/// The read position and state of one resource's record on one node.
#[derive(Debug, Default)]
struct Recording {
    read: usize,
    /// The node's clock and ours at the first read; fixed, so later round trips do not shift calls.
    origin: Option<(Duration, Duration)>,
    is_online: bool,
}

impl Recording {
    /// Lists the resource among the programs of its node while it is online there.
    fn list_in(&self, look: &mut Look, resource: String) {
        look.programs.retain(|it| it.resource != resource);
        if self.is_online && look.service {
            look.programs.push(Program {
                resource,
                process: 0,
            });
        }
    }

    fn take(
        &mut self,
        reply: &str,
        (now, speed): (Duration, u32),
        (node, resource): &(String, String),
    ) -> Result<Vec<Call>, String> {
        let unreadable = |text: &str| format!("the record of calls cannot be read: `{text}`");
        let time = |text: &str| {
            let millis = text.trim().parse::<u64>().map_err(|_| unreadable(text));
            millis.map(|it| Duration::from_millis(it).saturating_mul(speed))
        };
        // Skip an incomplete last line, which may still be being written.
        let mut lines = reply
            .split_inclusive(';')
            .filter_map(|it| it.strip_suffix(';'));
        let clock = time(lines.next().unwrap_or_default())?;
        let (theirs, ours) = *self.origin.get_or_insert((clock, now));
        let mut calls = Vec::new();
        for line in lines {
            let [at, entry, result] = line.split_whitespace().collect::<Vec<_>>()[..] else {
                return Err(unreadable(line.trim()));
            };
            let entry = ENTRIES.into_iter().find(|it| it.label() == entry);
            let entry = entry.ok_or_else(|| unreadable(line.trim()))?;
            self.read += 1;
            self.is_online = match entry {
                EntryName::Online => true,
                EntryName::Offline | EntryName::Terminate | EntryName::Close => false,
                _ => self.is_online,
            };
            calls.push(Call {
                at: time(at)?.saturating_add(ours).saturating_sub(theirs),
                node: node.clone(),
                resource: resource.clone(),
                entry,
                failed: result == "fail",
            });
        }
        Ok(calls)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_are_timed_by_their_node_and_half_a_line_waits() {
        let mut recording = Recording::default();
        let key = Default::default();
        let mut take = |reply, now| {
            let calls = recording.take(reply, (Duration::from_secs(now), 1), &key)?;
            let short = |it: Call| (it.at.as_secs(), it.failed);
            Ok::<Vec<_>, String>(calls.into_iter().map(short).collect())
        };
        let first = take("90000; 89000 Online ok; 90000 Looks", 10);
        assert_eq!(first, Ok(vec![(9, false)]));
        let delayed = take("93000; 92000 IsAlive fail;", 50);
        assert_eq!(delayed, Ok(vec![(12, true)]));
        assert!(take("94000; 93000 Dance ok;", 51).is_err());
        assert_eq!((recording.read, recording.is_online), (2, true));
    }
}
