//! The lifecycle of a cluster's computer object in Active Directory, as the Network Name resource
//! drives it.
//!
//! It is a state machine: it yields the next directory request ([`Ask`]), takes the response, and
//! ends in success or with the documented event. Requests are data, so the simulator can run them
//! on a [`crate::store::Store`] ([`execute`]) and a shell on a real directory ([`Remote`]).
//! Implements reference sections 8 and 9. Deliberately not done here: DNS and NetBIOS registration,
//! and finding a domain controller.

mod ask;
mod event;
mod remote;
#[cfg(test)]
mod tests;

pub use ask::{Answer, Ask, Found, execute};
pub use base::code as status;
pub use event::Event;
pub use remote::{Remote, Wire};

use crate::Entropy;
use crate::store::object::control;
use crate::store::{Guid, Name};
use base::WallTime;
use std::time::Duration;

/// Age at which a password is renewed: three quarters of the default maximum age of 30 days, in
/// whole days. Microsoft's support states this for Server 2012 R2.
pub const PASSWORD_AGE: Duration = Duration::from_secs(22 * 24 * 3_600);

/// The kind of a cluster's computer object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The cluster name object (CNO), for the cluster's own name. It is made with the credentials
    /// of the user who creates the cluster.
    ClusterName,
    /// A virtual computer object (VCO), for any other Network Name. The CNO makes and repairs it.
    VirtualServer,
}

/// The desired settings of a computer object.
#[derive(Clone, Debug)]
pub struct Settings {
    /// NetBIOS name, `VS1`.
    pub name: String,
    /// DNS suffix, `corp.example`.
    pub suffix: String,
    /// Whether it is the CNO or a VCO.
    pub role: Role,
    /// The container for new objects.
    pub container: Name,
    /// Whether a deleted object is created again (Server 2012 and later; reference section 8).
    pub recreates: bool,
    /// Age at which the password is renewed.
    pub password_age: Duration,
}

impl Settings {
    /// Returns the logon name, such as `VS1$`.
    #[must_use]
    pub fn account(&self) -> String {
        format!("{}$", self.name)
    }

    fn host(&self) -> String {
        format!("{}.{}", self.name.to_lowercase(), self.suffix)
    }

    /// Returns the service principal names, as public scripts list them for clusters.
    #[must_use]
    pub fn services(&self) -> Vec<String> {
        let classes: &[&str] = match self.role {
            Role::VirtualServer => &["HOST", "MSClusterVirtualServer"],
            Role::ClusterName => &[
                "HOST",
                "MSClusterVirtualServer",
                "MSServerClusterMgmtAPI",
                "MSServerCluster",
            ],
        };
        let both = |class: &&str| {
            [
                format!("{class}/{}", self.name),
                format!("{class}/{}", self.host()),
            ]
        };
        classes.iter().flat_map(both).collect()
    }
}

/// The data about the object that the cluster database stores (reference section 2.1).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Kept {
    /// Its GUID, by which it is found again.
    pub guid: Option<Guid>,
    /// Its password.
    pub password: Option<String>,
    /// The time at which the password was set.
    pub changed: WallTime,
}

/// The next step for the Network Name resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Next {
    /// Send this request, and pass the response to [`Computer::answered`].
    Ask(Ask),
    /// The operation succeeded. [`Computer::kept`] may have changed and must be saved.
    Done,
    /// The operation failed; StatusKerberos is the status of the event.
    Failed(Event),
}

/// The request that the lifecycle is waiting on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Idle,
    Finding,
    FindingByName,
    Creating,
    Renaming,
    Resetting { repairs: bool },
    Describing,
    LoggingOn { again: bool },
    Rotating,
    Deleting,
    Disabling,
}

/// The lifecycle of one computer object.
#[derive(Clone, Debug)]
pub struct Computer {
    /// The object's desired settings.
    pub settings: Settings,
    /// The data that the cluster database stores.
    pub kept: Kept,
    stage: Stage,
    /// A new password that has been sent; it is stored once the directory accepts it.
    fresh: Option<String>,
    control: u32,
    /// Whether an administrator's Repair is running, which enables or recreates the object.
    repairs: bool,
}

impl Computer {
    /// Creates the lifecycle of an object from its stored data.
    #[must_use]
    pub fn new(settings: Settings, kept: Kept) -> Self {
        Self {
            settings,
            kept,
            stage: Stage::Idle,
            fresh: None,
            control: 0,
            repairs: false,
        }
    }

    /// Begins to bring the name online: find, create or take over, log on.
    pub fn online(&mut self) -> Next {
        match self.kept.guid {
            Some(guid) => self.ask(Stage::Finding, Ask::FindByGuid(guid)),
            None => self.find_by_name(),
        }
    }

    /// Begins a repair, with the caller's rights. An existing object is enabled and gets its names
    /// and a new password; a missing one is created again.
    pub fn repair(&mut self) -> Next {
        self.repairs = true;
        self.online()
    }

    /// Begins to give the object a new password, without the old one.
    pub fn reset_password(&mut self, entropy: &mut dyn Entropy) -> Next {
        match self.kept.guid {
            Some(guid) => self.reset(guid, true, entropy),
            None => self.find_by_name(),
        }
    }

    /// Returns when the password is due for renewal.
    #[must_use]
    pub fn due(&self) -> Option<WallTime> {
        let age = u64::try_from(self.settings.password_age.as_millis()).unwrap_or(u64::MAX);
        self.kept.password.as_ref()?;
        Some(WallTime(self.kept.changed.0.saturating_add(age)))
    }

    /// Begins to renew the password as the object itself.
    pub fn rotate(&mut self, entropy: &mut dyn Entropy) -> Next {
        let (Some(guid), Some(old)) = (self.kept.guid, self.kept.password.clone()) else {
            return Next::Done;
        };
        let new = random_password(entropy);
        self.fresh = Some(new.clone());
        self.ask(Stage::Rotating, Ask::ChangePassword { guid, old, new })
    }

    /// Begins to delete the object, or only to disable it if `keeps` is set.
    pub fn delete(&mut self, keeps: bool) -> Next {
        match self.kept.guid {
            None => Next::Done,
            Some(guid) if keeps => self.ask(Stage::Disabling, Ask::Disable(guid)),
            Some(guid) => self.ask(Stage::Deleting, Ask::Delete(guid)),
        }
    }

    /// Processes the directory's response. `in_use` is true if another system answers to the name,
    /// which prevents the cluster from repairing a password (KB 2797272).
    pub fn answered(
        &mut self,
        answer: Answer,
        in_use: bool,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Next {
        let stage = std::mem::replace(&mut self.stage, Stage::Idle);
        match (stage, answer) {
            // For a known object, a missing controller is reported as a failed GUID lookup (KB
            // 950805).
            (Stage::Finding, Answer::Refused(status::NO_SUCH_DOMAIN)) => {
                self.fail(Event::update(status::NO_SUCH_DOMAIN))
            }
            (Stage::Deleting, Answer::Refused(status::NO_SUCH_DOMAIN)) => {
                self.fail(Event::delete(status::NO_SUCH_DOMAIN))
            }
            (Stage::Disabling, Answer::Refused(status::NO_SUCH_DOMAIN)) => {
                self.fail(Event::disable(status::NO_SUCH_DOMAIN))
            }
            (_, Answer::Refused(status::NO_SUCH_DOMAIN)) => self.fail(Event::no_controller()),
            (Stage::Finding, Answer::Found(Some(found))) => self.found_own(&found, entropy),
            (Stage::Finding, Answer::Found(None)) if self.settings.recreates || self.repairs => {
                self.kept = Kept::default();
                self.find_by_name()
            }
            (Stage::Finding, Answer::Found(None)) => {
                self.fail(Event::update(status::NO_SUCH_OBJECT))
            }
            (Stage::FindingByName, Answer::Found(None)) => self.create(),
            (Stage::FindingByName, Answer::Found(Some(found))) => self.take_over(&found, entropy),
            (Stage::Creating, Answer::Created(guid)) => {
                self.kept.guid = Some(guid);
                self.control = control::WORKSTATION;
                self.reset(guid, false, entropy)
            }
            (Stage::Creating, Answer::Refused(status)) => self.fail(Event::create(status)),
            (Stage::Renaming, Answer::Refused(status)) => self.fail(Event::rename(status)),
            // Keys are salted with the name, so a rename needs a new password.
            (Stage::Renaming, Answer::Done) => match self.kept.guid {
                Some(guid) => self.reset(guid, false, entropy),
                None => self.find_by_name(),
            },
            (Stage::Resetting { repairs }, Answer::Done) => self.is_reset(repairs, now),
            (Stage::Describing, Answer::Done) => self.log_on(false),
            (Stage::LoggingOn { .. } | Stage::Disabling, Answer::Done) => Next::Done,
            (Stage::LoggingOn { again }, Answer::Refused(status)) => {
                self.not_logged_on(status, again || in_use, entropy)
            }
            (Stage::Rotating, Answer::Done) => {
                self.keep_fresh(now);
                Next::Done
            }
            (Stage::Deleting, Answer::Done | Answer::Refused(status::NO_SUCH_OBJECT)) => {
                self.kept = Kept::default();
                Next::Done
            }
            (Stage::Deleting, Answer::Refused(status)) => self.fail(Event::delete(status)),
            (Stage::Disabling, Answer::Refused(status)) => self.fail(Event::disable(status)),
            (_, Answer::Refused(status)) => self.fail(Event::update(status)),
            // A response that does not match the request fails without changing the stored data.
            _ => Next::Failed(Event::update(status::LOGON_FAILURE)),
        }
    }

    fn ask(&mut self, stage: Stage, ask: Ask) -> Next {
        self.stage = stage;
        Next::Ask(ask)
    }

    fn fail(&mut self, event: Event) -> Next {
        self.fresh = None;
        Next::Failed(event)
    }

    fn find_by_name(&mut self) -> Next {
        let account = self.settings.account();
        self.ask(Stage::FindingByName, Ask::FindByAccount(account))
    }

    fn create(&mut self) -> Next {
        let name = self.settings.container.child("CN", &self.settings.name);
        let account = self.settings.account();
        self.ask(Stage::Creating, Ask::Create { name, account })
    }

    /// Takes over an existing object. A prestaged CNO must be disabled, as proof that it is unused;
    /// a VCO need not be.
    fn take_over(&mut self, found: &Found, entropy: &mut dyn Entropy) -> Next {
        let in_use = found.control & control::DISABLED == 0;
        if self.settings.role == Role::ClusterName && in_use {
            return self.fail(Event::create(status::ACCOUNT_EXISTS));
        }
        self.kept.guid = Some(found.guid);
        self.control = found.control;
        self.reset(found.guid, false, entropy)
    }

    fn found_own(&mut self, found: &Found, entropy: &mut dyn Entropy) -> Next {
        self.control = found.control;
        if found.control & control::DISABLED != 0 && !self.repairs {
            return self.fail(Event::update(status::ACCOUNT_DISABLED));
        }
        let account = self.settings.account();
        if !found.account.eq_ignore_ascii_case(&account) {
            let guid = found.guid;
            let label = self.settings.name.clone();
            let ask = Ask::Rename {
                guid,
                label,
                account,
            };
            return self.ask(Stage::Renaming, ask);
        }
        match self.repairs {
            true => self.reset(found.guid, false, entropy),
            false => self.log_on(false),
        }
    }

    fn reset(&mut self, guid: Guid, repairs: bool, entropy: &mut dyn Entropy) -> Next {
        let password = random_password(entropy);
        self.fresh = Some(password.clone());
        self.ask(
            Stage::Resetting { repairs },
            Ask::ResetPassword { guid, password },
        )
    }

    fn is_reset(&mut self, repairs: bool, now: WallTime) -> Next {
        self.keep_fresh(now);
        match self.kept.guid {
            Some(guid) if !repairs => self.describe(guid),
            _ => self.log_on(true),
        }
    }

    fn keep_fresh(&mut self, now: WallTime) {
        self.kept.password = self.fresh.take();
        self.kept.changed = now;
    }

    /// Asks the directory to set the host name, the service names and, last, the bits that enable
    /// the object.
    fn describe(&mut self, guid: Guid) -> Next {
        let unset = control::DISABLED | control::PASSWORD_NOT_REQUIRED;
        let bits = self.control & !unset | control::WORKSTATION;
        let ask = Ask::Describe {
            guid,
            host: self.settings.host(),
            services: self.settings.services(),
            // Write userAccountControl only to enable a disabled object. A new object needs no
            // change, and creating it under the machine account quota gives no right to these bits.
            control: (self.control & control::DISABLED != 0).then_some(bits),
        };
        self.ask(Stage::Describing, ask)
    }

    fn log_on(&mut self, again: bool) -> Next {
        let ask = Ask::LogOn {
            account: self.settings.account(),
            password: self.kept.password.clone().unwrap_or_default(),
        };
        self.ask(Stage::LoggingOn { again }, ask)
    }

    /// Handles a failed logon. The CNO resets a VCO's password once; the CNO's own password needs
    /// an administrator's Repair.
    fn not_logged_on(&mut self, status: u32, last: bool, entropy: &mut dyn Entropy) -> Next {
        let repairs = status == status::LOGON_FAILURE && self.settings.role == Role::VirtualServer;
        match self.kept.guid {
            Some(guid) if repairs && !last => self.reset(guid, true, entropy),
            _ => self.fail(Event::log_on(status)),
        }
    }
}

/// Generates a password of 32 random characters, plus one of each kind that complexity requires.
fn random_password(entropy: &mut dyn Entropy) -> String {
    let mut bytes = [0_u8; 32];
    entropy.fill(&mut bytes);
    let letters = bytes.iter().map(|byte| char::from(b'!' + byte % 94));
    letters.chain("aA1.".chars()).collect()
}
