//! Runs a command line in this machine's shell.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::process::Stdio;
use std::time::{Duration, Instant};

use lab_backend::shell::{Command, End, Finished, MESSAGE_BYTES};

/// Runs a command until it ends, its timeout has passed, or `stops` is true.
pub(super) fn run(command: &Command, stops: &dyn Fn() -> bool) -> io::Result<Finished> {
    // Unlike pipes, files neither fill up nor stay open with a background process.
    let output = tempfile::tempfile()?;
    let errors = tempfile::tempfile()?;
    let began = Instant::now();
    let mut shell = platform::shell(&command.line);
    shell
        .stdin(Stdio::null())
        .stdout(output.try_clone()?)
        .stderr(errors.try_clone()?);
    let mut child = platform::ignore_interrupt(&mut shell).spawn()?;
    let end = loop {
        if let Some(status) = child.try_wait()? {
            break status.code().map_or(End::Interrupted, End::Exited);
        }
        if stops() || began.elapsed() > command.timeout {
            let _ended_before = platform::kill_tree(child.id()).output().and(child.kill());
            child.wait()?;
            break End::TimedOut(command.timeout);
        }
        std::thread::sleep(Duration::from_millis(3));
    };
    let (stdout, is_cut_off) = tail(output, command.output_max)?;
    Ok(Finished {
        end,
        stdout,
        stderr: tail(errors, MESSAGE_BYTES)?.0,
        is_cut_off,
    })
}

/// Returns the last bytes of a file, and whether it has more.
fn tail(mut file: File, most: usize) -> io::Result<(String, bool)> {
    let start = file.metadata()?.len().saturating_sub(most as u64);
    let mut bytes = Vec::new();
    file.seek(SeekFrom::Start(start))?;
    file.take(most as u64).read_to_end(&mut bytes)?;
    Ok((String::from_utf8_lossy(&bytes).into_owned(), start > 0))
}
