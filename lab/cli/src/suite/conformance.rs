//! `looksalive conformance`: lists the cases of the suite, or runs them on a subject: the emulator,
//! a real cluster, a disk array or a resource DLL.

pub(crate) mod folder;
mod kept;
mod listing;
mod opening;
pub(crate) mod printing;
pub(crate) mod review;
mod running;

use std::path::PathBuf;
use std::time::Duration;

use base::Generation;
use clap::{Args, Subcommand, ValueEnum};
use conformance::{Selection, list};
use lab_file::{May, RealCluster};

use super::subject;
use crate::analysis::contact::Contact;
use crate::arguments::backend::Backend;
use crate::arguments::cluster_name::ClusterName;
use crate::arguments::shard::Shard;
use crate::arguments::units;
use crate::real::conformance as linux;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;
use opening::Opened;
use printing::Style;
use review::ReviewFlags;

/// Test a cluster, an array or the emulator against documented behaviour
#[derive(Debug, Args)]
pub(crate) struct Conformance {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List the cases
    List {
        #[command(flatten)]
        choice: Choice,
        /// Output format
        #[arg(long, value_enum, default_value_t = Format::Text)]
        format: Format,
        /// List the documented facts instead, each with the cases that test it
        #[arg(long, conflicts_with_all = ["generation", "format"])]
        reference: bool,
    },
    /// Run the cases on a subject
    Run(Box<Run>),
}

/// The arguments of `conformance run`.
#[derive(Debug, Args)]
pub(crate) struct Run {
    #[command(flatten)]
    pub(crate) suite: Suite,
    /// Change nothing. For a real cluster, print every command that a run would send; for a disk
    /// array, each test with what it sends
    #[arg(long, conflicts_with_all = ["shard", "report", "compare", "known_failures"])]
    pub(crate) dry_run: bool,
    /// Run only shard i of n, written i/n; by default taken from a Kubernetes Indexed Job, a Slurm
    /// array or a GitLab parallel job. A disk array is always tested whole
    #[arg(long, value_name = "I/N", value_parser = units::shard)]
    pub(crate) shard: Option<Shard>,
    /// Write report.html, report.json and junit.xml into this folder, or of a shard the results for
    /// `merge`. An interrupted run resumes from it. A finished one is replaced, or moved to
    /// `earlier` if its subject was real. For a disk array it gets the report, and all commands
    /// with their replies
    #[arg(long, value_name = "DIR")]
    pub(crate) report: Option<PathBuf>,
    #[command(flatten)]
    review: ReviewFlags,
    /// Output format
    #[arg(long, value_enum)]
    pub(crate) format: Option<Style>,
    /// Do not ask before a cluster without a subject file is changed
    #[arg(long, short)]
    yes: bool,
    #[command(flatten)]
    pub(crate) linux: linux::Flags,
}

/// The cases to run and the subjects to run them on.
#[derive(Debug, Args)]
pub(crate) struct Suite {
    #[command(flatten)]
    pub(crate) choice: Choice,
    /// What to test: `sim`, `local`, `docker`, the subject file of a real cluster, or a LUN as
    /// `iscsi://HOST:PORT/TARGET-NAME/LUN` for each portal, or as `/dev/DEVICE` or
    /// `ssh://HOST/dev/DEVICE` for each host; several clusters are shown side by side. On Windows,
    /// `local` is the cluster of this node
    #[arg(long = "subject", value_name = "SUBJECT", default_value = "sim")]
    pub(crate) subjects: Vec<String>,
    /// Test the Windows cluster of this name, by PowerShell remoting with your own log-on
    #[arg(long, value_name = "NAME", conflicts_with = "subjects")]
    pub(crate) cluster: Option<String>,
    /// How many seconds of real time a case may take; default: 60 on `local` and `docker`, 900 on a
    /// real cluster. For a resource DLL, its PendingTimeout and DeadlockTimeout
    #[arg(long, value_name = "TIME")]
    #[arg(value_parser = crate::arguments::units::seconds::<u64>)]
    pub(crate) timeout: Option<u64>,
    /// On `local` and `docker`, divides all cluster intervals and timeouts by N. CPU and I/O time
    /// do not shrink, so a high N can cause missed heartbeats: a case that passes only when rerun
    /// at a lower speed keeps its first verdict and is reported as flaky
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = crate::arguments::units::speed)]
    pub(crate) speed: u32,
    /// How many cases run at a time; default: one for each CPU on `sim`, eight for each on `local`
    /// and `docker`, where cases mostly wait
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) jobs: Option<u16>,
}

impl Suite {
    /// Returns the arguments of a command that runs this suite.
    pub(crate) fn argv(&self) -> Vec<String> {
        let mut argv = vec!["conformance".to_owned(), "run".to_owned()];
        argv.extend(self.choice.filter.clone());
        let mut flag = |name: &str, value: String| argv.extend([name.to_owned(), value]);
        if let Some(generation) = self.choice.generation {
            flag("--release", generation.to_string());
        }
        if self.choice.is_safe() {
            flag("--profile", "safe".to_owned());
        }
        match &self.cluster {
            Some(name) => flag("--cluster", name.clone()),
            None => self
                .subjects
                .iter()
                .for_each(|it| flag("--subject", it.clone())),
        }
        let is_real = self.has_real_cluster();
        flag("--timeout", self.timeout(is_real).as_secs().to_string());
        flag("--speed", self.speed.to_string());
        if let Some(jobs) = self.jobs {
            flag("--jobs", jobs.to_string());
        }
        argv
    }

    /// Returns whether a subject's URL contains a CHAP secret.
    #[cfg(live)]
    pub(crate) fn has_secret(&self) -> bool {
        let has = |it: &String| it.starts_with("iscsi://") && it.contains('%');
        self.subjects.iter().any(has)
    }

    fn timeout(&self, is_real: bool) -> Duration {
        let usual = if is_real {
            subject::TIMEOUT
        } else {
            Duration::from_secs(60)
        };
        self.timeout.map_or(usual, Duration::from_secs)
    }

    /// Interprets the subjects as clusters.
    fn chosen(&self) -> Vec<Chosen> {
        if let Some(name) = &self.cluster {
            return vec![Chosen::Real(ClusterName::Computer(name.clone()))];
        }
        let chosen = |subject: &String| match ClusterName::of_subject(subject.as_ref()) {
            name @ ClusterName::ThisNode => Chosen::Real(name),
            name => Backend::from_str(subject, false).map_or(Chosen::Real(name), Chosen::Labs),
        };
        self.subjects.iter().map(chosen).collect()
    }

    /// Returns whether one of the subjects is of this kind.
    pub(crate) fn names(&self, kind: subject::Kind) -> bool {
        self.subjects.iter().any(|it| subject::Kind::of(it) == kind)
    }

    fn has_real_cluster(&self) -> bool {
        self.chosen().iter().any(|it| matches!(it, Chosen::Real(_)))
    }
}

/// A cluster to test.
enum Chosen {
    /// The emulator, with a lab for each case.
    Labs(Backend),
    Real(ClusterName),
}

#[derive(Debug, Args)]
pub(crate) struct Choice {
    /// Part of a case's id, or the id of a clause; failing that, any text in an id or title,
    /// ignoring case
    pub(crate) filter: Option<String>,
    /// Only the cases of a profile
    #[arg(long, value_enum)]
    pub(crate) profile: Option<Profile>,
    /// Only this release of Windows Server
    #[arg(long = "release", value_name = "RELEASE")]
    pub(crate) generation: Option<Generation>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Profile {
    /// For the first run on a cluster: health checks, restarts, moves and properties of roles of
    /// its own, in at most 15 minutes
    Safe,
    /// For a disk array: only what Windows needs. Fit (exit code 0), not fit (1) or not judged (2).
    /// Registers keys and writes one block, and restores both
    Windows,
}

impl Choice {
    pub(crate) fn is_safe(&self) -> bool {
        self.profile == Some(Profile::Safe)
    }

    /// Limits the cluster's permissions to those that the profile needs.
    fn restrict(&self, mut cluster: RealCluster) -> RealCluster {
        if self.is_safe() {
            cluster
                .may
                .retain(|it| matches!(it, May::Read | May::OwnGroups));
        }
        cluster
    }

    fn selection(&self) -> Selection {
        Selection {
            filter: self.filter.clone(),
            is_safe: self.is_safe(),
            generation: self.generation,
            ..Selection::default()
        }
    }
}

impl Conformance {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        match self.verb {
            Verb::List {
                choice,
                reference: true,
                ..
            } => listing::reference(&choice),
            Verb::List { choice, format, .. } => listing::cases(&choice, format),
            Verb::Run(run) if linux::applies(&run) && run.review.are_given() => {
                output::error("--compare and --known-failures are for clusters");
                Ok(Exit::Usage)
            }
            Verb::Run(run) if linux::applies(&run) => linux::run(&run),
            Verb::Run(run) if run.suite.choice.profile == Some(Profile::Windows) => Ok(no_array()),
            Verb::Run(run) if run.dry_run => run.rehearse(),
            Verb::Run(run) => {
                Contact::during("conformance", run.report.as_deref(), |it| run.run(it))
            }
        }
    }

    /// Returns whether the command needs the program's Ctrl-C handler. A run on a disk array or a
    /// resource DLL does not, because it cleans up by itself.
    pub(crate) fn ends_on_interrupt(&self) -> bool {
        !matches!(&self.verb, Verb::Run(run) if linux::applies(run))
    }

    /// Returns the suite to run, or `None` for `list`.
    pub(crate) fn suite(self) -> Option<Suite> {
        match self.verb {
            Verb::List { .. } => None,
            Verb::Run(run) => Some(run.suite),
        }
    }
}

impl Run {
    pub(crate) fn style(&self) -> Style {
        Style::or_usual(self.format)
    }

    fn rehearse(&self) -> anyhow::Result<Exit> {
        let suite = &self.suite;
        let format = self.style().format().printed();
        match suite.chosen().as_slice() {
            _ if list(&suite.choice.selection()).is_empty() => nothing(&suite.choice),
            [Chosen::Real(name)] => {
                let run = (suite.choice.selection(), suite.timeout(true));
                subject::with(name, |it| {
                    subject::show(&suite.choice.restrict(it.clone()), Some(run), format)
                })
            }
            _ => {
                output::error(
                    "--dry-run is for one real cluster: name it with --subject or --cluster",
                );
                Ok(Exit::Usage)
            }
        }
    }
}

pub(crate) fn nothing(choice: &Choice) -> anyhow::Result<Exit> {
    let filter = choice.filter.as_deref().unwrap_or("this selection");
    let filter = linux::without_secret(filter);
    output::error(&format!(
        "no case matches {filter}; `conformance list` shows them all"
    ));
    Ok(Exit::Usage)
}

/// Reports that flags for a disk array were given without an array.
pub(crate) fn no_array() -> Exit {
    output::error("these flags are for a disk array: name its LUN with --subject");
    Exit::Usage
}

pub(crate) fn exit(code: u8) -> Exit {
    match code {
        0 => Exit::Good,
        1 => Exit::Failed,
        _ => Exit::Inconclusive,
    }
}
