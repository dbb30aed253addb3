//! The labs that come with the program, for places without a checkout.

use std::io;
use std::path::{Path, PathBuf};

use lab_file::Checked;
use lab_file::model::Lab;
use page::shipped::{APPLICATIONS, FILES, SCRIPTS, TICKETS};

use crate::arguments::variables::Variables;
use crate::terminal::output::files;

/// The suffix of every lab file's name.
pub(crate) const ENDING: &str = ".lab.yaml";

/// Reads and checks the first of these that exists: the file at a path, that path with `.lab.yaml`
/// appended, the built-in lab of that name, the lesson of that number or name.
///
/// # Errors
/// There is none of them, or the file cannot be read.
pub(crate) fn read(path: &Path, variables: &Variables) -> io::Result<Checked> {
    let overrides = &variables.overrides();
    if let Some(file) = file_of(path) {
        let checked = lab_file::check_path_with(&file, overrides)?;
        let included = checked
            .lab
            .iter()
            .flat_map(|it| &it.included)
            .map(Path::new);
        included.chain([file.as_path()]).for_each(files::protect);
        return Ok(checked);
    }
    if let Some(name) = find(path) {
        let mut checked = lab_file::check_among_with(
            name,
            &[&FILES[..], &APPLICATIONS, &TICKETS].concat(),
            overrides,
        );
        if let Some(lab) = &mut checked.lab {
            add_scripts(lab);
        }
        return Ok(checked);
    }
    match (lesson(path), lab_file::check_path_with(path, overrides)) {
        (Some(it), _) => Ok(lab_file::check_with(
            &format!("{}{ENDING}", it.name),
            it.text.as_bytes(),
            overrides,
        )),
        (None, Err(error)) if error.kind() == io::ErrorKind::NotFound => {
            let names = names();
            let near = lab_file::nearest(&path.to_string_lossy(), names.iter().map(String::as_str));
            let hint = near.map_or(LISTS.to_owned(), |it| format!("did you mean `{it}`?"));
            Err(io::Error::new(
                error.kind(),
                format!("no such file, built-in lab or lesson; {hint}"),
            ))
        }
        (None, outcome) => outcome,
    }
}

/// Gives a built-in lab the scripts that it names.
pub(crate) fn add_scripts(lab: &mut Lab) {
    let is_named = |(file, _): &(&str, &str)| lab.text.contains(&format!("./{}", file));
    lab.scripts = SCRIPTS.into_iter().filter(is_named).collect();
}

const LISTS: &str = "`looksalive run` lists the labs, `looksalive lessons` the lessons";

/// Returns the lab file that a path names, with or without the ending.
pub(crate) fn file_of(path: &Path) -> Option<PathBuf> {
    let mut with_ending = path.as_os_str().to_owned();
    with_ending.push(ENDING);
    // Not `is_file`, so that pipes are accepted.
    let exists = |it: &PathBuf| it.metadata().is_ok_and(|it| !it.is_dir());
    [path.to_owned(), with_ending.into()]
        .into_iter()
        .find(exists)
}

/// Returns the lesson that a path names, unless it is a file.
pub(crate) fn lesson(path: &Path) -> Option<Lab> {
    page::course::lesson(path.to_str().filter(|_| file_of(path).is_none())?)
}

/// Returns the file of the built-in lab that a path names, with or without the ending.
fn find(path: &Path) -> Option<&'static str> {
    let word = path.to_str()?;
    let name = word.strip_suffix(ENDING).unwrap_or(word);
    let files = FILES
        .iter()
        .chain(&APPLICATIONS)
        .chain(&TICKETS)
        .map(|(file, _)| *file);
    files
        .into_iter()
        .find(|file| file.strip_suffix(ENDING) == Some(name))
}

/// Returns the names of the built-in labs.
pub(crate) fn names() -> Vec<String> {
    FILES
        .iter()
        .chain(&APPLICATIONS)
        .chain(&TICKETS)
        .filter_map(|(file, _)| file.strip_suffix(ENDING))
        .map(str::to_owned)
        .collect()
}

/// Returns the names of the built-in simulated labs whose text satisfies `is_wanted`.
#[cfg(feature = "suite")]
pub(crate) fn names_with(is_wanted: impl Fn(&str) -> bool) -> Vec<String> {
    let wanted = FILES.iter().filter(|(_, text)| is_wanted(text));
    let names = wanted.filter_map(|(file, _)| file.strip_suffix(ENDING));
    names.map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn every_lab_of_the_repository_comes_along_and_is_good() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../topologies");
        let names = fs::read_dir(folder)
            .unwrap()
            .map(|it| it.unwrap().file_name());
        let names = names.map(|name| name.into_string().unwrap());
        let mut there: Vec<String> = names.filter(|name| name.ends_with(ENDING)).collect();
        there.sort();
        let ours = FILES.iter().map(|(name, _)| *name);
        let ours: Vec<&str> = ours.filter(|name| name.ends_with(ENDING)).collect();
        assert_eq!(ours, there);
        assert_eq!(page::shipped::labs(&FILES).len(), ours.len());
        assert_eq!(page::shipped::labs(&APPLICATIONS).len(), APPLICATIONS.len());
    }
}
