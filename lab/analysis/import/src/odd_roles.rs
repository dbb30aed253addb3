//! Leaves out the roles that a lab cannot reproduce, so that the rest of a cluster can be played.

use std::collections::BTreeSet;

use base::Generation;

use crate::{Listed, Model, Problem};

/// The most roles that are left out. With more, the listings are probably not of one cluster.
const ODD_MAX: usize = 20;

impl Listed {
    /// Removes a role, which then cannot be judged for this reason.
    pub fn leave_out(&mut self, role: &str, why: &str) {
        self.retain_roles(|it| it != role);
        let text = format!("a lab cannot reproduce this role, so it is not judged ({why})");
        self.notes.doubt(&text, role);
    }

    /// Removes each role that makes the lab file invalid.
    ///
    /// # Errors
    /// The cluster is no valid lab even without its roles, is too large, or too many roles are odd.
    pub fn leave_out_invalid_roles(&mut self, release: Option<Generation>) -> Result<(), Problem> {
        let mut first = None;
        for _ in 0..=ODD_MAX {
            let roles = self.snapshot.groups.iter().filter(|it| !it.core);
            let roles = Vec::from_iter(roles.map(|it| it.name.clone()));
            let problem_with = |count: usize| {
                let mut part = self.clone();
                let kept = BTreeSet::from_iter(roles[..count].iter().map(String::as_str));
                part.retain_roles(|name| kept.contains(name));
                Model::of(&part, release).setup_file().err()
            };
            let Some(problem) = problem_with(roles.len()) else {
                return Ok(());
            };
            if problem.is_past_limit {
                return Err(problem);
            }
            first.get_or_insert(problem);
            // The odd role is the last of the shortest list that is invalid.
            let counts = Vec::from_iter(0..roles.len());
            let count = counts.partition_point(|it| problem_with(*it).is_none());
            let (Some(odd), Some(problem)) = (count.checked_sub(1), problem_with(count)) else {
                break;
            };
            self.leave_out(&roles[odd], problem.message.trim_start_matches(NO_LAB));
        }
        first.map_or(Ok(()), Err)
    }

    fn retain_roles(&mut self, is_kept: impl Fn(&str) -> bool) {
        let snapshot = &mut self.snapshot;
        let groups = snapshot
            .groups
            .extract_if(.., |it| !it.core && !is_kept(&it.name));
        let removed = BTreeSet::from_iter(groups.map(|it| it.name));
        snapshot.resources.retain(|it| !removed.contains(&it.group));
        for rule in &mut self.rules {
            rule.groups.retain(|it| !removed.contains(it));
        }
    }
}

/// The beginning of the message about a cluster that makes no valid lab file.
pub(crate) const NO_LAB: &str = "a lab cannot be this cluster: ";
