//! What goes wrong with the directory of a lab.

use std::time::Duration;

use base::ResourceId;
use directory::Entropy;
use directory::computer::Ask;
use directory::store::{AccountDamage, Call, Caller, Fault as StoreFault, Store};
pub use file::model::AccountFault;
use nameservice::dns;

use super::netbios::Owner;
use super::{Clocks, Names};
use crate::FaultId;

/// Something that goes wrong with the directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DirectoryFault {
    /// With the name server.
    Dns(dns::Fault),
    /// The name server answers so much later.
    DnsSlow(Duration),
    /// No domain controller answers.
    ControllerDown,
    /// The clock of the domain is so far ahead of the right time.
    Skew(Duration),
    /// Whoever has no right to create computer objects may have so many.
    Quota(u32),
    /// With the computer object of a network name.
    Account(ResourceId, AccountFault),
    /// The NetBIOS name server answers nothing.
    WinsDown,
    /// A stranger takes a network name's NetBIOS names.
    NameTaken(ResourceId),
}

/// The quota of a domain that nobody has touched (reference section 8).
const QUOTA: u32 = 10;
/// Where a stranger with a virtual server's name is.
const STRANGER: std::net::Ipv4Addr = std::net::Ipv4Addr::new(192, 0, 2, 66);

impl Names {
    /// Something goes wrong until it is healed.
    pub fn add_fault(&mut self, id: FaultId, fault: DirectoryFault, clocks: Clocks) {
        self.faults.push((id, fault));
        self.make(id, fault, clocks);
        self.apply_faults();
    }

    fn make(&mut self, id: FaultId, fault: DirectoryFault, clocks: Clocks) {
        match fault {
            DirectoryFault::Quota(count) => self.set_quota(count, clocks),
            DirectoryFault::Account(resource, what) => {
                let damage = self.fail_account(resource, what, clocks);
                self.damage.extend(damage.map(|it| (id, it)));
            }
            DirectoryFault::NameTaken(resource) => self.take_name(resource, clocks),
            _ => {}
        }
    }

    /// What was made under this number is over. What the cluster or an administrator has repaired
    /// since stays as it is.
    pub fn heal(&mut self, id: FaultId, clocks: Clocks) {
        let faults = std::mem::take(&mut self.faults);
        let (healed, kept): (Vec<_>, Vec<_>) = faults.into_iter().partition(|(it, _)| *it == id);
        self.faults = kept;
        for (_, fault) in &healed {
            self.undo(*fault, clocks);
        }
        if self.damage.iter().any(|(it, _)| *it == id) {
            self.services.accounts(&mut |store, entropy| {
                let mut call = Call::new(Caller::System, clocks.directory, entropy);
                store.heal(&mut self.damage, |it| *it == id, &mut call);
            });
        }
        // Another fault may still stand for what has just been undone.
        let was_undone = |fault: DirectoryFault| {
            healed.iter().any(|(_, other)| {
                *other == fault
                    || matches!(
                        (other, fault),
                        (DirectoryFault::Quota(_), DirectoryFault::Quota(_))
                    )
            })
        };
        for (id, fault) in self
            .faults
            .clone()
            .into_iter()
            .filter(|(_, fault)| was_undone(*fault))
        {
            self.make(id, fault, clocks);
        }
        self.apply_faults();
    }

    fn undo(&mut self, fault: DirectoryFault, clocks: Clocks) {
        match fault {
            DirectoryFault::Quota(_) => self.set_quota(QUOTA, clocks),
            DirectoryFault::NameTaken(resource) => {
                if let (Some(label), Some(netbios)) =
                    (self.labels.get(&resource), &mut self.netbios)
                {
                    let owner = Owner::Stranger(STRANGER);
                    netbios.release(self.services.as_mut(), clocks.mono, owner, label);
                }
            }
            _ => {}
        }
    }

    /// Faults that last stand as long as one of their kind does. Those of the name server all
    /// apply, the latest first.
    fn apply_faults(&mut self) {
        let faults = || self.faults.iter().rev().map(|(_, fault)| *fault);
        let dns = faults().filter_map(|fault| match fault {
            DirectoryFault::Dns(fault) => Some(fault),
            _ => None,
        });
        let wins_down = faults().any(|fault| fault == DirectoryFault::WinsDown);
        self.services.set_dns_faults(&dns.collect::<Vec<_>>());
        self.services.set_netbios_down(wins_down);
    }

    /// How much later the name server answers.
    pub(super) fn dns_latency(&self) -> Duration {
        let slow = self.faults.iter().rev().find_map(|(_, fault)| match fault {
            DirectoryFault::DnsSlow(by) => Some(*by),
            _ => None,
        });
        slow.unwrap_or_default()
    }

    /// How far the domain's clock is ahead.
    pub fn skew(&self) -> Duration {
        let skew = self.faults.iter().rev().find_map(|(_, fault)| match fault {
            DirectoryFault::Skew(by) => Some(*by),
            _ => None,
        });
        skew.unwrap_or_default()
    }

    /// Whether no domain controller answers.
    pub(super) fn is_silent(&self) -> bool {
        let down = |it: &(FaultId, DirectoryFault)| it.1 == DirectoryFault::ControllerDown;
        self.faults.iter().any(down)
    }

    /// Whether the lab has NetBIOS names.
    #[must_use]
    pub fn has_netbios(&self) -> bool {
        self.netbios.is_some()
    }

    /// Whether the domain has the computer object of a network name now.
    #[must_use]
    pub fn has_account(&self, resource: ResourceId) -> bool {
        let (account, mut exists) = (self.account_of(resource), false);
        self.services.accounts(&mut |store, _| {
            exists = account
                .as_ref()
                .is_some_and(|it| store.by_account(it).is_some());
        });
        exists
    }

    fn account_of(&self, resource: ResourceId) -> Option<String> {
        let label = self.labels.get(&resource)?;
        Some(format!("{}$", label.to_uppercase()))
    }

    /// Something happens to a computer object; what that changed, if there is one.
    fn fail_account(
        &mut self,
        resource: ResourceId,
        what: AccountFault,
        clocks: Clocks,
    ) -> Option<AccountDamage> {
        let account = self.account_of(resource)?;
        let fault = match what {
            AccountFault::Disabled => Some(StoreFault::Disabled(account.clone())),
            AccountFault::Deleted => Some(StoreFault::Deleted(account.clone())),
            AccountFault::WithoutRights => Some(StoreFault::WithoutRights(account.clone())),
            AccountFault::PasswordOutOfStep => Some(StoreFault::PasswordOutOfStep(account.clone())),
            AccountFault::Taken => None,
        };
        let mut damage = None;
        self.services.accounts(&mut |store, entropy| {
            let done = store.damage(&account, |store| match &fault {
                Some(fault) => {
                    let mut call = Call::new(Caller::System, clocks.directory, entropy);
                    // An account that is not there cannot be broken either.
                    let _missing = store.fail(fault, &mut call);
                }
                None => take_account(store, entropy, &account, clocks),
            });
            damage = Some(done);
        });
        damage
    }

    fn set_quota(&mut self, count: u32, clocks: Clocks) {
        let count = usize::try_from(count).unwrap_or(usize::MAX);
        self.fail_store(&StoreFault::Quota(count), clocks);
    }

    fn fail_store(&mut self, fault: &StoreFault, clocks: Clocks) {
        self.services.accounts(&mut |store, entropy| {
            let mut call = Call::new(Caller::System, clocks.directory, entropy);
            // An account that is not there cannot be broken either.
            let _missing = store.fail(fault, &mut call);
        });
    }

    /// Somebody tells the node of a virtual server that its NetBIOS names are another's; whether it
    /// has any.
    pub fn contest_netbios(&mut self, resource: ResourceId, clocks: Clocks) -> bool {
        let (Some(label), Some(netbios)) = (self.labels.get(&resource), &mut self.netbios) else {
            return false;
        };
        netbios.contest(clocks.mono, Owner::Resource(resource), label);
        true
    }

    fn take_name(&mut self, resource: ResourceId, clocks: Clocks) {
        let (Some(label), Some(netbios)) = (self.labels.get(&resource), &mut self.netbios) else {
            return;
        };
        let owner = Owner::Stranger(STRANGER);
        let services = self.services.as_mut();
        let _became_of_it = netbios.register(services, clocks.mono, owner, label, STRANGER);
    }
}

/// A computer of that name joins the domain before the cluster makes its object.
fn take_account(store: &mut Store, entropy: &mut dyn Entropy, account: &str, clocks: Clocks) {
    let label = account.trim_end_matches('$');
    let ask = Ask::Create {
        name: store.domain().computers().child("CN", label),
        account: account.to_owned(),
    };
    let mut call = Call::new(Caller::System, clocks.directory, entropy);
    let _there_already = directory::computer::execute(store, &ask, clocks.node, &mut call);
}
