//! The stub of the module `running`, for builds without the feature `suite`.

/// Stubs that find no running lab.
pub(crate) mod live {
    pub(crate) fn watched(_: Option<&str>) -> anyhow::Result<crate::open::Watched> {
        anyhow::bail!(crate::missing::lacks("the console of a running lab"))
    }

    pub(crate) fn names() -> Vec<String> {
        Vec::new()
    }

    pub(crate) fn status(_: Option<&str>) -> Option<admin_api::Status> {
        None
    }
}
