//! The syntax of `ask`: questions for the learner.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::json;

use super::decode::{Decode, Decoder, to_schema};
use super::expectation::ExpectationSpec;
use super::macros::record;
use super::plain::{AnyScalar, Text};
use super::{At, SelectorSpec, StepSpec};
use crate::yaml::{Node, Value};

record! {
    /// A question to the student.
    AskSpec {
        /// The question.
        required text: At<Text>,
        /// Nodes, as a selector that is looked up once the step is over; an expectation, for yes or
        /// no; or a plain value.
        required answer: AnswerSpec,
        /// True makes it a task: the student runs commands until the expectation in `answer` holds.
        /// The step shows one solution.
        optional task: At<bool>,
        /// Another name of `task`.
        optional old_task as "deed": At<bool>,
        /// The possible answers; left out: any answer can be typed.
        optional options: Vec<At<AnyScalar>>,
        /// Something to think of, shown when it is asked for.
        optional hint: At<Text>,
        /// Alternative steps that the user can run instead of this one in the console, each
        /// called by its `name`.
        optional r#try as "try": Vec<StepSpec>,
    }
    later {}
}

/// The right answer to a question.
#[derive(Debug, Clone)]
pub(crate) enum AnswerSpec {
    Holds(Box<ExpectationSpec>),
    Nodes(SelectorSpec),
    Plain(At<AnyScalar>),
}

impl Decode for AnswerSpec {
    fn respell(node: &mut Node) {
        ExpectationSpec::respell(node);
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        match &node.value {
            Value::Map(_) => {
                ExpectationSpec::decode(node, decoder).map(|it| Self::Holds(Box::new(it)))
            }
            Value::List(_) => SelectorSpec::decode(node, decoder).map(Self::Nodes),
            _ => At::decode(node, decoder).map(Self::Plain),
        }
    }
}

impl JsonSchema for AnswerSpec {
    fn schema_name() -> Cow<'static, str> {
        "Answer".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let holds = generator.subschema_for::<ExpectationSpec>();
        let nodes = generator.subschema_for::<SelectorSpec>();
        let plain = generator.subschema_for::<At<AnyScalar>>();
        to_schema(json!({ "anyOf": [holds, nodes, plain] }))
    }
}
