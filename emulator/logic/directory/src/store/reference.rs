//! References between objects: stored as GUIDs, shown as names, and indexed in both directions.

use super::object::Object;
use super::schema;
use super::{Guid, Sid, Store};
use std::collections::BTreeSet;

impl Object {
    /// Returns the GUIDs of all objects that it refers to.
    pub(super) fn references(&self) -> impl Iterator<Item = Guid> {
        let values = schema::references().flat_map(move |attribute| self.values(attribute));
        values.filter_map(|value| Guid::from_bytes(value))
    }

    fn refers(&self, attribute: &str, to: Guid) -> bool {
        self.values(attribute).iter().any(|value| *value == to.0)
    }
}

impl Store {
    /// Converts a distinguished name, `<GUID=…>` or `<SID=…>` to a stored reference; returns `None`
    /// if there is no such object (MS-ADTS 3.1.1.1.6).
    #[must_use]
    pub fn refer(&self, text: &[u8]) -> Option<Vec<u8>> {
        let object = self.resolve(std::str::from_utf8(text).ok()?)?;
        (!object.is_deleted()).then(|| object.guid.0.to_vec())
    }

    /// Converts a stored reference to the object's current name. A dangling reference, which only
    /// stores from earlier releases have, is returned unchanged.
    #[must_use]
    pub fn shown(&self, reference: &[u8]) -> Vec<u8> {
        let object = Guid::from_bytes(reference).and_then(|guid| self.object(guid));
        object.map_or_else(
            || reference.to_vec(),
            |object| object.name.to_string().into_bytes(),
        )
    }

    /// Returns the objects that refer to this one by `attribute`.
    pub fn referrers<'a>(
        &'a self,
        to: Guid,
        attribute: &'a str,
    ) -> impl Iterator<Item = &'a Object> {
        let all = self.referrers.get(&to).into_iter().flatten();
        all.filter_map(move |guid| self.object(*guid))
            .filter(move |object| object.refers(attribute, to))
    }

    /// Returns every group that the object is in, directly or not, the primary one first (MS-DRSR
    /// 4.1.8.3).
    #[must_use]
    pub fn groups_of<'a>(&'a self, object: &'a Object) -> Vec<&'a Object> {
        let mut seen = BTreeSet::from([object.guid]);
        let mut groups = Vec::new();
        let mut open = vec![object];
        while let Some(member) = open.pop() {
            let direct = self.referrers(member.guid, "member");
            for group in self.primary_group(member).into_iter().chain(direct) {
                if group.is("group") && seen.insert(group.guid) {
                    groups.push(group);
                    open.push(group);
                }
            }
        }
        groups
    }

    fn primary_group(&self, object: &Object) -> Option<&Object> {
        let rid = u32::try_from(object.number("primaryGroupID")?).ok()?;
        self.by_sid(self.domain.sid.account(rid))
    }

    /// Removes all references to an object that is being deleted.
    pub(super) fn forget(&mut self, gone: Guid) {
        let referrers = self.referrers.get(&gone).cloned().unwrap_or_default();
        for guid in referrers {
            let Some(mut object) = self.object(guid).cloned() else {
                continue;
            };
            for attribute in schema::references() {
                let mut values = object.values(attribute).to_vec();
                values.retain(|value| *value != gone.0);
                object.set(attribute, values);
            }
            self.commit(object);
        }
    }

    /// Returns the account or group with this security identifier, even if it is deleted.
    #[must_use]
    pub fn by_sid(&self, sid: Sid) -> Option<&Object> {
        self.object(*self.sids.get(&sid)?)
    }
}
