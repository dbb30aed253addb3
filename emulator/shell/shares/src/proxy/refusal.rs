//! The status that a client gets for a refused logon, and the line in the server's log.

use std::net::IpAddr;

use directory::logon::Refusal;
use directory::ntlm::Denial;
use directory::store::LogonFailure;

use super::message::status;

/// The most characters of a user name that are logged.
const NAME_MAX: usize = 128;

/// Returns the NTSTATUS. As on Windows, it does not tell an unknown user from a wrong password.
pub(super) fn status(refusal: &Refusal) -> u32 {
    let Refusal::Password { denial, .. } = refusal else {
        return status::LOGON_FAILURE;
    };
    match denial {
        Denial::NoController => status::NO_LOGON_SERVERS,
        Denial::Account(LogonFailure::Disabled) => status::ACCOUNT_DISABLED,
        Denial::Account(LogonFailure::AccountExpired) => status::ACCOUNT_EXPIRED,
        Denial::Account(LogonFailure::PasswordExpired) => status::PASSWORD_EXPIRED,
        Denial::Account(LogonFailure::MustChange) => status::PASSWORD_MUST_CHANGE,
        Denial::Account(LogonFailure::NoAccount | LogonFailure::WrongPassword)
        | Denial::NoResponse
        | Denial::WrongMic => status::LOGON_FAILURE,
    }
}

/// Returns the line for the log. The client chooses the user name, so that cannot add lines.
pub(super) fn text(server: &str, client: IpAddr, refusal: &Refusal) -> String {
    let who = match refusal {
        Refusal::Password {
            user: Some(user), ..
        } => {
            let shown = user.chars().filter(|it| !it.is_control()).take(NAME_MAX);
            format!("`{}`", String::from_iter(shown))
        }
        _ => "a client".to_owned(),
    };
    format!("{server} has refused the logon of {who} from {client}: {refusal}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_name_adds_no_line_to_the_log() {
        let refusal = Refusal::Password {
            user: Some("an\r\nna".to_owned()),
            denial: LogonFailure::WrongPassword.into(),
        };
        assert_eq!(
            text("FS1", [10, 0, 0, 7].into(), &refusal),
            "FS1 has refused the logon of `anna` from 10.0.0.7: wrong password"
        );
    }
}
