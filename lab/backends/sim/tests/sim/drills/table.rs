//! The drills of an acceptance plan for two nodes, as lab files. The tests on virtual NICs read
//! this file too.
//!
//! The role runs on n1. Sources: KB 242600 for the clients' cable, "Test node failure" of Server
//! 2003 for all cables and power, and event 1554 for the passive node's cables. That the role
//! follows a lost storage path, a killed service and a crash is inferred.

/// The kinds of witness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Witness {
    Disk,
    Share,
    Cloud,
}

/// What has to follow a drill's fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    /// The role moves to n2.
    Moves,
    /// The role moves to n2, and both nodes stay members.
    MovesBetweenMembers,
    /// The role is not interrupted.
    Stays,
    /// The role is online again without help, on either node.
    Returns,
}

/// A fault, and what has to follow.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Drill {
    pub(crate) name: &'static str,
    fault: &'static str,
    outcome: Outcome,
}

const fn drill(name: &'static str, fault: &'static str, outcome: Outcome) -> Drill {
    Drill {
        name,
        fault,
        outcome,
    }
}

#[rustfmt::skip]
const DRILLS: [Drill; 10] = [
    drill("client_cable", "nic: n1/lan, do: down", Outcome::MovesBetweenMembers),
    drill("all_cables", "nic: [n1/lan, n1/heart], do: down", Outcome::Moves),
    drill("power", "node: n1, do: power-off", Outcome::Moves),
    drill("passive_cables", "nic: [n2/lan, n2/heart], do: down", Outcome::Stays),
    drill("heartbeat_cable", "nic: n1/heart, do: down", Outcome::Stays),
    drill("witness", "witness: all, do: unreachable", Outcome::Stays),
    drill("storage_path", "path: { array: san, from: n1 }, do: drop", Outcome::Moves),
    drill("killed_service", "node: n1, do: kill-service", Outcome::Moves),
    drill("blue_screen", "node: n1, CRASH", Outcome::Moves),
    drill("switch_reboot", "network: [lan, heart], do: down", Outcome::Returns),
];

/// One drill on one design.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Case {
    pub(crate) drill: Drill,
    pub(crate) witness: Witness,
    /// The node that owns the witness.
    pub(crate) owner: &'static str,
}

/// The settings and the limits that differ between virtual and real time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pace {
    /// Further keys of the lab, of its cluster and of its array.
    pub(crate) lab: &'static str,
    pub(crate) cluster: &'static str,
    pub(crate) array: &'static str,
    /// How long a failover may take; less than any retry period.
    pub(crate) within: &'static str,
    /// How long a role is watched, and a switch is off; longer than the cluster takes to react.
    pub(crate) lasts: &'static str,
    /// The keys of a crash from which the node returns only after the takeover.
    pub(crate) crash: &'static str,
}

/// Returns each drill with each kind of witness, and either node as its owner.
pub(crate) fn cases() -> Vec<Case> {
    let mut all = Vec::new();
    for witness in [Witness::Disk, Witness::Share, Witness::Cloud] {
        for owner in ["n1", "n2"] {
            all.extend(DRILLS.map(|drill| Case {
                drill,
                witness,
                owner,
            }));
        }
    }
    all
}

impl Case {
    pub(crate) fn name(&self) -> String {
        format!("{}_{:?}_on_{}", self.drill.name, self.witness, self.owner).to_lowercase()
    }

    /// Returns the lab file.
    pub(crate) fn lab(&self, release: &str, pace: &Pace) -> String {
        let Pace {
            lab,
            cluster,
            array,
            within,
            ..
        } = pace;
        let witness = match self.witness {
            Witness::Disk => "{ disk: san/quorum }",
            Witness::Share => r"'\\FS01\witness'",
            Witness::Cloud => "{ cloud: account }",
        };
        let owner = self.owner;
        let steps = self.steps(pace);
        format!(
            "lab: 6
name: drill
{lab}
networks: {{ lan: {{ subnet: 10.30.0.0/24 }}, heart: {{ subnet: 10.30.1.0/24, role: cluster }} }}
nodes: {{ 'n[1-2]': {{ networks: [lan, heart] }} }}
storage: {{ san: {{ kind: iscsi, luns: {{ quorum: 1GiB, data: 1GiB }}, {array} }} }}
cluster:
  name: C1
  release: {release}
  address: 10.30.0.100
  witness: {witness}
  {cluster}
  roles:
    files:
      PreferredOwners: [n1]
      resources:
        disk: {{ type: Physical Disk, lun: san/data }}
        ip: {{ type: IP Address, address: 10.30.0.101 }}
        name: {{ type: Network Name, name: FILES, depends: ip and disk }}
scenario:
  - expect: {{ node: all, is: up, within: {within} }}
  - expect: {{ role: files, is: online, node: n1, within: {within} }}
  - {{ do: move, role: Cluster Group, to: {owner}, try: true }}
  - expect: {{ role: Cluster Group, is: online, node: {owner}, within: {within} }}
{steps}
"
        )
    }

    fn steps(&self, pace: &Pace) -> String {
        let Pace { within, lasts, .. } = pace;
        let fault = self.drill.fault.replace("CRASH", pace.crash);
        let moves = format!("{{ role: files, is: online, node: n2, within: {within} }}");
        let expect = match self.drill.outcome {
            Outcome::Moves => moves,
            Outcome::MovesBetweenMembers => {
                format!("[{moves}, {{ node: all, is: up, for: {lasts} }}]")
            }
            Outcome::Stays => {
                let stays = "role: files, is: online, node: n1";
                format!("{{ {stays}, for: {lasts} }}\n  - expect: {{ {stays} }}")
            }
            Outcome::Returns => {
                return format!(
                    "  - {{ fault: {{ {fault}, for: {lasts} }}, run: {lasts} }}
  - expect: {{ role: files, is: online, within: {within} }}"
                );
            }
        };
        format!("  - fault: {{ {fault} }}\n    expect: {expect}")
    }
}
