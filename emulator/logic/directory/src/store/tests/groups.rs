//! Tests of references between objects, and of the rights that groups grant.

use super::*;

const USERS: &str = "CN=Users,DC=corp,DC=example";

fn members(lab: &Lab, group: Guid) -> Vec<String> {
    let group = lab.store.object(group).unwrap();
    let members = group.values("member").iter();
    members
        .map(|one| String::from_utf8(lab.store.shown(one)).unwrap())
        .collect()
}

fn names(groups: Vec<&Object>) -> Vec<String> {
    let name = |group: &Object| group.account_name().unwrap().to_owned();
    groups.into_iter().map(name).collect()
}

#[test]
fn a_member_stays_one_under_another_name_and_place_until_it_is_deleted() {
    let mut lab = Lab::new();
    let anna = lab.user("anna");
    let team = lab.add(Caller::System, "group", "team").unwrap();
    let add = Change::replace("member", &[&format!("cn=ANNA,{USERS}")]);
    lab.modify(Caller::System, team, add).unwrap();
    assert_eq!(members(&lab, team), [format!("CN=anna,{USERS}")]);
    let moved = Name::parse("CN=Anna Bee,CN=Computers,DC=corp,DC=example").unwrap();
    let call = Call::new(Caller::System, NOW, &mut lab.rng);
    lab.store.rename(anna, &moved, &call).unwrap();
    assert_eq!(members(&lab, team), [moved.to_string()]);
    let object = lab.store.object(anna).unwrap();
    assert_eq!(names(lab.store.groups_of(object)), ["Domain Users", "team"]);
    lab.delete(Caller::System, anna).unwrap();
    assert!(members(&lab, team).is_empty());
}

/// MS-ADTS 3.1.1.1.6.
#[test]
fn what_is_not_there_cannot_be_referred_to_and_identifiers_will_do_for_what_is() {
    let mut lab = Lab::new();
    let anna = lab.user("anna");
    let team = lab.add(Caller::System, "group", "team").unwrap();
    let nobody = Change::replace("member", &[&format!("CN=nobody,{USERS}")]);
    let refusal = lab.modify(Caller::System, team, nobody).unwrap_err();
    assert_eq!(
        (refusal.result, refusal.status),
        (ResultCode::NoSuchObject, 0x208d)
    );
    let sid = lab.store.object(anna).unwrap().sid().unwrap();
    for form in [format!("<GUID={anna}>"), format!("<SID={sid}>")] {
        let add = Change::replace("managedBy", &[&form]);
        lab.modify(Caller::System, team, add).unwrap();
        let manages = lab.store.referrers(anna, "managedBy");
        assert_eq!(manages.map(|it| it.guid).collect::<Vec<_>>(), [team]);
    }
}

#[test]
fn members_of_domain_admins_may_do_what_the_administrator_may() {
    let mut lab = Lab::new();
    let anna = lab.user("anna");
    let team = lab.add(Caller::System, "group", "team").unwrap();
    let administrators = lab.store.by_account("Domain Admins").unwrap().guid;
    let add = |name: &str| Change {
        operation: Operation::Add,
        attribute: "member".into(),
        values: vec![format!("CN={name},{USERS}").into_bytes()],
    };
    lab.modify(Caller::System, team, add("anna")).unwrap();
    assert!(!lab.store.is_administrator(anna));
    lab.modify(Caller::System, administrators, add("team"))
        .unwrap();
    assert!(lab.store.is_administrator(anna));
    // A cycle of nested groups does not make the membership search loop.
    lab.modify(Caller::System, team, add("Domain Admins"))
        .unwrap();
    lab.add(Caller::Account(anna), "user", "bea").unwrap();
}
