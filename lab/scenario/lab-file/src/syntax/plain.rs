//! Parses free text, names and references.

use std::borrow::Cow;

use serde_json::{Value as Json, json};

use super::decode::{Plain, Problem, Scalar};
use super::macros::text_form;
use super::number::is_number_or_boolean;
use crate::rule::Rule;
use crate::template::{OBJECT_NAMES, expand_word, is_name, is_object_name};

/// Free text of one line or more.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Text(pub(crate) String);

impl Plain for Text {
    fn what() -> String {
        "text".to_owned()
    }
    fn schema_id() -> Cow<'static, str> {
        "Text".into()
    }
    fn schema() -> Json {
        json!({ "type": "string", "minLength": 1 })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        if !scalar.quoted && is_number_or_boolean(scalar.text) {
            let message = format!("expected text, found `{}`", scalar.text);
            return Err(Problem::new(Rule::WrongType, message).hint("put quotes around it"));
        }
        if scalar.text.is_empty() {
            return Err(Problem::new(Rule::BadValue, "the text is empty"));
        }
        Ok(Self(scalar.text.to_owned()))
    }
}

/// Any single value, kept as text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AnyScalar(pub(crate) String);

impl Plain for AnyScalar {
    fn what() -> String {
        "a single value".to_owned()
    }
    fn schema_id() -> Cow<'static, str> {
        "AnyScalar".into()
    }
    fn schema() -> Json {
        json!({ "type": ["string", "number", "boolean"] })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        Ok(Self(scalar.text.to_owned()))
    }
}

/// The name of something in the lab.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Name(pub(crate) String);

text_form!(
    Name,
    "Name",
    "a name",
    r"^[A-Za-z][A-Za-z0-9_-]{0,62}(\[[^\]]*\][A-Za-z0-9_-]*)?$",
    |text| {
        let member = expand_word(text).map_err(|(rule, message)| Problem::new(rule, message))?;
        match member.first() {
            Some(first) if is_name(first) => Ok(Self(text.to_owned())),
            _ => Err(
                Problem::new(Rule::BadName, format!("`{text}` cannot be a name"))
                    .hint("names start with a letter and go on with letters, digits, `-` and `_`"),
            ),
        }
    },
    ranges: true
);

/// The name of a group or resource, which may contain spaces.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ObjectName(pub(crate) String);

text_form!(
    ObjectName,
    "ObjectName",
    "the name of a role or resource",
    r#"^[^/{}*?"]+$"#,
    |text| {
        let member = expand_word(text).map_err(|(rule, message)| Problem::new(rule, message))?;
        match member.first() {
            Some(first) if is_object_name(first) => Ok(Self(text.to_owned())),
            _ => {
                let message = format!("`{text}` cannot be a name");
                Err(Problem::new(Rule::BadName, message).hint(OBJECT_NAMES))
            }
        }
    },
    ranges: true
);

impl AsRef<str> for Name {
    fn as_ref(&self) -> &str {
        &self.0
    }
}

impl AsRef<str> for ObjectName {
    fn as_ref(&self) -> &str {
        &self.0
    }
}

/// The name of a rack: 1 to 63 ASCII letters, digits, `-` and `_`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RackName(pub(crate) String);

text_form!(
    RackName,
    "RackName",
    "the name of a rack",
    r"^[A-Za-z0-9_-]{1,63}$",
    |text| {
        let fits = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
        if text.is_empty() || text.len() > 63 || !text.chars().all(fits) {
            return Err(Problem::new(
                Rule::BadName,
                format!("`{text}` cannot be the name of a rack"),
            ));
        }
        Ok(Self(text.to_owned()))
    }
);

/// A reference to a resource: `group/resource`, or just `resource` if only one group has a resource
/// of that name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ResourceName {
    pub(crate) group: Option<String>,
    pub(crate) resource: String,
}

text_form!(
    ResourceName,
    "ResourceName",
    "a resource as `group/resource`",
    r#"^[^/{}*?"]+(/[^/{}*?"]+)?$"#,
    resource_name
);

pub(super) fn resource_name(text: &str) -> Result<ResourceName, Problem> {
    let (group, resource) = match text.split_once('/') {
        Some((group, resource)) => (Some(group), resource),
        None => (None, text),
    };
    if is_object_name(resource) && group.is_none_or(is_object_name) {
        return Ok(ResourceName {
            group: group.map(str::to_owned),
            resource: resource.to_owned(),
        });
    }
    let problem = Problem::new(
        Rule::BadValue,
        format!("`{text}` is not a valid resource reference"),
    );
    Err(problem.hint("write a resource as `group/resource`"))
}

/// A reference to a logical unit of a storage array: `array/lun`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LunName {
    pub(crate) array: String,
    pub(crate) lun: String,
}

text_form!(
    LunName,
    "LunName",
    "a logical unit as `array/lun`",
    r"^[A-Za-z][A-Za-z0-9_-]*/[A-Za-z][A-Za-z0-9_-]*$",
    |text| {
        if let Some((array, lun)) = text.split_once('/')
            && is_name(array)
            && is_name(lun)
        {
            let (array, lun) = (array.to_owned(), lun.to_owned());
            return Ok(Self { array, lun });
        }
        let problem = Problem::new(
            Rule::BadValue,
            format!("`{text}` is not a valid LUN reference"),
        );
        Err(problem.hint("write a logical unit as `array/lun`"))
    }
);

/// A dependency expression, read by [`crate::depends`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Dependency(pub(crate) Vec<Vec<String>>);

text_form!(
    Dependency,
    "Dependency",
    "a dependency expression such as `name and (ip1 or ip2)`",
    r#"^[^/{}*?"]+$"#,
    |text| crate::depends::parse(text).map(Self)
);
