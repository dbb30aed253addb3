//! `looksalive audit`: what will take a cluster down, and what fixes it.

mod report;

use std::path::PathBuf;

use ::audit::{FailureKind, Options, Subject, Verdict};
use base::Generation;
use clap::Args;
use clap::builder::PossibleValuesParser;
use lab_file::Acceptance;

use crate::analysis::contact::Contact;
use crate::analysis::import::{Refusal, Sources};
use crate::arguments::variables::Variables;
use crate::check;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;
use crate::terminal::output::files::Origin;
use crate::terminal::progress::{during, with_progress};

/// Simulate each failure on a copy of a cluster: what takes it down, and the fix
///
/// Takes what `import` does, or one lab file. Exits with 1 if the loss of one node or of the
/// witness leaves a role down or a setting is an error, with 2 if the input does not allow that
/// assessment, and otherwise with 0. Nothing on the cluster is changed.
#[derive(Debug, Args)]
pub(crate) struct Audit {
    #[command(flatten)]
    sources: Sources,

    #[command(flatten)]
    variables: Variables,

    /// 1: single failures and drains; 2: also pairs, together and in sequence
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=2))]
    depth: u8,

    /// Also exit with 1 if a failure of these kinds leaves a role down; `pair` implies --depth 2
    #[arg(long, value_name = "KINDS", value_delimiter = ',', value_parser = kinds())]
    fail_on: Vec<String>,

    /// A file that accepts findings and leaves out roles, each with a reason
    #[arg(long, value_name = "FILE")]
    accept: Option<PathBuf>,

    /// Assume no defaults: simulate the worst value of every fact that the listings lack
    #[arg(long)]
    strict: bool,

    /// The node, role, site or rack that has the witness share, or `outside`
    #[arg(long, value_name = "NAME")]
    witness_at: Option<String>,

    /// The node, role, site or rack that has the array, or `outside`
    #[arg(long, value_name = "NAME")]
    array_at: Option<String>,

    /// Simulate each failure, also those of nodes and roles that are alike
    #[arg(long)]
    exhaustive: bool,

    /// The release of the cluster, if the listings do not show it; default: 2022
    #[arg(long = "release", value_name = "RELEASE")]
    generation: Option<Generation>,

    /// Write a report to hand in: the cluster, what it survives, findings, fixes and replays
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,

    /// Write audit.json, a lab file for each finding and a zip of what was gathered into this
    /// folder
    #[arg(long, value_name = "FOLDER")]
    report: Option<PathBuf>,

    /// How to print the audit
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

/// The cluster to audit, and whether it is a lab or a real one.
struct Loaded {
    subject: Subject,
    origin: Origin,
}

fn kinds() -> PossibleValuesParser {
    PossibleValuesParser::new(
        FailureKind::ALL
            .iter()
            .map(|(_, word)| *word)
            .chain(["all"]),
    )
}

impl Audit {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        Contact::during("audit", self.report.as_deref(), |it| self.audit(it))
    }

    fn audit(&self, contact: &mut Contact) -> anyhow::Result<Exit> {
        let Some(acceptance) = self.acceptance() else {
            return Ok(Exit::Usage);
        };
        let options = self.options(acceptance);
        let Loaded { subject, origin } = match self.subject(contact)? {
            Ok(loaded) => loaded,
            Err(exit) => return Ok(exit),
        };
        report::prepare(self.html.as_deref(), self.report.as_deref(), origin)?;
        let audit = match with_progress("forming the cluster", |it| {
            ::audit::Audit::of(&subject, &options, it)
        }) {
            Err(::audit::Error::Usage(why)) => {
                output::error(&why);
                return Ok(Exit::Usage);
            }
            other => other?,
        };
        self.print(&audit.report)?;
        during("writing the report", || {
            report::write(
                self.html.as_deref(),
                self.report.as_deref(),
                origin,
                &audit.report,
            )
        })?;
        Ok(match audit.report.verdict {
            Verdict::Passed => Exit::Good,
            Verdict::Failed => Exit::Failed,
            Verdict::Inconclusive => Exit::Inconclusive,
        })
    }

    /// Loads the cluster to audit. On bad input, prints the error and returns the exit code.
    fn subject(&self, contact: &mut Contact) -> anyhow::Result<Result<Loaded, Exit>> {
        let lab = match self.sources.files.as_slice() {
            [name] if !name.exists() && name.as_os_str() != "-" => {
                let lab = check::load_with(name, &self.variables);
                if lab.is_none() && crate::arguments::built_in::file_of(name).is_none() {
                    output::error(&format!(
                        "if that is a cluster: looksalive audit --cluster {}",
                        name.display()
                    ));
                }
                lab
            }
            [file] if !self.variables.overrides().is_empty() => {
                check::load_with(file, &self.variables)
            }
            _ if !self.variables.overrides().is_empty() => {
                output::error("--var needs one lab file");
                None
            }
            files => match self.sources.inputs(contact)? {
                Ok(read) if read.files.len() == 1 && !import::is_listing(&read.files[0]) => {
                    lab_of(files.first(), &read.files[0])
                }
                read => {
                    let subject = read.and_then(|it| it.listed()).and_then(|listed| {
                        let subject = || Subject::of_listing(listed, self.generation);
                        Ok(Loaded {
                            subject: during("building the lab", subject)?,
                            origin: Origin::Evidence,
                        })
                    });
                    return subject.map_or_else(|it| self.refuse(&it).map(Err), |it| Ok(Ok(it)));
                }
            },
        };
        let Some(lab) = lab else {
            return Ok(Err(Exit::Usage));
        };
        Ok(Ok(Loaded {
            subject: Subject::of_lab(&lab)?,
            origin: Origin::Lab,
        }))
    }

    fn refuse(&self, refusal: &Refusal) -> anyhow::Result<Exit> {
        refusal.tell();
        if self.format == Format::Json {
            let document =
                serde_json::json!({ "verdict": Verdict::Inconclusive, "error": refusal.why() });
            output::print(&format!("{document:#}\n"))?;
        }
        Ok(Exit::Inconclusive)
    }

    /// Reads the file of `--accept`; prints the errors of one that cannot be used.
    fn acceptance(&self) -> Option<Acceptance> {
        let Some(path) = &self.accept else {
            return Some(Acceptance::default());
        };
        let tell = |why: &_| output::error(&format!("cannot read {}: {why}", path.display()));
        let (checked, acceptance) = Acceptance::read(path).inspect_err(tell).ok()?;
        output::diagnostics(&checked);
        acceptance
    }

    fn options(&self, acceptance: Acceptance) -> Options {
        let usual = Options::default();
        let is_named = |word: &str| self.fail_on.iter().any(|it| it == word);
        let pairs = self.depth == 2 || is_named("pair");
        let counts = |(kind, word): &(FailureKind, &str)| {
            usual.fail_on.contains(kind)
                || is_named(word)
                || (is_named("all") && (pairs || *kind != FailureKind::Pair))
        };
        let fail_on = FailureKind::ALL
            .into_iter()
            .filter(counts)
            .map(|(kind, _)| kind)
            .collect();
        Options {
            pairs,
            fail_on,
            exhaustive: self.exhaustive,
            strict: self.strict,
            witness_at: self.witness_at.clone(),
            array_at: self.array_at.clone(),
            acceptance,
        }
    }

    fn print(&self, report: &::audit::Report) -> anyhow::Result<()> {
        let replayed = report.findings.iter().position(|it| !it.lab.is_empty());
        let hint = match (replayed, &self.report) {
            (None, _) => String::new(),
            (Some(at), Some(folder)) => format!(
                "\nReplay a finding: looksalive run {}\n",
                folder.join(report::lab_name(at + 1)).display()
            ),
            (Some(_), None) => {
                "\n`--report FOLDER` writes a lab file that replays each finding.\n".to_owned()
            }
        };
        match self.format {
            Format::Text => output::print_text(&format!("{report}{hint}"))?,
            Format::Json => output::print(&(serde_json::to_string_pretty(report)? + "\n"))?,
        }
        Ok(())
    }
}

/// Checks a lab file that has been read already, and prints its errors and warnings.
fn lab_of(path: Option<&PathBuf>, input: &import::Input) -> Option<lab_file::model::Lab> {
    let path = path.map_or("-".as_ref(), PathBuf::as_path);
    let checked = during("checking", || {
        lab_file::check_at(&input.name, path, &input.bytes)
    });
    output::diagnostics(&checked);
    checked.lab
}
