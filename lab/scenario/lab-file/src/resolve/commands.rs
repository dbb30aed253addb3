//! Resolves the shell commands of `command` workloads: background clients that write and read data
//! by running the user's commands.

use std::time::Duration;

use super::software::items;
use crate::diagnostic::Diagnostic;
use crate::model::{Anomaly, Verify, WRITE_NUMBER, Workload, WorkloadCommands, WorkloadKind};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{Decoder, WorkloadSpec};

/// The default timeout of a workload's commands.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The default of `settle`: how long the last write and the final read are retried after the
/// scenario.
const SETTLE: Duration = Duration::from_secs(30);

/// Resolves the commands of a `command` workload; returns `None` for other kinds.
pub(super) fn of_workload(
    spec: &WorkloadSpec,
    kind: WorkloadKind,
    decoder: &mut Decoder<'_>,
) -> Option<WorkloadCommands> {
    if kind != WorkloadKind::Command {
        refuse_keys(spec, decoder);
        return None;
    }
    check_read(spec, decoder);
    let allowed = spec.allow.iter().flat_map(|list| &list.items);
    let allowed: Vec<Anomaly> = allowed.map(|it| it.value).collect();
    let mut forbidden = vec![
        Anomaly::DamagedRecord,
        Anomaly::StaleRead,
        Anomaly::UnwrittenValue,
        Anomaly::Duplicate,
    ];
    let is_register = items(&spec.verify).any(|it| it.value == Verify::Register);
    if let Some(stale) = items(&spec.allow).find(|it| is_register && it.value == Anomaly::StaleRead)
    {
        let message = "a register cannot allow stale reads: they look the same as lost writes";
        decoder.sink.error(Rule::BadValue, stale.span, message);
    }
    forbidden.retain(|it| !allowed.contains(it));
    Some(WorkloadCommands {
        is_register,
        forbidden,
        allowed,
        write: write(spec, decoder)?,
        read: spec.read.as_ref().map(|it| it.value.0.clone()),
        timeout: spec.timeout.as_ref().map_or(TIMEOUT, |it| it.value),
        settle: spec.settle.as_ref().map_or(SETTLE, |it| it.value),
    })
}

/// Refuses a workload that has the same `read` command as an earlier workload. Both write the
/// numbers from 1 on, so each would hide the other's lost writes.
pub(super) fn check_own_data(
    workload: &Workload,
    earlier: &[Workload],
    span: Span,
    decoder: &mut Decoder<'_>,
) {
    let read = |it: &Workload| it.commands.as_ref()?.read.clone();
    let Some(own) = read(workload) else { return };
    if let Some(other) = earlier.iter().find(|it| read(it).as_ref() == Some(&own)) {
        let message = format!("workload `{}` has the same `read`", other.name);
        let hint = "both write the same numbers; give each its own table, key or file";
        let problem = Diagnostic::error(Rule::BadValue, span, message);
        decoder.sink.report(problem.hint(hint));
    }
}

fn write(spec: &WorkloadSpec, decoder: &mut Decoder<'_>) -> Option<String> {
    let Some(write) = &spec.write else {
        if !spec.broken {
            let message = "missing here: `write`";
            decoder.sink.error(Rule::MissingKey, spec.span, message);
        }
        return None;
    };
    if spec.read.is_some() && !write.value.0.contains(WRITE_NUMBER) {
        let message = format!("`write` does not contain `{WRITE_NUMBER}`");
        let hint =
            format!("`{WRITE_NUMBER}` is replaced by the number to store, which `read` must print");
        let problem = Diagnostic::error(Rule::BadValue, write.span, message);
        decoder.sink.report(problem.hint(hint));
    }
    Some(write.value.0.clone())
}

/// Checks that `read` and `verify` are given together.
fn check_read(spec: &WorkloadSpec, decoder: &mut Decoder<'_>) {
    let verify = spec.verify.as_ref().filter(|it| !it.items.is_empty());
    let problem = match (&spec.read, verify) {
        _ if spec.broken => return,
        (Some(read), None) => Diagnostic::error(
            Rule::NoEffect,
            read.span,
            "the output of `read` is never checked",
        )
        .hint("add `verify: no-lost-ack`"),
        (None, Some(verify)) => {
            Diagnostic::error(Rule::MissingKey, verify.span, "`verify` needs `read`")
                .hint("`read` is a command that prints the stored numbers, one on each line")
        }
        _ => return,
    };
    decoder.sink.report(problem);
}

fn refuse_keys(spec: &WorkloadSpec, decoder: &mut Decoder<'_>) {
    let keys = [
        ("write", spec.write.as_ref().map(|it| it.span)),
        ("read", spec.read.as_ref().map(|it| it.span)),
        ("timeout", spec.timeout.as_ref().map(|it| it.span)),
        ("allow", spec.allow.as_ref().map(|it| it.span)),
        ("settle", spec.settle.as_ref().map(|it| it.span)),
    ];
    for (key, span) in keys.into_iter().filter_map(|(key, it)| Some((key, it?))) {
        let message = format!("`{key}` needs `kind: command`");
        decoder.sink.error(Rule::NoEffect, span, message);
    }
}
