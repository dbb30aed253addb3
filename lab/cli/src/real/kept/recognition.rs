//! Decides what `up` does if a kept lab of the same name exists.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::ErrorKind;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::time::{Duration, Instant};

use admin_server::access::client::{self, Found};
use lab_file::edit::Document;
use lab_file::model::Lab;
use lab_live::kept::{Record, Settings, State};

use super::{Starting, can_be_kept, folder};
use crate::arguments::backend::Backend;
use crate::running::down;
use crate::running::up::Up;
use crate::terminal::exit::Exit;
use crate::terminal::output;

/// The most changed lines that are shown.
const LINES_MAX: usize = 12;

/// How long `up` waits for another one that builds the same lab.
const TURN_MAX: Duration = Duration::from_secs(1_800);

/// Waits until no other `up` is at work on a kept lab of this name. Others wait while the returned
/// socket is open. Unlike a lock file, its abstract address leaves nothing behind.
pub(crate) fn take_turn(
    up: &Up,
    lab: &Lab,
    backend: Backend,
) -> anyhow::Result<Option<UnixListener>> {
    if up.twin || backend.machines().is_none() || !can_be_kept(lab) {
        return Ok(None);
    }
    let mut hasher = DefaultHasher::new();
    (lab_live::kept_root(), &lab.name).hash(&mut hasher);
    let address = SocketAddr::from_abstract_name(format!("looksalive-up-{:x}", hasher.finish()))?;
    let (name, began, mut is_announced) = (&lab.name, Instant::now(), false);
    loop {
        match UnixListener::bind_addr(&address) {
            Err(error) if error.kind() == ErrorKind::AddrInUse => {}
            bound => return Ok(Some(bound?)),
        }
        anyhow::ensure!(
            began.elapsed() < TURN_MAX,
            "another `up` of {name} has not ended"
        );
        if !std::mem::replace(&mut is_announced, true) {
            output::error(&format!("waiting for another `up` of {name}"));
        }
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Starts or reports the lab that `up` has built before, or refuses a changed one. Returns `None`
/// if a new lab is to be built.
pub(crate) fn recognise(up: &Up, lab: &Lab, backend: Backend) -> anyhow::Result<Option<Exit>> {
    let mut labs = super::labs();
    labs.retain(|it| it.name == lab.name);
    let backend = backend.machines().filter(|_| can_be_kept(lab));
    if up.twin || (backend.is_none() && !up.replace) {
        return Ok(None);
    }
    let mut known = Vec::new();
    for found in labs {
        if up.replace && super::is_stopped(&found) {
            known.push((found, None));
            continue;
        }
        match Record::read(&folder(&found))? {
            Some(record) if record.state != State::Building => known.push((found, Some(record))),
            Some(_) if found.is_running => anyhow::bail!(
                "another `up` is building {}; wait for it, or add --twin",
                lab.name
            ),
            None if found.answers && up.replace => known.push((found, None)),
            _ => {}
        }
    }
    let (found, record) = match known.as_slice() {
        [] => return Ok(None),
        [(found, _)] if up.replace => return down::remove(found).map(|()| None),
        [(found, Some(record))] => (found, record),
        _ => {
            output::error(&format!(
                "several labs have this name: {}; `start` or `down` one by its id, or add --twin",
                client::list(known.iter().map(|it| &it.0))
            ));
            return Ok(Some(Exit::Usage));
        }
    };
    // Damage must not be listed as a change, for which the advice is to delete the lab.
    lab_live::kept::description(&folder(found))?;
    let mut changes = changed_settings(up, lab, backend, &record.settings);
    let before = std::fs::read_to_string(found.folder.lab_file())?;
    // An old file and its upgrade are the same lab.
    let [before, now] = [&before, &lab.text].map(|it| Document::as_written(it).map(|it| it.text()));
    changes.extend(changed_lines(
        &before.map_err(anyhow::Error::msg)?,
        &now.map_err(anyhow::Error::msg)?,
    ));
    if !changes.is_empty() {
        refuse(found, &changes);
        return Ok(Some(Exit::Usage));
    }
    let starting = Starting {
        wait: up.wait,
        timeout: up.timeout,
        format: up.format,
    };
    starting.ensure_runs(found).map(Some)
}

fn refuse(found: &Found, changes: &[String]) {
    let name = &found.name;
    let mut shown = changes[..changes.len().min(LINES_MAX)].join("\n  ");
    if let more @ 1.. = changes.len().saturating_sub(LINES_MAX) {
        shown += &format!("\n  and {more} more lines");
    }
    output::error(&format!(
        "{name} exists ({}), and was built otherwise:\n  {shown}\n\
         --replace deletes its data and builds it again, --twin builds a second lab, and \
         `looksalive start {name}` keeps it as it is",
        found.folder.uid()
    ));
}

fn changed_settings(
    up: &Up,
    lab: &Lab,
    backend: Option<lab_live::Backend>,
    built: &Settings,
) -> Vec<String> {
    let directory = built.file_directory.as_ref().map(|it| it.display());
    let source = directory.map_or("a built-in lab".to_owned(), |it| format!("a file in {it}"));
    let differences = [
        (
            backend != Some(built.backend),
            format!("on backend {}", built.backend.label()),
        ),
        (up.speed != built.speed, format!("at speed {}", built.speed)),
        (
            up.seed.is_some_and(|it| it != built.seed),
            format!("with seed {}", built.seed),
        ),
        (
            up.expose.is_some() && !built.has_nics,
            "without virtual NICs".to_owned(),
        ),
        (
            lab.file_directory != built.file_directory,
            format!("from {source}"),
        ),
    ];
    let differences = differences.into_iter().filter(|it| it.0);
    differences.map(|it| it.1).collect()
}

/// Returns the lines that only one of two lab files has, marked `-` and `+`. Comment lines, blank
/// lines and line ends do not count.
fn changed_lines(before: &str, after: &str) -> Vec<String> {
    let [before, after] = [before, after].map(|text| {
        let lines = text.lines().map(str::trim_end);
        Vec::from_iter(lines.filter(|it| !it.is_empty() && !it.trim_start().starts_with('#')))
    });
    let only_in = |one: &[&str], other: &[&str], mark: char| {
        let mut counts = BTreeMap::<&str, usize>::new();
        other
            .iter()
            .for_each(|it| *counts.entry(it).or_default() += 1);
        let mut lines = Vec::new();
        for line in one {
            match counts.get_mut(line) {
                Some(count @ 1..) => *count -= 1,
                _ => lines.push(format!("{mark} {line}")),
            }
        }
        lines
    };
    let lines = [only_in(&before, &after, '-'), only_in(&after, &before, '+')].concat();
    match lines.is_empty() && before != after {
        true => vec!["from the same lines in another order".to_owned()],
        false => lines,
    }
}

#[test]
fn only_lines_with_a_meaning_count_as_changes() {
    assert!(changed_lines("a: 1\n", "# why\r\n\r\na: 1 \r\n").is_empty());
    assert_eq!(
        changed_lines("a: 1\nb: 2\n", "a: 1\nb: 3\n"),
        ["- b: 2", "+ b: 3"]
    );
    assert_eq!(changed_lines("a: 1\nb: 2\n", "b: 2\na: 1\n").len(), 1);
}
