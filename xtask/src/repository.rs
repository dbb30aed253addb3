//! Reads the public URL of the repository from the environment.

use crate::program::variable;

/// The advice that messages give if the URL is not set.
pub(crate) const HINT: &str = "set LOOKSALIVE_REPOSITORY to the repository's address on GitHub";

/// Returns `LOOKSALIVE_REPOSITORY`, or the address that GitHub Actions gives a workflow.
pub(crate) fn address() -> Option<String> {
    let text = |name| variable(name)?.into_string().ok();
    let of_workflow = || {
        let server = text("GITHUB_SERVER_URL")?;
        let name = text("GITHUB_REPOSITORY")?;
        Some(format!("{server}/{name}"))
    };
    let address = text("LOOKSALIVE_REPOSITORY").or_else(of_workflow)?;
    Some(address.trim_end_matches('/').to_owned())
}
