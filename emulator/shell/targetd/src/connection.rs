//! Serves one connection: reads PDUs, runs them on the target, syncs as needed, and writes
//! responses.

use std::io::{self, IoSlice, Write};
use std::net::TcpStream;
use std::time::Duration;

use scsi_target::{Closed, Connection, Progress};

use crate::events::Event;
use crate::input::Input;
use crate::registry::ConnectionId;
use crate::shared::Shared;

/// The output buffer capacity that is retained, so one large response does not hold memory for
/// ever.
const OUTPUT_BYTES_KEPT: usize = 4 << 20;
/// The write timeout, after which an initiator that does not read is disconnected.
const DEAF_MAX: Duration = Duration::from_secs(60);
/// The idle time after which an initiator is pinged; it is disconnected after twice this time.
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// How long a login waits for its initiator's closed sessions, whose threads may be in slow I/O.
const CLEANUP_MAX: Duration = Duration::from_millis(500);

/// The polling interval while a command waits for the target to complete it in the background.
const LOOK_AGAIN: Duration = Duration::from_millis(50);

/// The reason why a connection's thread ends.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Ended {
    /// The target has closed the connection.
    #[error(transparent)]
    Closed(Closed),
    /// The initiator has closed the connection.
    #[error("the initiator closed the connection")]
    Eof,
    /// The target lost its power.
    #[error("the target lost its power")]
    Restarted,
    /// The initiator asked for a TARGET COLD RESET, which ends every connection.
    #[error("the initiator reset the target")]
    ColdReset,
    /// A fault has taken the path away.
    #[error("the path is lost, as a fault asked for")]
    PathLost,
    /// The initiator does not answer.
    #[error("the initiator does not answer any more")]
    Silent,
    /// The network failed.
    #[error("the network failed: {0}")]
    Network(#[from] io::Error),
}

/// An open connection.
pub(crate) struct ServedConnection<'a> {
    pub shared: &'a Shared,
    pub id: ConnectionId,
    pub connection: Connection,
    pub stream: TcpStream,
    /// Whether the read timeout is the short polling interval.
    pub hurried: bool,
    /// The target's restart count when the connection began; see [`crate::shared::Core`].
    pub generation: u32,
}

impl ServedConnection<'_> {
    /// Serves the connection until it ends, then cleans up.
    pub(crate) fn run(mut self) -> Ended {
        let ended = match self.serve() {
            Ok(never) => match never {},
            Err(ended) => ended,
        };
        let mut core = self.shared.core.lock();
        if core.generation == self.generation {
            self.connection.close(&mut core.target);
            self.shared.report_holders(&mut core, false);
        }
        ended
    }

    fn serve(&mut self) -> Result<std::convert::Infallible, Ended> {
        self.stream.set_nodelay(true)?;
        self.stream.set_read_timeout(Some(SILENCE_MAX))?;
        self.stream.set_write_timeout(Some(DEAF_MAX))?;
        let mut input = Input::new();
        loop {
            self.read(&mut input)?;
            self.answer(&mut input)?;
        }
    }

    fn read(&mut self, input: &mut Input) -> Result<(), Ended> {
        loop {
            let waiting = self.connection.is_waiting();
            let silence_max = if waiting { LOOK_AGAIN } else { SILENCE_MAX };
            if waiting != self.hurried {
                self.stream.set_read_timeout(Some(silence_max))?;
                self.hurried = waiting;
            }
            let read = input.read(&mut self.stream, self.connection.landing());
            match read {
                Ok((0, _)) => return Err(Ended::Eof),
                Ok((_, landed)) => {
                    self.connection.landed(landed);
                    return Ok(());
                }
                Err(error) if is_timeout(&error) && waiting => self.look_again()?,
                Err(error) if is_timeout(&error) => self.ping()?,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error.into()),
            }
        }
    }

    fn look_again(&mut self) -> Result<(), Ended> {
        self.connection
            .look_again(&mut self.shared.core.lock().target);
        self.flush()
    }

    fn ping(&mut self) -> Result<(), Ended> {
        if !self.connection.ping() {
            return Err(Ended::Silent);
        }
        self.flush()
    }

    /// Has the target process all buffered input, flushing the output in bounded pieces.
    fn answer(&mut self, input: &mut Input) -> Result<(), Ended> {
        loop {
            let before = self.connection.nexus();
            let (done, progress) = {
                let core = &mut *self.shared.core.lock();
                if core.generation != self.generation {
                    return Err(Ended::Restarted);
                }
                let target = &mut core.target;
                let vault = &mut core.vault;
                let received = self.connection.receive(target, vault, input.filled());
                self.shared.report_holders(core, false);
                received
            };
            input.consume(done);
            self.after(before.is_none())?;
            self.sync();
            self.slow_down();
            if self.connection.has_reset_target() {
                return self.finish_cold_reset();
            }
            self.flush()?;
            match progress {
                Progress::Flush => {}
                Progress::Need(length) => {
                    input.make_room(length);
                    return Ok(());
                }
                Progress::Close(closed) => return Err(Ended::Closed(closed)),
            }
        }
    }

    /// Finishes a TARGET COLD RESET. Closes the other connections before responding, because an
    /// initiator logs in again as soon as it has the response, and that new connection must stay.
    fn finish_cold_reset(&mut self) -> Result<(), Ended> {
        self.shared.registry.close_others(self.id);
        self.flush()?;
        Err(Ended::ColdReset)
    }

    /// Handles a completed login: closes the nexus's older connection, and waits for the sessions
    /// that the initiator has closed. Fails if a fault has dropped this path.
    fn after(&mut self, was_anonymous: bool) -> Result<(), Ended> {
        if was_anonymous && let Some(nexus) = self.connection.nexus() {
            let port = self.connection.port();
            let initiator = {
                let core = self.shared.core.lock();
                if core.generation != self.generation {
                    return Err(Ended::Restarted);
                }
                core.target.initiator(nexus)
            };
            self.shared
                .registry
                .logged_in(self.id, nexus, port, &initiator.name);
            if self
                .shared
                .paths
                .lock()
                .iter()
                .any(|lost| lost.is_of(port, &initiator.name))
            {
                return Err(Ended::PathLost);
            }
            self.shared
                .registry
                .wait_for_closed_sessions(&initiator.name, nexus, CLEANUP_MAX);
            if let Ok(peer) = self.stream.peer_addr() {
                let initiator = initiator.to_string();
                self.shared.report(&Event::LoggedIn { peer, initiator });
            }
        }
        Ok(())
    }

    /// Delays the responses to commands for a LUN with a latency fault.
    fn slow_down(&mut self) {
        let touched = self.connection.take_touched();
        let latencies = self.shared.latencies.lock();
        let latency = touched
            .iter()
            .filter_map(|lun| latencies.get(lun))
            .max()
            .copied();
        drop(latencies);
        latency.into_iter().for_each(std::thread::sleep);
    }

    /// Syncs the LUNs that pending responses require to be durable, without holding the target's
    /// lock.
    fn sync(&mut self) {
        for lun in self.connection.unsynced() {
            let store = self.shared.core.lock().target.store_mut(lun).cloned();
            let outcome = store.map_or(Ok(()), |store| store.sync());
            self.connection.synced(lun, outcome);
        }
    }

    fn flush(&mut self) -> Result<(), Ended> {
        let output = self.connection.output();
        let mut parts: Vec<IoSlice<'_>> = output.parts().map(IoSlice::new).collect();
        let mut parts = &mut parts[..];
        while !parts.is_empty() {
            match self.stream.write_vectored(parts) {
                Ok(0) => return Err(Ended::Eof),
                Ok(sent) => IoSlice::advance_slices(&mut parts, sent),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) if is_timeout(&error) => return Err(Ended::Silent),
                Err(error) => return Err(error.into()),
            }
        }
        output.clear(OUTPUT_BYTES_KEPT);
        Ok(())
    }
}

fn is_timeout(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut
    )
}
