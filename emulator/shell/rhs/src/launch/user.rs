//! Looks up the user that runs a command. As container engines do, this reads `/etc/passwd` and
//! `/etc/group` itself: the name service libraries of a container image may not fit our C library.

use std::os::unix::fs::MetadataExt;
use std::{fs, io};

use nix::unistd::{Gid, Uid, getegid, geteuid, setgid, setgroups, setuid};

use super::context;

/// A user of this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    name: String,
    home: String,
    uid: u32,
    gid: u32,
    /// Its supplementary groups.
    groups: Vec<u32>,
}

impl User {
    /// Looks up `USER[:GROUP]`. A numeric user needs no entry; its default group is then root's.
    ///
    /// # Errors
    /// When this machine has no user or group of the name.
    pub fn find(text: &str) -> io::Result<Self> {
        let read = |path| fs::read_to_string(path).unwrap_or_default();
        Self::among(text, &read("/etc/passwd"), &read("/etc/group")).map_err(io::Error::other)
    }

    /// Returns the user id and the id of the primary group.
    #[must_use]
    pub fn ids(&self) -> (u32, u32) {
        (self.uid, self.gid)
    }

    /// Returns whether this process already runs as this user and group.
    #[must_use]
    pub fn is_caller(&self) -> bool {
        (self.uid, self.gid) == (geteuid().as_raw(), getegid().as_raw())
    }

    /// Returns whether a directory's mode gives this user search permission.
    pub(super) fn may_search(&self, directory: &fs::Metadata) -> bool {
        let bit = match (directory.uid(), directory.gid()) {
            _ if self.uid == 0 => return true,
            (owner, _) if owner == self.uid => 0o100,
            (_, group) if group == self.gid || self.groups.contains(&group) => 0o010,
            _ => 0o001,
        };
        directory.mode() & bit != 0
    }

    pub(super) fn switch_to(&self) -> io::Result<()> {
        let groups: Vec<Gid> = self.groups.iter().copied().map(Gid::from_raw).collect();
        setgroups(&groups)
            .and_then(|()| setgid(Gid::from_raw(self.gid)))
            .and_then(|()| setuid(Uid::from_raw(self.uid)))
            .map_err(context(format!("cannot become user `{}`", self.name)))
    }

    pub(super) fn environment(&self) -> [(&str, &str); 3] {
        let name = self.name.as_str();
        [("HOME", &self.home), ("USER", name), ("LOGNAME", name)]
    }

    fn among(text: &str, users: &str, groups: &str) -> Result<Self, String> {
        let (user, group) = text
            .split_once(':')
            .map_or((text, None), |(user, group)| (user, Some(group)));
        let (uid, entry) = look_up(users, user, "user")?;
        let name = entry.first().copied().unwrap_or(user);
        let (gid, groups) = match group {
            Some(group) => (look_up(groups, group, "group")?.0, Vec::new()),
            None => (number(&entry, 3).unwrap_or(0), memberships(groups, name)),
        };
        Ok(Self {
            name: name.to_owned(),
            home: entry.get(5).copied().unwrap_or("/").to_owned(),
            uid,
            gid,
            groups,
        })
    }
}

/// Returns the id for a name or number, and the fields of its entry if it has one.
fn look_up<'a>(table: &'a str, wanted: &str, what: &str) -> Result<(u32, Vec<&'a str>), String> {
    let is_it = |it: &Vec<&str>| it.first() == Some(&wanted) || it.get(2) == Some(&wanted);
    let entry = entries(table).find(is_it).unwrap_or_default();
    let id = number(&entry, 2).or(wanted.parse().ok());
    let id = id.ok_or_else(|| format!("there is no {what} `{wanted}`"))?;
    Ok((id, entry))
}

fn memberships(groups: &str, user: &str) -> Vec<u32> {
    let has_user = |it: &Vec<&str>| {
        it.get(3)
            .is_some_and(|members| members.split(',').any(|name| name == user))
    };
    let own = entries(groups).filter(has_user);
    own.filter_map(|it| number(&it, 2)).collect()
}

fn entries(table: &str) -> impl Iterator<Item = Vec<&str>> {
    table.lines().map(|line| line.split(':').collect())
}

fn number(entry: &[&str], field: usize) -> Option<u32> {
    entry.get(field)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_is_found_by_name_or_number_and_only_numbers_need_no_entry() {
        let users = "db:x:70:71::/var/db:/bin/sh\n";
        let groups = "db:x:71:\ntls:x:9:web,db\n";
        let ids = |text| User::among(text, users, groups).map(|it| (it.uid, it.gid, it.groups));
        assert_eq!(ids("db"), Ok((70, 71, vec![9])));
        assert_eq!(ids("70"), ids("db"));
        assert_eq!(ids("db:tls"), Ok((70, 9, vec![])));
        assert_eq!(ids("5"), Ok((5, 0, vec![])));
        assert_eq!(ids("web"), Err("there is no user `web`".to_owned()));
        assert_eq!(ids("5:web"), Err("there is no group `web`".to_owned()));
    }
}
