//! Forms: keywords of `do` that take keys of their own. For example, `do: clock-jump` needs an
//! `offset`, and `do: move` needs a `group`.
//!
//! A mapping collects such keys in its [`Rest`]. The [`forms`] macro declares each keyword once,
//! with its help text, its keys and the value that it produces. The parser, the diagnostics and the
//! schema are all derived from that declaration.

use schemars::SchemaGenerator;
use serde_json::{Map, Value as Json, json};

use super::decode::{At, Decode, Decoder, Plain, Problem};
use super::fields::{KeySpec, Need};
use crate::diagnostic::Diagnostic;
use crate::rule::Rule;
use crate::source::Span;
use crate::spelling::{instead_of_cmdlet, instead_of_verb, meant, preferred, verb};
use crate::yaml::{Key, Node, Value};

/// The entries of a mapping that belong to a form: `do` and the keys that its keyword takes.
#[derive(Debug, Clone, Default)]
pub(crate) struct Rest {
    /// The span of the mapping.
    pub(crate) span: Span,
    pub(crate) entries: Vec<(Key, Node)>,
}

impl Rest {
    /// Returns the value of a key.
    pub(crate) fn get(&self, key: &str) -> Option<&Node> {
        let found = self.entries.iter().find(|(it, _)| it.text == key);
        found.map(|(_, node)| node)
    }

    /// Returns the text of a key's value, if it is a scalar.
    pub(crate) fn text(&self, key: &str) -> Option<&str> {
        self.get(key)?.text()
    }

    /// Returns the keys of the mapping under `key`.
    pub(crate) fn keys_of(&self, key: &str) -> impl Iterator<Item = &Key> {
        let entries = match self.get(key).map(|node| &node.value) {
            Some(Value::Map(entries)) => entries.as_slice(),
            _ => &[],
        };
        entries.iter().map(|(key, _)| key)
    }

    /// Decodes the value of a key.
    pub(crate) fn read<T: Decode>(&self, key: &str, decoder: &mut Decoder<'_>) -> Option<T> {
        T::decode(self.get(key)?, decoder)
    }

    /// Returns the span of the `do` keyword, or else of the mapping.
    pub(crate) fn keyword_span(&self) -> Span {
        self.get("do").map_or(self.span, |keyword| keyword.span)
    }
}

/// One `do` keyword with its keys.
#[derive(Debug)]
pub(crate) struct Form {
    /// The keyword; empty for a form that is identified by its first key.
    pub(crate) keyword: &'static str,
    pub(crate) about: &'static str,
    pub(crate) keys: &'static [KeySpec],
}

impl Form {
    /// Scores how badly a mapping fits this form: the number of missing keys, plus the number of
    /// keys that the form does not take, plus 100 if the form's first key is absent.
    fn mismatch_score(&self, rest: &Rest) -> usize {
        let other = if self.is_about(rest) { 0 } else { 100 };
        other + self.missing(rest).len() + self.foreign_keys(rest).count()
    }

    /// Returns whether the mapping has the form's first key, which names its subject.
    fn is_about(&self, rest: &Rest) -> bool {
        let first = self.keys.first().map(KeySpec::key);
        first.is_none_or(|key| rest.get(&key).is_some())
    }

    fn missing(&self, rest: &Rest) -> Vec<String> {
        let mut keys = self.keys_that(Need::required);
        keys.retain(|key| rest.get(key).is_none());
        keys
    }

    fn keys_that(&self, need: Need) -> Vec<String> {
        let keys = self.keys.iter().filter(|spec| spec.need == need);
        keys.map(KeySpec::key).collect()
    }

    fn foreign_keys<'r>(&self, rest: &'r Rest) -> impl Iterator<Item = &'r Key> {
        let known: Vec<String> = self.keys.iter().map(KeySpec::key).collect();
        let keys = rest.entries.iter().map(|(key, _)| key);
        keys.filter(move |key| key.text != "do" && !known.contains(&key.text))
    }

    /// Returns the form's name for messages: its keyword, or its first key if it has no keyword.
    fn name(&self) -> String {
        match (self.keyword, self.keys) {
            ("", [first, ..]) => format!("`{}`", self.spelled(&first.key())),
            (keyword, _) => format!("`do: {keyword}`"),
        }
    }

    /// Returns the user manual's spelling of a key, such as `role` for `group`. Returns the key
    /// itself if this form uses that spelling for another key, as the form for replicas does with
    /// `role`.
    fn spelled<'k>(&self, key: &'k str) -> &'k str {
        let word = preferred(key);
        let is_taken = self.keys.iter().any(|it| it.key() == word);
        if is_taken { key } else { word }
    }

    /// Returns an example step with its keyword and required keys.
    pub(crate) fn example(&self) -> String {
        let keys = self.keys_that(Need::required).into_iter();
        let keys = keys.chain(
            self.keys_that(Need::optional)
                .into_iter()
                .filter(|it| it == "to"),
        );
        let keys = keys.map(|key| format!(", {}: …", self.spelled(&key)));
        format!("do: {}{}", self.keyword, keys.collect::<String>())
    }

    /// Describes its required and optional keys, for hints.
    fn usage(&self) -> String {
        let mut text = self.name();
        let [required, optional] = [Need::required, Need::optional].map(|need| {
            let keys = self
                .keys_that(need)
                .into_iter()
                .map(|key| format!("`{}`", self.spelled(&key)));
            let keys = keys.filter(|key| *key != text);
            keys.collect::<Vec<_>>().join(", ")
        });
        if !required.is_empty() {
            text += &format!(" with {required}");
        }
        if !optional.is_empty() {
            text += &format!(", and optionally {optional}");
        }
        text
    }
}

const MISSING: &str = "`do` is missing: it names the fault or action";

/// Returns the index of the form that best fits a mapping, and reports mismatches. `subject` ends
/// the error for an unknown keyword, as "happen to a node" does in "`x` cannot happen to a node".
pub(crate) fn choose(
    forms: &[Form],
    (subject, rule): (&str, Rule),
    rest: &Rest,
    decoder: &mut Decoder<'_>,
) -> Option<usize> {
    let keyword = match rest.get("do") {
        Some(node) => keyword(forms, subject, node, decoder)?,
        None => "",
    };
    let same = || {
        forms
            .iter()
            .enumerate()
            .filter(|(_, it)| it.keyword == keyword)
    };
    let fitting = same().min_by_key(|(_, it)| it.mismatch_score(rest));
    let fitting = fitting.filter(|(_, it)| !keyword.is_empty() || it.is_about(rest));
    let mut report = |span: Span, message: String, hint: &str| {
        let problem = Diagnostic::error(rule, span, message);
        decoder.sink.report(problem.hint(hint));
    };
    let Some((place, form)) = fitting else {
        let keys = forms.iter().filter(|form| form.keyword.is_empty());
        let mut keys: Vec<String> = keys.map(Form::name).collect();
        keys.dedup();
        let words = words(forms).join(", ");
        let (message, hint) = match (words.as_str(), keys.join(", ")) {
            ("", keys) => (
                "this does not name what to check",
                format!("add one of {keys}"),
            ),
            (words, keys) if keys.is_empty() => (MISSING, format!("allowed: {words}")),
            (words, keys) => (MISSING, format!("allowed: {words}; or write {keys}")),
        };
        report(rest.span, message.to_owned(), &hint);
        return None;
    };
    let same = same().filter(|(_, it)| it.name() == form.name());
    let usages: Vec<String> = same.map(|(_, it)| it.usage()).collect();
    let hint = format!("write {}", usages.join("; or "));
    for key in form.foreign_keys(rest) {
        let message = format!("`{}` does not go with {}", key.text, form.name());
        report(key.span, message, &hint);
    }
    let missing = form.missing(rest);
    if !missing.is_empty() {
        let missing: Vec<&str> = missing.iter().map(|it| form.spelled(it)).collect();
        let message = format!("{} needs `{}`", form.name(), missing.join("` and `"));
        report(rest.keyword_span(), message, &hint);
    }
    missing.is_empty().then_some(place)
}

/// Returns the `do` keyword if one of the forms has it; reports an error otherwise.
fn keyword(
    forms: &[Form],
    subject: &str,
    node: &Node,
    decoder: &mut Decoder<'_>,
) -> Option<&'static str> {
    let keyword = At::<Keyword>::decode(node, decoder)?.value.0;
    if let Some(known) = verb(&keyword, forms) {
        return Some(known);
    }
    let words = words(forms);
    let allowed = words.join(", ");
    // A step for a node is no advice for a fault of something else.
    let is_of_node = words.contains(&"reboot") || words.contains(&"drain");
    let hint = match meant(&keyword, &words) {
        _ if let Some(step) = instead_of_cmdlet(&keyword) => step,
        Some("power-off") if keyword == "power-on" => {
            "give `power-off` a `for`, or end all faults with the step `do: heal`".to_owned()
        }
        Some(near) => format!("did you mean `{near}`? allowed: {allowed}"),
        _ if let Some(step) = instead_of_verb(&keyword).filter(|_| is_of_node) => {
            format!("{step}; allowed: {allowed}")
        }
        None => format!("allowed: {allowed}"),
    };
    let message = format!("`{keyword}` cannot {subject}");
    let problem = Diagnostic::error(Rule::UnknownWord, node.span, message);
    decoder.sink.report(problem.hint(hint));
    None
}

/// Returns the keywords of the forms, each once.
fn words(forms: &[Form]) -> Vec<&'static str> {
    let mut words: Vec<&str> = forms.iter().map(|form| form.keyword).collect();
    words.retain(|keyword| !keyword.is_empty());
    words.dedup();
    words
}

/// The unvalidated value of `do`.
#[derive(Debug, Clone)]
struct Keyword(String);

impl Plain for Keyword {
    fn what() -> String {
        "a word".to_owned()
    }
    fn schema_id() -> std::borrow::Cow<'static, str> {
        "Word".into()
    }
    fn schema() -> Json {
        json!({ "type": "string" })
    }
    fn read(scalar: &super::decode::Scalar<'_>) -> Result<Self, Problem> {
        Ok(Self(scalar.text.to_owned()))
    }
    fn instead_of_structure() -> Option<&'static str> {
        Some("write the word alone, as in `do: move`, and `role: name` on the next line")
    }
}

/// Forms with the schema of each of their keys.
pub(crate) type Described = Vec<(&'static Form, Vec<Json>)>;

/// A set of forms that a [`Rest`] may match.
pub(crate) trait Forms {
    /// Returns all forms.
    fn forms() -> &'static [Form];
    /// Returns all forms with the schemas of their keys.
    fn describe(generator: &mut SchemaGenerator) -> Described;
}

/// Adds the keys of forms to those of a mapping, each once.
pub(crate) fn add_keys(keys: &mut Vec<String>, forms: &[Form]) {
    let keyword = forms.iter().find(|form| !form.keyword.is_empty());
    let own = forms.iter().flat_map(|form| form.keys).map(KeySpec::key);
    for key in keyword.map(|_| "do".to_owned()).into_iter().chain(own) {
        if !keys.contains(&key) {
            keys.push(key);
        }
    }
}

/// A key, the schemas of its values, and its help texts, each with the keywords that it applies to.
type Meanings<'f> = (String, Vec<Json>, Vec<(&'f str, Vec<&'f str>)>);

/// Adds the keys of forms to the properties of a schema, merging the help texts of shared keys.
pub(crate) fn add_properties(properties: &mut Map<String, Json>, described: &Described) {
    let mut words: Vec<(&str, String)> = Vec::new();
    let mut keys: Vec<Meanings<'_>> = Vec::new();
    for (form, schemas) in described {
        match words
            .iter_mut()
            .find(|(keyword, _)| *keyword == form.keyword)
        {
            Some((_, about)) if !about.contains(form.about.trim()) => {
                *about = format!("{about} {}", form.about.trim());
            }
            Some(_) => {}
            None => words.push((form.keyword, form.about.trim().to_owned())),
        }
        for (spec, schema) in form.keys.iter().zip(schemas) {
            let place = keys.iter().position(|(key, ..)| *key == spec.key());
            let place = place.unwrap_or_else(|| {
                keys.push((spec.key(), Vec::new(), Vec::new()));
                keys.len() - 1
            });
            let (_, types, notes) = &mut keys[place];
            if !types.contains(schema) {
                types.push(schema.clone());
            }
            match notes.iter_mut().find(|(doc, _)| *doc == spec.doc) {
                Some((_, words)) if words.contains(&form.keyword) => {}
                Some((_, words)) => words.push(form.keyword),
                None => notes.push((spec.doc, vec![form.keyword])),
            }
        }
    }
    let options = words.into_iter().filter(|(keyword, _)| !keyword.is_empty());
    let options = options.map(|(keyword, about)| json!({ "const": keyword, "description": about }));
    let options: Vec<Json> = options.collect();
    if !options.is_empty() {
        let about = "What happens or is done.";
        let template = json!({ "type": "string", "pattern": super::decode::TEMPLATE });
        let keyword = json!({ "description": about, "anyOf": [{ "oneOf": options }, template] });
        properties.insert("do".to_owned(), keyword);
    }
    for (key, types, notes) in keys {
        let notes = notes
            .into_iter()
            .map(|(doc, words)| match words.as_slice() {
                [""] => doc.trim().to_owned(),
                words => format!("For {}: {}", words.join(", "), doc.trim()),
            });
        let about = notes.collect::<Vec<_>>().join(" ");
        properties.insert(key, json!({ "description": about, "anyOf": types }));
    }
}

/// Declares `do` keywords, each with its keys and an expression that builds its value. In that
/// expression each key is a variable of the same name: a value if required, else an `Option`.
macro_rules! forms {
    (
        $(#[doc = $about:literal])+
        $name:ident($subject:literal, $rule:ident, $rest:ident, $cx:ident, $decoder:ident)
            -> $made:ty
        {
            $(
                $(#[doc = $doc:literal])+
                $keyword:literal {
                    $(
                        $(#[doc = $key_doc:literal])+
                        $need:ident $field:ident $(as $key:literal)? : $type:ty,
                    )*
                } => $value:expr;
            )+
        }
    ) => {
        $(#[doc = $about])+
        #[derive(Debug, Clone, Copy)]
        pub(crate) struct $name;

        impl $name {
            const FORMS: &'static [crate::syntax::forms::Form] = &[
                $(crate::syntax::forms::Form {
                    keyword: $keyword,
                    about: concat!($($doc,)+),
                    keys: &[
                        $(crate::syntax::fields::KeySpec {
                            field: stringify!($field),
                            renamed: &[$($key)?],
                            need: crate::syntax::fields::Need::$need,
                            doc: concat!($($key_doc,)+),
                            respell: <$type as crate::syntax::Decode>::respell,
                        },)*
                    ],
                },)+
            ];

            /// Parses the matching form and builds its value; reports any errors.
            pub(crate) fn read(
                $rest: &crate::syntax::forms::Rest,
                #[allow(unused_variables, reason = "some words need no names")]
                $cx: &crate::resolve::Selecting<'_>,
                $decoder: &mut crate::syntax::Decoder<'_>,
            ) -> Option<$made> {
                let subject = ($subject, crate::rule::Rule::$rule);
                let chosen = crate::syntax::forms::choose(Self::FORMS, subject, $rest, $decoder)?;
                let mut forms = Self::FORMS.iter().enumerate();
                $(
                    let (place, _form) = forms.next()?;
                    if place == chosen {
                        let before = $decoder.sink.reports();
                        $(let $field = {
                            let key = crate::syntax::forms::key!($field $($key)?);
                            $rest.read::<$type>(&key, $decoder)
                        };)*
                        if $decoder.sink.reports() > before {
                            // A key's value was invalid, and without that key the mapping may mean
                            // something else.
                            return None;
                        }
                        $(let $field = crate::syntax::forms::given!($need $field);)*
                        return $value;
                    }
                )+
                None
            }
        }

        impl crate::syntax::forms::Forms for $name {
            fn forms() -> &'static [crate::syntax::forms::Form] {
                Self::FORMS
            }

            fn describe(
                #[allow(unused_variables, reason = "some words have no keys")]
                generator: &mut schemars::SchemaGenerator,
            ) -> crate::syntax::forms::Described {
                let schemas = [
                    $(vec![
                        $(generator.subschema_for::<$type>().as_value().clone(),)*
                    ],)+
                ];
                Self::FORMS.iter().zip(schemas).collect()
            }
        }
    };
}

/// Expands to the key of a field.
macro_rules! key {
    ($field:ident $key:literal) => {
        $key
    };
    ($field:ident) => {
        stringify!($field).replace('_', "-")
    };
}

/// Unwraps a required value with `?`, and leaves an optional one as it is.
macro_rules! given {
    (required $field:ident) => {
        $field?
    };
    (optional $field:ident) => {
        $field
    };
}

pub(crate) use {forms, given, key};
