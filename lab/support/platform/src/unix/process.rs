//! What the system tells about other processes, also those of other users.

use std::io;

use crate::Process;

/// Returns a word for the time at which a process has started, which tells it from a later one with
/// its id. Returns `None` if it has ended, even if its parent has not waited for it yet.
///
/// # Errors
/// The system cannot be asked now.
pub fn start_time(id: u32) -> io::Result<Option<String>> {
    if cfg!(target_os = "linux") {
        let stat = Stat::read(id)?.filter(|it| !it.has_ended);
        return Ok(stat.map(|it| it.start_time));
    }
    let mut ps = std::process::Command::new("ps");
    ps.args(["-o", "stat=", "-o", "lstart=", "-p", &id.to_string()]);
    let listed = String::from_utf8_lossy(&ps.output()?.stdout).into_owned();
    let mut words = listed.split_whitespace();
    let runs = words.next().is_some_and(|state| !state.starts_with('Z'));
    Ok(runs.then(|| words.collect()))
}

/// Describes a process; `None` if it has ended.
///
/// # Errors
/// The system cannot be asked now, or is not Linux.
pub fn describe(id: u32) -> io::Result<Option<Process>> {
    if cfg!(not(target_os = "linux")) {
        return Err(io::ErrorKind::Unsupported.into());
    }
    let line = read(id, "cmdline")?.unwrap_or_default();
    let arguments = line.split_terminator('\0').map(str::to_owned).collect();
    let stat = Stat::read(id)?.filter(|it| !it.has_ended);
    Ok(stat.map(|stat| Process {
        id,
        parent: stat.parent,
        session: stat.session,
        is_fork: stat.flags & FORKED_WITHOUT_EXEC != 0,
        arguments,
    }))
}

/// The kernel's flag `PF_FORKNOEXEC`.
const FORKED_WITHOUT_EXEC: u32 = 0x40;

/// Some fields of proc_pid_stat(5).
struct Stat {
    has_ended: bool,
    parent: u32,
    session: u32,
    flags: u32,
    start_time: String,
}

impl Stat {
    fn read(id: u32) -> io::Result<Option<Self>> {
        let parse = |text: String| Self::parse(&text).ok_or(io::ErrorKind::InvalidData.into());
        read(id, "stat")?.map(parse).transpose()
    }

    fn parse(text: &str) -> Option<Self> {
        // The second field is the name, which may have any character.
        let (_, rest) = text.rsplit_once(") ")?;
        let field = |number: usize| rest.split(' ').nth(number - 3);
        Some(Self {
            // The state is that of the first thread, which may end before the others.
            has_ended: matches!(field(3)?, "Z" | "X") && matches!(field(20)?, "0" | "1"),
            parent: field(4)?.parse().ok()?,
            // It is -1 for a process that is being removed.
            session: field(6)?.parse().unwrap_or(0),
            flags: field(9)?.parse().ok()?,
            start_time: field(22)?.to_owned(),
        })
    }
}

fn read(id: u32, name: &str) -> io::Result<Option<String>> {
    let is_gone = |error: &io::Error| {
        error.kind() == io::ErrorKind::NotFound
            || error.raw_os_error() == Some(rustix::io::Errno::SRCH.raw_os_error())
    };
    match std::fs::read(format!("/proc/{id}/{name}")) {
        Ok(bytes) => Ok(Some(String::from_utf8_lossy(&bytes).into_owned())),
        Err(error) if is_gone(&error) => Ok(None),
        Err(error) => Err(error),
    }
}
