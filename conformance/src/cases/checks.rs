//! Cases for the conditions that LooksAlive and IsAlive test, by resource type and generation. Each
//! breaks one condition externally; the check that tests it must fail, and no other.

use super::domain::{ONLY_2003, WITH_NETBIOS, WITHOUT_NETBIOS};
use super::{ALL, EVENTUALLY, SINCE_2008, secs};
use crate::case::{Case, Mark, Source, Stop};
use crate::lab::Lab;
use crate::subject::Check;
use crate::trial::Trial;
use base::{Generation, Notice, ResourceState};

pub(super) fn cases() -> Vec<Case> {
    TABLE.iter().map(case).collect()
}

/// The health check that detects a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum By {
    /// LooksAlive, and then IsAlive as well.
    Both,
    /// Only IsAlive.
    IsAlive,
}

/// One case: a condition that a resource type's health checks test.
struct Looked {
    id: &'static str,
    title: &'static str,
    lab: fn() -> Lab,
    /// A property of the cluster that is set before the resource comes online.
    with: Option<&'static str>,
    resource: &'static str,
    /// The conditions that can be broken without failing any check.
    ignores: &'static [Check],
    misses: Check,
    by: By,
    event: Option<u16>,
    generations: &'static [Generation],
    clauses: &'static [&'static str],
    source: &'static [Source],
}

const OF_2003: &[Source] = &[("2", Mark::Excerpt)];
const TOLD: &[Source] = &[("2", Mark::Stated)];
const SWAP: &str = "SwapNameAndAddressChecks";

/// Returns a lab with a share that has no disk, under a network name in a domain.
fn files(max_users: &str) -> Lab {
    let resources = format!(
        "ip: {{ type: ip-address, address: 10.10.1.101 }}, \
         name: {{ type: network-name, name: FS1, depends: ip }}, \
         srv: {{ type: file-server, depends: name }}, \
         share: {{ type: file-share, path: 'D:\\data', depends: name{max_users} }}"
    );
    let group = format!("{{ resources: {{ {resources} }} }}");
    Lab::of(2).domain().group("fs", &group)
}

fn open_share() -> Lab {
    files("")
}

fn limited_share() -> Lab {
    files(", properties: { MaxUsers: 10 }")
}

const BASE: Looked = Looked {
    id: "",
    title: "",
    lab: open_share,
    with: None,
    resource: "",
    ignores: &[],
    misses: Check::Process,
    by: By::Both,
    event: None,
    generations: ALL,
    clauses: &["TOP-2"],
    source: TOLD,
};

const TABLE: &[Looked] = &[
    Looked {
        id: "an-address-asks-the-stack",
        title: "Both checks of an address ask the local stack for its entry",
        resource: "fs/ip",
        misses: Check::AddressEntry,
        event: Some(1077),
        clauses: &["NAME-3", "ADDR-1"],
        source: OF_2003,
        ..BASE
    },
    Looked {
        id: "an-address-asks-netbt",
        title: "While NetBIOS is bound both checks of an address ask NetBT for its device",
        resource: "fs/ip",
        misses: Check::NetbtDevice,
        generations: WITH_NETBIOS,
        clauses: &["NAME-3"],
        source: OF_2003,
        ..BASE
    },
    Looked {
        id: "an-address-asks-netbt-no-more",
        title: "From 2016 on, where NetBIOS is not bound, an address does not ask NetBT",
        resource: "fs/ip",
        ignores: &[Check::NetbtDevice],
        misses: Check::AddressEntry,
        generations: WITHOUT_NETBIOS,
        clauses: &["NAME-3"],
        source: &[("8", Mark::Stated)],
        ..BASE
    },
    Looked {
        id: "a-name-asks-netbt",
        title: "In 2003 both checks of a network name ask NetBT whether it is still registered",
        resource: "fs/name",
        ignores: &[Check::RedirectorName],
        misses: Check::NetbtName,
        generations: ONLY_2003,
        clauses: &["NAME-1", "OS-2", "ADDR-2", "ADDR-5"],
        source: &[("2", Mark::Secondary)],
        ..BASE
    },
    Looked {
        id: "a-name-asks-the-redirector",
        title: "From 2008 on it is the redirector that a network name asks, whatever NetBT says",
        resource: "fs/name",
        ignores: &[Check::NetbtName],
        misses: Check::RedirectorName,
        event: Some(1215),
        generations: SINCE_2008,
        clauses: &["NAME-1"],
        ..BASE
    },
    Looked {
        id: "a-share-opens-its-first-file",
        title: "IsAlive of a share without a user limit opens its first file, LooksAlive does not",
        resource: "fs/share",
        ignores: &[Check::Directory],
        misses: Check::FirstFile,
        by: By::IsAlive,
        generations: ONLY_2003,
        clauses: &["SHARE-4"],
        source: OF_2003,
        ..BASE
    },
    Looked {
        id: "a-limited-share-looks-for-its-directory",
        title: "With a user limit IsAlive of a share looks for the directory and opens nothing",
        lab: limited_share,
        resource: "fs/share",
        ignores: &[Check::FirstFile],
        misses: Check::Directory,
        by: By::IsAlive,
        generations: ONLY_2003,
        clauses: &["SHARE-4"],
        source: OF_2003,
        ..BASE
    },
    Looked {
        id: "a-share-is-looked-for-under-its-name",
        title: "From 2008 on both checks look for a share under its network name, not into it",
        resource: "fs/share",
        ignores: &[Check::FirstFile, Check::Directory],
        misses: Check::ScopedShare,
        event: Some(1055),
        generations: SINCE_2008,
        clauses: &["SHARE-2", "SHARE-3"],
        ..BASE
    },
    Looked {
        id: "a-file-server-needs-the-server-service",
        title: "A file server fails with event 1585 when the server service does not run",
        resource: "fs/srv",
        misses: Check::ServerService,
        event: Some(1585),
        generations: SINCE_2008,
        ..BASE
    },
    Looked {
        id: "a-file-server-needs-its-name",
        title: "A file server fails with event 1586 when the server service lacks its name",
        resource: "fs/srv",
        misses: Check::ScopedName,
        event: Some(1586),
        generations: SINCE_2008,
        ..BASE
    },
    Looked {
        id: "a-service-is-running",
        title: "Both checks of a generic service ask whether it is Running",
        lab: || Lab::of(2).service(),
        resource: "svc/spooler",
        misses: Check::ServiceRunning,
        event: Some(1042),
        source: OF_2003,
        ..BASE
    },
    Looked {
        id: "a-program-exists",
        title: "A generic application is alive as long as its process is there",
        lab: || Lab::of(2).program(""),
        resource: "app/prog",
        misses: Check::Process,
        ..BASE
    },
    // Clauses NAME-2 to ADDR-5 of `clauses.toml` give a network name the checks of an address, and
    // the reverse. Those clauses hold only while the cluster property named by `SWAP` is set.
    Looked {
        id: "a-name-with-the-checks-of-an-address",
        title: "With swapped checks IsAlive of a network name asks the stack for its address",
        with: Some(SWAP),
        resource: "fs/name",
        ignores: &[Check::NetbtName],
        misses: Check::AddressEntry,
        by: By::IsAlive,
        generations: ONLY_2003,
        clauses: &["NAME-3"],
        source: &[],
        ..BASE
    },
    Looked {
        id: "an-address-with-the-checks-of-a-name",
        title: "With swapped checks an address asks NetBT and not the stack",
        with: Some(SWAP),
        resource: "fs/ip",
        ignores: &[Check::AddressEntry],
        misses: Check::NetbtDevice,
        generations: ONLY_2003,
        clauses: &["ADDR-2", "ADDR-5"],
        source: &[],
        ..BASE
    },
];

fn case(looked: &'static Looked) -> Case {
    Case {
        id: format!("checks/{}", looked.id),
        title: looked.title.into(),
        clauses: looked.clauses,
        source: looked.source,
        generations: looked.generations,
        run: Box::new(|trial| verify(trial, looked)),
    }
}

fn says_no(notice: &Notice) -> bool {
    let looks = matches!(notice, Notice::LooksAliveFailed { .. });
    looks || matches!(notice, Notice::IsAliveFailed { .. })
}

fn verify(trial: &mut Trial<'_>, looked: &Looked) -> Result<(), Stop> {
    let lab = (looked.lab)();
    trial.form(&lab)?;
    if let Some(property) = looked.with {
        trial.act(format!("{{ do: set, property: {property}, value: 1 }}"))?;
        trial.act("{ do: offline, group: fs }")?;
        trial.needs(secs(60), "the group is offline", |seen| {
            seen.state("fs/ip") == ResourceState::Offline
        })?;
        trial.act("{ do: online, group: fs }")?;
        trial.needs(secs(60), "the group is online", |seen| seen.online("fs"))?;
    }
    let mark = trial.mark();
    for gone in looked.ignores {
        trial.lose(looked.resource, *gone)?;
    }
    // Wait longer than one IsAlive interval.
    trial.run(secs(70));
    let early = trial.events(mark, says_no).len();
    trial.equal("checks that said no before", early, 0)?;
    notices(trial, looked)?;
    trial.within(EVENTUALLY, "a restart repairs it", |seen| {
        seen.state(looked.resource) == ResourceState::Online
    })?;
    let mark = trial.mark();
    trial.run(secs(70));
    let late = trial.events(mark, says_no).len();
    trial.equal("checks that said no after the restart", late, 0)
}

/// Breaks the tested condition, and asserts that the right check detects it within its interval.
fn notices(trial: &mut Trial<'_>, looked: &Looked) -> Result<(), Stop> {
    let resource = trial.id(looked.resource)?;
    let mark = trial.mark();
    let start = trial.seen().at;
    trial.lose(looked.resource, looked.misses)?;
    trial.within(secs(62), "the resource fails", |seen| {
        seen.state(looked.resource) != ResourceState::Online
    })?;
    trial.run(secs(2));
    let looks = Notice::LooksAliveFailed { resource };
    let looks = trial.events(mark, |it| *it == looks).len();
    let is = Notice::IsAliveFailed { resource };
    let found = trial.first(mark, "an IsAlive that fails", |it| *it == is)?;
    let (expected, longest) = match looked.by {
        By::Both => (1, secs(6)),
        By::IsAlive => (0, secs(61)),
    };
    trial.equal("LooksAlive that said no", looks, expected)?;
    let took = found.saturating_sub(start);
    trial.between("noticing it", took, (secs(0), longest))?;
    if let Some(event) = looked.event {
        let told = trial.logged(mark, event).len();
        trial.check(&format!("event {event} is told"), told > 0)?;
    }
    Ok(())
}
