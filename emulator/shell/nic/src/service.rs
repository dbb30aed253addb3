//! Watches the cluster service's process for hangs, as the cluster's network driver (NetFT) does on
//! Windows.

use std::sync::Arc;
use std::time::Duration;

use base::NodeId;
use rustix::process::{Pid, Signal};
use tokio::sync::watch::Receiver;

use crate::agent::Machine;

/// The interval at which the process state is polled.
const TICK: Duration = Duration::from_millis(50);

/// Sends heartbeats for a suspended service, and kills it after `hang_timeout`, if that is set.
pub(crate) async fn watch(
    machine: Arc<Machine>,
    (node, process): (NodeId, Pid),
    hang_timeout: Receiver<Option<Duration>>,
) {
    // Counted in ticks, so that a pause of the whole machine does not count.
    let mut stopped_for = Duration::ZERO;
    loop {
        tokio::time::sleep(TICK).await;
        // States `T` and `t`: stopped by a signal or a debugger.
        if !matches!(rhs::family::thread_states(process).next(), Some('T' | 't')) {
            stopped_for = Duration::ZERO;
            continue;
        }
        machine.datagrams.repeat_heartbeats(node);
        stopped_for += TICK;
        if hang_timeout.borrow().is_some_and(|it| stopped_for >= it) {
            let text = "the cluster service was stopped for ClusSvcHangTimeout, and is killed";
            machine.log(text.to_owned()).await;
            rhs::family::signal(&[process], Signal::KILL);
        }
    }
}
