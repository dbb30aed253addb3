//! The syntax of `build`, `healthcheck` and `shm-size`, as Compose and containerlab spell them.

use std::borrow::Cow;
use std::time::Duration;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Value as Json, json};

use super::decode::{Decode, Decoder, Plain, Problem, Scalar, to_schema};
use super::macros::{record, text_form};
use super::{AnyScalar, At, Natural, OneOrMany, Pairs, Text};
use crate::rule::Rule;
use crate::yaml::Node;

record! {
    /// The source of an image.
    BuildSpec {
        /// The directory of the build, relative to the lab file; default `.`.
        optional context: At<Text>,
        /// The Dockerfile, relative to the context.
        optional dockerfile: At<Text>,
        /// The stage to build; default the last.
        optional target: At<Text>,
        /// Build arguments.
        optional args: Pairs<At<AnyScalar>>,
    } later {}
}

/// A [`BuildSpec`], or only its context.
#[derive(Debug, Clone)]
pub(crate) struct BuildOrContext(pub(crate) BuildSpec);

impl Decode for BuildOrContext {
    fn respell(node: &mut Node) {
        BuildSpec::respell(node);
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        Some(Self(match node.text() {
            Some(_) => BuildSpec {
                context: Some(At::decode(node, decoder)?),
                ..BuildSpec::default()
            },
            None => BuildSpec::decode(node, decoder)?,
        }))
    }
}

impl JsonSchema for BuildOrContext {
    fn schema_name() -> Cow<'static, str> {
        "BuildOrContext".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let spec = generator.subschema_for::<BuildSpec>();
        to_schema(json!({ "anyOf": [spec, { "type": "string" }] }))
    }
}

record! {
    /// A command that tells whether a machine works.
    HealthcheckSpec {
        /// A shell command, or a list that begins with CMD, CMD-SHELL or NONE.
        required test: OneOrMany<At<AnyScalar>>,
        /// The time between two checks; default 30s.
        optional interval: At<CheckTime>,
        /// A check that runs longer has failed; default 30s.
        optional timeout: At<CheckTime>,
        /// The time after a start in which failures do not count; default 0s.
        optional start_period: At<CheckTime>,
        /// The consecutive failures that make the machine unhealthy; default 3.
        optional retries: At<Natural>,
    } later {}
}

/// A duration, or a number of seconds as containerlab writes it.
#[derive(Debug, Clone)]
pub(crate) struct CheckTime(pub(crate) Duration);

impl Plain for CheckTime {
    fn what() -> String {
        "a duration, or a number of seconds".to_owned()
    }
    fn schema_id() -> Cow<'static, str> {
        "CheckTime".into()
    }
    fn schema() -> Json {
        json!({ "anyOf": [Duration::schema(), { "type": "integer", "minimum": 0 }] })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        match scalar.text.parse::<u32>() {
            Ok(seconds) => Ok(Self(Duration::from_secs(seconds.into()))),
            Err(_) => Duration::read(scalar).map(Self),
        }
    }
}

/// A number of bytes. `MB` is decimal, as in containerlab, and `m` binary, as in Docker.
#[derive(Debug, Clone)]
pub(crate) struct ShmSize(pub(crate) u64);

text_form!(
    ShmSize,
    "ShmSize",
    "a size such as 256MiB",
    r"^[0-9]+ ?([KMGkmg][Ii]?)?[Bb]?$",
    shm_size
);

fn shm_size(text: &str) -> Result<ShmSize, Problem> {
    // For containers, a bare number is bytes, and `1g` is binary.
    let size = text.trim_end();
    let unit_end = match size.chars().next_back() {
        Some('0'..='9') => "B",
        Some('b' | 'B') => "",
        _ => "iB",
    };
    match base::quantity::size(&format!("{size}{unit_end}")) {
        Ok(bytes @ 1..) => Ok(ShmSize(bytes)),
        _ => Err(
            Problem::new(Rule::BadValue, format!("`{text}` is not a valid size"))
                .hint("write `256MiB`"),
        ),
    }
}

#[test]
fn a_container_counts_by_1024_unless_the_unit_says_otherwise() {
    let bytes = ["64", "1g", "1 GiB", "1gb", "1x"].map(|text| Some(shm_size(text).ok()?.0));
    let expected = [64, 1 << 30, 1 << 30, 1_000_000_000].map(Some);
    assert_eq!((&bytes[..4], bytes[4]), (&expected[..], None));
}
