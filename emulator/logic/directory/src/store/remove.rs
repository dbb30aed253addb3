//! Deleting, which leaves a tombstone, and renaming.

use super::object::{Object, control};
use super::rights::{Call, Rights};
use super::{Guid, Name, Refusal, Store};
use crate::moment;
use rasn_ldap::ResultCode;

/// The attributes that a tombstone keeps.
const KEPT: &[&str] = &[
    "objectClass",
    "objectGUID",
    "objectSid",
    "sAMAccountName",
    "instanceType",
    "uSNCreated",
    "whenCreated",
    "dNSHostName",
    "userAccountControl",
];

impl Store {
    /// Deletes an object and, if `tree`, all below it.
    ///
    /// # Errors
    /// The caller lacks the right, the object has children, or the directory needs it.
    pub fn delete(&mut self, target: Guid, tree: bool, call: &Call<'_>) -> Result<(), Refusal> {
        let gone = || Refusal::no_object(format!("no object {target}"));
        let object = self
            .object(target)
            .filter(|object| !object.is_deleted())
            .ok_or_else(gone)?;
        self.may_remove(object, call)?;
        let name = object.name.clone();
        if !tree && self.has_children(&name) {
            let text = format!("{name} holds other objects");
            return Err(Refusal::new(ResultCode::NotAllowedOnNonLeaf, 0x2015, text));
        }
        let doomed: Vec<Guid> = self.within(&name).map(|object| object.guid).collect();
        for guid in doomed {
            self.make_tombstone(guid, call);
        }
        Ok(())
    }

    fn may_remove(&self, object: &Object, call: &Call<'_>) -> Result<(), Refusal> {
        let name = &object.name;
        let needed = object.text("isCriticalSystemObject") == Some("TRUE");
        if needed || object.control() & control::SERVER != 0 {
            return Err(Refusal::unwilling(
                0x209a,
                format!("the directory needs {name}"),
            ));
        }
        if !self.rights(call.caller, object).include(Rights::DELETE) {
            return Err(Refusal::access(format!("no right to delete {name}")));
        }
        Ok(())
    }

    /// Turns an object into a tombstone in the container of deleted objects.
    fn make_tombstone(&mut self, guid: Guid, call: &Call<'_>) {
        let Some(old) = self.object(guid).cloned() else {
            return;
        };
        let (attribute, value) = old.name.relative().unwrap_or(("CN", ""));
        let marked = format!("{value}\nDEL:{guid}");
        let place = self.domain.deleted();
        let mut object = Object::new(guid, place.child(attribute, &marked));
        for kept in KEPT {
            object.set(kept, old.values(kept).to_vec());
        }
        if let Some(parent) = old.name.parent() {
            object.set_text("lastKnownParent", parent);
        }
        object.set_text("cn", &marked);
        object.set_text("name", &marked);
        object.set_text("isDeleted", "TRUE");
        object.set_text("whenChanged", moment::generalized(call.now));
        self.forget(guid);
        self.commit(object);
    }

    /// Renames or moves an object with its subtree.
    ///
    /// # Errors
    /// The caller lacks the right, the new parent does not exist, or the name is in use.
    pub fn rename(&mut self, target: Guid, name: &Name, call: &Call<'_>) -> Result<(), Refusal> {
        let object = self.object(target);
        let object = object.ok_or_else(|| Refusal::no_object(format!("no object {target}")))?;
        let old = object.name.clone();
        let needed = object.text("isCriticalSystemObject") == Some("TRUE");
        if needed || !self.rights(call.caller, object).include(Rights::WRITE) {
            return Err(Refusal::access(format!("no right to rename {old}")));
        }
        let parent = name
            .parent()
            .filter(|parent| self.by_name(parent).is_some());
        if parent.is_none_or(|parent| parent.is_within(&old)) {
            return Err(Refusal::no_object(format!("nothing holds {name}")));
        }
        if self.by_name(name).is_some_and(|other| other.guid != target) {
            let text = format!("{name} exists already");
            return Err(Refusal::new(ResultCode::EntryAlreadyExists, 0x2071, text));
        }
        let moved: Vec<Object> = self.within(&old).cloned().collect();
        for mut object in moved {
            object.name = object.name.moved(&old, name);
            object.label();
            self.commit(object);
        }
        Ok(())
    }
}
