//! Cases for the cluster's sockets and virtual adapter. They need a subject whose machines have
//! virtual NICs.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

use super::EVENTUALLY;
use crate::case::{Case, Mark};
use crate::lab::Lab;
use base::Generation;

pub(super) fn cases() -> Vec<Case> {
    vec![
        members_hear_each_other_on_port_3343(),
        the_virtual_adapter_has_an_address(),
    ]
}

/// The only generation of Windows Server that these cases run on. One is enough, because the nodes'
/// machines are the same in all generations.
const LAST: &[Generation] = &[Generation::V2022];

fn members_hear_each_other_on_port_3343() -> Case {
    Case {
        id: "adapters/members-hear-each-other-on-port-3343".into(),
        title: "Every member listens on port 3343 for the others".into(),
        clauses: &["HM-2"],
        source: &[("6.1", Mark::Stated)],
        generations: LAST,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).adapters())?;
            for node in ["n1", "n2"] {
                // The kernel lists sockets with their ports as hexadecimal digits: 0D0F is 3343.
                trial.succeeds(node, "grep -q ':0D0F ' /proc/net/udp")?;
                trial.succeeds(node, "grep -q ':0D0F 00000000:0000 0A ' /proc/net/tcp")?;
            }
            Ok(())
        }),
    }
}

fn the_virtual_adapter_has_an_address() -> Case {
    Case {
        id: "adapters/the-virtual-adapter-has-an-address".into(),
        title: "The virtual adapter of each member has an address of its own that the others reach"
            .into(),
        clauses: &["TM-6"],
        source: &[("13", Mark::Secondary)],
        generations: LAST,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).second_network().adapters())?;
            for (node, own) in [("n1", "169.254.1.1"), ("n2", "169.254.1.2")] {
                let command = format!("grep -qw {own} /proc/net/fib_trie");
                trial.succeeds(node, &command)?;
            }
            trial.fault("{ network: lan, do: down }")?;
            trial.run(std::time::Duration::from_secs(30));
            // The virtual adapter keeps its address when a physical network fails.
            trial.succeeds("n1", "grep -qw 169.254.1.1 /proc/net/fib_trie")?;
            trial.within(EVENTUALLY, "both are members", |seen| {
                seen.all_up(["n1", "n2"])
            })
        }),
    }
}
