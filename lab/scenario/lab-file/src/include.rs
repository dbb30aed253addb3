//! The `include` key, which merges other files into a lab file.
//!
//! Each file is parsed separately, so diagnostics point into its own text. Included files are
//! merged in the order listed, and the including file overrides them all.

mod layers;

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use crate::diagnostic::{Diagnostic, Sink};
use crate::rule::Rule;
use crate::source::{Source, Span};
use crate::yaml::{self, HELD_VALUES_MAX, Key, Node, VALUES_MAX, Value};
use crate::{FILE_BYTES_MAX, read, upgrade};
pub(crate) use layers::over;

/// The most files that a lab may include; a file included twice counts twice.
const INCLUDED_MAX: usize = 64;
const INCLUDE: &str = "include";

/// The origin of a lab's text, which determines what it can include.
#[derive(Clone, Copy)]
pub(crate) enum Home<'a> {
    /// Text without a file; it cannot include anything.
    Nowhere,
    /// The file at this path.
    Disk(&'a Path),
    /// One of these in-memory files, given as name and text.
    Among(&'a [(&'a str, &'a str)]),
}

impl Home<'_> {
    /// Reads an included file. A file on disk may have at most `room` bytes.
    fn read(self, path: &Path, room: usize) -> io::Result<Vec<u8>> {
        let Self::Among(files) = self else {
            return bytes(path, room);
        };
        let found = files.iter().find(|(name, _)| Path::new(name) == path);
        found
            .map(|(_, text)| text.as_bytes().to_vec())
            .ok_or(io::ErrorKind::NotFound.into())
    }
}

/// Merges a file with everything that it includes. Returns `None` if an include failed; the reason
/// is in the sink.
pub(crate) fn merge_includes(
    source: &mut Source,
    root: Node,
    home: Home<'_>,
    sink: &mut Sink,
) -> Option<Node> {
    let shown = PathBuf::from(source.name());
    let path = match home {
        Home::Nowhere => None,
        Home::Disk(path) => Some(path.to_owned()),
        Home::Among(_) => Some(shown.clone()),
    };
    let mut includer = Includer {
        source,
        sink,
        home,
        open: Vec::new(),
        values: 0,
    };
    let file = Place { shown, path };
    let whole = layers::finished(includer.with_included(root, &file));
    let included = !includer.source.included().is_empty();
    if included && whole.weight() > VALUES_MAX {
        let message = format!("the files together expand to more than {VALUES_MAX} values");
        sink.error(Rule::TooManyValues, Span::default(), message);
    }
    (!sink.has_errors()).then_some(whole)
}

/// A file's path as shown in messages, and as used to open it.
#[derive(Clone)]
struct Place {
    shown: PathBuf,
    path: Option<PathBuf>,
}

struct Includer<'s> {
    source: &'s mut Source,
    sink: &'s mut Sink,
    home: Home<'s>,
    /// The files that are being read, the outermost first.
    open: Vec<PathBuf>,
    /// The number of YAML values in the files included so far.
    values: usize,
}

impl Includer<'_> {
    /// Merges a file over everything that it includes.
    fn with_included(&mut self, mut root: Node, at: &Place) -> Node {
        crate::spelling::unify(&mut root);
        let Value::Map(entries) = &mut root.value else {
            return root;
        };
        let (named, rest): (Vec<_>, Vec<_>) = std::mem::take(entries)
            .into_iter()
            .partition(|(key, _)| key.text == INCLUDE);
        *entries = rest;
        if let Some((key, _)) = named.get(1) {
            let message = "`include` appears twice in this mapping";
            self.sink.error(Rule::DuplicateKey, key.span, message);
        }
        let Some((key, list)) = named.into_iter().next() else {
            return root;
        };
        self.open
            .extend(at.path.as_ref().map(|path| canonical(path)));
        let mut below: Option<Node> = None;
        for name in self.names(&key, list) {
            if let Some(file) = self.file(&name, at) {
                below = Some(match below {
                    Some(lower) => layers::file_over(lower, file),
                    None => file,
                });
            }
        }
        self.open.pop();
        match below {
            Some(lower) => layers::file_over(lower, root),
            None => root,
        }
    }

    /// Returns the paths listed under `include`, and reports invalid ones.
    fn names(&mut self, key: &Key, list: Node) -> Vec<(String, Span)> {
        let items = match list.value {
            Value::List(items) => items,
            Value::Scalar { .. } | Value::Map(_) => vec![list],
        };
        let mut names: Vec<(String, Span)> = Vec::new();
        for item in items {
            let span = if item.is_null() { key.span } else { item.span };
            let problem = match &item.value {
                Value::Scalar { text, .. } if !item.is_null() && !text.is_empty() => {
                    if text.contains("${") {
                        Some("the path of an included file cannot contain variables".to_owned())
                    } else if names.iter().any(|(known, _)| known == text) {
                        Some(format!("`{text}` is included twice"))
                    } else {
                        names.push((text.clone(), span));
                        None
                    }
                }
                _ => Some(format!(
                    "expected the path of a file, found {}",
                    item.describe()
                )),
            };
            if let Some(message) = problem {
                let report = Diagnostic::error(Rule::BadValue, span, message);
                let hint = "write `include: [common/networks.lab.yaml]`";
                self.sink.report(report.hint(hint));
            }
        }
        names
    }

    /// Loads one included file, merged with its own includes.
    fn file(&mut self, (name, span): &(String, Span), by: &Place) -> Option<Node> {
        let Some(home) = &by.path else {
            let message = "`include` needs a lab that is read from a file";
            self.sink.error(Rule::Unreadable, *span, message);
            return None;
        };
        let place = Place {
            shown: relative_to(&by.shown, name),
            path: Some(relative_to(home, name)),
        };
        let path = place.path.as_deref()?;
        if self.open.contains(&canonical(path)) {
            let message = format!("`{name}` includes itself, directly or through others");
            self.sink.error(Rule::IncludeLoop, *span, message);
            return None;
        }
        if self.source.included().len() >= INCLUDED_MAX {
            let message = format!("a lab is made of at most {INCLUDED_MAX} files");
            self.sink.error(Rule::TooMany, *span, message);
            return None;
        }
        if self.values > HELD_VALUES_MAX {
            let message = format!("the included files have more than {HELD_VALUES_MAX} values");
            self.sink.error(Rule::TooManyValues, *span, message);
            return None;
        }
        let room = FILE_BYTES_MAX.saturating_sub(self.source.text().len());
        match self.home.read(path, room) {
            Ok(bytes) => self.parsed(&place, &bytes),
            Err(error) => {
                let why = match error.kind() {
                    io::ErrorKind::NotFound => format!("there is no file `{name}`"),
                    _ => format!("cannot read `{name}`: {error}"),
                };
                let report = Diagnostic::error(Rule::Unreadable, *span, why);
                let hint = "a path is relative to the folder of the file that contains it";
                self.sink.report(report.hint(hint));
                None
            }
        }
    }

    fn parsed(&mut self, place: &Place, bytes: &[u8]) -> Option<Node> {
        let (text, problem) = read::read(&place.shown.display().to_string(), bytes);
        let root = match problem {
            Some(problem) => Err(problem),
            None => yaml::parse(&text),
        };
        let start = self.source.append(&text);
        match root {
            Ok(mut root) => {
                root.shift(start);
                self.values += root.weight();
                self.check_root(&root)?;
                Some(self.with_included(root, place))
            }
            // An empty included file is allowed.
            Err(problem) if problem.rule == Rule::EmptyFile => None,
            Err(mut problem) => {
                problem.span = problem.span.shifted(start);
                self.sink.report(problem);
                None
            }
        }
    }

    fn check_root(&mut self, root: &Node) -> Option<()> {
        let Value::Map(entries) = &root.value else {
            let what = root.describe();
            let message = format!("an included file must be a mapping, but this is {what}");
            self.sink.error(Rule::WrongType, root.span, message);
            return None;
        };
        if let Some((_, node)) = entries.iter().find(|(key, _)| key.text == "lab") {
            let version = node.text().and_then(|it| it.parse().ok());
            upgrade::check_version(version, node.span, self.sink);
        }
        Some(())
    }
}

/// Resolves `name` relative to the folder of the file `base`.
fn relative_to(base: &Path, name: &str) -> PathBuf {
    base.parent().unwrap_or(Path::new("")).join(name)
}

/// Returns the canonical path, or the path unchanged if that fails.
fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

/// Reads a regular file of at most `room` bytes. Refuses devices and pipes, which may never end.
fn bytes(path: &Path, room: usize) -> io::Result<Vec<u8>> {
    if !path.metadata()?.is_file() {
        return Err(io::Error::other("it is not a file"));
    }
    let limit = u64::try_from(room).unwrap_or(u64::MAX).saturating_add(1);
    let mut bytes = Vec::new();
    File::open(path)?.take(limit).read_to_end(&mut bytes)?;
    if bytes.len() > room {
        return Err(io::Error::other(format!(
            "the files together are larger than {} MiB",
            FILE_BYTES_MAX >> 20
        )));
    }
    Ok(bytes)
}
