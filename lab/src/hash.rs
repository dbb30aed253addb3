//! Names that follow from content.

use sha2::{Digest, Sha256};

/// The SHA-256 of something, in hexadecimal digits.
pub(crate) fn hash(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}
