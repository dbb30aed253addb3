//! Creates objects: sets defaults, checks for name conflicts, and enforces the machine account
//! quota.

use super::modify::Operation;
use super::object::{Object, control};
use super::rights::{Call, Caller, Rights};
use super::{Change, Class, Guid, MAX_OBJECTS, Name, Refusal, Secrets, Store};
use crate::moment;
use rasn_ldap::ResultCode;

/// The contents of an add request.
#[derive(Clone, Debug)]
pub struct NewObject {
    /// The new object's distinguished name.
    pub name: Name,
    /// Its attributes, with case-insensitive names, and their values.
    pub attributes: Vec<(String, Vec<Vec<u8>>)>,
}

/// The classes whose objects can be added, subclasses before their superclasses.
const ADDED: [&str; 7] = [
    "computer",
    "inetOrgPerson",
    "user",
    "contact",
    "group",
    "organizationalUnit",
    "container",
];

/// The attributes that may be given for a computer that is created under the machine account quota,
/// without rights on its container (MS-ADTS 3.1.1.5.2).
const BY_QUOTA: &[&str] = &[
    "cn",
    "name",
    "objectclass",
    "samaccountname",
    "useraccountcontrol",
    "dnshostname",
    "serviceprincipalname",
    "unicodepwd",
];

impl NewObject {
    fn values(&self, attribute: &str) -> Option<&[Vec<u8>]> {
        let mut all = self.attributes.iter();
        let found = all.find(|(name, _)| name.eq_ignore_ascii_case(attribute))?;
        Some(found.1.as_slice())
    }

    fn text(&self, attribute: &str) -> Option<&str> {
        std::str::from_utf8(self.values(attribute)?.first()?).ok()
    }

    fn class(&self) -> Option<&'static Class> {
        let given = self.values("objectClass")?;
        let has = |class: &&str| {
            let mut all = given.iter();
            all.any(|one| one.eq_ignore_ascii_case(class.as_bytes()))
        };
        Class::find(ADDED.iter().find(|class| has(class))?)
    }
}

impl Store {
    /// Adds an object and returns its GUID.
    ///
    /// # Errors
    /// The refusal that Windows Server gives: name or account in use, no right and no quota left,
    /// unknown class, or an invalid attribute.
    pub fn create(&mut self, new: &NewObject, call: &mut Call<'_>) -> Result<Guid, Refusal> {
        let class = new.class().ok_or_else(|| unknown_class(new))?;
        let kind = class.name;
        let by_quota = self.admit(new, kind, call)?;
        let mut object = Object::new(Guid::random(call.entropy), new.name.clone());
        object.classify(class, &self.domain);
        object.label();
        object.set_text("instanceType", 4);
        if object.is("user") || kind == "group" {
            self.make_account(&mut object, new, kind, call)?;
        }
        self.settle_owner(&mut object, by_quota, call.caller);
        let changes = given(new);
        let rights = if by_quota {
            Rights::BY_QUOTA
        } else {
            Rights::ALL
        };
        self.apply(&mut object, &changes, rights, call)?;
        self.check_new(&object, by_quota)?;
        let stamp = moment::generalized(call.now);
        object.set_text("whenCreated", &stamp);
        object.set_text("whenChanged", &stamp);
        let guid = object.guid;
        // Consume the RID only now, so that a refused request does not use one up.
        self.next_rid += 1;
        self.commit(object);
        Ok(guid)
    }

    /// Checks the parent, the name and the caller's rights. Returns true if the caller lacks the
    /// rights, but may create the object under the machine account quota.
    fn admit(&self, new: &NewObject, kind: &str, call: &Call<'_>) -> Result<bool, Refusal> {
        let name = &new.name;
        let parent = name.parent().and_then(|parent| self.by_name(&parent));
        let parent = parent.ok_or_else(|| Refusal::no_object(format!("nothing holds {name}")))?;
        if self.by_name(name).is_some() {
            let text = format!("{name} exists already");
            return Err(Refusal::new(ResultCode::EntryAlreadyExists, 0x2071, text));
        }
        if self.objects.len() >= MAX_OBJECTS {
            return Err(Refusal::unwilling(
                0,
                format!("{MAX_OBJECTS} objects are enough"),
            ));
        }
        let rights = self.rights(call.caller, parent);
        let needed = if kind == "computer" {
            Rights::CREATE_COMPUTER
        } else {
            Rights::ALL
        };
        if rights.include(needed) {
            return Ok(false);
        }
        self.admit_by_quota(new, kind, call.caller)?;
        Ok(true)
    }

    fn admit_by_quota(&self, new: &NewObject, kind: &str, caller: Caller) -> Result<(), Refusal> {
        let denied = || Refusal::access(format!("no right to create {}", new.name));
        let Caller::Account(account) = caller else {
            return Err(denied());
        };
        if kind != "computer" {
            return Err(denied());
        }
        let foreign = new
            .attributes
            .iter()
            .find(|(name, _)| !BY_QUOTA.contains(&name.to_lowercase().as_str()));
        if let Some((name, _)) = foreign {
            return Err(Refusal::access(format!(
                "{name} is not for those who create by quota"
            )));
        }
        let quota = self.quota();
        if self.created_by_quota(account) >= quota {
            let text = format!("the quota of {quota} computer objects is used up");
            return Err(Refusal::unwilling(0x216d, text));
        }
        Ok(())
    }

    /// Returns the domain's `ms-DS-MachineAccountQuota` (reference section 8: ten unless set).
    #[must_use]
    pub fn quota(&self) -> usize {
        let domain = self.by_name(&self.domain.base());
        let number = domain.and_then(|object| object.number("ms-DS-MachineAccountQuota"));
        usize::try_from(number.unwrap_or(10)).unwrap_or(0)
    }

    fn created_by_quota(&self, account: Guid) -> usize {
        let Some(sid) = self.object(account).and_then(Object::sid) else {
            return 0;
        };
        let sid = sid.bytes();
        let theirs = |object: &&Object| {
            !object.is_deleted() && object.values("mS-DS-CreatorSID").first() == Some(&sid)
        };
        self.objects.values().filter(theirs).count()
    }

    fn make_account(
        &mut self,
        object: &mut Object,
        new: &NewObject,
        kind: &str,
        call: &mut Call<'_>,
    ) -> Result<(), Refusal> {
        let account = account_name(new, kind);
        if self.by_account(&account).is_some() {
            let text = format!("the account name {account} is in use");
            return Err(Refusal::new(ResultCode::EntryAlreadyExists, 0x524, text));
        }
        object.set_text("sAMAccountName", &account);
        let rid = self.next_rid;
        object.set("objectSid", vec![self.domain.sid.account(rid).bytes()]);
        if kind == "group" {
            object.set_text("groupType", -2_147_483_646);
            object.set_text("sAMAccountType", 268_435_456);
            return Ok(());
        }
        for zero in [
            "badPwdCount",
            "codePage",
            "countryCode",
            "badPasswordTime",
            "lastLogoff",
        ] {
            object.set_text(zero, 0);
        }
        for zero in ["lastLogon", "logonCount", "pwdLastSet"] {
            object.set_text(zero, 0);
        }
        object.set_text("accountExpires", moment::NEVER);
        if kind == "computer" {
            object.set_text("isCriticalSystemObject", "FALSE");
            object.set_text("pwdLastSet", moment::file_time(call.now));
        }
        let fresh = if kind == "computer" {
            control::WORKSTATION
        } else {
            FRESH_USER
        };
        self.set_control(object, fresh | control::PASSWORD_NOT_REQUIRED);
        let salt = self.salt(object);
        object.secrets = Some(Secrets::random(0, salt, call.entropy));
        Ok(())
    }

    fn settle_owner(&self, object: &mut Object, by_quota: bool, caller: Caller) {
        let Caller::Account(account) = caller else {
            return;
        };
        let sid = self.object(account).and_then(Object::sid);
        match (by_quota, sid) {
            (true, Some(sid)) => object.set("mS-DS-CreatorSID", vec![sid.bytes()]),
            _ => object.owner = Some(account),
        }
    }

    fn check_new(&self, object: &Object, by_quota: bool) -> Result<(), Refusal> {
        let account = object.account_name().unwrap_or_default();
        if by_quota && !account.ends_with('$') {
            let text = format!("the account name {account} of a computer must end in $");
            return Err(Refusal::unwilling(0x523, text));
        }
        if by_quota && object.control() & control::WORKSTATION == 0 {
            return Err(Refusal::access(
                "only member computers are created by quota",
            ));
        }
        Ok(())
    }
}

/// The initial `userAccountControl` of a new user, which is disabled.
const FRESH_USER: u32 = control::NORMAL | control::DISABLED;

fn unknown_class(new: &NewObject) -> Refusal {
    let text = format!("{} has no class that can be added here", new.name);
    Refusal::new(ResultCode::ObjectClassViolation, 0x207d, text)
}

/// Returns the given logon name, or else the object's own name, with `$` for a computer.
fn account_name(new: &NewObject, kind: &str) -> String {
    let own = new.name.relative().map_or("", |(_, value)| value);
    let dollar = if kind == "computer" { "$" } else { "" };
    let default = || format!("{own}{dollar}");
    new.text("sAMAccountName")
        .map_or_else(default, str::to_owned)
}

/// Converts the given attributes to changes, except class and names, which are already set.
fn given(new: &NewObject) -> Vec<Change> {
    let set = [
        "objectclass",
        "samaccountname",
        "cn",
        "ou",
        "name",
        "distinguishedname",
    ];
    let rest = new
        .attributes
        .iter()
        .filter(|(name, _)| !set.contains(&name.to_lowercase().as_str()));
    rest.map(|(name, values)| Change {
        operation: Operation::Replace,
        attribute: name.clone(),
        values: values.clone(),
    })
    .collect()
}
