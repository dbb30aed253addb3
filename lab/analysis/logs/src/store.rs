//! Stores the facts (recognised log rows) of all files in bounded memory, and the state of each
//! file.

use std::collections::BTreeSet;

use crate::background::Shapes;
use crate::names::Names;
use crate::recognition::Statement;
use crate::record::{Form, Record};
use crate::spelling::Written;
use crate::stamp::DateForm;
use crate::table::KeyCache;
use crate::{Fact, File, Kind, Name, Quote, Recurrence, Source, Time, wording};

/// The maximum number of facts. Beyond it, routine facts are dropped first, oldest first.
pub const FACTS_MAX: usize = 500_000;
/// The maximum total size of the interned names and values, in bytes.
const NAME_BYTES_MAX: usize = 16 << 20;
/// The memory overhead of one interned name, in bytes.
const NAME_OVERHEAD: usize = 64;
/// The maximum length of a value in bytes; longer ones are truncated.
const VALUE_MAX: usize = 160;
/// The maximum total size of the quoted rows, in bytes. Routine rows may use the first quarter.
const QUOTE_BYTES_MAX: usize = 48 << 20;
/// The tags of the cluster.log rows that come from the cluster service itself, never from a
/// resource host.
const SERVICE_TAGS: [&str; 7] = [
    "[CORE]", "[RGP]", "[NODE]", "[GUM]", "[RCM]", "[DM]", "[NM]",
];

/// The number of rows in [`File::worst`], and the number of a file's doubtful rows that are
/// examined for it.
const WORST_MAX: usize = 3;
const EXAMINED_MAX: u64 = 100_000;
/// The maximum number of resources whose next successful step is awaited.
const ERRING_MAX: usize = 64;

/// A fact whose time is not aligned yet, with the format of its row and its date.
#[derive(Debug)]
pub(crate) struct Unaligned {
    pub(crate) fact: Fact,
    pub(crate) form: Form,
    pub(crate) date: DateForm,
}

/// An input file, and what its rows have shown so far about its clock and the node that wrote it.
#[derive(Debug, Default)]
pub(crate) struct Input {
    pub(crate) file: File,
    /// Local time minus UTC on its machine, in minutes.
    pub(crate) utc_offset: Option<i32>,
    /// Whether the rows of its cluster log are in local time.
    pub(crate) is_local: Option<bool>,
    /// Whether the file's last unambiguous date had its day first.
    pub(crate) is_day_first: Option<bool>,
    /// The node number of the writer, from the last row that gave one.
    pub(crate) number: Option<Name>,
    /// Whether rows of several nodes were pasted into it.
    pub(crate) is_mixed: bool,
    /// The process and the time of the last row of the cluster service.
    service: Option<(u32, Time)>,
    /// The last time without a date, including the days added for each midnight that has passed.
    undated: Time,
    /// Whether the rows in [`File::worst`] speak of trouble.
    has_alarming_rows: bool,
}

impl Input {
    /// Counts a record of `rows` rows that is not understood.
    fn count_unknown(&mut self, record: &Record, rows: u64, is_error: bool) {
        let file = &mut self.file;
        file.rows += rows;
        file.not_understood += rows;
        file.other_text += if record.form == Form::Text { rows } else { 0 };
        file.errors_not_understood += u64::from(is_error);
        if record.is_information() || record.text.is_empty() {
            return;
        }
        file.doubtful += rows;
        if file.doubtful > EXAMINED_MAX + rows {
            return;
        }
        let is_alarming = is_error || wording::reports_failure(&record.text);
        if is_alarming && !std::mem::replace(&mut self.has_alarming_rows, true) {
            file.worst.clear();
        }
        if is_alarming == self.has_alarming_rows {
            file.worst.push((record.line, record.text.clone()));
            file.worst
                .drain(..file.worst.len().saturating_sub(WORST_MAX));
        }
    }
}

/// The facts and files that have been read so far.
#[derive(Debug, Default)]
pub(crate) struct Store {
    pub(crate) facts: Vec<Unaligned>,
    pub(crate) inputs: Vec<Input>,
    pub(crate) names: Names,
    pub(crate) notes: Vec<String>,
    pub(crate) build: Option<u32>,
    /// The number of facts that were recognised and not kept.
    pub(crate) dropped: usize,
    // The interned names and values.
    values: BTreeSet<Name>,
    value_bytes: usize,
    quote_bytes: usize,
    // Which texts may have a key phrase, so that the others are not searched.
    keys: KeyCache,
    /// The resources that have logged an error, and no successful step since.
    erring: Vec<Name>,
    pub(crate) shapes: Shapes,
    pub(crate) ignores_phrases: bool,
    // The last lines as they were written, from which names get their original spelling.
    pub(crate) written: Written,
}

impl Store {
    /// Begins a file, to which the following records belong.
    pub(crate) fn open(&mut self, name: &str) {
        let own = name.rsplit(['/', '\\']).next().unwrap_or(name);
        let length = own.to_ascii_lowercase().find("_cluster.log");
        let mut input = Input::default();
        input.file.name = name.to_owned();
        let node = length.map(|length| own[..length].trim());
        input.file.node = node.filter(|node| !node.is_empty()).map(str::to_owned);
        self.inputs.push(input);
        self.written = Written::default();
    }

    /// Returns the file that was opened last.
    pub(crate) fn input(&mut self) -> &mut Input {
        self.inputs.last_mut().expect("a file has been opened")
    }

    /// Returns the shared copy of a value as it was written; `None` once the size limit is reached.
    pub(crate) fn intern(&mut self, value: &str) -> Option<Name> {
        let value = self.written.of(value);
        let value = &value[..value.floor_char_boundary(VALUE_MAX)];
        if let Some(known) = self.values.get(value) {
            return Some(Name::clone(known));
        }
        self.value_bytes += value.len() + NAME_OVERHEAD;
        let new = (self.value_bytes <= NAME_BYTES_MAX).then(|| Name::from(value))?;
        self.values.insert(Name::clone(&new));
        Some(new)
    }

    /// Counts a record, and keeps the fact that it states. If it is not recognised, it counts as
    /// `rows` rows.
    pub(crate) fn add(&mut self, mut record: Record, rows: u64) {
        record.complete();
        self.follow_clock(&mut record);
        if record.stamp.is_none() && record.event.is_some() && !record.date.is_empty() {
            let date = &record.date[..record.date.floor_char_boundary(VALUE_MAX)];
            self.input()
                .file
                .unread_date
                .get_or_insert_with(|| (record.line, date.to_owned()));
        }
        if record.form == Form::ClusterLog {
            self.follow_writer(&record);
        }
        let dll_row = record.dll_row();
        if let Some((kind, resource)) = dll_row
            && !self.names.types.contains_key(resource)
        {
            let resource = self.intern(resource);
            let kind = self.intern(kind);
            self.names.learn_type(resource, kind);
        }
        let found =
            record.recognise(!self.ignores_phrases && self.keys.may_have_phrase(&record.text));
        if found
            .as_ref()
            .is_some_and(|it| it.kind != Kind::OtherError || it.entry.is_some())
        {
            self.input().file.rows += 1;
        } else {
            self.input().count_unknown(&record, rows, found.is_some());
        }
        let Some(found) = found else {
            if let Some((_, resource)) = dll_row {
                self.note_success(&record, resource);
            }
            return;
        };
        if found.source == Source::Lab {
            self.learn_from_lab(&found);
        }
        if found.kind != Kind::Routine {
            self.add_statement(&record, &found);
        }
    }

    /// Keeps the first row in which a resource's DLL reports a success after an error that was
    /// kept.
    fn note_success(&mut self, record: &Record, resource: &str) {
        if let Some(at) = self
            .erring
            .iter()
            .position(|it| **it == *self.written.of(resource))
            && wording::reports_success(&record.text)
        {
            let values = [Some(self.erring.remove(at)), None, None, None];
            let what = (Kind::StepSucceeded, Source::Unverified, None);
            self.keep(record, what, values, None);
        }
    }

    /// The log in a lab's report has no head and no tables. Its file is `cluster-NODE.log`, and its
    /// rows name the role of each resource.
    fn learn_from_lab(&mut self, found: &Statement<'_>) {
        let [resource, _, role, _] = found.values.map(|value| self.intern(value?));
        self.names.learn_fixed_role(resource, role);
        let file = &mut self.input().file;
        let name = file.name.rsplit(['/', '\\']).next().unwrap_or_default();
        let node = name
            .strip_prefix("cluster-")
            .and_then(|it| it.strip_suffix(".log"));
        if let Some(node) = node.filter(|_| file.node.is_none()) {
            (file.node, file.is_whole) = (Some(node.to_owned()), true);
        }
    }

    fn add_statement(&mut self, record: &Record, found: &Statement<'_>) {
        let is_error = found.kind.is_problem();
        let counted = is_error.then(|| {
            self.shapes
                .count(record, found.values[0], found.code.map(|it| it.value))
        });
        let (shape, is_needed) = counted.unzip();
        if found.kind.is_only_error() && is_needed == Some(false) {
            return;
        }
        let kept = found.values.map(|value| self.intern(value?));
        if kept.iter().flatten().count() < found.values.iter().flatten().count() {
            return self.dropped += 1;
        }
        if let (Kind::OtherError, Some(resource)) = (found.kind, &kept[0])
            && !self.erring.contains(resource)
        {
            self.erring.push(Name::clone(resource));
            self.erring
                .drain(..self.erring.len().saturating_sub(ERRING_MAX));
        }
        let quote = (is_error || self.quote_bytes < QUOTE_BYTES_MAX / 4).then(|| Quote {
            text: with_names(&record.text, found.values.into_iter().zip(&kept)),
            level: record.level.or(found.entry.map(|it| it.level)),
            provider: found.provider,
            event: found.entry,
            is_event_guessed: found.entry.is_some() && record.event.is_none(),
            is_in_good_start: false,
            code: found.code,
            shape,
        });
        let event = record.event.or(found.entry.map(|it| it.id));
        self.keep(record, (found.kind, found.source, event), kept, quote);
    }

    /// Records the file's date order. A time without a date is advanced by a day for each midnight
    /// that the file has passed.
    fn follow_clock(&mut self, record: &mut Record) {
        let (input, Some(stamp)) = (self.input(), &mut record.stamp) else {
            return;
        };
        match stamp.date {
            DateForm::DayFirst => input.is_day_first = Some(true),
            DateForm::MonthFirst => input.is_day_first = Some(false),
            DateForm::NoDate => {
                let days = (input.undated.0 - stamp.at.0 + crate::stamp::DAY / 2).max(0);
                stamp.at.0 += (days / crate::stamp::DAY).min(30) * crate::stamp::DAY;
                input.undated = stamp.at;
            }
            _ => {}
        }
        if record.form == Form::ClusterLog {
            input.file.last_row = input.file.last_row.max(Some(stamp.at));
        }
    }

    /// Notes which node writes the rows, and when its cluster service has become a new process.
    fn follow_writer(&mut self, record: &Record) {
        let number = writer_number(&record.text);
        if number.is_some() && number != self.input().number.as_deref() {
            let number = number.and_then(|number| self.intern(number));
            let input = self.input();
            input.is_mixed |= std::mem::replace(&mut input.number, number).is_some();
        }
        let is_of_service = SERVICE_TAGS.iter().any(|tag| record.text.starts_with(tag));
        let input = self.input();
        let (true, Some(process), Some(stamp)) = (is_of_service, record.process, record.stamp)
        else {
            return;
        };
        let before = input.service.replace((process, stamp.at));
        let is_one_node = input.file.node.is_some() && !input.is_mixed;
        if let Some((_, last)) = before.filter(|(old, last)| *old != process && *last <= stamp.at)
            && is_one_node
        {
            let silence = self.intern(&(stamp.at.0 - last.0).to_string());
            let what = (Kind::ServiceRestarted, Source::ProcessId, None);
            self.keep(record, what, [None, None, None, silence], None);
        }
    }

    fn keep(
        &mut self,
        record: &Record,
        (kind, source, event): (Kind, Source, Option<u16>),
        [subject, object, role, detail]: [Option<Name>; 4],
        quote: Option<Quote>,
    ) {
        if self.facts.len() >= FACTS_MAX || self.quote_bytes > QUOTE_BYTES_MAX {
            self.make_room();
        }
        let node = match &record.computer {
            Some(computer) => self.intern(computer),
            None if record.form == Form::ClusterLog => self.input().number.clone(),
            None => None,
        };
        let fact = Fact {
            kind,
            source,
            event,
            at: record.stamp.map(|stamp| stamp.at).unwrap_or_default(),
            resolution: record.stamp.map(|stamp| stamp.resolution),
            file: self.inputs.len() - 1,
            line: record.line,
            node,
            subject,
            object,
            role,
            detail,
            quote: quote.map(Box::new),
            recurrence: Recurrence::Rare,
        };
        self.quote_bytes += quote_bytes(&fact);
        self.facts.push(Unaligned {
            fact,
            form: record.form,
            date: record.stamp.map_or(DateForm::Plain, |stamp| stamp.date),
        });
    }

    /// Drops a quarter of the facts: those without trouble first, and the oldest first.
    fn make_room(&mut self) {
        let rank = |kept: &Unaligned| {
            (
                kept.fact.kind.is_trouble()
                    || kept.fact.kind.is_only_error() && kept.fact.subject.is_some(),
                kept.fact.at,
            )
        };
        let mut ranks = Vec::from_iter(self.facts.iter().map(rank));
        let count = self.facts.len() / 4;
        let (below, limit, _) = ranks.select_nth_unstable(count);
        let mut ties = below.iter().filter(|rank| *rank == limit).count();
        self.facts.retain(|kept| match rank(kept).cmp(limit) {
            std::cmp::Ordering::Equal if ties > 0 => {
                ties -= 1;
                false
            }
            order => order.is_ge(),
        });
        self.dropped += count;
        self.quote_bytes = self.facts.iter().map(|it| quote_bytes(&it.fact)).sum();
    }
}

/// Returns a text with each value as it was written, so that the names of facts are found in it.
fn with_names<'a>(
    text: &str,
    values: impl Iterator<Item = (Option<&'a str>, &'a Option<Name>)>,
) -> Box<str> {
    let mut text = text.to_owned();
    for (plain, written) in values.filter_map(|(plain, written)| plain.zip(written.as_deref())) {
        if !plain.starts_with(written) {
            text = text.replace(plain, written);
        }
    }
    text.into()
}

fn quote_bytes(fact: &Fact) -> usize {
    fact.quote
        .as_ref()
        .map_or(0, |it| it.text.len() + size_of::<Quote>())
}

/// Returns the number in a row such as `[QUORUM] Node 2: …`, which is that of its writer.
fn writer_number(text: &str) -> Option<&str> {
    let (_, rest) = text.strip_prefix('[')?.split_once(' ')?;
    let rest = rest.strip_prefix("Node ").or(rest.strip_prefix("node "))?;
    let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
    ((1..3).contains(&digits) && rest[digits..].starts_with(':')).then(|| &rest[..digits])
}
