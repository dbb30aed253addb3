//! Runs the stages of a test run, each with a log file, ports and a time limit of its own.

use super::Options;
use super::schedule::{Schedule, time_limit};
use super::stages::Stage;
use super::supervisor;
use crate::verdict::{self, Verdict};
use crate::{built, tree};
use anyhow::Result;
use std::ffi::OsString;
use std::fs;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// The first port of the first stage, below the range of ephemeral ports.
const FIRST_PORT: usize = 14_000;
/// The number of ports of each stage.
const PORTS: usize = 40;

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
    /// The CPU time of its processes, without those in containers.
    pub cpu_seconds: f64,
    pub verdict: Verdict,
}

/// The settings that all stages of a run share.
pub(super) struct Runner {
    /// The folder of the log files.
    pub logs: PathBuf,
    pub environment: Vec<(&'static str, OsString)>,
    /// The program whose task `supervise` runs each stage.
    pub xtask: PathBuf,
    pub interruption: Interruption,
}

/// Whether the user has interrupted the run.
#[derive(Clone, Default)]
pub(super) struct Interruption(pub Arc<AtomicBool>);

impl Interruption {
    /// Keeps further stages from starting, and stops those that run until the process ends.
    pub(super) fn request(&self) -> ! {
        self.0.store(true, Ordering::SeqCst);
        eprintln!("\nstopping the stages; each may take two minutes to clean up");
        // Again and again, because a stage may be just starting.
        loop {
            supervisor::interrupt_children();
            std::thread::sleep(Duration::from_secs(1));
        }
    }

    pub(super) fn is_requested(&self) -> bool {
        self.0.load(Ordering::SeqCst)
    }
}

impl Runner {
    pub(super) fn in_workspace(options: &Options) -> Result<Self> {
        let install = if options.install { "yes" } else { "outdated" };
        let environment = vec![
            ("XTASK", std::env::current_exe()?.into()),
            ("PROGRAM", built::path("looksalive").into()),
            ("EXAMPLES", built::path("examples").into()),
            ("RUSTDOCFLAGS", "-D warnings".into()),
            // Skip the comparison runs against Samba, which take minutes.
            ("SAMBA", "no".into()),
            ("INSTALL", install.into()),
            ("LOOKSALIVE_SEARCH", "full".into()),
        ];
        Ok(Self {
            logs: verdict::logs(),
            environment,
            // The stage `build` replaces the file of this program.
            xtask: "/proc/self/exe".into(),
            interruption: Interruption::default(),
        })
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
                    let failed = failed.map(|it| it.name.clone());
                    let sender = sender.clone();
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
        let name = stage.name.clone();
        let start = Instant::now();
        let file = name.replace(':', "-");
        let [log, times] = ["log", "times"].map(|it| self.logs.join(format!("{file}.{it}")));
        let not_run = |why: String| (Verdict::Failed(why), String::new());
        let (verdict, output) = match failed {
            _ if self.interruption.is_requested() => not_run(String::new()),
            Some(need) => not_run(format!("not run, because {need} failed")),
            None => {
                println!("== {name}: started");
                verdict::run(self.command(stage, port, limit, &times), &log)
            }
        };
        let verdict = match verdict {
            Verdict::Passed => verdict,
            _ if self.interruption.is_requested() => Verdict::Failed("interrupted".to_owned()),
            _ => verdict,
        };
        let cpu_seconds = fs::read_to_string(&times).ok();
        let cpu_seconds = cpu_seconds.and_then(|it| it.parse().ok()).unwrap_or(0.0);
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
        let mut command = Command::new(&self.xtask);
        // In a group of its own, it outlives a SIGKILL to the runner's, and ends its stage.
        command.arg("supervise").arg(times).process_group(0);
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
