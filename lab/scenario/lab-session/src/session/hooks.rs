//! What a backend does for the whole session that owns it.

use base::Timestamp;
use lab_backend::backend::Backend;

use super::Session;

/// A session whose backend can go to another thread.
pub type SessionCopy = Box<Session<dyn Backend + Send>>;

/// A backend that a session can own. The functions are given that session.
pub trait SessionHooks: Backend {
    /// Returns a copy of the session; `None` if the backend cannot be copied.
    fn copy(_session: &Session) -> Option<SessionCopy> {
        None
    }

    /// Answers the administration requests that a scenario's shell commands have sent. Returns the
    /// time at which it must be called again even if nothing changes.
    fn serve(_session: &mut Session) -> Option<Timestamp> {
        None
    }
}

/// The hooks of a backend whose type is no longer known.
#[derive(Clone, Copy, Debug)]
pub(super) struct Hooks {
    copy: fn(&Session) -> Option<SessionCopy>,
    serve: fn(&mut Session) -> Option<Timestamp>,
}

impl Hooks {
    pub(super) fn of<W: SessionHooks>() -> Self {
        Self {
            copy: W::copy,
            serve: W::serve,
        }
    }
}

impl Session {
    /// Returns a copy of the session; `None` if its backend cannot be copied.
    #[must_use]
    pub fn copy(&self) -> Option<SessionCopy> {
        (self.hooks.copy)(self)
    }

    /// Does [`SessionHooks::serve`].
    pub fn serve_requests(&mut self) -> Option<Timestamp> {
        (self.hooks.serve)(self)
    }
}
