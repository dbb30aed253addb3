//! Runs the steps that `why` prints on the broken labs that they are for.
//!
//! `WHY_SEEDS=FIRST-LAST` runs other seeds than those of the default tier, and `WHY_SHOW=1` prints
//! each lab with its answer.

use std::collections::BTreeSet;

use why::{DownKind, Report, Step, StepOutcome};

use super::broken::{Broken, GROUP, Input};
use super::commands::{COMMAND_TAKES, Goal, object, run_command};
use super::labs::seeds;
use super::logs_of_files;

/// The seconds that an administrator waits for a step at most.
const STEP_TAKES: u64 = 900;

fn has_command(step: &Step, part: &str) -> bool {
    step.commands.iter().any(|it| it.contains(part))
}

fn warns_of_two_clusters(step: &Step) -> bool {
    step.risk
        .as_ref()
        .is_some_and(|it| it.contains("two clusters"))
}

#[derive(Debug, Default)]
struct Tally {
    labs: u32,
    /// The labs in which something is down, and those without quorum or with two clusters.
    down: u32,
    without_quorum: u32,
    split: u32,
    /// The ways back that work in the broken lab, and those of which `why` says so.
    working: u32,
    confirmed: u32,
    /// The forced failovers that were compared with those to other replicas.
    compared: u32,
    /// The labs in which quorum was forced.
    forced: u32,
    /// The replications that were turned.
    turned: u32,
    /// The labs whose service took a second answer, from the logs of all nodes.
    asked_again: u32,
    wrong: Vec<String>,
}

/// A broken lab, with the answer of `why`.
struct Case<'c> {
    lab: &'c Broken,
    input: &'c Input,
    report: &'c Report,
    tally: &'c mut Tally,
}

impl Case<'_> {
    fn check(&mut self) {
        let lab = self.lab;
        let quorate = self.lab.quorate();
        self.tally.down += u32::from(!self.report.down.is_empty());
        self.tally.without_quorum += u32::from(quorate.is_empty());
        self.tally.forced += u32::from(!lab.session.forced_nodes().is_empty());
        self.tally.split += u32::from(lab.is_split());
        self.check_down();
        self.check_alarms();
        self.check_steps();
        self.check_alternatives();
        self.check_first_failover();
    }

    fn names(&self, kinds: &[DownKind]) -> BTreeSet<String> {
        let down = self
            .report
            .down
            .iter()
            .filter(|it| kinds.contains(&it.kind));
        // Without its log or a table, a node has only its number.
        down.filter_map(|it| Some(it.name.as_ref()?.replace("node ", "n")))
            .collect()
    }

    fn check_down(&mut self) {
        let lab = self.lab;
        let quorate = self.lab.quorate();
        let cluster = self
            .report
            .down
            .iter()
            .find(|it| it.kind == DownKind::Cluster);
        let nodes = self.names(&[DownKind::Node, DownKind::QuarantinedNode]);
        let roles = self.names(&[DownKind::Role]);
        let mut wrong = Vec::new();
        match cluster {
            Some(cluster) => {
                // A cluster beyond a partition may leave no row.
                let is_hedged = !self.input.is_current && cluster.state.contains("unless");
                wrong.extend(
                    (!quorate.is_empty() && !is_hedged).then(|| "the cluster runs".to_owned()),
                );
                wrong.extend(
                    lab.off
                        .difference(&nodes)
                        .map(|it| format!("{it} is not named")),
                );
            }
            None if quorate.is_empty() => wrong.push("the cluster is not named".to_owned()),
            None => {
                let out = lab
                    .nodes
                    .iter()
                    .filter(|it| !quorate.contains(*it) && !nodes.contains(*it));
                let down = lab
                    .roles
                    .iter()
                    .filter(|it| !roles.contains(**it) && lab.stays_down(it));
                let unnamed = out.map(String::as_str).chain(down.copied());
                wrong.extend(unnamed.map(|it| format!("{it} is not named")));
                // Each of two clusters rightly misses the nodes and roles of the other.
                let up = lab
                    .roles
                    .iter()
                    .copied()
                    .filter(|it| lab.serves(it) && roles.contains(*it));
                let up = up.chain(nodes.intersection(&quorate).map(String::as_str));
                wrong.extend(
                    up.filter(|_| !lab.is_split())
                        .map(|it| format!("{it} is not down")),
                );
            }
        }
        self.tally.wrong.extend(wrong);
    }

    fn check_alarms(&mut self) {
        let lab = self.lab;
        let quorate = self.lab.quorate();
        let mut wrong = Vec::new();
        // No fault hits the witness, but a forced cluster may have given it up.
        let has_witness = self
            .report
            .down
            .iter()
            .any(|it| it.kind == DownKind::Witness);
        let is_alarm = has_witness
            && lab.session.forced_nodes().is_empty()
            && (quorate.is_empty() || Goal::Witness.is_met(lab));
        wrong.extend(is_alarm.then(|| "the witness is not down".to_owned()));
        let is_blamed = self.report.incidents.iter().any(|incident| {
            let mut outages = incident.outages.iter();
            incident.class != why::Class::Offline && outages.any(|it| it.role == "spare")
        });
        let has_stop = self.input.logged.len() == lab.nodes.len()
            || self
                .report
                .incidents
                .iter()
                .any(|it| it.summary.starts_with("spare went offline"));
        wrong.extend(
            (is_blamed && has_stop && !lab.roles.contains(&"spare"))
                .then(|| "spare is a victim".to_owned()),
        );
        self.tally.wrong.extend(wrong);
    }

    /// Runs a step; returns whether it has worked.
    fn run(&mut self, lab: &mut Broken, step: &Step) -> bool {
        let was_split = lab.is_split();
        let had_quorum = !lab.quorate().is_empty();
        let mut goals = Vec::from_iter(step.commands.iter().filter_map(|it| run_command(lab, it)));
        let is_forced = has_command(step, "-ForceQuorum");
        if is_forced {
            goals.truncate(1);
        }
        // A cluster that forms starts its roles, but for those that have steps of their own.
        let mut roles = lab.roles.clone();
        let has_own_step = |role: &str| {
            let mut steps = self
                .report
                .recovery
                .steps
                .iter()
                .filter(|it| !it.is_alternative);
            steps.any(|it| {
                has_command(it, &format!("'{role}'"))
                    || it.text.contains(&format!("so {role} runs again"))
            })
        };
        roles.retain(|it| !had_quorum && !has_own_step(it) && (!is_forced || *it != GROUP));
        if has_command(step, "Start-ClusterNode") {
            goals.extend(roles.into_iter().map(|it| Goal::Serves(it.to_owned())));
        }
        for _ in 0..STEP_TAKES / COMMAND_TAKES {
            if goals.iter().all(|it| it.is_met(lab)) {
                break;
            }
            lab.run(COMMAND_TAKES);
        }
        goals.retain(|it| !it.is_met(lab));
        if step.trial == StepOutcome::Worked && !goals.is_empty() {
            self.tally
                .wrong
                .push(format!("\"worked\" is false, {goals:?}: {}", step.text));
        }
        if lab.is_split() && !was_split && !warns_of_two_clusters(step) {
            self.tally
                .wrong
                .push(format!("a second cluster without a warning: {}", step.text));
        }
        goals.is_empty()
    }

    fn count(&mut self, steps: &[&Step]) {
        self.tally.working += 1;
        self.tally.confirmed += u32::from(steps.iter().all(|it| it.trial == StepOutcome::Worked));
    }

    /// Takes the steps that are no alternatives, with the repairs that they name. If a role stays
    /// down, the alternatives follow until it is back.
    fn check_steps(&mut self) {
        let all = self
            .report
            .recovery
            .steps
            .iter()
            .filter(|it| it.trial != StepOutcome::Outside);
        let (alternatives, steps): (Vec<_>, Vec<_>) = all.partition(|it| it.is_alternative);
        let mut lab = self.lab.clone();
        let mut has_worked = true;
        for step in &steps {
            if has_command(step, "Start-ClusterNode") {
                let nodes = Vec::from_iter(step.commands.iter().map(|it| object(it).to_owned()));
                self.check_careless_start(step, &nodes);
                lab.repair(&nodes);
            }
            has_worked &= self.run(&mut lab, step);
        }
        lab.run(4 * COMMAND_TAKES);
        let mut outside = self
            .report
            .recovery
            .steps
            .iter()
            .filter(|it| it.trial == StepOutcome::Outside);
        if outside.any(|it| has_command(it, "end_of_log_lsn")) && !lab.serves(GROUP) {
            let replicas = lab.names(lab.group().unwrap().replicas());
            let best = replicas
                .iter()
                .min_by_key(|it| lab.writes_lacked(it))
                .unwrap();
            lab.act(&format!(
                "{{ do: failover, role: {GROUP}, to: {best}, allow-data-loss: true }}"
            ));
            lab.run(4 * COMMAND_TAKES);
        }
        let down =
            |lab: &Broken| Vec::from_iter(lab.roles.iter().copied().filter(|it| !lab.serves(it)));
        if has_worked && down(&lab).is_empty() && !steps.is_empty() {
            self.count(&steps);
        }
        for step in alternatives {
            let is_needed = down(&lab)
                .iter()
                .any(|it| has_command(step, &format!("'{it}'")));
            if is_needed && !step.text.starts_with("Only") {
                self.run(&mut lab, step);
            }
        }
        if !down(&lab).is_empty() && !self.lab.shows_force(self.input) {
            // A node has come back with a forced database that no input had shown.
            let input = lab.whole_input();
            self.tally.asked_again += 1;
            Case {
                lab: &lab,
                input: &input,
                report: &answer(&input),
                tally: self.tally,
            }
            .check_steps();
        } else if !down(&lab).is_empty() {
            let story = &lab.story[self.lab.story.len()..];
            self.tally
                .wrong
                .push(format!("{:?} does not return after\n{story}", down(&lab)));
        }
    }

    /// Turns nodes on although the partition is still there.
    fn check_careless_start(&mut self, step: &Step, nodes: &[String]) {
        if self.lab.cut_off.is_empty() || self.lab.is_split() || warns_of_two_clusters(step) {
            return;
        }
        let mut lab = self.lab.clone();
        lab.power(nodes, true);
        lab.run(8 * COMMAND_TAKES);
        // Only the logs of a forced cluster show that there is one.
        if lab.is_split() && lab.shows_force(self.input) {
            self.tally
                .wrong
                .push(format!("a second cluster without a warning: {}", step.text));
        }
    }

    /// Takes each alternative by itself while nothing is repaired, after forcing quorum if the
    /// steps have that.
    fn check_alternatives(&mut self) {
        let mut start = self.lab.clone();
        let steps = self
            .report
            .recovery
            .steps
            .iter()
            .filter(|it| it.is_alternative);
        // A new witness needs a server, which the administrator has to name.
        for step in steps.filter(|it| !has_command(it, "Set-ClusterQuorum")) {
            let mut lab = start.clone();
            if self.run(&mut lab, step) {
                self.count(&[step]);
                self.tally.turned += u32::from(has_command(step, "Set-SRPartnership"));
            }
            if has_command(step, "-ForceQuorum") {
                start = lab;
            }
        }
    }

    /// Compares the first forced failover, and the first among the alternatives, with those to the
    /// other replicas that would run then.
    fn check_first_failover(&mut self) {
        let lab = self.lab;
        let Some(replicas) = lab.group().map(|it| lab.names(it.replicas())) else {
            return;
        };
        let steps = self.report.recovery.steps.iter();
        let failovers = steps.filter_map(|step| {
            let command = step.commands.iter().find(|it| it.starts_with("Switch-"))?;
            Some((step.is_alternative, object(command)))
        });
        let mut failovers =
            Vec::from_iter(failovers.filter(|_| replicas.is_subset(&self.input.logged)));
        failovers.dedup_by_key(|(is_alternative, _)| *is_alternative);
        let quorate = lab.quorate();
        for (is_alternative, target) in failovers {
            let runs = |node: &&String| {
                !is_alternative
                    || !lab.off.contains(*node) && (quorate.is_empty() || quorate.contains(*node))
            };
            let least = replicas
                .iter()
                .filter(runs)
                .map(|it| lab.writes_lacked(it))
                .min();
            let lost = lab.writes_lacked(target);
            self.tally.compared += 1;
            // Two clusters take different writes, which no log counts.
            if least.is_some_and(|it| it < lost) && !lab.is_split() {
                self.tally.wrong.push(format!(
                    "{target} loses {lost} writes, and another {least:?}"
                ));
            }
        }
    }
}

/// Returns the report with the trial of its steps. The replays of incidents would only cost time.
fn answer(input: &Input) -> Report {
    let mut logs = logs_of_files(&input.files);
    let cluster = why::listed_cluster(&mut logs);
    let mut report = Report::of(&logs, cluster.as_ref());
    let incidents = std::mem::take(&mut report.incidents);
    report.replay(&logs, cluster.as_ref(), &|_, _, _| {});
    Report {
        incidents,
        ..report
    }
}

fn search(seeds: impl Iterator<Item = u64>, sabotage: impl Fn(&mut Report)) -> Tally {
    let mut tally = Tally::default();
    for seed in seeds {
        let (lab, input) = Broken::of(seed);
        let mut report = answer(&input);
        sabotage(&mut report);
        let known = tally.wrong.len();
        tally.labs += 1;
        Case {
            lab: &lab,
            input: &input,
            report: &report,
            tally: &mut tally,
        }
        .check();
        for text in &mut tally.wrong[known..] {
            *text = format!("seed {seed}: {text}");
        }
        if std::env::var("WHY_SHOW").is_ok() {
            let logged = &input.logged;
            let is_current = input.is_current;
            eprintln!(
                "{}# logs of {logged:?}, current listing: {is_current}\n{report}",
                lab.story
            );
        }
    }
    tally
}

#[test]
fn a_role_that_fails_in_a_forced_cluster_is_down_although_it_had_served_elsewhere() {
    assert_eq!(search(2_583..=2_583, |_| {}).wrong, [""; 0]);
}

#[test]
fn resuming_a_replica_that_is_resolving_after_a_split_brain_is_untested() {
    assert_eq!(search(3_574..=3_574, |_| {}).wrong, [""; 0]);
}

#[test]
fn starting_a_role_with_copies_after_forced_quorum_is_not_reported_as_working() {
    let wrong = search([5_176, 5_520].into_iter(), |_| {}).wrong;
    assert!(wrong.iter().all(|it| !it.contains("worked")), "{wrong:?}");
}

#[test]
fn the_printed_steps_bring_the_broken_lab_back_safely() {
    let mut tally = search(seeds(8, 40), |_| {});
    let wrong = std::mem::take(&mut tally.wrong);
    eprintln!("{tally:?}");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(tally.confirmed * 100 >= tally.working * 70, "{tally:?}");
}

/// Returns whether the search reports `part` within its first labs, if each answer has a defect.
fn finds(defect: impl Fn(&mut Report), part: &str) -> bool {
    (1..200).any(|seed| {
        search(seed..=seed, &defect)
            .wrong
            .iter()
            .any(|it| it.contains(part))
    })
}

#[test]
fn the_search_finds_planted_defects() {
    let each_step = |change: fn(&mut Step)| {
        move |report: &mut Report| report.recovery.steps.iter_mut().for_each(change)
    };
    assert!(finds(
        |it| it.down.retain(|it| it.kind != DownKind::Cluster),
        "cluster is not named"
    ));
    assert!(finds(|it| it.recovery.steps.clear(), "does not return"));
    let unforced = |it: &mut Step| it.commands.retain(|it| !it.starts_with("Switch-"));
    assert!(finds(each_step(unforced), "\"worked\" is false"));
    if test_depth::is_full() {
        assert!(finds(each_step(|it| it.risk = None), "a second cluster"));
        let stale = |it: &mut Step| {
            it.commands
                .iter_mut()
                .for_each(|it| *it = it.replace(r"\n1\", r"\n2\"));
        };
        assert!(finds(each_step(stale), "writes, and another"));
    }
}
