//! Converts the values of properties to the types that the cluster database stores.

use admin_api::{ObjectRef, Value};
use base::restype::ResourceKind;
use lab_backend::backend::Backend;
use middle::database::Value as Stored;
use top::api::property::Form;
use top::api::{AdminCommand, Object, private};

use super::lookup;
use crate::unfit::Unfit;

pub(super) fn set(
    world: &dyn Backend,
    target: &ObjectRef,
    name: &str,
    to: &Value,
) -> Result<AdminCommand, Unfit> {
    let object = lookup::target(&world.plan, target)?;
    let property = object.property(name, world.functional_level());
    Ok(AdminCommand::SetProperty {
        value: common(property.map(|it| it.form), to.to_string()),
        name: name.to_owned(),
        object,
    })
}

pub(super) fn set_private(
    world: &dyn Backend,
    target: &ObjectRef,
    name: &str,
    value: Option<&Value>,
    create: bool,
) -> Result<AdminCommand, Unfit> {
    let object = lookup::target(&world.plan, target)?;
    let value = value.map(|it| stored(private_form(world, &object, name), name, it));
    Ok(AdminCommand::SetPrivate {
        value: value.transpose().map_err(Unfit::Unplanned)?,
        name: name.to_owned(),
        object,
        create,
    })
}

/// Returns the documented type of a private property; `None` for a property that an
/// administrator created.
fn private_form(world: &dyn Backend, object: &Object, name: &str) -> Option<Form> {
    if let Object::Type { label } = object {
        let mut known = ResourceKind::from_label(label)?
            .descriptor()
            .type_properties
            .iter();
        return Some(known.find(|it| it.name.eq_ignore_ascii_case(name))?.form);
    }
    let Object::Resource { resource } = object else {
        return None;
    };
    let kind = world.plan.model.resources.get(resource)?.kind();
    let mut known = private::properties(kind, world.functional_level());
    known
        .find(|it| it.name.eq_ignore_ascii_case(name))
        .map(|it| it.form)
}

/// Converts the value of a common property. A value of the wrong type is passed on as text, for the
/// cluster to refuse.
fn common(form: Option<Form>, text: String) -> Stored {
    match (form, text.parse()) {
        (Some(Form::Texts), _) => {
            let texts = text.split(',').map(|it| it.trim().to_owned());
            Stored::Texts(texts.filter(|it| !it.is_empty()).collect())
        }
        (Some(Form::Dword { .. } | Form::OneOf(_)) | None, Ok(number)) => Stored::Dword(number),
        _ => Stored::Text(text),
    }
}

fn stored(form: Option<Form>, name: &str, value: &Value) -> Result<Stored, String> {
    let number = |it: u64| u32::try_from(it).map_or(Stored::Qword(it), Stored::Dword);
    Ok(match (form, value) {
        (Some(Form::Text), value) => Stored::Text(value.to_string()),
        (Some(Form::Dword { .. } | Form::OneOf(_)), Value::Text(text)) => {
            let parsed = text.parse();
            number(parsed.map_err(|_| format!("{name} is a number, not `{text}`"))?)
        }
        (_, Value::Number(it)) => number(*it),
        (_, Value::Text(text)) => Stored::Text(text.clone()),
        (_, Value::Texts(texts)) => Stored::Texts(texts.clone()),
        (_, Value::Bytes { bytes }) => {
            Stored::Binary(hex::decode(bytes).map_err(|why| format!("invalid bytes: {why}"))?)
        }
    })
}
