//! Parses numbers with a unit, for lab files, arguments and control commands. The callers set the
//! limits and word the errors.

use std::time::Duration;

/// Why a text is no quantity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuantityError {
    /// No unit follows a number.
    NoUnit,
    /// The unit is not known.
    Unit,
    /// The unit is not smaller than the one before it.
    Order,
    /// The number is missing, or has more than three decimal places.
    Number,
    /// The value does not fit into 64 bits.
    TooLarge,
}

/// Parses a duration such as `1.5s`, `3 minutes` or `1h30m`. Letter case does not matter, so `M` is
/// minutes. Units must get smaller, which refuses `1M2d`.
///
/// # Errors
/// The text is no duration.
pub fn duration(text: &str) -> Result<Duration, QuantityError> {
    let mut rest = text;
    let mut micros = 0_u64;
    let mut unit_before = Some(u64::MAX);
    loop {
        let unit_start = rest.find(char::is_alphabetic).unwrap_or(rest.len());
        let next = rest[unit_start..].find(|c: char| c.is_ascii_digit());
        let (part, after) = rest.split_at(next.map_or(rest.len(), |next| unit_start + next));
        let own = scaled(part, unit_micros)?;
        let unit = unit_micros(&part[unit_start..]);
        if std::mem::replace(&mut unit_before, unit) <= unit {
            return Err(QuantityError::Order);
        }
        micros = micros.checked_add(own).ok_or(QuantityError::TooLarge)?;
        if after.is_empty() {
            return Ok(Duration::from_micros(micros));
        }
        rest = after;
    }
}

/// Parses a number of bytes such as `512MiB` or `1.5 gb`.
///
/// # Errors
/// The text is no size.
pub fn size(text: &str) -> Result<u64, QuantityError> {
    scaled(text, |unit| {
        Some(match unit.trim_start().to_uppercase().as_str() {
            "B" => 1,
            "KIB" => 1 << 10,
            "MIB" => 1 << 20,
            "GIB" => 1 << 30,
            "TIB" => 1 << 40,
            "KB" => 1_000,
            "MB" => 1_000_000,
            "GB" => 1_000_000_000,
            "TB" => 1_000_000_000_000,
            _ => return None,
        })
    })
}

/// Parses a decimal number and a unit, and returns the number times the unit's `factor`, rounded
/// down.
///
/// # Errors
/// The number is invalid, or `factor` does not know the unit.
pub fn scaled(text: &str, factor: impl FnOnce(&str) -> Option<u64>) -> Result<u64, QuantityError> {
    let end = text.find(|c: char| !c.is_ascii_digit() && c != '.');
    let (number, unit) = text.split_at(end.ok_or(QuantityError::NoUnit)?);
    let factor = factor(unit).ok_or(QuantityError::Unit)?;
    let (whole, places) = number.split_once('.').unwrap_or((number, "0"));
    if whole.is_empty() || !(1..=3).contains(&places.len()) {
        return Err(QuantityError::Number);
    }
    let thousandths: u128 = format!("{whole}{places:0<3}")
        .parse()
        .map_err(|_| QuantityError::Number)?;
    u64::try_from(thousandths.saturating_mul(factor.into()) / 1_000)
        .map_err(|_| QuantityError::TooLarge)
}

fn unit_micros(unit: &str) -> Option<u64> {
    Some(match unit.trim_start().to_lowercase().as_str() {
        "ms" | "msec" | "millisecond" | "milliseconds" => 1_000,
        "s" | "sec" | "secs" | "second" | "seconds" => 1_000_000,
        "m" | "min" | "mins" | "minute" | "minutes" => 60_000_000,
        "h" | "hr" | "hrs" | "hour" | "hours" => 3_600_000_000,
        "d" | "day" | "days" => 86_400_000_000,
        _ => return None,
    })
}
