//! Passes the NTLM logon of a share's client from its node to the lab's Active Directory ("the
//! directory"), on a thread of its own (design decision 0128).

use std::path::PathBuf;
use std::sync::Arc;
use std::thread;

use base::code;
use directory::kerberos::client::Account;
use directory::ntlm::{Response, Validated, encode_reply};
use directory::store::LogonFailure;
use directoryd::wall_time;
use lab_environment::names::with_store;
use rhs::outside::FromLab;

use super::directory::Running;
use super::hosts::Connection;
use super::packets::Packets;

/// The way from a node to the accounts of the domain.
#[derive(Debug)]
pub(super) enum Route {
    /// The lab has no domain, and so no users.
    NoDomain,
    /// No controller runs, or the node reaches none.
    NoController,
    /// The directory has no place on the lab's networks, and is called directly.
    Direct(Running),
    /// Packets are sent from the node's network namespace.
    Packets(Running, PathBuf),
}

impl Route {
    /// Answers a node's request without waiting for the controller.
    pub(super) fn pass(self, request: Vec<u8>, node: Connection) {
        let work = move || {
            let response = Response::decode(&request);
            node.say(&match response.and_then(|it| self.validate(&it)) {
                Some(reply) => FromLab::LogonReply(encode_reply(&reply)),
                None => FromLab::Answer(code::NO_SUCH_DOMAIN),
            });
        };
        if let Err(error) = thread::Builder::new().name("logon".to_owned()).spawn(work) {
            tracing::warn!("a logon could not be passed to the domain controller: {error}");
        }
    }

    /// Returns the controller's reply; `None` if none comes.
    fn validate(self, response: &Response) -> Option<Result<Validated, LogonFailure>> {
        let (running, namespace) = match self {
            Self::NoDomain => return Some(Err(LogonFailure::NoAccount)),
            Self::NoController => return None,
            Self::Direct(running) => {
                return with_store(&running, |store, _| response.validate(store, wall_time()));
            }
            Self::Packets(running, namespace) => (running, namespace),
        };
        let (domain, server) = with_store(&running, |store, _| {
            let object = response
                .server_account()
                .and_then(|it| store.by_account(&it));
            let guid = object.map(|it| it.guid);
            let server = guid.and_then(|it| Account::of(store, it, wall_time()));
            (store.domain().dns.clone(), server)
        })?;
        // On Windows the node's own account asks, so a name needs no working computer object.
        let Some(server) = server else {
            return Self::Direct(running).validate(response);
        };
        // If the namespace is gone, give up rather than send from this computer's own network.
        rhs::enter(&namespace).ok()?;
        let waits = Arc::new(());
        Packets::new(running, &domain, false, Arc::downgrade(&waits)).validate(&server, response)
    }
}
