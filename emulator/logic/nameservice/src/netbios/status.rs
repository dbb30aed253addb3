//! The response to a node status request.
//!
//! RFC 1002 section 4.2.18. The adapter statistics are all zero.

use super::name::NetbiosName;

/// The name flag for an active name.
const ACTIVE: u16 = 0x0400;
/// Octets of the statistics.
const STATISTICS_BYTES: usize = 46;

/// Encodes the record's data for these names and flags.
pub(super) fn data<'a>(names: impl Iterator<Item = (&'a NetbiosName, u16)>) -> Vec<u8> {
    let mut data = vec![0];
    for (name, flags) in names.take(usize::from(u8::MAX)) {
        data.extend_from_slice(name.octets());
        data.extend_from_slice(&(flags | ACTIVE).to_be_bytes());
        if let Some(count) = data.first_mut() {
            *count += 1;
        }
    }
    data.extend_from_slice(&[0; STATISTICS_BYTES]);
    data
}
