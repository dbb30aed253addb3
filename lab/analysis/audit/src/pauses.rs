//! Says how long an array may pause before a resource fails.

use std::fmt;
use std::time::Duration;

use lab_file::model::HoldTimer;
use serde::Serialize;
use sim::World;

use crate::subject::Subject;

/// The pause of an array that a cluster survives.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct StoragePause {
    /// The array; a listing of a real cluster does not name it.
    pub array: Option<String>,
    /// Nothing fails if all paths are gone for less than this.
    pub seconds: u64,
    /// The setting that limits `seconds`.
    pub timer: &'static str,
    /// The same time for an array that keeps its paths, but answers nothing.
    pub silent_seconds: u64,
    /// Whether the timer of any node was not listed.
    pub assumed: bool,
}

impl StoragePause {
    /// Returns the pauses of the arrays whose disks are in use, and whose I/O is held.
    pub(crate) fn all(subject: &Subject, world: &World) -> Vec<Self> {
        let model = subject.model();
        let of_array = |place: usize| {
            let array = world.plan.arrays.get(place)?;
            let is_pool = model.is_some_and(|it| it.has_site_pools && it.is_of_site(&array.name));
            let hold = array.io_hold.filter(|_| !is_pool)?;
            let check = check_timeout(world, place)?;
            // Sources differ on whether LinkDownTime adds, so it is not relied on.
            let paths = match hold.link_down {
                Duration::ZERO => (hold.without_path.time, hold.without_path.name),
                link => (
                    hold.without_path.time.saturating_sub(link),
                    HoldTimer::MPIO.name,
                ),
            };
            let (time, timer) = if check < paths.0 {
                (check, "DeadlockTimeout")
            } else {
                paths
            };
            Some(Self {
                array: model.is_none().then(|| array.name.clone()),
                seconds: time.as_secs(),
                timer,
                silent_seconds: hold.without_answer.time.min(check).as_secs(),
                assumed: model.is_some_and(|it| it.timers.nodes < it.snapshot.nodes.len()),
            })
        };
        let mut all: Vec<_> = (0..world.plan.arrays.len()).filter_map(of_array).collect();
        all.dedup();
        all
    }
}

impl fmt::Display for StoragePause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let array = self.array.as_deref().unwrap_or("the array");
        let seconds = self.seconds;
        let timer = self.timer;
        write!(
            f,
            "The cluster survives a pause of {array} of less than {seconds} s ({timer}"
        )?;
        if self.assumed {
            f.write_str(", assumed: run Get-MPIOSetting on each node")?;
        }
        match self.silent_seconds {
            silent if silent < seconds => write!(
                f,
                "), or {silent} s if its paths stay up (DiskTimeoutValue)."
            ),
            _ => f.write_str(")."),
        }
    }
}

/// Returns the longest time for which any I/O is held.
pub(crate) fn longest_hold(world: &World) -> Duration {
    let holds = world.plan.arrays.iter().filter_map(|it| it.io_hold);
    let times = holds.map(|it| it.without_path.time.max(it.without_answer.time));
    times.max().unwrap_or_default()
}

/// Returns how long the health checks of an array's disks may wait; `None` if it has no resource.
fn check_timeout(world: &World, array: usize) -> Option<Duration> {
    let is_on_it = |id| {
        world
            .plan
            .disks
            .iter()
            .any(|it| (it.id, it.array) == (id, array))
    };
    let all = world.plan.model.resources.values();
    let disks = all.filter(|it| it.parameters.disk().is_some_and(is_on_it));
    disks
        .map(|it| {
            world
                .plan
                .model
                .deadlock_timeout(it)
                .unwrap_or(Duration::MAX)
        })
        .min()
}
