//! `looksalive check`: parse and validate lab files.

mod fix;

use std::path::{Path, PathBuf};

use base::counted;
use clap::Args;
use lab_file::model::{Lab, Unsupported};
use lab_file::{Checked, Severity};
use lab_plan::Plan;
use serde_json::{Value as Json, json};

use crate::arguments::backend::Backend;
use crate::arguments::built_in;
use crate::arguments::variables::Variables;
use crate::real;
use crate::terminal::exit::Exit;
use crate::terminal::format::{Format, VerdictFormat};
use crate::terminal::github::{self, Annotation, Level};
use crate::terminal::output;
use crate::terminal::progress::during;

/// Version of the JSON that the command prints.
const FORMAT_VERSION: u32 = 1;

/// Validate lab files and report all errors
#[derive(Debug, Args)]
pub(crate) struct Check {
    /// Lab files
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    variables: Variables,
    /// Refuse what this backend cannot run, and warn of what this computer lacks for it; overrides
    /// the lab file
    #[arg(long, value_enum)]
    backend: Option<Backend>,
    /// Correct the errors that have only one remedy, and upgrade files of earlier releases;
    /// comments and layout stay
    #[arg(long)]
    fix: bool,
    /// Output format
    #[arg(long, value_enum)]
    format: Option<VerdictFormat>,
}

impl Check {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let format = VerdictFormat::or_usual(self.format);
        let mut refusals = fix::all(if self.fix { &self.files } else { &[] })?;
        let mut exit = Exit::Good;
        let mut documents = Vec::new();
        for path in &self.files {
            let mut outcome = during("checking", || {
                built_in::read(path, &self.variables).map(|it| self.on_backend(it))
            });
            if let (Ok(checked), Some(it)) = (&mut outcome, refusals.remove(path)) {
                checked.refuse(None, it.why, &it.changes);
                checked.upgrade = None;
            }
            if !outcome.as_ref().is_ok_and(Checked::is_good) {
                exit = Exit::Usage;
            }
            let advice = outcome
                .as_ref()
                .map(|it| advice(it, self.backend, Backend::Sim));
            let mut advice = advice.unwrap_or_default();
            let lab = outcome.as_ref().ok().and_then(|it| it.lab.as_ref());
            let missing =
                lab.map(|it| real::missing(it, Backend::of(it, self.backend, Backend::Sim)));
            advice.extend(missing.into_iter().flatten());
            match format.printed() {
                Format::Text => {
                    warn(&advice);
                    print_text(path, outcome.as_ref())?;
                }
                Format::Json => documents.push(document(path, outcome.as_ref(), &advice)),
            }
            if format == VerdictFormat::Github {
                annotate(path, outcome.as_ref())?;
            }
        }
        if let Format::Json = format.printed() {
            let whole = json!({ "version": FORMAT_VERSION, "files": documents });
            output::print(&format!("{whole:#}\n"))?;
        }
        Ok(exit)
    }

    /// Adds to a file's diagnostics the errors that keep the lab from starting on its backend.
    fn on_backend(&self, mut checked: Checked) -> Checked {
        let Some(lab) = &checked.lab else {
            return checked;
        };
        let backend = Backend::of(lab, self.backend, Backend::Sim);
        let dlls = real::unloadable(lab, backend);
        if let Err(why) = Plan::new(lab) {
            checked.refuse(None, why.to_string(), "no backend can start this lab");
        } else if let Some(Unsupported { what, position }) = unsupported(lab, backend) {
            let message = format!("backend `{}` cannot run {what}", backend.label());
            checked.refuse(Some(position), message, "remove it, or use backend `sim`");
        } else if backend != Backend::Sim && !dlls.is_empty() {
            for (position, why) in dlls {
                checked.refuse(Some(position), why, "without `dll`, the type is a model");
            }
        } else if backend == Backend::Docker {
            checked.warn_of_processors(real::processors());
        }
        checked
    }
}

fn unsupported(lab: &Lab, backend: Backend) -> Option<Unsupported> {
    let with_nics = || {
        let unsupported = lab.unsupported_with_nics();
        unsupported.filter(|_| backend == Backend::Local || real::enters_containers())
    };
    match backend {
        Backend::Sim => None,
        Backend::Local | Backend::Docker => lab.only_simulated().or_else(with_nics),
    }
}

/// Reports a file's diagnostics as GitHub Actions annotations.
fn annotate(path: &Path, outcome: Result<&Checked, &std::io::Error>) -> anyhow::Result<()> {
    let finding = |one: &lab_file::Diagnostic, checked: &Checked| {
        let position = checked.source.position(one.span.start);
        let file = PathBuf::from(checked.source.name_at(one.span.start));
        let hint = one.hint.as_deref().unwrap_or_default();
        Annotation {
            level: match one.severity {
                Severity::Error => Level::Error,
                Severity::Warning => Level::Warning,
            },
            place: Some((file, position.line, position.column)),
            title: one.rule.name().to_owned(),
            message: format!("{}\n{hint}", one.message).trim_end().to_owned(),
        }
    };
    let (findings, text) = match outcome {
        Ok(checked) => {
            let found = checked.diagnostics.iter().map(|one| finding(one, checked));
            let text = lab_file::render::render(checked, false);
            (found.collect(), format!("{text}{}\n", summary(checked)))
        }
        Err(error) => {
            let unreadable = Annotation {
                level: Level::Error,
                place: None,
                title: lab_file::Rule::Unreadable.name().to_owned(),
                message: format!("cannot read {}: {error}", path.display()),
            };
            (vec![unreadable], format!("{error}\n"))
        }
    };
    github::tell(&findings, &path.display().to_string(), &text)
}

/// Reads a lab file for a process of a running lab. Warnings are left out: the user has seen them,
/// and in a machine's log they would read as output of its server.
#[cfg(live)]
pub(crate) fn load(path: &Path) -> Option<Lab> {
    let variables = Variables::default();
    let valid = built_in::read(path, &variables).ok().and_then(|it| it.lab);
    valid.or_else(|| load_with(path, &variables))
}

/// Reads a lab file for a command that runs it; its diagnostics go to standard error.
pub(crate) fn load_with(path: &Path, variables: &Variables) -> Option<Lab> {
    read(path, variables, None)?.lab
}

/// Reads the plan for a real cluster like [`load_with`]. That cluster's own quorum applies, such as
/// corosync's `two_node`, so the votes of the file get no warning.
pub(crate) fn load_plan(path: &Path, variables: &Variables) -> Option<Lab> {
    read(path, variables, Some(lab_file::Rule::EvenVotes))?.lab
}

/// Reads a lab file like [`load_with`], and warns about the backend that the flag, the file or the
/// default selects.
pub(crate) fn load_for(
    path: &Path,
    variables: &Variables,
    flag: Option<Backend>,
    default: Backend,
) -> Option<Lab> {
    let checked = read(path, variables, None)?;
    warn(&advice(&checked, flag, default));
    checked.lab
}

fn advice(checked: &Checked, flag: Option<Backend>, default: Backend) -> Vec<String> {
    let backend = checked
        .lab
        .as_ref()
        .map(|lab| Backend::of(lab, flag, default));
    backend
        .map(|it| checked.advice(it.kind()))
        .unwrap_or_default()
}

fn warn(advice: &[String]) {
    for line in advice {
        output::error(&format!("warning: {line}"));
    }
}

fn read(path: &Path, variables: &Variables, waived: Option<lab_file::Rule>) -> Option<Checked> {
    match during("checking", || built_in::read(path, variables)) {
        Ok(mut checked) => {
            checked.diagnostics.retain(|it| Some(it.rule) != waived);
            output::diagnostics(&checked);
            Some(checked)
        }
        Err(error) => {
            output::error(&format!("cannot read {}: {error}", path.display()));
            None
        }
    }
}

fn print_text(path: &Path, outcome: Result<&Checked, &std::io::Error>) -> anyhow::Result<()> {
    match outcome {
        Ok(checked) => {
            output::diagnostics(checked);
            output::print_text(&format!("{}: {}\n", path.display(), summary(checked)))?;
        }
        Err(error) => output::error(&format!("cannot read {}: {error}", path.display())),
    }
    Ok(())
}

fn summary(checked: &Checked) -> String {
    let (errors, warnings) = counts(checked);
    let Some(lab) = &checked.lab else {
        return format!(
            "{}, {}",
            counted(errors, "error"),
            counted(warnings, "warning")
        );
    };
    let parts = [
        counted(lab.nodes.len(), "node"),
        counted(lab.cluster.groups.len(), "role"),
        counted(lab.scenario.len(), "step"),
    ];
    let good = format!("good ({})", parts.join(", "));
    if warnings == 0 {
        good
    } else {
        format!("{good}, {}", counted(warnings, "warning"))
    }
}

fn counts(checked: &Checked) -> (usize, usize) {
    let is_error = |one: &&lab_file::Diagnostic| one.severity == Severity::Error;
    let errors = checked.diagnostics.iter().filter(is_error).count();
    (errors + checked.omitted, checked.diagnostics.len() - errors)
}

fn document(path: &Path, outcome: Result<&Checked, &std::io::Error>, advice: &[String]) -> Json {
    let name = path.display().to_string();
    let checked = match outcome {
        Ok(checked) => checked,
        Err(error) => {
            let unreadable = json!({
                "severity": "error", "file": name, "line": null, "column": null,
                "message": error.to_string(),
                "hint": null, "rule": lab_file::Rule::Unreadable.name(),
            });
            return json!({ "file": name, "verdict": "failed", "diagnostics": [unreadable] });
        }
    };
    let verdict = if checked.is_good() {
        "passed"
    } else {
        "failed"
    };
    let diagnostics: Vec<Json> = checked
        .diagnostics
        .iter()
        .map(|one| diagnostic(one, checked))
        .collect();
    let advice = [checked.upgrade_note().as_slice(), advice].concat();
    json!({
        "file": name, "verdict": verdict, "diagnostics": diagnostics, "omitted": checked.omitted,
        "advice": advice,
    })
}

fn diagnostic(one: &lab_file::Diagnostic, checked: &Checked) -> Json {
    let position = checked.source.position(one.span.start);
    let severity = match one.severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
    };
    let file = checked.source.name_at(one.span.start);
    let edit = |it: &lab_file::TextEdit| {
        let [start, end] = [it.span.start, it.span.end].map(|at| checked.source.position(at));
        json!({
            "line": start.line, "column": start.column, "end_line": end.line,
            "end_column": end.column, "text": it.text,
        })
    };
    // An editor would write the mask of a secret into the file.
    let is_shown = |it: &lab_file::TextEdit| output::secrets::hide(&it.text) == it.text;
    let edits = Some(one.edits.as_slice()).filter(|all| all.iter().all(is_shown));
    json!({
        "severity": severity, "file": file, "line": position.line, "column": position.column,
        "message": one.message, "hint": one.hint, "rule": one.rule.name(),
        "edits": Vec::from_iter(edits.into_iter().flatten().map(edit)),
    })
}
