use std::num::NonZeroU64;

use base::{NetworkId, NodeSet, Rng};
use lab_environment::FaultId;
use lab_environment::net::{Segment, Station};
use lab_environment::storage::Portals;
use scsi::pr::Out;
use scsi::{ReservationKey, ReservationType};
use scsi_target::{Config, UnitConfig};

use super::*;

const DISK: DiskId = DiskId(0);
const FAULT: FaultId = FaultId(1);
const SAN: NetworkId = NetworkId(0);
const ARRAY: Station = Station(2);

fn node(number: u8) -> NodeId {
    NodeId::new(number).unwrap()
}

fn networks() -> Networks {
    let attached = [node(1).into(), node(2).into(), ARRAY];
    let segment = Segment {
        attached: attached.into_iter().collect(),
        delay: Duration::ZERO,
    };
    Networks::new(vec![segment], Rng::new(1, 0))
}

/// One array with one disk, and the paths to it.
struct Bench {
    arrays: Storage,
    paths: DiskPaths,
}

impl Bench {
    fn execute(&mut self, node: NodeId, disk: DiskId, command: Option<&Command>) -> Executed {
        self.arrays.execute(&self.paths, node, disk, command)
    }
}

fn storage(networks: Vec<NetworkId>) -> Bench {
    let config = Config {
        name: "iqn.2026-01.example.looksalive:san".to_owned(),
        port_groups: vec![1],
        units: vec![UnitConfig::disk(Lun(0), 1_024, "disk-0")],
    };
    let portals = Portals {
        station: ARRAY,
        networks,
    };
    let mut storage = Storage::default();
    storage.add_array(0, Array::new(config).unwrap(), [(DISK, Lun(0))]);
    Bench {
        arrays: storage,
        paths: DiskPaths::new(vec![portals], [(DISK, 0)].into()),
    }
}

fn insist(storage: &mut Bench, by: u8, out: Out) -> Executed {
    let command = Command::PersistentReserveOut(out);
    loop {
        let executed = storage.execute(node(by), DISK, Some(&command));
        if !executed.outcome.is_unit_attention() {
            return executed;
        }
    }
}

#[test]
fn a_full_unit_is_read_and_not_written() {
    let mut storage = storage(Vec::new());
    reserve(&mut storage, 1);
    storage.paths.add(FAULT, Rule::Full(DISK));
    let write = Command::Write {
        lba: 0,
        blocks: 1,
        data: vec![1; 512],
        fua: true,
    };
    let read = Command::Read {
        lba: 0,
        blocks: 1,
        block_bytes: 512,
    };
    let refused = storage.execute(node(1), DISK, Some(&write)).outcome;
    assert!(matches!(refused, Outcome::CheckCondition(_)), "{refused:?}");
    let read = storage.execute(node(1), DISK, Some(&read)).outcome;
    assert_eq!(read, Outcome::Good(vec![0; 512]));
    storage.paths.heal(FAULT);
    let written = storage.execute(node(1), DISK, Some(&write)).outcome;
    assert_eq!(written, Outcome::Good(Vec::new()));
}

fn reserve(storage: &mut Bench, by: u8) -> Executed {
    let key = ReservationKey(NonZeroU64::new(by.into()).unwrap());
    let kind = ReservationType::WriteExclusiveRegistrantsOnly;
    insist(storage, by, Out::register_and_ignore(Some(key)));
    insist(storage, by, Out::reserve(key, kind))
}

#[test]
fn the_target_says_who_holds_a_disk() {
    let mut storage = storage(vec![]);
    assert_eq!(reserve(&mut storage, 1).holder, Some(Some(node(1))));
    let second = reserve(&mut storage, 2);
    assert_eq!(second.outcome, Outcome::ReservationConflict);
    assert_eq!(storage.arrays.holder(DISK), Some(node(1)));
    storage.arrays.intrude(node(2), DISK, Intrusion::Preempt);
    assert_eq!(storage.arrays.holder(DISK), Some(node(2)));
    storage.arrays.intrude(node(1), DISK, Intrusion::Clear);
    assert_eq!(storage.arrays.holder(DISK), None);
}

#[test]
fn the_target_says_who_holds_a_disk_by_reserve() {
    let mut storage = storage(vec![]);
    while storage
        .execute(node(1), DISK, Some(&Command::Reserve6))
        .outcome
        .is_unit_attention()
    {}
    assert_eq!(storage.arrays.holder(DISK), Some(node(1)));
    storage.execute(node(2), DISK, None);
    assert_eq!(storage.arrays.holder(DISK), None, "a reset takes it away");
}

#[test]
fn an_array_without_reservations_does_not_know_the_commands() {
    let mut storage = storage(vec![]);
    storage.arrays.refuse_reservations();
    assert!(reserve(&mut storage, 1).outcome.is_invalid_operation());
    assert_eq!(storage.arrays.holder(DISK), None);
    let mut ready = || storage.execute(node(1), DISK, Some(&Command::TestUnitReady));
    assert!(ready().outcome.is_unit_attention(), "a new session");
    assert_eq!(ready().outcome, Outcome::Good(Vec::new()));
}

#[test]
fn reservations_outlive_the_node_that_holds_them() {
    let mut storage = storage(vec![]);
    reserve(&mut storage, 1);
    storage.arrays.lose_node(node(1));
    assert_eq!(storage.arrays.holder(DISK), Some(node(1)));
    let again = storage.execute(node(1), DISK, Some(&Command::TestUnitReady));
    assert!(again.outcome.is_unit_attention());
}

#[test]
fn a_path_follows_its_portals_and_their_networks() {
    let mut networks = networks();
    let mut storage = storage(vec![SAN]);
    assert!(storage.paths.reaches(node(1), DISK, &networks));
    networks.add(
        FAULT,
        lab_environment::net::Rule::NicDown(node(1).into(), SAN),
    );
    assert!(!storage.paths.reaches(node(1), DISK, &networks));
    assert!(storage.paths.reaches(node(2), DISK, &networks));
    let from = NodeSet::one(node(2));
    storage.paths.add(
        FAULT,
        Rule::PathDown {
            array: 0,
            portal: Some(0),
            from,
        },
    );
    assert!(!storage.paths.reaches(node(2), DISK, &networks));
    storage.paths.heal(FAULT);
    assert!(storage.paths.reaches(node(2), DISK, &networks));
}

#[test]
fn a_lost_path_ends_the_session_and_a_new_one_meets_an_attention() {
    let networks = networks();
    let mut storage = storage(vec![]);
    reserve(&mut storage, 1);
    let from = NodeSet::one(node(1));
    let rule = Rule::PathDown {
        array: 0,
        portal: None,
        from,
    };
    storage.paths.add(FAULT, rule);
    storage.arrays.drop_sessions(&storage.paths, &networks);
    storage.paths.heal(FAULT);
    let first = storage.execute(node(1), DISK, Some(&Command::TestUnitReady));
    assert!(first.outcome.is_unit_attention());
}

#[test]
fn a_silent_unit_and_one_slower_than_the_deadline_are_lost_paths() {
    let mut storage = storage(vec![]);
    storage.paths.add(FAULT, Rule::Silent(DISK));
    let silent = storage.execute(node(1), DISK, Some(&Command::TestUnitReady));
    assert_eq!(silent.outcome, Outcome::PathLost);
    storage.paths.heal(FAULT);
    storage
        .paths
        .add(FAULT, Rule::Slow(DISK, Duration::from_millis(900)));
    assert_eq!(reserve(&mut storage, 1).after, Duration::from_millis(900));
    storage.paths.add(FAULT, Rule::Slow(DISK, ANSWER_DEADLINE));
    let late = reserve(&mut storage, 2);
    assert_eq!(late.outcome, Outcome::PathLost);
    storage.paths.add(FAULT, Rule::Broken(DISK));
    assert_eq!(late.holder, Some(Some(node(1))));
}
