//! Runs the stages of a test run, each with a log file of its own. A run has phases, which follow
//! each other. Each phase has lanes, which run concurrently, and the stages of one lane run in
//! sequence.

use super::Options;
use super::stages::{BUILD, Lane, PHASES, Stage};
use crate::verdict::{self, Verdict};
use crate::{built, tree};
use anyhow::Result;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

/// The result of a stage.
#[derive(Debug)]
pub(super) struct Outcome {
    pub name: String,
    pub took: Duration,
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

    pub(super) fn run(&self, stages: &[Stage]) -> Vec<Outcome> {
        let mut outcomes: Vec<Outcome> = Vec::new();
        for lanes in PHASES {
            let is_build = |it: &&Outcome| it.name == BUILD;
            let build = outcomes.iter().find(is_build);
            let is_built = build.is_some_and(|it| it.verdict == Verdict::Passed);
            outcomes.extend(self.run_phase(lanes, stages, is_built));
        }
        outcomes
    }

    fn run_phase(&self, lanes: &[Lane], stages: &[Stage], is_built: bool) -> Vec<Outcome> {
        let run_lane = |lane: Lane| -> Vec<Outcome> {
            let stages = stages.iter().filter(|it| it.lane == lane);
            stages.map(|it| self.run_stage(it, is_built)).collect()
        };
        std::thread::scope(|scope| {
            let start = |lane: &Lane| {
                let lane = *lane;
                scope.spawn(move || run_lane(lane))
            };
            let threads: Vec<_> = lanes.iter().map(start).collect();
            let ended = threads.into_iter().map(|it| it.join());
            ended.flat_map(|it| it.expect("no lane panics")).collect()
        })
    }

    fn run_stage(&self, stage: &Stage, is_built: bool) -> Outcome {
        let name = stage.name.clone();
        println!("== {name}: started");
        let start = Instant::now();
        let (verdict, output) = if stage.needs_build() && !is_built {
            let why = "not run, because the build failed";
            (Verdict::Failed(why.to_owned()), String::new())
        } else {
            self.verdict(stage)
        };
        let took = start.elapsed();
        println!("\n== {name}\n{output}== {name}: {verdict}, {took:.1?}\n");
        Outcome {
            name,
            took,
            verdict,
        }
    }

    /// Runs a stage and returns its verdict and output. A stage that passes while one of its tools
    /// is missing counts as skipped, even if it reports no skip.
    fn verdict(&self, stage: &Stage) -> (Verdict, String) {
        let (verdict, output) = self.shell(stage, &stage.run, "log");
        if verdict != Verdict::Passed || stage.tools.is_empty() {
            return (verdict, output);
        }
        let check = "INSTALL=no scripts/install-tools $TOOLS";
        let (verdict, missing) = self.shell(stage, check, "tools.log");
        (verdict, output + &missing)
    }

    fn shell(&self, stage: &Stage, script: &str, extension: &str) -> (Verdict, String) {
        // CPU-bound stages run at low priority, because the concurrent suites have timeouts.
        let niceness = match stage.lane {
            Lane::Computing => "19",
            _ => "0",
        };
        let tools: Vec<&str> = stage.tools.iter().map(String::as_str).collect();
        let mut command = Command::new("nice");
        command.args(["-n", niceness, "sh", "-euc", script]);
        command.envs(self.environment.clone());
        command.env("TOOLS", tools.join(" "));
        command.current_dir(tree::root());
        let log = self.logs.join(format!("{}.{extension}", stage.name));
        verdict::run(command, &log)
    }
}
