//! The virtual world as a stage for scenarios.

use std::collections::BTreeMap;

use base::{
    DiskId, Generation, NodeClusterState, NodeId, NodeSet, PaxosTag, RequestId, ResourceId,
    StartMode, Timestamp,
};
use middle::settings::Witness;
use node::Picture;
use plan::Plan;
use play::checkers::{Change, Overlap, Violation};
use play::log::Log;
use play::{Asked, Breakable, Machines, Stage, Stop, Unable, memory};
use surroundings::files::{FileAnswer, FileIo};
use surroundings::net::{Networks, Rule};
use surroundings::outside::Outside;
use surroundings::share::Share;
use surroundings::tap::FrameSeen;
use surroundings::{Fault, FaultId, Life};
use top::api::AdminCommand;
use top::restype::CheckpointKey;

use crate::service::Service;
use crate::world::World;

impl<S: Service> Stage for World<S> {
    fn backend(&self) -> &'static str {
        "sim"
    }

    fn plan(&self) -> &Plan {
        self.plan()
    }

    fn now(&self) -> Timestamp {
        self.now()
    }

    fn changes(&self) -> u64 {
        self.changes()
    }

    fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        self.run_to_change(limit)
    }

    fn life(&self, node: NodeId) -> Life {
        self.life(node)
    }

    fn live(&self) -> NodeSet {
        self.live()
    }

    fn picture(&self, node: NodeId) -> Option<&Picture> {
        self.picture(node)
    }

    fn networks(&self) -> &Networks {
        self.networks()
    }

    fn outside(&self) -> &Outside {
        self.outside()
    }

    fn share(&self) -> Option<&Share> {
        self.share()
    }

    fn holder(&self, disk: DiskId) -> Option<NodeId> {
        self.storage().holder(disk)
    }

    fn serves(&self, node: NodeId, disk: DiskId) -> bool {
        let storage = self.storage();
        storage.reaches(node, disk, self.networks()) && storage.is_healthy(disk)
    }

    fn witness_tag(&self) -> Option<PaxosTag> {
        match self.plan().settings.witness {
            Witness::Disk(disk) => {
                let storage = self.storage();
                middle::database::witness_tag(|offset, bytes| storage.peek(disk, offset, bytes))
            }
            Witness::Share | Witness::Cloud | Witness::None => None,
        }
    }

    fn cluster_state(&self, node: NodeId) -> Option<NodeClusterState> {
        self.cluster_state(node)
    }

    fn share_flags(&self, resource: ResourceId) -> Option<u32> {
        self.outside().share_flags(resource)
    }

    fn is_broken(&self, node: NodeId, resource: ResourceId) -> bool {
        self.is_broken(node, resource)
    }

    fn log(&self) -> &Log {
        self.log()
    }

    fn frames(&self) -> Option<&[FrameSeen]> {
        Some(self.frames())
    }

    fn note_step(&mut self, text: &str) {
        self.note_step(text);
    }

    fn keep_checkers(&mut self, keep: &dyn Fn(&str) -> bool) {
        self.keep_checkers(keep);
    }

    fn violations(&self) -> &[Violation] {
        self.jury().violations()
    }

    fn unchecked(&self) -> Vec<&'static str> {
        self.jury().unchecked().to_vec()
    }

    fn finish_checks(&mut self) {
        self.judge(&Change::Time);
    }

    fn overlaps(&self) -> Vec<Overlap> {
        self.jury().overlaps().cloned().collect()
    }

    fn end_lab(&mut self) {
        self.judge(&Change::LabEnded { leftovers: &[] });
    }

    fn trace_hash(&self) -> String {
        self.trace().hash()
    }

    fn next_fault(&mut self) -> FaultId {
        self.standing().number()
    }

    fn make(&mut self, id: FaultId, fault: Fault) -> Result<(), Unable> {
        self.break_it(id, fault)
    }

    fn make_rules(&mut self, id: FaultId, rules: Vec<Rule>) {
        self.break_all(id, rules);
    }

    fn lift_network_rules(&mut self, rules: &[Rule]) {
        self.lift_network_rules(|rule| rules.contains(rule));
    }

    fn switch_on(&mut self, node: NodeId) {
        self.end_power_faults(node);
    }

    fn heal(&mut self, id: FaultId) {
        self.heal_it(id);
    }

    fn ask(&mut self, node: NodeId, command: AdminCommand) -> RequestId {
        self.ask(node, command)
    }

    fn call(&mut self, node: NodeId, command: AdminCommand) -> RequestId {
        self.call(node, command)
    }

    fn asked(&self, request: RequestId) -> Option<&Asked> {
        self.asked(request)
    }

    fn file_io(
        &mut self,
        share: ResourceId,
        at: NodeId,
        io: FileIo,
    ) -> Result<Option<FileAnswer>, Unable> {
        Ok(self.file_io(share, at, io))
    }

    fn start_service(&mut self, node: NodeId, start: StartMode) -> Result<(), Unable> {
        self.start_with(node, start);
        Ok(())
    }

    fn stop_service(&mut self, node: NodeId) -> Result<(), Unable> {
        self.stop(node);
        Ok(())
    }

    fn upgrade(&mut self, node: NodeId, to: Generation) -> Result<(), Unable> {
        self.install(node, to);
        Ok(())
    }

    fn version(&self, node: NodeId) -> Generation {
        let machine = self.machine(node);
        machine.map_or(self.plan().generation, |it| it.version)
    }

    /// All nodes are this process.
    fn node_memory(&self) -> Result<u64, Unable> {
        let nodes = u64::try_from(self.plan().members.len()).unwrap_or(u64::MAX);
        let all = memory::most_of(None);
        all.map(|all| all / nodes.max(1)).ok_or_else(|| Unable {
            backend: "sim",
            what: "tell how much memory this process has used".to_owned(),
        })
    }

    fn registry(&self, node: NodeId) -> Option<BTreeMap<CheckpointKey, Vec<u8>>> {
        Some(self.registry(node).clone())
    }

    fn write_registry(
        &mut self,
        node: NodeId,
        key: CheckpointKey,
        data: Vec<u8>,
    ) -> Result<(), Unable> {
        self.write_registry(node, key, data);
        Ok(())
    }
}
