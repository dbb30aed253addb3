//! Deterministic GUIDs, derived from the names of objects.

/// Offset and prime of FNV-1a with 128 bits, as its authors publish them.
const OFFSET: u128 = 0x6c62_272e_07bb_0142_62b8_2175_6295_c58d;
const PRIME: u128 = 0x0000_0000_0100_0000_0000_0000_0000_013b;

/// Returns a GUID that is a hash of these names, as version 8 (custom) of RFC 9562.
#[must_use]
pub fn guid(names: &[&str]) -> String {
    let mut hash = OFFSET;
    for name in names {
        // The separator byte after each name gives `["a", "bc"]` and `["ab", "c"]` different
        // hashes.
        for byte in name.bytes().chain([0xff]) {
            hash = (hash ^ u128::from(byte)).wrapping_mul(PRIME);
        }
    }
    let digits = format!("{hash:032x}");
    let part = |from: usize, to: usize| digits.get(from..to).unwrap_or_default();
    let variant = ["8", "9", "a", "b"][(hash & 3) as usize];
    format!(
        "{}-{}-8{}-{variant}{}-{}",
        part(0, 8),
        part(8, 12),
        part(13, 16),
        part(17, 20),
        part(20, 32)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_guid_is_the_same_for_the_same_names_and_for_no_others() {
        let one = guid(&["lab", "group", "1"]);
        assert_eq!(one, guid(&["lab", "group", "1"]));
        assert_ne!(one, guid(&["lab", "group", "2"]));
        assert_ne!(guid(&["ab", "c"]), guid(&["a", "bc"]));
        assert_eq!(one.len(), 36);
        assert_eq!(
            one.split('-').map(str::len).collect::<Vec<_>>(),
            [8, 4, 4, 4, 12]
        );
        assert!(one[14..].starts_with('8'), "{one}");
    }
}
