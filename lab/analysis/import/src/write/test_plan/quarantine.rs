//! Counts how often a failover test may take each node out of the cluster without notice. At
//! QuarantineThreshold within an hour, Windows keeps that node out for hours.

use std::collections::BTreeMap;

use admin_api::Value;
use admin_api::snapshot::NodeInfo;
use top::api::Object;

use crate::model::Model;
use crate::model::properties::default_of;

const THRESHOLD: &str = "QuarantineThreshold";

/// The losses that a plan may cause at worst.
pub(super) struct Losses<'a> {
    model: &'a Model,
    /// `None` if the cluster puts no node in quarantine.
    threshold: Option<u64>,
    counts: BTreeMap<&'a str, u64>,
}

impl<'a> Losses<'a> {
    pub(super) fn of(model: &'a Model) -> Self {
        let usual = Object::Cluster.property(THRESHOLD, model.generation);
        let usual = usual.map(|it| default_of(it, model.generation));
        let listed = model.snapshot.cluster.properties.get(THRESHOLD);
        let threshold = listed.or(usual.as_ref()).and_then(Value::number);
        Self {
            model,
            threshold: threshold.filter(|it| *it > 0),
            counts: BTreeMap::new(),
        }
    }

    /// Counts the power-off of a node, or returns false if it could cause a quarantine.
    pub(super) fn admit_power_off(&mut self, node: &'a str) -> bool {
        self.admit(&[node])
    }

    /// Counts the cutting off of a node, or returns false if it could cause a quarantine. A node
    /// with half of the votes may win, and then all others are lost.
    pub(super) fn admit_partition(&mut self, node: &'a str) -> bool {
        let votes = |it: &&NodeInfo| it.properties.get("NodeWeight") != Some(&Value::Number(0));
        let mut voters = self.model.members().filter(votes);
        let has_half = voters.clone().count() <= 2 && voters.any(|it| it.name == node);
        let may_win = has_half || self.model.is_disk_only;
        let members = self.model.members().map(|it| it.name.as_str());
        self.admit(&Vec::from_iter(members.filter(|it| may_win || *it == node)))
    }

    fn admit(&mut self, lost: &[&'a str]) -> bool {
        let next = |node| self.counts.get(node).unwrap_or(&0) + 1;
        let is_safe = |limit| lost.iter().all(|it| next(it) < limit);
        if !self.threshold.is_none_or(is_safe) {
            return false;
        }
        for node in lost {
            *self.counts.entry(node).or_default() += 1;
        }
        true
    }
}
