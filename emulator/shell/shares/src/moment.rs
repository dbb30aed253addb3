//! Converts timestamps between Unix time, SMB file times and FAT dates.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use chrono::{Datelike, NaiveDate, Timelike};
use fatfs::{Date, DateTime, Time};

/// The seconds from 1601, the epoch of SMB file times, to 1970.
const SECONDS_TO_1970: u64 = 11_644_473_600;
/// The file time ticks per second.
const TICKS: u64 = 10_000_000;
/// The years that FAT can store.
const YEARS: std::ops::RangeInclusive<u32> = 1980..=2107;

/// The clock that a volume writes into its entries, in UTC.
#[derive(Debug)]
pub(crate) struct Clock;

impl fatfs::TimeProvider for Clock {
    fn get_current_date(&self) -> Date {
        self.get_current_date_time().date
    }

    fn get_current_date_time(&self) -> DateTime {
        from_unix(
            SystemTime::now()
                .duration_since(UNIX_EPOCH)
                .unwrap_or_default(),
        )
    }
}

/// Converts a FAT timestamp to a file time (100 ns ticks since 1601).
pub(crate) fn ticks(moment: DateTime) -> u64 {
    let DateTime { date, time } = moment;
    // Other programs may have written out-of-range fields, so add them up instead of validating.
    let month = NaiveDate::from_ymd_opt(date.year.into(), date.month.clamp(1, 12).into(), 1);
    let days = u64::try_from(month.unwrap_or_default().to_epoch_days()).unwrap_or(0);
    let days = days + u64::from(date.day.saturating_sub(1));
    let seconds =
        ((days * 24 + u64::from(time.hour)) * 60 + u64::from(time.min)) * 60 + u64::from(time.sec);
    (seconds + SECONDS_TO_1970) * TICKS + u64::from(time.millis) * (TICKS / 1000)
}

/// Converts a file time to the bytes of a FAT entry's creation time: hundredths, time and date.
/// Returns `None` if FAT lacks its year.
pub(crate) fn encode(ticks: u64) -> Option<[u8; 5]> {
    let seconds = i64::try_from((ticks / TICKS).checked_sub(SECONDS_TO_1970)?).ok()?;
    let at = chrono::DateTime::from_timestamp(seconds, 0)?;
    let (_, year) = at.year_ce();
    let year = Some(year).filter(|it| YEARS.contains(it))? - YEARS.start();
    let date = year << 9 | at.month() << 5 | at.day();
    let time = at.hour() << 11 | at.minute() << 5 | (at.second() / 2);
    let hundredths = u8::try_from(ticks % (2 * TICKS) / (TICKS / 100)).ok()?;
    let [a, b, c, d] = (date << 16 | time).to_le_bytes();
    Some([hundredths, a, b, c, d])
}

fn from_unix(since: Duration) -> DateTime {
    let seconds = i64::try_from(since.as_secs()).unwrap_or(i64::MAX);
    let at = chrono::DateTime::from_timestamp(seconds, 0).unwrap_or_default();
    let small = |number: u32| u16::try_from(number).unwrap_or(0);
    let (_, year) = at.year_ce();
    let date = Date {
        year: small(year.clamp(*YEARS.start(), *YEARS.end())),
        month: small(at.month()),
        day: small(at.day()),
    };
    let time = Time {
        hour: small(at.hour()),
        min: small(at.minute()),
        sec: small(at.second()),
        millis: small(since.subsec_millis()),
    };
    DateTime { date, time }
}
