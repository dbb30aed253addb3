//! What each client has experienced over time, as the console shows it.

use lab_backend::millis::Millis;
use serde::Serialize;

/// A client of a role, or of the cluster.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ClientTimeline {
    /// The name of its workload; `None` for a client that was added to show a role.
    pub name: Option<String>,
    /// The role that it uses.
    pub role: Option<u16>,
    /// The machine of a workload, or the first node on the side of a partition to which an added
    /// client is confined.
    pub machine: Option<String>,
    /// Whether it counts acknowledged writes.
    pub writes: bool,
    /// Its states in order; each lasts until the next.
    pub periods: Vec<Period>,
}

/// A time in which a client has one state.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Period {
    /// Its start.
    pub from: Millis,
    /// The state.
    #[serde(flatten)]
    pub state: ClientState,
}

/// The state of a client.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(tag = "is", rename_all = "kebab-case")]
pub enum ClientState {
    /// It has never had an answer.
    Starting {
        /// The reason, if it is known.
        why: Option<&'static str>,
    },
    /// Its requests are answered.
    Served {
        /// The node that answers, if the client knows it.
        by: Option<String>,
        /// Its acknowledged writes before the period, and by the end of it.
        saved: (usize, usize),
        /// The time of the last answer.
        last: Millis,
        /// How many of its acknowledged writes that node lacks.
        lost: usize,
    },
    /// It gets no answer.
    Waiting {
        /// The start of the outage, which may have had other reasons before.
        since: Millis,
        /// The reason, if it is known.
        why: Option<&'static str>,
    },
    /// The side of a partition on which it was has ceased to exist.
    Gone,
}

impl ClientTimeline {
    /// Removes the reasons for its waits, which would give the cause of a ticket away.
    pub fn hide_causes(&mut self) {
        for period in &mut self.periods {
            if let ClientState::Starting { why } | ClientState::Waiting { why, .. } =
                &mut period.state
            {
                *why = None;
            }
        }
    }
}
