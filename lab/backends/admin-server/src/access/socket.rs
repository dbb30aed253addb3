//! The lab's socket: one request per connection, as a line of JSON, and a line for each response.

use std::io::{self, BufRead, BufReader, Read, Write};

use std::path::Path;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use admin_api::Response;
use platform::local::{self, Stream};
use tracing::Span;

use super::Uid;
use crate::Call;

/// The longest request, in bytes. This leaves room for requests from the lab's web page, whose
/// server accepts at most half as much.
const REQUEST_BYTES_MAX: u64 = 4 << 20;
/// The pause after a connection could not be accepted, as when no descriptor is left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);
/// The interval at which an idle connection is checked for a disconnected client.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);

/// Accepts requests on threads of their own; `accept` returns false once the lab is gone.
///
/// # Errors
/// The socket cannot be created.
pub fn listen(
    path: &Path,
    accept: impl Fn(Call) -> bool + Clone + Send + 'static,
) -> io::Result<()> {
    let secret = format!("{}{}", Uid::new()?, Uid::new()?);
    let listener = local::listen(path, &secret)?;
    let lab = Span::current();
    let server = thread::Builder::new().name("requests".to_owned());
    server.spawn(move || {
        for (id, stream) in listener
            .incoming()
            .filter_map(|it| it.inspect_err(|_| thread::sleep(ACCEPT_PAUSE)).ok())
            .enumerate()
        {
            let accept = accept.clone();
            let span = tracing::info_span!(parent: &lab, "request", id);
            let secret = secret.clone();
            // If no thread can be started, the connection is closed.
            let _started = thread::Builder::new().spawn(move || {
                if let Err(error) = span.in_scope(|| {
                    local::admit(&stream, &secret).and_then(|()| talk(&stream, &accept))
                }) {
                    tracing::debug!(parent: &span, %error, "the client is gone");
                }
            });
        }
    })?;
    Ok(())
}

fn talk(stream: &Stream, accept: &impl Fn(Call) -> bool) -> io::Result<()> {
    let mut line = Vec::new();
    // Clients connect without a request to find out whether the lab is up.
    let mut reader = BufReader::new(stream);
    let mut limited = reader.by_ref().take(REQUEST_BYTES_MAX);
    if limited.read_until(b'\n', &mut line)? == 0 {
        return Ok(());
    }
    if limited.limit() == 0 && !line.ends_with(b"\n") {
        // The client reads the response only when it has written all of its request.
        reader.skip_until(b'\n')?;
        let why = format!(
            "a request has at most {} MiB; shorten its names and values",
            REQUEST_BYTES_MAX >> 20
        );
        return send(stream, &Response::refused(why));
    }
    let request: admin_api::Request = match serde_json::from_slice(&line) {
        Ok(request) => request,
        Err(why) => {
            return send(
                stream,
                &Response::refused(format!("invalid request: {why}")),
            );
        }
    };
    tracing::debug!(?request, "received");
    let (responses, received) = mpsc::channel();
    let span = Span::current();
    match accept(Call {
        request,
        responses,
        span,
    }) {
        true => forward(&received, stream),
        false => Ok(()),
    }
}

fn forward(responses: &Receiver<Response>, mut stream: &Stream) -> io::Result<()> {
    loop {
        match responses.recv_timeout(PROBE_INTERVAL) {
            Ok(response) => send(stream, &response)?,
            // An empty write fails once the client is gone. That ends the connection and frees its
            // descriptor even if the lab has nothing to send.
            Err(RecvTimeoutError::Timeout) => stream.write(&[]).map(drop)?,
            Err(RecvTimeoutError::Disconnected) => return Ok(()),
        }
    }
}

fn send(mut stream: &Stream, response: &Response) -> io::Result<()> {
    if let Response::Refused { refusal } = response {
        tracing::info!(%refusal, "refused");
    }
    stream.write_all((serde_json::to_string(response)? + "\n").as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_request_is_refused_by_its_limit() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("socket");
        listen(&path, |_| panic!("it reached the lab")).unwrap();
        let mut client = local::connect(&path).unwrap();
        writeln!(client, "\"{}\"", "x".repeat(5 << 20)).unwrap();

        let line = BufReader::new(client).lines().next().unwrap().unwrap();
        assert!(line.contains("at most 4 MiB"), "{line}");
    }

    #[test]
    fn a_malformed_request_is_refused_with_the_cause() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("socket");
        listen(&path, |_| panic!("it reached the lab")).unwrap();
        let mut client = local::connect(&path).unwrap();
        writeln!(
            client,
            r#"{{"do": "cluster", "operation": {{"action": "pause-node"}}}}"#
        )
        .unwrap();

        let line = BufReader::new(client).lines().next().unwrap().unwrap();
        assert!(
            line.contains("invalid request: missing field `node`"),
            "{line}"
        );
    }
}
