//! Imports affinity rules. Labs have none, but a rule that keeps roles on different nodes is
//! equivalent to an enforced anti-affinity class. A failover test has to keep every rule.

use admin_api::Value;

use super::Builder;
use crate::inventory::only;
use crate::kind::Kind;
use crate::notes::NoteKind;
use crate::record::{Problem, Record};

/// The prefix of the name of an anti-affinity class that stands for a rule.
pub const RULE: &str = "rule ";

const LACKING: &str = "affinity rules can keep a role offline, and labs lack these";

pub(crate) const CLASSES: &str = "AntiAffinityClassNames";
pub(crate) const ENFORCED: &str = "ClusterEnforcedAntiaffinity";

/// The placement that an affinity rule demands of its groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Demand {
    SameSite,
    SameNode,
    DifferentSite,
    DifferentNode,
}

/// An affinity rule that is enabled.
#[derive(Clone, Debug)]
pub(crate) struct AffinityRule {
    pub(crate) name: String,
    /// `None` if its type is not listed, or not known.
    pub(crate) demand: Option<Demand>,
    /// The real names of its groups.
    pub(crate) groups: Vec<String>,
    /// Whether it keeps its groups apart at any price, and the lab does not.
    pub(crate) is_lacking: bool,
}

fn is(rule: &Record, property: &str, values: [&str; 2]) -> bool {
    rule.get(property)
        .is_some_and(|it| values.iter().any(|one| one.eq_ignore_ascii_case(it)))
}

fn demand(rule: &Record) -> Option<Demand> {
    // The numbers are those of CLUS_AFFINITY_RULE_TYPE in clusapi.h.
    let types = [
        (["SameFaultDomain", "1"], Demand::SameSite),
        (["SameNode", "2"], Demand::SameNode),
        (["DifferentFaultDomain", "3"], Demand::DifferentSite),
        (["DifferentNode", "4"], Demand::DifferentNode),
    ];
    let found = types
        .into_iter()
        .find(|(spellings, _)| is(rule, "RuleType", *spellings));
    found.map(|(_, demand)| demand)
}

impl Builder<'_> {
    /// Adds the rules that a lab can have, and returns all that are enabled.
    pub(super) fn add_affinity_rules(&mut self) -> Result<Vec<AffinityRule>, Problem> {
        let mut classes = self
            .snapshot
            .groups
            .iter()
            .filter_map(|it| it.properties.get(CLASSES));
        // Rules become enforced classes only if no unenforced class exists, because enforcement
        // would apply to that class too.
        let can_enforce = self.snapshot.cluster.properties.get(ENFORCED) == Some(&Value::Number(1))
            || classes.all(|it| it.to_string().is_empty());
        let listed = self.inventory.all(Kind::AffinityRule);
        let mut rules = Vec::new();
        for rule in listed
            .iter()
            .filter(|it| !is(it, "Enabled", ["0", "False"]))
        {
            let demand = demand(rule);
            let groups = rule.list("Groups").unwrap_or_default();
            let joins = matches!(demand, Some(Demand::SameSite | Demand::SameNode));
            let parts = demand == Some(Demand::DifferentNode);
            let is_known = demand.is_some()
                && rule.has("Groups")
                && rule.list("Groups").is_ok()
                && groups.iter().all(|it| self.groups.find(it).len() == 1);
            let mut is_lacking = false;
            match () {
                () if joins || is(rule, "SoftAntiAffinity", ["1", "True"]) => {
                    self.notes
                        .omit("affinity rules that only choose among nodes", rule.name());
                }
                () if parts && can_enforce && groups.len() > 1 => self.keep_apart(rule, &groups)?,
                () if is_known && groups.is_empty() => {
                    self.notes.omit("affinity rules without roles", rule.name());
                }
                // Nobody keeps a role apart from nothing, so the listing has probably lost one.
                () if is_known && groups.len() == 1 => self.notes.doubt(
                    "these affinity rules list only one role to keep apart",
                    rule.name(),
                ),
                // The audit finds the failures in which such a rule matters.
                () if is_known => {
                    is_lacking = true;
                    self.notes
                        .add_for_file(NoteKind::Inconclusive, LACKING, rule.name());
                }
                () => self.notes.doubt(
                    "the type or the roles of these affinity rules are not known",
                    rule.name(),
                ),
            }
            let found = groups.iter().flat_map(|it| self.groups.find(it));
            rules.push(AffinityRule {
                name: rule.name().to_owned(),
                demand,
                is_lacking,
                groups: Vec::from_iter(found.map(|at| self.snapshot.groups[at].name.clone())),
            });
        }
        Ok(rules)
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
