//! The programs that log events.

/// The program that has logged an event. Different providers use the same numbers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Provider {
    /// The input does not name the provider.
    #[default]
    Unnamed,
    /// Get-EventLog has truncated the provider's name.
    Cut,
    /// The cluster service and its resource DLLs.
    Cluster,
    /// The Service Control Manager.
    ServiceControl,
    /// Kernel-Power.
    Power,
    /// The event log service.
    EventLog,
    /// User32, which logs requests to shut down.
    User32,
    /// Windows Error Reporting, for the kernel.
    BugCheck,
    /// Windows Error Reporting, for programs.
    ApplicationError,
    /// The disk class driver.
    Disk,
    /// The driver of a storage adapter, whose name varies.
    StorageAdapter,
    /// NTFS.
    FileSystem,
    /// The iSCSI initiator.
    Iscsi,
    /// The multipath driver.
    Mpio,
    /// The layer above the drivers of network adapters.
    Ndis,
    /// Any part of Hyper-V.
    HyperV,
    /// An instance of SQL Server.
    SqlServer,
    /// A provider that is not in the catalogue.
    Other,
}

impl Provider {
    /// Returns the provider whose name is in `text`, or else [`Self::Other`].
    pub(crate) fn of(text: &str) -> Self {
        const PARTS: &[(&str, Provider)] = &[
            ("failovercluste", Provider::Cluster),
            ("clussvc", Provider::Cluster),
            ("service control", Provider::ServiceControl),
            ("kernel power", Provider::Power),
            ("eventlog", Provider::EventLog),
            ("user32", Provider::User32),
            ("systemerrorreporting", Provider::BugCheck),
            ("bugcheck", Provider::BugCheck),
            ("application error", Provider::ApplicationError),
            ("storport", Provider::StorageAdapter),
            ("iscsiprt", Provider::Iscsi),
            ("hyper v", Provider::HyperV),
            ("mssql", Provider::SqlServer),
            ("microsoft windows...", Provider::Cut),
            ("microsoft windows…", Provider::Cut),
        ];
        const WORDS: &[(&str, Provider)] = &[
            ("disk", Provider::Disk),
            ("ntfs", Provider::FileSystem),
            ("mpio", Provider::Mpio),
            ("ndis", Provider::Ndis),
        ];
        let text = text.to_ascii_lowercase().replace("windows-", "windows ");
        let spaced = text.replace('-', " ");
        let has_word = |word| text.split([' ', ',', ';', '\t']).any(|it| it == word);
        PARTS
            .iter()
            .find(|(part, _)| spaced.contains(part))
            .or_else(|| WORDS.iter().find(|(word, _)| has_word(*word)))
            .map_or(Self::Other, |(_, provider)| *provider)
    }
}
