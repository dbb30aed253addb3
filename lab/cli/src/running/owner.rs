//! The owner of a temporary lab: the process with which the lab ends. Start reading at
//! [`Owner::find`].

use std::fmt::{self, Display, Formatter};
use std::io;
use std::time::Duration;

use anyhow::{Context, anyhow, bail, ensure};
use platform::{Process, process};

use crate::terminal::output;

/// The interval at which a daemon looks at its owner.
const LOOK_EVERY: Duration = Duration::from_millis(200);

/// The programs that run one command, and end with it.
const WRAPPERS: [&str; 11] = [
    "doas", "env", "flock", "runuser", "setsid", "strace", "su", "sudo", "time", "timeout", "xargs",
];
const SHELLS: [&str; 7] = ["ash", "bash", "dash", "ksh", "mksh", "sh", "zsh"];

/// A process that was running when `up` began.
#[derive(Clone, Debug)]
pub(crate) struct Owner {
    pub(super) id: u32,
    /// Tells it from a later process with its id.
    pub(super) start_time: String,
}

impl Owner {
    /// Finds the process with the `given` id, or else the one for which this command runs.
    pub(super) fn find(given: Option<u32>) -> anyhow::Result<Self> {
        let id = match given {
            Some(id) => id,
            None => caller(std::process::id(), process::describe).map_err(|why| {
                anyhow!("cannot tell which process has called `up` ({why}); add --owner PID")
            })?,
        };
        ensure!(
            id != std::process::id(),
            "process {id} is this `up`, which ends too early to own a lab; give --owner another"
        );
        let start_time = process::start_time(id)
            .with_context(|| format!("cannot look at process {id}, which is to own the lab"))?
            .with_context(|| format!("process {id} is not running, so it cannot own a lab"))?;
        Ok(Self { id, start_time })
    }

    /// Calls `end` on another thread as soon as the process has ended.
    pub(crate) fn watch(self, end: impl FnOnce() + Send + 'static) -> io::Result<()> {
        let watcher = std::thread::Builder::new().name("owner".to_owned());
        let watch = move || {
            while !self.has_ended() {
                std::thread::sleep(LOOK_EVERY);
            }
            let id = self.id;
            output::error(&format!("the lab ends with its owner, process {id}"));
            end();
        };
        watcher.spawn(watch).map(drop)
    }

    /// An error, such as a lack of descriptors, does not count as its end.
    fn has_ended(&self) -> bool {
        process::start_time(self.id).is_ok_and(|it| it.as_ref() != Some(&self.start_time))
    }
}

impl Display for Owner {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "process {}", self.id)?;
        match process::describe(self.id) {
            Ok(Some(process)) => write!(f, " ({})", program(&process)),
            Ok(None) | Err(_) => Ok(()),
        }
    }
}

/// Returns the nearest ancestor of process `own` that does not exist only for its sake.
fn caller(own: u32, describe: impl Fn(u32) -> io::Result<Option<Process>>) -> anyhow::Result<u32> {
    let mut child = describe(own)?.context("there is no /proc")?;
    loop {
        let parent = describe(child.parent)?.filter(|it| !has_adopted(it, &child));
        let Some(parent) = parent else {
            bail!("it has ended, or cannot be seen from here");
        };
        let is_subshell = parent.is_fork
            && SHELLS.contains(&program(&parent))
            && describe(parent.parent)?.is_some_and(|it| it.arguments == parent.arguments);
        let is_passed_by = is_subshell
            || WRAPPERS.contains(&program(&parent))
            || inline_script(&parent).is_some_and(ends_with_the_call);
        if !is_passed_by {
            return Ok(parent.id);
        }
        child = parent;
    }
}

/// Returns whether a process is the parent of another only because the real one has ended. A child
/// has the session of its real parent, unless it leads one of its own.
fn has_adopted(parent: &Process, child: &Process) -> bool {
    parent.session != child.session && (child.session != child.id || parent.id == 1)
}

/// Returns the name of a process's program, which for a script is its interpreter.
fn program(process: &Process) -> &str {
    let path = process.arguments.first().map_or("", String::as_str);
    let name = path.rsplit('/').next().unwrap_or(path);
    // The name of a login shell begins with a dash.
    name.trim_start_matches('-')
}

/// Returns the script of a shell that was started as `sh -c SCRIPT`.
fn inline_script(process: &Process) -> Option<&str> {
    let mut is_inline = false;
    let mut arguments = process.arguments.iter().skip(1);
    while let Some(argument) = arguments.next() {
        match argument.strip_prefix('-') {
            Some(long) if long.starts_with('-') => {}
            Some(letters) => {
                is_inline |= letters.contains('c');
                if letters.ends_with(['o', 'O']) {
                    arguments.next();
                }
            }
            None => return (is_inline && SHELLS.contains(&program(process))).then_some(argument),
        }
    }
    None
}

/// Returns whether a shell has nothing left to do once the pipeline with `up` has succeeded. If the
/// script does not show the call, that must be its only pipeline.
fn ends_with_the_call(script: &str) -> bool {
    let script = script.trim().trim_end_matches(';');
    let call = script.find("--temporary");
    if call.is_none() && matches!(script.split_whitespace().next(), Some("." | "source")) {
        return false;
    }
    let mut quote = None;
    let mut previous = ' ';
    let mut characters = script.char_indices();
    while let Some((at, character)) = characters.next() {
        let is_after_call = call.is_none_or(|call| at > call);
        match (quote, character) {
            (None | Some('"'), '\\') => drop(characters.next()),
            (None, '\'' | '"') => quote = Some(character),
            (Some(open), _) if open == character => quote = None,
            // These belong to a redirection or a pipe.
            (None, '&') if "<>|".contains(previous) || script[at..].starts_with("&>") => {}
            (None, ';' | '&' | '\n') if is_after_call => return false,
            _ => {}
        }
        previous = character;
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a line of processes, each the parent of the next, with ids from 1. `+` marks a fork.
    fn processes(lines: &[&str]) -> Vec<Process> {
        let process = |(id, line): (u32, &&str)| Process {
            id,
            parent: id - 1,
            session: id.min(2),
            is_fork: line.starts_with('+'),
            arguments: shlex::split(line.trim_start_matches('+')).unwrap(),
        };
        let all = ["init"].iter().chain(lines).chain(&["looksalive up"]);
        (1..).zip(all).map(process).collect()
    }

    fn owner(processes: &[Process]) -> Option<u32> {
        let describe = |id| Ok(processes.iter().find(|it| it.id == id).cloned());
        caller(processes.last().unwrap().id, describe).ok()
    }

    #[test]
    fn what_exists_only_for_the_call_is_not_the_owner() {
        for between in [
            &[][..],
            &["sudo x", "+sudo x", "/usr/bin/timeout 9 x"],
            &["+/bin/bash test.sh", "+/bin/bash test.sh"],
            &["/bin/sh -c 'looksalive up --temporary a 2>&1 | jq .uid'"],
            &["bash --norc -eo pipefail -c 'cd a && looksalive up --temporary &>b || exit 1;'"],
            &[r#"sh -c 'looksalive up --temporary --var "a=b;c" d\&e'"#],
            &[r#"sh -c '"$@"' sh looksalive up --temporary"#],
        ] {
            let processes = processes(&[&["login", "/bin/bash test.sh"], between].concat());
            assert_eq!(owner(&processes), Some(3), "{between:?}");
        }
    }

    #[test]
    fn a_script_or_a_test_process_is_the_owner() {
        for lines in [
            ["bash", "bash"],
            ["pytest", "+pytest"],
            ["init", "+sh orphan.sh"],
            ["make", "sh test.sh -c x"],
            ["make", "python3 -c 'run()'"],
            ["make", "sh -c '. ./test.sh'"],
            ["make", "sh -c 'looksalive up --temporary a && pytest'"],
            ["make", "sh -c 'id=\"$(looksalive up --temporary)\"\ntest'"],
            ["make", "sh -c '$UP; pytest'"],
        ] {
            assert_eq!(owner(&processes(&lines)), Some(3), "{lines:?}");
        }
    }

    #[test]
    fn a_call_whose_caller_has_ended_has_no_owner() {
        let mut adopted = processes(&["systemd --user", "timeout 9 x"]);
        adopted[2..].iter_mut().for_each(|it| it.session = 77);
        assert_eq!(owner(&adopted), None);
        assert_eq!(owner(&processes(&[])), None);
    }

    #[test]
    fn a_later_process_with_the_id_of_the_owner_is_not_the_owner() {
        let id = std::process::id();
        let start_time = process::start_time(id).unwrap().unwrap();
        assert!(!Owner { id, start_time }.has_ended());
        let start_time = "0".to_owned();
        assert!(Owner { id, start_time }.has_ended());
    }
}
