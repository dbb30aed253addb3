//! Resource types in the cluster database, under `ResourceTypes\<name>`: the timing of every type,
//! and the types that administrators have registered.
//!
//! Facts: reference section 1.1. `DisplayName` and `Program` are our names for those values.

use std::time::Duration;

use base::{Defaults, Generation};
use middle::database::{Hive, Value};

use super::{DEADLOCK_TIMEOUT, Model, PENDING_TIMEOUT};
use crate::restype::{Hosted, ResourceKind};

const MAXIMUM_MONITORS: &str = "MaximumMonitors";
/// The name of a value that only registered types have.
const DLL_NAME: &str = "DllName";
pub(crate) const DISPLAY_NAME: &str = "DisplayName";

/// A type that an administrator has registered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Registration {
    /// The display name.
    pub display_name: String,
    /// The DllName that administrators see. If a resource host really loads the named DLL,
    /// `program` refers to that DLL too.
    pub dll: String,
    /// The command line of the plug-in that runs the type's resources; without a plug-in, the
    /// resources are simulated.
    pub program: Option<String>,
}

impl Registration {
    pub(super) fn read(hive: &Hive, name: &str) -> Option<Self> {
        let key = key(name);
        Some(Self {
            dll: hive.text(&key, DLL_NAME)?.to_owned(),
            display_name: hive.text(&key, DISPLAY_NAME).unwrap_or(name).to_owned(),
            program: hive.text(&key, Hosted::PROGRAM).map(str::to_owned),
        })
    }

    pub(crate) fn write(&self, hive: &mut Hive, name: &str) {
        let mut set = |value, text: &str| hive.set(&key(name), value, Value::Text(text.to_owned()));
        set(DLL_NAME, &self.dll);
        set(DISPLAY_NAME, &self.display_name);
        if let Some(program) = &self.program {
            set(Hosted::PROGRAM, program);
        }
    }
}

/// Timing of a resource type, under `ResourceTypes\<type>` (reference section 1.1). A resource
/// without timeouts of its own takes those of its type; we infer that from the way poll intervals
/// are inherited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TypeSettings {
    /// LooksAlivePollInterval.
    pub looks_alive_interval: Duration,
    /// IsAlivePollInterval.
    pub is_alive_interval: Duration,
    /// PendingTimeout.
    pub pending_timeout: Duration,
    /// DeadlockTimeout.
    pub deadlock_timeout: Duration,
    /// MaximumMonitors (2016 and later): how many of its resources may get a separate host after a
    /// hang. Unlimited unless set; the default is unsourced.
    pub maximum_monitors: u32,
}

impl TypeSettings {
    /// Returns the default timing of a type.
    #[must_use]
    pub fn of(defaults: &Defaults) -> Self {
        Self {
            looks_alive_interval: defaults.looks_alive_poll_interval,
            is_alive_interval: defaults.is_alive_poll_interval,
            pending_timeout: defaults.pending_timeout,
            deadlock_timeout: defaults.deadlock_timeout,
            maximum_monitors: u32::MAX,
        }
    }

    pub(super) fn read(hive: &Hive, name: &str, defaults: &Defaults) -> Self {
        let key = key(name);
        if hive.values(&key).next().is_none() {
            return Self::of(defaults);
        }
        // 0 is forbidden: polling can never be switched off.
        let span = |name, default| {
            hive.dword(&key, name)
                .filter(|millis| *millis > 0)
                .map_or(default, |millis| Duration::from_millis(millis.into()))
        };
        let of = Self::of(defaults);
        Self {
            looks_alive_interval: span("LooksAlivePollInterval", of.looks_alive_interval),
            is_alive_interval: span("IsAlivePollInterval", of.is_alive_interval),
            pending_timeout: span(PENDING_TIMEOUT, of.pending_timeout),
            deadlock_timeout: span(DEADLOCK_TIMEOUT, of.deadlock_timeout),
            maximum_monitors: hive.dword(&key, MAXIMUM_MONITORS).unwrap_or(u32::MAX),
        }
    }

    pub(super) fn write(&self, hive: &mut Hive, name: &str) {
        let key = key(name);
        let mut set = |name: &str, span: Duration| {
            let millis = u32::try_from(span.as_millis()).unwrap_or(u32::MAX);
            hive.set(&key, name, Value::Dword(millis));
        };
        set("LooksAlivePollInterval", self.looks_alive_interval);
        set("IsAlivePollInterval", self.is_alive_interval);
        set(PENDING_TIMEOUT, self.pending_timeout);
        set(DEADLOCK_TIMEOUT, self.deadlock_timeout);
        hive.set(&key, MAXIMUM_MONITORS, Value::Dword(self.maximum_monitors));
    }
}

impl Model {
    /// Returns the names of all types: the built-in ones, then the registered ones.
    pub fn type_names(&self) -> impl Iterator<Item = &str> {
        let built_in = ResourceKind::ALL.iter().map(|kind| kind.label());
        built_in.chain(self.registered.keys().map(String::as_str))
    }

    /// Returns the types that a cluster of this release lists: those of the release, any that is in
    /// use, and the registered ones.
    pub fn listed_types(&self, generation: Generation) -> impl Iterator<Item = &str> {
        let is_used = |kind| self.resources.values().any(|it| it.kind() == kind);
        let kinds = ResourceKind::ALL.iter();
        let listed = kinds.filter(move |it| it.is_listed_in(generation) || is_used(**it));
        let built_in = listed.map(|kind| kind.label());
        built_in.chain(self.registered.keys().map(String::as_str))
    }

    /// Returns the stored spelling of a type's name, ignoring case.
    #[must_use]
    pub fn type_named(&self, name: &str) -> Option<&str> {
        self.type_names().find(|it| it.eq_ignore_ascii_case(name))
    }

    pub(super) fn read_types(&mut self, hive: &Hive, defaults: &Defaults) {
        let names = hive.subkeys("ResourceTypes");
        let registered = |name: &str| Some((name.to_owned(), Registration::read(hive, name)?));
        self.registered = names.filter_map(registered).collect();
        let timing = |name: &str| (name.to_owned(), TypeSettings::read(hive, name, defaults));
        let timings = self.type_names().map(timing);
        let differing = timings.filter(|(_, it)| *it != TypeSettings::of(defaults));
        self.types = differing.collect();
    }
}

/// Returns the key of a type.
pub(crate) fn key(name: &str) -> String {
    format!("ResourceTypes\\{name}")
}
