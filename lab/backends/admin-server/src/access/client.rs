//! Finds a running lab and sends requests to it, for the commands of the CLI.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};

use admin_api::{Request, Response};

use super::{Folder, SOCKET, STEPS_SOCKET, roots};

/// A lab that was found in the root folder, which holds one folder for each lab.
#[derive(Clone, Debug)]
pub struct Found {
    /// Its folder.
    pub folder: Folder,
    /// Its name, if the `name` file in its folder can be read.
    pub name: String,
    /// Whether a process keeps the lab running; see [`is_kept`].
    pub is_running: bool,
    /// Whether it answers commands; a lab started by `looksalive run` does not.
    pub answers: bool,
}

impl Found {
    /// Returns whether `wanted` is the lab's name or the beginning of its id. An empty word, which
    /// a script has after a failed `up`, names no lab.
    #[must_use]
    pub fn is_named(&self, wanted: &str) -> bool {
        let id = self.folder.uid().as_str();
        !wanted.is_empty() && (self.name == wanted || id.starts_with(wanted))
    }
}

/// Returns every lab of this user that has a folder, oldest first.
#[must_use]
pub fn labs() -> Vec<Found> {
    let mut folders = Vec::from_iter(roots().iter().flat_map(|it| Folder::all(it)));
    folders.sort_by(|one, other| one.uid().cmp(other.uid()));
    folders.into_iter().map(probe).collect()
}

/// Lists the names and ids of labs, for a message.
#[must_use]
pub fn list<'a>(labs: impl IntoIterator<Item = &'a Found>) -> String {
    let words = labs
        .into_iter()
        .map(|it| format!("{} ({})", it.name, it.folder.uid()));
    words.collect::<Vec<_>>().join(", ")
}

/// Finds out whether the lab in a folder runs.
#[must_use]
pub fn probe(folder: Folder) -> Found {
    let name = std::fs::read_to_string(folder.name_file());
    Found {
        name: name.unwrap_or_default().trim().to_owned(),
        is_running: is_kept(&folder),
        answers: connect(&folder, SOCKET).is_ok(),
        folder,
    }
}

/// Returns whether a process holds the lab's lock. For a lab that has no lock file yet, returns
/// true for a moment after the creation of its folder.
#[must_use]
pub fn is_kept(folder: &Folder) -> bool {
    match File::open(folder.lock()) {
        Ok(file) => file.try_lock().is_err(),
        Err(_) => {
            let made = folder.path().metadata().and_then(|it| it.modified());
            let age = made.ok().and_then(|it| it.elapsed().ok());
            age.is_some_and(|age| age < BEING_MADE)
        }
    }
}

/// The time allowed between the creation of a lab's folder and that of its lock file.
const BEING_MADE: std::time::Duration = std::time::Duration::from_secs(2);

/// The reason why no single running lab was found.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotFound {
    /// No lab is running.
    #[error("no lab is up; bring one up with `looksalive up FILE`")]
    None,
    /// Several labs match.
    #[error("several labs are up, name one: {0}")]
    Several(String),
    /// No running lab has this name.
    #[error("no lab `{name}` is up; {there}")]
    Unknown {
        /// The requested name.
        name: String,
        /// A list of the labs that are up.
        there: String,
    },
}

/// Finds the running lab whose name or id prefix is `wanted`; if that is `None`, finds the only lab
/// that is up.
///
/// # Errors
/// No lab matches, or several do.
pub fn find(wanted: Option<&str>) -> Result<Folder, NotFound> {
    let labs: Vec<Found> = labs().into_iter().filter(|it| it.answers).collect();
    let fits = |lab: &&Found| wanted.is_none_or(|it| lab.is_named(it));
    let fitting: Vec<Found> = labs.iter().filter(fits).cloned().collect();
    match (fitting.as_slice(), wanted) {
        ([one], _) => Ok(one.folder.clone()),
        ([], Some(name)) if !labs.is_empty() => Err(NotFound::Unknown {
            name: name.to_owned(),
            there: format!("up are {}", list(&labs)),
        }),
        ([], _) => Err(NotFound::None),
        (several, _) => Err(NotFound::Several(list(several))),
    }
}

/// Sends a request, and passes each response to `each` until that returns false.
///
/// # Errors
/// The lab is gone, or another version of the program has started it.
pub fn ask(
    folder: &Folder,
    request: &Request,
    mut each: impl FnMut(Response) -> bool,
) -> io::Result<()> {
    let mut talk = || -> io::Result<()> {
        let of_steps = |why| connect(folder, STEPS_SOCKET).map_err(|_| why);
        let mut stream = connect(folder, SOCKET).or_else(of_steps)?;
        writeln!(stream, "{}", serde_json::to_string(request)?)?;
        for line in BufReader::new(stream).lines() {
            if !each(serde_json::from_str(&line?).map_err(other_version)?) {
                break;
            }
        }
        Ok(())
    };
    talk().map_err(|why| {
        io::Error::other(format!(
            "cannot talk to the lab in {}: {why}",
            folder.path().display()
        ))
    })
}

fn other_version(why: serde_json::Error) -> io::Error {
    io::Error::other(format!(
        "invalid response ({why}); if another version of looksalive started the lab, \
         run `looksalive down` and `looksalive up`"
    ))
}

fn connect(folder: &Folder, socket: &str) -> io::Result<platform::local::Stream> {
    platform::local::connect(&folder.path().join(socket))
}
