//! Finds the database that an error of SQL Server is about: that of a file, whose row has only a
//! path, or the snapshot of a check, which has the name of its database.

use crate::{Fact, Kind, Name, Provider};

/// The seconds after the start of a database in which it opens and recovers its files.
const START_TAKES: i64 = 60;
/// The maximum number of rows before an error that are searched for its database.
const SEARCH_MAX: usize = 1_000;
/// The seconds after an error of its snapshot in which a check ends.
const CHECK_TAKES: i64 = 3_600;
/// The part of a file name that marks the snapshot of a check (KB 926070).
const SNAPSHOT: &str = "MSSQL_DBCC";

/// Gives each error about a file the database that is starting and whose name the file has. A
/// missing file keeps that database down; without one, as when an attach fails, it is just an
/// error. `facts` are in order of time.
pub(crate) fn name_files(facts: &mut [Fact]) {
    for index in 0..facts.len() {
        let (before, [row, ..]) = facts.split_at_mut(index) else {
            return;
        };
        if row.kind.is_problem() && row.subject.is_none() && row.provider() == Provider::SqlServer {
            row.subject = database(before, row).cloned();
        }
        if row.kind == Kind::DatabaseUnavailable && is_of_snapshot(before, row) {
            (row.kind, row.object) = (Kind::SnapshotSuspect, None);
        }
        if row.kind == Kind::DatabaseFileMissing {
            (row.kind, row.object) = match row.subject {
                Some(_) => (
                    Kind::DatabaseUnavailable,
                    Some("a file cannot be opened".into()),
                ),
                None => (Kind::OtherError, None),
            };
        }
    }
}

/// Returns the name of the database file in a row, in lower case and without its ending.
fn file_name(row: &Fact) -> Option<String> {
    let text = row.text().to_lowercase();
    let mut endings = [".mdf", ".ndf", ".ldf"].iter();
    let (path, _) = endings.find_map(|it| text.split_once(it))?;
    let (_, file) = path.rsplit_once(['\\', '/'])?;
    Some(file.to_owned())
}

/// Returns the rows of the same log in the `seconds` before a row, the newest first.
fn recent<'a>(
    before: &'a [Fact],
    row: &Fact,
    seconds: i64,
) -> impl Iterator<Item = &'a Fact> + Clone {
    let at = row.at;
    let file = row.file;
    let rows = before.iter().rev().take(SEARCH_MAX);
    rows.take_while(move |it| at <= it.at.plus(seconds))
        .filter(move |it| it.file == file)
}

fn database<'a>(before: &'a [Fact], row: &Fact) -> Option<&'a Name> {
    let file = file_name(row)?;
    recent(before, row, START_TAKES)
        .filter(|it| it.kind == Kind::DatabaseStarting)
        .filter_map(|it| it.subject.as_ref())
        .filter(|name| file.contains(&name.to_lowercase()))
        .max_by_key(|name| name.len())
}

/// Returns whether a row that calls a database suspect (error 926) is about the snapshot of its
/// check: that has had errors, and the database's own files have had none.
fn is_of_snapshot(before: &[Fact], row: &Fact) -> bool {
    let name = row.subject.as_ref();
    let Some(name) = name.filter(|_| row.text().contains("marked SUSPECT")) else {
        return false;
    };
    let rows = recent(before, row, CHECK_TAKES);
    let names_it = |it: &Fact| it.subject.as_ref() == Some(name);
    let has_its_file =
        |it: &Fact| file_name(it).is_some_and(|it| it.contains(&name.to_lowercase()));
    let is_checked = rows
        .clone()
        .any(|it| it.kind == Kind::DatabaseChecked && names_it(it));
    let errors = rows.filter(|it| it.kind.is_problem() && it.kind != Kind::Harmless);
    let (of_snapshots, others): (Vec<_>, Vec<_>) =
        errors.partition(|it| it.text().contains(SNAPSHOT));
    let is_damage = |it: &Fact| has_its_file(it) || it.kind.is_trouble() && names_it(it);
    of_snapshots
        .into_iter()
        .any(|it| is_checked || has_its_file(it))
        && !others.into_iter().any(is_damage)
}
