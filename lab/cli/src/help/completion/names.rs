//! The labs, lessons, nodes, groups and resources that may come next on a command line.

use admin_api::status::GroupStatus;
use clap::{Arg, Command};
use page::course;

use crate::arguments::built_in;
use crate::running::live;

/// A partly typed command line.
struct Line<'l> {
    command: &'l Command,
    /// The positional arguments typed so far.
    plain: Vec<&'l str>,
    /// The flag whose value comes next.
    flag: Option<&'l Arg>,
    lab: Option<&'l str>,
}

/// Returns the names that may follow these words.
pub(super) fn after(program: &Command, argv: &[String]) -> Vec<String> {
    let mut line = Line {
        command: program,
        plain: Vec::new(),
        flag: None,
        lab: None,
    };
    // Bash passes the `=` of `--lab=name` as a word of its own.
    argv.iter()
        .filter(|it| *it != "=")
        .for_each(|word| line.take(word));
    let mut names = line.next().map(|it| line.names(it)).unwrap_or_default();
    names.sort();
    names.dedup();
    names
}

impl<'l> Line<'l> {
    fn take(&mut self, word: &'l str) {
        if let Some(flag) = self.flag.take() {
            self.lab = self.lab.or((flag.get_id() == "lab").then_some(word));
        } else if let Some(long) = word.strip_prefix("--") {
            let mut flags = self.command.get_arguments();
            self.flag =
                flags.find(|it| it.get_long() == Some(long) && it.get_action().takes_values());
            self.lab = self.lab.or(long.strip_prefix("lab="));
        } else if let Some(command) = self.command.find_subcommand(word) {
            self.command = command;
        } else {
            self.plain.push(word);
        }
    }

    /// Returns the argument that the next word is for.
    fn next(&self) -> Option<&'l Arg> {
        let most = |it: &Arg| it.get_num_args().map_or(1, |range| range.max_values());
        let plain = self.command.get_positionals();
        let mut places = plain.flat_map(|it| std::iter::repeat_n(it, most(it)));
        self.flag.or_else(|| places.nth(self.plain.len()))
    }

    fn names(&self, argument: &Arg) -> Vec<String> {
        let things = |kinds: &[&str]| things(self.lab, kinds);
        match (
            self.command.get_name(),
            argument.get_id().as_str(),
            self.plain.as_slice(),
        ) {
            ("audit" | "image" | "import" | "grade", ..) => Vec::new(),
            ("open", "file", _) => [live::names(), built_in::names()].concat(),
            (_, "file" | "files", _) | ("new", "from", _) => built_in::names(),
            (_, "lesson", _) => course::labs().map(|it| it.name).collect(),
            (_, "lab", _) | ("fault", "words", []) | ("expect", "argv", []) => live::names(),
            ("logs" | "exec", "argv", []) => [live::names(), things(&["node"])].concat(),
            ("logs" | "exec", "argv", [lab]) => self::things(Some(lab), &["node"]),
            ("move", "to", [what]) if what.contains('/') => things(&["group"]),
            (_, "node" | "nodes", _) | ("move" | "pause", "to", _) => things(&["node"]),
            (_, "group" | "what", _) => things(&["group", "resource"]),
            (_, "resource", _) => things(&["resource"]),
            ("show", "name", [kind]) | ("set", "argv", [kind]) => things(&[kind]),
            _ => Vec::new(),
        }
    }
}

/// Returns the names of a running lab's objects of these kinds.
fn things(lab: Option<&str>, kinds: &[&str]) -> Vec<String> {
    let Some(status) = live::status(lab) else {
        return Vec::new();
    };
    let of_kind = |kind: &&str| match *kind {
        "node" => status.nodes.iter().map(|it| it.name.clone()).collect(),
        "group" => status.groups.iter().map(|it| it.name.clone()).collect(),
        "resource" => status.groups.iter().flat_map(resources).collect(),
        _ => Vec::new(),
    };
    kinds.iter().flat_map(of_kind).collect()
}

fn resources(group: &GroupStatus) -> impl Iterator<Item = String> {
    let all = group.resources.iter();
    all.map(|it| format!("{}/{}", group.name, it.name))
}
