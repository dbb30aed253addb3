//! The syntax of resource types: the built-in ones of [`base::restype`], and those that the lab
//! registers.

use std::borrow::Cow;
use std::sync::LazyLock;

use base::Generation;
use base::restype::{Descriptor, ResourceKind as Kind, Runner, keyword};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Value as Json, json};

use super::macros::record;
use super::schemas::keywords_schema;
use super::{At, Decode, Decoder, Pairs, Plain, PollSpec, Problem, Scalar, Text};
use crate::diagnostic::{Diagnostic, TextEdit};
use crate::source::Span;
use crate::spelling::{AGENT, VALUES, by_initials};
use crate::yaml::{Node, Value};

const SHARED_VOLUME: &str = "cluster-shared-volume";
/// The keywords of resource types that are known but not supported yet.
const LATER: [&str; 3] = [
    "scale-out-file-server",
    "file-share-witness",
    "cloud-witness",
];

record! {
    /// A resource type of your own.
    ResourceTypeSpec {
        /// Its display name; default its name. Windows: DisplayName.
        optional display_name: At<Text>,
        /// The resource DLL. A path that begins with `./`, `../` or `/` is loaded under Wine on
        /// `local`, unless there is a `program`; any other name is only shown. Default the keyword
        /// of its name with `.dll`. Windows: DllName.
        optional dll: At<Text>,
        /// A batch file that runs each time before the DLL is loaded, to install what it needs.
        optional setup: At<Text>,
        /// The command line of a program that speaks the plug-in protocol, started for each
        /// resource. Left out: its resources are models, healthy until a fault is injected.
        optional program: At<Text>,
        /// The poll intervals of resources that have none of their own.
        optional poll: PollSpec,
    }
    later {}
}

/// The types that a lab registers. Decoding them records their names in the decoder.
#[derive(Debug, Clone)]
pub(crate) struct ResourceTypes(pub(crate) Pairs<ResourceTypeSpec>);

/// The type of a resource.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ResourceType {
    BuiltIn(Kind),
    /// A Physical Disk with a volume that all nodes use.
    SharedVolume,
    /// A type that the lab registers, by name.
    Registered(String),
}

/// A validated resource type with its span.
#[derive(Debug, Clone)]
pub(crate) struct TypeName {
    pub(crate) value: ResourceType,
    pub(crate) span: Span,
}

impl ResourceType {
    pub(crate) fn descriptor(&self) -> &'static Descriptor {
        match self {
            Self::BuiltIn(kind) => kind.descriptor(),
            Self::SharedVolume => Kind::PhysicalDisk.descriptor(),
            Self::Registered(_) => Kind::Registered.descriptor(),
        }
    }

    /// Returns its name for messages.
    pub(crate) fn label(&self) -> String {
        match self {
            Self::BuiltIn(kind) => keyword(kind.label()),
            Self::SharedVolume => SHARED_VOLUME.to_owned(),
            Self::Registered(name) => name.clone(),
        }
    }

    /// Returns whether the key `type` would read this name as a built-in or unsupported type, so
    /// that a lab cannot register a type of that name.
    pub(crate) fn is_reserved(name: &str) -> bool {
        !matches!(Self::named(name), Ok(Self::Registered(_)))
    }

    fn named(name: &str) -> Result<Self, Problem> {
        let wanted = keyword(name);
        match built_in().find(|kind| keyword(kind.label()) == wanted) {
            Some(kind) => Ok(Self::BuiltIn(kind)),
            None if wanted == SHARED_VOLUME => Ok(Self::SharedVolume),
            None if LATER.contains(&wanted.as_str()) => Err(Problem::not_supported(name)),
            None => Ok(Self::Registered(name.to_owned())),
        }
    }
}

/// Returns the built-in types except those of witnesses, which a lab file declares under the key
/// `cluster.witness` instead.
fn built_in() -> impl Iterator<Item = Kind> {
    let all = Kind::ALL.iter().copied();
    all.filter(|kind| kind.runner() != Runner::Witness)
}

/// Returns the keywords of the built-in types with their help texts.
fn keywords() -> Vec<(&'static str, &'static str)> {
    static ALL: LazyLock<Vec<(String, String)>> = LazyLock::new(|| {
        let entry = |kind: Kind| (keyword(kind.label()), help(kind.descriptor()));
        let mut all: Vec<_> = built_in().map(entry).collect();
        let shared = "Physical Disk with a cluster shared volume (2008 R2 and later); needs `lun`.";
        all.insert(1, (SHARED_VOLUME.to_owned(), shared.to_owned()));
        all.push((keyword(AGENT), format!("{AGENT}; a model.")));
        all
    });
    ALL.iter()
        .map(|(word, help)| (word.as_str(), help.as_str()))
        .collect()
}

fn help(
    Descriptor {
        name, help, since, ..
    }: &Descriptor,
) -> String {
    match since {
        Generation::V2003 => format!("{name}; {help}."),
        _ => format!("{name} ({since} and later); {help}."),
    }
}

impl Plain for ResourceType {
    fn what() -> String {
        let words: Vec<&str> = keywords().iter().map(|(word, _)| *word).collect();
        format!("one of {}", words.join(", "))
    }

    fn schema_id() -> Cow<'static, str> {
        "ResourceType".into()
    }

    fn schema() -> Json {
        let mut schema = keywords_schema("The type of a resource.", &keywords(), &LATER);
        let names = built_in().map(Kind::label);
        let names: Vec<&str> = names
            .chain(["Cluster Shared Volume", "Plug In", AGENT])
            .collect();
        if let Some(options) = schema["oneOf"].as_array_mut() {
            options.push(json!({ "enum": names, "description": "As administrators call it." }));
        }
        schema
    }

    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        Self::named(scalar.text)
    }
}

impl Decode for TypeName {
    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        let At { value, span } = At::decode(node, decoder)?;
        let ResourceType::Registered(name) = value else {
            return Some(Self { value, span });
        };
        let registered = decoder.resource_types.iter();
        if let Some(known) = registered.clone().find(|it| keyword(it) == keyword(&name)) {
            let value = ResourceType::Registered(known.clone());
            return Some(Self { value, span });
        }
        let own = registered.map(|it| (it.as_str(), ""));
        // Do not suggest the very name that is being rejected. That could happen for the type SQL
        // Server Agent (`AGENT`): `keywords` always lists it, but it is valid only if it is among
        // the decoder's registered types.
        let usable = keywords()
            .into_iter()
            .filter(|(word, _)| *word != keyword(&name));
        let allowed: Vec<_> = usable.chain(own).collect();
        let known = Vec::from_iter(allowed.iter().rev().map(|(word, _)| *word).chain(LATER));
        let word = VALUES
            .find(&name, &known)
            .or_else(|| by_initials(&name, &known));
        // Decoding the word itself ends the recursion, with or without an error.
        if let Some(word) = word.filter(|it| *it != name) {
            return Self::decode(&node.with_text(word), decoder);
        }
        let problem = Problem::unknown_keyword(&name, &allowed);
        let mut error = Diagnostic::error(problem.rule, span, problem.message);
        let meant = super::unknown_key::only_slip(&keyword(&name), &known);
        let meant = meant.filter(|_| decoder.source.slice(span) == name);
        error.edits.extend(meant.map(|it| TextEdit {
            span,
            text: it.to_owned(),
        }));
        decoder.sink.report(error.maybe_hint(problem.hint));
        None
    }
}

impl JsonSchema for TypeName {
    fn schema_name() -> Cow<'static, str> {
        At::<ResourceType>::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        At::<ResourceType>::json_schema(generator)
    }
}

impl Decode for ResourceTypes {
    fn respell(node: &mut Node) {
        Pairs::<ResourceTypeSpec>::respell(node);
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        // Record invalid declarations too, so that the error is reported once and not at every use.
        if let Value::Map(entries) = &node.value {
            let names = entries.iter().map(|(key, _)| key.text.clone());
            decoder.resource_types = names.take(base::restype::REGISTERED_MAX).collect();
        }
        Pairs::decode(node, decoder).map(Self)
    }
}

impl JsonSchema for ResourceTypes {
    fn schema_name() -> Cow<'static, str> {
        "ResourceTypes".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        Pairs::<ResourceTypeSpec>::json_schema(generator)
    }
}
