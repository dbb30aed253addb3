//! The texts and remedies of events about network names in Active Directory, DNS and NetBIOS.

use crate::code;

const NOT_DISABLED: &str = "the computer object could not be disabled";

/// Returns an event's text without a specific name, or `None` if the event is not about a network
/// name.
pub(crate) fn name_event_label(event: u16) -> Option<String> {
    let of_name = of_name(event).map(|it| format!("a network name {it}"));
    of_name.or(of_object(event.into()).map(str::to_owned))
}

fn of_name(event: u16) -> Option<&'static str> {
    Some(match event {
        1149 => "leaves all its records in DNS: they could not be removed",
        1150 => "leaves its pointer records in DNS: they could not be removed",
        1151 => "leaves its address records in DNS: they could not be removed",
        1259 => "leaves the records of its old name in DNS: they could not be removed",
        1196 => "is not registered in DNS",
        1206 => "keeps its old password: it could not be changed",
        1214 => "is another computer's NetBIOS name",
        1215 => "is no longer registered on its node",
        1256 => "is not registered in DNS: its zone takes no dynamic updates",
        1257 => "is not registered in DNS: its zone denies the update",
        1258 => "is not registered in DNS: the name server is not reached",
        1261 => "keeps its old records in DNS: they could not be changed",
        1262 => "has no pointer records: they could not be published",
        1589 => "resolves to addresses that are not its own",
        1636 => "has a new password in the domain",
        1683 => "finds no domain controller",
        1684 | 1685 => "has no computer object any more",
        1686 | 1687 => "has a disabled computer object",
        _ => return None,
    })
}

fn of_object(event: u32) -> Option<&'static str> {
    Some(match event {
        1192 => "the computer object could not be deleted",
        1194 => "the computer object could not be created",
        1207 => "the computer object could not be brought up to date",
        1212 => "no writable domain controller answers",
        1213 => "the computer object could not be renamed",
        1231 => "the network name could not log on to the domain",
        1197 => NOT_DISABLED,
        _ => return None,
    })
}

/// Returns the text of an event about the network name `name`. `status` is the event's error code.
#[must_use]
pub fn name_event_text(name: &str, event: u16, status: u32) -> String {
    let Some(what) = of_name(event) else {
        return format!("{name}: {}", object_event_text(event.into(), status));
    };
    match status {
        _ if status == code::SUCCESS || event == 1636 => format!("{name} {what}"),
        _ => format!("{name} {what} (status {status})"),
    }
}

/// Returns the text of an event about a network name's computer object, with a remedy.
#[must_use]
pub fn object_event_text(event: u32, status: u32) -> String {
    let what = of_object(event).unwrap_or(NOT_DISABLED);
    let why = match status {
        code::ACCESS_DENIED => "access is denied; give the cluster name object full control",
        code::LOGON_FAILURE => "the stored password is not the directory's; repair the object",
        code::ACCOUNT_DISABLED => "the account is disabled; enable it",
        code::NO_SUCH_DOMAIN => "there is no answer; check the domain controller",
        code::TIME_SKEW => "the clocks are too far apart; set them",
        code::ACCOUNT_EXISTS => "the account exists and is enabled; disable it to prestage it",
        code::QUOTA_EXCEEDED => {
            "the quota of computer objects is used up; give the right to create them"
        }
        code::NO_SUCH_OBJECT => "it is not in the directory; restore it or repair the name",
        other => return format!("{what}: status {other}"),
    };
    format!("{what}: {why}")
}
