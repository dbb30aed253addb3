//! Reads from the words of a row (a log line or event) its subject, and whether it reports a
//! failure.

use base::restype::ResourceKind;

use crate::quoted;

/// The nouns that stand before the quoted name of a resource, in several languages.
#[rustfmt::skip]
pub(crate) const RESOURCE: &[&str] = &[
    "resource", "ressource", "recurso", "risorsa", "de cluster", "de clúster", "リソース", "资源",
    "volume", "disk", "service", "application", "machine", "migration of", "name:", "share",
    "availability group", "database",
];
/// The same for a role.
pub(crate) const ROLE: &[&str] = &["role", "group", "rolle", "rôle", "役割", "角色"];
#[rustfmt::skip]
const FAILURES: &[&str] = &[
    "failed", "failure", "failing", "error", "unable to", "cannot ", "could not", "couldn't",
    "denied", "timed out", " is lost", "has expired", "corrupt", "no longer", "refused",
    "quarantin", "crash", "exception", "fatal", "unexpected",
];
/// Words by which a row says that its error does no harm.
#[rustfmt::skip]
const HARMLESS: &[&str] = &[
    "non-critical", "noncritical", "not critical", "non-fatal", "nonfatal", "not fatal",
    "can be ignored", "can be safely ignored", "ignoring error", "ignoring the error",
    "ignoring failure", "continuing anyway",
];
/// Words of a row that shows a step to have worked.
const SUCCESSES: [&str; 3] = ["succeeded", "successful", "completed with status 0"];

/// Returns whether a text has a word of failure.
pub(crate) fn reports_failure(text: &str) -> bool {
    let lower = text.to_ascii_lowercase();
    FAILURES.iter().any(|it| lower.contains(it))
}

/// Returns whether a row calls its own error harmless.
pub(crate) fn is_harmless(text: &str) -> bool {
    let lower = text.to_ascii_lowercase();
    HARMLESS.iter().any(|it| lower.contains(it))
}

/// Returns whether a row says that a step has worked.
pub(crate) fn reports_success(text: &str) -> bool {
    let lower = text.to_ascii_lowercase();
    SUCCESSES.iter().any(|it| lower.contains(it)) && !lower.contains("unsuccessful")
}

/// Returns the first quoted name that follows one of these nouns.
pub(crate) fn quoted_after<'t>(text: &'t str, nouns: &[&str]) -> Option<&'t str> {
    let follows = |before: &str, noun: &str| {
        let start = before.len().checked_sub(noun.len());
        start.is_some_and(|at| before.as_bytes()[at..].eq_ignore_ascii_case(noun.as_bytes()))
    };
    quoted::parts(text)
        .filter(|it| !it.text.is_empty())
        .find(|it| nouns.iter().any(|noun| follows(it.before.trim_end(), noun)))
        .map(|it| it.text)
}

/// Returns the text from `start` to the first of `ends`, which are in lower case.
fn between<'t>(text: &'t str, start: &str, ends: &[&str]) -> Option<&'t str> {
    let lower = text.to_ascii_lowercase();
    let from = lower.find(start)? + start.len();
    let length = ends.iter().filter_map(|it| lower[from..].find(it)).min()?;
    Some(text[from..from + length].trim()).filter(|it| (1..80).contains(&it.len()))
}

/// Returns the resource that a message names.
pub(crate) fn resource(text: &str) -> Option<&str> {
    const LABELS: &[&str] = &[
        " device ",
        " error code",
        " dns zone",
        " organizational",
        " reason",
        ", version",
        " デバイス",
    ];
    quoted_after(text, RESOURCE)
        .or_else(|| {
            ["name: ", "リソース名: "]
                .iter()
                .find_map(|it| between(text, it, LABELS))
        })
        .or_else(|| {
            between(
                text.strip_prefix("[RHS]")?,
                "resource ",
                &[" has ", " failed", " isalive", " is "],
            )
        })
}

/// Returns the service that an event of the Service Control Manager names.
pub(crate) fn service(text: &str) -> Option<&str> {
    const ENDS: &[&str] = &[
        " service failed",
        " service terminated",
        " service was",
        " service hung",
        " service to",
    ];
    between(text, "the ", ENDS).or_else(|| quoted_after(text, &[""]))
}

/// The parts of a row of a resource DLL: `[RES] Type <name>: text`.
pub(crate) struct DllRow<'t> {
    pub(crate) resource_type: &'t str,
    pub(crate) name: Option<&'t str>,
    pub(crate) message: &'t str,
}

impl<'t> DllRow<'t> {
    /// Up to 2003 such rows have no tag, and web pages drop the name or its brackets.
    pub(crate) fn parse(row: &'t str) -> Option<Self> {
        let tagged = row.strip_prefix("[RES] ");
        let text = Some(tagged.unwrap_or(row)).filter(|it| !it.starts_with('['))?;
        let (head, rest) = text.split_at(text.find(['<', ':', '['])?);
        let (resource_type, name, message) = match rest.strip_prefix('<') {
            Some(rest) if head.len() <= 48 && head.ends_with(' ') => rest
                .split_once(">:")
                .map(|(name, message)| (head, name, message))?,
            _ => {
                let message = tagged.and(rest.strip_prefix(':'))?;
                let types = ResourceKind::ALL.iter().map(|it| it.label());
                let length = types.filter(|it| head.starts_with(it)).map(str::len).max();
                let (resource_type, name) = head.split_at(length.unwrap_or(head.len()));
                (resource_type, name, message)
            }
        };
        Some(Self {
            resource_type: resource_type.trim(),
            name: Some(name.trim()).filter(|it| !it.is_empty()),
            message: message.trim(),
        })
    }
}
