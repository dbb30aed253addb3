//! Compares the times of a record with those of an earlier one.

use std::collections::BTreeMap;

use conformance::is_slower;
use serde_json::Value;

use super::{Record, VERSION};

/// The longest time of each role and client in each step. Steps are known by their text, so that
/// lines may be added to a plan.
#[derive(Debug)]
pub struct Times(BTreeMap<String, f64>);

impl Times {
    /// Reads a record in JSON or HTML.
    ///
    /// # Errors
    /// The text is no record of a version that this program knows.
    pub fn read(text: &str) -> Result<Self, String> {
        let record: Value = serde_json::from_str(&report_html::data_of(text)).unwrap_or_default();
        match record["failover_record"].as_u64() {
            Some(version) if version <= VERSION.into() => Ok(Self::of(&record["steps"])),
            Some(_) => Err("it is from a newer looksalive".to_owned()),
            None => Err("it is no report of `looksalive run` on a real cluster".to_owned()),
        }
    }

    fn of(steps: &Value) -> Self {
        let mut times = BTreeMap::<String, f64>::new();
        for step in steps.as_array().into_iter().flatten() {
            let roles = step["roles"].as_array().into_iter().flatten().map(|it| {
                (
                    format!(
                        "{} is online after",
                        it["role"].as_str().unwrap_or_default()
                    ),
                    &it["online_s"],
                )
            });
            let clients = step["outages_s"]
                .as_object()
                .into_iter()
                .flatten()
                .map(|(name, it)| (format!("client {name} has no answer for"), it));
            for (what, seconds) in roles
                .chain(clients)
                .filter_map(|(what, seconds)| Some((what, seconds.as_f64()?)))
            {
                let known = times
                    .entry(format!(
                        "{}: {what}",
                        step["text"].as_str().unwrap_or_default()
                    ))
                    .or_default();
                *known = known.max(seconds);
            }
        }
        Self(times)
    }

    fn slower_than(&self, earlier: &Self) -> Vec<String> {
        let pairs = Vec::from_iter(
            self.0
                .iter()
                .filter_map(|(what, now)| Some((what, now, earlier.0.get(what)?))),
        );
        let slower = pairs
            .iter()
            .filter(|(_, now, was)| is_slower(**now, **was, 0.0));
        let mut lines = Vec::from_iter(
            slower.map(|(what, now, was)| format!("{what} {now:.1} s, before {was:.1} s")),
        );
        lines.push(format!(
            "{} of the {} times that both reports have",
            lines.len(),
            pairs.len()
        ));
        lines
    }
}

impl Record {
    /// Fills [`Self::slower`].
    pub fn compare(&mut self, earlier: &Times) {
        self.slower = Times::of(&serde_json::json!(self.steps)).slower_than(earlier);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_time_that_has_grown_beyond_the_error_is_slower() {
        let record = |a: f64, b: f64, c: f64| {
            let roles = json!([{ "role": "a&b", "online_s": a }]);
            let step = json!({ "text": "move", "roles": roles, "outages_s": { "b": b, "c": c } });
            json!({ "failover_record": 1, "steps": [step] }).to_string()
        };
        let page = format!(
            "<pre hidden id=times>{}</pre>",
            report_html::Text(&record(5.0, 1.0, 100.0))
        );
        let now = Times::read(&record(9.0, 2.5, 110.0)).unwrap();
        assert_eq!(
            now.slower_than(&Times::read(&page).unwrap()),
            [
                "move: a&b is online after 9.0 s, before 5.0 s",
                "1 of the 3 times that both reports have"
            ]
        );
        assert!(Times::read("{}").is_err());
    }
}
