//! The supervisor ends all that a stage has started.

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

/// Starts an orphan in a session of its own, and prints its process id.
const DAEMON: &str = "(setsid sleep 600 & echo $!)";

/// Supervises a script that prints a process id. Returns the exit code, and whether that process
/// is left.
fn supervised(script: &str, interruption: Option<Signal>) -> (Option<i32>, bool) {
    let times = tempfile::NamedTempFile::new().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_xtask"));
    command.arg("supervise").arg(times.path());
    command.args(["sh", "-c", script]).stdout(Stdio::piped());
    let mut supervisor = command.spawn().unwrap();
    let mut lines = BufReader::new(supervisor.stdout.take().unwrap()).lines();
    let daemon = lines.next().unwrap().unwrap();
    if let Some(signal) = interruption {
        kill(Pid::from_raw(supervisor.id().cast_signed()), signal).unwrap();
    }
    let code = supervisor.wait().unwrap().code();
    let seconds = std::fs::read_to_string(times.path()).unwrap();
    assert!(seconds.parse::<f64>().is_ok(), "{seconds}");
    (code, Path::new("/proc").join(daemon).exists())
}

#[test]
fn a_daemon_ends_with_its_stage_which_keeps_its_exit_code() {
    assert_eq!(supervised(DAEMON, None), (Some(0), false));
    assert_eq!(
        supervised(&format!("{DAEMON}; exit 77"), None),
        (Some(77), false)
    );
}

#[test]
fn an_interruption_ends_the_stage_and_its_daemon() {
    for signal in [Signal::SIGINT, Signal::SIGTERM, Signal::SIGHUP] {
        let script = format!("{DAEMON}; exec sleep 600");
        assert_eq!(supervised(&script, Some(signal)), (Some(143), false));
    }
}

#[test]
fn a_stage_that_waits_for_a_detached_command_gets_to_its_clean_up() {
    let script = "trap 'exit 9' TERM; setsid sh -c 'echo $$; exec sleep 600'";
    assert_eq!(supervised(script, Some(Signal::SIGINT)), (Some(9), false));
}
