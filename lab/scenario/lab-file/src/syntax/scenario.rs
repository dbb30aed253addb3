//! The syntax of the scenario: steps, actions and faults.

use std::borrow::Cow;
use std::time::Duration;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::json;

use base::EntryName;

use super::ask::AskSpec;
use super::decode::{Decode, Decoder, to_schema};
use super::drill::DrillSpec;
use super::expectation::ExpectationSpec;
use super::macros::{keywords, record};
use super::number::{ErrorNumber, Natural};
use super::plain::{LunName, Name, ResourceName, Text};
use super::quantity::{BitRate, Fraction, Wait};
use super::random::RandomSpec;
use super::words::DirectoryKeyword;
use super::{At, Deferred, OneOrMany, SelectorSpec, selector_word};
use crate::model::{BackendKind, PartitionShape};
use crate::resolve::{
    Actions, ArrayFaults, DatabaseFaults, DnsFaults, DomainFaults, LunFaults, NetbiosFaults,
    NodeFaults, PathFaults, ResourceFaults, WayFaults, WitnessFaults,
};
use crate::source::Span;
use crate::yaml::{Node, Value};

record! {
    /// One step of the scenario. `fault`, `do`, `run`, `expect`, one of `steps`, `serial` and
    /// `parallel`, and `then` in one step happen in this order.
    StepSpec {
        /// Name of the step, for reports.
        optional name: At<Text>,
        /// An explanation of the step for learners.
        optional explain: At<Text>,
        /// The backends that the step is for; the others leave it out, which does not make the run
        /// inconclusive. Left out: all.
        optional backends: OneOrMany<At<BackendKind>>,
        /// The rest of the step waits for this, or for each of a list in turn, by its own `within`
        /// and `for`, and is left out if it does not come true.
        optional when: OneOrMany<ExpectationSpec>,
        /// Something that goes wrong; returns at once.
        optional fault: FaultSpec,
        /// On a real cluster, your command or the operator carries out `fault` or `do`.
        optional by: MeansSpec,
        /// The cluster has to refuse `do`: with this Windows error number, or with any for true.
        optional refused: At<ErrorNumber>,
        /// The node that receives the action, member or not; left out: the lowest active member on
        /// the side of the node that the action names.
        optional via: At<Name>,
        /// `do` has to be refused or to fail later: with this Windows error number, or with any for
        /// true.
        optional fails: At<ErrorNumber>,
        /// Whether the step waits for the end of `do` and fails if that fails; without `do`,
        /// whether it waits until the node of a `reboot` or the like has left. Default true.
        optional wait: At<bool>,
        /// True only attempts `fault` and `do`: the step does not wait, and passes also if the
        /// fault hits nothing or the operation is refused. Invariants are still checked.
        optional r#try as "try": At<bool>,
        /// Lets this much time pass. Later deadlines count from its end, also with `0s`.
        optional run: At<Wait>,
        /// The expectations, which are checked in parallel.
        optional expect: OneOrMany<ExpectationSpec>,
        /// Steps one after the other.
        optional steps: Vec<StepSpec>,
        /// Steps one after the other.
        optional serial: Vec<StepSpec>,
        /// Steps all at once; ends when the last one has ended.
        optional parallel: Vec<StepSpec>,
        /// Steps one after the other, several times.
        optional repeat: RepeatSpec,
        /// Steps one after the other, for each of some nodes in turn.
        optional for_each: ForEachSpec,
        /// Random faults for a period of time.
        optional random: RandomSpec,
        /// Rounds of faults and crash states, which try to make a server lose data.
        optional drill: DrillSpec,
        /// The steps that follow when the rest of the step has ended.
        optional then: OneOrMany<StepSpec>,
        /// A question to the student (`run --ask`), asked before the rest of the step and
        /// graded by its outcome.
        optional ask: AskSpec,
    }
    later {}
    rest { act: Actions }
}

impl StepSpec {
    /// Returns every list of steps that is directly inside this step.
    pub(crate) fn nested(&self) -> impl Iterator<Item = &[Self]> {
        let heal = self.random.as_ref().and_then(|random| random.heal.as_ref());
        let lists = [
            self.steps.as_ref(),
            self.serial.as_ref(),
            self.parallel.as_ref(),
            self.repeat
                .as_ref()
                .and_then(|repeat| repeat.steps.as_ref()),
            heal.and_then(|heal| Some(&heal.then.as_ref()?.items)),
            self.then.as_ref().map(|then| &then.items),
            self.ask.as_ref().and_then(|ask| ask.r#try.as_ref()),
        ];
        lists.into_iter().flatten().map(Vec::as_slice)
    }
}

record! {
    /// Your own way to carry out a step on a real cluster; `{node}` stands for the step's nodes.
    MeansSpec {
        /// A command line.
        optional command: At<Text>,
        /// Instead of `command`: an instruction for the operator.
        optional ask: At<Text>,
        /// The member that runs `command` and `undo`; by default the operator's machine.
        optional on: SelectorSpec,
        /// The command or instruction that ends the fault.
        optional undo: At<Text>,
        /// A command for the operator's machine that succeeds once the fault is in effect.
        optional check: At<Text>,
    }
    later {}
}

record! {
    /// Steps one after the other, several times.
    RepeatSpec {
        /// The number of repetitions, 1 to 10000.
        required times: At<Natural>,
        /// The steps.
        required steps: Vec<StepSpec>,
    }
    later {}
}

record! {
    /// Steps one after the other, for each of some nodes in turn.
    ForEachSpec {
        /// The nodes: a list in its order, or the members that a pattern or `all` picks.
        required node: SelectorSpec,
        /// The steps, in which the name `each` stands for the node.
        required steps: Deferred<Vec<StepSpec>>,
    }
    later {}
}

record! {
    /// Something that goes wrong: one target and what happens to it.
    FaultSpec {
        /// The nodes.
        optional node: SelectorSpec,
        /// All machines of these sites; they take the faults of `node`.
        optional site: OneOrMany<At<Name>>,
        /// Whole networks.
        optional network: SelectorSpec<true>,
        /// Adapters as `node/network`.
        optional nic: Deferred<At<NicKeyword>>,
        /// The links between two sets of nodes, a list of two.
        optional link: Vec<SelectorSpec>,
        /// For `link`: only on these networks.
        optional networks: SelectorSpec<true>,
        /// For `link`: only what goes from the first set to the second; default false.
        optional one_way: At<bool>,
        /// Sets of nodes that cannot reach each other.
        optional partition: PartitionSpec,
        /// A logical unit.
        optional lun: At<LunName>,
        /// A whole array.
        optional array: At<Name>,
        /// The files of the cluster database on these nodes, which their cluster service reads when
        /// it starts.
        optional database: SelectorSpec,
        /// The path from nodes to an array.
        optional path: PathSpec,
        /// A resource as `role/resource`.
        optional resource: Deferred<At<ResourceName>>,
        /// The witness by its name, or the nodes from which it cannot be reached.
        optional witness: WitnessFrom,
        /// A service of the directory.
        optional directory: At<DirectoryKeyword>,
        /// The time after which it heals; left out: it lasts until `do: heal` or the end.
        optional r#for as "for": At<Duration>,
    }
    later {}
    rest {
        happens: NodeFaults, WayFaults, LunFaults, ArrayFaults, DatabaseFaults, PathFaults,
            ResourceFaults, WitnessFaults, DnsFaults, DomainFaults, NetbiosFaults,
    }
}

/// The value of a fault's `witness` key, which selects the nodes that lose the witness.
#[derive(Debug, Clone)]
pub(crate) enum WitnessFrom {
    /// A node selector, or the witness's name, which means all nodes.
    Nodes(SelectorSpec),
    /// A witness name that is not a valid selector; it means all nodes.
    Named(At<Text>),
}

impl WitnessFrom {
    pub(crate) fn span(&self) -> Span {
        match self {
            Self::Nodes(nodes) => nodes.span,
            Self::Named(name) => name.span,
        }
    }
}

impl Decode for WitnessFrom {
    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        match &node.value {
            Value::Scalar { text, .. } if selector_word(text).is_err() => {
                At::decode(node, decoder).map(Self::Named)
            }
            _ => SelectorSpec::decode(node, decoder).map(Self::Nodes),
        }
    }
}

impl JsonSchema for WitnessFrom {
    fn schema_name() -> Cow<'static, str> {
        "WitnessFrom".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let nodes = generator.subschema_for::<SelectorSpec>();
        let name = json!({ "type": "string", "minLength": 1 });
        to_schema(json!({ "anyOf": [nodes, name] }))
    }
}

/// Adapters as `node/network`, both sides selectors.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NicKeyword(pub(crate) crate::model::NicSelector);

impl super::decode::Plain for NicKeyword {
    fn what() -> String {
        "adapters as `node/network`".to_owned()
    }
    fn schema_id() -> Cow<'static, str> {
        "Nic".into()
    }
    fn schema() -> serde_json::Value {
        json!({ "type": "string", "pattern": "^[^/]+/[^/]+$", "description": Self::what() })
    }
    fn read(scalar: &super::decode::Scalar<'_>) -> Result<Self, super::decode::Problem> {
        let Some((node, network)) = scalar.text.rsplit_once('/') else {
            let message = format!("`{}` is not a valid adapter reference", scalar.text);
            return Err(
                super::decode::Problem::new(crate::rule::Rule::BadSelector, message)
                    .hint("write `node/network`, as in `n1/lan` or `owner-of(fs1)/lan`"),
            );
        };
        let node = super::selector::parse(node)?;
        let network = super::selector::parse_as(network, crate::is_object_name)?;
        Ok(Self(crate::model::NicSelector { node, network }))
    }
}

record! {
    /// Sets of nodes that cannot reach each other.
    PartitionSpec {
        /// The sets, at least two.
        optional between: Vec<SelectorSpec>,
        /// Instead of `between`: the seed draws the sets from the members of the cluster; machines
        /// that are no members reach all of them.
        optional shape: At<PartitionShape>,
        /// Only on these networks.
        optional networks: SelectorSpec<true>,
    }
    later {}
}

keywords! {
    /// An entry point of a resource.
    EntryName {
        "online" => Self::Online, "Brings the resource online.";
        "offline" => Self::Offline, "Takes it offline.";
        "looks-alive" => Self::LooksAlive, "The quick health check.";
        "is-alive" => Self::IsAlive, "The thorough health check.";
    }
    later {}
}

keywords! {
    /// The shape of a random partition.
    PartitionShape {
        "one" => Self::One, "One member reaches no other.";
        "minority" => Self::Minority, "A minority and a majority do not reach each other.";
        "majorities-ring" => Self::MajoritiesRing,
            "Every member reaches a majority, and each another one; at least 4 members.";
        "bridge" => Self::Bridge,
            "Two halves that only one member in between reaches; at least 3 members.";
    }
    later {}
}

record! {
    /// The path from nodes to an array.
    PathSpec {
        /// The array.
        required array: At<Name>,
        /// The portal, counted from zero; left out: all.
        optional portal: At<Natural>,
        /// The nodes; left out: all.
        optional from: SelectorSpec,
    }
    later {}
}

record! {
    /// Packet delay, loss and other damage.
    ImpairmentSpec {
        /// The delay added to every packet.
        optional delay: At<Duration>,
        /// The maximum random extra delay per packet.
        optional jitter: At<Duration>,
        /// The share of packets that are lost.
        optional loss: At<Fraction>,
        /// The share of packets at which a burst begins, in which nine of ten are lost; it lasts
        /// for 20 packets on average.
        optional bursts: At<Fraction>,
        /// The share of packets that are delivered twice.
        optional duplicate: At<Fraction>,
        /// The share of packets that are overtaken by later ones.
        optional reorder: At<Fraction>,
        /// The share of packets in which one bit is flipped.
        optional corrupt: At<Fraction>,
        /// The bandwidth: per sender, or shared by all at a router. Packets that would be queued
        /// for more than a second are lost.
        optional rate: At<BitRate>,
    }
    later {}
}
