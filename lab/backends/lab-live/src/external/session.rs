//! The lab's own session with an external iSCSI target (one that the lab does not run), for checks,
//! setup and clean-up.

use std::net::SocketAddr;
use std::time::Duration;

use initiator::{Link, LinkError};
use scsi::iscsi::chap::Credentials;
use scsi::iscsi::login::Identity;
use scsi::pr::{InAction, Keys, Out, Reservation, ReservationType};
use scsi::{Command, InitiatorPort, Isid, Lun, Outcome, ReservationKey};
use tokio::runtime::{Builder, Runtime};
use tokio::time::timeout;

/// The iSCSI name of the lab itself.
const INITIATOR: &str = "iqn.2026-01.example.looksalive:lab";
/// How long a login or a command may take.
const TIMEOUT: Duration = Duration::from_secs(10);
/// How many unit attentions may come before the outcome of a command.
const ATTENTIONS_MAX: usize = 16;
/// The key that the lab registers in order to remove other keys.
const OWN_KEY: Option<ReservationKey> = ReservationKey::new(0x4c41_4c41_4221);

/// The target and the credentials of a login.
#[derive(Clone, Debug)]
pub(crate) struct Login {
    pub(crate) portal: SocketAddr,
    pub(crate) target: String,
    pub(crate) credentials: Option<Credentials>,
}

/// A session. Errors are sentences for the user.
#[derive(Debug)]
pub(super) struct Session {
    link: Link,
    runtime: Runtime,
}

impl Session {
    pub(super) fn open(login: &Login) -> Result<Self, String> {
        let failed = |why: &dyn std::fmt::Display| {
            format!(
                "cannot log in to {} at {}: {why}",
                login.target, login.portal
            )
        };
        let runtime = Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|why| failed(&why))?;
        // A random ISID (RFC 7143 section 11.12.5), so that no session replaces another.
        let mut isid = [0x80, 0, 0, 0, 0, 0];
        getrandom::fill(&mut isid[1..]).map_err(|why| failed(&why))?;
        let identity = Identity {
            initiator: InitiatorPort::new(INITIATOR.to_owned(), Isid(isid)),
            target_name: Some(login.target.clone()),
            credentials: login.credentials.clone(),
            expected_of_target: None,
            parameters: Default::default(),
        };
        let link = in_time(&runtime, Link::connect(login.portal, identity));
        let link = link.map_err(|why| failed(&why))?;
        Ok(Self { link, runtime })
    }

    /// Executes a command and returns its data. `what` completes "cannot" in an error message.
    pub(super) fn execute(
        &mut self,
        lun: Lun,
        what: &str,
        command: &Command,
    ) -> Result<Vec<u8>, String> {
        let failed = |why: &dyn std::fmt::Display| format!("cannot {what} LUN {}: {why}", lun.0);
        for _ in 0..ATTENTIONS_MAX {
            match in_time(&self.runtime, self.link.execute(lun, command)) {
                Ok(Outcome::Good(data)) => return Ok(data),
                Ok(outcome) if outcome.is_unit_attention() => {}
                Ok(outcome) => return Err(failed(&outcome)),
                Err(why) => return Err(failed(&why)),
            }
        }
        Err(failed(&"it keeps reporting unit attentions"))
    }

    /// Returns the keys that are registered with a LUN.
    pub(super) fn keys(&mut self, lun: Lun) -> Result<Vec<ReservationKey>, String> {
        let command = Command::PersistentReserveIn(InAction::ReadKeys);
        let data = self.execute(lun, "read the reservation keys of", &command)?;
        Ok(Keys::parse(&data).map_err(|why| why.to_string())?.keys)
    }

    /// Returns the key that holds the reservation of a LUN.
    pub(super) fn holder(&mut self, lun: Lun) -> Result<Option<ReservationKey>, String> {
        let command = Command::PersistentReserveIn(InAction::ReadReservation);
        let data = self.execute(lun, "read the reservation of", &command)?;
        Ok(Reservation::parse(&data)
            .map_err(|why| why.to_string())?
            .holder())
    }

    /// Removes the keys that `is_unwanted` picks, and a reservation that one of them holds.
    pub(super) fn remove_keys(
        &mut self,
        lun: Lun,
        is_unwanted: impl Fn(ReservationKey) -> bool,
    ) -> Result<(), String> {
        let mut victims = self.keys(lun)?;
        victims.retain(|it| is_unwanted(*it));
        victims.sort_unstable_by_key(|it| it.value());
        victims.dedup();
        let Some(own) = OWN_KEY.filter(|_| !victims.is_empty()) else {
            return Ok(());
        };
        let mut send = |out| {
            self.execute(
                lun,
                "remove the keys of",
                &Command::PersistentReserveOut(out),
            )
        };
        send(Out::register_and_ignore(Some(own)))?;
        let kind = ReservationType::WriteExclusiveRegistrantsOnly;
        // Ignore failures: a key may have vanished with its session. Keys that remain are detected
        // below.
        victims
            .iter()
            .for_each(|it| drop(send(Out::preempt(own, Some(*it), kind))));
        send(Out::register_and_ignore(None))?;
        match self
            .keys(lun)?
            .into_iter()
            .filter(|it| is_unwanted(*it))
            .count()
        {
            0 => Ok(()),
            left => Err(format!("LUN {} has kept {left} reservation keys", lun.0)),
        }
    }

    /// Logs out.
    pub(super) fn close(self) {
        // A failed logout is harmless: the target ends a session that has no connection.
        let _closed = in_time(&self.runtime, self.link.log_out());
    }
}

fn in_time<T>(
    runtime: &Runtime,
    work: impl Future<Output = Result<T, LinkError>>,
) -> Result<T, LinkError> {
    let result = runtime.block_on(async { timeout(TIMEOUT, work).await });
    result.unwrap_or(Err(LinkError::Silent))
}
