//! The messages of the plug-in protocol, and their JSON lines.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::{LINE_BYTES_MAX, VERSION};
use crate::rcm::{EntryPoint, EntryResult, VirtualServer};
use crate::restype::ResourceSpec;

/// A message from the host to the plug-in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "say", rename_all = "kebab-case", deny_unknown_fields)]
pub enum ToPlugIn {
    /// The first line, with the protocol version.
    Hello { protocol: u32 },
    /// A call of an entry point. Answered by one `answer` with the same `call` number.
    Call {
        call: u64,
        entry: String,
        /// For `open` and `online`: the resource's name and its properties.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        resource: Option<String>,
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        properties: BTreeMap<String, String>,
        /// For control codes: the code and its input as hexadecimal digits.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        code: Option<u32>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        input: Option<String>,
    },
    /// A virtual server (a network name with its group) came, went or changed. Not answered.
    VirtualServer {
        name: String,
        node: String,
        change: String,
    },
}

/// A message from the plug-in to the host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "say", rename_all = "kebab-case", deny_unknown_fields)]
pub enum FromPlugIn {
    /// The first line, with the plug-in's protocol version and the name of its resource type.
    Hello { protocol: u32, r#type: String },
    /// An entry point returned: `ok`, `pending`, `watched` or an error number.
    Answer {
        call: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        result: Option<ResultKeyword>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        error: Option<u32>,
        /// For control codes: the output as hexadecimal digits.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        output: Option<String>,
    },
    /// A pending Online or Offline is still in progress (no `result` or `error`), or has ended.
    Status {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        result: Option<ResultKeyword>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        error: Option<u32>,
    },
    /// The resource has detected its own failure; only after `watched`.
    Failed,
    /// A line for the node's log.
    Log { text: String },
}

/// The result of a call that did not fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ResultKeyword {
    /// The call succeeded, or the health check passed.
    Ok,
    /// The operation is in progress; a `status` reports its end.
    Pending,
    /// The resource is online, and will report a failure with `failed`.
    Watched,
}

/// The reason why a line is rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlugInError {
    /// The line is longer than the limit.
    TooLong { bytes: usize },
    /// The line is not a valid message of the protocol.
    NotUnderstood { why: String },
    /// The plug-in uses another protocol version.
    Version { protocol: u32 },
}

impl fmt::Display for PlugInError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooLong { bytes } => write!(
                f,
                "the line has {bytes} bytes, and a line has at most {LINE_BYTES_MAX}"
            ),
            Self::NotUnderstood { why } => write!(f, "the line is not understood: {why}"),
            Self::Version { protocol } => write!(
                f,
                "the program speaks version {protocol} of the protocol, and this host {VERSION}"
            ),
        }
    }
}

impl std::error::Error for PlugInError {}

/// Serializes a message for the plug-in, without a line ending.
#[must_use]
pub fn render(message: &ToPlugIn) -> String {
    // Serializing strings and numbers cannot fail.
    serde_json::to_string(message).unwrap_or_default()
}

/// Parses a line from the plug-in.
///
/// # Errors
/// A [`PlugInError`], whose text is meant for the plug-in's author.
pub fn parse(line: &str) -> Result<FromPlugIn, PlugInError> {
    let line = line.trim();
    if line.len() > LINE_BYTES_MAX {
        let bytes = line.len();
        return Err(PlugInError::TooLong { bytes });
    }
    let message = serde_json::from_str(line).map_err(|error| PlugInError::NotUnderstood {
        why: error.to_string(),
    })?;
    match message {
        FromPlugIn::Hello { protocol, .. } if protocol != VERSION => {
            Err(PlugInError::Version { protocol })
        }
        message => Ok(message),
    }
}

impl ToPlugIn {
    /// Creates the message for a change of a virtual server.
    #[must_use]
    pub fn virtual_server(server: &VirtualServer) -> Self {
        Self::VirtualServer {
            name: server.name.clone(),
            node: server.node.clone(),
            change: server.change.label().to_owned(),
        }
    }

    /// Creates the message that calls an entry point.
    #[must_use]
    pub fn call(call: u64, entry: &EntryPoint) -> Self {
        let (resource, properties) = match entry {
            EntryPoint::Open(spec) | EntryPoint::Online(spec) => (
                Some(spec.name.clone()),
                properties(spec).into_iter().collect(),
            ),
            _ => (None, BTreeMap::new()),
        };
        let (code, input) = match entry {
            EntryPoint::ResourceControl { code, input }
            | EntryPoint::ResourceTypeControl { code, input } => {
                (Some(*code), Some(hex::encode(input)))
            }
            _ => (None, None),
        };
        Self::Call {
            call,
            entry: keyword(entry).to_owned(),
            resource,
            properties,
            code,
            input,
        }
    }
}

impl FromPlugIn {
    /// Returns the result in an `answer` or `status`; `None` for a progress report and for other
    /// messages.
    #[must_use]
    pub fn result(&self) -> Option<EntryResult> {
        let (Self::Answer { result, error, .. } | Self::Status { result, error }) = self else {
            return None;
        };
        match (result, error) {
            (_, Some(code)) => Some(EntryResult::Failure { code: *code }),
            (Some(ResultKeyword::Ok), None) => Some(EntryResult::Success),
            (Some(ResultKeyword::Pending), None) => Some(EntryResult::Pending),
            (Some(ResultKeyword::Watched), None) => Some(EntryResult::Watched),
            (None, None) => None,
        }
    }

    /// Returns the output of a control code, if the answer has one.
    #[must_use]
    pub fn output(&self) -> Option<Vec<u8>> {
        match self {
            Self::Answer {
                output: Some(digits),
                ..
            } => hex::decode(digits).ok(),
            _ => None,
        }
    }
}

fn properties(spec: &ResourceSpec) -> Vec<(String, String)> {
    let hosted = spec.parameters.hosted();
    hosted.map(|it| it.named.clone()).unwrap_or_default()
}

/// Returns the protocol's keyword for an entry point.
fn keyword(entry: &EntryPoint) -> &'static str {
    match entry {
        EntryPoint::Open(_) => "open",
        EntryPoint::Online(_) => "online",
        EntryPoint::Offline => "offline",
        EntryPoint::Terminate => "terminate",
        EntryPoint::LooksAlive => "looks-alive",
        EntryPoint::IsAlive => "is-alive",
        EntryPoint::Close => "close",
        EntryPoint::Arbitrate => "arbitrate",
        EntryPoint::Release => "release",
        EntryPoint::ResourceControl { .. } => "resource-control",
        EntryPoint::ResourceTypeControl { .. } => "resource-type-control",
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::restype::{Checks, Hosted, ResourceParameters};

    #[test]
    fn online_carries_the_name_and_the_properties() {
        let spec = ResourceSpec {
            name: "archive".into(),
            parameters: ResourceParameters::Hosted(Hosted {
                named: vec![("Vault".into(), "main".into())],
                ..Hosted::new("Plug-in")
            }),
            checks: Checks::default(),
        };
        let line = render(&ToPlugIn::call(7, &EntryPoint::Online(spec)));
        assert_eq!(
            line,
            "{\"say\":\"call\",\"call\":7,\"entry\":\"online\",\"resource\":\"archive\",\
             \"properties\":{\"Vault\":\"main\"}}"
        );
    }

    #[test]
    fn answers_are_read_as_results() {
        let result = |line: &str| parse(line).map(|message| message.result());
        let cases = [
            (
                "{\"say\":\"answer\",\"call\":1,\"result\":\"ok\"}",
                EntryResult::Success,
            ),
            (
                "{\"say\":\"answer\",\"call\":1,\"result\":\"watched\"}",
                EntryResult::Watched,
            ),
            (
                "{\"say\":\"answer\",\"call\":1,\"result\":\"pending\"}",
                EntryResult::Pending,
            ),
            (
                "{\"say\":\"status\",\"error\":5038}",
                EntryResult::Failure { code: 5_038 },
            ),
        ];
        for (line, expected) in cases {
            assert_eq!(result(line), Ok(Some(expected)), "{line}");
        }
        assert_eq!(result("{\"say\":\"status\"}"), Ok(None));
    }

    #[test]
    fn another_version_and_unknown_words_are_refused_in_words() {
        let hello = "{\"say\":\"hello\",\"protocol\":2,\"type\":\"Demo\"}";
        let error = parse(hello).expect_err("version 2");
        assert!(error.to_string().contains("version 2"), "{error}");
        let error = parse("{\"say\":\"bye\"}").expect_err("no such word");
        assert!(error.to_string().contains("not understood"), "{error}");
        let long = "x".repeat(LINE_BYTES_MAX + 1);
        assert!(parse(&long).is_err());
    }

    #[test]
    fn bytes_of_control_codes_survive_as_digits() {
        let entry = EntryPoint::ResourceControl {
            code: 3,
            input: vec![0, 0xab],
        };
        let line = render(&ToPlugIn::call(1, &entry));
        assert!(line.contains("\"input\":\"00ab\""), "{line}");
        let answer = parse("{\"say\":\"answer\",\"call\":1,\"result\":\"ok\",\"output\":\"0aff\"}");
        let output = answer.expect("an answer").output();
        assert_eq!(output, Some(vec![0x0a, 0xff]));
    }

    proptest! {
        #[test]
        fn no_line_of_a_program_can_do_harm(line in ".{0,200}") {
            let message = parse(&line);
            prop_assert!(message.is_err() || message.is_ok());
        }
    }
}
