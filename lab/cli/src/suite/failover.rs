//! `looksalive run --cluster`: the failover test of the user's own roles on a real cluster.

use std::fs;
use std::io::{self, IsTerminal};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Error, bail};
use failover_test::{Preview, Record, RecordedStep, Test, Times};
use lab_file::model::Lab;
use lab_file::{ClusterKind, May, RealCluster};
use lab_report::report::{Step, StepType};
use real_cluster::scenario::Connection;
use remote_sessions::Secrets;

use crate::analysis::contact::Contact;
use crate::arguments::cluster_name::ClusterName;
use crate::run::case::{self, Case};
use crate::run::{RealFlags, junit};
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;
use crate::terminal::output::files::{self, Folder, Kind, Origin};

/// The files of `--report`.
const FILES: [&str; 3] = ["report.json", "report.html", "junit.xml"];
const PAGE: Kind = Kind::Page(Origin::Evidence);
/// The permissions for a cluster without a subject file, for which the user's consent stands.
const BY_CONSENT: [May; 5] = [
    May::DisturbRoles,
    May::StopService,
    May::KillService,
    May::Partition,
    May::Reboot,
];

static IS_INTERRUPTED: AtomicBool = AtomicBool::new(false);
/// Held from the first change of a cluster until the record is written.
static RUNNING: Mutex<()> = Mutex::new(());

/// Ends a running test, and returns once it has restored the cluster and written its record. No
/// test begins afterwards, so the process must exit.
pub(super) fn interrupt() {
    IS_INTERRUPTED.store(true, Ordering::Relaxed);
    if RUNNING.try_lock().is_err() {
        output::error("taking back what was done to the cluster");
    }
    std::mem::forget(RUNNING.lock());
}

/// Runs the test, and writes its record in a format, as a page, and into a folder.
pub(crate) fn run(
    lab: &Lab,
    name: &ClusterName,
    flags: &RealFlags,
    (format, page, folder): (Format, Option<&Path>, Option<&Path>),
) -> anyhow::Result<Exit> {
    let earlier = flags.compare.as_deref().map(read_times).transpose()?;
    let mut running = None;
    let mut ended = None;
    let exit = Contact::during("run", folder, |contact| {
        contact.begin()?;
        let Some(mut cluster) = name.find()? else {
            return Ok(Exit::Usage);
        };
        if !matches!(name, ClusterName::File(_)) {
            cluster.may = BY_CONSENT.into();
        }
        let (test, broken) =
            prepare(lab, &cluster, flags, contact).context("nothing was changed")?;
        if flags.dry_run {
            return print_preview(&test.preview, format).map(|()| Exit::Good);
        }
        let plan = lab_file::secrets::without_arguments(&lab.text);
        output::secrets::keep(plan.masks);
        test.check_clients()
            .map_err(Error::msg)
            .context("nothing was changed")?;
        if let Err(why) = consent(
            &test.preview,
            cluster.name.as_ref().unwrap_or(&lab.cluster.name),
            flags,
        ) {
            output::error(&format!("nothing was changed: {why}"));
            return Ok(Exit::Usage);
        }
        page.map_or(Ok(()), |it| files::check(it, PAGE))?;
        if let Some(folder) = folder {
            Folder(folder).check(&FILES)?;
            crate::run::folder::clear(folder, &FILES)?;
        }
        page.map_or(Ok(()), |it| files::clear(it, PAGE))?;
        running = Some(RUNNING.lock().unwrap_or_else(PoisonError::into_inner));
        let mut record = Record {
            broken,
            ..play(test, &cluster, contact)?
        };
        record.circumstances.plan = Secrets::of(&cluster).hide(&plan.text);
        earlier.iter().for_each(|it| record.compare(it));
        let record = ended.insert(record);
        write(record, page, folder)?;
        Ok(match IS_INTERRUPTED.load(Ordering::Relaxed) {
            true => Exit::Interrupted,
            false => crate::run::exit(record.verdict),
        })
    });
    ended.map_or(Ok(()), |it| print(&it, format))?;
    exit
}

/// Prints a record after all other messages, so that the state of the services is the last line.
fn print(record: &Record, format: Format) -> anyhow::Result<()> {
    match format {
        Format::Text => output::print_text(&record.to_string())?,
        Format::Json => {
            output::print(&output::json(record)?)?;
            output::error_text(&format!("{}\n", record.last_line));
        }
    }
    Ok(())
}

fn print_preview(preview: &Preview, format: Format) -> anyhow::Result<()> {
    let commands = preview.commands.join("\n  ");
    match format {
        Format::Json => output::print(&output::json(preview)?)?,
        Format::Text => output::print_text(&format!("{preview}\nCommands\n  {commands}\n"))?,
    }
    Ok(())
}

/// Plays the plan, and adds what `why` finds to a step that has failed.
fn play(test: Test, cluster: &RealCluster, contact: &mut Contact) -> anyhow::Result<Record> {
    let mut began = Instant::now();
    let secrets = Secrets::of(cluster);
    let mut progress = |it: &Step| {
        if matches!(it.step, StepType::Fault | StepType::Do) {
            began = Instant::now();
            output::error(&format!(
                "{}: {}",
                it.place(),
                secrets.hide(&lab_file::secrets::cut_at_arguments(&it.text))
            ));
        }
    };
    let mut record = test
        .run(cluster, &IS_INTERRUPTED, &mut progress)
        .map_err(Error::msg)?;
    let has_logs = cluster.kind == ClusterKind::Windows && !IS_INTERRUPTED.load(Ordering::Relaxed);
    // Without a logged error, `why` would only describe what the plan itself has done.
    if let Some(step) = record
        .steps
        .iter_mut()
        .find(|it| has_logs && !it.reasons.is_empty())
    {
        let found = explain(cluster, began, contact);
        step.reasons.extend(found.iter().map(|it| secrets.hide(it)));
    }
    Ok(record)
}

fn read_times(path: &Path) -> anyhow::Result<Times> {
    let path = if path.is_dir() {
        path.join(FILES[0])
    } else {
        path.to_owned()
    };
    let read = || {
        Times::read(&encoding::decode(&fs::read(&path)?).map_err(Error::msg)?).map_err(Error::msg)
    };
    read().with_context(|| format!("cannot compare with {}", path.display()))
}

/// Checks the cluster's health, and rehearses the plan. Returns the test, and what is broken.
fn prepare(
    lab: &Lab,
    cluster: &RealCluster,
    flags: &RealFlags,
    contact: &mut Contact,
) -> anyhow::Result<(Test, Vec<String>)> {
    let connection = Connection::open(cluster, output::error).map_err(Error::msg)?;
    let listed = match cluster.kind {
        ClusterKind::Windows => {
            let mut reader = contact.connect(cluster);
            Some(import::read(&[contact.list(&mut reader)?]).map_err(Error::msg)?)
        }
        ClusterKind::Pacemaker => None,
    };
    let defects = connection
        .survey()
        .defects(listed.as_ref().map(|it| &it.snapshot));
    let mut broken = Vec::from_iter(defects.into_iter().map(|it| it.text));
    check_health(&broken, flags)?;
    output::error("rehearsing the plan in the simulator");
    let model = listed.map(|it| import::Model::of(&it, None));
    let mut test = Test::prepare(lab, model.as_ref(), connection).map_err(Error::msg)?;
    broken.extend(test.obstacles());
    check_health(&broken, flags)?;
    if let Some(limit) = flags.max_outage {
        test.preview.limit_outages(limit).map_err(Error::msg)?;
    }
    if let Some(time) = flags.stay {
        test.preview.stay_for(time);
    }
    if test.preview.has_failing_action && !flags.despite_defects {
        bail!(
            "a step is predicted to fail; correct it, or add --despite-defects:\n  {}",
            test.preview.warnings.join("\n  ")
        );
    }
    Ok((test, broken))
}

fn check_health(broken: &[String], flags: &RealFlags) -> anyhow::Result<()> {
    if !broken.is_empty() && !flags.despite_defects {
        bail!(
            "the cluster is not healthy; repair this, or add --despite-defects:\n  {}",
            broken.join("\n  ")
        );
    }
    Ok(())
}

/// Shows what will be interrupted; an error says why the test must not begin.
fn consent(preview: &Preview, cluster: &str, flags: &RealFlags) -> Result<(), String> {
    output::error_text(&format!("\n{preview}\n"));
    let is_allowed = |role: &str| {
        role.split(',').all(|part| {
            flags
                .allow
                .iter()
                .any(|it| it.trim().eq_ignore_ascii_case(part.trim()))
        })
    };
    let others = Vec::from_iter(
        preview
            .roles
            .keys()
            .map(String::as_str)
            .filter(|it| !is_allowed(it)),
    );
    if (flags.yes || !flags.allow.is_empty()) && !others.is_empty() {
        return Err(format!(
            "the plan also interrupts roles that --allow does not name: {}",
            others.join(",")
        ));
    }
    if flags.yes {
        return Ok(());
    }
    if !io::stdin().is_terminal() {
        return Err("agree at a console, or add --yes and --allow with the roles above".to_owned());
    }
    output::error_text(&format!(
        "At the first failure, at the end and on Ctrl-C, the roles are moved back.\n\
         Type the cluster's name, {cluster}, to begin: "
    ));
    let mut answer = String::new();
    io::stdin()
        .read_line(&mut answer)
        .map_err(|why| why.to_string())?;
    answer
        .trim()
        .eq_ignore_ascii_case(cluster)
        .then_some(())
        .ok_or_else(|| "that is not its name".to_owned())
}

/// Returns what `why` finds in the logs since a step `began`.
fn explain(cluster: &RealCluster, began: Instant, contact: &mut Contact) -> Vec<String> {
    let mut nodes = contact.connect(cluster);
    let mut reader = logs::Reader::default();
    contact.gather_logs(
        &mut nodes,
        cluster,
        began.elapsed() + Duration::from_secs(30),
    );
    match contact.bundle() {
        Ok(bundle) => bundle.into_iter().for_each(|it| it.read_into(&mut reader)),
        Err(why) => return vec![format!("the logs cannot be read: {why}")],
    }
    let mut logs = reader.finish(logs::Options::default());
    // Logs come in whole minutes, with earlier steps in them, and by other clocks than ours.
    if let Some(newest) = logs.facts.last().map(|it| it.at) {
        logs.facts
            .retain(|it| newest.since(it.at) <= began.elapsed().as_secs_f64());
    }
    let report = why::Report::of(&logs, None);
    let faults = report.incidents.into_iter().filter(|it| {
        it.has_reason && it.class != why::Class::Offline
            || !matches!(it.cause, why::Cause::NoFault | why::Cause::Unknown)
    });
    faults
        .take(3)
        .map(|it| format!("why: {}", it.summary))
        .collect()
}

fn write(record: &Record, page: Option<&Path>, folder: Option<&Path>) -> anyhow::Result<()> {
    let json = output::json(record)?;
    let html = record.html();
    let of_step = |it: &RecordedStep| Case {
        detail: Some(it.lines().join("\n")).filter(|it| !it.is_empty()),
        ..case::of_step(&it.step)
    };
    let problems = record
        .problems
        .iter()
        .map(|it| case::of_run("verdict".to_owned(), record.verdict, Some(it.clone())));
    let cases = record
        .steps
        .iter()
        .map(of_step)
        .chain(record.workloads.iter().filter_map(case::of_workload))
        .chain(problems);
    let xml = junit::of_cases(
        quick_junit::TestSuite::new(record.lab.clone()),
        cases.collect(),
    )?;
    let named = FILES.into_iter().zip([&json, &html, &xml]);
    folder.map_or(Ok(()), |it| Folder(it).write(Origin::Evidence, named))?;
    page.map_or(Ok(()), |it| files::write(it, PAGE, &html))?;
    Ok(())
}
