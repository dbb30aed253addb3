//! Parses the dates and times that logs, PowerShell and Event Viewer print.

use chrono::{DateTime, Datelike, NaiveDate};

use crate::Time;

/// Milliseconds of a day.
pub(crate) const DAY: i64 = 86_400_000;
/// The year given to a date without one. It is a leap year, so that February 29 is valid.
pub(crate) const YEAR_UNKNOWN: i32 = 1972;

const MONTHS: [&str; 12] = [
    "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
];

/// How a date was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum DateForm {
    /// Unambiguous in any locale: with the year first or the month's name, or with equal day and
    /// month.
    Plain,
    /// Day, month, year.
    DayFirst,
    /// Month, day, year.
    MonthFirst,
    /// Day first or month first; the date does not show which. It is parsed as month first.
    Ambiguous,
    /// Like `Ambiguous`, but with AM or PM, which few locales combine with the day first.
    AmbiguousAmPm,
    /// Month and day.
    NoYear,
    /// There is only a time of day.
    NoDate,
}

/// A time as it is written in a log row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stamp {
    pub(crate) at: Time,
    pub(crate) date: DateForm,
    /// The smallest unit that the written time has, in milliseconds.
    pub(crate) resolution: u16,
}

impl Stamp {
    /// Parses a date and a time at the start of `text`, and returns the text after them.
    pub(crate) fn dated(text: &str) -> Option<(Self, &str)> {
        let (midnight, date, rest) = numeric_date(text).or_else(|| named_date(text))?;
        let rest = rest.trim_start_matches([' ', '-', 'T', ',', ';', '|', '\t', '"']);
        let (stamp, has_am_pm, rest) = clock(rest)?;
        let date = match date {
            DateForm::Ambiguous if has_am_pm => DateForm::AmbiguousAmPm,
            other => other,
        };
        let at = Time(midnight + stamp.at.0);
        Some((Self { at, date, ..stamp }, rest))
    }

    /// Parses a time of day at the start of `text`, and returns the text after it.
    pub(crate) fn undated(text: &str) -> Option<(Self, &str)> {
        clock(text).map(|(stamp, _, rest)| (stamp, rest))
    }
}

impl Time {
    /// Returns this time with day and month exchanged; unchanged if that gives no valid date.
    pub(crate) fn swapped(self) -> Self {
        self.with_date(|date| NaiveDate::from_ymd_opt(date.year(), date.day(), date.month()))
    }

    /// Returns this time in the year of `other`.
    pub(crate) fn in_year_of(self, other: Self) -> Self {
        let year = DateTime::from_timestamp_millis(other.0).map(|time| time.year());
        self.with_date(|date| date.with_year(year?))
    }

    fn with_date(self, change: impl Fn(NaiveDate) -> Option<NaiveDate>) -> Self {
        let date = DateTime::from_timestamp_millis(self.0).map(|time| time.date_naive());
        let changed = date.and_then(change).map(millis);
        changed.map_or(self, |midnight| Self(midnight + self.0.rem_euclid(DAY)))
    }
}

fn millis(date: NaiveDate) -> i64 {
    date.signed_duration_since(NaiveDate::default()).num_days() * DAY
}

fn midnight(year: u32, month: u32, day: u32) -> Option<i64> {
    NaiveDate::from_ymd_opt(year.try_into().ok()?, month, day).map(millis)
}

/// Parses one to four digits; returns their value, their count and the text after them.
fn number(text: &str) -> Option<(u32, usize, &str)> {
    let digits = text.bytes().take(5).take_while(u8::is_ascii_digit).count();
    let value = text.bytes().take(digits);
    let value = value.fold(0, |sum, digit| sum * 10 + u32::from(digit - b'0'));
    (1..5)
        .contains(&digits)
        .then(|| (value, digits, &text[digits..]))
}

fn numeric_date(text: &str) -> Option<(i64, DateForm, &str)> {
    let (first, first_digits, rest) = number(text)?;
    let separator = rest.chars().next().filter(|it| "/-.".contains(*it))?;
    let (second, _, rest) = number(&rest[1..])?;
    let (third, third_digits, rest) = number(rest.strip_prefix(separator)?)?;
    if first_digits == 4 {
        return Some((midnight(first, second, third)?, DateForm::Plain, rest));
    }
    let year = match third_digits {
        4 => third,
        2 => 2_000 + third,
        _ => return None,
    };
    let (month, day, form) = match () {
        () if first == second => (first, second, DateForm::Plain),
        () if first > 12 || separator == '.' => (second, first, DateForm::DayFirst),
        () if second > 12 => (first, second, DateForm::MonthFirst),
        () => (first, second, DateForm::Ambiguous),
    };
    Some((midnight(year, month, day)?, form, rest))
}

/// Parses `Jan 17`, `January 17, 2020` and `17-Jan-2020`.
fn named_date(text: &str) -> Option<(i64, DateForm, &str)> {
    const GAP: [char; 4] = [' ', '-', ',', '.'];
    let (day, rest) = number(text).map_or((None, text), |(day, _, rest)| (Some(day), rest));
    let rest = rest.trim_start_matches(GAP);
    let name = rest.get(..3)?;
    let mut months = (1..).zip(MONTHS);
    let (month, _) = months.find(|(_, known)| known.eq_ignore_ascii_case(name))?;
    let rest = rest.trim_start_matches(|it: char| it.is_ascii_alphabetic());
    let rest = rest.trim_start_matches(GAP);
    let (day, rest) = match day {
        Some(day) => (day, rest),
        None => number(rest).map(|(day, _, rest)| (day, rest.trim_start_matches(GAP)))?,
    };
    match number(rest) {
        Some((year, 4, rest)) => Some((midnight(year, month, day)?, DateForm::Plain, rest)),
        Some((year, 2, rest)) if !rest.starts_with(':') => {
            Some((midnight(2_000 + year, month, day)?, DateForm::Plain, rest))
        }
        _ => {
            let midnight = midnight(YEAR_UNKNOWN.cast_unsigned(), month, day)?;
            Some((midnight, DateForm::NoYear, rest))
        }
    }
}

/// Parses `H:mm`, optionally with seconds, their fraction, and AM or PM.
fn clock(text: &str) -> Option<(Stamp, bool, &str)> {
    let (mut hour, _, rest) = number(text)?;
    let (minute, _, mut rest) = number(rest.strip_prefix(':')?)?;
    let mut second = 0;
    let mut fraction = 0;
    let mut resolution = 60_000;
    if let Some((value, _, after)) = rest.strip_prefix(':').and_then(number) {
        (second, resolution, rest) = (value, 1_000, after);
        let digits = rest.strip_prefix('.').unwrap_or_default();
        let count = digits.bytes().take_while(u8::is_ascii_digit).count();
        for digit in digits.bytes().take(count.min(3)) {
            resolution /= 10;
            fraction += u32::from(digit - b'0') * u32::from(resolution);
        }
        rest = if count > 0 { &digits[count..] } else { rest };
    }
    let half = half_of_day(rest);
    if let Some((is_pm, after)) = half {
        (hour, rest) = (hour % 12 + if is_pm { 12 } else { 0 }, after);
    }
    let stamp = Stamp {
        at: Time(i64::from((hour * 60 + minute) * 60 + second) * 1_000 + i64::from(fraction)),
        date: DateForm::NoDate,
        resolution,
    };
    (hour < 24 && minute < 60 && second < 61).then_some((stamp, half.is_some(), rest))
}

/// Parses AM or PM; returns whether it is PM, and the text after it.
fn half_of_day(text: &str) -> Option<(bool, &str)> {
    let text = text.strip_prefix(' ').unwrap_or(text);
    let is_pm = match text.as_bytes().first()? {
        b'A' | b'a' => false,
        b'P' | b'p' => true,
        _ => return None,
    };
    let mut endings = ["M", "m", ".m.", ". m."].into_iter();
    let rest = endings.find_map(|ending| text[1..].strip_prefix(ending))?;
    (!rest.starts_with(char::is_alphabetic)).then_some((is_pm, rest))
}

/// Parses an offset from UTC such as `-8`, `+05:30` or `UTC+1` into minutes.
#[must_use]
pub fn parse_utc_offset(text: &str) -> Option<i32> {
    let text = text.trim().trim_start_matches("UTC");
    let sign = if text.starts_with('-') { -1 } else { 1 };
    let (hours, _, rest) = number(text.strip_prefix(['+', '-']).unwrap_or(text))?;
    let minutes = match rest {
        "" => 0,
        _ => rest.strip_prefix(':')?.parse::<u32>().ok()?,
    };
    (hours <= 14 && minutes < 60).then(|| sign * (hours * 60 + minutes).cast_signed())
}
