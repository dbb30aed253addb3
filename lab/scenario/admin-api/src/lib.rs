//! The administration API of a lab. Start reading at [`Request`], [`Response`] and [`Snapshot`].
//!
//! The command line, lab files, the page, conformance cases and PowerShell all express what an
//! administrator does as an [`Operation`]. This crate only has the types: `lab-session` translates
//! an operation for the cluster, which decides, and `lab` serves requests on a socket. The JSON
//! Schema and the C# types are generated from here by `tests/schema`.

/// Adds the derives that all types of the API share.
macro_rules! api {
    ($($item:item)+) => {$(
        #[derive(Clone, Debug, PartialEq, serde::Serialize, serde::Deserialize)]
        #[derive(schemars::JsonSchema)]
        $item
    )+};
}

mod advice;
mod health;
mod limits;
mod operation;
mod request;
mod response;
pub mod snapshot;
mod states;
pub mod status;
mod value;

pub use advice::{Advice, advice};
pub use health::{Defect, DefectKind, UNREACHABLE_FROM, defects};
pub use limits::OBJECT_NAME_BYTES_MAX;
pub use operation::{
    FaultDomain, FaultDomainKind, Kind, MigrationType, ObjectRef, Operation, StartOption, Witness,
};
pub use request::Request;
pub use response::{
    Event, ExpectationResult, LoggedEvent, ObjectEntry, Outcome, ProcessInfo, Refusal, Response,
    RoleDowntime, TicketGrade, TicketInfo,
};
pub use snapshot::Snapshot;
pub use states::{
    AccessPoint, EventLevel, GroupState, GuestState, InterfaceState, MachineState, NetworkState,
    NodeState, PoolState, ReplicaRole, ReplicaState, ResourceState, VirtualDiskState, VolumeState,
};
pub use status::{PendingUpdate, Status};
pub use value::{Properties, Value};

api! {
    /// One request to a lab, and one line of its answer.
    #[schemars(title = "looksalive administration API")]
    struct Exchange {
        request: Request,
        response: Response,
    }
}

/// Returns the JSON Schema of requests and responses, with a final newline.
#[must_use]
pub fn json_schema() -> String {
    format!("{:#}\n", schemars::schema_for!(Exchange).as_value())
}
