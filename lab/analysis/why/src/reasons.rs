//! Finds the reason for a failure as a support engineer does: goes back to the first error of the
//! failed object on its node, and looks for errors of the drivers and services below it.

use logs::{Fact, Kind, Level, Logs, Provider, Recurrence};

use crate::finding::{BurstFinding, Facts, span};
use crate::objects::{
    Category, backwards, family, forwards, is_online, may_share_node, mentions, resource,
};
use crate::resources::{is_device_error, is_witness, went_on_starting};
use crate::{Cause, Certainty, Class, Status};

/// How far back a reason is searched, in seconds. It exceeds the default PendingTimeout.
const BEFORE: i64 = 200;
/// The same for rows that name no object.
const JUST_BEFORE: i64 = 10;
/// Events have whole seconds, so a reason may seem to come this much after its failure.
const AFTER: i64 = 2;
/// The maximum number of further errors that are quoted.
const FURTHER_MAX: usize = 3;
/// The errors with which the cluster says no more than that a resource has failed.
pub(crate) const VAGUE_ERRORS: [u32; 3] = [1, 5018, 5038];

/// Returns how directly a row states a reason, the lowest best; `None` if it states none.
fn rank(fact: &Fact) -> Option<u8> {
    let quote = fact.quote.as_ref().filter(|_| fact.kind.is_problem())?;
    let is_verdict = ["[RCM]", "[RHS]", "[API]"]
        .iter()
        .any(|it| quote.text.starts_with(it))
        || matches!(family(fact), "resource" | "threshold" | "move")
        || matches!(fact.event, Some(1146 | 21107 | 21111))
        || fact.kind == Kind::HealthCheckFailed && fact.event.is_none();
    match quote.level {
        _ if fact.kind == Kind::Harmless => None,
        _ if is_verdict => quote
            .code
            .filter(|it| !VAGUE_ERRORS.contains(&it.value))
            .map(|_| 1),
        Some(Level::Warning | Level::Information) => Some(2),
        _ => Some(0),
    }
}

/// Returns the reason that a row states.
pub(crate) fn words(fact: &Fact) -> String {
    fact.quote
        .as_ref()
        .map_or_else(|| fact.words(), |it| it.reason())
}

/// Returns the rows that the node of `failure` logged before it and since its resource last came
/// online, the newest first. Chronic errors count only for a failure that is chronic too.
fn history<'a>(logs: &'a Logs, failure: &'a Fact) -> impl Iterator<Item = &'a Fact> {
    backwards(logs, failure.at.plus(-BEFORE), failure.at.plus(AFTER))
        .filter(|it| may_share_node(it, failure))
        .take_while(|it| !(is_online(it) && it.at < failure.at && it.subject == failure.subject))
        .filter(|it| {
            it.recurrence != Recurrence::Chronic || failure.recurrence == Recurrence::Chronic
        })
}

/// Returns whether a row is about the object of `failure`.
fn is_own(logs: &Logs, failure: &Fact, row: &Fact) -> bool {
    let is_close = row.at >= failure.at.plus(-JUST_BEFORE);
    match (resource(failure).or(failure.role.as_deref()), resource(row)) {
        (Some(name), Some(other)) if name.eq_ignore_ascii_case(other) => true,
        (Some(name), _) if mentions(row, name) => {
            failure.subject.is_none() || row.role.as_deref() != Some(name)
        }
        (Some(_), Some(_)) => false,
        (Some(name), None) if is_close && is_unknown(row) && name.len() > 2 => {
            row.quote.as_ref().is_some_and(|it| it.has_words(name))
                || is_of_same_kind(logs, failure, row)
        }
        _ if matches!(
            failure.kind,
            Kind::JoinFailed
                | Kind::JoinRefused
                | Kind::ServiceCrashed
                | Kind::ServiceHalted
                | Kind::ServiceTerminated
        ) =>
        {
            let is_of_service = row.provider() == Provider::Cluster
                && row.event.is_none()
                && !row.text().starts_with("[RES]")
                && !row.text().starts_with("[RHS]");
            is_close && is_of_service && rank(row) == Some(0)
        }
        _ => is_close && is_of_same_kind(logs, failure, row),
    }
}

/// Returns whether two rows are of one provider, and about the same category of resources.
fn is_of_same_kind(logs: &Logs, failure: &Fact, row: &Fact) -> bool {
    let category = Category::of(logs, failure);
    row.provider() == failure.provider()
        && category != Category::Other
        && category == Category::of(logs, row)
}

/// Returns whether a row is an event that the catalogue lacks.
fn is_unknown(fact: &Fact) -> bool {
    let is_event = fact.event.is_some() && fact.provider() != Provider::SqlServer;
    fact.kind == Kind::OtherError && is_event && fact.entry().is_none()
}

/// Returns why one of the `errors` before a `failure` is not its cause; `None` if it may be.
fn acquittal(logs: &Logs, failure: &Fact, errors: &[&Fact], error: &Fact) -> Option<&'static str> {
    if went_on_starting(logs, error, failure) {
        return Some("Not the cause, since SQL Server went on starting after it");
    }
    let quote = error
        .quote
        .as_ref()
        .filter(|_| error.kind.is_only_error())?;
    if quote.is_in_good_start {
        return Some("Not the cause, since it also occurs when the resource starts well");
    }
    let is_followed = |row: &Fact, seconds: i64| {
        let mut later = errors
            .iter()
            .filter(|it| it.kind.is_only_error() && it.text() != error.text());
        later.any(|it| std::ptr::from_ref(*it) > row && it.at >= row.at.plus(seconds))
    };
    // A step that succeeds right before the failure, with no error after it, is the clean-up.
    let has_succeeded = forwards(logs, error.at, failure.at)
        .of(&[Kind::StepSucceeded])
        .filter(|it| it.subject == error.subject && std::ptr::from_ref(*it) > error)
        .any(|it| is_followed(it, 0) || failure.at >= it.at.plus(1));
    // What follows from an error follows at once.
    let is_passed = quote.level == Some(Level::Warning) && is_followed(error, 1);
    (error.event.is_none() && (has_succeeded || is_passed))
        .then_some("Not the cause, since the resource went on after it")
}

/// Returns the number of the disk that an event names.
fn device(fact: &Fact) -> Option<&str> {
    let labels: &[&str] = match fact.provider() {
        Provider::Disk => &["device: ", "Harddisk", "Disk "],
        _ => &["device: ", "Device Number: "],
    };
    let (_, rest) = labels.iter().find_map(|it| fact.text().split_once(it))?;
    // 4294967295 stands for a disk that is gone.
    rest.split(|it: char| !it.is_ascii_digit())
        .next()
        .filter(|it| (1..5).contains(&it.len()))
}

/// Returns whether a row says that a node has lost its connection to a shared volume's owner.
pub(crate) fn has_lost_owner(fact: &Fact) -> bool {
    family(fact) == "volume"
        && fact
            .code()
            .and_then(Status::of)
            .is_some_and(Status::is_of_network)
}

/// Returns whether a row is an error of something that the object of `failure` depends on.
pub(crate) fn is_below(logs: &Logs, failure: &Fact, row: &Fact) -> bool {
    let has = |category| Category::of(logs, failure) == category;

    match family(row) {
        "storage" | "file-system" => {
            (has(Category::Disk) && !has_lost_owner(failure) || is_device_error(failure))
                && device(failure).zip(device(row)).is_none_or(|(a, b)| a == b)
        }
        "adapter" => has(Category::Address) || has_lost_owner(failure),
        _ if row.provider() == Provider::ApplicationError => resource(row).is_some_and(|program| {
            let program = program.trim_end_matches(".exe");
            resource(failure).is_some_and(|it| it.eq_ignore_ascii_case(program))
                || program == "sqlservr" && has(Category::SqlServer)
                || program == "rhs" && family(failure) == "host"
        }),
        // Any client can cause numbered errors, so only those of the catalogue count.
        _ => {
            row.provider() == Provider::SqlServer
                && row.kind.is_only_error()
                && row.event.is_some() == row.entry().is_some()
                && has(Category::SqlServer)
        }
    }
}

/// Returns what to do about a resource's first error, by the type of the resource.
fn next_step(logs: &Logs, error: &Fact) -> String {
    let family = match Category::of(logs, error) {
        _ if is_witness(logs, error) => "witness",
        _ if error.entry().is_some() || error.object.is_some() => "",
        Category::Disk => "disk",
        Category::Address => "address",
        Category::Name => "account",
        Category::Guest => "guest",
        Category::SqlServer => "sql",
        Category::Other => "application",
    };
    let check = logs::checks_for(family).map(|it| format!(" For more, check {it}."));
    format!(
        "Correct what that error names.{}",
        check.unwrap_or_default()
    )
}

impl<'a> BurstFinding<'a> {
    /// Adds the first error of the failed object, and the evidence from below.
    pub(crate) fn with_reason(mut self, logs: &'a Logs) -> Self {
        let failure = self.facts[0];
        let own = self
            .facts
            .iter()
            .copied()
            .take(64)
            .filter(|it| self.class != Class::ServiceEnded || it.kind == failure.kind);
        let mut errors = Vec::from_iter(
            history(logs, failure)
                .filter(|it| is_own(logs, failure, it))
                .chain(own)
                .filter(|it| rank(it).is_some()),
        );
        // Hyper-V logs a failure several times, and its reason with a code. Addresses are in the
        // order of `logs.facts`.
        let is_vague = |it: &Fact| it.provider() == Provider::HyperV && it.code().is_none();
        errors.sort_by_key(|it| (rank(it), is_vague(it), std::ptr::from_ref(*it)));
        errors.dedup_by_key(|it| std::ptr::from_ref(*it));
        let verdicts = errors
            .iter()
            .take(64)
            .map(|it| (*it, acquittal(logs, failure, &errors, it)));
        let acquitted = Vec::from_iter(verdicts.filter_map(|(it, why)| Some((it, why?))));
        errors.retain(|it| {
            acquitted
                .iter()
                .all(|(other, _)| !std::ptr::eq(*it, *other))
        });
        let mut below = Vec::from_iter(
            history(logs, failure).filter(|it| is_below(logs, failure, it) && !errors.contains(it)),
        );
        below.retain(|it| !went_on_starting(logs, it, failure));
        below.reverse();
        let first = errors.first().or(below.first()).copied();
        self.quote_errors(logs, first, &errors);
        for (error, why) in acquitted.iter().take(FURTHER_MAX) {
            self.quote_further([error].into_iter(), |_| (*why).to_owned());
        }
        self.quote_further(below.iter(), |it| match failure.at.since(it.at) {
            seconds if seconds >= 1.0 => format!("On that node, {} before", span(seconds)),
            _ => "On that node".to_owned(),
        });
        self.blame_storage(logs, &errors, &below);
        for fact in errors
            .iter()
            .take(8)
            .find(|it| it.entry().is_some())
            .into_iter()
            .chain(below.first())
        {
            self.advise(fact);
        }
        if let Some(driver) = below.iter().find(|it| family(it) == "storage") {
            // The reader need not look for events that are quoted here.
            self.checks
                .retain(|it| it != crate::resources::storage::PATHS);
            self.put_advice_first(driver);
        }
        let acquitted = acquitted.into_iter().map(|(fact, _)| fact);
        self.evidence
            .extend(errors.into_iter().chain(below).chain(acquitted));
        self
    }

    /// States the `first` error as the reason unless a rule has named the cause, and quotes others.
    fn quote_errors(&mut self, logs: &Logs, first: Option<&'a Fact>, errors: &[&'a Fact]) {
        let label = |_: &Fact| "Further error".to_owned();
        if !matches!(self.cause, Cause::Unknown | Cause::OnlineFailed) && self.class != Class::Join
        {
            let severe = errors
                .iter()
                .filter(|it| it.kind.is_only_error() && rank(it) == Some(0));
            return self.quote_further(severe, label);
        }
        self.state_reason(first);
        if let Some(first) = first
            && matches!(self.class, Class::Online | Class::Resource | Class::Failure)
        {
            self.checks = vec![next_step(logs, first)];
        }
        let is_new = |it: &&&Fact| it.event.is_none() || it.event != errors[0].event;
        self.quote_further(errors.iter().skip(1).filter(is_new), label);
    }

    fn state_reason(&mut self, first: Option<&'a Fact>) {
        let Some(first) = first else {
            if self.cause == Cause::Unknown {
                self.summary = format!(
                    "{}; the rows do not show why.",
                    self.summary.trim_end_matches('.')
                );
            }
            return;
        };
        self.reason = Some(first);
        let is_stated = first.event.is_some()
            && first
                .object
                .as_deref()
                .is_some_and(|it| self.summary.contains(it))
            && first.code().is_none();
        if !is_stated {
            let label = if is_unknown(first) {
                "Possible reason"
            } else {
                "First error"
            };
            self.summary += &format!(" {label}: {}.", words(first));
        }
    }

    /// Adds the first few rows that say something new to the details, each after its label.
    pub(crate) fn quote_further<'r>(
        &mut self,
        rows: impl Iterator<Item = &'r &'r Fact>,
        label: impl Fn(&Fact) -> String,
    ) {
        let limit = self.details.len() + FURTHER_MAX;
        for row in rows.take(32) {
            let words = words(row);
            if self.details.len() < limit
                && !self
                    .details
                    .iter()
                    .chain([&self.summary])
                    .any(|it| it.contains(&words))
            {
                self.details.push(format!("{}: {words}.", label(row)));
            }
        }
    }

    /// Puts the catalogue's advice for an event first, unless a rule has advice for its cause.
    pub(crate) fn advise(&mut self, fact: &Fact) {
        let is_open = matches!(self.cause, Cause::Unknown | Cause::OnlineFailed)
            && family(fact) != "resource"
            && self.class != Class::Move;
        if is_open {
            self.put_advice_first(fact);
        }
    }

    fn put_advice_first(&mut self, fact: &Fact) {
        if let Some((_, check)) = fact.entry().and_then(|it| it.advice()) {
            let check = format!("Check {check}.");
            self.checks.retain(|it| *it != check);
            self.checks.insert(0, check);
        }
    }

    /// Names the cause of a failed disk. Proof takes the errors of both the disk and a driver,
    /// because drivers seldom say which disk they mean.
    fn blame_storage(&mut self, logs: &Logs, errors: &[&'a Fact], below: &[&'a Fact]) {
        let is_open = matches!(self.cause, Cause::Unknown | Cause::DiskReservation)
            && Category::of(logs, self.facts[0]) == Category::Disk;
        let has_driver_error = below
            .iter()
            .any(|it| family(it) == "storage" && it.kind.is_trouble());
        let has_own_error = errors.iter().any(|it| is_device_error(it));
        if is_open && (has_driver_error || has_own_error) {
            if self.cause == Cause::DiskReservation {
                self.summary = format!(
                    "{} failed, because its node could not reach the storage.",
                    self.facts[0].subject.as_deref().unwrap_or("A disk")
                );
                self.checks.truncate(1);
                self.state_reason(below.first().or(errors.first()).copied());
            }
            self.cause = Cause::StorageLost;
            self.certainty = if has_driver_error && has_own_error {
                Certainty::Proven
            } else {
                Certainty::Likely
            };
            self.others.clear();
        }
    }
}
