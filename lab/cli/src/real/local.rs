//! Shared code of the commands for labs of processes or containers.

use std::time::Duration;

use anyhow::Context;
use conformance::{BackendSubject, Factory, Refusal, Subject};
use lab_file::model::Lab;
use lab_session::Session;

use lab_live::kept::Settings;
use lab_live::{Backend, Capture, LabError, LabFolder, Live, LiveOptions};
use lab_plan::Plan;

use crate::arguments::backend::{self, Expose};
use crate::terminal::output;

impl backend::Backend {
    /// Converts the backend to the type of the crate `lab`, which runs machines; `None` for the
    /// simulator.
    pub(crate) fn machines(self) -> Option<Backend> {
        match self {
            Self::Sim => None,
            Self::Local => Some(Backend::Local),
            Self::Docker => Some(Backend::Docker),
        }
    }
}

/// How long a lab lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lifetime {
    /// It ends with this process.
    Process,
    /// It ends with its owner, at the latest.
    Temporary,
    /// Its data outlasts this process.
    Kept,
}

/// Builds a lab. `expose` is the value of `--expose`.
pub(super) fn build(
    lab: &Lab,
    seed: u64,
    (backend, expose): (Backend, Option<Expose>),
    speed: u32,
    capture: Option<Capture>,
    lifetime: Lifetime,
) -> anyhow::Result<Live> {
    let keeps_data = lifetime == Lifetime::Kept;
    let plan = Plan::new(lab)?;
    let has_default_nics = || {
        let warn = |why: &String| output::error(&format!("containers get no virtual NICs: {why}"));
        backend == Backend::Docker
            && lab_live::requirements::container_nics(&plan)
                .inspect_err(warn)
                .is_ok()
    };
    let options = LiveOptions {
        expose_tun: expose == Some(Expose::Tun) || lab.needs_nics().is_some() || has_default_nics(),
        capture,
        speed,
        keeps_data,
        is_temporary: lifetime == Lifetime::Temporary,
        root: if keeps_data {
            lab_live::kept_root()
        } else {
            lab_live::root()
        },
        ..options(seed, backend)?
    };
    super::dlls::prepare(lab, backend, options.progress)?;
    Ok(Live::build(plan, &lab.text, options)?)
}

/// Starts a kept lab again, as `up` has built it.
pub(crate) fn resume(
    lab: &Lab,
    plan: Plan,
    settings: &Settings,
    folder: LabFolder,
) -> anyhow::Result<Live> {
    let options = LiveOptions {
        expose_tun: settings.has_nics,
        speed: settings.speed,
        keeps_data: true,
        ..options(settings.seed, settings.backend)?
    };
    super::dlls::prepare(lab, settings.backend, options.progress)?;
    Ok(Live::resume(plan, options, folder)?)
}

/// Builds a lab like [`build`], without progress messages.
pub(crate) fn build_silently(lab: &Lab, seed: u64, backend: Backend) -> anyhow::Result<Live> {
    let options = LiveOptions {
        progress: |_| {},
        expose_tun: lab.needs_nics().is_some(),
        ..options(seed, backend)?
    };
    super::dlls::prepare(lab, backend, options.progress)?;
    Ok(Live::build(Plan::new(lab)?, &lab.text, options)?)
}

fn options(seed: u64, backend: Backend) -> anyhow::Result<LiveOptions> {
    Ok(LiveOptions {
        backend,
        progress: output::error,
        program: std::env::current_exe().context("cannot find the looksalive executable")?,
        root: lab_live::root(),
        seed,
        trace_polls: false,
        speed: 1,
        record_frames: false,
        expose_tun: false,
        keeps_data: false,
        is_temporary: false,
        capture: None,
        environment: crate::terminal::logging::environment(),
    })
}

/// Creates the subjects (systems under test) of the conformance suite: a new lab for each case.
#[derive(Debug)]
pub(crate) struct Subjects {
    options: LiveOptions,
    timeout: Duration,
}

impl Subjects {
    pub(crate) fn new(backend: Backend, timeout_seconds: u64, speed: u32) -> anyhow::Result<Self> {
        Ok(Self {
            options: LiveOptions {
                trace_polls: true,
                speed,
                record_frames: true,
                progress: |_| {},
                ..options(SEED, backend)?
            },
            timeout: Duration::from_secs(timeout_seconds) * speed,
        })
    }
}

/// The seed of every case, as in the simulator.
const SEED: u64 = 1;
/// The factor by which clocks are slowed down when a case is retried.
const SLOWER: u32 = 4;
/// The number of labs that run at a time per CPU; an idle node uses a hundredth of one.
const JOBS_PER_PROCESSOR: usize = 8;

impl Factory for Subjects {
    fn name(&self) -> &'static str {
        self.options.backend.label()
    }

    fn timeout(&self) -> Option<Duration> {
        Some(self.timeout)
    }

    fn slower(&self) -> Option<Box<dyn Factory>> {
        let options = LiveOptions {
            speed: self.options.speed.div_ceil(SLOWER),
            ..self.options.clone()
        };
        let timeout = self.timeout;
        let slower = Self { options, timeout };
        (self.options.speed > 1).then(|| Box::new(slower) as Box<dyn Factory>)
    }

    fn jobs(&self) -> usize {
        JOBS_PER_PROCESSOR * std::thread::available_parallelism().map_or(1, usize::from)
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        if self.options.backend == Backend::Docker {
            let lacks = |why| Refusal::NotApplicable(format!("no container engine answers: {why}"));
            lab_live::docker::missing_engine().map_err(lacks)?;
        }
        let options = self.options.clone();
        let build = move |lab: Lab, text: &str| {
            let plan = Plan::new(&lab).map_err(|why| Refusal::Broken(why.to_string()))?;
            let options = LiveOptions {
                expose_tun: lab.needs_nics().is_some(),
                ..options.clone()
            };
            let live = Live::build(plan, text, options);
            let live = live.map_err(|why| match why {
                LabError::NotHere { .. }
                | LabError::NoAdapters(_)
                | LabError::Missing(_)
                | LabError::NoPropagation => Refusal::NotApplicable(why.to_string()),
                _ => Refusal::Broken(why.to_string()),
            })?;
            Ok(Session::on(lab, live, SEED))
        };
        Ok(Box::new(BackendSubject::new(build)))
    }
}
