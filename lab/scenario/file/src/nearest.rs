//! The known word that an unknown one was probably meant to be.

/// The candidate that is a few slips of the keyboard away, if one is.
pub fn nearest<'c>(word: &str, candidates: impl IntoIterator<Item = &'c str>) -> Option<&'c str> {
    nearest_within(1 + word.chars().count() / 4, word, candidates)
}

/// Finds the nearest candidate that is at most so many slips away.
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

/// Insertions, deletions, replacements and swaps of neighbours that lead from one word to the
/// other (optimal string alignment). Very long words are as far away as they are long.
fn distance(from: &str, to: &str) -> usize {
    let (one, other) = (from.chars().count(), to.chars().count());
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
