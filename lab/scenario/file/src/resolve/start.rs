//! With which option the cluster service of nodes is started: a key of the step, or a switch as an
//! administrator types it after `net start clussvc`.
//!
//! Facts: reference section 4.3. The same letters mean one thing in 2003 and another since: `/fq`
//! is FixQuorum there and ForceQuorum later.

use base::{Feature, Generation, QuorumModel};

use super::cluster::since_for;
use crate::diagnostic::Diagnostic;
use crate::model::{Lab, StartOption};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{At, Decoder, Text};

/// A switch: the word, its letters and what it asks for. Nothing for one that has no use here.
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

/// The option of a start; reports what contradicts itself or the generation. `keys` are those that
/// force quorum, prevent it and end a quarantine.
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

/// The only option among those given and that of the switch, for a cluster that is at `release`.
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
            let message = "a service is started with one option: `force-quorum`, \
                           `prevent-quorum`, `clear-quarantine` or a `switch`";
            decoder.sink.error(Rule::BadStep, *span, message);
            None
        }
    }
}

/// What a switch means to the cluster service of a generation.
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

/// Whether the option is one of this generation and of its quorum model.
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
            "in 2003 only a majority node set is started by force",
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
