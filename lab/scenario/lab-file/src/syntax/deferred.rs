//! Values that are decoded only once the lab's names are known.

use std::borrow::Cow;
use std::marker::PhantomData;

use schemars::{JsonSchema, Schema, SchemaGenerator};

use super::decode::{Decode, Decoder};
use crate::yaml::Node;

/// The YAML of a `T` in which patterns or placeholders are still to be replaced.
#[derive(Debug, Clone)]
pub(crate) struct Deferred<T> {
    pub(crate) node: Node,
    decoded_as: PhantomData<T>,
}

impl<T: Decode> Deferred<T> {
    pub(crate) fn new(node: Node) -> Self {
        Self {
            node,
            decoded_as: PhantomData,
        }
    }

    /// Decodes the value.
    pub(crate) fn read(&self, decoder: &mut Decoder<'_>) -> Option<T> {
        T::decode(&self.node, decoder)
    }
}

impl<T: Decode> Decode for Deferred<T> {
    fn respell(node: &mut Node) {
        T::respell(node);
    }

    fn decode(node: &Node, _: &mut Decoder<'_>) -> Option<Self> {
        Some(Self::new(node.clone()))
    }
}

impl<T: JsonSchema> JsonSchema for Deferred<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        format!("Deferred{}", T::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        generator.subschema_for::<T>()
    }
}
