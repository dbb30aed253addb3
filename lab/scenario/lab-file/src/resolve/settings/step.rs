//! Passes the property and value of `do: set` to the [`Validator`].
//!
//! Checks that depend on the cluster's state, such as whether a name is taken, are left to the
//! cluster.

use admin_api::{Kind, ObjectRef, Operation, Value};
use base::property::{Form, Owner, Property};
use base::restype::ResourceKind;

use super::{REMOVE, Validator, why_invalid};
use crate::model::{Action, Ending};
use crate::nearest::nearest;
use crate::properties::{Row, Table, Unit, value_of};
use crate::resolve::Selecting;
use crate::rule::Rule;
use crate::source::Span;
use crate::spelling::{KEYS, letters};
use crate::syntax::{Decoder, StepSpec};

/// Validates a step that sets a property, if the step expects the cluster to accept it. The value
/// may have any form that the property's lab file key accepts, such as
/// `2s`, and is converted to the number that Windows stores.
pub(in crate::resolve) fn of_step(
    spec: &StepSpec,
    (action, ending): (&mut Action, Ending),
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) {
    let (Action::Operation(operation)
    | Action::Selected { operation, .. }
    | Action::Request { operation, .. }) = action
    else {
        return;
    };
    let (
        Operation::SetProperty {
            target,
            name,
            value,
        },
        Ending::Accepted | Ending::Succeeds,
    ) = (operation, ending)
    else {
        return;
    };
    let span = |key| spec.act.get(key).map_or(spec.span, |it| it.span);
    respell(target, name, cx, decoder);
    let owner = owner(target.kind);
    let known = properties_of(target, cx);
    let mut validator = Validator::new(cx.lab, decoder);
    let rows: Vec<_> = known
        .iter()
        .filter(|it| it.name.eq_ignore_ascii_case(name))
        .collect();
    let Some(first) = rows.first() else {
        return validator.refuse_unknown(
            owner,
            name,
            nearest(name, known.iter().map(|it| it.name)),
            span("property"),
        );
    };
    let text = value.to_string();
    let number = match first.form {
        Form::Text | Form::Texts => None,
        _ => value_of(owner, first, &text),
    };
    // The value is accepted if it is valid in any release or resource type that the object may
    // have.
    if let Some(why) = rows
        .iter()
        .map(|it| why_invalid(it, number))
        .min()
        .flatten()
    {
        return validator.refuse_step((owner, first), number, &why, span("value"));
    }
    if let Some(number) = number {
        *value = Value::Text(number.to_string());
    }
    if rows
        .iter()
        .all(|it| it.is_only_stored || owner.only_keeps(it.name))
    {
        validator.without_effect(first.name, span("property"), REMOVE);
    }
}

/// Gives the names of a resource type and of a property their documented spacing.
fn respell(target: &mut ObjectRef, name: &mut String, cx: &Selecting<'_>, decoder: &Decoder<'_>) {
    if let (Kind::Type, Some(name)) = (target.kind, &mut target.name)
        && !decoder.resource_types.contains(name)
        && let Some(kind) = ResourceKind::ALL
            .iter()
            .find(|it| letters(it.label()) == letters(name))
    {
        kind.label().clone_into(name);
    }
    let known = properties_of(target, cx);
    let names = Vec::from_iter(known.iter().map(|it| it.name));
    if let Some(own) = KEYS
        .find(name, &names)
        .filter(|it| !it.eq_ignore_ascii_case(name))
    {
        own.clone_into(name);
    }
}

impl Validator<'_, '_> {
    /// Reports a property that the object lacks; `near` is a similar one that it has.
    fn refuse_unknown(&mut self, owner: Owner, name: &str, near: Option<&str>, span: Span) {
        let advice = match near {
            Some(near) => format!("did you mean `{near}`?"),
            None => format!(
                "`looksalive explain {name}` says which objects and releases have it; a step \
                 names the object with `role`, `resource`, `type`, `node` or `network`"
            ),
        };
        if owner
            .declared()
            .any(|it| it.name.eq_ignore_ascii_case(name))
        {
            return self.refuse_name(name, span, &advice);
        }
        // Windows has more properties than our tables.
        let message = format!("looksalive knows no property `{name}` of this object");
        self.report(Rule::Generation, message, span, &advice);
    }

    /// Reports that a step's value is invalid. For a timer that is too short, the hint names the
    /// timer's key in the lab file, because keys allow shorter times than a running cluster does.
    fn refuse_step(
        &mut self,
        (owner, property): (Owner, &Property),
        number: Option<u64>,
        why: &str,
        span: Span,
    ) {
        let is_short = matches!((property.form, number), (Form::Dword { min, .. }, Some(number))
            if (1..u64::from(min)).contains(&number));
        let mut keys = Table::of_owner(owner).of(property.name);
        match keys.find(|it| is_short && matches!(it.unit, Unit::Time(_))) {
            Some(Row { key, .. }) => {
                let advice = format!(
                    "a running cluster does not accept a shorter time; try the key `{key}`"
                );
                self.refuse(Rule::BadNumber, why, span, &advice);
            }
            None => self.refuse_value(property.name, why, span),
        }
    }
}

fn owner(kind: Kind) -> Owner {
    match kind {
        Kind::Cluster => Owner::Cluster,
        Kind::Group => Owner::Group,
        Kind::Resource => Owner::Resource,
        Kind::Type => Owner::Type,
        Kind::Node => Owner::Node,
        Kind::Network => Owner::Network,
        Kind::Interface => Owner::Interface,
    }
}

/// Lists the properties that an object may have when the step runs.
fn properties_of(target: &ObjectRef, cx: &Selecting<'_>) -> Vec<&'static Property> {
    let release = cx.lab.cluster.generation;
    let may_rise = cx.scope.does("update-functional-level");
    let private = types_of(target, cx).into_iter();
    let private = private.flat_map(|it| it.descriptor().properties);
    let of_type = target.name.as_deref().filter(|_| target.kind == Kind::Type);
    let of_type = of_type.and_then(ResourceKind::from_label).into_iter();
    let private = private.chain(of_type.flat_map(|it| it.descriptor().type_properties));
    let all = owner(target.kind).declared().chain(private);
    all.filter(|it| it.listed && (it.is_in(release) || may_rise && it.since > release))
        .collect()
}

/// Returns the types that a resource may have: its declared type, or all types if that is unknown.
fn types_of(target: &ObjectRef, cx: &Selecting<'_>) -> Vec<ResourceKind> {
    if target.kind != Kind::Resource {
        return Vec::new();
    }
    let path = target.name.as_deref().and_then(|it| it.split_once('/'));
    let declared = path.and_then(|(group, name)| cx.lab.group(group)?.resource(name));
    // If the scenario deletes anything, the name may have been reused for a resource of another
    // type.
    match declared.filter(|_| !cx.scope.does("delete")) {
        Some(resource) => vec![resource.kind.of_type()],
        None => ResourceKind::ALL.to_vec(),
    }
}
