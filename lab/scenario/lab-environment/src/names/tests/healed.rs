//! Tests of healing the faults of computer objects.

use super::*;

#[test]
fn healing_undoes_what_happened_to_an_account_and_nothing_that_was_repaired_since() {
    for what in [
        AccountFault::Disabled,
        AccountFault::Deleted,
        AccountFault::WithoutRights,
        AccountFault::PasswordOutOfStep,
    ] {
        let mut lab = Lab::both_online(Generation::V2019);
        let look = |store: &Store| {
            let object = store.by_account("FS1$").unwrap();
            let changes = |it: &(&str, &[Vec<u8>])| it.0 != "uSNChanged";
            let attributes = object.attributes().filter(changes);
            format!("{:?}", attributes.collect::<Vec<_>>())
        };
        let before = lab.store(look);
        lab.account(what);
        lab.heal();
        assert_eq!(lab.store(look), before, "{what:?}");
        assert!(events(&lab.online(FS1)).is_empty(), "{what:?}");
    }
    let mut lab = Lab::both_online(Generation::V2019);
    lab.account(AccountFault::PasswordOutOfStep);
    assert!(
        lab.online(FS1).report.account.is_some(),
        "it has a new password"
    );
    lab.heal();
    lab.account(AccountFault::WithoutRights);
    let events = events(&lab.online(FS1));
    assert!(events.is_empty(), "the new password is still good");
}
