//! Range retrieval, by which clients fetch attributes with too many values for one response
//! (MS-ADTS 3.1.1.3.1.3.3).

use super::answer;
use super::controls::Controls;
use rasn_ldap::{LdapResult, ResultCode};

/// Most values of an attribute in one answer (MaxValRange, MS-ADTS 3.1.1.3.4.6).
const MOST: usize = 1_500;

/// An attribute description for a response, with its values.
type Labelled = (String, Vec<Vec<u8>>);

/// Selects the values for a request such as `member` or `member;range=0-99`. A partial result is
/// labelled with its range, which ends in `*` if it includes the last value. Empty if the attribute
/// has no values.
pub(super) fn cut(
    description: &str,
    values: Vec<Vec<u8>>,
    controls: &Controls,
) -> Result<Vec<Labelled>, LdapResult> {
    if values.is_empty() {
        return Ok(Vec::new());
    }
    let (options, ranges): (Vec<&str>, Vec<&str>) =
        description.split(';').partition(|part| !is_range(part));
    let name = options.join(";");
    let Some(range) = ranges.first() else {
        return Ok(match values.len() {
            0..=MOST => vec![(name, values)],
            _ => vec![(name.clone(), Vec::new()), part(&name, &values, 0, MOST)],
        });
    };
    let Some((low, end)) = limits(range) else {
        let text = format!("{description} has no range such as range=0-99 or range=100-*");
        return Err(answer::result(ResultCode::ProtocolError, text));
    };
    if low < values.len() {
        return Ok(vec![part(&name, &values, low, end)]);
    }
    match controls.past_the_end {
        true => Ok(Vec::new()),
        false => {
            let text = format!("{name} has {} values, none from {low} on", values.len());
            Err(answer::result(ResultCode::OperationsError, text))
        }
    }
}

fn is_range(option: &str) -> bool {
    let head = option.get(..6);
    head.is_some_and(|head| head.eq_ignore_ascii_case("range="))
}

/// Parses a range option into its first index and its exclusive end.
fn limits(range: &str) -> Option<(usize, usize)> {
    let (low, high) = range.get(6..)?.split_once('-')?;
    let low = low.parse().ok()?;
    let end = match high {
        "*" => usize::MAX,
        high => high.parse::<usize>().ok()?.checked_add(1)?,
    };
    (low < end).then_some((low, end))
}

fn part(name: &str, values: &[Vec<u8>], low: usize, end: usize) -> Labelled {
    let end = end.min(low.saturating_add(MOST)).min(values.len());
    let high = match end == values.len() {
        true => "*".to_owned(),
        false => (end - 1).to_string(),
    };
    let values = values.get(low..end).unwrap_or_default().to_vec();
    (format!("{name};range={low}-{high}"), values)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asked(description: &str, count: usize) -> Result<Vec<(String, usize)>, ResultCode> {
        let values = vec![vec![0]; count];
        let cut = cut(description, values, &Controls::default());
        let counted = |(name, values): Labelled| (name, values.len());
        cut.map(|all| all.into_iter().map(counted).collect())
            .map_err(|result| result.result_code)
    }

    #[test]
    fn a_range_says_which_values_it_has_and_a_star_ends_the_loop() {
        let one = |name: &str, count| Ok(vec![(name.to_owned(), count)]);
        assert_eq!(asked("member", 3), one("member", 3));
        assert_eq!(asked("member;range=0-1", 3), one("member;range=0-1", 2));
        assert_eq!(asked("member;range=2-3", 3), one("member;range=2-*", 1));
        assert_eq!(asked("member;Range=0-*", 3), one("member;range=0-*", 3));
        assert_eq!(
            asked("member;range=0-*", 1_501),
            one("member;range=0-1499", 1_500)
        );
        assert_eq!(asked("member;range=0-*", 0), Ok(Vec::new()));
        let first = ("member".to_owned(), 0);
        let second = ("member;range=0-1499".to_owned(), 1_500);
        assert_eq!(asked("member", 1_501), Ok(vec![first, second]));
    }

    #[test]
    fn a_range_past_the_end_and_one_that_is_none_are_refused() {
        assert_eq!(
            asked("member;range=3-*", 3),
            Err(ResultCode::OperationsError)
        );
        for wrong in ["range=", "range=2-1", "range=a-b", "range=1", "range=0--1"] {
            let asked = asked(&format!("member;{wrong}"), 3);
            assert_eq!(asked, Err(ResultCode::ProtocolError), "{wrong}");
        }
    }
}
