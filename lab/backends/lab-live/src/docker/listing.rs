//! Requests to the container engine whose answers include the state of a container.
//!
//! The client library rejects a whole answer if it has a state that Docker does not define, and
//! Podman has more states, such as `stopped`. So these requests bypass the library, and only the
//! needed fields are parsed.

use std::collections::HashMap;
use std::fmt::Write as _;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

use serde::Deserialize;
use serde::de::DeserializeOwned;

/// The longest answer that is read, in bytes.
const ANSWER_BYTES_MAX: u64 = 64 << 20;

/// A container as lists show it.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Listed {
    pub(super) id: String,
    names: Option<Vec<String>>,
    labels: Option<HashMap<String, String>>,
}

impl Listed {
    pub(super) fn label(&self, name: &str) -> Option<&str> {
        self.labels.as_ref()?.get(name).map(String::as_str)
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        let names = self.names.iter().flatten();
        names.map(|it| it.trim_start_matches('/'))
    }
}

/// Percent-encodes a text for a URL.
pub(super) fn encoded(text: &str) -> String {
    text.bytes().fold(String::new(), |mut url, byte| {
        let _infallible = match byte.is_ascii_alphanumeric() || b"-._".contains(&byte) {
            true => url.write_char(byte.into()),
            false => write!(url, "%{byte:02X}"),
        };
        url
    })
}

/// Gets the JSON document at a path of the engine's API. HTTP/1.0 avoids chunked encoding.
pub(super) fn get<T: DeserializeOwned>(
    socket: &Path,
    path: &str,
    timeout: Duration,
) -> io::Result<T> {
    let mut stream = UnixStream::connect(socket)?;
    stream.set_read_timeout(Some(timeout))?;
    stream.write_all(format!("GET {path} HTTP/1.0\r\nHost: engine\r\n\r\n").as_bytes())?;
    let mut answer = BufReader::new(stream.take(ANSWER_BYTES_MAX));
    let mut head = answer.by_ref().lines();
    let status = head.next().transpose()?.unwrap_or_default();
    while head.next().transpose()?.is_some_and(|it| !it.is_empty()) {}
    let mut body = serde_json::Deserializer::from_reader(answer);
    if status.split(' ').nth(1) == Some("200") {
        return Ok(T::deserialize(&mut body)?);
    }
    let error = serde_json::Value::deserialize(&mut body).unwrap_or_default();
    Err(io::Error::other(
        error["message"].as_str().unwrap_or(&status),
    ))
}
