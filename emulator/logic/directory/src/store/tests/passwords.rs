//! Tests of the password rules, and of the attributes that record a password's age.

use super::*;

/// MS-SAMR 3.1.1.7.2.
#[test]
fn the_rules_for_passwords_are_for_people_and_not_for_computers() {
    let mut lab = Lab::new();
    let administrator = Caller::Account(lab.store.by_account("Administrator").unwrap().guid);
    let vs1 = lab.add(Caller::System, "computer", "VS1").unwrap();
    let anna = lab.user("anna");
    let shown = Change::replace("displayName", &["Anna-Lena Bee"]);
    lab.modify(Caller::System, anna, shown).unwrap();
    let call = Call::new(administrator, NOW, &mut lab.rng);
    // The password that `adcli preset-computer` and the directory's console give a new computer.
    lab.store.set_password(vs1, "vs1", &call).unwrap();
    for (password, is_allowed) in [
        ("Sh0rt.", false),
        ("onlysmall1", false),
        ("My.Anna.1", false),
        ("The.bee.1", false),
        ("A.lena.22", false),
        ("Secret.1", true),
        ("Secret 12", true),
    ] {
        let set = lab.store.set_password(anna, password, &call);
        let status = set.err().map(|refusal| refusal.status);
        assert_eq!(status, (!is_allowed).then_some(0x52d), "{password}");
    }
}

#[test]
fn a_password_is_made_old_with_0_and_fresh_with_minus_1() {
    let mut lab = Lab::new();
    let anna = lab.user("anna");
    let log_on = |lab: &Lab| lab.store.authenticate("anna", "Secret.123", NOW);
    let set = |value: &str| Change::replace("pwdLastSet", &[value]);
    lab.modify(Caller::System, anna, set("0")).unwrap();
    assert_eq!(log_on(&lab), Err(LogonFailure::MustChange));
    lab.modify(Caller::System, anna, set("-1")).unwrap();
    assert_eq!(log_on(&lab), Ok(anna));
    let unlock = Change::replace("lockoutTime", &["0"]);
    lab.modify(Caller::System, anna, unlock).unwrap();
    let count = lab.store.object(anna).unwrap().number("badPwdCount");
    assert_eq!(count, Some(0), "MS-SAMR 3.1.1.8.3");
}

/// MS-ADTS 5.1.1.1.1.
#[test]
fn a_bind_takes_names_of_many_forms_and_commas_in_them() {
    let mut lab = Lab::new();
    let anna = lab.user("Bee, Anna");
    let changes = [("displayName", "Anna Bee"), ("sAMAccountName", "anna")];
    for (attribute, value) in changes {
        let change = Change::replace(attribute, &[value]);
        lab.modify(Caller::System, anna, change).unwrap();
    }
    let sid = lab.store.object(anna).unwrap().sid().unwrap();
    for name in [
        "CN=Bee\\, Anna,CN=Users,DC=corp,DC=example",
        "CORP\\anna",
        "corp.example\\anna",
        "anna@corp.example",
        "Anna Bee",
        &format!("{{{anna}}}"),
        &sid.to_string(),
    ] {
        let found = lab.store.authenticate(name, "Secret.123", NOW);
        assert_eq!(found, Ok(anna), "{name}");
    }
    let other = lab.store.authenticate("OTHER\\anna", "Secret.123", NOW);
    assert_eq!(other, Err(LogonFailure::NoAccount));
}

/// `samba-tool user create` enables a new account this way.
#[test]
fn the_control_of_an_account_may_be_deleted_and_added_in_one_request() {
    let mut lab = Lab::new();
    let anna = lab.user("anna");
    let change = |operation, value: &str| Change {
        operation,
        attribute: "userAccountControl".into(),
        values: vec![value.into()],
    };
    let disable = Change::replace("userAccountControl", &["514"]);
    lab.modify(Caller::System, anna, disable).unwrap();
    let changes = [
        change(Operation::Delete, "514"),
        change(Operation::Add, "512"),
    ];
    let mut call = Call::new(Caller::System, NOW, &mut lab.rng);
    lab.store.modify(anna, &changes, &mut call).unwrap();
    assert_eq!(lab.store.object(anna).unwrap().control(), 512);
}
