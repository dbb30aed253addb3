//! Runs the stages of a test run, each with a log file, ports and a time limit of its own.

use super::Options;
use super::schedule::{Schedule, time_limit};
use super::stages::Stage;
use crate::verdict::{self, Verdict};
use crate::{built, tree};
use anyhow::Result;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

/// The first port of the first stage, below the range of ephemeral ports.
const FIRST_PORT: usize = 14_000;
/// The number of ports of each stage.
const PORTS: usize = 40;

/// Runs the command in `$@`, and writes its CPU time to the file `$0`. The command has its own
/// session, which Ctrl-C would not reach without the trap.
const SUPERVISOR: &str = r#"
    trap 'kill $!' INT TERM HUP
    env --default-signal "$@" &
    wait $!
    code=$?
    times >"$0"
    exit $code"#;

/// Runs the command in `$@` with the niceness `$0`. With autogroups (sched(7)) Linux divides the
/// CPU among sessions first, and each lab has its own, so the stage's session needs that niceness.
const WITH_NICENESS: &str = r#"
    { echo "$0" >/proc/self/autogroup; } 2>/dev/null
    exec nice -n "$0" "$@""#;

/// The result of a stage.
#[derive(Debug)]
pub(super) struct Outcome {
    pub name: String,
    pub took: Duration,
    /// The CPU time of its processes, without those that detach, such as the daemon of a lab.
    pub cpu_seconds: f64,
    pub verdict: Verdict,
}

/// The settings that all stages of a run share.
pub(super) struct Runner {
    /// The folder of the log files.
    pub logs: PathBuf,
    pub environment: Vec<(&'static str, OsString)>,
}

impl Runner {
    pub(super) fn in_workspace(options: &Options) -> Result<Self> {
        let mut environment = vec![
            ("XTASK", std::env::current_exe()?.into()),
            ("PROGRAM", built::path("looksalive").into()),
            ("EXAMPLES", built::path("examples").into()),
            ("RUSTDOCFLAGS", "-D warnings".into()),
            // Skip the comparison runs against Samba, which take minutes.
            ("SAMBA", "no".into()),
        ];
        environment.extend(options.no_install.then(|| ("INSTALL", "no".into())));
        let logs = verdict::logs();
        Ok(Self { logs, environment })
    }

    /// Runs stages, and calls `ended` as each ends. Returns their results in the same order.
    pub(super) fn run(&self, stages: &[Stage], ended: impl Fn(&Outcome)) -> Vec<Outcome> {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let mut schedule = Schedule::new(stages, cores);
        let place = |name: &str| stages.iter().take_while(|it| it.name != name).count();
        let (sender, results) = std::sync::mpsc::channel();
        let mut outcomes: Vec<Outcome> = Vec::new();
        std::thread::scope(|scope| {
            while outcomes.len() < stages.len() {
                while let Some(stage) = schedule.start() {
                    let failed = outcomes.iter().find(|it| {
                        stage.needs.contains(&it.name) && matches!(it.verdict, Verdict::Failed(_))
                    });
                    let (failed, sender) = (failed.map(|it| it.name.clone()), sender.clone());
                    let port = FIRST_PORT + PORTS * place(&stage.name);
                    let limit = time_limit(stage, stages, cores);
                    scope.spawn(move || sender.send(self.run_stage(stage, port, limit, failed)));
                }
                let (outcome, output) = results.recv().expect("this thread has a sender");
                let Outcome {
                    name,
                    verdict,
                    took,
                    ..
                } = &outcome;
                let count = format!("{} of {}", outcomes.len() + 1, stages.len());
                println!("\n== {name}\n{output}== {name}: {verdict}, {took:.1?} ({count})\n");
                schedule.end(name);
                ended(&outcome);
                outcomes.push(outcome);
            }
        });
        outcomes.sort_by_key(|it| place(&it.name));
        outcomes
    }

    /// Runs a stage unless one that it needs has `failed`, and returns its result and output.
    fn run_stage(
        &self,
        stage: &Stage,
        port: usize,
        limit: usize,
        failed: Option<String>,
    ) -> (Outcome, String) {
        let (name, start) = (stage.name.clone(), Instant::now());
        println!("== {name}: started");
        let file = name.replace(':', "-");
        let [log, times] = ["log", "times"].map(|it| self.logs.join(format!("{file}.{it}")));
        let (verdict, output) = match failed {
            Some(need) => (
                Verdict::Failed(format!("not run, because {need} failed")),
                String::new(),
            ),
            None => verdict::run(self.command(stage, port, limit, &times), &log),
        };
        let cpu_seconds = cpu_seconds(&fs::read_to_string(&times).unwrap_or_default());
        let _absent = fs::remove_file(times);
        (
            Outcome {
                name,
                took: start.elapsed(),
                cpu_seconds,
                verdict,
            },
            output,
        )
    }

    fn command(&self, stage: &Stage, port: usize, limit: usize, times: &Path) -> Command {
        // A stage that passes while one of its tools is missing counts as skipped.
        let script = format!(
            "(\n{}\n)\nINSTALL=no scripts/install-tools $TOOLS",
            stage.run
        );
        let niceness = if stage.load.is_some() { "0" } else { "19" };
        let limit = format!("{limit}m");
        let tools: Vec<&str> = stage.tools.iter().map(String::as_str).collect();
        let mut command = Command::new("sh");
        command.args(["-c", SUPERVISOR]).arg(times);
        command.args(["setsid", "sh", "-c", WITH_NICENESS, niceness]);
        command.args(["timeout", "--verbose", "--kill-after=2m", &limit]);
        command.args(["sh", "-euc", &script]);
        command.envs(self.environment.clone());
        command.env("TOOLS", tools.join(" "));
        command.env("PORT", port.to_string());
        command.current_dir(tree::root());
        command
    }
}

/// Adds up the output of the shell's `times`, which has durations such as `1m2.50s`.
pub(super) fn cpu_seconds(times: &str) -> f64 {
    let seconds = |word: &str| {
        let (minutes, seconds) = word.strip_suffix('s')?.split_once('m')?;
        Some(minutes.parse::<f64>().ok()? * 60.0 + seconds.parse::<f64>().ok()?)
    };
    let all = times.split_whitespace().filter_map(seconds);
    all.fold(0.0, |sum, it| sum + it)
}
