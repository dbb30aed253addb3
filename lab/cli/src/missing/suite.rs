//! The stub of `suite` in a build for the simulator alone.

/// Does nothing, because this build changes no real cluster.
pub(crate) fn roll_back() {}

pub(crate) mod svg {
    use std::time::Duration;

    use crate::missing::lacks;

    pub(crate) fn draw(_: &page::Recording, _: Option<Duration>) -> anyhow::Result<String> {
        anyhow::bail!(lacks("the JavaScript engine of --svg"))
    }
}

pub(crate) mod failover {
    use std::path::Path;

    use crate::arguments::cluster_name::ClusterName;
    use crate::terminal::exit::Exit;
    use crate::terminal::format::Format;

    pub(crate) fn run(
        _: &lab_file::model::Lab,
        _: &ClusterName,
        _: &crate::run::RealFlags,
        _: (Format, Option<&Path>, Option<&Path>),
    ) -> anyhow::Result<Exit> {
        anyhow::bail!(crate::missing::lacks("runs on real clusters"))
    }
}
