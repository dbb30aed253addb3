//! Stubs of the parts of `real` that the commands of `suite` use.

use crate::backend::Backend;
use crate::exit::Exit;
use crate::format::Format;
use crate::missing::lacks;
use crate::output;

fn refuse(what: &str) -> anyhow::Result<Exit> {
    output::error(&lacks(what));
    Ok(Exit::Usage)
}

pub(crate) fn allow_many_files() {}

pub(crate) fn inspect(_: Option<&str>, _: Format) -> anyhow::Result<Exit> {
    refuse("a running lab")
}

pub(crate) fn doctor(_: Option<Backend>, _: Format) -> anyhow::Result<Exit> {
    refuse("the simulator needs nothing, but `doctor --backend`")
}

pub(crate) fn gc(_: Format) -> anyhow::Result<Exit> {
    refuse("`gc` of labs")
}

pub(crate) mod conformance {
    use std::sync::Arc;
    use std::time::Duration;

    use clap::Args;
    use conformance::{Factory, Listed};

    use super::{Backend, Exit, lacks, refuse};
    use crate::suite::conformance::Run;
    use crate::suite::subject::Kind;

    #[derive(Debug, Args)]
    pub(crate) struct Flags {}

    /// Returns whether a conformance run tests a resource DLL or a disk array.
    pub(crate) fn applies(run: &Run) -> bool {
        run.suite.names(Kind::Dll) || run.suite.names(Kind::Storage)
    }

    pub(crate) fn run(_: &Run) -> anyhow::Result<Exit> {
        refuse(
            "a subject other than `sim`, `local` or a subject file, such as a disk array or a DLL,",
        )
    }

    pub(crate) fn list(_: Option<&str>) -> Vec<Listed> {
        Vec::new()
    }

    /// Reduces an address to its scheme, because the rest may hold a CHAP secret.
    pub(crate) fn without_secret(filter: &str) -> &str {
        filter
            .split_once("://")
            .map_or(filter, |(scheme, _)| scheme)
    }

    pub(crate) fn labs(backend: Backend, _: Duration, _: u32) -> anyhow::Result<Arc<dyn Factory>> {
        anyhow::bail!(lacks(&format!("the subject `{}`", backend.label())))
    }
}
