//! Chooses the forced failovers of availability groups, by the writes that each replica has.

use std::cmp::Reverse;

use admin_api::GroupState;
use audit::{Action, DownObject, Replica, powershell_string};
use import::server_of;
use logs::Logs;

use super::Step;
use super::plan::Plan;
use super::replicas::{Loss, Replicas};
use crate::finding::and;
use crate::{Down, DownKind};

const POSITIONS: &str = "SELECT DB_NAME(database_id), end_of_log_lsn, synchronization_state_desc \
                         FROM sys.dm_hadr_database_replica_states WHERE is_local = 1";

impl Replicas<'_> {
    /// Returns the former primary of a group that needs a forced failover, if the logs of all
    /// replicas show that it was the last.
    fn sure_target(&self) -> Option<&String> {
        self.primary
            .filter(|_| self.is_forced_since && self.unlogged.is_empty())
    }

    /// Returns what a forced failover to a node loses, and what to check before.
    fn risk(&self, node: &str, loss: Loss) -> String {
        let loss = match loss {
            Loss::Nothing if self.unlogged.is_empty() => {
                format!("{node} was the primary last, so it has every write.")
            }
            Loss::Nothing => format!("{node} was the primary last, as far as the input shows."),
            Loss::NothingIfSynchronized => format!(
                "Transactions that {node} has not received are lost: none if it was synchronized."
            ),
            Loss::Lag => format!("{node} is asynchronous, so the last transactions are lost."),
            Loss::Since(Reverse(time)) => {
                format!("{node} has been behind since {time}: all transactions since are lost.")
            }
            Loss::Unknown => format!(
                "Transactions that {node} has not received are lost; the input does not show how \
                 many."
            ),
        };
        let others = self.unlogged.iter().copied().filter(|it| *it != node);
        let unlogged = and(others)
            .map(|it| format!(" The cluster log of {it} is missing, which may have more."));
        format!(
            "{loss}{} Check first that no other replica is primary, and keep clients away from one \
             that may return as such. Of the replicas that run, the one with the highest \
             end_of_log_lsn in sys.dm_hadr_database_replica_states has the most; its databases \
             must not be REVERTING or INITIALIZING. The other replicas are suspended until you \
             resume them.",
            unlogged.unwrap_or_default()
        )
    }
}

impl<'a> Plan<'a> {
    /// Returns the step for a group that only a forced failover starts, because quorum was forced.
    pub(super) fn end_forced_wait(&self, group: &Replicas<'_>) -> Option<Step> {
        let role = Some(&group.resource.group).filter(|_| group.is_forced_since)?;
        let reason =
            format!("Quorum was forced, so {role} runs again only after a forced failover.");
        if let Some(node) = group.sure_target() {
            let text = format!("{reason} Force it to {node}, its former primary.");
            return self.fail_over(group, (node, Loss::Nothing), text);
        }
        let query = |node| {
            let [server, query] =
                [server_of(group.resource, node), POSITIONS].map(powershell_string);
            format!("Invoke-Sqlcmd -ServerInstance {server} -Query {query}")
        };
        let text = format!(
            "{reason} The input does not show which replica has the most. Once their nodes run, \
             force it to the one with the highest end_of_log_lsn, or run `why` again with the \
             cluster logs of all."
        );
        let nodes = group.ranked.iter().map(|(replica, _)| &replica.node);
        Some(Step::outside(text, nodes.map(|it| query(it))))
    }

    /// Returns the forced failovers to replicas that run, each with its loss: to the former
    /// primary, and to the best other one if that may not start. Before those come the replicas
    /// that are down and lose less. They follow the commands that force `quorum`, if there are any.
    pub(super) fn force_failovers(
        &self,
        group: &Replicas<'_>,
        quorum: Option<&Step>,
    ) -> Vec<(Loss, Step)> {
        let role = &group.resource.group;
        let running = self.running();
        let ranked = group
            .ranked
            .iter()
            .map(|(replica, loss)| (&replica.node, *loss));
        let mut targets = Vec::from_iter(ranked.clone().filter(|(node, _)| running.contains(node)));
        let may_be_broken = quorum.is_none()
            && !group.is_forced_since
            && targets
                .first()
                .is_some_and(|(_, loss)| *loss == Loss::Nothing);
        targets.truncate(1 + usize::from(may_be_broken));
        if quorum.is_none() {
            targets.retain(|(node, _)| Some(*node) != group.sure_target());
        }
        let worst = targets.last().map(|(_, loss)| *loss);
        let better = Vec::from_iter(ranked.filter(|(node, loss)| {
            !running.contains(node) && Some(*node) != group.primary && Some(*loss) < worst
        }));
        let others = and(better.iter().map(|(node, _)| node.as_str()));
        let once_started = |&(node, loss): &(&String, Loss)| {
            let text = format!(
                "Only if the primary of {role} cannot be started, but {node} can: force a \
                 failover to {node} once it has joined."
            );
            let mut step = self.fail_over(group, (node, loss), text)?;
            (step.is_alternative, step.doubt) = (true, Some("its node has to be started first"));
            Some((loss, step))
        };
        let step = |(node, loss): (&String, Loss)| {
            let mut text = match (quorum, group.primary) {
                (Some(_), _) => format!(
                    "Only after forcing quorum: {role} stays offline until you force a failover \
                     to {node}."
                ),
                _ if group.is_forced_since && group.sure_target().is_none() => format!(
                    "Only if no replica of {role} with more can be started: force a failover to \
                     {node}."
                ),
                (None, Some(primary)) if primary == node => format!(
                    "If {role} does not start: force a failover to {node}, its former primary."
                ),
                (None, primary) => format!(
                    "Only if the primary of {role}{} cannot be started: force a failover to \
                     {node}.",
                    primary.map(|it| format!(" on {it}")).unwrap_or_default()
                ),
            };
            if let Some(others) = others.as_ref().filter(|_| Some(loss) == worst) {
                text += &format!(" Try {others} first, which would lose less.");
            }
            let mut step = self.fail_over(group, (node, loss), text)?;
            self.follow_forced_quorum(&mut step, node, quorum);
            step.is_alternative = true;
            Some((loss, step))
        };
        // Without quorum, starting such a node is the first step anyway.
        let better = better
            .iter()
            .filter(|_| quorum.is_none())
            .filter_map(once_started);
        better.chain(targets.into_iter().filter_map(step)).collect()
    }

    fn fail_over(
        &self,
        group: &Replicas<'_>,
        (node, loss): (&str, Loss),
        mut text: String,
    ) -> Option<Step> {
        let role = &group.resource.group;
        let replica = Replica::on(self.listing?, node).find(|it| it.role == *role)?;
        let resume = self.resume(node, &mut text);
        let failover = [
            Action::ForceFailover(replica),
            Action::StartRole(role.clone()),
        ];
        let actions = resume.into_iter().chain(failover).collect();
        let mut step = Step::new(text, actions, vec![DownObject::Role(role.clone())]);
        step.risk = Some(group.risk(node, loss));
        Some(step)
    }

    /// Returns whether a role is an availability group that only a forced failover starts.
    pub(super) fn awaits_failover(&self, role: &Down) -> bool {
        let mut forced = self.groups.iter().filter(|it| it.is_forced_since);
        forced.any(|it| role.name.as_ref() == Some(&it.resource.group))
    }

    /// Returns what is known of the availability groups that are down, or will be once the nodes
    /// are back.
    pub(super) fn availability_groups(&self, logs: &Logs) -> Vec<Replicas<'a>> {
        let is_split = self.second_cluster().is_some();
        let resources = self.listing.into_iter().flat_map(|it| &it.resources);
        let groups = resources.filter(|it| it.replicas.is_some());
        let groups = groups.filter(|it| self.has_down(&it.group) || is_split);
        let groups = groups.map(|it| Replicas::of(logs, self.past, it, self.is_forced_now()));
        let is_stopped = |role: &str| {
            let mut roles = self.of_kind(DownKind::Role);
            let listed = self.listing.and_then(|it| it.group(role));
            listed.is_some_and(|it| it.state == GroupState::Offline)
                && !roles.any(|it| it.name.as_deref() == Some(role))
        };
        groups
            .filter(|it| self.has_down(&it.resource.group) || it.is_forced_since)
            .filter(|it| !is_stopped(&it.resource.group))
            .collect()
    }

    /// Returns whether the role of a group is down, by itself or with the cluster.
    pub(super) fn has_down(&self, role: &str) -> bool {
        let mut roles = self.of_kind(DownKind::Role);
        self.of_kind(DownKind::Cluster).next().is_some()
            || roles.any(|it| it.name.as_deref() == Some(role))
    }
}
