//! Percentiles of measurements.

/// Returns a percentile of `sorted` by the nearest-rank method, so the result is always one of the
/// values. Returns `None` if there are no values or `percent` is above 100.
pub fn percentile<T: Copy>(sorted: &[T], percent: usize) -> Option<T> {
    let rank = sorted.len().saturating_mul(percent).div_ceil(100);
    sorted.get(rank.saturating_sub(1)).copied()
}

/// Returns the median, or `None` if there are no values. Of two middle values it is the lower one.
pub fn median<T: Copy + Ord>(values: impl IntoIterator<Item = T>) -> Option<T> {
    let mut values = Vec::from_iter(values);
    values.sort_unstable();
    percentile(&values, 50)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_percentile_is_the_value_at_the_nearest_rank() {
        let values = [15, 20, 35, 40, 50];
        let found = [0, 5, 30, 40, 50, 100].map(|it| percentile(&values, it).unwrap());
        assert_eq!(found, [15, 15, 20, 20, 35, 50]);
        assert_eq!(percentile(&values, 101), None);
    }

    #[test]
    fn the_median_is_the_middle_value_or_the_lower_of_two() {
        assert_eq!(median([9, 1, 5]), Some(5));
        assert_eq!(median([9, 1, 5, 7]), Some(5));
        assert_eq!(median([0; 0]), None);
    }
}
