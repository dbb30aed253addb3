//! Resolves the start option of the cluster service, from a key of the step or from a switch of
//! `net start clussvc`.
//!
//! The switches are from `conformance/reference.toml`, section 4.3. Abbreviations differ by Windows
//! Server release: `/fq` is FixQuorum in 2003 and ForceQuorum later.

use base::{Feature, Generation, QuorumModel};

use super::cluster::since_for;
use crate::diagnostic::Diagnostic;
use crate::model::{Lab, StartOption};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{At, Decoder, Text};

/// A switch: its name, its abbreviation, and its option (`None` if labs do not support it).
type Switch = (&'static str, &'static str, Option<StartOption>);

const OF_2003: &[Switch] = &[
    ("FixQuorum", "fq", Some(StartOption::FixQuorum)),
    ("ForceQuorum", "fo", Some(StartOption::ForceQuorum)),
    ("NoQuorumLogging", "nq", Some(StartOption::NoQuorumLogging)),
    ("ResetQuorumLog", "rq", Some(StartOption::ResetQuorumLog)),
    (
        "NoRepEvtLogging",
        "ng",
        Some(StartOption::NoEventReplication),
    ),
    ("DebugResMon", "dr", None),
];

const SINCE_2008: &[Switch] = &[
    ("ForceQuorum", "fq", Some(StartOption::ForceQuorum)),
    ("PreventQuorum", "pq", Some(StartOption::PreventQuorum)),
];

/// Resolves the start option; reports conflicting options and those that the Windows release lacks.
/// `keys` are the values of `force-quorum`, `prevent-quorum` and `clear-quarantine`.
pub(super) fn option(
    keys: [Option<At<bool>>; 3],
    switch: Option<&At<Text>>,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) -> Option<StartOption> {
    let options = [
        StartOption::ForceQuorum,
        StartOption::PreventQuorum,
        StartOption::ClearQuarantine,
    ];
    let keys = keys.into_iter().zip(options);
    let keys = keys.filter_map(|(at, option)| Some((at.filter(|at| at.value)?.span, option)));
    one_of(keys.collect(), switch, lab.cluster.generation, lab, decoder)
}

/// Returns the single option from `given` and `switch`, for a cluster at `release`; reports an
/// error if there are several.
pub(super) fn one_of(
    mut given: Vec<(Span, StartOption)>,
    switch: Option<&At<Text>>,
    release: Generation,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) -> Option<StartOption> {
    if let Some(at) = switch {
        given.push((at.span, self::switch(at, release, decoder)?));
    }
    match given.as_slice() {
        [] => Some(StartOption::Plain),
        [(span, option)] => {
            check(*option, *span, release, lab, decoder);
            Some(*option)
        }
        [_, (span, _), ..] => {
            let message = "give only one start option: `force-quorum`, `prevent-quorum`, \
                           `clear-quarantine` or a `switch`";
            decoder.sink.error(Rule::BadStep, *span, message);
            None
        }
    }
}

/// Parses a switch as the cluster service of the release `generation` does.
fn switch(at: &At<Text>, generation: Generation, decoder: &mut Decoder<'_>) -> Option<StartOption> {
    let known = if generation.has(Feature::MscsStartOptions) {
        OF_2003
    } else {
        SINCE_2008
    };
    let typed = at.value.0.trim_start_matches(['/', '-']);
    let is = |word: &str| word.eq_ignore_ascii_case(typed);
    let found = known
        .iter()
        .find(|(word, letters, _)| is(word) || is(letters));
    let (message, hint) = match found {
        Some((_, _, Some(option))) => return Some(*option),
        Some((word, ..)) => (
            format!("`/{word}` waits for a debugger, which labs do not have"),
            "start the service without it".to_owned(),
        ),
        None => {
            let known = known
                .iter()
                .map(|(word, letters, _)| format!("/{word} (/{letters})"));
            let known: Vec<String> = known.collect();
            (
                format!(
                    "the cluster service of {generation} has no switch `{}`",
                    at.value.0
                ),
                format!("it has {}", known.join(", ")),
            )
        }
    };
    let error = Diagnostic::error(Rule::BadStep, at.span, message);
    decoder.sink.report(error.hint(hint));
    None
}

/// Checks that the option exists in this release and fits the quorum model.
fn check(
    option: StartOption,
    span: Span,
    release: Generation,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) {
    let of_2003 = release.has(Feature::MscsStartOptions);
    let disk = lab.cluster.quorum.model == QuorumModel::DiskOnly;
    let problem = match option {
        StartOption::PreventQuorum => {
            since_for(
                Generation::V2008,
                "`prevent-quorum`",
                span,
                release,
                decoder,
            );
            None
        }
        StartOption::ClearQuarantine => {
            since_for(
                Generation::V2016,
                "`clear-quarantine`",
                span,
                release,
                decoder,
            );
            None
        }
        StartOption::ForceQuorum if of_2003 && disk => Some((
            "in 2003 `force-quorum` applies only to a majority node set",
            "without its quorum disk the service starts with `switch: /fixquorum`",
        )),
        StartOption::FixQuorum | StartOption::NoQuorumLogging | StartOption::ResetQuorumLog
            if !disk =>
        {
            Some((
                "this cluster has no quorum disk",
                "a majority node set is started with `force-quorum: true`",
            ))
        }
        _ => None,
    };
    if let Some((message, hint)) = problem {
        let error = Diagnostic::error(Rule::BadStep, span, message);
        decoder.sink.report(error.hint(hint));
    }
}
