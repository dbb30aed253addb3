//! Sends faults to a standalone target or directory, through its control socket.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, bail};

use crate::terminal::exit::Exit;
use crate::terminal::output;

/// The timeout for a standalone service's answer.
const DEADLINE: Duration = Duration::from_secs(30);

/// Returns the paragraphs of help on those faults.
pub(crate) fn help() -> String {
    format!(
        "\n\nFaults of a standalone target: {}\n\nFaults of a standalone directory: {}",
        targetd::FORMS,
        directoryd::FORMS
    )
}

pub(crate) fn send(
    control: &Path,
    words: &[lab_file::words::Field],
    done: &str,
) -> anyhow::Result<Exit> {
    let where_ = || {
        format!(
            "cannot connect to {}: is the target or directory running?",
            control.display()
        )
    };
    let mut stream = UnixStream::connect(control).with_context(where_)?;
    stream.set_read_timeout(Some(DEADLINE))?;
    let words: BTreeMap<&str, &Vec<String>> = words
        .iter()
        .map(|(key, values)| (key.as_str(), values))
        .collect();
    writeln!(stream, "{}", serde_json::to_string(&words)?)?;
    let mut answer = String::new();
    BufReader::new(stream)
        .read_line(&mut answer)
        .with_context(where_)?;
    let answer: serde_json::Value = serde_json::from_str(&answer)
        .with_context(|| format!("{} is not a looksalive control socket", control.display()))?;
    if answer["ok"] == true {
        output::error(done);
        return Ok(Exit::Good);
    }
    match answer["error"].as_str() {
        Some(error) => {
            output::error(error);
            Ok(Exit::Usage)
        }
        None => bail!(
            "the service at {} refused without a reason",
            control.display()
        ),
    }
}
