//! Variables: `${var.name}` in any text of the file.

use std::collections::BTreeMap;

use crate::diagnostic::{Diagnostic, Sink};
use crate::nearest::nearest;
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{
    AnyScalar, At, ByteSize, Decode, Decoder, Named, Plain, Scalar, VariableSpec, VariableType,
};
use crate::yaml::{Node, VALUES_MAX, Value};

/// Longest value of a variable in bytes.
pub(crate) const VALUE_BYTES_MAX: usize = 256;

/// Values that override the defaults of a lab file's variables, by name.
pub type Overrides = BTreeMap<String, String>;

/// Replaces the defaults of variables in the YAML tree by `overrides`, so that the tree keeps the
/// overrides when it is written as text and parsed again. The overrides are later validated like
/// defaults.
pub(crate) fn override_defaults(root: &mut Node, overrides: &Overrides, sink: &mut Sink) {
    for (name, value) in overrides {
        let variable = root.child_mut("vars").and_then(|it| it.child_mut(name));
        let Some(variable) = variable else {
            sink.report(undeclared(root, name));
            continue;
        };
        if let Some(default) = variable.child_mut("default") {
            let text = value.clone();
            let quoted = true;
            default.value = Value::Scalar { text, quoted };
        }
    }
}

/// Adds a hint to errors in an overridden default, saying that the value comes from `--var`.
pub(crate) fn blame_overrides(root: &mut Node, overrides: &Overrides, found: &mut [Diagnostic]) {
    for name in overrides.keys() {
        let mut path = ["vars", name, "default"].into_iter();
        let span = path.try_fold(&mut *root, Node::child_mut).map(|it| it.span);
        for problem in found.iter_mut().filter(|it| Some(it.span) == span) {
            problem.hint = Some(format!("the value comes from `--var {name}=…`"));
        }
    }
}

fn undeclared(root: &mut Node, name: &str) -> Diagnostic {
    let section = root.child_mut("vars");
    let span = section.as_ref().map(|it| it.span).unwrap_or_default();
    let names: Vec<&str> = match section.map(|it| &it.value) {
        Some(Value::Map(entries)) => entries.iter().map(|(key, _)| key.text.as_str()).collect(),
        _ => Vec::new(),
    };
    let hint = match names.as_slice() {
        [] => "declare it under `vars:` with a `default`".to_owned(),
        names => format!("its variables are {}", names.join(", ")),
    };
    let message = format!("`--var` sets `{name}`, but this lab has no such variable");
    Diagnostic::error(Rule::UnknownVariable, span, message).hint(hint)
}

/// Returns a copy of the tree with variables substituted everywhere except in the `vars` section.
pub(crate) fn fill(root: &Node, decoder: &mut Decoder<'_>) -> Node {
    let mut filler = Filler::of(root, decoder);
    let mut root = root.clone();
    if let Value::Map(entries) = &mut root.value {
        for (key, node) in entries {
            if key.text != "vars" {
                filler.node(node);
            }
        }
    }
    root
}

/// Substitutes a lab's variables into a value from outside its file, such as a command-line fault.
pub(crate) fn fill_aside(lab: &Node, mut node: Node, decoder: &mut Decoder<'_>) -> Node {
    Filler::of(lab, decoder).node(&mut node);
    node
}

/// Returns the declared variables by name; the value is `None` if it is invalid.
fn declared(root: &Node, decoder: &mut Decoder<'_>) -> BTreeMap<String, Option<String>> {
    let Some(node) = root.child("vars") else {
        return BTreeMap::new();
    };
    refuse_nested(node, decoder);
    let variables = Named::<VariableSpec>::decode(node, decoder);
    let entries = variables.map(|named| named.entries).unwrap_or_default();
    entries
        .into_iter()
        .map(|entry| (entry.name, value_of(&entry.value, decoder)))
        .collect()
}

/// Reports variables that use other variables, since their expansion could grow exponentially.
fn refuse_nested(section: &Node, decoder: &mut Decoder<'_>) {
    let Value::Map(variables) = &section.value else {
        return;
    };
    for (_, variable) in variables {
        let Value::Map(keys) = &variable.value else {
            continue;
        };
        let defaults = keys.iter().filter(|(key, _)| key.text == "default");
        for (_, node) in defaults {
            if matches!(&node.value, Value::Scalar { text, .. } if text.contains("${")) {
                let message = "the value of a variable cannot use variables";
                decoder.sink.error(Rule::BadVariable, node.span, message);
            }
        }
    }
}

fn value_of(spec: &VariableSpec, decoder: &mut Decoder<'_>) -> Option<String> {
    let At {
        value: AnyScalar(value),
        span,
    } = spec.default.as_ref()?;
    if value.len() > VALUE_BYTES_MAX {
        let message = format!("the value is longer than {VALUE_BYTES_MAX} bytes");
        decoder.sink.error(Rule::BadVariable, *span, message);
        return None;
    }
    if let Some(message) = mismatch(spec, value) {
        decoder.sink.error(Rule::BadVariable, *span, message);
    }
    Some(value.clone())
}

/// Returns why a value does not match its variable's declaration, if it does not.
fn mismatch(spec: &VariableSpec, value: &str) -> Option<String> {
    let scalar = Scalar {
        text: value,
        quoted: false,
    };
    let of_type = spec
        .r#type
        .as_ref()
        .map_or(VariableType::Text, |word| word.value);
    let problem = match of_type {
        VariableType::Text => None,
        VariableType::Int => crate::syntax::Natural::read(&scalar).err(),
        VariableType::Duration => std::time::Duration::read(&scalar).err(),
        VariableType::Size => ByteSize::read(&scalar).err(),
    };
    if let Some(problem) = problem {
        return Some(problem.message);
    }
    let allowed: Vec<&str> = spec
        .r#enum
        .iter()
        .flatten()
        .map(|word| word.value.0.as_str())
        .collect();
    if !allowed.is_empty() && !allowed.contains(&value) {
        return Some(format!("`{value}` is not one of {}", allowed.join(", ")));
    }
    out_of_bounds(spec, value)
}

fn out_of_bounds(spec: &VariableSpec, value: &str) -> Option<String> {
    let number: u32 = value.parse().ok()?;
    let min = spec
        .min
        .as_ref()
        .map(|min| min.value.0)
        .filter(|min| number < *min);
    let max = spec
        .max
        .as_ref()
        .map(|max| max.value.0)
        .filter(|max| number > *max);
    match (min, max) {
        (Some(min), _) => Some(format!("{value} is less than {min}")),
        (_, Some(max)) => Some(format!("{value} is more than {max}")),
        (None, None) => None,
    }
}

struct Filler<'d, 's> {
    values: BTreeMap<String, Option<String>>,
    decoder: &'d mut Decoder<'s>,
    // The number of substitutions so far, which is limited.
    used: usize,
}

impl<'d, 's> Filler<'d, 's> {
    /// Creates a filler for the variables that a lab file declares.
    fn of(lab: &Node, decoder: &'d mut Decoder<'s>) -> Self {
        let values = declared(lab, decoder);
        decoder.is_filled = true;
        Self {
            values,
            decoder,
            used: 0,
        }
    }

    fn node(&mut self, node: &mut Node) {
        match &mut node.value {
            Value::Scalar { text, quoted } => {
                if let Some(filled) = self.text(text, node.span) {
                    *text = filled;
                    *quoted = false;
                }
            }
            Value::List(items) => items.iter_mut().for_each(|item| self.node(item)),
            Value::Map(entries) => {
                for (key, value) in entries {
                    if let Some(filled) = self.text(&key.text, key.span) {
                        key.text = filled;
                    }
                    self.node(value);
                }
            }
        }
    }

    /// Returns the text with its variables substituted; `None` if it has none, or on error.
    fn text(&mut self, text: &str, span: Span) -> Option<String> {
        if !text.contains("${") {
            return None;
        }
        let mut filled = String::new();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once("${") {
            filled.push_str(before);
            // `$${` leaves `${` to a shell. Other pairs of dollar signs stay, as in `Pa$$w0rd`.
            if before.ends_with('$') && !after.starts_with("var.") {
                filled.push('{');
                rest = after;
                continue;
            }
            let (name, tail) = after.split_once('}').unwrap_or((after, ""));
            let value = self.value(name, span);
            self.decoder.is_filled &= value.is_some();
            filled.push_str(&value?);
            rest = tail;
        }
        filled.push_str(rest);
        Some(filled)
    }

    fn value(&mut self, reference: &str, span: Span) -> Option<String> {
        let name = reference.strip_prefix("var.").unwrap_or_default();
        if let Some(value) = self.values.get(name) {
            self.used += 1;
            if self.used > VALUES_MAX {
                let message = format!("variables are used more than {VALUES_MAX} times");
                self.decoder.sink.error(Rule::TooManyValues, span, message);
                return None;
            }
            return value.clone();
        }
        let near = nearest(name, self.values.keys().map(String::as_str));
        let hint = match near {
            Some(near) => format!("did you mean `${{var.{near}}}`?"),
            None if name.is_empty() => {
                "write `${var.name}` for a variable of `vars:`, or `$${` to pass `${` on to a shell"
                    .to_owned()
            }
            None => "declare it under `vars:` and write `${var.name}`".to_owned(),
        };
        let message = format!("there is no variable `${{{reference}}}`");
        self.decoder
            .sink
            .report(Diagnostic::error(Rule::UnknownVariable, span, message).hint(hint));
        None
    }
}
