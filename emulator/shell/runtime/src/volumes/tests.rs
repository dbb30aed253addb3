//! Members and coordinators on a plain directory, without FUSE and networks.

use tempfile::TempDir;

use super::protocol::{Entry, FileId, FileRequest, Lock, LockKind, ROOT};
use super::*;

const FILE: FileId = FileId(7);

/// A test volume whose coordinator receives every request twice.
struct Bench {
    folder: TempDir,
    served: Arc<Mutex<(Coordinator, NodeSet)>>,
}

fn node(number: u8) -> NodeId {
    NodeId::new(number).unwrap()
}

fn entry(directory: FileId, name: &str) -> Entry {
    Entry {
        directory,
        name: name.into(),
    }
}

fn create(file: FileId, name: &str, mode: u32) -> Request {
    let owner = (
        rustix::process::getuid().as_raw(),
        rustix::process::getgid().as_raw(),
    );
    Request::File(FileRequest::Create {
        entry: entry(ROOT, name),
        file,
        mode,
        owner,
        target: b"..".into(),
    })
}

impl Bench {
    /// Creates the volume with two members that have `FILE` open.
    fn new() -> (Self, [Member; 2]) {
        let folder = tempfile::tempdir().unwrap();
        let served = (
            Coordinator::open(folder.path()).unwrap(),
            NodeSet::one(node(1)).with(node(2)),
        );
        let bench = Self {
            served: Arc::new(Mutex::new(served)),
            folder,
        };
        let mut members = [1, 2].map(|it| bench.member(node(it)));
        resume(&mut members);
        members[0].ask(&create(FILE, "file", 0o100_644)).unwrap();
        members.iter_mut().for_each(|it| it.open(FILE).unwrap());
        (bench, members)
    }

    fn member(&self, node: NodeId) -> Member {
        let served = Arc::clone(&self.served);
        let mut id = CallId {
            node,
            incarnation: Incarnation::default(),
            number: 0,
        };
        Member::new(Box::new(move |request| {
            id.number += 1;
            let (coordinator, members) = &mut *served.lock();
            let request = request.clone();
            let call = Call { id, request };
            coordinator.serve(*members, &call);
            Some(coordinator.serve(*members, &call)?.answer)
        }))
    }

    fn path(&self) -> std::path::PathBuf {
        self.folder.path().join("live/7")
    }

    fn fail_over(&self) {
        self.served.lock().0 = Coordinator::open(self.folder.path()).unwrap();
    }
}

fn resume(members: &mut [Member]) {
    members
        .iter_mut()
        .for_each(|it| drop(it.ask(&Request::Ping)));
}

fn read(member: &mut Member) -> Option<String> {
    let request = FileRequest::Read {
        file: FILE,
        offset: 0,
        size: 99,
    };
    match member.ask(&Request::File(request)) {
        Ok(Answer::Data(data)) => String::from_utf8(data).ok(),
        _ => None,
    }
}

fn locks(members: &mut [Member], by: u8, (first, last): (u64, u64), kind: LockKind) -> bool {
    let lock = Lock {
        file: FILE,
        holder: (node(by), 0),
        first,
        last,
        kind,
    };
    members[usize::from(by) - 1].ask(&Request::Lock(lock)).ok() == Some(Answer::Done)
}

#[test]
fn writes_that_a_coordinator_lost_are_replayed_before_anybody_reads() {
    let (bench, mut members) = Bench::new();
    members[0].write(FILE, None, b"one ").unwrap();
    members[0].write(FILE, None, b"two").unwrap();
    std::fs::write(bench.path(), "").unwrap();
    bench.fail_over();
    assert_eq!(read(&mut members[1]), None);
    resume(&mut members);
    assert_eq!(read(&mut members[1]).unwrap(), "one two");
}

#[test]
fn an_append_whose_reply_was_lost_with_its_coordinator_is_not_doubled() {
    for (was_durable, expected) in [(true, "one two "), (false, "two one ")] {
        let (bench, mut members) = Bench::new();
        let append = Request::File(FileRequest::Write {
            file: FILE,
            offset: None,
            data: b"one ".into(),
            number: 1,
        });
        members[0].ask(&append).unwrap();
        if !was_durable {
            std::fs::write(bench.path(), "").unwrap();
        }
        bench.fail_over();
        resume(&mut members);
        members[1].write(FILE, None, b"two ").unwrap();
        members[0].ask(&append).unwrap();
        assert_eq!(read(&mut members[1]).unwrap(), expected);
    }
}

#[test]
fn a_replay_does_not_overwrite_what_another_node_has_synced() {
    let (bench, mut members) = Bench::new();
    members[0].write(FILE, Some(0), b"old").unwrap();
    members[1].write(FILE, Some(0), b"new").unwrap();
    members[1].sync(FILE).unwrap();
    bench.fail_over();
    resume(&mut members);
    assert_eq!(read(&mut members[0]).unwrap(), "new");
}

#[test]
fn locks_cover_their_ranges_and_outlive_the_coordinator() {
    let (bench, mut members) = Bench::new();
    assert!(locks(&mut members, 1, (0, 9), LockKind::Exclusive));
    assert!(locks(&mut members, 1, (4, 5), LockKind::Shared));
    bench.fail_over();
    resume(&mut members);
    let shared = [3, 4, 5, 6, 10].map(|at| locks(&mut members, 2, (at, at), LockKind::Shared));
    assert_eq!(shared, [false, true, true, false, true]);
    assert!(!locks(&mut members, 2, (4, 4), LockKind::Exclusive));
    members[0].unlock(FILE, 0).unwrap();
    assert!(locks(&mut members, 2, (0, 9), LockKind::Exclusive));
}

#[test]
fn a_node_that_was_no_member_loses_its_locks_and_cannot_sync() {
    let (bench, mut members) = Bench::new();
    assert!(locks(&mut members, 1, (0, 0), LockKind::Exclusive));
    members[0].write(FILE, Some(0), b"lost").unwrap();
    bench.fail_over();
    bench.served.lock().1.remove(node(1));
    assert!(locks(&mut members, 2, (0, 0), LockKind::Exclusive));
    bench.served.lock().1.insert(node(1));
    assert!(members[0].sync(FILE).is_err());
    members[0].close(FILE).unwrap();
    assert!(read(&mut members[0]).is_some());
}

#[test]
fn a_deleted_file_lives_until_the_last_node_closes_it() {
    let (bench, mut members) = Bench::new();
    members[0]
        .ask(&Request::File(FileRequest::Remove(entry(ROOT, "file"))))
        .unwrap();
    bench.fail_over();
    resume(&mut members);
    members[0].close(FILE).unwrap();
    assert!(read(&mut members[1]).is_some());
    members[1].close(FILE).unwrap();
    assert!(read(&mut members[1]).is_none());
}

#[test]
fn no_name_and_no_symbolic_link_leads_out_of_the_volume() {
    let (_bench, [mut member, _]) = Bench::new();
    member.ask(&create(FileId(8), "up", 0o120_777)).unwrap();
    let list = FileRequest::List {
        directory: FileId(8),
        from: 0,
    };
    assert!(member.ask(&Request::File(list)).is_err());
    for name in ["../beside", "..", ".", "", "a/"] {
        assert!(
            member.ask(&create(FileId(9), name, 0o100_644)).is_err(),
            "{name}"
        );
    }
}

#[test]
fn a_damaged_datagram_is_dropped() {
    let id = CallId {
        node: node(1),
        incarnation: Incarnation::default(),
        number: 1,
    };
    let message = Message::Reply(
        DiskId(0),
        Reply {
            id,
            answer: Answer::Data(vec![1]),
        },
    );
    let mut datagram = message.datagram();
    assert_eq!(Message::read(&datagram), Some(message));
    *datagram.last_mut().unwrap() ^= 1;
    assert_eq!(Message::read(&datagram), None);
}

#[test]
fn a_power_loss_takes_the_writes_that_neither_a_sync_nor_another_node_has_made_durable() {
    let read = Request::File(FileRequest::Read {
        file: FILE,
        offset: 0,
        size: 99,
    });
    for (case, left, was_at_risk) in [
        ("power loss", "old data", true),
        ("sync", "new data+", true),
        ("read by another node", "new data+", false),
        ("clean stop", "new data+", false),
        ("written back", "new data+", true),
        ("too young to be written back", "old data", true),
    ] {
        let (bench, [mut other, mut writer]) = Bench::new();
        writer.write(FILE, None, b"old data").unwrap();
        writer.sync(FILE).unwrap();
        writer.write(FILE, Some(0), b"odd").unwrap();
        writer.write(FILE, Some(0), b"new").unwrap();
        writer.write(FILE, None, b"+").unwrap();
        match case {
            "sync" => writer.sync(FILE).unwrap(),
            "written back" => bench.served.lock().0.write_back(Duration::ZERO),
            "too young to be written back" => bench.served.lock().0.write_back(Duration::MAX),
            "read by another node" => drop(other.ask(&read).unwrap()),
            _ => {}
        }
        if case != "clean stop" {
            bench.served.lock().0.note_power_loss(NodeSet::one(node(2)));
        }
        bench.served.lock().1 = NodeSet::one(node(1));
        assert_eq!(
            other.ask(&read).unwrap(),
            Answer::Data(left.into()),
            "{case}"
        );
        assert_eq!(
            bench.served.lock().0.has_dropped_cache(),
            was_at_risk,
            "{case}"
        );
    }
}
