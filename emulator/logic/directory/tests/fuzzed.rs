//! Replays the saved inputs of the fuzz targets: messages of real clients, and inputs that once
//! failed.

#[path = "../../../../fuzz/src/accounts.rs"]
#[expect(unreachable_pub, reason = "shared by path with the fuzz targets")]
mod domain;
#[path = "../../../../fuzz/src/kept.rs"]
#[expect(
    unreachable_pub,
    clippy::print_stdout,
    reason = "shared by path with the fuzz targets"
)]
mod kept;

#[test]
fn nobody_gets_a_ticket_without_proof() {
    kept::each("accounts_kerberos", domain::tickets);
}

#[test]
fn the_journal_brings_back_what_was_changed() {
    kept::each("accounts_ldap", domain::changes);
}

#[test]
fn nobody_logs_on_without_proof() {
    kept::each("accounts_logon", domain::logons);
}
