//! Recognises the fact that a record (a log line or event) states: by a key phrase, by its event
//! number, or as an error of the object that it names.

use crate::pattern::{Values, slot};
use crate::record::{Form, Record};
use crate::table::{self, Rule};
use crate::wording::{self, DllRow};
use crate::{Code, Event, Kind, Level, Provider, Source, quoted};

/// Names of operations that event 1207 prints in English, whatever the language of Windows.
const OPERATIONS: [&str; 2] = ["Password change", "Resource post online"];

/// The names of the cluster service, in several languages.
const CLUSTER_SERVICE: [&str; 7] = [
    "Cluster Service",
    "ClusSvc",
    "clussvc.exe",
    "Clusterdienst",
    "Service de cluster",
    "Servicio de clúster",
    "クラスター サービス",
];

/// What a record states.
pub(crate) struct Statement<'r> {
    pub(crate) kind: Kind,
    pub(crate) source: Source,
    /// The program that has logged it, by the record or else by its wording.
    pub(crate) provider: Provider,
    pub(crate) entry: Option<&'static Event>,
    // The subject, the object, the role and the detail, in that order.
    pub(crate) values: Values<'r>,
    pub(crate) code: Option<Code>,
}

impl Record {
    /// Returns what the record states; `None` if it is unknown and no error.
    pub(crate) fn recognise(&self, uses_phrases: bool) -> Option<Statement<'_>> {
        let mut found = match uses_phrases.then(|| self.by_phrase()).flatten() {
            Some(found) => self.of_rule(found),
            None => self.without_phrase()?,
        };
        if !found.kind.is_problem() {
            return Some(found);
        }
        let has_status = matches!(
            found.kind,
            Kind::OnlineFailed | Kind::WitnessFailed | Kind::JoinRefused | Kind::ReservationRefused
        );
        let status = found.values[3].filter(|_| has_status);
        self.find_objects(&mut found);
        found.kind = self.refined_kind(&found);
        // Event 7024 has a number that only its service knows.
        let has_own_numbers = found.provider == Provider::SqlServer
            || self.event == Some(7024) && found.kind != Kind::ServiceCrashed;
        let is_message = !has_own_numbers && self.form != Form::ClusterLog;
        found.code = Code::find(&self.text, has_own_numbers)
            .or_else(|| self.code_in_values())
            .or_else(|| is_message.then(|| quoted::code(&self.text, found.entry))?)
            .or_else(|| Code::parse(status?));
        Some(found)
    }

    fn of_rule<'r>(&self, (rule, values): (&'static Rule, Values<'r>)) -> Statement<'r> {
        let by_rule = || rule.event.and_then(|(of, id)| Event::find(of, id));
        let entry = self.entry().or_else(by_rule);
        let named = Some(self.provider).filter(|it| *it != Provider::Unnamed);
        let provider = entry.map(|it| it.provider).or(named).or(rule.provider);
        Statement {
            kind: rule.kind,
            source: rule.source,
            provider: provider.unwrap_or_default(),
            entry,
            values: std::array::from_fn(|it| values[it].or(rule.fixed[it])),
            code: None,
        }
    }

    /// Recognises the record by its number, or else as an error.
    fn without_phrase(&self) -> Option<Statement<'_>> {
        let entry = self.entry();
        let mut found = match (self.by_number(), entry) {
            (Some(found), _) => self.of_rule(found),
            (None, None) if !self.is_error() => return None,
            (None, _) => Statement {
                kind: entry.map_or(Kind::OtherError, |it| it.kind),
                source: entry.map_or(Source::Unverified, |_| Source::EventList),
                provider: self.provider,
                entry,
                values: Values::default(),
                code: None,
            },
        };
        // Another provider may have the same number, and the words do not confirm this one.
        if self.is_provider_guessed && !self.text.contains("luster") {
            found.source = Source::Unverified;
        }
        Some(found)
    }

    /// Returns the code among an event's values, which its message may lack or label in another
    /// language.
    fn code_in_values(&self) -> Option<Code> {
        self.entry()?
            .values
            .iter()
            .zip(&self.values)
            .find_map(|(name, value)| match *name {
                "code" | "error" => Code::parse(value).filter(|it| it.value != 0),
                "bugcheck" => Code::parse_stop(value.split(' ').next()?),
                "reason" if self.event != Some(7024) => Code::parse(value.strip_prefix("%%")?),
                _ => None,
            })
    }

    /// Fills in the resource and the role that no phrase has captured.
    fn find_objects<'r>(&'r self, found: &mut Statement<'r>) {
        if found.kind.is_about_node() {
            return;
        }
        let names = found.entry.map_or(&[][..], |it| &it.values);
        let place = |wanted: &[&str]| names.iter().position(|it| wanted.contains(it));
        let given = self.given_values();
        let value = |place: Option<usize>| given.get(place?).copied().filter(|it| !it.is_empty());
        let own = place(&["resource", "volume", "service", "program"]);
        let role = place(&["role"]);
        let by_words = || match found.provider {
            Provider::Other => None,
            Provider::ServiceControl => wording::service(&self.text),
            Provider::HyperV => wording::quoted_after(&self.text, &[""])
                .filter(|it| Some(*it) != wording::quoted_after(&self.text, &["host", "node"]))
                .or(value(Some(0))),
            _ if let Some(row) = DllRow::parse(&self.text) => row.name,
            Provider::SqlServer if found.kind == Kind::OnlineFailed => None,
            Provider::SqlServer if own.is_none() => {
                wording::quoted_after(&self.text, &["database"])
            }
            _ if own.is_some() || found.kind == Kind::OtherError => wording::resource(&self.text),
            _ => None,
        };
        // A noun before a name says more than its position, but less than a value of the event.
        let subject = match self.values.is_empty() {
            true => found.values[0].or_else(by_words).or(value(own)),
            false => found.values[0].or(value(own)).or_else(by_words),
        };
        found.values[0] = subject;
        let named_role = &mut found.values[2];
        if role.is_some() || self.text.contains("[hadrag]") {
            *named_role = named_role
                .or(value(role))
                .or_else(|| wording::quoted_after(&self.text, wording::ROLE));
        }
    }

    /// Returns the kind of a row whose number or phrase stands for several facts.
    fn refined_kind(&self, found: &Statement<'_>) -> Kind {
        let has = |part| self.text.contains(part);
        let is_cluster_service = found.values[0].is_some_and(|name| {
            CLUSTER_SERVICE
                .iter()
                .any(|it| it.eq_ignore_ascii_case(name))
        });
        match found.provider {
            _ if found.kind == Kind::OtherError && wording::is_harmless(&self.text) => {
                Kind::Harmless
            }
            Provider::ServiceControl | Provider::ApplicationError if is_cluster_service => {
                Kind::ServiceCrashed
            }
            Provider::FileSystem | Provider::HyperV
                if self.level == Some(Level::Information) || has("is healthy") =>
            {
                Kind::Routine
            }
            Provider::HyperV if self.level != Some(Level::Warning) && has("igration") => {
                Kind::MoveFailed
            }
            Provider::HyperV if has("has been paused") => Kind::HealthCheckFailed,
            Provider::HyperV if has("failed to start") => Kind::OnlineFailed,
            _ => found.kind,
        }
    }

    /// Returns the type and the name in a row of a resource DLL.
    pub(crate) fn dll_row(&self) -> Option<(&str, &str)> {
        let row = DllRow::parse(&self.text).filter(|_| self.form == Form::ClusterLog)?;
        Some((row.resource_type, row.name?))
    }

    /// Recognises the record by a key phrase. For a known event number only that event's phrases
    /// count, because an event's message may quote the phrases of other events in its advice.
    fn by_phrase(&self) -> Option<(&'static Rule, Values<'_>)> {
        let is_listed = self.rules_of_number().next().is_some();
        if self.provider == Provider::Other {
            return None;
        }
        table::find(&self.text, |rule| match (self.event, rule.event) {
            (None, _) => true,
            (Some(id), Some((provider, number))) => {
                id == number && (provider == self.provider || self.entry().is_none())
            }
            (Some(_), None) => {
                !is_listed
                    && self.provider != Provider::Cluster
                    && self.entry().is_none_or(|it| it.kind == Kind::Defect)
            }
        })
    }

    fn rules_of_number(&self) -> impl Iterator<Item = &'static Rule> {
        let rules = self.event.map_or(&[][..], |_| table::EVENTS).iter();
        let own = self.event.map(|id| (self.provider, id));
        rules.filter(move |rule| rule.event == own)
    }

    /// Returns the values of an event: those that its form has, or else its quoted names.
    fn given_values(&self) -> Vec<&str> {
        match self.entry().filter(|_| self.values.is_empty()) {
            Some(entry) => quoted::values(&self.text, entry),
            None => Vec::from_iter(self.values.iter().map(String::as_str)),
        }
    }

    /// Recognises an event whose message is missing, cut or translated.
    fn by_number(&self) -> Option<(&'static Rule, Values<'_>)> {
        let mut rules = self.rules_of_number();
        let (rule, letters) = rules.find_map(|rule| Some((rule, rule.values?)))?;
        let mut values = Values::default();
        for (letter, value) in letters.chars().zip(self.given_values()) {
            if let Some(slot) = slot(letter) {
                values[slot] = Some(value).filter(|value| !value.is_empty());
            }
        }
        let operation = OPERATIONS.into_iter().find(|it| self.text.contains(it));
        values[3] = values[3].or(operation);
        Some((rule, values))
    }
}
