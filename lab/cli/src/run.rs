//! `looksalive run`: plays the scenario of a lab file and checks its expectations.

mod annotated;
pub(crate) mod case;
pub(crate) mod folder;
pub(crate) mod junit;
pub(crate) mod lesson;
mod libtest;
mod listed;
mod story;
mod tap;
mod text;
mod warnings;

use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::Args;
use lab_file::model::{Keep, Lab, ReportFormat, Seed};
use lab_report::report::{RunReport, Step, Verdict};
use lab_session::Session;
use page::html::{self, Contents};
use page::recording::{Recorder, Recording};
use sim::Options;

use crate::arguments::backend::{Backend, Expose, LiveRun};
use crate::arguments::cluster_name::ClusterFlags;
use crate::arguments::units;
use crate::arguments::variables::{self, Variables};
use crate::seeds::shrink;
use crate::terminal::exit::Exit;
use crate::terminal::format::{Format, VerdictFormat};
use crate::terminal::output;
use crate::terminal::output::files::{self, Folder, Kind, Origin};
use crate::terminal::progress::{during, with_line};
use crate::{check, real};

/// The seed if neither the command line nor the lab file names one.
const DEFAULT_SEED: u64 = 1;
/// The real time after which a run starts to print its progress on a terminal.
const SILENCE: Duration = Duration::from_millis(500);

const ONLY_FOR_LABS: [&str; 7] = [
    "backend",
    "expose",
    "seed",
    "speed",
    "ask",
    "svg",
    "windows_logs",
];

/// Run a lab's scenario and report the verdict
#[derive(Debug, Default, Args)]
#[command(mut_arg("assignments", variables::needs_file))]
#[command(mut_group("real_cluster", |it| it.requires("file").conflicts_with_all(ONLY_FOR_LABS)))]
pub(crate) struct Run {
    /// The lab file, or the name of a built-in lab; without one, the built-in labs are listed
    file: Option<PathBuf>,
    #[command(flatten)]
    variables: Variables,
    /// Where the lab runs; overrides the lab file
    #[arg(long, value_enum)]
    backend: Option<Backend>,
    /// Give machines virtual NICs, on `local` or `docker`; overrides the lab file
    #[arg(long, value_enum)]
    expose: Option<Expose>,
    /// The seed of all random choices; overrides the lab file
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// On `local` and `docker`, run the clocks of the lab N times faster, a whole number from 1 to
    /// 100; your own programs keep their speed, and so seem N times slower to the cluster
    #[arg(long, value_name = "N", value_parser = units::speed)]
    speed: Option<u32>,
    /// Output format
    #[arg(long, value_enum)]
    format: Option<VerdictFormat>,
    /// Ask the questions of the lab before their steps are run, and keep score; answers are read
    /// from standard input, one a line
    #[arg(long, conflicts_with = "format")]
    ask: bool,
    /// Also write the run as a self-contained web page
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
    /// Also draw the cluster, and its nodes and roles over time, into an SVG file
    #[arg(long, value_name = "FILE")]
    svg: Option<PathBuf>,
    /// The time at which --svg draws the cluster, such as 25s; by default the first failure, or
    /// else the end of the scenario
    #[arg(long, value_name = "TIME", requires = "svg", value_parser = units::duration)]
    svg_at: Option<Duration>,
    /// Print the whole timeline on a terminal too, instead of a summary, and every exempted overlap
    #[arg(long)]
    timeline: bool,
    /// Also write report.json, junit.xml, events.ndjson, and what the lab file asks for under
    /// `report`, into this folder
    #[arg(long, value_name = "DIR")]
    report: Option<PathBuf>,
    /// Write the cluster logs into the report folder as Get-ClusterLog does: NODE_cluster.log, in
    /// UTF-16, with sections
    #[arg(long, requires = "report")]
    windows_logs: bool,
    #[command(flatten)]
    real: RealFlags,
}

/// The flags of a run on a real cluster.
#[derive(Debug, Default, Args)]
#[command(next_help_heading = "On a real cluster")]
pub(crate) struct RealFlags {
    #[command(flatten)]
    cluster: ClusterFlags,
    /// Change nothing; show the roles that would be interrupted, and every command
    #[arg(long, requires = "real_cluster")]
    pub(crate) dry_run: bool,
    /// Do not ask, provided that --allow names every role that is interrupted
    #[arg(long, short, requires = "real_cluster")]
    pub(crate) yes: bool,
    /// The roles that may be interrupted
    #[arg(
        long,
        value_name = "ROLES",
        value_delimiter = ',',
        requires = "real_cluster"
    )]
    pub(crate) allow: Vec<String>,
    /// Go on although something in the cluster is broken, or an action fails in the simulator
    #[arg(long, requires = "real_cluster")]
    pub(crate) despite_defects: bool,
    /// Fail, and restore the service, once a role or client has been down this long [default: a
    /// minute more than twice the longest predicted outage; on Pacemaker the resources' timeouts]
    #[arg(long, value_name = "TIME", value_parser = crate::arguments::units::duration)]
    #[arg(requires = "real_cluster")]
    pub(crate) max_outage: Option<Duration>,
    /// How long a restarted role stays on its new node before the next step [default: its IsAlive
    /// or monitor interval]
    #[arg(long, value_name = "TIME", value_parser = crate::arguments::units::duration)]
    #[arg(requires = "real_cluster")]
    pub(crate) stay: Option<Duration>,
    /// Show what has become slower since this earlier report: its page, JSON or folder
    #[arg(long, value_name = "REPORT", requires = "real_cluster")]
    pub(crate) compare: Option<PathBuf>,
}

impl Run {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let Some(file) = &self.file else {
            return listed::print(VerdictFormat::or_usual(self.format).printed());
        };
        if let Some(name) = self.real.cluster.name() {
            let Some(lab) = check::load_plan(file, &self.variables) else {
                return Ok(Exit::Usage);
            };
            let outputs = (
                VerdictFormat::or_usual(self.format).printed(),
                self.html.as_deref(),
                self.report.as_deref(),
            );
            return crate::suite::failover::run(&lab, &name, &self.real, outputs);
        }
        let Some(lab) = check::load_for(file, &self.variables, self.backend, Backend::Sim) else {
            return Ok(Exit::Usage);
        };
        if lab.ticket.is_some()
            && page::manager::grade(&lab.text, 1, Vec::new()).is_ok_and(|it| it.failure.is_none())
        {
            output::error("this ticket's test passes without a repair");
            return Ok(Exit::Failed);
        }
        self.play(file, lab)
    }

    /// Runs a lab that `replay` has loaded and modified, on real processes.
    pub(crate) fn replay(
        (file, lab): (&Path, Lab),
        (backend, seed): (Backend, u64),
        (html, report): (Option<PathBuf>, Option<PathBuf>),
    ) -> anyhow::Result<Exit> {
        let run = Self {
            backend: Some(backend),
            seed: Some(seed),
            html,
            report,
            ..Self::default()
        };
        run.play(file, lab)
    }

    fn play(&self, file: &Path, lab: Lab) -> anyhow::Result<Exit> {
        let folder = self.report.as_deref();
        let backend = Backend::of(&lab, self.backend, Backend::Sim);
        if self.ask && !lesson::asks(&lab) {
            return Ok(Exit::Usage);
        }
        if self.ask && backend != Backend::Sim {
            output::error("--ask needs backend `sim`, which can pause for answers");
            return Ok(Exit::Usage);
        }
        let origin = origin(&lab, backend);
        self.clear_outputs(&lab, origin)?;
        let in_folder = folder.is_some() && lab.report.formats.contains(&ReportFormat::Html);
        let recorded = self.html.is_some() || self.svg.is_some() || in_folder;
        let mut wanted = folder::Wanted::of(&lab, self.windows_logs);
        let seed = seed(&lab, self.seed);
        let lab = lab.varied(seed).map_err(anyhow::Error::msg)?;
        let (report, recording) = match backend {
            Backend::Sim if self.ask => {
                // The learner's answers do not affect the run, so it is recorded in a separate
                // session.
                let session = || open(lab.clone(), seed, true);
                let recording = recorded.then(session).transpose()?;
                let recording =
                    recording.and_then(|mut session| play_session(&mut session, seed, true).1);
                (teach(lab, seed)?, recording)
            }
            Backend::Sim => play_session(&mut open(lab, seed, recorded)?, seed, recorded),
            _ => {
                let is_kept = folder.is_some() && lab.report.keep_capture != Keep::Never;
                let pcap = is_kept.then_some(&mut wanted.capture);
                let options = LiveRun {
                    expose: self.expose,
                    speed: self.speed.unwrap_or(1),
                    is_recorded: recorded,
                };
                real::play(lab, seed, backend, options, pcap)?
            }
        };
        wanted.page = recording.as_ref().map(page_of).transpose()?;
        warnings::print(&report, self.speed);
        let format = VerdictFormat::or_usual(self.format);
        self.print(format.printed(), &report)?;
        if let (Some(path), Some(page)) = (&self.html, &wanted.page) {
            files::write(path, Kind::Page(origin), page)?;
        }
        if let (Some(path), Some(recording)) = (&self.svg, &recording) {
            let draw = || crate::suite::svg::draw(recording, self.svg_at);
            files::write(path, Kind::Picture, during("drawing the picture", draw)?)?;
        }
        if format == VerdictFormat::Github {
            annotated::tell(file, &report)?;
        }
        if let Some(folder) = folder {
            during("writing the report", || {
                folder::write(folder, origin, &report, &wanted)
            })?;
        }
        let crash_state = report.crash_state.as_ref();
        if crash_state.is_some_and(|it| it.images.is_some()) {
            output::error(&self.how_to_replay(file, backend, seed));
        }
        Ok(exit(report.verdict))
    }

    /// Returns a hint with the command that tests the failed crash state (the saved disk contents
    /// of a simulated crash) again.
    fn how_to_replay(&self, file: &Path, backend: Backend, seed: u64) -> String {
        let Some(folder) = &self.report else {
            return "--report DIR keeps a failing crash state, for `replay --crash-state`"
                .to_owned();
        };
        let state = folder.join(folder::CRASH_STATE).display().to_string();
        let options = [
            format!("--backend {}", backend.label()),
            format!("--crash-state {}", shrink::quoted(state)),
        ];
        let command = shrink::command(Some(&file.to_owned()), &self.variables, seed, &options);
        format!("to test that crash state again: {command}")
    }

    /// Takes away the verdicts of an earlier run, once it is known that this run's can be written.
    fn clear_outputs(&self, lab: &Lab, origin: Origin) -> anyhow::Result<()> {
        let named = [(Kind::Page(origin), &self.html), (Kind::Picture, &self.svg)];
        let named = || {
            named
                .iter()
                .filter_map(|(kind, it)| Some((it.as_ref()?, *kind)))
        };
        let folder = self.report.as_deref();
        let names = folder::names(lab, self.windows_logs);
        // This creates the folder, in which the named files may be.
        folder.map_or(Ok(()), |it| Folder(it).check(&names))?;
        named().try_for_each(|(path, kind)| files::check(path, kind))?;
        folder.map_or(Ok(()), |it| folder::clear(it, &names))?;
        named().try_for_each(|(path, kind)| files::clear(path, kind))
    }

    fn print(&self, format: Format, report: &RunReport) -> anyhow::Result<()> {
        let in_short = !self.timeline && io::stdout().is_terminal();
        match format {
            Format::Json => output::print(&json(report)?)?,
            Format::Text if self.ask => output::print_text(&lesson::score(report))?,
            Format::Text if in_short => {
                output::print_text(&story::render(report, output::colour()))?
            }
            Format::Text => output::print_text(&text::render(report, self.timeline))?,
        }
        Ok(())
    }
}

/// Returns the origin of a lab's reports, which tell of a real array if the lab uses one.
pub(crate) fn origin(lab: &Lab, backend: Backend) -> Origin {
    let has_real_array = lab.storage.iter().any(|it| it.external.is_some());
    match has_real_array && backend != Backend::Sim {
        true => Origin::Evidence,
        false => Origin::Lab,
    }
}

/// Runs a lab on real processes without printing its report. If the run does not pass, the report
/// is written into `folder`, including its web page. An earlier report there is removed.
pub(crate) fn trial(
    lab: Lab,
    seed: u64,
    backend: Backend,
    folder: Option<&Path>,
) -> anyhow::Result<RunReport> {
    folder.map_or(Ok(()), folder::remove)?;
    let mut wanted = folder::Wanted::of(&lab, false);
    let origin = origin(&lab, backend);
    let options = LiveRun {
        expose: None,
        speed: 1,
        is_recorded: folder.is_some(),
    };
    let (report, recording) = real::play(lab, seed, backend, options, None)?;
    if let Some(folder) = folder.filter(|_| report.verdict != Verdict::Passed) {
        wanted.page = recording.as_ref().map(page_of).transpose()?;
        wanted.report.formats.push(ReportFormat::Html);
        folder::write(folder, origin, &report, &wanted)?;
    }
    Ok(report)
}

/// The simulator's WebAssembly module for embedding in pages, if it was available at build time.
#[cfg(has_module)]
const MODULE: Option<&[u8]> = Some(include_bytes!(env!("LOOKSALIVE_MODULE")));
#[cfg(not(has_module))]
const MODULE: Option<&[u8]> = None;

/// Opens a lab in the simulator. If it is recorded for a page, health polls are logged too.
fn open(lab: Lab, seed: u64, is_recorded: bool) -> anyhow::Result<sim::Session> {
    let options = match is_recorded {
        true => page::recording::sim_options(&lab, seed),
        false => Options::new(seed),
    };
    Ok(during("building the lab", || sim::open(lab, options))?)
}

/// Renders a recording as a self-contained web page.
fn page_of(recording: &Recording) -> anyhow::Result<String> {
    let contents = Contents {
        recording: Some(recording),
        // Only a simulated run can be continued in the page.
        inside: MODULE.filter(|_| recording.report.backend == "sim"),
        ..Contents::default()
    };
    Ok(during("writing the recording", || html::page(&contents))?)
}

/// Plays a lab as a lesson, asking its questions on the terminal.
pub(crate) fn teach(lab: Lab, seed: u64) -> anyhow::Result<RunReport> {
    let mut reader = lesson::Reader::begin(lab.clone(), seed);
    let mut session = sim::open(lab, Options::new(seed))?;
    let report = lab_player::play_lesson(&mut session, seed, &mut reader);
    reader.end()?;
    Ok(report)
}

/// Plays a session to its end, recording it if `recorded`. A slow run shows progress on a terminal.
pub(crate) fn play_session(
    session: &mut Session,
    seed: u64,
    recorded: bool,
) -> (RunReport, Option<Recording>) {
    // A live lab prints messages of its own.
    if !session.world().info.is_simulated {
        return play_printing(session, seed, recorded, &output::error_text);
    }
    with_line("running", |line| {
        let print = |text: &str| line.suspend(|| output::error_text(text));
        play_printing(session, seed, recorded, &print)
    })
}

fn play_printing(
    session: &mut Session,
    seed: u64,
    recorded: bool,
    print: &dyn Fn(&str),
) -> (RunReport, Option<Recording>) {
    let start = Instant::now();
    let watched = io::stderr().is_terminal();
    let mut progress = |step: &Step| {
        if step.is_whole_round() {
            let seconds = step.until.0 / 1_000.0;
            let verdict = step.verdict.label();
            print(&format!("at {seconds:.1} s, {}: {verdict}\n", step.place()));
        } else if watched && start.elapsed() > SILENCE {
            let seconds = step.at.0 / 1_000.0;
            print(&format!(
                "at {seconds:.1} s, {}: {}\n",
                step.place(),
                step.text
            ));
        }
    };
    if !recorded {
        return (lab_player::play_in(session, seed, &mut progress), None);
    }
    let mut recorder = Recorder::default();
    let mut watch = |world: &dyn lab_backend::Backend| {
        recorder.look(world);
        true
    };
    let report = lab_player::play_shown(
        session,
        seed,
        base::Timestamp::ZERO,
        &mut progress,
        &mut watch,
    );
    let recording = recorder.end(session, report.clone());
    (report, Some(recording))
}

/// Returns the seed of a run: the command line's, else the file's, else the default.
pub(crate) fn seed(lab: &Lab, given: Option<u64>) -> u64 {
    match (given, lab.backend.seed) {
        (Some(seed), _) | (None, Some(Seed::Fixed(seed))) => seed,
        (None, Some(Seed::Random)) => random_seed(),
        (None, None) => DEFAULT_SEED,
    }
}

/// Returns a random seed; it is printed with the result.
pub(crate) fn random_seed() -> u64 {
    use std::hash::{BuildHasher, Hasher, RandomState};
    RandomState::new().build_hasher().finish()
}

pub(crate) fn json(report: &RunReport) -> anyhow::Result<String> {
    #[derive(serde::Serialize)]
    struct Document<'a> {
        #[serde(flatten)]
        report: &'a RunReport,
        program: &'static str,
    }
    let program = version::full();
    Ok(serde_json::to_string_pretty(&Document { report, program })? + "\n")
}

/// Returns the exit code for a verdict.
pub(crate) fn exit(verdict: Verdict) -> Exit {
    match verdict {
        Verdict::Passed => Exit::Good,
        Verdict::Failed => Exit::Failed,
        Verdict::Inconclusive | Verdict::NotApplicable => Exit::Inconclusive,
    }
}
