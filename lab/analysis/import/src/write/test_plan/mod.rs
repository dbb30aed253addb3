//! Writes the failover test of a listed cluster: a lab file that the simulator predicts, and that
//! `looksalive run --cluster` measures.

mod clients;

use admin::snapshot::{GroupInfo, ResourceInfo};
use admin::NodeState;

use super::scenario::{act, fault, is, within};
use super::yaml::{Yaml, list, map, raw, text};
use crate::model::{Model, kind_of};
use crate::record::Problem;

pub use clients::{OPERATOR, PlanClient, usual_port};

const HEAD: &str = "\
# A failover test. Edit `workload` and `scenario`; the rest is the cluster for the simulator.
#   looksalive run FILE                   predicts it
#   looksalive run FILE --cluster NAME    interrupts the real roles, and measures it
";

/// What a plan tests beside the moves of roles.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the rounds are independent")]
pub struct TestPlan {
    /// The roles to move, by their names in the lab; all if there is none.
    pub roles: Vec<String>,
    /// The clients that measure outages.
    pub clients: Vec<PlanClient>,
    /// Whether each node is drained.
    pub drains: bool,
    /// Whether each node is restarted.
    pub restarts: bool,
    /// Whether each node is powered off.
    pub power_offs: bool,
    /// Whether each node is cut off from the others.
    pub partitions: bool,
}

/// A running role with the nodes that it can move to.
struct Movable<'a> {
    group: &'a GroupInfo,
    home: &'a String,
    others: Vec<&'a String>,
    verb: &'static str,
}

impl Movable<'_> {
    fn to(&self, node: &str) -> Yaml {
        let mut claim = is(
            "role",
            text(&self.group.name),
            &self.group.state.to_string(),
        );
        claim.put("node", text(node));
        expecting(
            act(self.verb, [("role", &self.group.name), ("to", node)]),
            claim,
        )
    }

    fn is_replicated(&self) -> bool {
        self.verb == "failover"
    }
}

fn expecting(mut step: Yaml, claim: Yaml) -> Yaml {
    step.put("expect", claim);
    step
}

fn for_each<'a>(nodes: impl IntoIterator<Item = &'a String>, steps: Vec<Yaml>) -> Yaml {
    map([(
        "for-each",
        map([("node", list(nodes)), ("steps", Yaml::List(steps))]),
    )])
}

impl Model {
    /// Returns the lab file of a failover test.
    ///
    /// # Errors
    /// The listings describe a cluster that is not a valid lab.
    pub fn test_plan(&self, plan: &TestPlan) -> Result<String, Problem> {
        let resources = self.resources_by_group();
        let all = Vec::from_iter(
            self.running()
                .filter_map(|it| self.movable(it, resources.get(it.name.as_str())?)),
        );
        let mut checks = vec![is("node", list(self.members().map(|it| &it.name)), "up")];
        checks.extend(
            self.has_working_witness()
                .then(|| map([("witness", raw("online"))])),
        );
        checks.extend(self.all_online().into_iter().chain(synchronized(&all)));
        let (mut steps, mut head) = (
            vec![map([
                ("name", raw("health")),
                ("expect", Yaml::List(checks)),
            ])],
            HEAD.to_owned(),
        );
        let mut leave_out = |what: String| {
            head += &format!("# Not tested: {}\n", what.replace(char::is_control, " "))
        };
        for role in all
            .iter()
            .filter(|it| plan.roles.is_empty() || plan.roles.contains(&it.group.name))
        {
            match role.others.is_empty() {
                true => leave_out(format!("{} has no other node to go to", role.group.name)),
                false => steps.push(for_each(
                    role.others.iter().copied().chain([role.home]),
                    vec![role.to("each")],
                )),
            }
        }
        for node in self.members().filter(|_| plan.drains) {
            match all
                .iter()
                .find(|it| *it.home == node.name && it.others.is_empty())
            {
                Some(role) => leave_out(format!(
                    "a drain of {} would stop {}",
                    node.name, role.group.name
                )),
                None => steps.push(self.drain(&node.name, &all)),
            }
        }
        steps.extend(self.node_faults(plan, &all));
        self.file(head, steps, |lab| self.add_clients(&plan.clients, lab))
    }

    fn movable<'a>(
        &'a self,
        group: &'a GroupInfo,
        own: &[&'a ResourceInfo],
    ) -> Option<Movable<'a>> {
        let (home, replicas) = (
            group.owner.as_ref()?,
            own.iter().find_map(|it| it.replicas.as_ref()),
        );
        // An address under an OR need not be possible on the role's node.
        let is_alternative = |name: &String| {
            own.iter()
                .flat_map(|it| &it.depends)
                .any(|any| any.len() > 1 && any.contains(name))
        };
        let can_have = |node: &String| match replicas {
            Some(all) => [node, home].iter().all(|node| {
                all.iter()
                    .any(|it| it.node == **node && it.synchronous && it.instance.is_none())
            }),
            None => own.iter().all(|it| {
                it.possible_owners.is_empty()
                    || it.possible_owners.contains(node)
                    || is_alternative(&it.name)
            }),
        };
        let up = self
            .members()
            .filter(|it| it.state == NodeState::Up)
            .map(|it| &it.name);
        let verb = if replicas.is_some() {
            "failover"
        } else if own.iter().any(|it| kind_of(it).is_machine()) {
            "migrate"
        } else {
            "move"
        };
        Some(Movable {
            group,
            home,
            others: up.filter(|it| *it != home && can_have(it)).collect(),
            verb,
        })
    }

    fn all_online(&self) -> Vec<Yaml> {
        let of_state = |state: admin::GroupState| {
            let names = Vec::from_iter(
                self.running()
                    .filter(|it| it.state == state)
                    .map(|it| &it.name),
            );
            let is_all = names.len() == self.snapshot.groups.iter().filter(|it| !it.core).count();
            (!names.is_empty()).then(|| {
                is(
                    "role",
                    if is_all { raw("all") } else { list(names) },
                    &state.to_string(),
                )
            })
        };
        [admin::GroupState::Online, admin::GroupState::PartialOnline]
            .into_iter()
            .filter_map(of_state)
            .collect()
    }

    fn drain(&self, node: &str, all: &[Movable<'_>]) -> Yaml {
        let replicated = || {
            all.iter()
                .filter(|it| it.is_replicated() && it.home == node)
        };
        let mut steps =
            Vec::from_iter(replicated().filter_map(|it| Some(it.to(it.others.first()?))));
        let mut resume = act("resume", [("node", node)]);
        resume.put("failback", raw(true));
        steps.extend(
            [act("drain", [("node", node)]), resume]
                .map(|it| expecting(it, Yaml::List(self.all_online()))),
        );
        steps.extend(replicated().map(|it| it.to(node)));
        map([
            ("name", text(&format!("drain {node}"))),
            ("steps", Yaml::List(steps)),
        ])
    }

    fn node_faults(&self, plan: &TestPlan, all: &[Movable<'_>]) -> Vec<Yaml> {
        let names = || self.members().map(|it| &it.name);
        let round = |fault: Yaml, repair: Yaml| {
            let back = [within("15m", is("node", list(names()), "up"))]
                .into_iter()
                .chain(synchronized(all));
            vec![
                expecting(fault, Yaml::List(self.all_online())),
                expecting(repair, Yaml::List(back.collect())),
            ]
        };
        let mut steps = Vec::from_iter(
            plan.restarts
                .then(|| for_each(names(), round(fault("node", "each", "reboot"), Yaml::EMPTY))),
        );
        steps.extend(plan.power_offs.then(|| {
            for_each(
                names(),
                round(fault("node", "each", "power-off"), act("heal", [])),
            )
        }));
        // Two nodes can be split in only one way.
        for node in names()
            .filter(|_| plan.partitions)
            .skip(usize::from(names().count() <= 2))
        {
            let sides = Yaml::List(vec![text(node), list(names().filter(|it| *it != node))]);
            steps.extend(round(
                map([("fault", map([("partition", map([("between", sides)]))]))]),
                act("heal", []),
            ));
        }
        steps
    }
}

fn synchronized(all: &[Movable<'_>]) -> Vec<Yaml> {
    let claim = |it: &Movable<'_>| {
        within(
            "15m",
            map([
                ("replica", text(&it.group.name)),
                ("node", list(it.others.iter().chain([&it.home]))),
                ("is", raw("synchronized")),
            ]),
        )
    };
    all.iter()
        .filter(|it| it.is_replicated() && !it.others.is_empty())
        .map(claim)
        .collect()
}
