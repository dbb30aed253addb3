//! The table that the documentation publishes of what a cluster may lose (`docs/quorum-table.md`):
//! played in the simulator, compared with what the vendor states (reference section 4.2). With
//! `UPDATE_GOLDEN` set it is written anew.

use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::path::PathBuf;
use std::thread;
use std::time::Duration;

use base::{Generation, NodeId, NodeSet, QuorumModel, Timestamp};
use lab_backend::{Backend, faults};
use lab_environment::{Fault, MachineFault, storage};
use lab_plan::Plan;
use middle::settings::votes::voters;
use middle::settings::{Settings, Witness};
use sim::shape::Shape;
use sim::{Options, World};

/// Long enough for detection, regroup, the witness and its restarts.
const BETWEEN: Duration = Duration::from_secs(150);
/// Services that have ended stay away.
const NEVER: Duration = Duration::from_secs(86_400);

/// Releases that behave alike, by the first of them.
const RELEASES: [(Generation, &str); 4] = [
    (Generation::V2003, "2003"),
    (Generation::V2008, "2008 and 2008 R2"),
    (Generation::V2012, "2012"),
    (Generation::V2012R2, "2012 R2 and later"),
];

const WITNESSES: [(QuorumModel, &str); 3] = [
    (QuorumModel::NodeMajority, "none"),
    (QuorumModel::NodeAndDiskMajority, "disk"),
    (QuorumModel::NodeAndFileShareMajority, "share"),
];

/// A cluster, and which of its nodes are lost: those that vote, or those that do not as long as
/// there are any. Which node votes is luck in Windows Server, so both are played.
#[derive(Clone, Copy)]
struct Case {
    generation: Generation,
    nodes: u8,
    model: QuorumModel,
    voters_first: bool,
}

/// A result of both orders.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Range(u8, u8);

impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self(least, most) if least == most => write!(f, "{least}"),
            Self(least, most) => write!(f, "{least} or {most}"),
        }
    }
}

impl Case {
    fn formed(self) -> World {
        // The quorum disk of 2003 is all the quorum there is.
        let witness = match (self.generation, self.model) {
            (Generation::V2003, QuorumModel::NodeAndDiskMajority) => QuorumModel::DiskOnly,
            (_, witness) => witness,
        };
        let lab = Shape {
            nodes: self.nodes,
            model: witness,
            fenced_groups: 0,
            generation: self.generation,
            service_restart: Some(NEVER),
            ..Shape::default()
        }
        .lab();
        let mut world = World::new(Plan::new(&lab).unwrap(), Options::new(1));
        world.run_to(Timestamp::ZERO + BETWEEN);
        assert!(is_quorate(&world), "{} nodes do not form", self.nodes);
        world
    }

    /// Loses so many nodes at one moment.
    fn lose(self, world: &mut World, count: u8) {
        let members = world.live();
        let snapshot = members
            .iter()
            .find_map(|node| world.snapshot(node))
            .unwrap();
        let voters = voters(&Settings::read(&snapshot.hive));
        let mut nodes: Vec<NodeId> = members.iter().collect();
        nodes.sort_by_key(|node| (voters.contains(*node) != self.voters_first, *node));
        for node in nodes.into_iter().take(usize::from(count)) {
            make(world, Fault::Machine(node, MachineFault::PowerOff));
        }
        world.run_to(world.now() + BETWEEN);
    }

    /// How many nodes are lost one after the other until the next one ends the cluster.
    fn one_by_one(self, world: &mut World) -> u8 {
        let survives = |_: &u8| {
            self.lose(world, 1);
            is_quorate(world)
        };
        (1..self.nodes).take_while(survives).last().unwrap_or(0)
    }

    /// How many nodes may be lost at one moment.
    fn together(self) -> u8 {
        let survives = |count: &u8| {
            let mut world = self.formed();
            self.lose(&mut world, *count);
            is_quorate(&world)
        };
        (1..self.nodes).take_while(survives).last().unwrap_or(0)
    }

    /// How many nodes are lost one after the other once the witness is gone; nothing if the
    /// cluster ends with it.
    fn after_the_witness(self) -> Option<u8> {
        let mut world = self.formed();
        lose_witness(&mut world);
        is_quorate(&world).then(|| self.one_by_one(&mut world))
    }

    /// Whether the cluster goes on when the witness is lost after as many nodes as it survives.
    fn survives_the_witness(self) -> bool {
        let count = self.one_by_one(&mut self.formed());
        let mut world = self.formed();
        (0..count).for_each(|_| self.lose(&mut world, 1));
        lose_witness(&mut world);
        is_quorate(&world)
    }
}

fn is_quorate(world: &World) -> bool {
    let snapshots = world.live().iter().filter_map(|node| world.snapshot(node));
    let mut ready = snapshots.filter(|snapshot| snapshot.ready);
    ready.next().is_some()
}

fn make(world: &mut World, fault: Fault) {
    let id = faults::next_id(world);
    faults::inject(world, id, fault).expect("a fault of every backend");
}

fn lose_witness(world: &mut World) {
    let all: NodeSet = world.plan.all();
    let fault = match world.plan.settings.witness {
        Witness::Disk(disk) => Fault::Storage(storage::Rule::UnitUnreachable(disk, all)),
        _ => Fault::WitnessUnreachable(all),
    };
    make(world, fault);
    world.run_to(world.now() + BETWEEN);
}

fn both(case: Case, result: impl Fn(Case) -> u8) -> Range {
    let of = |voters_first| {
        result(Case {
            voters_first,
            ..case
        })
    };
    Range(of(true), of(false))
}

/// What is known of one size with one witness.
struct Row {
    one_by_one: Range,
    together: Range,
    after_the_witness: Option<Range>,
    survives_the_witness: bool,
}

fn play(case: Case) -> Row {
    let has_witness = case.model != QuorumModel::NodeMajority;
    let goes_on = has_witness && case.after_the_witness().is_some();
    Row {
        one_by_one: both(case, |case| case.one_by_one(&mut case.formed())),
        together: both(case, Case::together),
        after_the_witness: goes_on
            .then(|| both(case, |case| case.after_the_witness().unwrap_or(0))),
        survives_the_witness: has_witness && case.survives_the_witness(),
    }
}

/// All sizes with all witnesses, as one release has them.
fn release(generation: Generation) -> BTreeMap<(u8, &'static str), Row> {
    let cases = (1..=8).flat_map(|nodes| WITNESSES.map(|witness| (nodes, witness)));
    cases
        .map(|(nodes, (witness, word))| {
            let case = Case {
                generation,
                nodes,
                model: witness,
                voters_first: true,
            };
            ((nodes, word), play(case))
        })
        .collect()
}

/// What the vendor says of 2016 and later: whether a cluster survives one loss, then another, and
/// two at once.
const STATED: [(u8, &str, [&str; 3]); 9] = [
    (2, "none", ["half", "no", "no"]),
    (2, "share", ["yes", "no", "no"]),
    (3, "none", ["yes", "half", "no"]),
    (3, "share", ["yes", "yes", "no"]),
    (4, "none", ["yes", "yes", "half"]),
    (4, "share", ["yes", "yes", "yes"]),
    (5, "none", ["yes", "yes", "yes"]),
    (5, "share", ["yes", "yes", "yes"]),
    (6, "share", ["yes", "yes", "yes"]),
];

/// The same as the simulator has it.
fn stated(row: &Row) -> [&'static str; 3] {
    let survives = |Range(least, most): Range, count| match (least >= count, most >= count) {
        (true, _) => "yes",
        (false, true) => "half",
        (false, false) => "no",
    };
    [
        survives(row.one_by_one, 1),
        survives(row.one_by_one, 2),
        survives(row.together, 2),
    ]
}

const HEAD: &str = "\
# What a cluster may lose

How many nodes a cluster of one to eight loses and goes on, by release and witness. Every figure was
run in the simulator; `UPDATE_GOLDEN=1 cargo test -p sim published::` runs them again and
writes this page. Where a figure reads `1 or 2`, it depends on whether the nodes that are lost
have a vote, and which node has none is luck.

- **one by one**: nodes lost one after the other, the cluster having settled in between
- **at once**: nodes lost at the same moment
- **witness first**: nodes lost one by one after the witness has failed
- **witness last**: whether the cluster goes on when the witness fails after as many nodes as it
  survives
";

fn section(text: &mut String, title: &str, rows: &BTreeMap<(u8, &'static str), Row>) {
    write!(text, "\n## {title}\n\n").unwrap();
    text.push_str("| nodes | witness | one by one | at once | witness first | witness last |\n");
    text.push_str("| --- | --- | --- | --- | --- | --- |\n");
    for ((nodes, witness), row) in rows {
        let one_by_one = row.one_by_one;
        let together = row.together;
        let after = match row.after_the_witness {
            _ if *witness == "none" => "-".to_owned(),
            Some(count) => count.to_string(),
            None => "ends".to_owned(),
        };
        let last = match row.survives_the_witness {
            _ if *witness == "none" => "-",
            true => "goes on",
            false => "ends",
        };
        writeln!(
            text,
            "| {nodes} | {witness} | {one_by_one} | {together} | {after} | {last} |"
        )
        .unwrap();
    }
}

fn vendor(text: &mut String) {
    text.push_str("\n## What Microsoft states\n\n");
    text.push_str("Of 2016 and later, and what is simulated here agrees:\n\n");
    text.push_str("| nodes | witness | survives one loss | then another | two at once |\n");
    text.push_str("| --- | --- | --- | --- | --- |\n");
    for (nodes, witness, [one, then, two]) in STATED {
        let witness = if witness == "none" { "no" } else { "yes" };
        writeln!(text, "| {nodes} | {witness} | {one} | {then} | {two} |").unwrap();
    }
}

#[test]
fn the_published_table_is_what_the_simulator_plays_and_the_vendor_states() {
    let mut text = HEAD.to_owned();
    vendor(&mut text);
    // A sample plays the release for which the vendor has a table.
    let is_played = |it: &(Generation, _)| test_depth::is_full() || it.0 == Generation::V2012R2;
    let releases = Vec::from_iter(RELEASES.into_iter().filter(is_played));
    let played = thread::scope(|scope| {
        let start = |&(generation, _): &(Generation, _)| scope.spawn(move || release(generation));
        let threads = Vec::from_iter(releases.iter().map(start)).into_iter();
        Vec::from_iter(threads.map(|it| it.join().expect("a release that can be played")))
    });
    let head = text.len();
    for ((generation, title), rows) in releases.into_iter().zip(played) {
        if generation == Generation::V2012R2 {
            for (nodes, witness, says) in STATED {
                assert_eq!(stated(&rows[&(nodes, witness)]), says, "{nodes} {witness}");
            }
        }
        section(&mut text, title, &rows);
    }
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../../docs/quorum-table.md");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, &text).unwrap();
    }
    let published = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(
        test_depth::choose(published.contains(&text[head..]), published == text),
        "docs/quorum-table.md is not what is played"
    );
}
