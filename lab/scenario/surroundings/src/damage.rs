//! What may happen to the files of a node's cluster database behind its back.

use bottom::txlog::FileName;
use file::model::DatabaseDamage;

/// Bytes before the records of a log (docs/protocol/transaction-log.md).
const LOG_HEADER: usize = 20;

/// A file after the damage; `image` is the checkpoint as set-up writes it.
#[must_use]
pub fn damaged(what: DatabaseDamage, file: FileName, content: Vec<u8>, image: &[u8]) -> Vec<u8> {
    let mut content = content;
    match (what, file) {
        (DatabaseDamage::Truncated, FileName::Log) => {
            let records = content.len().saturating_sub(LOG_HEADER);
            content.truncate(content.len() - records.div_ceil(2));
        }
        (DatabaseDamage::Stale, FileName::Hive) => content = image.to_vec(),
        (DatabaseDamage::Stale, FileName::Log) => content.clear(),
        (DatabaseDamage::Corrupt, FileName::Hive) => {
            let middle = content.len() / 2;
            // A fixed pattern, so that doing it twice does not undo it.
            content
                .iter_mut()
                .skip(middle)
                .take(8)
                .for_each(|byte| *byte = 0xa5);
        }
        (DatabaseDamage::Truncated, FileName::Hive) | (DatabaseDamage::Corrupt, FileName::Log) => {}
    }
    content
}
