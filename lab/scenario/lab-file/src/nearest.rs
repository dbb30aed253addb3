//! Spelling suggestions for unknown words.

/// Returns the closest candidate, if one is within a few typos of `word`.
pub fn nearest<'c>(word: &str, candidates: impl IntoIterator<Item = &'c str>) -> Option<&'c str> {
    nearest_within(1 + word.chars().count() / 4, word, candidates)
}

/// Returns the closest candidate within an edit distance of `slips_max`.
pub(crate) fn nearest_within<'c>(
    slips_max: usize,
    word: &str,
    candidates: impl IntoIterator<Item = &'c str>,
) -> Option<&'c str> {
    candidates
        .into_iter()
        .map(|candidate| (distance(word, candidate), candidate))
        .filter(|&(distance, _)| distance <= slips_max)
        .min_by_key(|&(distance, _)| distance)
        .map(|(_, candidate)| candidate)
}

/// Returns the case-insensitive edit distance (optimal string alignment). If `from` is very long or
/// the lengths differ greatly, returns the greater length instead.
fn distance(from: &str, to: &str) -> usize {
    let one = from.chars().count();
    let other = to.chars().count();
    if one.abs_diff(other) > 8 || one > 64 {
        return one.max(other);
    }
    strsim::osa_distance(&from.to_lowercase(), &to.to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slip_finds_its_word_and_a_strange_word_finds_none() {
        let words = ["subnet", "role", "metric"];
        assert_eq!(nearest("subnat", words), Some("subnet"));
        assert_eq!(nearest("sbunet", words), Some("subnet"));
        assert_eq!(nearest("Metrics", words), Some("metric"));
        assert_eq!(nearest("gateway", words), None);
    }
}
