//! A plan as people read it, with the names of its lab.

use std::fmt;

use plan::{Names, Plan};
use play::words::{command_text, fault_text};

use super::{Act, AdminAction, SwarmPlan};
use crate::world::Options;

impl fmt::Display for SwarmPlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cluster = &self.lab.cluster;
        writeln!(
            f,
            "seed {}: {} nodes of {}, {} networks, {}, {} groups, {}",
            self.seed,
            cluster.members.len(),
            cluster.generation.label(),
            self.lab.networks.len(),
            cluster.quorum.model.label(),
            cluster.groups.len(),
            options_text(self.options)
        )?;
        // A lab that cannot be built has no names; what is in its plan goes by number.
        let plan = Plan::new(&self.lab).ok();
        let nameless = Names::default();
        let names = plan.as_ref().map_or(&nameless, |plan| &plan.names);
        let mut acts: Vec<_> = (1..).zip(&self.acts).collect();
        acts.sort_by_key(|(_, (at, _))| *at);
        for (number, (at, act)) in acts {
            let act = act_text(act, plan.as_ref(), names, cluster.members.len());
            writeln!(f, "{number:>4} {:>10.3} s  {act}", at.as_secs_f64())?;
        }
        Ok(())
    }
}

fn options_text(options: Options) -> String {
    let ties = if options.shuffle_ties {
        "ties drawn"
    } else {
        "ties in order"
    };
    match options.drift_ppm_max {
        0 => format!("{ties}, exact clocks"),
        drift => format!("{ties}, clocks up to {drift} ppm off"),
    }
}

fn act_text(act: &Act, plan: Option<&Plan>, names: &Names, members: usize) -> String {
    match act {
        Act::Break { faults, lasts } => {
            let faults: Vec<String> = faults.iter().map(|it| fault_text(it, names)).collect();
            format!("for {:.3} s: {}", lasts.as_secs_f64(), faults.join("; "))
        }
        Act::AdminAction(AdminAction::PreventQuorum(node)) => {
            let node = names.of_node(*node);
            format!("an administrator starts {node}, which shall only join")
        }
        Act::AdminAction(AdminAction::ForceQuorum(node)) => {
            format!("an administrator forces quorum on {}", names.of_node(*node))
        }
        Act::AdminAction(AdminAction::Add(node)) => {
            let again = if node.index() >= members {
                ""
            } else {
                " again"
            };
            format!("an administrator adds {}{again}", names.of_node(*node))
        }
        Act::AdminAction(AdminAction::Upgrade(node)) => {
            let node = names.of_node(*node);
            format!("an administrator gives {node} the next release")
        }
        Act::AdminAction(AdminAction::Operate(it)) => {
            format!("an administrator asks: {}", it.words(names))
        }
        Act::AdminAction(AdminAction::Command(it)) => {
            format!("an administrator asks: {}", it.words(plan))
        }
        Act::AdminAction(action) => {
            let command = action.command();
            let command = command.map(|command| command_text(&command, names));
            let command = command.unwrap_or_else(|| "nothing".to_owned());
            format!("an administrator asks: {command}")
        }
    }
}
