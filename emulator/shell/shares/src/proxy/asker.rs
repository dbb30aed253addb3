//! Who asks: the library behind the proxy does not tell contents whose request it is, so requests
//! that depend on it are let through one at a time, each with its user's name put up beside it.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::OwnedMutexGuard;

/// The user whose request a virtual server works at.
#[derive(Clone, Debug, Default)]
pub(crate) struct Asker {
    turn: Arc<tokio::sync::Mutex<()>>,
    user: Arc<Mutex<Option<String>>>,
}

/// The time of one user's request. It ends with this value.
#[derive(Debug)]
pub(crate) struct Turn {
    _guard: OwnedMutexGuard<()>,
}

impl Asker {
    /// Waits for the requests of others, then speaks for this user.
    pub(crate) async fn speaks_for(&self, user: Option<&str>) -> Turn {
        let guard = Arc::clone(&self.turn).lock_owned().await;
        let mut named = self.user.lock();
        *named = user.map(str::to_lowercase);
        Turn { _guard: guard }
    }

    /// Who asks now, in small letters; nobody for a client without an account.
    pub(crate) fn user(&self) -> Option<String> {
        let named = self.user.lock();
        named.clone()
    }
}
