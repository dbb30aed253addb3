//! The key of a resource as its DLL sees it. `Parameters` holds the private properties that
//! administrators see; the values of the key itself are common properties and can only be read.

use base::code;
use middle::database::{HiveChange, Value};

use super::{Cluster, Reply, is_same, values};
use crate::api::private::{NAME_MAX, NAMED, NAMED_MAX, SUBKEY, VALUE_MAX};
use crate::rcm::model::ResourceSettings;

/// The key that holds a DLL's subkeys other than `Parameters`, to separate them from the cluster
/// service's own subkeys.
const OTHERS: &str = "DllKeys";
/// The maximum number of keys of one resource; our limit.
const KEYS_MAX: usize = 64;
/// ERROR_NOT_ENOUGH_QUOTA
const NOT_ENOUGH_QUOTA: u32 = 1816;

impl Cluster<'_> {
    /// Returns a key's path in the cluster database, in its stored spelling, and the missing keys
    /// on that path.
    fn locate(&self, key: &str) -> Result<(String, Vec<String>), u32> {
        self.settings(self.resource)?;
        if key.len() > NAME_MAX {
            return Err(code::INVALID_NAME);
        }
        let own = ResourceSettings::key(self.resource);
        let mut parts = key.split('\\').filter(|it| !it.is_empty()).peekable();
        let mut path = match parts.next_if(|it| is_same(it, SUBKEY)) {
            Some(_) => format!("{own}\\{SUBKEY}\\{NAMED}"),
            None if parts.peek().is_some() => format!("{own}\\{OTHERS}"),
            None => own,
        };
        let mut new = Vec::new();
        for part in parts {
            let stored = self.hive.subkeys(&path).find(|it| is_same(it, part));
            let is_new = stored.is_none();
            path = format!("{path}\\{}", stored.unwrap_or(part));
            new.extend(is_new.then(|| path.clone()));
        }
        Ok((path, new))
    }

    pub(super) fn existing(&self, key: &str) -> Result<String, u32> {
        let (path, new) = self.locate(key)?;
        new.is_empty().then_some(path).ok_or(code::FILE_NOT_FOUND)
    }

    pub(super) fn writable(&self, key: &str) -> Result<String, u32> {
        let path = self.existing(key)?;
        let is_common = path == ResourceSettings::key(self.resource);
        (!is_common).then_some(path).ok_or(code::ACCESS_DENIED)
    }

    pub(super) fn create_key(
        &self,
        key: &str,
        changes: &mut Vec<HiveChange>,
    ) -> Result<Reply, u32> {
        let (_, new) = self.locate(key)?;
        if new.is_empty() {
            return Ok(Reply::number(2_u32));
        }
        let own = self.hive.extract(&[&ResourceSettings::key(self.resource)]);
        if own.keys().len() + new.len() > KEYS_MAX {
            return Err(NOT_ENOUGH_QUOTA);
        }
        // Each key is created by setting and deleting a value whose name no DLL can use. This does
        // nothing if the resource is deleted before the commit.
        for key in new {
            let name = "\0".to_owned();
            changes.push(HiveChange::Set {
                key: key.clone(),
                name: name.clone(),
                value: Value::Dword(0),
            });
            changes.push(HiveChange::Unset { key, name });
        }
        Ok(Reply::number(1_u32))
    }

    pub(super) fn values(&self, key: &str) -> Result<Vec<Reply>, u32> {
        let path = self.existing(key)?;
        let settings = self.settings(self.resource)?;
        let reply = |(name, value): (&str, &Value)| {
            let (number, data) = values::encode(value);
            Reply {
                error: 0,
                number,
                name: name.to_owned(),
                data,
            }
        };
        let mut all: Vec<Reply> = self.hive.values(&path).map(reply).collect();
        // The database stores these timeouts only if they differ from those of the resource's type,
        // so add the missing ones.
        for (name, time) in [
            ("PendingTimeout", settings.pending_timeout),
            ("DeadlockTimeout", settings.deadlock_timeout),
        ] {
            if path == ResourceSettings::key(self.resource)
                && self.hive.value(&path, name).is_none()
            {
                let millis = time.as_millis().try_into().unwrap_or(u32::MAX);
                all.push(reply((name, &Value::Dword(millis))));
            }
        }
        Ok(all)
    }

    pub(super) fn query(&self, key: &str, name: &str) -> Result<Reply, u32> {
        let mut all = self.values(key)?.into_iter();
        all.find(|it| is_same(&it.name, name))
            .ok_or(code::FILE_NOT_FOUND)
    }

    pub(super) fn set(
        &self,
        key: &str,
        name: &str,
        kind: u32,
        data: &[u8],
    ) -> Result<HiveChange, u32> {
        let stored = self.query(key, name).map(|it| it.name);
        let key = self.writable(key)?;
        let is_full = stored.is_err() && self.hive.values(&key).count() >= NAMED_MAX;
        if is_full || name.len() > NAME_MAX || data.len() > VALUE_MAX {
            return Err(NOT_ENOUGH_QUOTA);
        }
        let value = values::decode(kind, data).ok_or(code::INVALID_PARAMETER)?;
        let name = stored.unwrap_or_else(|_| name.to_owned());
        Ok(HiveChange::Set { key, name, value })
    }
}
