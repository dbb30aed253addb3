//! The state of a machine's own commands.

/// How far a machine has come since it got power.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) enum Stage {
    #[default]
    Off,
    /// Its commands are being started.
    Booting,
    /// Its health check has not succeeded yet.
    Starting,
    Healthy,
    /// Its health check fails, as the text says.
    Unhealthy(String),
    /// Its main command has ended with an error, as the text says.
    Exited(String),
    /// A command could not be run, as the text says.
    Broken(String),
}

impl Stage {
    pub(crate) fn label(&self) -> Option<&'static str> {
        match self {
            Self::Off => None,
            Self::Booting | Self::Starting => Some("starting"),
            Self::Healthy => Some("healthy"),
            Self::Unhealthy(_) | Self::Broken(_) => Some("unhealthy"),
            Self::Exited(_) => Some("exited"),
        }
    }

    /// Returns why the machine does not work, as a phrase that follows its name.
    pub(crate) fn problem(&self) -> Option<&str> {
        match self {
            Self::Healthy => None,
            Self::Off => Some("has no power"),
            Self::Booting | Self::Starting => Some("is still starting"),
            Self::Unhealthy(why) | Self::Exited(why) | Self::Broken(why) => Some(why),
        }
    }

    /// Returns whether the machine will not work again before its next boot.
    pub(crate) fn has_failed(&self) -> bool {
        matches!(self, Self::Exited(_) | Self::Broken(_))
    }

    pub(crate) fn is_pending(&self) -> bool {
        matches!(self, Self::Booting | Self::Starting)
    }
}
