//! The persistent state of the name server: each registration with its expiry.
//!
//! Without it, a name would be unknown after a restart until its owner refreshes it, days later.

use std::net::Ipv4Addr;
use std::time::Duration;

use base::{Now, Timestamp, WallTime};
use serde::{Deserialize, Serialize};

use super::name::NetbiosName;
use super::wins::Server;

/// The complete state of a name after a change. Replaying changes in order restores the table.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptName {
    /// The encoded name, in hexadecimal digits.
    pub name: String,
    /// The name flags that it was registered with.
    pub flags: u16,
    /// The addresses with their expiry times in milliseconds since 1970. If empty, the name was
    /// released.
    pub addresses: Vec<(Ipv4Addr, u64)>,
}

impl Server {
    /// Replays stored changes, and starts to track new ones.
    ///
    /// # Errors
    /// When a name is damaged.
    pub fn restore(&mut self, now: Now, kept: &[KeptName]) -> Result<(), String> {
        for one in kept {
            let damaged = || format!("`{}` is not a valid name", one.name);
            let name = hex::decode(&one.name)
                .ok()
                .and_then(|bytes| NetbiosName::decode(&bytes, 0))
                .ok_or_else(damaged)?
                .0;
            let until =
                |until: u64| now.mono + Duration::from_millis(until.saturating_sub(now.wall.0));
            let addresses = one.addresses.iter().map(|(it, at)| (*it, until(*at)));
            let addresses = addresses.filter(|(_, until)| *until > now.mono);
            self.table.restore(name, one.flags, addresses.collect());
        }
        self.table.remember();
        Ok(())
    }

    /// Returns all registrations.
    #[must_use]
    pub fn kept(&self, now: Now) -> Vec<KeptName> {
        let names = self.table.names();
        names.map(|name| self.keep(name, now)).collect()
    }

    /// Returns the changes since the last call. There are none before [`Self::restore`].
    pub fn take_changes(&mut self, now: Now) -> Vec<KeptName> {
        let changed = self.table.take_changed();
        changed.iter().map(|name| self.keep(name, now)).collect()
    }

    fn keep(&self, name: &NetbiosName, now: Now) -> KeptName {
        let entry = self.table.entry(name);
        let until = |(address, until): &(Ipv4Addr, Timestamp)| (*address, wall(*until, now).0);
        let mut bytes = Vec::new();
        name.encode(&mut bytes);
        KeptName {
            name: hex::encode(bytes),
            flags: entry.map_or(0, |it| it.flags),
            addresses: entry.map_or_else(Vec::new, |it| it.addresses.iter().map(until).collect()),
        }
    }
}

fn wall(at: Timestamp, now: Now) -> WallTime {
    let left = u64::try_from(at.since(now.mono).as_millis()).unwrap_or(u64::MAX);
    WallTime(now.wall.0.saturating_add(left))
}
