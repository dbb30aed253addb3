//! Manages the computer objects of a cluster's network names in the lab's Active Directory: which
//! account sends which request.
//!
//! The lifecycle itself is `directory::computer`. Facts: reference section 8. From 2008 on the
//! cluster name object (CNO) creates and repairs the objects of the other names; before, the
//! cluster service's account did, and only for names with RequireKerberos. Setup creates the CNO
//! with the rights of the administrator who creates the cluster.

use base::{Feature, Generation, WallTime};
use directory::Entropy;
use directory::computer::{
    Answer, Ask, Computer, Event, Kept, Next, PASSWORD_AGE, Role, Settings, status,
};
use directory::store::{Call, Caller, Guid, NewObject, Store};
use lab_file::model::Prestaged;
use lab_plan::Plan;
use top::rcm::ResourceParameters;
use top::restype::{NameAccount, NameEvent, NameSettings};

use super::control::AccountOperation;
use super::record::Signer;
use super::services::{ask_store, with_store};
use super::{Clocks, Services, prestaged};

/// The account of the cluster service of 2003.
const SERVICE_ACCOUNT: &str = "clussvc";
/// userAccountControl of a user whose password does not expire.
const NORMAL_ACCOUNT: &str = "66048";
/// The event that is logged when a computer object's password has been changed.
const PASSWORD_CHANGED: u16 = 1636;
/// The event that is logged when that has failed.
const PASSWORD_KEPT: u16 = 1206;

/// The cluster's state for managing its computer objects.
#[derive(Clone, Debug)]
pub(super) struct Accounts {
    /// The cluster's name.
    pub(super) cluster: String,
    pub(super) domain: String,
    pub(super) generation: Generation,
    /// The stored identity and password of the CNO. Setup creates the CNO, whose account signs the
    /// DNS registrations of all names.
    pub(super) cluster_object: Option<Kept>,
    /// Objects that exist before the cluster is created.
    pub(super) prestaged: Vec<Prestaged>,
}

/// The result of a lifecycle operation on a computer object.
#[derive(Debug)]
pub(super) struct LifecycleResult {
    /// The updated account data to store in the cluster database.
    pub(super) account: NameAccount,
    /// The failure, if the operation failed.
    pub(super) failed: Option<Event>,
}

/// The calling account (or the reason why there is none) and the first step of an operation.
type Begun = (Result<Caller, Event>, Next);

impl Accounts {
    /// Returns the account that signs DNS updates: the CNO, if it has a password, or in 2003 the
    /// service account.
    pub(super) fn signer(&self) -> Option<Signer> {
        let (name, password) = match self.generation.has(Feature::ClusterNameObject) {
            true => (
                self.cluster.as_str(),
                Some(self.cluster_object.as_ref()?.password.clone()?),
            ),
            false => (SERVICE_ACCOUNT, None),
        };
        Some(Signer {
            name: name.to_owned(),
            domain: self.domain.clone(),
            password,
        })
    }

    /// Updates the stored CNO state, if `computer` is the CNO.
    fn remember(&mut self, computer: &Computer) {
        if computer.settings.role == Role::ClusterName {
            self.cluster_object = Some(computer.kept.clone());
        }
    }

    /// Learns the CNO's state from the plan's resource for the cluster name, unless it is known.
    pub(super) fn resume(&mut self, plan: &Plan) {
        for resource in plan.model.resources.values() {
            if let ResourceParameters::NetworkName { name, settings, .. } = &resource.parameters
                && self.cluster_object.is_none()
                && self.role(name) == Role::ClusterName
            {
                let kept = self.kept(name, &settings.account);
                self.cluster_object = kept.guid.is_some().then_some(kept);
            }
        }
    }

    /// Returns whether a name with these settings has a computer object.
    pub(super) fn wants(&self, settings: &NameSettings) -> bool {
        self.generation.has(Feature::ClusterNameObject) || settings.require_kerberos
    }

    fn role(&self, name: &str) -> Role {
        let is_cluster = name.eq_ignore_ascii_case(&self.cluster);
        match is_cluster && self.generation.has(Feature::ClusterNameObject) {
            true => Role::ClusterName,
            false => Role::VirtualServer,
        }
    }

    fn computer(&self, store: &Store, name: &str, kept: Kept) -> Computer {
        let role = self.role(name);
        // Other objects are created in the CNO's container (reference section 8).
        let own = store.by_account(&format!("{}$", self.cluster));
        let own = own.and_then(|it| it.name.parent());
        let settings = Settings {
            name: name.to_uppercase(),
            suffix: self.domain.clone(),
            role,
            container: own.unwrap_or_else(|| store.domain().computers()),
            // Only an administrator can restore a deleted CNO.
            recreates: role == Role::VirtualServer
                && self.generation.has(Feature::RecreatedComputerObjects),
            password_age: PASSWORD_AGE,
        };
        Computer::new(settings, kept)
    }

    /// Creates or verifies a name's computer object, so that the name can come online.
    pub(super) fn online(
        &mut self,
        services: &mut dyn Services,
        name: &str,
        account: &NameAccount,
        at: &At,
    ) -> LifecycleResult {
        self.set_up(services, at);
        let result =
            self.run_lifecycle(services, (name, account), at, |this, store, computer, _| {
                let caller = this.caller_for(store, computer, at.clocks.directory);
                Some((caller, computer.online()))
            });
        result.unwrap_or_else(|| LifecycleResult::unchanged(account))
    }

    /// Runs a lifecycle operation on a name's object, if `begin` starts one.
    fn run_lifecycle(
        &mut self,
        services: &mut dyn Services,
        (name, account): (&str, &NameAccount),
        at: &At,
        begin: impl FnOnce(&Self, &Store, &mut Computer, &mut dyn Entropy) -> Option<Begun>,
    ) -> Option<LifecycleResult> {
        let (begun, mut computer) = with_store(services, |store, entropy| {
            let mut computer = self.computer(store, name, self.kept(name, account));
            (begin(self, store, &mut computer, entropy), computer)
        })?;
        let failed = match begun? {
            (Ok(caller), first) => {
                at.send_requests(services, &mut computer, first, |services, ask| {
                    services.ask(caller, ask, at.clocks)
                })
            }
            (Err(event), _) => Some(event),
        };
        self.remember(&computer);
        let account = with_store(services, |store, _| keep(store, computer.kept))?;
        Some(LifecycleResult { account, failed })
    }

    /// Returns the stored state of a name's object: from the cluster database, else from setup.
    fn kept(&self, name: &str, account: &NameAccount) -> Kept {
        match (Guid::parse(&account.object_guid), &self.cluster_object) {
            (None, Some(setup)) if self.role(name) == Role::ClusterName => setup.clone(),
            (None, _) => Kept::default(),
            (guid, _) => Kept {
                guid,
                password: Some(account.password.clone()),
                changed: account.changed,
            },
        }
    }

    /// Creates the CNO, or in 2003 the service account, before the first name comes online. Setup
    /// does not run on a node, so it calls the store directly on every backend.
    pub(super) fn set_up(&mut self, services: &mut dyn Services, at: &At) {
        if at.is_silent || self.cluster_object.is_some() {
            return;
        }
        let now = at.clocks.directory;
        let staged = with_store(services, |store, entropy| self.stage(store, now, entropy));
        let Some((administrator, mut computer)) = staged.flatten() else {
            return;
        };
        // Setup runs on a computer with a correct clock.
        let clocks = Clocks {
            node: now,
            ..at.clocks
        };
        let first = computer.online();
        let failed =
            At { clocks, ..*at }.send_requests(services, &mut computer, first, |services, ask| {
                ask_store(services, administrator, ask, clocks)
            });
        if let (None, Some(guid)) = (failed, computer.kept.guid) {
            with_store(services, |store, entropy| {
                if self.prestaged.iter().any(|it| self.is_own(it)) {
                    prestaged::let_create(store, guid);
                }
                let others = self.prestaged.iter().filter(|it| !self.is_own(it));
                prestaged::of_others(store, guid, others, now, entropy);
            });
            self.cluster_object = Some(computer.kept);
        }
    }

    fn is_own(&self, object: &Prestaged) -> bool {
        object.name.eq_ignore_ascii_case(&self.cluster)
    }

    /// Creates the service account or the prestaged CNO. If the CNO is still to be set up, returns
    /// the administrator and the `Computer` that runs the CNO's lifecycle.
    fn stage(
        &self,
        store: &mut Store,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Option<(Caller, Computer)> {
        if !self.generation.has(Feature::ClusterNameObject) {
            service_account(store, now, entropy);
            return None;
        }
        match self.prestaged.iter().find(|it| self.is_own(it)) {
            Some(own) => prestaged::of_cluster(store, own, now, entropy),
            None if store.by_account(&format!("{}$", self.cluster)).is_some() => return None,
            None => {}
        }
        Some((
            administrator(store)?,
            self.computer(store, &self.cluster, Kept::default()),
        ))
    }

    /// Returns the account whose rights are used for a name's object.
    fn caller_for(
        &self,
        store: &Store,
        computer: &Computer,
        now: WallTime,
    ) -> Result<Caller, Event> {
        let missing = |status| Event::of_cluster_name(status, computer.kept.guid.is_some());
        if computer.settings.role == Role::ClusterName && computer.kept.guid.is_none() {
            return administrator(store).ok_or_else(|| missing(status::NO_SUCH_OBJECT));
        }
        let asks = match !self.generation.has(Feature::ClusterNameObject) {
            true => SERVICE_ACCOUNT.to_owned(),
            false => format!("{}$", self.cluster),
        };
        match store.by_account(&asks) {
            // For work on the CNO itself, skip the logon check: the CNO's lifecycle detects its own
            // problems.
            _ if computer.settings.role == Role::ClusterName => Ok(computer
                .kept
                .guid
                .map_or(Caller::Anonymous, Caller::Account)),
            None => Err(missing(status::LOGON_FAILURE)),
            Some(object) if store.usable(object, now).is_err() => {
                Err(missing(status::ACCOUNT_DISABLED))
            }
            Some(object) => Ok(Caller::Account(object.guid)),
        }
    }

    /// Performs an operation that an administrator has requested on a name's object.
    pub(super) fn change(
        &mut self,
        services: &mut dyn Services,
        name: &str,
        account: &NameAccount,
        at: &At,
        operation: AccountOperation,
    ) -> LifecycleResult {
        let result = self.run_lifecycle(
            services,
            (name, account),
            at,
            |this, store, computer, entropy| {
                let by_administrator = operation == AccountOperation::Repair
                    && computer.settings.role == Role::ClusterName;
                let caller = match administrator(store).filter(|_| by_administrator) {
                    Some(administrator) => Ok(administrator),
                    None => this.caller_for(store, computer, at.clocks.directory),
                };
                let first = match operation {
                    AccountOperation::Repair => computer.repair(),
                    AccountOperation::Reset => computer.reset_password(entropy),
                    AccountOperation::Delete => computer.delete(false),
                    AccountOperation::Disable => computer.delete(true),
                };
                Some((caller, first))
            },
        );
        result.unwrap_or_else(|| LifecycleResult::unchanged(account))
    }

    /// Renews the password of a name when it is old enough. Server 2003 never does.
    pub(super) fn rotate(
        &mut self,
        services: &mut dyn Services,
        name: &str,
        account: &NameAccount,
        at: &At,
    ) -> Option<LifecycleResult> {
        if !self.generation.has(Feature::ClusterNameObject) {
            return None;
        }
        self.run_lifecycle(services, (name, account), at, |_, _, computer, entropy| {
            computer.due().filter(|due| *due <= at.clocks.node)?;
            let caller = computer
                .kept
                .guid
                .map_or(Caller::Anonymous, Caller::Account);
            Some((Ok(caller), computer.rotate(entropy)))
        })
    }
}

impl LifecycleResult {
    fn unchanged(account: &NameAccount) -> Self {
        Self {
            account: account.clone(),
            failed: None,
        }
    }
}

/// The conditions under which a directory request is made.
#[derive(Clone, Copy, Debug)]
pub(super) struct At {
    pub(super) clocks: Clocks,
    /// No domain controller answers.
    pub(super) is_silent: bool,
    /// Another system uses the name, which prevents the cluster from repairing a password.
    pub(super) in_use: bool,
}

impl At {
    /// Sends the requests of a lifecycle operation until it ends; returns its failure, if any.
    fn send_requests(
        &self,
        services: &mut dyn Services,
        computer: &mut Computer,
        mut next: Next,
        send: impl Fn(&mut dyn Services, &Ask) -> Answer,
    ) -> Option<Event> {
        loop {
            let answer = match next {
                Next::Ask(_) if self.is_silent => Answer::Refused(status::NO_SUCH_DOMAIN),
                Next::Ask(ask) => send(services, &ask),
                Next::Done => return None,
                Next::Failed(event) => return Some(event),
            };
            let answered = with_store(services, |_, entropy| {
                computer.answered(answer, self.in_use, self.clocks.node, entropy)
            });
            next = answered.unwrap_or(Next::Failed(Event::of_cluster_name(
                status::NO_SUCH_DOMAIN,
                true,
            )));
        }
    }
}

fn keep(store: &Store, kept: Kept) -> NameAccount {
    let object_guid = kept.guid.map(|guid| guid.digits()).unwrap_or_default();
    let is_known = !object_guid.is_empty();
    NameAccount {
        object_guid,
        creating_dc: match is_known {
            true => store.domain().controller(),
            false => String::new(),
        },
        password: kept.password.unwrap_or_default(),
        changed: kept.changed,
    }
}

/// Returns the administrator account, which creates the cluster.
fn administrator(store: &Store) -> Option<Caller> {
    let object = store.by_account("administrator")?;
    Some(Caller::Account(object.guid))
}

/// Returns the service account of 2003, which it creates at the first call. Network names report
/// an account that is missing.
pub(super) fn service_account(
    store: &mut Store,
    now: WallTime,
    entropy: &mut dyn Entropy,
) -> Option<Guid> {
    if let Some(found) = store.by_account(SERVICE_ACCOUNT) {
        return Some(found.guid);
    }
    let value = |text: &str| vec![text.as_bytes().to_vec()];
    let users = store.domain().base().child("CN", "Users");
    let new = NewObject {
        name: users.child("CN", SERVICE_ACCOUNT),
        attributes: vec![
            ("objectClass".into(), value("user")),
            ("sAMAccountName".into(), value(SERVICE_ACCOUNT)),
            ("userAccountControl".into(), value(NORMAL_ACCOUNT)),
        ],
    };
    store
        .create(&new, &mut Call::new(Caller::System, now, entropy))
        .ok()
}

/// Converts a lifecycle event to the event that the cluster reports.
pub(super) fn event(event: Event) -> NameEvent {
    NameEvent {
        number: u16::try_from(event.number).unwrap_or(u16::MAX),
        status: event.status,
    }
}

/// Returns the event for a renewal of a password, which may have `failed`.
pub(super) fn renewal(failed: Option<Event>) -> NameEvent {
    NameEvent {
        number: failed.map_or(PASSWORD_CHANGED, |_| PASSWORD_KEPT),
        status: failed.map_or(status::SUCCESS, |it| it.status),
    }
}
