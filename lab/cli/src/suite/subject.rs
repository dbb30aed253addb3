//! Implements `conformance`, `inspect` and `doctor` for a real cluster (`--subject`,
//! `--cluster`). A subject is the system under test; a subject file describes a real cluster.

mod coverage;

use std::collections::BTreeMap;
use std::io::{self, IsTerminal};
use std::path::Path;
use std::time::{Duration, Instant};

use clap::ValueEnum;
use conformance::{Evidence, HealthCheck, Selection};
use lab_file::{ClusterKind, RealCluster};
use real_cluster::{Forecast, Survey};
use remote_sessions::{Requirement, connect_timeout};
use serde::Serialize;
use serde_json::{Value, json};

use coverage::Coverage;

use crate::analysis::contact::{Collecting, Contact};
use crate::arguments::backend::Backend;
use crate::arguments::cluster_name::ClusterName;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// The default time limit for a case on a real cluster.
pub(super) const TIMEOUT: Duration = Duration::from_secs(900);

/// The kind of subject that a value of `--subject` names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A backend, or the subject file of a real cluster.
    Cluster,
    Dll,
    /// A LUN or a device. Also any unrecognised value, so that the error explains the address
    /// forms.
    Storage,
}

impl Kind {
    pub(crate) fn of(subject: &str) -> Self {
        let is_device = subject.trim_start().starts_with("/dev/");
        let is_file =
            [".yaml", ".yml"].iter().any(|it| subject.ends_with(it)) || Path::new(subject).exists();
        match subject {
            _ if subject.to_ascii_lowercase().ends_with(".dll") => Self::Dll,
            _ if Backend::from_str(subject, false).is_ok() => Self::Cluster,
            _ if is_file && !is_device => Self::Cluster,
            _ => Self::Storage,
        }
    }
}

/// Calls `act` with the named cluster, or prints the errors in its subject file.
pub(super) fn with(
    name: &ClusterName,
    act: impl FnOnce(&RealCluster) -> anyhow::Result<Exit>,
) -> anyhow::Result<Exit> {
    name.find()?.map_or(Ok(Exit::Usage), |it| act(&it))
}

/// Shows the summary of a dry run and asks for consent. Returns the exit code if the run must not
/// start.
///
/// The user may take any time to answer, so the run reads the cluster again afterwards.
pub(super) fn confirm(
    cluster: &RealCluster,
    selection: Selection,
    timeout: Duration,
    health: impl FnOnce(&Survey) -> HealthCheck,
) -> anyhow::Result<Option<Exit>> {
    let (complaints, survey) = examine(cluster);
    let Some(survey) = survey.filter(|_| complaints.is_empty()) else {
        return Ok(Some(Exit::NotBuilt));
    };
    let cases = plan(&survey, selection, timeout);
    let count = cases.iter().filter(|it| it.why.is_none()).count();
    output::error_text(&format!(
        "\n{}\n{}\n{count} of {} cases apply. {}\n\
         They create, move, fail and delete roles named la-…, and files in the folder \
         Cluster\\la-recorder of Windows.\n\
         The cluster will log errors such as event 1069, so monitoring may alert.\n\
         All is rolled back at the end or on Ctrl-C. --dry-run prints every command.\n",
        health(&survey),
        head(&survey.document()),
        cases.len(),
        total(&cases),
    ));
    if !io::stdin().is_terminal() {
        output::error("nothing was changed; agree at a console, or add --yes");
        return Ok(Some(Exit::Usage));
    }
    output::error_text("Run them? [y/N] ");
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    if ["y", "yes"].contains(&answer.trim().to_lowercase().as_str()) {
        return Ok(None);
    }
    output::error("nothing was changed");
    Ok(Some(Exit::Inconclusive))
}

/// Surveys the cluster, and prints and returns its missing prerequisites.
fn examine(cluster: &RealCluster) -> (Vec<String>, Option<Survey>) {
    let (findings, survey) = real_cluster::examine(cluster);
    let complaints: Vec<String> = findings.iter().filter_map(Requirement::complaint).collect();
    complaints.iter().for_each(|it| output::error(it));
    (complaints, survey)
}

fn total(cases: &[Planned]) -> Forecast {
    let mut whole = Forecast::default();
    cases.iter().for_each(|it| whole.add(&it.forecast));
    whole
}

/// The dry-run plan for one case.
#[derive(Serialize)]
struct Planned {
    case: String,
    /// Why the case does not apply to the cluster; `None` if it does.
    why: Option<String>,
    commands: Vec<String>,
    /// The exact values that the case asserts, with their evidence.
    values: BTreeMap<String, Option<Evidence>>,
    #[serde(skip)]
    forecast: Forecast,
}

/// Prints the cluster and the cases that apply to it; in a dry run also every command.
pub(super) fn show(
    cluster: &RealCluster,
    dry_run: Option<(Selection, Duration)>,
    format: Format,
) -> anyhow::Result<Exit> {
    let (complaints, survey) = examine(cluster);
    let Some(survey) = survey else {
        return Ok(Exit::NotBuilt);
    };
    output::error("rehearsing the cases in the simulator");
    let is_dry_run = dry_run.is_some();
    let (selection, timeout) = dry_run.unwrap_or((Selection::default(), TIMEOUT));
    let mut document = survey.document();
    let cases = plan(&survey, selection, timeout);
    let whole = total(&cases);
    document["forecast"] = json!({
        "seconds": whole.duration.as_secs(),
        "power_offs": whole.power_offs,
        "partitions": whole.partitions,
    });
    let text = format!("{whole}\n\n")
        + &head(&document)
        + &applicable(&cases, is_dry_run)
        + &left_out(&cases);
    (document["cases"], document["missing"]) = (json!(cases), json!(complaints));
    print(format, document, &text)?;
    Ok(if is_dry_run && !complaints.is_empty() {
        Exit::NotBuilt
    } else {
        Exit::Good
    })
}

/// Prints the prerequisites for testing the cluster, and which are missing.
pub(super) fn doctor(
    name: &ClusterName,
    format: Format,
    contact: &mut Contact,
) -> anyhow::Result<Exit> {
    contact.begin()?;
    let mut health = None;
    let (mut findings, survey) = match name.locate()? {
        Ok(Some(cluster)) => {
            let began = Instant::now();
            let collecting = Collecting::start(&cluster);
            let (mut findings, survey) = real_cluster::diagnose(&cluster);
            // A node that hangs must not delay its diagnosis.
            let timeout = if survey.is_some() {
                TIMEOUT
            } else {
                connect_timeout().saturating_sub(began.elapsed())
            };
            let is_listed = collecting.is_some() && survey.is_some();
            let health = health.insert(contact.health(collecting, survey.as_ref(), timeout));
            let remedy =
                "`audit` and `import` need it; report this with the zip that is named below";
            findings.extend(is_listed.then(|| {
                Requirement::new(
                    "a listing by the collector",
                    health.incomplete.clone(),
                    remedy,
                )
            }));
            (findings, survey)
        }
        Ok(None) => return Ok(Exit::Usage),
        Err(finding) => (vec![finding], None),
    };
    // Only a failover test needs these, so they do not keep cases from being counted.
    let rights = survey.as_ref().and_then(Survey::sql_rights);
    // Counting the applicable cases simulates each of them, which is slow, so it is skipped if a
    // prerequisite is missing.
    let survey = survey.filter(|_| findings.iter().all(|it| it.missing.is_none()));
    if survey.is_some() {
        output::error("the nodes lack nothing; counting the cases that apply");
    }
    let cases = survey.map(|it| plan(&it, Selection::default(), TIMEOUT));
    let coverage = cases.as_deref().map(Coverage::of);
    findings.extend(coverage.as_ref().and_then(Coverage::finding));
    findings.extend(rights);
    let need = |it: &Requirement| {
        let remedy = it.missing.as_ref().map(|_| it.remedy);
        json!({ "needs": it.needs, "missing": it.missing, "mend": remedy })
    };
    let needs: Value = findings.iter().map(need).collect();
    let mut text: String = health
        .iter()
        .map(|it| format!("{it}\n"))
        .chain(findings.iter().map(finding_line))
        .collect();
    text.extend(coverage.as_ref().map(Coverage::text));
    print(
        format,
        json!({ "needs": needs, "cases": coverage, "health": health }),
        &text,
    )?;
    let lacks = findings.iter().any(|it| it.missing.is_some());
    Ok(if lacks { Exit::NotBuilt } else { Exit::Good })
}

fn finding_line(it: &Requirement) -> String {
    match &it.missing {
        None => format!("{:<36} ok\n", it.needs),
        Some(why) => format!(
            "{:<36} missing: {why}\n{:<36} fix it with: {}\n",
            it.needs, "", it.remedy
        ),
    }
}

pub(super) fn print(format: Format, mut document: Value, text: &str) -> std::io::Result<()> {
    document["version"] = json!(1);
    match format {
        Format::Json => output::print(&format!("{document:#}\n")),
        Format::Text => output::print_text(text),
    }
}

fn plan(survey: &Survey, mut selection: Selection, timeout: Duration) -> Vec<Planned> {
    selection.generation.get_or_insert(survey.generation());
    let planned = selection.runs().into_iter().map(|(case, generation)| {
        let rehearsed = survey.rehearse(&case, generation, timeout);
        let why = rehearsed.as_ref().err().map(ToString::to_string);
        let mut forecast = rehearsed.unwrap_or_default();
        Planned {
            case: case.id.clone(),
            why,
            commands: std::mem::take(&mut forecast.commands),
            values: std::mem::take(&mut forecast.values),
            forecast,
        }
    });
    planned.collect()
}

fn head(document: &Value) -> String {
    let keys = [
        "cluster",
        "subject",
        "generation",
        "nodes",
        "networks",
        "witness",
        "settings",
        "roles",
        "may",
    ];
    let is_windows = document["subject"] == ClusterKind::Windows.label();
    let keys = keys
        .into_iter()
        .filter(|it| is_windows || *it != "generation");
    keys.map(|key| format!("{key:<12}{}\n", words(&document[key])))
        .collect()
}

fn words(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) if items.is_empty() => "none".to_owned(),
        Value::Array(items) => items.iter().map(words).collect::<Vec<_>>().join(", "),
        Value::Object(settings) if !settings.contains_key("in_cases") => {
            let settings = settings.iter().map(|(name, it)| format!("{name} {it}"));
            settings.collect::<Vec<_>>().join(", ")
        }
        Value::Object(_) => format!("{} as {}", words(&value["name"]), words(&value["in_cases"])),
        other => other.to_string(),
    }
}

fn applicable(cases: &[Planned], with_commands: bool) -> String {
    let applicable = cases.iter().filter(|it| it.why.is_none());
    let mut text = format!(
        "\nwould be tested: {} of {}\n",
        applicable.clone().count(),
        cases.len()
    );
    for Planned { case, commands, .. } in applicable {
        text += &format!("  {case}\n");
        text.extend(
            commands
                .iter()
                .filter(|_| with_commands)
                .map(|it| format!("    {it}\n")),
        );
    }
    text
}

fn left_out(cases: &[Planned]) -> String {
    let mut reasons: BTreeMap<&String, usize> = BTreeMap::new();
    cases
        .iter()
        .flat_map(|it| &it.why)
        .for_each(|it| *reasons.entry(it).or_default() += 1);
    let title = (!reasons.is_empty()).then(|| "\nnot applicable:\n".to_owned());
    let lines = reasons
        .iter()
        .map(|(why, count)| format!("{count:>5}  {why}\n"));
    title.into_iter().chain(lines).collect()
}
