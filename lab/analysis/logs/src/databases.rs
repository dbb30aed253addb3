//! Finds the database of a file that SQL Server cannot use at its start. Its row has only a path.

use crate::{Fact, Kind, Name, Provider};

/// The seconds after the start of a database in which it opens and recovers its files.
const START_TAKES: i64 = 60;
/// The maximum number of rows before an error that are searched for its database.
const SEARCH_MAX: usize = 1_000;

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

fn database<'a>(before: &'a [Fact], row: &Fact) -> Option<&'a Name> {
    let text = row.text().to_lowercase();
    let path = [".mdf", ".ndf", ".ldf"]
        .iter()
        .find_map(|it| text.split_once(it))?
        .0;
    let file = path.rsplit_once(['\\', '/'])?.1;
    let recent = before.iter().rev().take(SEARCH_MAX);
    recent
        .take_while(|it| row.at <= it.at.plus(START_TAKES))
        .filter(|it| it.kind == Kind::DatabaseStarting && it.file == row.file)
        .filter_map(|it| it.subject.as_ref())
        .filter(|name| file.contains(&name.to_lowercase()))
        .max_by_key(|name| name.len())
}
