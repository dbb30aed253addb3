//! Lab files: their types, parser, static rules and JSON Schema.
//!
//! A lab file goes through three forms: text, a syntax tree that mirrors the file key for key, and
//! the resolved [`model`] that the simulator, the conformance suite and the lab run. Start at
//! [`check`], which performs all steps. Nothing here builds or runs a lab.
//!
//! `spelling` turns the words of Windows into keys, `syntax` has the keys as types, and `resolve`
//! their meaning and static rules; schema and messages are derived from the keys. `upgrade` makes
//! old files new (decision 0119), `correct` finds the edits for errors, `rounds` has the steps of a
//! drill, and `secrets` what no output may show. `write` is the one writer of YAML, and
//! prints steps too.

mod acceptance;
mod advice;
mod correct;
mod depends;
pub mod diagnostic;
pub mod edit;
mod include;
pub mod model;
mod nearest;
pub mod position;
pub mod properties;
mod read;
pub mod render;
mod resolve;
pub mod rounds;
mod rule;
pub mod schema;
pub mod secrets;
pub mod settings;
mod side_file;
mod source;
mod spelling;
mod subject;
mod syntax;
mod template;
mod upgrade;
mod variables;
pub mod words;
pub mod write;
mod yaml;

use std::io;
use std::path::Path;

pub use acceptance::{Acceptance, AcceptedFinding, LeftOutRole};
pub use correct::Corrected;
pub use diagnostic::{Diagnostic, Severity, TextEdit};
pub use nearest::nearest;
pub use position::Position;
pub use read::{FILE_BYTES_MAX, read};
pub use resolve::is_domain_name;
pub use rule::Rule;
pub use source::{Source, Span};
pub use subject::{ClusterKind, Hooks, May, RealCluster, Spare, Transport, real_cluster};
pub use syntax::{parse_duration, span_text};
pub use template::{is_name, is_network_name, is_object_name};
pub use upgrade::{Fix, SCHEMA_VERSION, Unfixable, Upgrade};
pub use variables::Overrides;
pub use yaml::{DEPTH_MAX, VALUES_MAX};

use include::Home;
use model::Lab;
use model::core::AVAILABLE_STORAGE;
use secrets::Secrets;
use syntax::{Decode, Decoder, LabFile};

/// Returns whether a resource type name is built in, and so cannot be registered.
#[must_use]
pub fn is_reserved_type(name: &str) -> bool {
    syntax::ResourceType::is_reserved(name)
}

/// Returns whether a word is reserved for selecting objects, as `all` is, and so cannot be a name.
#[must_use]
pub fn is_selector(word: &str) -> bool {
    syntax::is_selector(word)
}

/// The result of [`check`].
#[derive(Debug)]
pub struct Checked {
    /// The file.
    pub source: Source,
    /// Its errors and warnings, in file order.
    pub diagnostics: Vec<Diagnostic>,
    /// The number of findings beyond [`diagnostic::DIAGNOSTICS_MAX`].
    pub omitted: usize,
    /// The lab; `None` when there is an error.
    pub lab: Option<Lab>,
    /// What has made it a file of today, if it is one of an earlier release.
    pub upgrade: Option<Upgrade>,
    /// What no output may show, whether or not the file is valid.
    pub secrets: Secrets,
}

impl Checked {
    /// Returns the findings of a text that is no lab, or no valid one.
    fn without_lab(source: Source, diagnostics: Vec<Diagnostic>, omitted: usize) -> Self {
        Self {
            source,
            diagnostics,
            omitted,
            lab: None,
            upgrade: None,
            secrets: Secrets::default(),
        }
    }

    /// Returns whether the file can be run.
    #[must_use]
    pub fn is_good(&self) -> bool {
        self.lab.is_some()
    }

    /// Adds an error to a valid file that cannot be started, and drops its lab. The error is placed
    /// at `position`, or else at the first line.
    pub fn refuse(&mut self, position: Option<position::Position>, message: String, hint: &str) {
        let span = position.map_or_else(Default::default, |it| self.source.line_from(it));
        let problem = Diagnostic::error(Rule::NotSupported, span, message);
        self.diagnostics.push(problem.hint(hint));
        self.lab = None;
    }

    /// Warns about machines whose `cpu` exceeds the processors available to containers.
    pub fn warn_of_processors(&mut self, available: u32) {
        let machines = self.lab.iter().flat_map(|lab| &lab.nodes);
        let greedy =
            machines.filter_map(|it| Some((it, it.processors.filter(|n| *n > available)?)));
        let warnings = greedy.map(|(machine, wanted)| {
            let message = format!(
                "{} wants {wanted} processors, and containers here have {available}",
                machine.name
            );
            let span = self.source.line_from(machine.position);
            Diagnostic::warning(Rule::BadNumber, span, message)
                .hint("it gets all available processors; `cpu` is only an upper limit")
        });
        let mut warnings: Vec<Diagnostic> = warnings.collect();
        // Warn once for all machines of a range.
        warnings.dedup_by_key(|it| it.span);
        self.diagnostics.extend(warnings);
    }
}

/// Checks a lab file and resolves it. Stops at the first syntax error, but reports all other
/// problems in one pass. Time and memory are bounded for any input. The text has no path, so it
/// cannot use `include`.
#[must_use]
pub fn check(name: &str, bytes: &[u8]) -> Checked {
    check_with(name, bytes, &Overrides::new())
}

/// Runs [`check`] with `overrides` as the values of the file's variables. In the resulting
/// [`Lab::text`], those values replace the variables' defaults.
#[must_use]
pub fn check_with(name: &str, bytes: &[u8], overrides: &Overrides) -> Checked {
    check_read(name, Home::Nowhere, bytes, overrides)
}

/// Runs [`check`] on the file `name` from a set of in-memory files, which may include one another.
/// An unknown name is treated as an empty file.
#[must_use]
pub fn check_among(name: &str, files: &[(&str, &str)]) -> Checked {
    check_among_with(name, files, &Overrides::new())
}

/// Runs [`check_among`] with `overrides` as the values of variables.
#[must_use]
pub fn check_among_with(name: &str, files: &[(&str, &str)], overrides: &Overrides) -> Checked {
    let file = files.iter().find(|(known, _)| *known == name);
    let text = file.map_or("", |(_, text)| text);
    check_read(name, Home::Among(files), text.as_bytes(), overrides)
}

/// Runs [`check`] on `bytes` as the content of the file at `path`. Messages call the file `name`.
#[must_use]
pub fn check_at(name: &str, path: &Path, bytes: &[u8]) -> Checked {
    check_read(name, Home::Disk(path), bytes, &Overrides::new())
}

fn check_read(name: &str, home: Home<'_>, bytes: &[u8], overrides: &Overrides) -> Checked {
    let (mut source, root) = parse(name, bytes);
    let mut sink = diagnostic::Sink::default();
    let mut whole = match root {
        Ok(root) => include::merge_includes(&mut source, root, home, &mut sink),
        Err(mut problem) => {
            if problem.rule == Rule::Syntax {
                problem.edits = correct::braces::opened(&source);
            }
            sink.report(problem);
            None
        }
    };
    if let Some(root) = &mut whole {
        variables::override_defaults(root, overrides, &mut sink);
        if !sink.has_errors() {
            let mut checked = check_tree(source, root, !overrides.is_empty());
            variables::blame_overrides(root, overrides, &mut checked.diagnostics);
            if !checked.is_good()
                && let (source, Ok(written)) = parse(name, bytes)
            {
                correct::offer(&source, &written, &mut checked.diagnostics);
            }
            if let (Some(lab), Home::Disk(path)) = (&mut checked.lab, home) {
                let path = std::path::absolute(path).ok();
                lab.file_directory = path.and_then(|it| Some(it.parent()?.to_owned()));
            }
            return checked.with_secrets(Some(root));
        }
    }
    let (diagnostics, omitted) = sink.finish();
    Checked::without_lab(source, diagnostics, omitted).with_secrets(whole.as_ref())
}

/// Parses a file into a YAML tree, or returns its first encoding or syntax error.
fn parse(name: &str, bytes: &[u8]) -> (Source, Result<yaml::Node, Diagnostic>) {
    let (source, problem) = read::read(name, bytes);
    let root = match problem {
        Some(problem) => Err(problem),
        None => yaml::parse(&source),
    };
    (source, root)
}

/// Parses the self-contained text of a lab, as in [`Lab::text`], and upgrades it.
///
/// # Errors
/// The text is not valid YAML or uses `include`. The message is ready to print.
fn parse_whole(text: &str) -> Result<(Source, yaml::Node), String> {
    let (mut source, root) = parse("the lab", text.as_bytes());
    let root = root.map_err(|problem| words::show(source.clone(), vec![problem]))?;
    let mut sink = diagnostic::Sink::default();
    match include::merge_includes(&mut source, root, Home::Nowhere, &mut sink) {
        Some(mut whole) => {
            upgrade::upgrade(&source, &mut whole);
            Ok((source, whole))
        }
        None => Err(words::show(source, sink.finish().0)),
    }
}

/// Reads and checks a lab file.
///
/// # Errors
/// The file cannot be read. Problems in its content are diagnostics, not errors.
pub fn check_path(path: &Path) -> io::Result<Checked> {
    check_path_with(path, &Overrides::new())
}

/// Runs [`check_path`] with `overrides` as the values of variables.
///
/// # Errors
/// As [`check_path`].
pub fn check_path_with(path: &Path, overrides: &Overrides) -> io::Result<Checked> {
    let name = path.display().to_string();
    let bytes = read::bytes(path)?;
    Ok(check_read(&name, Home::Disk(path), &bytes, overrides))
}

/// Decodes the merged tree of a lab. Every caller that resolves a lab uses this function, so all of
/// them accept the same spellings.
fn decode(whole: &yaml::Node, decoder: &mut Decoder<'_>) -> Option<LabFile> {
    decoder.is_lab = true;
    decoder.has_available_storage = whole.names_group(AVAILABLE_STORAGE);
    let mut root = variables::fill(whole, decoder);
    spelling::use_keys(&mut root, spelling::Reader::of(decoder));
    spelling::declare_witnesses(&mut root, decoder);
    spelling::declare_agent(&mut root);
    spelling::declare_empty_cluster(&mut root);
    spelling::respell_references(&mut root);
    let mut file = LabFile::decode(&root, decoder)?;
    spelling::complete_volumes(&mut file);
    resolve::leave_out(&mut file, decoder);
    Some(file)
}

fn check_tree(source: Source, whole: &mut yaml::Node, is_changed: bool) -> Checked {
    let upgrade = upgrade::upgrade(&source, whole);
    let mut decoder = Decoder::new(&source);
    let lab = decode(whole, &mut decoder).map(|file| {
        let mut lab = resolve::resolve(&file, &mut decoder);
        lab.included = source.included();
        lab.text = match lab.included.as_slice() {
            [] if !is_changed => source.text().to_owned(),
            _ => write::yaml(whole),
        };
        lab
    });
    let good = !decoder.sink.has_errors();
    let (diagnostics, omitted) = decoder.sink.finish();
    Checked {
        source,
        diagnostics,
        omitted,
        lab: lab.filter(|_| good),
        upgrade,
        secrets: Secrets::default(),
    }
}
