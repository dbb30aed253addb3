//! A case for the phrases that administrators search a cluster log for.

use super::super::{EVENTUALLY, PROGRAM, SINCE_2016, fails_over, secs};
use crate::case::{Case, Mark};
use crate::lab::{Lab, Witness};

const PHRASES: [&str; 20] = [
    "[RCM] Handling downed nodes",
    "<QuorumConfig tag='",
    "has missed two-fifth consecutive heartbeats from 10.10.1.1",
    "[NETFTAPI] Signaled NetftRemoteUnreachable event",
    "[IM] got event: Remote endpoint ",
    "[IM] Marking Route from ",
    "[NDP] All routes for route (virtual) local ",
    "[NODE] Node 2: Connection to Node 1 is broken",
    "[RGP] node 2: Node Disconnected 1",
    "emit view ",
    "[CORE] Node 2: New View is <ViewChanged joiners=() downers=(1) ",
    "[QUORUM] Node 2: One off quorum (2)",
    "death timer is started",
    "quorum is arbitrated by node 2",
    "[RCM] HandleMonitorReply: FAILURENOTIFICATION for 'prog'",
    "[RCM] rcm::RcmResource::HandleFailure",
    "[RCM] TransitionToState(prog) OnlineCallIssued-->Online.",
    "[RCM] Res prog: OnlineCallIssued -> Online( StateUnknown )",
    "move of group app from n2(2) to n1(1) of type MoveType::Failover is about to succeed",
    "move of group app from n2(2) to n2(2) of type MoveType::NodeDown is about to succeed",
];

pub(super) fn the_cluster_log_has_the_usual_phrases() -> Case {
    Case {
        id: "events/the-cluster-log-has-the-usual-phrases".into(),
        title: "The cluster log tells of a failed resource and a lost node in the usual phrases"
            .into(),
        clauses: &["SVC-3"],
        source: &[("17", Mark::Secondary)],
        generations: SINCE_2016,
        run: Box::new(|trial| {
            let lab = Lab::of(2).witness(Witness::Disk);
            let owners = "owners: { preferred: n2 },";
            trial.form(&lab.program_in_group(owners, "restart: { limit: 0 }"))?;
            trial.act("{ do: move, group: Cluster Group, to: n1 }")?;
            trial.run(secs(30));
            fails_over(trial, PROGRAM, "app")?;
            trial.power_off(&["n1".into()])?;
            trial.within(EVENTUALLY, "the group is back on n2", |seen| {
                seen.online("app") && seen.owner("app") == Some("n2")
            })?;
            let log = [trial.cluster_log("n1")?, trial.cluster_log("n2")?]
                .concat()
                .join("\n");
            let says = |it: &&str| trial.check(&format!("the log says `{it}`"), log.contains(it));
            PHRASES.iter().try_for_each(says)
        }),
    }
}
