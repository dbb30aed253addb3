//! Writes the failover test of a listed cluster: a lab file that the simulator predicts, and that
//! `looksalive run --cluster` measures.
//!
//! `placement` finds where each role can go, `moves` chooses the moves, and `rounds` takes the
//! nodes away in turn. A step that the cluster has to refuse is left out, with the reason.

mod clients;
mod moves;
mod placement;
mod quarantine;
mod rounds;

use admin_api::GroupState;
use lab_file::write::{Yaml, list, map, raw, text};

use super::comment;
use super::scenario::{in_listed_states, is, within};
use crate::model::Model;
use crate::notes::NoteKind;
use crate::record::Problem;
use base::some_of;
use placement::Role;

pub use clients::{OPERATOR, PlanClient, usual_port};

/// The name of the first step of a plan that is played on the real cluster.
pub const HEALTH_STEP: &str = "health";

/// How long a node may take to return, and a replica to catch up.
const RETURN_MAX: &str = "15m";

const HEAD: &str = "\
# A failover test. Edit `workload` and `scenario`; the rest is the cluster for the simulator.
#   looksalive run FILE                   predicts it
#   looksalive run FILE --cluster NAME    interrupts the real roles, and measures it
";

/// What a plan tests beside the moves of roles.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the rounds are independent")]
pub struct TestPlan {
    /// The roles to move, by their names in the lab; all but Windows' own if there is none.
    pub roles: Vec<String>,
    /// Whether each virtual machine is migrated to each host, even if there are many.
    pub all_guests: bool,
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

/// The steps of a plan so far.
struct Planner<'a> {
    model: &'a Model,
    plan: &'a TestPlan,
    /// The groups that run, with the core group.
    roles: &'a [Role<'a>],
    steps: Vec<Yaml>,
    /// What the plan leaves out, each with the reason.
    untested: Vec<String>,
}

/// A failover test as a lab file.
#[derive(Clone, Debug)]
pub struct WrittenPlan {
    /// The file.
    pub text: String,
    /// What it leaves out, and why.
    pub untested: Vec<String>,
}

impl Model {
    /// Returns the lab file of a failover test. The comments at its top say what it leaves out.
    ///
    /// # Errors
    /// The listings describe a cluster that is not a valid lab.
    pub fn test_plan(&self, plan: &TestPlan) -> Result<WrittenPlan, Problem> {
        let mut model = self.clone();
        let hidden = model.remove_hidden_groups();
        let mut planner = Planner {
            model: &model,
            plan,
            roles: &placement::roles(&model),
            steps: Vec::new(),
            untested: Vec::new(),
        };
        planner.leave_out("groups that Get-ClusterGroup does not list", &hidden);
        planner.check_health();
        planner.add_moves();
        planner.add_rounds();
        // What the lab lacks spoils the prediction, but not the test of the real cluster.
        planner.steps.extend(model.doubts().map(|mut it| {
            it.put("backends", list(["sim"]));
            it
        }));
        let doubts = model.notes.all();
        let doubts = doubts.filter(|it| it.kind == NoteKind::Inconclusive);
        let remarks = doubts
            .map(|it| comment(it.kind.heading(), &it))
            .chain(planner.untested.iter().map(|it| comment("Not tested", it)));
        let head = HEAD.to_owned() + &remarks.collect::<String>();
        let untested = planner.untested;
        let text = model.file(head, planner.steps, |lab| {
            model.add_clients(&plan.clients, lab);
            // Some releases do that, and a prediction has to be on the safe side.
            for (pool, _) in model.virtual_disks().filter_map(|it| it.split_once('/')) {
                lab.put(&format!("storage.{pool}.maintenance-on-pause"), raw(true));
            }
        })?;
        Ok(WrittenPlan { text, untested })
    }

    /// Returns the replicated disks whose copy is in sync.
    fn copies_in_sync(&self) -> impl Iterator<Item = &str> {
        let disks = self.snapshot.resources.iter();
        disks
            .filter_map(|it| it.disk.as_deref())
            .filter(|disk| self.partnership(disk).is_some_and(|it| !it.is_behind))
    }

    /// Returns the virtual disks of Storage Spaces Direct that the cluster uses.
    fn virtual_disks(&self) -> impl Iterator<Item = &str> {
        let all = self.snapshot.pools.iter().flat_map(|it| &it.virtual_disks);
        all.map(|it| it.disk.as_str()).filter(|disk| {
            let mut resources = self.snapshot.resources.iter();
            resources.any(|it| it.disk.as_deref() == Some(disk))
        })
    }
}

impl Planner<'_> {
    /// Records that the plan leaves these objects out, if there are any.
    fn leave_out(&mut self, what: &str, names: &[String]) {
        let remark = (!names.is_empty()).then(|| format!("{what}: {}", some_of(names)));
        self.untested.extend(remark);
    }

    fn check_health(&mut self) {
        let mut claims = in_listed_states(self.model.members());
        let witness = self.model.has_working_witness();
        claims.extend(witness.then(|| map([("witness", raw("online"))])));
        claims.extend(self.all_online().into_iter().chain(self.all_synchronized()));
        self.steps.push(map([
            ("name", raw(HEALTH_STEP)),
            ("expect", Yaml::List(claims)),
        ]));
    }

    /// Returns the claims that all roles run as they were listed.
    fn all_online(&self) -> Vec<Yaml> {
        let count = self
            .model
            .snapshot
            .groups
            .iter()
            .filter(|it| !it.core)
            .count();
        let of_state = |state: GroupState| {
            let groups = self.model.running().filter(|it| it.state == state);
            let names = Vec::from_iter(groups.map(|it| &it.name));
            let roles = match names.len() {
                0 => return None,
                all if all == count => raw("all"),
                _ => list(names),
            };
            Some(is("role", roles, &state.to_string()))
        };
        [GroupState::Online, GroupState::PartialOnline]
            .into_iter()
            .filter_map(of_state)
            .collect()
    }

    fn all_synchronized(&self) -> impl Iterator<Item = Yaml> {
        let replicated = self.roles.iter().filter(|it| it.is_replicated());
        replicated.filter_map(|it| self.synchronized(it))
    }

    /// Returns the claim that the partners of an availability group's primary have caught up. It
    /// leaves out the primary, because SQL Server documents readiness only for secondaries.
    fn synchronized(&self, role: &Role<'_>) -> Option<Yaml> {
        let nodes = self.model.snapshot.nodes.iter().map(|it| &it.name);
        let (partners, others): (Vec<_>, Vec<_>) = nodes.partition(|it| role.has_partner_on(it));
        if partners.len() < 2 {
            return None;
        }
        let primary = format!("owner-of({})", role.group.name);
        let nodes = map([("not", list([&primary].into_iter().chain(others)))]);
        let mut claim = is("replica", text(&role.group.name), "synchronized");
        claim.put("node", nodes);
        Some(within(RETURN_MAX, claim))
    }
}

fn expecting(mut step: Yaml, claims: impl IntoIterator<Item = Yaml>) -> Yaml {
    let mut claims = Vec::from_iter(claims);
    let only = (claims.len() == 1).then(|| claims.remove(0));
    step.put("expect", only.unwrap_or(Yaml::List(claims)));
    step
}

fn for_each<'a>(nodes: impl IntoIterator<Item = &'a String>, steps: Vec<Yaml>) -> Yaml {
    map([(
        "for-each",
        map([("node", list(nodes)), ("steps", Yaml::List(steps))]),
    )])
}
