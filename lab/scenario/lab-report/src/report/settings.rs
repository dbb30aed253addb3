//! The settings in which a run differed from a real cluster.

use std::collections::BTreeSet;

use lab_file::Position;
use lab_file::model::{Lab, SettingNote};
use serde::Serialize;

use super::{Step, StepType, Verdict};

/// The timers that were too short for Windows and the properties that had no effect, each listed
/// once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// The timers that were shorter than the Windows release allows.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub short_timers: Vec<Setting>,
    /// The properties that were set and had no effect.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub properties_without_effect: Vec<Setting>,
}

/// A short timer, or a property without effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Setting {
    /// The name of the property.
    pub property: String,
    /// The included file that first sets it; absent if the lab file itself does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Its line in that file.
    pub line: u32,
    /// The description for people.
    pub what: String,
}

impl Settings {
    /// Collects a lab's settings that applied from the start, or that one of `steps` has set.
    pub fn of(lab: &Lab, steps: &[Step]) -> Self {
        let has_run = |it: &&Step| it.step == StepType::Do && it.verdict != Verdict::NotApplicable;
        let places = steps.iter().filter(has_run);
        let places: BTreeSet<_> = places
            .map(|it| (it.file.as_deref(), it.line, it.column))
            .collect();
        let ran = |it: Position| places.contains(&(lab.included_at(it), it.line, it.column));
        let list = |notes: &BTreeSet<SettingNote>| {
            let mut seen = BTreeSet::new();
            let notes = notes.iter().filter(|it| it.step.is_none_or(ran));
            let notes = notes.filter(|it| seen.insert(it.what.clone()));
            let setting = |it: &SettingNote| Setting {
                property: it.property.clone(),
                file: lab.included_at(it.position).map(str::to_owned),
                line: it.position.line,
                what: it.what.clone(),
            };
            notes.map(setting).collect()
        };
        Self {
            short_timers: list(&lab.setting_notes.short_timers),
            properties_without_effect: list(&lab.setting_notes.without_effect),
        }
    }

    /// Returns why these settings make a run inconclusive, if they do.
    pub fn doubt(&self) -> Option<String> {
        let all = self.properties_without_effect.iter();
        let names: Vec<&str> = all.map(|it| it.property.as_str()).collect();
        (!names.is_empty()).then(|| {
            let names = names.join(", ");
            format!("the lab sets {names} without effect, so a real cluster may behave differently")
        })
    }

    /// Returns a line for each setting.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        let timers = self.short_timers.iter().map(|it| ("short timer", it));
        let others = self.properties_without_effect.iter();
        let all = timers.chain(others.map(|it| ("not emulated", it)));
        all.map(|(title, it)| match &it.file {
            Some(file) => format!("{title}: {} ({file} line {})", it.what, it.line),
            None => format!("{title}: {} (line {})", it.what, it.line),
        })
    }
}
