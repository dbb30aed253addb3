//! The socket at which the lab listens for resource hosts. Each connection has a reading thread.

use std::io;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::mpsc::Sender;
use std::thread;

use rhs::frames;
use runtime::Clock;

use super::input::{ConnectionId, Input};

/// Listens for resource hosts.
pub(crate) fn listen(path: &Path, clock: Clock, inbox: Sender<Input>) -> io::Result<()> {
    let listener = UnixListener::bind(path)?;
    thread::Builder::new()
        .name("outside".to_owned())
        .spawn(move || {
            let connections = listener.incoming().filter_map(control::accepted);
            for (number, stream) in (0..).zip(connections) {
                // If descriptors have run out, this connection closes and the next one is served.
                let _closed = serve(ConnectionId(number), stream, clock, inbox.clone());
            }
        })?;
    Ok(())
}

fn serve(
    id: ConnectionId,
    mut stream: UnixStream,
    clock: Clock,
    inbox: Sender<Input>,
) -> io::Result<()> {
    let answers = stream.try_clone()?;
    let closing = |_| io::Error::from(io::ErrorKind::BrokenPipe);
    inbox.send(Input::Connected(id, answers)).map_err(closing)?;
    thread::spawn(move || {
        while let Ok(Some(message)) = frames::read(&mut stream) {
            if inbox
                .send(Input::Outside(id, message, clock.mono()))
                .is_err()
            {
                return;
            }
        }
        let _closing = inbox.send(Input::Gone(id, clock.mono()));
    });
    Ok(())
}
