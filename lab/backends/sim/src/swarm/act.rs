//! The acts of a random test plan: faults and administrator's operations, in the syntax of lab
//! files.

use std::time::Duration;

use lab_file::model::{Action, Fault, Operation};
use lab_file::words::Context;
use lab_session::random::Generator;

/// One step of a plan. In a lab file it has `try: true`, so it may fail or have no effect.
#[derive(Clone, Debug, PartialEq)]
pub struct Act {
    /// The keys of the step, such as `fault: { node: n1, do: crash }`.
    pub text: String,
    /// The parsed step.
    pub kind: ActKind,
}

/// The parsed form of an [`Act`].
#[derive(Clone, Debug, PartialEq)]
pub enum ActKind {
    /// Injects a fault.
    Fault(Fault),
    /// Performs an administrator's action.
    Action(Action),
}

impl Act {
    /// Parses a fault from its YAML keys, such as `node: n1, do: crash`.
    ///
    /// # Errors
    /// The keys are not a valid fault of the lab.
    pub fn fault(lab: &Context, keys: &str) -> Result<Self, String> {
        let fault = format!("{{ {keys} }}");
        Ok(Self {
            kind: ActKind::Fault(lab.fault(&[], &fault)?),
            text: format!("fault: {fault}"),
        })
    }

    /// Parses an operation from its YAML keys. The operation is sent to the node `via`, or else to
    /// the member with the lowest number.
    ///
    /// # Errors
    /// The keys are not a valid operation, or the lab has no such node.
    pub fn operation(lab: &Context, keys: &str, via: Option<&str>) -> Result<Self, String> {
        let via = via.map(|it| format!(", via: {it}")).unwrap_or_default();
        let text = format!("do: request, operation: {{ {keys} }}{via}");
        let kind = ActKind::Action(lab.action(&[], &format!("{{ {text} }}"))?);
        Ok(Self { text, kind })
    }

    /// Fills a step template from the catalog of random steps. Returns `None` if the lab has
    /// nothing that the step could act on.
    pub(super) fn generate(
        lab: &Context,
        mut generator: Generator<'_>,
        template: &str,
    ) -> Option<Self> {
        let keys = generator.fill(template)?;
        if !keys.starts_with("action:") {
            return Self::fault(lab, &keys).ok();
        }
        let via = generator.fill("<via>").filter(|it| !it.is_empty());
        Self::operation(lab, &keys, via.as_deref()).ok()
    }

    /// Returns the step that undoes all faults.
    pub(super) fn heal() -> Self {
        Self {
            text: "do: heal".to_owned(),
            kind: ActKind::Action(Action::Heal),
        }
    }

    /// Returns how long the act's fault lasts; zero if the fault does not heal by itself, or the
    /// act is not a fault.
    pub(super) fn lasts(&self) -> Duration {
        match &self.kind {
            ActKind::Fault(fault) => fault.heal_after.unwrap_or_default(),
            ActKind::Action(_) => Duration::ZERO,
        }
    }

    /// Returns the administrator's operation that the act performs, if any.
    #[must_use]
    pub fn as_operation(&self) -> Option<&Operation> {
        match &self.kind {
            ActKind::Fault(_) => None,
            ActKind::Action(action) => action.operation(),
        }
    }
}

impl From<Operation> for Act {
    fn from(operation: Operation) -> Self {
        Self {
            text: format!("do: request, operation: {}", serde_json::json!(operation)),
            kind: ActKind::Action(Action::Request {
                operation,
                via: None,
            }),
        }
    }
}
