//! Applies the damage of a fault to the files of a node's cluster database.

use base::NodeId;
use bottom::security::Secret;
use bottom::txlog::FileName;
use lab_file::model::DatabaseDamage;
use lab_plan::Plan;
use middle::settings::Settings;

/// Bytes before the records of a log (docs/protocol/transaction-log.md).
const LOG_HEADER: usize = 20;

/// Returns the content of one of `node`'s database files after the damage.
#[must_use]
pub fn damaged(
    what: DatabaseDamage,
    file: FileName,
    mut content: Vec<u8>,
    plan: &Plan,
    node: NodeId,
) -> Vec<u8> {
    match (what, file) {
        (DatabaseDamage::Truncated, FileName::Log) => {
            let records = content.len().saturating_sub(LOG_HEADER);
            content.truncate(content.len() - records.div_ceil(2));
        }
        (DatabaseDamage::Stale, FileName::Hive) => content = plan.checkpoint().image(),
        (DatabaseDamage::WrongSecret, FileName::Hive) => {
            let secret = Secret::from_passphrase(&format!("known to node {node} alone"));
            content = plan.checkpoint_with(|it| it.secret = secret).image();
        }
        (DatabaseDamage::WrongName, FileName::Hive) => {
            let rename = |settings: &mut Settings| {
                settings
                    .nodes
                    .entry(node)
                    .and_modify(|it| it.name += "-renamed");
            };
            content = plan.checkpoint_with(rename).image();
        }
        (
            DatabaseDamage::Stale | DatabaseDamage::WrongSecret | DatabaseDamage::WrongName,
            FileName::Log,
        ) => content.clear(),
        (DatabaseDamage::Corrupt, FileName::Hive) => {
            let middle = content.len() / 2;
            // Write a fixed pattern instead of flipping bits, so that damaging the file twice does
            // not repair it.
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
