//! The computer objects of a cluster's names: who asks the directory for what, and when.
//!
//! The lifecycle itself is `directory::computer`. Facts: reference section 8. From 2008 on the
//! cluster's own object (CNO) makes and repairs those of the other names; before, the cluster
//! service's account did, and only for names with RequireKerberos. Setup makes the CNO with the
//! rights of whoever creates the cluster.

use base::{Feature, Generation, WallTime};
use directory::Entropy;
use directory::computer::{
    Answer, Ask, Computer, Event, Kept, Next, PASSWORD_AGE, Role, Settings, status,
};
use directory::store::{Call, Caller, Guid, NewObject, Store};
use file::model::Prestaged;
use top::restype::{NameAccount, NameEvent, NameSettings};

use super::control::AccountOperation;
use super::record::Signer;
use super::services::{ask_store, with_store};
use super::{Clocks, Services, prestaged};

/// The account of the cluster service of 2003.
const SERVICE_ACCOUNT: &str = "clussvc";
/// userAccountControl of a user whose password does not expire.
const NORMAL_ACCOUNT: &str = "66048";
/// What the CNO's own service writes when it has changed a password (event 1636).
const PASSWORD_CHANGED: u16 = 1636;

/// The accounts as the cluster uses them.
#[derive(Clone, Debug)]
pub(super) struct Accounts {
    /// The cluster's name.
    pub(super) cluster: String,
    pub(super) domain: String,
    pub(super) generation: Generation,
    /// What is kept of the object of the cluster's own name: setup makes it, and records of all
    /// names are registered as it.
    pub(super) cluster_object: Option<Kept>,
    /// Objects that are there before the cluster.
    pub(super) prestaged: Vec<Prestaged>,
}

/// What a lifecycle has led to.
#[derive(Debug)]
pub(super) struct Lived {
    /// What is kept of the object now.
    pub(super) account: NameAccount,
    /// Why the object is not in order.
    pub(super) failed: Option<Event>,
}

/// Who asks, or why nobody can, and the first step of a lifecycle.
type Begun = (Result<Caller, Event>, Next);

impl Accounts {
    /// Who signs the registrations of the cluster's names, if it has a password.
    pub(super) fn signer(&self) -> Option<Signer> {
        let kept = self.cluster_object.as_ref()?;
        Some(Signer {
            name: self.cluster.clone(),
            domain: self.domain.clone(),
            password: kept.password.clone()?,
        })
    }

    /// The object of the cluster's own name may have changed.
    fn remember(&mut self, computer: &Computer) {
        if computer.settings.role == Role::ClusterName {
            self.cluster_object = Some(computer.kept.clone());
        }
    }

    /// Whether names of these settings have computer objects.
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
        // Other objects go where the cluster's own is (reference section 8).
        let own = store.by_account(&format!("{}$", self.cluster));
        let own = own.and_then(|it| it.name.parent());
        let settings = Settings {
            name: name.to_uppercase(),
            suffix: self.domain.clone(),
            role,
            container: own.unwrap_or_else(|| store.domain().computers()),
            // The CNO is an administrator's to restore.
            recreates: role == Role::VirtualServer
                && self.generation.has(Feature::RecreatedComputerObjects),
            password_age: PASSWORD_AGE,
        };
        Computer::new(settings, kept)
    }

    /// Brings the object of a name in order, so that the name can come online.
    pub(super) fn online(
        &mut self,
        services: &mut dyn Services,
        name: &str,
        account: &NameAccount,
        at: &At,
    ) -> Lived {
        self.set_up(services, at);
        let lived = self.live(services, (name, account), at, |this, store, computer, _| {
            let caller = this.asks_as(store, computer, at.clocks.directory);
            Some((caller, computer.online()))
        });
        lived.unwrap_or_else(|| Lived::unchanged(account))
    }

    /// Runs a lifecycle of a name's object, if `begin` starts one.
    fn live(
        &mut self,
        services: &mut dyn Services,
        (name, account): (&str, &NameAccount),
        at: &At,
        begin: impl FnOnce(&Self, &Store, &mut Computer, &mut dyn Entropy) -> Option<Begun>,
    ) -> Option<Lived> {
        let (begun, mut computer) = with_store(services, |store, entropy| {
            let mut computer = self.computer(store, name, self.kept(name, account));
            (begin(self, store, &mut computer, entropy), computer)
        })?;
        let failed = match begun? {
            (Ok(caller), first) => at.play(services, &mut computer, first, |services, ask| {
                services.ask(caller, ask, at.clocks)
            }),
            (Err(event), _) => Some(event),
        };
        self.remember(&computer);
        let account = with_store(services, |store, _| keep(store, computer.kept))?;
        Some(Lived { account, failed })
    }

    /// What is known of the name's object: what the cluster database has, else what setup made.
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

    /// Makes what there is before any name comes online: the CNO, or the service's account. Setup
    /// does not run on a node, so it calls the store on every backend.
    pub(super) fn set_up(&mut self, services: &mut dyn Services, at: &At) {
        if at.is_silent || self.cluster_object.is_some() {
            return;
        }
        let now = at.clocks.directory;
        let staged = with_store(services, |store, entropy| self.stage(store, now, entropy));
        let Some((administrator, mut computer)) = staged.flatten() else {
            return;
        };
        // Setup runs on a computer whose clock is right.
        let clocks = Clocks {
            node: now,
            ..at.clocks
        };
        let first = computer.online();
        let failed = At { clocks, ..*at }.play(services, &mut computer, first, |services, ask| {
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

    /// Makes what an administrator prepares; who then sets up the CNO, if one is to be set up.
    fn stage(
        &self,
        store: &mut Store,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Option<(Caller, Computer)> {
        if !self.generation.has(Feature::ClusterNameObject) {
            if store.by_account(SERVICE_ACCOUNT).is_none() {
                add_service_account(store, now, entropy);
            }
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

    /// Whose rights count for a name's object.
    fn asks_as(&self, store: &Store, computer: &Computer, now: WallTime) -> Result<Caller, Event> {
        let missing = |status| Event::of_cluster_name(status, computer.kept.guid.is_some());
        if computer.settings.role == Role::ClusterName && computer.kept.guid.is_none() {
            return administrator(store).ok_or_else(|| missing(status::NO_SUCH_OBJECT));
        }
        let asks = match !self.generation.has(Feature::ClusterNameObject) {
            true => SERVICE_ACCOUNT.to_owned(),
            false => format!("{}$", self.cluster),
        };
        match store.by_account(&asks) {
            // What is wrong with the CNO's own object its own lifecycle finds.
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

    /// Does something to the object of a name that an administrator has asked for.
    pub(super) fn change(
        &mut self,
        services: &mut dyn Services,
        name: &str,
        account: &NameAccount,
        at: &At,
        operation: AccountOperation,
    ) -> Lived {
        let lived = self.live(
            services,
            (name, account),
            at,
            |this, store, computer, entropy| {
                let by_administrator = operation == AccountOperation::Repair
                    && computer.settings.role == Role::ClusterName;
                let caller = match administrator(store).filter(|_| by_administrator) {
                    Some(administrator) => Ok(administrator),
                    None => this.asks_as(store, computer, at.clocks.directory),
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
        lived.unwrap_or_else(|| Lived::unchanged(account))
    }

    /// Renews the password of a name when it is old enough.
    pub(super) fn rotate(
        &mut self,
        services: &mut dyn Services,
        name: &str,
        account: &NameAccount,
        at: &At,
    ) -> Option<Lived> {
        self.live(services, (name, account), at, |_, _, computer, entropy| {
            computer.due().filter(|due| *due <= at.clocks.node)?;
            let caller = computer
                .kept
                .guid
                .map_or(Caller::Anonymous, Caller::Account);
            Some((Ok(caller), computer.rotate(entropy)))
        })
    }
}

impl Lived {
    fn unchanged(account: &NameAccount) -> Self {
        Self {
            account: account.clone(),
            failed: None,
        }
    }
}

/// How the directory looks to whoever asks it.
#[derive(Clone, Copy, Debug)]
pub(super) struct At {
    pub(super) clocks: Clocks,
    /// No domain controller answers.
    pub(super) is_silent: bool,
    /// Another system answers to the name, which keeps the cluster from repairing a password.
    pub(super) in_use: bool,
}

impl At {
    /// Sends the requests of a lifecycle until it has come to its end; why it has failed.
    fn play(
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

/// Whoever creates the cluster.
fn administrator(store: &Store) -> Option<Caller> {
    let object = store.by_account("administrator")?;
    Some(Caller::Account(object.guid))
}

fn add_service_account(store: &mut Store, now: WallTime, entropy: &mut dyn Entropy) {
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
    // Without it names have nobody to ask as, and say so.
    let _named_when_it_is_missed = store.create(&new, &mut Call::new(Caller::System, now, entropy));
}

/// An event of the lifecycle as the cluster reports it.
pub(super) fn event(event: Event) -> NameEvent {
    NameEvent {
        number: u16::try_from(event.number).unwrap_or(u16::MAX),
        status: event.status,
    }
}

/// The event of a password that was renewed.
pub(super) fn renewed() -> NameEvent {
    NameEvent {
        number: PASSWORD_CHANGED,
        status: status::SUCCESS,
    }
}
