//! Parses numbers, booleans and Windows Server releases (generations), following the scalar rules
//! of YAML 1.2.

use std::borrow::Cow;

use base::Generation;
use serde_json::{Value as Json, json};

use super::decode::{KeyValue, Plain, Problem, Scalar};
use crate::rule::Rule;
use crate::spelling::VALUES;

/// A whole number up to a million.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Natural(pub(crate) u32);

impl Plain for Natural {
    fn key_value(&self) -> Option<KeyValue> {
        Some(KeyValue::Count(self.0))
    }
    fn what() -> String {
        "a whole number".to_owned()
    }
    fn schema_id() -> Cow<'static, str> {
        "Natural".into()
    }
    fn schema() -> Json {
        json!({ "type": "integer", "minimum": 0, "maximum": NATURAL_MAX })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        let number = read_integer(scalar, u64::from(NATURAL_MAX))?;
        Ok(Self(u32::try_from(number).unwrap_or(NATURAL_MAX)))
    }
}

const NATURAL_MAX: u32 = 1_000_000;

/// The numeric value of a Windows property, which may be as large as a DWORD.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Count(pub(crate) u32);

impl Plain for Count {
    fn key_value(&self) -> Option<KeyValue> {
        Some(KeyValue::Count(self.0))
    }
    fn what() -> String {
        Natural::what()
    }
    fn schema_id() -> Cow<'static, str> {
        "Count".into()
    }
    fn schema() -> Json {
        json!({ "type": "integer", "minimum": 0, "maximum": u32::MAX })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        let number = read_integer(scalar, u32::MAX.into())?;
        Ok(Self(u32::try_from(number).unwrap_or(u32::MAX)))
    }
}

/// The value of a scenario step's key `fails` or `refused`: whether an error is expected, and
/// which.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ErrorNumber {
    /// `false`: no error.
    None,
    /// `true`: any error.
    Any,
    /// A Windows error number.
    Exactly(u32),
}

impl Plain for ErrorNumber {
    fn keyword_for(text: &str) -> Option<&'static str> {
        bool::keyword_for(text)
    }
    fn what() -> String {
        "a Windows error number or `true`".to_owned()
    }
    fn schema_id() -> Cow<'static, str> {
        "ErrorNumber".into()
    }
    fn schema() -> Json {
        json!({ "anyOf": [Natural::schema(), bool::schema()] })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        match bool::read(scalar) {
            Ok(true) => Ok(Self::Any),
            Ok(false) => Ok(Self::None),
            Err(_) if is_number(scalar.text) => {
                Natural::read(scalar).map(|Natural(code)| Self::Exactly(code))
            }
            Err(_) => Err(Problem::new(
                Rule::WrongType,
                format!("expected {}, found `{}`", Self::what(), scalar.text),
            )),
        }
    }
}

/// An hour of the day.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Hour(pub(crate) u8);

impl Plain for Hour {
    fn what() -> String {
        "an hour from 0 to 23".to_owned()
    }
    fn schema_id() -> Cow<'static, str> {
        "Hour".into()
    }
    fn schema() -> Json {
        json!({ "type": "integer", "minimum": 0, "maximum": 23 })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        let number = read_integer(scalar, 23)?;
        Ok(Self(u8::try_from(number).unwrap_or(23)))
    }
}

/// A seed, or `random`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Seed(pub(crate) Option<u64>);

impl Plain for Seed {
    fn what() -> String {
        "a whole number or `random`".to_owned()
    }
    fn schema_id() -> Cow<'static, str> {
        "Seed".into()
    }
    fn schema() -> Json {
        json!({ "anyOf": [{ "type": "integer", "minimum": 0 }, { "const": "random" }] })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        match scalar.text {
            "random" => Ok(Self(None)),
            _ => read_integer(scalar, u64::MAX).map(|seed| Self(Some(seed))),
        }
    }
}

/// The seed of a `random` step; `None` inherits the seed of the run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct DrawSeed(pub(crate) Option<u64>);

impl Plain for DrawSeed {
    fn what() -> String {
        "a whole number or `inherit`".to_owned()
    }
    fn schema_id() -> Cow<'static, str> {
        "DrawSeed".into()
    }
    fn schema() -> Json {
        json!({ "anyOf": [{ "type": "integer", "minimum": 0 }, { "const": "inherit" }] })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        match scalar.text {
            "inherit" => Ok(Self(None)),
            _ => read_integer(scalar, u64::MAX).map(|seed| Self(Some(seed))),
        }
    }
}

fn read_integer(scalar: &Scalar<'_>, max: u64) -> Result<u64, Problem> {
    let text = scalar.text;
    if scalar.quoted || !is_number(text) {
        return Err(Problem::new(
            Rule::WrongType,
            format!("expected a whole number, found `{text}`"),
        ));
    }
    match whole(text) {
        Some(number) if number <= max => Ok(number),
        _ => Err(
            Problem::new(Rule::BadNumber, format!("`{text}` is not allowed here"))
                .hint(format!("a whole number from 0 to {max}")),
        ),
    }
}

/// Parses a whole number as YAML 1.2 does: `0x4`, `0o4` and `4.0` are 4 (YAML 1.2.2, section
/// 10.3.2; JSON Schema takes 4.0 for an integer).
pub(crate) fn whole(text: &str) -> Option<u64> {
    let radix = |prefix, radix| Some(u64::from_str_radix(text.strip_prefix(prefix)?, radix).ok());
    if let Some(number) = radix("0x", 16).or_else(|| radix("0o", 8)) {
        return number;
    }
    text.parse().ok().or_else(|| of_decimal(text))
}

/// Parses a float that has no fraction, is not negative and is small enough to be exact.
fn of_decimal(text: &str) -> Option<u64> {
    let number: f64 = text.parse().ok()?;
    let is_whole = number.fract() == 0.0 && (0.0..EXACT_MAX).contains(&number);
    #[allow(clippy::cast_possible_truncation, reason = "it has no fraction")]
    #[allow(clippy::cast_sign_loss, reason = "it is not below zero")]
    is_whole.then_some(number as u64)
}

/// 2^53, from which on an `f64` cannot distinguish consecutive integers.
const EXACT_MAX: f64 = 9_007_199_254_740_992.0;

impl Plain for bool {
    fn key_value(&self) -> Option<KeyValue> {
        Some(KeyValue::Keyword(if *self { "true" } else { "false" }))
    }
    fn keyword_for(text: &str) -> Option<&'static str> {
        VALUES.find(text, &["true", "false"])
    }
    fn what() -> String {
        "`true` or `false`".to_owned()
    }
    fn schema_id() -> Cow<'static, str> {
        "Boolean".into()
    }
    fn schema() -> Json {
        json!({ "type": "boolean" })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        match (scalar.text, scalar.quoted) {
            ("true", false) => Ok(true),
            ("false", false) => Ok(false),
            (text, _) => {
                let message = format!("expected `true` or `false`, found `{text}`");
                // Other tools let time pass with `wait: 30s`, but here `wait` is a boolean, so
                // point to `run`.
                let is_time = std::time::Duration::read(scalar).is_ok();
                Err(Problem {
                    hint: is_time.then(|| format!("the step that lets time pass is `run: {text}`")),
                    ..Problem::new(Rule::WrongType, message)
                })
            }
        }
    }
}

impl Plain for Generation {
    fn keyword_for(text: &str) -> Option<&'static str> {
        let around = [
            "microsoft",
            "windows",
            "server",
            "ws",
            "datacenter",
            "standard",
        ];
        let rest = around
            .iter()
            .fold(text.to_lowercase(), |rest, it| rest.replace(it, ""));
        VALUES.find(&rest, &generation_keywords())
    }
    fn what() -> String {
        format!("one of {}", generation_keywords().join(", "))
    }
    fn schema_id() -> Cow<'static, str> {
        "Generation".into()
    }
    fn schema() -> Json {
        let mut words: Vec<Json> = generation_keywords().into_iter().map(Json::from).collect();
        words.extend(
            generation_keywords()
                .iter()
                .filter_map(|word| word.parse().ok())
                .map(|number: u32| Json::from(number)),
        );
        json!({ "enum": words, "description": "A release of Windows Server." })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        let year = whole(scalar.text).filter(|_| !scalar.quoted);
        let year = year.map(|it| it.to_string());
        year.as_deref().unwrap_or(scalar.text).parse().map_err(|_| {
            let words = generation_keywords();
            let table: Vec<(&str, &str)> = words.iter().map(|word| (*word, "")).collect();
            Problem::unknown_keyword(scalar.text, &table)
        })
    }
}

fn generation_keywords() -> Vec<&'static str> {
    Generation::ALL
        .iter()
        .map(|generation| generation.label())
        .collect()
}

/// The type of a variable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum VariableType {
    Text,
    Int,
    Duration,
    Size,
}

/// Returns whether YAML 1.2 reads an unquoted scalar as a number or a boolean.
pub(crate) fn is_number_or_boolean(text: &str) -> bool {
    let boolean = ["true", "True", "TRUE", "false", "False", "FALSE"];
    boolean.contains(&text) || is_number(text)
}

fn is_number(text: &str) -> bool {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let radix = |prefix: &str, digits: fn(char) -> bool| {
        text.strip_prefix(prefix)
            .is_some_and(|rest| !rest.is_empty() && rest.chars().all(digits))
    };
    if [".inf", ".Inf", ".INF"].contains(&unsigned) || [".nan", ".NaN", ".NAN"].contains(&text) {
        return true;
    }
    if radix("0x", |c| c.is_ascii_hexdigit()) || radix("0o", |c| ('0'..='7').contains(&c)) {
        return true;
    }
    let starts = unsigned.starts_with(|c: char| c.is_ascii_digit())
        || unsigned
            .strip_prefix('.')
            .is_some_and(|r| r.starts_with(|c: char| c.is_ascii_digit()));
    starts && unsigned.parse::<f64>().is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_numbers_are_read_as_other_readers_of_yaml_do() {
        for (text, number) in [
            ("4", 4),
            ("+4", 4),
            ("0x1F", 31),
            ("0o17", 15),
            ("017", 17),
            ("4.0", 4),
            ("1e3", 1_000),
            ("-0", 0),
            ("18446744073709551615", u64::MAX),
        ] {
            assert_eq!(whole(text), Some(number), "{text}");
        }
        for text in ["-4", "4.5", ".inf", "0xFFFFFFFFFFFFFFFFF", "1e300", "1e16"] {
            assert_eq!(whole(text), None, "{text}");
        }
    }

    #[test]
    fn plain_words_that_yaml_reads_as_numbers_are_known() {
        for text in [
            "0", "12", "-3", "+4", "1.5", ".5", "1e3", "0x1F", "0o17", ".inf", ".nan",
        ] {
            assert!(is_number(text), "{text}");
        }
        for text in [
            "", "abc", "1.2.3", "10s", "0x", "1_000", "-", ".", "e3", "inf", "nan",
        ] {
            assert!(!is_number(text), "{text}");
        }
    }
}
