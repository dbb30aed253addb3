//! The failover test: plays a lab file on the user's own roles in a real cluster.
//!
//! Start at [`Test`]. It rehearses the scenario in the simulator (`rehearsal`), and translates it
//! without sending anything (`preview`). [`Test::run`] then plays it through `remote::scenario`,
//! with clients on this machine (`workstation`). The [`Record`] has the measurement beside the
//! prediction; `measure` derives both in the same way.

mod measure;
mod preview;
mod record;
mod rehearsal;
mod workstation;

use std::time::Instant;

use file::RealCluster;
use file::model::Lab;
use import::Model;
use play::report::{Step, Verdict};
use remote::scenario::{Binding, Connection, RealTarget};

use measure::Run;
pub use preview::Preview;
pub use record::{Impact, Record, RecordedStep, Times};
pub use workstation::abort;
use workstation::{Client, ThisMachine};

/// A plan that has been rehearsed, and can be carried out on its cluster.
#[derive(Debug)]
pub struct Test {
    /// What the user has to agree to.
    pub preview: Preview,
    cluster: Connection,
    binding: Binding,
    clients: Vec<Client>,
    predicted: Run,
}

impl Test {
    /// Rehearses the scenario of `plan` on `fresh`, the cluster as it is now, or without one on the
    /// plan's own cluster. Nothing is changed.
    ///
    /// # Errors
    /// The reasons why the plan is refused, one on each line.
    pub fn prepare(plan: &Lab, fresh: Option<&Model>, cluster: Connection) -> Result<Self, String> {
        let clients = plan
            .workloads
            .iter()
            .map(|it| Client::of(it, plan))
            .collect::<Result<_, _>>()?;
        let (lab, setup) = rehearsal::compose(plan, fresh)?;
        let binding = Binding::new(lab, &cluster, &|name| {
            fresh.map_or(name, |it| it.real_name(name)).to_owned()
        })?;
        binding.check(plan)?;
        let predicted = rehearsal::play(&binding, setup)?;
        Ok(Self {
            preview: Preview::of(&binding, &predicted)?,
            cluster,
            binding,
            clients,
            predicted,
        })
    }

    /// Checks that the clients reach their servers.
    ///
    /// # Errors
    /// The first that does not.
    pub fn check_clients(&self) -> Result<(), String> {
        self.clients.iter().try_for_each(Client::check)
    }

    /// Plays the plan up to its first failure, and restores the cluster.
    ///
    /// # Errors
    /// The cluster is no longer as it was rehearsed; nothing was changed.
    pub fn run(
        self,
        file: &RealCluster,
        progress: &mut dyn FnMut(&Step),
    ) -> Result<Record, String> {
        let (binding, zero) = (&self.binding, Instant::now());
        let mut machine = ThisMachine::start(self.clients, file, binding.aliases().collect(), zero);
        let mut target = RealTarget::open(
            &self.cluster,
            binding,
            self.preview.touched.clone(),
            &mut machine,
            zero,
        )?;
        let mut played = play::play_on(&mut target, progress);
        let trace = target.finish();
        let (mut verdict, why, workloads) = played.conclude(
            &binding.lab,
            &binding.plan,
            &measure::starts(&trace.states, binding),
        );
        verdict = match verdict {
            _ if trace.split_brain.is_some() => Verdict::Failed,
            Verdict::Passed if trace.doubt.is_some() => Verdict::Inconclusive,
            other => other,
        };
        let measured = Run {
            steps: played.steps,
            states: trace.states,
            workloads,
        };
        let mut record = Record::of(binding, &measured, &self.predicted, &trace.errors);
        record.thresholds = self.preview.thresholds_after(binding, &measured);
        record.failed_on = trace
            .failed_moves
            .iter()
            .map(|(role, node)| (binding.role_name(*role), binding.plan.names.of_node(*node)))
            .collect();
        record.problems = [trace.split_brain, why, trace.doubt]
            .into_iter()
            .flatten()
            .collect();
        Ok(Record { verdict, ..record })
    }
}
