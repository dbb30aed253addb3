//! Parses durations, shards and lists of acts (the numbered faults and actions of a swarm seed) on
//! the command line.

use std::time::Duration;

/// Parses a non-zero duration such as `500ms`, `90s`, `3m`, `1h` or `7d`. A bare number is seconds.
pub(crate) fn duration(text: &str) -> Result<Duration, String> {
    let is_bare = text.bytes().all(|it| it.is_ascii_digit() || it == b'.');
    let unit = if is_bare { "s" } else { "" };
    match lab_file::parse_duration(&format!("{text}{unit}"))? {
        time if time.as_millis() == 0 => Err("it must not be zero".to_owned()),
        time if time <= Duration::from_secs(366 * 86_400) => Ok(time),
        _ => Err("it must not be longer than a year".to_owned()),
    }
}

/// Parses whole seconds: any number that `T` has, or a duration, which is rounded up.
#[cfg(feature = "suite")]
pub(crate) fn seconds<T: std::str::FromStr>(text: &str) -> Result<T, String> {
    text.parse().or_else(|_| {
        duration(text)?
            .as_millis()
            .div_ceil(1_000)
            .to_string()
            .parse()
            .map_err(|_| "it is too long".to_owned())
    })
}

/// Parses a shard such as `2/4`, the second of four.
pub(crate) fn shard(text: &str) -> Result<(u64, u64), String> {
    let shape = || "write the shard and the number of shards, for example 2/4".to_owned();
    let (place, of) = text.split_once('/').ok_or_else(shape)?;
    let place: u64 = place.parse().map_err(|_| shape())?;
    let of: u64 = of.parse().map_err(|_| shape())?;
    if place == 0 || place > of {
        return Err(format!("the first number must be 1 to {of}"));
    }
    Ok((place, of))
}

/// Numbers of the acts of a plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Acts(pub(crate) Vec<usize>);

/// Parses numbers of acts such as `3,7,12`; an empty text selects none.
pub(crate) fn acts(text: &str) -> Result<Acts, String> {
    let words = text
        .split(',')
        .map(str::trim)
        .filter(|word| !word.is_empty());
    let numbers: Result<Vec<usize>, _> = words.map(str::parse).collect();
    let numbers = numbers.map_err(|_| "write the numbers of acts, for example 3,7,12")?;
    Ok(Acts(numbers))
}

/// Parses `--speed`, a multiple of real time.
pub(crate) fn speed(text: &str) -> Result<u32, &'static str> {
    let speed = text.parse().ok().filter(|it| (1..=100).contains(it));
    speed.ok_or("the speed is a whole number from 1 to 100")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_is_a_number_of_seconds_or_has_a_unit() {
        assert_eq!(duration("90"), duration("90s"));
        assert_eq!(duration("1.5m"), duration("90s"));
        assert_eq!(duration("90s"), Ok(Duration::from_secs(90)));
        assert_eq!(duration("250ms"), Ok(Duration::from_millis(250)));
        for bad in [
            "",
            "s",
            "1 0s",
            "0s",
            "-1s",
            "99999999999999999999d",
            "800d",
            "1w",
        ] {
            assert!(duration(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn acts_are_numbers_with_commas() {
        assert_eq!(acts("3,7, 12"), Ok(Acts(vec![3, 7, 12])));
        assert_eq!(acts(""), Ok(Acts(Vec::new())));
        assert!(acts("3;7").is_err());
    }

    #[test]
    fn shards_count_from_one() {
        assert_eq!(shard("2/4"), Ok((2, 4)));
        for bad in ["0/4", "5/4", "4", "a/b", "1/0"] {
            assert!(shard(bad).is_err(), "{bad}");
        }
    }
}
