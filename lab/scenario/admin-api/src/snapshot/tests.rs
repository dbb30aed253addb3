//! Tests of the names and expressions in a snapshot.

use super::*;

#[test]
fn an_expression_becomes_lists_of_alternatives() {
    assert!(providers("").is_empty());
    assert_eq!(providers("[a]"), [["a"]]);
    let both = providers("([ip 1] or [ip 2]) and [disk and more]");
    assert_eq!(both, [vec!["ip 1", "ip 2"], vec!["disk and more"]]);
}
