//! Draws a design, its generated plan and up to two surprises from a seed, and checks the failover
//! test against the simulator's ground truth.
//!
//! `FAILOVER_SEEDS=1-10000` or `FAILOVER_SEEDS=17` chooses other seeds.

use std::time::Duration;

use base::{Rng, Timestamp};
use import::PlanClient;
use lab_report::report::Verdict;
use real_cluster::environment::{NodeAction, RemoteOperation, RoleCommand};

use crate::cluster::LATENCY;
use crate::surprise::{self, Surprise};
use crate::trial::{Outcome, Trial};
use crate::truth::states;
use crate::{designs, seconds};

/// The time in which a cluster notices a lost node, and a poll shows that.
pub(crate) const DETECTION: Duration = seconds(45);
/// The age of the poll on which a command may rest.
const POLL: Duration = seconds(3);
/// The time around a step in which a change cannot be told from the step's own effects.
const STEP: Duration = seconds(20);
/// The same for a fault, which includes a node's return.
const FAULT: Duration = seconds(400);

/// Seeds that have found a defect. They are added to a search that begins at 1.
const KNOWN: &[u64] = &[107, 330, 819, 4322, 4433, 5829, 7604, 10601];

fn draw(seed: u64) -> Trial {
    let mut rng = Rng::new(seed, 0);
    let mut trial = Trial::on(&designs::draw(&mut rng), seed);
    let nodes = trial.nodes();
    let roles = trial.roles();
    let plan = &mut trial.plan;
    match rng.below(10) {
        8 | 9 => {
            let role = rng.pick(&roles).unwrap();
            let is_on_n1 = states(trial.cluster.0.lock().world())[role].ends_with("n1");
            trial
                .steps
                .push(one_move(role, if is_on_n1 { "n2" } else { "n1" }));
        }
        0 | 1 => plan.roles.extend(rng.pick(&roles).cloned()),
        2 => plan.restarts = true,
        3 => plan.power_offs = true,
        4 => plan.partitions = true,
        _ => plan.drains = true,
    }
    if rng.below(3) > 0 {
        let client = |role: &String| PlanClient {
            role: role.clone(),
            host: role.clone(),
            port: 80,
        };
        let has_address = |it: &&String| ["web", "files", "orders"].contains(&it.as_str());
        plan.clients = roles.iter().filter(has_address).map(client).collect();
    }
    let commands = match trial.steps.len() {
        0 => nodes.len() * (roles.len() + if plan.roles.is_empty() { 2 } else { 0 }),
        steps => steps,
    };
    for _ in 0..*rng.pick(&[0, 1, 1, 1, 1, 2, 2, 2]).unwrap() {
        let mut it = surprise::draw(&mut rng, &nodes, &roles, commands as u64);
        let may_roll_back = !trial.steps.is_empty() || !trial.surprises.is_empty();
        if may_roll_back && rng.below(2) == 0 {
            (it.after_commands, it.delay) = (None, it.delay / 20);
        }
        trial.surprises.push(it);
    }
    trial
}

/// Returns a step whose way back is left to the rollback.
fn one_move(role: &str, to: &str) -> &'static str {
    let verb = match role {
        "guest" => "migrate",
        "orders" => "failover",
        _ => "move",
    };
    format!("{{ do: {verb}, role: {role}, to: {to}, expect: {{ role: all, is: online }} }}").leak()
}

impl Outcome {
    pub(crate) fn surprises(&self) -> impl Iterator<Item = &Surprise> {
        self.truth.surprises.iter().map(|it| &it.1)
    }

    /// Returns whether a fault of the plan was in force around this time.
    fn is_near_fault(&self, at: Timestamp) -> bool {
        self.truth.commands.iter().any(|(sent, it)| {
            use RemoteOperation::{Cut, Node};
            let is_fault = matches!(
                it,
                Cut { .. } | Node(_, NodeAction::Reboot | NodeAction::PowerOff)
            );
            is_fault && (*sent - DETECTION..*sent + FAULT).contains(&at)
        })
    }

    /// Returns whether a step or the rollback was under way around this time. A later command of
    /// the rollback is no excuse, or one that undoes a colleague's change would excuse itself.
    fn is_near_command(&self, at: Timestamp) -> bool {
        let is_slow = self
            .surprises()
            .any(|it| matches!(it, Surprise::LostContact { .. } | Surprise::SlowContact(_)));
        let (before, after) = if is_slow { (STEP, FAULT) } else { (POLL, STEP) };
        // A step that was cut short stays open in the ledger.
        let end = self.plan_ended_at;
        let seen_at = at.min(self.plan_ended_at);
        self.is_near_fault(seen_at)
            || self.truth.commands.iter().any(|(sent, _)| {
                *sent < at + before && (*sent > end + POLL || seen_at < *sent + after)
            })
    }

    /// Returns whether a role was down soon after this time. A cluster refuses to stop a
    /// guest while that migrates.
    fn went_down(&self, role: &str, after: Timestamp) -> bool {
        let mut own = self.truth.outages.iter().filter(|it| it.role == role);
        own.any(|it| it.period.from < after + STEP && it.period.to.is_none_or(|end| end > after))
    }

    /// Returns whether nothing else can have silenced a client at this time.
    fn is_undisturbed(&self, at: Timestamp) -> bool {
        let is_recent = |time: Timestamp| time <= at + LATENCY && at < time + STEP;
        self.truth.surprises.len() == 1
            && at > self.began_at + POLL
            && !self.is_near_fault(at)
            && !self.truth.commands.iter().any(|it| is_recent(it.0))
    }

    /// A failure that the test could see, and an interruption, prevent a pass.
    fn has_no_false_pass(&self) -> bool {
        let prevents = |(at, surprise): &(Timestamp, Surprise)| {
            let margin = match surprise {
                Surprise::RoleFails(_) if !self.is_near_fault(*at) => seconds(6),
                Surprise::NodeFails(_) => DETECTION,
                Surprise::CtrlC => return *at < self.plan_ended_at,
                Surprise::Hangs(role, _) | Surprise::Crashes(role, _)
                    if self.has_client(role) && self.is_undisturbed(*at) =>
                {
                    seconds(1)
                }
                Surprise::ColleagueStops(role)
                    if !self.is_near_fault(*at) && self.went_down(role, *at) =>
                {
                    STEP
                }
                _ => return false,
            };
            *at + margin < self.truth.polled_until
        };
        self.verdict() != Some(Verdict::Passed) || !self.truth.surprises.iter().any(prevents)
    }

    /// A sound cluster never fails, and passes unless something has happened.
    fn has_no_false_alarm(&self) -> bool {
        match self.truth.surprises.is_empty() {
            true => self.verdict() == Some(Verdict::Passed),
            false => {
                self.verdict() != Some(Verdict::Failed)
                    || self.surprises().any(Surprise::changes_cluster)
            }
        }
    }

    /// Only announced roles get commands, and only surprises interrupt the others.
    fn interrupts_only_announced_roles(&self) -> bool {
        let is_silent =
            |role: &String| self.before.contains_key(role) && !self.announced.contains_key(role);
        let is_commanded = |it: &RemoteOperation| match it {
            RemoteOperation::Role(role, _) => is_silent(&role.name),
            _ => false,
        };
        !self.truth.commands.iter().any(|it| is_commanded(&it.1))
            && (self.surprises().any(Surprise::changes_cluster)
                || !self.truth.outages.iter().any(|it| is_silent(&it.role)))
    }

    /// The test goes on for no longer than the longest outage while a role is down.
    fn rolls_back_in_time(&self) -> bool {
        let limit = self.max_outage + DETECTION;
        self.truth.outages.iter().all(|it| {
            // A killed test leaves no record, and its rollback may begin with the end of a fault.
            let mut commands = self.truth.commands.iter().filter(|_| self.record.is_none());
            let repair = commands.find(|(at, command)| {
                use RemoteOperation::{Node, Reconnect};
                *at > it.period.from
                    && matches!(command, Node(_, NodeAction::PowerOn) | Reconnect { .. })
            });
            let ends = it.period.to.into_iter().chain(repair.map(|it| it.0));
            ends.fold(self.plan_ended_at, Ord::min) <= it.period.from + limit
        })
    }

    /// All is as before, unless a surprise has changed it or denied the way back. The user is told
    /// of every difference that the test has made or could see.
    fn restores_or_names_all(&self) -> bool {
        let has_excuse = self
            .surprises()
            .any(|it| it.changes_cluster() || matches!(it, Surprise::MissingRight(_)));
        let is_late = |it: &(Timestamp, Surprise)| {
            it.1.changes_cluster() && (self.gc.is_some() || it.0 + DETECTION > self.ended_at)
        };
        let is_unseen =
            self.truth.surprises.iter().any(is_late) || matches!(self.record, Some(Err(_)));
        let text = match &self.record {
            Some(Ok(it)) => [&it.problems[..], &it.circumstances.not_restored]
                .concat()
                .join("\n"),
            _ => self.text(),
        };
        let is_named =
            |name: &String| is_unseen || text.contains(name) || text.contains("could not be read");
        let mut changed = self
            .after
            .iter()
            .filter(|(name, it)| self.before[*name] != **it);
        let is_left = self.has_ledger || self.has_firewall_rules;
        changed.all(|it| has_excuse && is_named(it.0))
            && (!is_left || (has_excuse && text.contains("incomplete")))
    }

    /// What a colleague has done between two steps is not undone.
    fn keeps_colleagues_changes(&self) -> bool {
        let is_alone = self.surprises().filter(|it| it.changes_cluster()).count() == 1;
        let mut clear = self
            .truth
            .surprises
            .iter()
            .filter(|it| is_alone && !self.is_near_command(it.0));
        clear.all(|(at, surprise)| match surprise {
            Surprise::ColleagueStops(role) => self.after[role].starts_with("Offline"),
            Surprise::ColleagueMoves(role) => !self.has_moved_back(role, *at),
            Surprise::ColleaguePauses(node) => {
                self.after[node] == "Paused" || self.is_drained_at(node, *at)
            }
            _ => true,
        })
    }

    /// Returns whether the rollback has undone a move at this time. The move is the test's own if a
    /// step has followed it, or if it may have been a failback after a command on a node.
    fn has_moved_back(&self, role: &str, at: Timestamp) -> bool {
        let mut is_restored = false;
        for (sent, command) in &self.truth.commands {
            match command {
                RemoteOperation::Role(it, _) if *sent < at || it.name != role => {}
                RemoteOperation::Role(_, RoleCommand::Restore { .. }) => is_restored = true,
                _ => return false,
            }
        }
        is_restored
    }

    fn is_drained_at(&self, node: &str, at: Timestamp) -> bool {
        let mut earlier = self.truth.commands.iter().filter(|it| it.0 <= at);
        let last =
            earlier.rfind(|it| matches!(&it.1, RemoteOperation::Node(it, _) if it.name == node));
        matches!(
            last,
            Some((_, RemoteOperation::Node(_, NodeAction::DrainAndWait)))
        )
    }

    fn violations(&self) -> Vec<&'static str> {
        let properties = [
            ("no false pass", self.has_no_false_pass()),
            ("no failure of a sound cluster", self.has_no_false_alarm()),
            (
                "only announced roles are interrupted",
                self.interrupts_only_announced_roles(),
            ),
            ("the rollback begins in time", self.rolls_back_in_time()),
            ("all is restored or named", self.restores_or_names_all()),
            (
                "a colleague's change is kept",
                self.keeps_colleagues_changes(),
            ),
            (
                "each outage of a client is recorded",
                self.records_all_outages(),
            ),
            ("the last line is true", self.ends_with_the_truth()),
        ];
        properties
            .into_iter()
            .filter(|it| !it.1)
            .map(|it| it.0)
            .collect()
    }
}

#[test]
fn surprises_cause_no_false_verdict_and_no_harm() {
    let mut failures = Vec::new();
    let mut short_losses = 0;
    let mut passes = 0;
    let seeds = test_depth::seeds("FAILOVER_SEEDS", 1..=test_depth::choose(5, 100));
    let known = KNOWN.iter().filter(|_| *seeds.start() == 1).copied();
    for seed in seeds.clone().chain(known) {
        let outcome = draw(seed).run();
        let violations = outcome.violations();
        if !violations.is_empty() {
            failures.push(format!(
                "seed {seed} violates {violations:?}\n{}",
                outcome.story()
            ));
        }
        if outcome.surprises().next().is_some() && outcome.surprises().all(Surprise::is_short_loss)
        {
            short_losses += 1;
            match outcome.verdict() {
                Some(Verdict::Passed) => passes += 1,
                _ => eprintln!(
                    "seed {seed} has not passed: {}",
                    outcome.text().lines().nth_back(1).unwrap_or_default()
                ),
            }
        }
    }
    eprintln!("{passes} of {short_losses} runs with only a short loss of contact have passed");
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
    // One run is no share of a small sample.
    assert!((passes + 1) * 100 >= short_losses * 95);
}
