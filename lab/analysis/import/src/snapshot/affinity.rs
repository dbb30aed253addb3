//! Imports affinity rules. Labs have none, but a rule that keeps roles on different nodes is
//! equivalent to an enforced anti-affinity class.

use admin::Value;

use super::Builder;
use crate::inventory::only;
use crate::kind::Kind;
use crate::record::{Problem, Record};

/// The prefix of the name of an anti-affinity class that stands for a rule.
pub const RULE: &str = "rule ";

pub(crate) const CLASSES: &str = "AntiAffinityClassNames";
pub(crate) const ENFORCED: &str = "ClusterEnforcedAntiaffinity";

impl Builder<'_> {
    pub(super) fn add_affinity_rules(&mut self) -> Result<(), Problem> {
        let is = |rule: &Record, name, values: [&str; 2]| {
            rule.get(name)
                .is_some_and(|it| values.iter().any(|one| one.eq_ignore_ascii_case(it)))
        };
        let mut classes = self
            .snapshot
            .groups
            .iter()
            .filter_map(|it| it.properties.get(CLASSES));
        // Rules become enforced classes only if no unenforced class exists, because enforcement
        // would apply to that class too.
        let can_enforce = self.snapshot.cluster.properties.get(ENFORCED) == Some(&Value::Number(1))
            || classes.all(|it| it.to_string().is_empty());
        for rule in self.inventory.all(Kind::AffinityRule) {
            // The numbers are those of CLUS_AFFINITY_RULE_TYPE in clusapi.h.
            let joins = is(rule, "RuleType", ["SameFaultDomain", "1"])
                || is(rule, "RuleType", ["SameNode", "2"]);
            let parts = is(rule, "RuleType", ["DifferentNode", "4"]);
            let groups = rule.list("Groups").unwrap_or_default();
            match () {
                () if is(rule, "Enabled", ["0", "False"]) => {}
                () if joins || is(rule, "SoftAntiAffinity", ["1", "True"]) => {
                    self.notes
                        .omit("affinity rules that only choose among nodes", rule.name());
                }
                () if parts && can_enforce && groups.len() > 1 => self.keep_apart(rule, &groups)?,
                () => self.notes.doubt(
                    "affinity rules can keep a role offline, and labs lack these",
                    rule.name(),
                ),
            }
        }
        Ok(())
    }

    fn keep_apart(&mut self, rule: &Record, groups: &[String]) -> Result<(), Problem> {
        let class = format!("{RULE}{}", rule.name().replace([',', '$'], " "));
        for name in groups {
            let Some(at) = only(&self.groups.find(name), "group", name, &rule.place)? else {
                self.note_unlisted(name);
                continue;
            };
            let properties = &mut self.snapshot.groups[at].properties;
            let mut classes = match properties.remove(CLASSES) {
                Some(Value::Texts(classes)) => classes,
                other => Vec::from_iter(other.map(|it| it.to_string())),
            };
            classes.push(class.clone());
            properties.insert(CLASSES.to_owned(), Value::Texts(classes));
        }
        self.snapshot
            .cluster
            .properties
            .insert(ENFORCED.to_owned(), Value::Number(1));
        Ok(())
    }
}
