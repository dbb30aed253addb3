//! Handles faults and virtual server commands from the control socket of the emulated Active
//! Directory. The keywords are those of lab files.

use std::sync::Weak;
use std::thread;
use std::time::Duration;

use control::{Fields, duration, one};
use directory::store::Fault as AccountFault;
use nameservice::dns::Fault;

use crate::server::Services;

/// Examples of all commands that the directory accepts, for usage messages.
pub const FORMS: &str = "\
{directory: dns, do: down} | {directory: dns, do: refuse-updates} | \
{directory: dns, do: fail-updates} | {directory: dns, do: disable-updates} | \
{directory: dns, do: refuse-pointers} | {directory: dns, do: refuse-deletions} | \
{directory: dns, do: lose-updates} | {directory: dns, do: slow, latency: 900ms} | \
{directory: dns, do: heal} | {directory: netbios, do: down} | {directory: netbios, do: heal} | \
{directory: ad, do: disable, account: VS1} | {directory: ad, do: enable, account: VS1} | \
{directory: ad, do: delete, account: VS1} | {directory: ad, do: strip-rights, account: VS1} | \
{directory: ad, do: change-password, account: VS1} | {directory: ad, do: quota, count: 0} | \
{directory: ad, do: skew, offset: 10m} | {directory: ad, do: heal} | {heal: all}. \
With for: 30s they heal by themselves. \
Virtual servers and their shares: \
{server: FS1, do: online, at: 127.0.0.2} | {server: FS1, do: offline} | \
{server: FS1, share: data, do: add, folder: /srv/data} | {server: FS1, share: data, do: remove} | \
{server: FS1, share: data, do: flags, flags: 0x0800} | \
{server: FS1, share: data, do: readers, path: board/plans, users: [anna]}";

/// A fault to inject. The `Nothing` variants heal faults.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Wrong {
    Nothing,
    DnsNothing,
    Dns(Fault),
    DnsSlow(Duration),
    Netbios { is_down: bool },
    AccountsNothing,
    Accounts(AccountFault),
    Skew(Duration),
}

/// The default machine account quota of a domain.
const QUOTA: usize = 10;

impl Wrong {
    fn make(&self, services: &Services, number: u64) -> Result<(), String> {
        match self {
            Self::Nothing => {
                Self::DnsNothing.make(services, number)?;
                Self::AccountsNothing.make(services, number)?;
                return Self::Netbios { is_down: false }.make(services, number);
            }
            Self::DnsNothing => {
                services.dns.set_faults(&[]);
                services.dns.set_delay(Duration::ZERO);
            }
            Self::Dns(fault) => services.dns.set_faults(&[*fault]),
            Self::DnsSlow(latency) => services.dns.set_delay(*latency),
            Self::Netbios { is_down } => {
                if let Some(netbios) = &services.netbios {
                    netbios.set_down(*is_down);
                }
            }
            Self::AccountsNothing => {
                services.accounts.set_skew(Duration::ZERO);
                services.accounts.heal(|_| true)?;
                return services.accounts.fail(number, &AccountFault::Quota(QUOTA));
            }
            Self::Accounts(fault) => return services.accounts.fail(number, fault),
            Self::Skew(ahead) => services.accounts.set_skew(*ahead),
        }
        Ok(())
    }

    fn undo(self, services: &Services, number: u64) {
        let healed = match self {
            Self::Nothing | Self::DnsNothing | Self::AccountsNothing => return,
            Self::Dns(_) => return services.dns.set_faults(&[]),
            Self::DnsSlow(_) => return services.dns.set_delay(Duration::ZERO),
            Self::Netbios { .. } => Self::Netbios { is_down: false },
            Self::Skew(_) => Self::Skew(Duration::ZERO),
            Self::Accounts(AccountFault::Quota(_)) => Self::Accounts(AccountFault::Quota(QUOTA)),
            Self::Accounts(_) => {
                let _told = services.accounts.heal(|it| *it == number);
                return;
            }
        };
        // A failure to persist is reported to the directory's event listener.
        let _told = healed.make(services, number);
    }
}

pub(crate) fn perform(services: &Weak<Services>, fields: &Fields) -> Result<(), String> {
    if fields.contains_key("server") {
        let standing = services.upgrade().ok_or("the directory is about to stop")?;
        return standing.shares.perform(fields);
    }
    let (wrong, time) = read(fields)?;
    let standing = services.upgrade().ok_or("the directory is about to stop")?;
    let number = standing.accounts.next_fault();
    wrong.make(&standing, number)?;
    if let Some(time) = time {
        let services = Weak::clone(services);
        thread::spawn(move || {
            thread::sleep(time);
            if let Some(services) = services.upgrade() {
                wrong.undo(&services, number);
            }
        });
    }
    Ok(())
}

/// Parses a command into a fault and its optional duration.
fn read(fields: &Fields) -> Result<(Wrong, Option<Duration>), String> {
    let known = [
        "directory",
        "do",
        "latency",
        "for",
        "heal",
        "account",
        "count",
        "offset",
    ];
    if let Some(key) = fields.keys().find(|key| !known.contains(&key.as_str())) {
        return Err(format!(
            "`{key}` is not known here; valid commands: {FORMS}"
        ));
    }
    let one = |key: &str| one(fields, key);
    let time = |key: &str| -> Result<Option<Duration>, String> {
        let wrong = || format!("`{key}` must be a duration such as 900ms, 30s or 5m");
        match fields.contains_key(key) {
            false => Ok(None),
            true => one(key).and_then(duration).map(Some).ok_or_else(wrong),
        }
    };
    let account = one("account").map(|it| format!("{}$", it.trim_end_matches('$')));
    let wrong = match (one("heal"), one("directory"), one("do")) {
        (Some("all"), None, None) => Wrong::Nothing,
        (None, Some("dns"), Some("heal")) => Wrong::DnsNothing,
        (None, Some("dns"), Some("down")) => Wrong::Dns(Fault::Down),
        (None, Some("dns"), Some("refuse-updates")) => Wrong::Dns(Fault::RefuseUpdates),
        (None, Some("dns"), Some("lose-updates")) => Wrong::Dns(Fault::LoseUpdates),
        (None, Some("dns"), Some("fail-updates")) => Wrong::Dns(Fault::FailUpdates),
        (None, Some("dns"), Some("disable-updates")) => Wrong::Dns(Fault::DisableUpdates),
        (None, Some("dns"), Some("refuse-pointers")) => Wrong::Dns(Fault::RefusePointers),
        (None, Some("dns"), Some("refuse-deletions")) => Wrong::Dns(Fault::RefuseDeletions),
        (None, Some("dns"), Some("slow")) => {
            Wrong::DnsSlow(time("latency")?.ok_or("`slow` needs a latency")?)
        }
        (None, Some("netbios"), Some("down")) => Wrong::Netbios { is_down: true },
        (None, Some("netbios"), Some("heal")) => Wrong::Netbios { is_down: false },
        (None, Some("ad"), Some("heal")) => Wrong::AccountsNothing,
        (None, Some("ad"), Some("skew")) => {
            Wrong::Skew(time("offset")?.ok_or("`skew` needs a time: offset")?)
        }
        (None, Some("ad"), Some(what)) => account_fault(what, account, one("count"))?,
        _ => return Err(unknown()),
    };
    Ok((wrong, time("for")?))
}

fn unknown() -> String {
    format!("this is not a fault of a directory; valid commands: {FORMS}")
}

fn account_fault(
    what: &str,
    account: Option<String>,
    count: Option<&str>,
) -> Result<Wrong, String> {
    if what == "quota" {
        let count = count.and_then(|count| count.parse().ok());
        let count = count.ok_or("`quota` needs a number: count")?;
        return Ok(Wrong::Accounts(AccountFault::Quota(count)));
    }
    let named = || -> Result<String, String> {
        let missing = || format!("`{what}` needs the name of an account: account");
        account.clone().ok_or_else(missing)
    };
    Ok(Wrong::Accounts(match what {
        "disable" => AccountFault::Disabled(named()?),
        "enable" => AccountFault::Enabled(named()?),
        "delete" => AccountFault::Deleted(named()?),
        "strip-rights" => AccountFault::WithoutRights(named()?),
        "change-password" => AccountFault::PasswordOutOfStep(named()?),
        _ => return Err(unknown()),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fields(pairs: &[(&str, &str)]) -> Fields {
        let pair = |(key, field_value): &(&str, &str)| {
            ((*key).to_owned(), vec![(*field_value).to_owned()])
        };
        pairs.iter().map(pair).collect()
    }

    #[test]
    fn faults_are_read_in_the_words_of_lab_files() {
        let slow = [
            ("directory", "dns"),
            ("do", "slow"),
            ("latency", "2s"),
            ("for", "5m"),
        ];
        let wanted = (
            Wrong::DnsSlow(Duration::from_secs(2)),
            Some(Duration::from_secs(300)),
        );
        assert_eq!(read(&fields(&slow)), Ok(wanted));
        let refuse = [("directory", "dns"), ("do", "refuse-updates")];
        assert_eq!(
            read(&fields(&refuse)),
            Ok((Wrong::Dns(Fault::RefuseUpdates), None))
        );
        let disable = [("directory", "ad"), ("do", "disable"), ("account", "VS1$")];
        let wanted = Wrong::Accounts(AccountFault::Disabled("VS1$".into()));
        assert_eq!(read(&fields(&disable)), Ok((wanted, None)));
        let of_lab = [("directory", "ad"), ("do", "disable"), ("account", "VS1")];
        assert_eq!(read(&fields(&of_lab)), read(&fields(&disable)));
        let skew = [("directory", "ad"), ("do", "skew"), ("offset", "10m")];
        assert_eq!(
            read(&fields(&skew)),
            Ok((Wrong::Skew(Duration::from_secs(600)), None))
        );
        assert_eq!(
            read(&fields(&[("heal", "all")])),
            Ok((Wrong::Nothing, None))
        );
        for wrong in [
            &[("directory", "dns"), ("do", "slow")][..],
            &[("directory", "ldap"), ("do", "down")],
            &[("directory", "ad"), ("do", "disable")],
            &[("directory", "ad"), ("do", "quota"), ("count", "few")],
            &[("directory", "ad"), ("do", "skew")],
            &[("directory", "dns"), ("do", "down"), ("for", "9h")],
            &[("lun", "0")],
        ] {
            assert!(read(&fields(wrong)).is_err(), "{wrong:?}");
        }
    }
}
