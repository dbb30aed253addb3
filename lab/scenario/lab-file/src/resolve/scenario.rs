//! Resolves the steps of a scenario.

use super::action::action;
use super::mode::{self, Beside};
use super::selector::Selecting;
use super::{
    Scope, ask, backends, client_limits, ending, expectation, fault, length, patterns, settings,
    timing,
};
use crate::diagnostic::Diagnostic;
use crate::model::{
    Action, BackendKind, Backends, Ending, Expectation, Lab, Mode, Question, Step, StepKind,
};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{
    At, Decoder, ExpectationSpec, HealSpec, LabFile, ObjectName, RepeatSpec, ResourceName, StepSpec,
};

const REPEAT_TIMES_MAX: u32 = 10_000;
/// Longest text of a step in a report, in characters.
const TEXT_CHARACTERS_MAX: usize = 120;

/// Resolves the scenario and applies the rules about its timing.
pub(crate) fn steps(
    file: &LabFile,
    lab: &Lab,
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Vec<Step> {
    let selecting = Selecting { lab, scope };
    let specs = file.scenario.as_deref().unwrap_or_default();
    let steps = list(specs, &selecting, decoder);
    backends::check_reachable(&steps, &BackendKind::ALL, decoder);
    length::check(&steps, decoder);
    timing::check(&steps, lab, decoder);
    steps
}

pub(super) fn list(
    specs: &[StepSpec],
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Vec<Step> {
    specs
        .iter()
        .filter_map(|spec| step(spec, selecting, decoder))
        .collect()
}

fn step(spec: &StepSpec, selecting: &Selecting<'_>, decoder: &mut Decoder<'_>) -> Option<Step> {
    // The parts of a step run in this order, whatever that of its keys: faults, actions, `run`,
    // expectations, nested steps, `then`. Only expectations that are about nested faults or actions
    // are moved behind those.
    let conditions = conditions(spec, selecting, decoder);
    let mut parts = faults(spec, selecting, decoder);
    parts.extend(actions(spec, selecting, decoder));
    let beside = match (parts.is_empty(), &spec.run) {
        (false, _) => Beside::Action,
        (true, Some(_)) => Beside::Wait,
        (true, None) => Beside::Nothing,
    };
    super::means::apply(spec, &mut parts, selecting, decoder);
    ending::check_attempt(spec, decoder);
    if let Some(run) = &spec.run {
        parts.push(frame(spec.span, StepKind::Run(run.value.0), decoder));
    }
    if let Some(list) = &spec.expect {
        let claims = list.items.iter();
        let mut claims: Vec<Expectation> = claims
            .flat_map(|one| expectation::resolve_each(one, selecting, decoder))
            .collect();
        for claim in &mut claims {
            claim.clock = mode::clock(claim, beside);
        }
        parts.push(frame(list.span, StepKind::Expect(claims), decoder));
    }
    if let Some(kind) = group_of_steps(spec, selecting, decoder) {
        let below = checks_below(spec, &mut parts, &kind, decoder);
        parts.push(frame(spec.span, kind, decoder));
        client_limits::move_to_end(&mut parts);
        parts.extend(below);
    }
    if let Some(then) = &spec.then {
        parts.extend(list(&then.items, selecting, decoder));
    }
    let question = spec.ask.as_ref();
    let question = question.and_then(|ask| ask::question(ask, selecting, decoder));
    assemble_step(spec, conditions, question, parts, decoder)
}

/// Takes from `parts` the expectations that are written below `nested` faults or actions, and so
/// are about those.
fn checks_below(
    spec: &StepSpec,
    parts: &mut Vec<Step>,
    nested: &StepKind,
    decoder: &Decoder<'_>,
) -> Option<Step> {
    let random = spec.random.as_ref().map(|it| decoder.position(it.span));
    let first = random.or(nested.inner().first().map(|it| it.position))?;
    let Step {
        kind: StepKind::Expect(all),
        position,
        ..
    } = parts.last_mut()?
    else {
        return None;
    };
    if !nested.disturbs() || (position.line, position.column) < (first.line, first.column) {
        return None;
    }
    for it in all {
        it.clock = mode::clock(it, Beside::Action);
    }
    parts.pop()
}

/// Returns one part of a step.
fn frame(span: Span, kind: StepKind, decoder: &Decoder<'_>) -> Step {
    Step {
        name: None,
        position: decoder.position(span),
        text: one_line(decoder.source.slice(span)),
        explain: None,
        backends: Backends::All,
        by: None,
        kind,
    }
}

/// Resolves the `fault` of a step, once for each resource or adapter that it names.
fn faults(spec: &StepSpec, selecting: &Selecting<'_>, decoder: &mut Decoder<'_>) -> Vec<Step> {
    let each = spec
        .fault
        .as_ref()
        .map(|it| patterns::expand_fault(it, selecting, decoder));
    each.into_iter()
        .flatten()
        .filter_map(|(fault, name)| {
            let mut resolved = fault::resolve(&fault, selecting, decoder)?;
            resolved.may_miss = ending::is_attempt(spec);
            resolved.waits = ending::of_fault(spec).unwrap_or(true);
            let mut part = frame(fault.span, StepKind::Fault(resolved), decoder);
            patterns::add_name(&mut part.text, name.as_deref());
            Some(part)
        })
        .collect()
}

/// Resolves the `do` of a step, once for each resource or role that it names.
fn actions(spec: &StepSpec, selecting: &Selecting<'_>, decoder: &mut Decoder<'_>) -> Vec<Step> {
    let keys: &[&str] = match spec.act.text("do") {
        None | Some("create") => &[],
        _ => &["resource", "group"],
    };
    let mut one = StepSpec {
        span: spec.span,
        broken: spec.broken,
        refused: spec.refused.clone(),
        via: spec.via.clone(),
        fails: spec.fails.clone(),
        wait: spec
            .wait
            .clone()
            .filter(|_| ending::of_fault(spec).is_none()),
        r#try: spec.r#try.clone(),
        ..StepSpec::default()
    };
    let mut parts = Vec::new();
    decoder.step = Some(decoder.position(spec.span));
    for (act, _) in patterns::expand_rest(&spec.act, keys, selecting, decoder) {
        one.act = act;
        if let Some((mut action, ending)) = action(&one, selecting, decoder) {
            settings::of_step(&one, (&mut action, ending), selecting, decoder);
            parts.push(frame(spec.span, StepKind::Do(action, ending), decoder));
        }
    }
    decoder.step = None;
    parts
}

const CONDITIONS_MAX: usize = 256;

fn conditions(
    spec: &StepSpec,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Vec<Expectation> {
    let all = spec.when.as_ref().map_or(&[][..], |it| &it.items);
    let mut conditions = Vec::new();
    for spec in all {
        conditions.extend(condition(spec, selecting, decoder));
        if conditions.len() > CONDITIONS_MAX {
            let message = format!("`when` has more than {CONDITIONS_MAX} conditions");
            decoder.sink.error(Rule::TooMany, spec.span, message);
            return Vec::new();
        }
    }
    conditions
}

/// Resolves a `when` condition, which may not use `always`.
fn condition(
    spec: &ExpectationSpec,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Vec<Expectation> {
    let mut each = expectation::resolve_each(spec, selecting, decoder);
    each.iter_mut()
        .for_each(|it| it.timing.mode = Mode::Immediate);
    if each.iter().any(|it| it.timing.always) {
        let message = "`always` cannot be used in a condition";
        decoder.sink.report(
            Diagnostic::error(Rule::BadTiming, spec.span, message).hint("use `within` or `for`"),
        );
    }
    each
}

/// Combines into one `Step` what a step of the file contains: its `when` conditions, its question
/// for the learner, and its `parts` (such as a fault, an action and expectations).
fn assemble_step(
    spec: &StepSpec,
    conditions: Vec<Expectation>,
    question: Option<Question>,
    mut parts: Vec<Step>,
    decoder: &mut Decoder<'_>,
) -> Option<Step> {
    if parts.is_empty() && question.is_none() {
        if is_empty(spec) {
            let message = "this step does nothing";
            decoder
                .sink
                .report(Diagnostic::error(Rule::BadStep, spec.span, message).hint(
                    "a step needs one of fault, do, run, expect, steps, serial, parallel, \
                     repeat, for-each, random, drill",
                ));
        }
        return None;
    }
    let position = decoder.position(spec.span);
    let explain = spec.explain.as_ref().map(|explain| explain.value.0.clone());
    let around = |kind| {
        vec![Step {
            name: None,
            position,
            text: String::new(),
            explain: explain.clone(),
            backends: Backends::All,
            by: None,
            kind,
        }]
    };
    if let Some(question) = question {
        let steps = parts;
        parts = around(StepKind::Ask { question, steps });
    }
    for condition in conditions.into_iter().rev() {
        let condition = Box::new(condition);
        let steps = parts;
        parts = around(StepKind::When { condition, steps });
    }
    let (kind, by) = match (parts.pop(), parts.is_empty()) {
        (Some(only), true) if only.backends == Backends::All => (only.kind, only.by),
        (last, _) => (
            StepKind::Serial(parts.into_iter().chain(last).collect()),
            None,
        ),
    };
    Some(Step {
        name: spec.name.as_ref().map(|name| name.value.0.clone()),
        position,
        text: one_line(decoder.source.slice(spec.span)),
        explain,
        backends: backends::of_step(spec, decoder),
        by,
        kind,
    })
}

/// Returns whether the step has nothing to do. A step whose only part is invalid is not empty.
fn is_empty(spec: &StepSpec) -> bool {
    !spec.broken
        && spec.fault.is_none()
        && spec.act.entries.is_empty()
        && spec.run.is_none()
        && spec.expect.is_none()
        && spec.ask.is_none()
        && spec.steps.is_none()
        && spec.serial.is_none()
        && spec.parallel.is_none()
        && spec.repeat.is_none()
        && spec.for_each.is_none()
        && spec.random.is_none()
        && spec.drill.is_none()
        && spec.then.is_none()
}

fn group_of_steps(
    spec: &StepSpec,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<StepKind> {
    let given = [
        spec.steps.is_some(),
        spec.serial.is_some(),
        spec.parallel.is_some(),
        spec.repeat.is_some(),
        spec.for_each.is_some(),
        spec.random.is_some(),
        spec.drill.is_some(),
    ];
    if given.into_iter().filter(|given| *given).count() > 1 {
        let message = "`steps`, `serial`, `parallel`, `repeat`, `for-each`, `random` and `drill` \
                       exclude each other";
        decoder.sink.error(Rule::BadStep, spec.span, message);
    }
    if let Some(steps) = spec.steps.as_ref().or(spec.serial.as_ref()) {
        return Some(StepKind::Serial(list(steps, selecting, decoder)));
    }
    if let Some(steps) = &spec.parallel {
        return Some(StepKind::Parallel(list(steps, selecting, decoder)));
    }
    if let Some(each) = &spec.for_each {
        return super::for_each::resolve(each, selecting, decoder);
    }
    if let Some(drill) = &spec.drill {
        return super::drill::resolve(drill, selecting, decoder);
    }
    if let Some(random) = &spec.random {
        let drawn = super::random::resolve(random, selecting.lab, decoder);
        let drawn = drawn.map(StepKind::Random);
        return match &random.heal {
            Some(heal) => with_healing(drawn?, heal, selecting, decoder),
            None => drawn,
        };
    }
    spec.repeat
        .as_ref()
        .map(|repeat| repeated(repeat, selecting, decoder))
}

/// Returns a sequence of steps: the random faults `drawn`, then an action that heals all faults if
/// `heal.all` is set, then the steps of `heal.then`.
fn with_healing(
    drawn: StepKind,
    heal: &HealSpec,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<StepKind> {
    let position = decoder.position(heal.span);
    let step = |kind| Step {
        name: None,
        position,
        text: one_line(decoder.source.slice(heal.span)),
        explain: None,
        backends: Backends::All,
        by: None,
        kind,
    };
    let mut steps = vec![step(drawn)];
    if heal.all.as_ref().is_some_and(|all| all.value) {
        steps.push(step(StepKind::Do(Action::Heal, Ending::Accepted)));
    }
    let then = heal.then.iter().flat_map(|then| &then.items);
    steps.extend(then.filter_map(|spec| self::step(spec, selecting, decoder)));
    Some(StepKind::Serial(steps))
}

fn repeated(repeat: &RepeatSpec, selecting: &Selecting<'_>, decoder: &mut Decoder<'_>) -> StepKind {
    let times = repeat.times.as_ref().map_or(1, |times| times.value.0);
    if let Some(given) = repeat
        .times
        .as_ref()
        .filter(|_| !(1..=REPEAT_TIMES_MAX).contains(&times))
    {
        let message = format!("`times` must be 1 to {REPEAT_TIMES_MAX}");
        decoder.sink.error(Rule::BadNumber, given.span, message);
    }
    let steps = list(
        repeat.steps.as_deref().unwrap_or_default(),
        selecting,
        decoder,
    );
    StepKind::Repeat { times, steps }
}

impl Selecting<'_> {
    /// Checks that a group exists and returns its name; reports an error if not.
    pub(super) fn group(&self, name: &At<ObjectName>, decoder: &mut Decoder<'_>) -> Option<String> {
        let known = self.scope.groups.check(&name.value.0, name.span, decoder);
        known.then(|| name.value.0.clone())
    }
}

/// Resolves a resource to its group and name; reports an error if it does not exist.
pub(crate) fn resource(
    name: &At<ResourceName>,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<(String, String)> {
    let ResourceName { group, resource } = &name.value;
    let Some(group) = group else {
        let group = selecting.scope.group_of(resource, name.span, decoder)?;
        return Some((group, resource.clone()));
    };
    if !selecting.scope.groups.check(group, name.span, decoder) {
        return None;
    }
    let names = selecting.scope.resources.get(group)?;
    let known = names.check(resource, name.span, decoder);
    known.then(|| (group.clone(), resource.clone()))
}

/// Returns a step's text on one line for reports, without comments and truncated if long.
pub(crate) fn one_line(text: &str) -> String {
    let without_comments = text
        .lines()
        .map(|line| line.split(" #").next().unwrap_or_default());
    let words: Vec<&str> = without_comments.flat_map(str::split_whitespace).collect();
    let line = words.join(" ");
    if line.chars().count() <= TEXT_CHARACTERS_MAX {
        return line;
    }
    line.chars()
        .take(TEXT_CHARACTERS_MAX - 3)
        .chain("...".chars())
        .collect()
}
