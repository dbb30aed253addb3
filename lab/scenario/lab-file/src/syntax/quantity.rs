//! Durations, sizes and percentages: numbers with a unit.

use std::num::NonZeroU64;
use std::time::Duration;

use base::quantity::{self, QuantityError};

use super::decode::{KeyValue, Plain, Problem, Scalar};
use super::macros::text_form;
use crate::model::Probability;
use crate::rule::Rule;

text_form!(
    Duration,
    "Duration",
    "a duration such as 500ms, 90s, 3m, 1h or 7d",
    r"^([0-9]+(\.[0-9]{1,3})?(ms|s|m|h|d))+( *[*/] *[1-9][0-9]{0,3})?$",
    read_duration,
    key_value: KeyValue::Time
);

/// Parses a duration, optionally multiplied or divided by a whole number, as in `${var.t} / 2`.
fn read_duration(text: &str) -> Result<Duration, Problem> {
    let Some(at) = text.find(['*', '/']) else {
        return read_plain_duration(text);
    };
    let span = text[..at].trim_end();
    let rest = text[at + 1..].trim_start();
    let span = read_plain_duration(span)?;
    let factor = rest.parse::<u32>().ok();
    let factor = factor.filter(|it| (1..=FACTOR_MAX).contains(it));
    let factor = factor.ok_or_else(|| {
        let hint = format!("a duration can be multiplied or divided by 1 to {FACTOR_MAX}");
        bad_duration(text, &hint)
    })?;
    let micros = u64::try_from(span.as_micros()).unwrap_or(u64::MAX);
    let factor = u64::from(factor);
    let micros = match text.as_bytes()[at] {
        b'/' => micros / factor,
        _ => micros.saturating_mul(factor),
    };
    match micros {
        0 => Err(bad_duration(text, "that is less than a microsecond")),
        micros if micros > MICROS_MAX => Err(bad_duration(text, "the longest duration is 3650d")),
        micros => Ok(Duration::from_micros(micros)),
    }
}

/// The largest number by which a duration may be multiplied or divided.
const FACTOR_MAX: u32 = 9_999;

/// Parses a duration in the notation of lab files, such as `90s` or `1.5m`. It may be zero.
///
/// # Errors
/// The text is no duration; the error says how to write one.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    read_duration_or_zero(text).map_err(|it| it.hint.unwrap_or(it.message))
}

fn read_plain_duration(text: &str) -> Result<Duration, Problem> {
    let hint = match quantity::duration(text) {
        Ok(Duration::ZERO) => {
            let hint = "write a longer time; a key that is left out has its default, which may \
                not be zero";
            return Err(zero(Rule::ZeroDuration, text).hint(hint));
        }
        Ok(span) if span <= Duration::from_micros(MICROS_MAX) => return Ok(span),
        Ok(_) | Err(QuantityError::TooLarge) => "the longest duration is 3650d",
        Err(QuantityError::NoUnit) => "the unit is missing: write 500ms, 90s, 3m, 1h or 7d",
        Err(QuantityError::Unit) => "units are ms, s, m, h and d, as in 500ms or 90s",
        Err(QuantityError::Order) => "write the larger unit first, as in 1h30m",
        Err(QuantityError::Number) => "write a number and a unit, as in 500ms or 90s",
    };
    Err(bad_duration(text, hint))
}

fn zero(rule: Rule, text: &str) -> Problem {
    Problem::new(rule, format!("`{text}` is zero, which is not allowed here"))
}

/// The longest duration, in microseconds: ten years.
const MICROS_MAX: u64 = 3_650 * 86_400 * 1_000_000;

fn bad_duration(text: &str, hint: &str) -> Problem {
    Problem::new(Rule::BadDuration, format!("`{text}` is not a duration")).hint(hint)
}

/// A number of bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ByteSize(pub(crate) u64);

text_form!(
    ByteSize,
    "ByteSize",
    "a size such as 512MiB or 10GB",
    r"^([0-9]+(\.[0-9]{1,3})?)(B|KiB|MiB|GiB|TiB|KB|MB|GB|TB)$",
    |text| {
        let hint = match quantity::size(text) {
            Ok(0) => return Err(zero(Rule::ZeroSize, text)),
            Ok(bytes @ ..=BYTES_MAX) => return Ok(Self(bytes)),
            Ok(_) | Err(QuantityError::TooLarge) => "the largest size is 256TiB",
            Err(QuantityError::Number) => "write a number and a unit",
            Err(_) => "units are B, KiB, MiB, GiB, TiB (powers of 1024), KB, MB, GB, TB",
        };
        Err(Problem::new(Rule::BadSize, format!("`{text}` is not a size")).hint(hint))
    }
);

const BYTES_MAX: u64 = 256 << 40;

/// A bandwidth in bits per second.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct BitRate(pub(crate) NonZeroU64);

text_form!(
    BitRate,
    "BitRate",
    "bits in a second, such as 10Mbit or 1.5Gbit",
    r"^([0-9]+(\.[0-9]{1,3})?)(bit|kbit|Mbit|Gbit)$",
    |text| {
        let bits = quantity::scaled(text, |unit| match unit {
            "bit" => Some(1),
            "kbit" => Some(1_000),
            "Mbit" => Some(1_000_000),
            "Gbit" => Some(1_000_000_000),
            _ => None,
        });
        let hint = match bits.map(NonZeroU64::new) {
            Ok(None) => "the rate must be above zero; to cut a link, use `do: down`",
            Ok(Some(bits)) if bits.get() <= BITS_MAX => return Ok(Self(bits)),
            Ok(_) | Err(QuantityError::TooLarge) => "the highest bit rate is 1000Gbit",
            Err(QuantityError::Number) => "write a number and a unit",
            Err(_) => "units are bit, kbit, Mbit and Gbit, as in 10Mbit",
        };
        Err(Problem::new(Rule::BadRate, format!("`{text}` is not a valid bit rate")).hint(hint))
    }
);

const BITS_MAX: u64 = 1_000_000_000_000;

/// A percentage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Fraction(pub(crate) Probability);

text_form!(
    Fraction,
    "Percentage",
    "a percentage such as 0.5%",
    r"^[0-9]{1,3}(\.[0-9]{1,4})?%$",
    |text| {
        let bad = || {
            Problem::new(Rule::BadPercentage, format!("`{text}` is not a percentage"))
                .hint("a number from 0 to 100 with at most four places, as in 0.5%")
        };
        let number = text.strip_suffix('%').ok_or_else(bad)?;
        let (whole, places) = number.split_once('.').unwrap_or((number, "0"));
        let digits = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
        if !digits(whole) || !digits(places) || places.len() > 4 || whole.len() > 3 {
            return Err(bad());
        }
        let whole: u32 = whole.parse().map_err(|_| bad())?;
        let places: u32 = format!("{places:0<4}").parse().map_err(|_| bad())?;
        let per_million = whole * 10_000 + places;
        if per_million > 1_000_000 {
            return Err(bad());
        }
        Ok(Self(Probability { per_million }))
    }
);

/// Reads a duration that may be zero.
fn read_duration_or_zero(text: &str) -> Result<Duration, Problem> {
    match read_duration(text) {
        Err(problem) if problem.rule == Rule::ZeroDuration => Ok(Duration::ZERO),
        other => other,
    }
}

/// The value of a duration property, which may also be zero or `forever`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Period(pub(crate) Duration);

impl Period {
    /// 0xFFFFFFFF seconds, which the cluster treats as infinite.
    pub(crate) const FOREVER: Duration = Duration::from_secs(0xFFFF_FFFF);
}

text_form!(
    Period,
    "Period",
    "a duration such as 0s, 500ms, 3m or 1h",
    r"^(forever|([0-9]+(\.[0-9]{1,3})?(ms|s|m|h|d))+( *[*/] *[1-9][0-9]{0,3})?)$",
    |text| match text.to_lowercase().as_str() {
        "forever" => Ok(Self(Self::FOREVER)),
        _ => read_duration_or_zero(text).map(Self),
    },
    key_value: |Self(time)| KeyValue::Time(time)
);

/// A timer that Windows shows in seconds, so that its unit may be left out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Seconds(pub(crate) Duration);

impl Plain for Seconds {
    fn what() -> String {
        "a number of seconds, or a duration such as 90s".to_owned()
    }
    fn schema_id() -> std::borrow::Cow<'static, str> {
        "Seconds".into()
    }
    fn schema() -> serde_json::Value {
        serde_json::json!({ "anyOf": [{ "type": "integer", "minimum": 0 }, Duration::schema()] })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        match super::whole_number(scalar.text) {
            Some(seconds) => Ok(Self(Duration::from_secs(seconds))),
            None => read_duration_or_zero(scalar.text).map(Self),
        }
    }
}

/// The time of a `run`, which may be zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Wait(pub(crate) Duration);

text_form!(
    Wait,
    "Wait",
    "a duration such as 500ms, 90s, 3m, 1h or 7d",
    r"^([0-9]+(\.[0-9]{1,3})?(ms|s|m|h|d))+( *[*/] *[1-9][0-9]{0,3})?$",
    |text| read_duration_or_zero(text).map(Self)
);

/// The delay until a retry: a duration, or `None` for `never`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Retry(pub(crate) Option<Duration>);

text_form!(
    Retry,
    "Retry",
    "a duration such as 1h, or never",
    r"^(never|([0-9]+(\.[0-9]{1,3})?(ms|s|m|h|d))+)$",
    |text| match text.to_lowercase().as_str() {
        "never" => Ok(Self(None)),
        _ => read_duration_or_zero(text).map(|duration| Self(Some(duration))),
    },
    key_value: |Self(time)| time.map_or(KeyValue::Keyword("never"), KeyValue::Time)
);

/// Formats a duration in the notation of lab files, such as `90s`.
#[must_use]
pub fn span_text(span: Duration) -> String {
    let millis = span.as_millis();
    match millis {
        _ if !millis.is_multiple_of(1_000) => format!("{millis}ms"),
        _ if !millis.is_multiple_of(60_000) || millis == 0 => format!("{}s", millis / 1_000),
        _ if !millis.is_multiple_of(3_600_000) => format!("{}m", millis / 60_000),
        _ => format!("{}h", millis / 3_600_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read<T: Plain>(text: &str) -> Result<T, Rule> {
        T::read(&Scalar {
            text,
            quoted: false,
        })
        .map_err(|problem| problem.rule)
    }

    #[test]
    fn durations_have_a_unit_and_up_to_three_places() {
        assert_eq!(read("500ms"), Ok(Duration::from_millis(500)));
        assert_eq!(read("1.5s"), Ok(Duration::from_millis(1_500)));
        assert_eq!(read("3 Minutes"), Ok(Duration::from_secs(180)));
        assert_eq!(read("3m"), Ok(Duration::from_secs(180)));
        assert_eq!(read("2h"), Ok(Duration::from_secs(7_200)));
        assert_eq!(read("7d"), Ok(Duration::from_secs(604_800)));
    }

    #[test]
    fn a_duration_may_have_several_units_and_none_is_months() {
        for text in ["1h30m", "1hour30min", "1H29M60S", "3h0m / 2", "90M"] {
            assert_eq!(read(text), Ok(Duration::from_secs(5_400)), "{text}");
        }
        for text in ["1h30", "1M2d", "1s1s", "1y2d", "1h-30m", "3650d1s"] {
            assert_eq!(read::<Duration>(text), Err(Rule::BadDuration), "{text}");
        }
    }

    #[test]
    fn what_is_no_duration_is_refused() {
        for text in [
            "", "s", "10", "1 0s", "1.s", ".5s", "1.2345s", "-1s", "1e3s", "1w",
        ] {
            assert_eq!(read::<Duration>(text), Err(Rule::BadDuration), "{text}");
        }
        for text in ["99999999999999999999s", "4000d", "18446744073709551615d"] {
            assert_eq!(read::<Duration>(text), Err(Rule::BadDuration), "{text}");
        }
        assert_eq!(read::<Duration>("0s"), Err(Rule::ZeroDuration));
        assert_eq!(read::<Duration>("0.000ms"), Err(Rule::ZeroDuration));
    }

    #[test]
    fn sizes_count_by_1024_with_an_i_and_by_1000_without() {
        assert_eq!(read("1KiB"), Ok(ByteSize(1_024)));
        assert_eq!(read("1 kib"), Ok(ByteSize(1_024)));
        assert_eq!(read("1KB"), Ok(ByteSize(1_000)));
        assert_eq!(read("1.5GiB"), Ok(ByteSize(1_610_612_736)));
        assert_eq!(read::<ByteSize>("0GiB"), Err(Rule::ZeroSize));
        for text in ["1", "1Gbit", "1G", "-1GiB", "999999TiB", "GiB"] {
            assert_eq!(read::<ByteSize>(text), Err(Rule::BadSize), "{text}");
        }
    }

    #[test]
    fn rates_count_by_1000() {
        let bits = |text| read::<BitRate>(text).map(|rate| rate.0.get());
        assert_eq!(bits("1.5Mbit"), Ok(1_500_000));
        assert_eq!(bits("1000Gbit"), Ok(BITS_MAX));
        for text in ["0bit", "0.1bit", "10", "1Mbps", "1001Gbit", "-1kbit", "bit"] {
            assert_eq!(bits(text), Err(Rule::BadRate), "{text}");
        }
    }

    #[test]
    fn percentages_are_parts_of_a_million() {
        let per_million = |text| read::<Fraction>(text).map(|one| one.0.per_million);
        assert_eq!(per_million("0.01%"), Ok(100));
        assert_eq!(per_million("100%"), Ok(1_000_000));
        for text in ["101%", "5", "-1%", "0.00001%", "%"] {
            assert_eq!(per_million(text), Err(Rule::BadPercentage), "{text}");
        }
    }
}
