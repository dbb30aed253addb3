//! Merges the items (single events) of a run's summary into lines. Items that report the same event
//! for several objects at about the same time form a group, which becomes one line.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::Timestamp;
use lab_plan::Plan;

use super::Line;
use super::forms::Form;
use super::items::{Item, Source};
use crate::story::subjects::{Subject, named};
use crate::story::waits::Ending;
use crate::story::{ECHO, Topic};

/// Faults within this time count as simultaneous and may share a line. Other faults stay on
/// separate lines, because their order and spacing may affect the outcome.
const SIMULTANEOUS: Duration = Duration::from_millis(250);
/// Virtual machines start and migrate one after another, so their events share a line if they are
/// at most this far apart.
const MACHINE_GAP: Duration = Duration::from_secs(60);
/// The fewest roles or resources that are merged into one line. If there are fewer, each keeps its
/// own sentence, which also gives the reason.
const ROLES_MIN: usize = 3;
/// The longest time from a node's detection as down to its removal, for both to share a line.
const REMOVAL_GAP: Duration = Duration::from_secs(30);

/// The data that the items of one line share.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    /// The words before and after the subjects.
    before: String,
    after: String,
    noun: &'static str,
    event: Option<u16>,
    is_open_wait: bool,
    /// The sides of a partition detect each other as down, and each gets a line.
    side: usize,
}

/// An item or a line, with its position among all items.
#[derive(Debug)]
struct Numbered<T> {
    number: usize,
    value: T,
}

/// Items with the same key.
#[derive(Debug, Default)]
struct Group {
    items: Vec<Numbered<Item>>,
    subjects: BTreeSet<Subject>,
    /// If the items report nodes as down: the Windows event id of these nodes' removal from the
    /// cluster.
    removal: Option<u16>,
}

impl Group {
    /// Returns whether an item is a detection by the other side of those in this group.
    fn opposes(&self, item: &Item, form: &Form) -> bool {
        let is_detector = |it: &Numbered<Item>| {
            let place = it.value.form.as_ref().and_then(|it| it.place);
            place.map(Subject::Node) == Some(form.subject)
        };
        form.place.is_some_and(|by| {
            item.at.since(self.last_at()) <= ECHO
                && (self.subjects.contains(&Subject::Node(by))
                    || self.items.iter().any(is_detector))
        })
    }

    fn last_at(&self) -> Timestamp {
        self.items.last().map_or(Timestamp::ZERO, |it| it.value.at)
    }
}

/// Collects items in the order of the log.
#[derive(Debug, Default)]
pub(super) struct Grouping {
    groups: Vec<Group>,
    /// The indexes of the groups that can still grow.
    open: BTreeMap<Key, usize>,
    /// For each node, the index of the last group that reports it as detected down.
    detections: BTreeMap<Subject, usize>,
    count: usize,
}

impl Grouping {
    pub(super) fn add(&mut self, item: Item, plan: &Plan) {
        if let Source::Removal(node) = item.source
            && let Some(place) = self.detections.get(&Subject::Node(node))
            && let Some(group) = self.groups.get_mut(*place)
            && item.at.since(group.last_at()) <= REMOVAL_GAP
        {
            group.removal = item.id;
            return;
        }
        let is_cause = matches!(item.sentence.topic, Topic::Fault | Topic::Repair);
        if is_cause {
            // Close the open groups, so that events after a fault are not merged with earlier ones.
            let groups = &self.groups;
            let is_recent = |it: &Group| item.at.since(it.last_at()) <= SIMULTANEOUS;
            let is_same = |it: &Group| {
                it.items
                    .iter()
                    .all(|it| it.value.sentence.topic == item.sentence.topic)
            };
            self.open.retain(|_, it| {
                groups
                    .get(*it)
                    .is_some_and(|it| is_recent(it) && is_same(it))
            });
        }
        let Some(place) = self.place_for(&item, plan) else {
            return;
        };
        self.count += 1;
        if let Some(group) = self.groups.get_mut(place) {
            if let Some(form) = &item.form {
                group.subjects.insert(form.subject);
                // Of the items about nodes, only "detected as down" has a `place` (the node that
                // detected it).
                if matches!(form.subject, Subject::Node(_)) && form.place.is_some() {
                    self.detections.insert(form.subject, place);
                }
            }
            group.items.push(Numbered {
                number: self.count,
                value: item,
            });
        }
    }

    /// Returns the index of an item's group, which may be new; `None` if the item is a repetition.
    fn place_for(&mut self, item: &Item, plan: &Plan) -> Option<usize> {
        let new = self.groups.len();
        if let Some(form) = &item.form {
            let mut key = Key {
                before: form.before.clone(),
                after: form.after.clone(),
                noun: form.subject.noun(plan),
                event: item.id,
                is_open_wait: matches!(item.source, Source::Wait(it) if it.ending == Ending::Open),
                side: 0,
            };
            let opposes = |place: &usize| self.groups[*place].opposes(item, form);
            while matches!(form.subject, Subject::Node(_))
                && self.open.get(&key).is_some_and(opposes)
            {
                key.side += 1;
            }
            let known = self.open.get(&key).copied();
            if let Some(group) = known.and_then(|it| self.groups.get(it)) {
                let gap = item.at.since(group.last_at());
                if !group.subjects.contains(&form.subject) {
                    if gap <= longest_gap(item, form, plan) {
                        return known;
                    }
                } else if gap < ECHO && !matches!(item.source, Source::Story | Source::Failure) {
                    return None;
                }
            }
            self.open.insert(key, new);
        }
        self.groups.push(Group::default());
        Some(new)
    }

    /// Returns the lines. A group's line is placed at the position of its last item.
    pub(super) fn lines(self, plan: &Plan) -> Vec<Line> {
        let mut lines: Vec<Numbered<Line>> = Vec::new();
        for group in &self.groups {
            let is_of_roles = |it: &Subject| !matches!(it, Subject::Node(_));
            let is_wait = |it: &Numbered<Item>| matches!(it.value.source, Source::Wait(_));
            let stays_apart = group.items.len() < ROLES_MIN
                && group.subjects.iter().any(is_of_roles)
                && !group.items.iter().any(is_wait);
            let size = if stays_apart { 1 } else { group.items.len() };
            let parts = group.items.chunks(size.max(1));
            lines.extend(parts.filter_map(|it| line(it, group.removal, plan)));
        }
        lines.sort_by_key(|it| it.number);
        lines.into_iter().map(|it| it.value).collect()
    }
}

/// Returns how long after the last item of a group another one may join it.
fn longest_gap(item: &Item, form: &Form, plan: &Plan) -> Duration {
    match item.sentence.topic {
        Topic::Fault | Topic::Repair => SIMULTANEOUS,
        _ if form.subject.is_machine(plan) => MACHINE_GAP,
        _ => ECHO,
    }
}

fn line(items: &[Numbered<Item>], removal: Option<u16>, plan: &Plan) -> Option<Numbered<Line>> {
    let first = &items.first()?.value;
    let Numbered {
        number,
        value: last,
    } = items.last()?;
    let all = || items.iter().map(|it| &it.value);
    let mut sentence = last.sentence.clone();
    let mut names = None;
    let lead = wait_lead(all());
    if let Some(form) = last
        .form
        .as_ref()
        .filter(|_| items.len() > 1 || lead.is_some())
    {
        let forms = || all().filter_map(|it| it.form.as_ref());
        let (subjects, list) = named(&sorted(forms().map(|it| it.subject)), plan);
        let places = sorted(forms().filter_map(|it| it.place.map(Subject::Node)));
        let lead = lead.unwrap_or_default();
        let places = named(&places, plan).0;
        let since = match last.at.since(first.at) > ECHO {
            true => format!(
                ", the first at {:.1} s",
                first.at.since(Timestamp::ZERO).as_secs_f64()
            ),
            false => String::new(),
        };
        sentence.say = format!(
            "{lead}{}{subjects}{}{places}{since}.",
            form.before, form.after
        );
        sentence
            .why
            .take_if(|why| all().any(|it| it.sentence.why.as_ref() != Some(why)));
        names = list;
    }
    let lost = sorted(all().flat_map(|it| it.lost.iter().copied()));
    if !lost.is_empty() {
        let (roles, list) = named(&lost, plan);
        let verb = if lost.len() == 1 { "goes" } else { "go" };
        sentence.say = format!("{} {roles} {verb} down.", sentence.say);
        names = list.or(names);
    }
    let line = Line {
        at: last.at.into(),
        sentence,
        ids: last.id.into_iter().chain(removal).collect(),
        names,
        is_decisive: removal.is_some() || all().any(|it| it.is_decisive),
        heard: last.heard,
        is_sentence: items.len() == 1 && matches!(last.source, Source::Story),
    };
    Some(Numbered {
        number: *number,
        value: line,
    })
}

fn sorted(subjects: impl Iterator<Item = Subject>) -> Vec<Subject> {
    subjects.collect::<BTreeSet<_>>().into_iter().collect()
}

/// Returns the words with which the line of these items begins, if they are waits.
fn wait_lead<'a>(items: impl Iterator<Item = &'a Item>) -> Option<String> {
    let waits = items.filter_map(|it| match it.source {
        Source::Wait(wait) => Some(wait),
        _ => None,
    });
    let waits: Vec<_> = waits.collect();
    let spans = || waits.iter().map(|it| it.span);
    let [least, most] =
        [spans().min()?, spans().max()?].map(|it| format!("{:.1}", it.as_secs_f64()));
    let span = match least == most {
        true => most,
        false => format!("{least} to {most}"),
    };
    Some(match waits.first()?.ending {
        Ending::Open => format!("Still waiting after {span} s for "),
        Ending::Expired | Ending::Early => format!("Waited {span} s for "),
    })
}
