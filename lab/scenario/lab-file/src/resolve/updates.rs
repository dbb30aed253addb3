//! The pending updates of a node.

use admin_api::PendingUpdate;

use crate::rule::Rule;
use crate::syntax::{At, Decoder, NodeSpec};

/// Returns the pending Windows updates of a node from its settings layers: its own keys, its
/// profile, its kind and the defaults. If several layers list one KB article, the first wins.
pub(super) fn of(layers: &[&NodeSpec], decoder: &mut Decoder<'_>) -> Vec<PendingUpdate> {
    let mut updates = Vec::<PendingUpdate>::new();
    let lists = layers.iter().flat_map(|layer| &layer.updates);
    for entry in lists.flat_map(|list| &list.entries) {
        let article = entry.name.to_ascii_uppercase();
        let number = article.strip_prefix("KB").unwrap_or_default();
        if number.is_empty() || number.len() > 9 || !number.bytes().all(|it| it.is_ascii_digit()) {
            let message = "name an update by its KB article, such as `KB5031364`";
            decoder.sink.error(Rule::BadValue, entry.span, message);
        }
        let is_set = |flag: &Option<At<bool>>| flag.as_ref().is_some_and(|it| it.value);
        if updates.iter().all(|known| known.article != article) {
            let title = entry.value.title.as_ref().map(|it| it.value.0.clone());
            updates.push(PendingUpdate {
                title: title.unwrap_or_else(|| format!("Update {article}")),
                restart: is_set(&entry.value.restart),
                fails: is_set(&entry.value.fails),
                article,
            });
        }
    }
    updates
}
