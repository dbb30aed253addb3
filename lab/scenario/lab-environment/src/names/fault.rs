//! Injects and heals faults of a lab's directory services: Active Directory, DNS and NetBIOS names.

use std::time::Duration;

use base::ResourceId;
use directory::Entropy;
use directory::computer::Ask;
use directory::store::{AccountDamage, Call, Caller, Fault as StoreFault, Store};
pub use lab_file::model::AccountFault;
use nameservice::dns;

use super::netbios::Owner;
use super::{Clocks, Names};
use crate::FaultId;

/// A fault of the directory services.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DirectoryFault {
    /// A fault of the DNS server.
    Dns(dns::Fault),
    /// The DNS server's answers are delayed by this time.
    DnsSlow(Duration),
    /// No domain controller answers.
    ControllerDown,
    /// The domain's clock is ahead by this time.
    Skew(Duration),
    /// Limits the computer objects that an account without the create permission may own.
    Quota(u32),
    /// A fault of a network name's computer object.
    Account(ResourceId, AccountFault),
    /// The NetBIOS name server answers nothing.
    WinsDown,
    /// Another host registers a network name's NetBIOS names.
    NameTaken(ResourceId),
}

/// The default machine account quota (reference section 8).
const QUOTA: u32 = 10;
/// The address of the foreign host that takes a virtual server's name.
const STRANGER: std::net::Ipv4Addr = std::net::Ipv4Addr::new(192, 0, 2, 66);

impl Names {
    /// Injects a fault, which lasts until it is healed.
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

    /// Heals the faults with this id. Repairs that the cluster or an administrator has made since
    /// are kept.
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
        // Reapply remaining faults whose effect was just undone along with the healed ones.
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

    /// Passes the active DNS and WINS faults to the services. All DNS faults apply, the latest
    /// first.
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

    /// Returns the delay that faults add to DNS answers.
    pub(super) fn dns_latency(&self) -> Duration {
        let slow = self.faults.iter().rev().find_map(|(_, fault)| match fault {
            DirectoryFault::DnsSlow(by) => Some(*by),
            _ => None,
        });
        slow.unwrap_or_default()
    }

    /// Returns how far the domain's clock is ahead.
    pub fn skew(&self) -> Duration {
        let skew = self.faults.iter().rev().find_map(|(_, fault)| match fault {
            DirectoryFault::Skew(by) => Some(*by),
            _ => None,
        });
        skew.unwrap_or_default()
    }

    /// Returns whether a fault keeps all domain controllers from answering.
    pub(super) fn is_silent(&self) -> bool {
        let down =
            |(_, fault): &(FaultId, DirectoryFault)| *fault == DirectoryFault::ControllerDown;
        self.faults.iter().any(down)
    }

    /// Returns whether the lab has NetBIOS names.
    #[must_use]
    pub fn has_netbios(&self) -> bool {
        self.netbios.is_some()
    }

    /// Returns whether a network name's computer object exists in the domain.
    #[must_use]
    pub fn has_account(&self, resource: ResourceId) -> bool {
        let account = self.account_of(resource);
        let mut exists = false;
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

    /// Applies a fault to a name's computer object; returns the changes, so that healing can undo
    /// them.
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
                    // A fault on a missing account has no effect.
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
            // A fault on a missing account has no effect.
            let _missing = store.fail(fault, &mut call);
        });
    }

    /// Sends a NetBIOS name conflict demand to a virtual server's node. Returns false if the
    /// resource is not a network name or the lab has no NetBIOS.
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

/// Creates an unrelated computer object with this name, as if another computer had joined first.
fn take_account(store: &mut Store, entropy: &mut dyn Entropy, account: &str, clocks: Clocks) {
    let label = account.trim_end_matches('$');
    let ask = Ask::Create {
        name: store.domain().computers().child("CN", label),
        account: account.to_owned(),
    };
    let mut call = Call::new(Caller::System, clocks.directory, entropy);
    let _there_already = directory::computer::execute(store, &ask, clocks.node, &mut call);
}
