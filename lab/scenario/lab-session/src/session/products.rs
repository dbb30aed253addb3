//! Faults and operations of availability groups, virtual machines and Storage Spaces Direct.

use admin_api::MigrationType;
use base::migration::Migration;
use base::{NodeId, ResourceId};
use lab_environment::products::ProductFault;
use lab_file::model::{self, Selector};
use top::api::AdminCommand;

use super::{Session, Unfit};

impl Session {
    pub(super) fn product_faults(
        &mut self,
        resource: ResourceId,
        fault: &model::ProductFault,
    ) -> Result<Vec<ProductFault>, Unfit> {
        let model::ProductFault::Sql(fault, on) = fault else {
            return Ok(vec![ProductFault::Migration(resource)]);
        };
        let nodes = self.server_nodes(resource, on.as_ref())?.into_iter();
        Ok(nodes
            .map(|node| ProductFault::Sql(resource, node, *fault))
            .collect())
    }

    /// Returns the nodes for a fault of the SQL Server resource `of`: those that the selector `on`
    /// picks, or without a selector, those where the resource runs.
    fn server_nodes(
        &mut self,
        of: ResourceId,
        on: Option<&Selector>,
    ) -> Result<Vec<NodeId>, Unfit> {
        let runs = self.world.outside.runs(of);
        match on {
            Some(selector) => {
                let mut nodes = self.victims(selector)?;
                let plan = &self.world.plan;
                let is_named = |node| selector.names(&plan.names.of_node(node));
                let servers = plan.products.sql.get(&of);
                nodes.retain(|it| is_named(*it) || servers.is_some_and(|sql| sql.runs_on(*it)));
                Ok(nodes)
            }
            None if runs.is_empty() => {
                let name = self.world.plan.names.of_resource(of);
                Err(Unfit::Unknown(format!("node on which {name} runs")))
            }
            None => Ok(runs.iter().collect()),
        }
    }

    pub(super) fn migration(
        &self,
        group: &str,
        to: Option<&str>,
        kind: MigrationType,
    ) -> Result<AdminCommand, Unfit> {
        Ok(AdminCommand::MigrateMachine {
            group: self.group(group)?,
            to: to.map(|it| self.node(it)).transpose()?,
            migration: match kind {
                MigrationType::Live => Migration::Live,
                MigrationType::Quick => Migration::Quick,
                MigrationType::Shutdown | MigrationType::TurnOff => Migration::Restart,
            },
        })
    }

    /// Returns the availability group resource of a group.
    pub(super) fn availability_group(&self, group: &str) -> Result<ResourceId, Unfit> {
        let mut resources = self.world.plan.model.of_group(self.group(group)?);
        let found = resources.find(|(_, it)| it.kind().is_replicated());
        let missing = || Unfit::Unknown(format!("availability group in group `{group}`"));
        found.map(|(id, _)| id).ok_or_else(missing)
    }
}
