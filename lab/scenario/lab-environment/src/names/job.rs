//! Runs a network name's Active Directory, DNS and NetBIOS operations as a job on another thread.
//!
//! Real packets take time, and a lab must not wait for them. A job runs the same code as the
//! simulator on a copy of the state, with services that send packets. The lab then calls the
//! operation as usual, and that call returns the job's result instead of doing the work.

use base::ResourceId;
use directory::computer::Kept;
use top::rcm::ResourceParameters;

use super::netbios::Owner;
use super::{DirectoryFault, Names, Outcome, Requester, Services};

/// The number of DNS message ids that are reserved for one job.
const MESSAGE_IDS: u16 = 12;

/// The output of a control code and the resource host's report, or the error.
pub(super) type Finished = Result<(Vec<u8>, Outcome), u32>;

/// The operation that a job performs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Task {
    /// The name comes online.
    Online,
    /// The name registers its DNS records again, as it does once a day.
    Again,
    /// The name goes offline gracefully.
    Offline,
    /// The name carries out this control code with this input.
    Control(u32, Vec<u8>),
}

/// A task of one name, ready to run.
#[derive(Debug)]
pub struct Job {
    names: Names,
    asker: Requester,
    parameters: ResourceParameters,
    task: Task,
}

/// A job that has run.
#[derive(Clone, Debug)]
pub struct Done {
    names: Names,
    resource: ResourceId,
    /// The state of the cluster's computer object before the job.
    cluster_object: Option<Kept>,
    result: Finished,
}

impl Job {
    /// Runs the job to completion.
    #[must_use]
    pub fn run(mut self) -> Done {
        let names = &mut self.names;
        let asker = &self.asker;
        let name = &self.parameters;
        let cluster_object = names.cluster_object().cloned();
        let result = match &self.task {
            Task::Online => Ok((Vec::new(), names.online(asker, name))),
            Task::Again => Ok((Vec::new(), names.again(asker, name))),
            Task::Offline => {
                names.offline(asker, name);
                Ok(Default::default())
            }
            Task::Control(code, input) => names.control(asker, name, *code, input),
        };
        Done {
            names: self.names,
            resource: self.asker.resource,
            cluster_object,
            result,
        }
    }
}

impl Names {
    /// Returns whether real NetBIOS packets can be used for this name under the active faults. They
    /// cannot under the fault `take-name`, because the foreign host that holds the name has no real
    /// adapter, nor with WINS down, because waiting for its answer would take real time.
    #[must_use]
    pub fn answers_netbios(&self, name: &str) -> bool {
        let is_down = self
            .faults
            .iter()
            .any(|(_, fault)| *fault == DirectoryFault::WinsDown);
        !is_down && !self.netbios.as_ref().is_some_and(|it| it.is_taken(name))
    }

    /// Creates a job that reaches the directory through `services`.
    pub(crate) fn job(
        &mut self,
        asker: Requester,
        (parameters, task): (ResourceParameters, Task),
        services: Box<dyn Services>,
    ) -> Job {
        if let (Task::Online, ResourceParameters::NetworkName { name, settings, .. }) =
            (&task, &parameters)
        {
            // Set up the cluster's accounts here, once for all names, so that concurrent jobs do
            // not each do it.
            let at = self.at(&asker, name, settings);
            if let Some(accounts) = self.accounts.as_mut().filter(|it| it.wants(settings)) {
                accounts.set_up(self.services.as_mut(), &at);
            }
        }
        let names = Self {
            generation: self.generation,
            accounts: self.accounts.clone(),
            netbios: self.netbios.clone(),
            labels: self.labels.clone(),
            published: self.published.clone(),
            seen: self.seen.clone(),
            next_id: self.next_id,
            faults: self.faults.clone(),
            is_declared: self.is_declared,
            ..Self::bare(&self.domain, services)
        };
        self.next_id = self.next_id.wrapping_add(MESSAGE_IDS);
        Job {
            names,
            asker,
            parameters,
            task,
        }
    }

    /// Merges a finished job's changes into this state. Until [`Self::discard_result`], the next
    /// call of the job's operation returns the job's result instead of doing the work again.
    pub fn finish(&mut self, done: Done) {
        self.abandon(&done);
        let Done {
            mut names,
            resource,
            ..
        } = done;
        self.labels.extend(names.labels.remove_entry(&resource));
        self.published.remove(&resource);
        self.published
            .extend(names.published.remove_entry(&resource));
        if !names.seen.contains_key(&resource) {
            self.seen.remove(&resource);
        }
        if let Some((netbios, copy)) = self.netbios.as_mut().zip(names.netbios) {
            netbios.adopt(Owner::Resource(resource), copy);
        }
        self.finished = Some(done.result);
    }

    /// Keeps only a job's changes to the cluster's computer object, such as a new password. Use it
    /// instead of [`Self::finish`] if the job's resource host has ended.
    pub fn abandon(&mut self, done: &Done) {
        let now = done.names.cluster_object();
        if let Some(accounts) = &mut self.accounts
            && now != done.cluster_object.as_ref()
        {
            accounts.cluster_object = now.cloned();
        }
    }

    /// Discards the result of the last job.
    pub fn discard_result(&mut self) {
        self.finished = None;
    }

    /// Takes the outcome of a job that has just finished.
    pub(super) fn take_outcome(&mut self) -> Option<Outcome> {
        Some(self.finished.take()?.ok()?.1)
    }

    fn cluster_object(&self) -> Option<&Kept> {
        self.accounts.as_ref()?.cluster_object.as_ref()
    }
}
