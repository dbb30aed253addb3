//! Raises this process's limit on open files and connections.

use rustix::process::{Resource, getrlimit, setrlimit};

/// Raises the soft limit to the hard one, since the default of most shells is too low for a
/// service.
pub(crate) fn allow_many() {
    let mut limits = getrlimit(Resource::Nofile);
    limits.current = limits.maximum;
    // If that fails, fewer clients are served at a time.
    let _as_it_was = setrlimit(Resource::Nofile, limits);
}
