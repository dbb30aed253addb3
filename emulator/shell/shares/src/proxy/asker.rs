//! Tracks the user of the current request. The SMB library does not pass the user to the share
//! backend, so requests that depend on it run one at a time, with the user's name stored here.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::OwnedMutexGuard;

/// The user whose request a virtual server is processing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Asker {
    turn: Arc<tokio::sync::Mutex<()>>,
    user: Arc<Mutex<Option<String>>>,
}

/// A guard that blocks other user-dependent requests until it is dropped.
#[derive(Debug)]
pub(crate) struct UserGuard {
    _guard: OwnedMutexGuard<()>,
}

impl Asker {
    /// Waits for other requests to finish, then makes `user` the current user.
    pub(crate) async fn take_turn(&self, user: Option<&str>) -> UserGuard {
        let guard = Arc::clone(&self.turn).lock_owned().await;
        let mut named = self.user.lock();
        *named = user.map(str::to_lowercase);
        UserGuard { _guard: guard }
    }

    /// Returns the current user in lower case, or `None` for a client without an account.
    pub(crate) fn user(&self) -> Option<String> {
        let named = self.user.lock();
        named.clone()
    }
}
