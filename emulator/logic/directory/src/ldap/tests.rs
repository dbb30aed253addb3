use super::*;
use crate::kerberos::tests::Lab;
use crate::ntlm;
use crate::store::Caller;
use proptest::prelude::*;
use rasn::types::SetOf;
use rasn_ldap::*;

/// A test client with one LDAP connection.
struct Client {
    lab: Lab,
    connection: Connection,
}

impl Client {
    fn new() -> Self {
        Self {
            lab: Lab::new(),
            connection: Connection::new(),
        }
    }

    fn as_alice() -> Self {
        let mut client = Self::new();
        let code = client.bind("alice@corp.example", "Secret.123");
        assert_eq!(code, ResultCode::Success);
        client
    }

    fn send(&mut self, bytes: &[u8]) -> Output {
        let lab = &mut self.lab;
        self.connection
            .receive(&mut lab.store, bytes, lab.now, &mut lab.rng)
    }

    fn ask(&mut self, operation: ProtocolOp) -> Vec<LdapMessage> {
        self.ask_with(operation, None)
    }

    fn ask_with(&mut self, operation: ProtocolOp, control: Option<Control>) -> Vec<LdapMessage> {
        let mut message = LdapMessage::new(1, operation);
        message.controls = control.map(|control| vec![control]);
        let output = self.send(&rasn::ber::encode(&message).unwrap());
        messages(&output.bytes)
    }

    fn bind(&mut self, name: &str, password: &str) -> ResultCode {
        let way = AuthenticationChoice::Simple(password.as_bytes().to_vec().into());
        let request = BindRequest::new(3, name.into(), way);
        match &self.ask(ProtocolOp::BindRequest(request))[0].protocol_op {
            ProtocolOp::BindResponse(response) => response.result_code,
            other => panic!("{other:?}"),
        }
    }

    /// Returns the relative names that a filter finds below the domain.
    fn find(&mut self, filter: Filter) -> Vec<String> {
        let request = search("DC=corp,DC=example", filter);
        let found = self.ask(ProtocolOp::SearchRequest(request));
        found.iter().filter_map(short_name).collect()
    }
}

fn messages(mut bytes: &[u8]) -> Vec<LdapMessage> {
    let mut found = Vec::new();
    while let Some((message, rest)) = der::element(bytes) {
        found.push(rasn::ber::decode(message).unwrap());
        bytes = rest;
    }
    found
}

fn short_name(message: &LdapMessage) -> Option<String> {
    let ProtocolOp::SearchResEntry(entry) = &message.protocol_op else {
        return None;
    };
    let relative = entry.object_name.split(',').next()?;
    Some(relative.split_once('=')?.1.to_owned())
}

fn search(base: &str, filter: Filter) -> SearchRequest {
    let scope = SearchRequestScope::WholeSubtree;
    let deref = SearchRequestDerefAliases::NeverDerefAliases;
    SearchRequest::new(base.into(), scope, deref, 0, 0, false, filter, Vec::new())
}

fn assertion(name: &str, value: &str) -> AttributeValueAssertion {
    AttributeValueAssertion::new(name.into(), value.as_bytes().to_vec().into())
}

fn equals(name: &str, value: &str) -> Filter {
    Filter::EqualityMatch(assertion(name, value))
}

fn and(all: Vec<Filter>) -> Filter {
    Filter::And(SetOf::from_vec(all))
}

fn rule(rule: &str, name: &str, value: &str) -> Filter {
    let value = value.as_bytes().to_vec().into();
    let rule = Some(rule.into());
    Filter::ExtensibleMatch(MatchingRuleAssertion::new(
        rule,
        Some(name.into()),
        value,
        false,
    ))
}

fn code(messages: &[LdapMessage]) -> ResultCode {
    match &messages.last().unwrap().protocol_op {
        ProtocolOp::SearchResDone(done) => done.0.result_code,
        ProtocolOp::AddResponse(done) => done.0.result_code,
        ProtocolOp::ModifyResponse(done) => done.0.result_code,
        ProtocolOp::ExtendedResp(done) => done.result_code,
        other => panic!("{other:?}"),
    }
}

/// Sends one of the NTLM bind choices of Windows Server. Returns the result code and the server's
/// token.
fn bind_by_ntlm(client: &mut Client, choice: u8, token: &[u8]) -> (u8, Vec<u8>) {
    let bind = [
        der::wrap(2, &[3]),
        der::wrap(4, b""),
        der::wrap(choice, token),
    ]
    .concat();
    let message = [der::wrap(2, &[7]), der::wrap(0x60, &bind)].concat();
    let answer = client.send(&der::wrap(0x30, &message)).bytes;
    let (message, _) = der::expect(&answer, 0x30).unwrap();
    let (response, _) = der::expect(message.strip_prefix(&[2, 1, 7]).unwrap(), 0x61).unwrap();
    let (code, rest) = der::expect(response, 0x0a).unwrap();
    (code[0], der::expect(rest, 4).unwrap().0.to_vec())
}

#[test]
fn scripts_of_old_bind_by_ntlm() {
    let mut client = Client::new();
    assert_eq!(bind_by_ntlm(&mut client, 0x89, b""), (0, b"NTLM".to_vec()));
    for (password, expected) in [("Secret.124", 49), ("Secret.123", 0)] {
        let (code, challenge) = bind_by_ntlm(&mut client, 0x8a, &ntlm::ask());
        assert_eq!(code, 0);
        let hash = crate::crypto::nt_hash(password);
        let answer = ntlm::answer(&challenge, "alice", &hash, &mut client.lab.rng).unwrap();
        assert_eq!(
            bind_by_ntlm(&mut client, 0x8b, &answer),
            (expected, Vec::new())
        );
        assert_eq!(
            client.connection.caller() != Caller::Anonymous,
            expected == 0
        );
    }
}

#[test]
fn a_domain_that_wants_ldap_signed_takes_no_bind_that_leaves_it_open() {
    for (signs, code) in [(false, 8), (true, 0)] {
        let mut client = Client::new();
        client.lab.store.policy.ldap_signing = true;
        let simple = client.bind("alice@corp.example", "Secret.123");
        assert_eq!(simple, ResultCode::StrongerAuthRequired);
        let (_, challenge) = bind_by_ntlm(&mut client, 0x8a, &ntlm::ask());
        let hash = crate::crypto::nt_hash("Secret.123");
        let mut answer = ntlm::answer(&challenge, "alice", &hash, &mut client.lab.rng).unwrap();
        if signs {
            answer[60] |= 0x10;
        }
        let bound = bind_by_ntlm(&mut client, 0x8b, &answer);
        assert_eq!(bound, (code, Vec::new()));
        assert_eq!(client.connection.caller() != Caller::Anonymous, signs);
    }
}

#[test]
fn the_answer_to_a_bind_by_ntlm_travels_without_the_layer_that_follows() {
    let mut client = Client::new();
    let (_, challenge) = bind_by_ntlm(&mut client, 0x8a, &ntlm::ask());
    let hash = crate::crypto::nt_hash("Secret.123");
    let mut answer = ntlm::answer(&challenge, "alice", &hash, &mut client.lab.rng).unwrap();
    // The client requests signing.
    answer[60] |= 0x10;
    let bound = bind_by_ntlm(&mut client, 0x8b, &answer);
    assert_eq!(bound, (0, Vec::new()));
}

#[test]
fn who_has_not_bound_sees_the_root_alone() {
    let mut client = Client::new();
    let mut root = search("", Filter::Present("objectClass".into()));
    root.scope = SearchRequestScope::BaseObject;
    assert_eq!(client.ask(ProtocolOp::SearchRequest(root)).len(), 2);
    let below = search("DC=corp,DC=example", Filter::Present("objectClass".into()));
    let refused = client.ask(ProtocolOp::SearchRequest(below));
    assert_eq!(code(&refused), ResultCode::OperationsError);
    assert_eq!(
        client.bind("alice@corp.example", "wrong"),
        ResultCode::InvalidCredentials
    );
    assert_eq!(client.connection.caller(), Caller::Anonymous);
}

#[test]
fn a_search_stays_in_its_partition_and_away_from_what_was_deleted() {
    let mut client = Client::as_alice();
    let mut all = |base: &str| {
        let request = search(base, Filter::Present("objectClass".into()));
        let found = client.ask(ProtocolOp::SearchRequest(request));
        found.iter().filter_map(short_name).collect::<Vec<_>>()
    };
    let domain = all("DC=corp,DC=example");
    let configuration = all("CN=Configuration,DC=corp,DC=example");
    let has = |names: &[String], name: &str| names.iter().any(|it| it == name);
    assert!(has(&domain, "Users") && has(&configuration, "Sites"));
    assert!(!has(&domain, "Deleted Objects") && !has(&domain, "Sites"));
    assert!(!has(&configuration, "Schema"));
}

#[test]
fn every_kind_of_filter_finds_what_it_says() {
    let mut client = Client::as_alice();
    let initial = SubstringChoice::Initial(b"VS".to_vec().into());
    let substrings = SubstringFilter::new("cn".into(), vec![initial]);
    let bits = "1.2.840.113556.1.4.803";
    let either = "1.2.840.113556.1.4.804";
    let computer = || equals("objectCategory", "computer");
    let cases = [
        (equals("sAMAccountName", "vs1$"), vec!["VS1"]),
        (equals("servicePrincipalName", "host/vs1"), vec!["VS1"]),
        (Filter::Substrings(substrings), vec!["VS1"]),
        (rule(bits, "userAccountControl", "8192"), vec!["DC1"]),
        (
            and(vec![computer(), rule(either, "userAccountControl", "4097")]),
            vec!["VS1"],
        ),
        (and(vec![computer(), !equals("cn", "DC1")]), vec!["VS1"]),
        (
            and(vec![computer(), Filter::Present("dNSHostName".into())]),
            vec!["DC1"],
        ),
        (
            Filter::GreaterOrEqual(assertion("userAccountControl", "500000")),
            vec!["DC1"],
        ),
        (
            and(vec![computer(), !equals("noSuchAttribute", "x")]),
            vec![],
        ),
        (rule("1.2.3", "userAccountControl", "1"), vec![]),
    ];
    for (filter, names) in cases {
        assert_eq!(client.find(filter.clone()), names, "{filter:?}");
    }
}

/// MS-ADTS 3.1.1.3.1.3.5.
#[test]
fn categories_are_found_by_the_display_name_of_a_class() {
    let mut client = Client::as_alice();
    for (class, names) in [
        ("organizationalUnit", vec!["Domain Controllers"]),
        ("domainDNS", vec!["corp"]),
        ("domain", vec!["corp"]),
    ] {
        assert_eq!(client.find(equals("objectCategory", class)), names);
    }
    let people = client.find(equals("objectCategory", "person"));
    assert_eq!(people, client.find(equals("objectCategory", "user")));
    assert!(people.contains(&"alice".to_owned()));
}

/// Reads these attributes of one entry; returns each attribute's name as sent and its number of
/// values.
fn read(client: &mut Client, base: &str, wanted: &[&str]) -> Vec<(String, usize)> {
    let mut request = search(base, Filter::Present("objectClass".into()));
    request.scope = SearchRequestScope::BaseObject;
    request.attributes = wanted.iter().map(|name| (*name).into()).collect();
    let found = client.ask(ProtocolOp::SearchRequest(request));
    let ProtocolOp::SearchResEntry(entry) = &found[0].protocol_op else {
        panic!("{found:?}")
    };
    let attributes = entry.attributes.iter();
    attributes
        .map(|one| (one.r#type.to_string(), one.vals.len()))
        .collect()
}

#[test]
fn clients_learn_the_identifiers_of_the_domain_and_of_a_users_groups() {
    let mut client = Client::as_alice();
    let domain = "DC=corp,DC=example";
    assert_eq!(client.find(equals("objectClass", "domain")), ["corp"]);
    let found = read(&mut client, domain, &["objectSid", "objectClass"]);
    assert_eq!(found, [("objectSid".into(), 1), ("objectClass".into(), 3)]);
    let alice = "CN=alice,CN=Users,DC=corp,DC=example";
    let found = read(&mut client, alice, &["tokenGroups"]);
    assert_eq!(found, [("tokenGroups".into(), 1)], "Domain Users");
}

#[test]
fn the_global_catalogue_is_one_tree_of_which_a_part_is_read() {
    let mut client = Client::new();
    client.connection = Connection::of_catalogue();
    client.bind("alice@corp.example", "Secret.123");
    let request = search("", equals("sAMAccountName", "alice"));
    let found = client.ask(ProtocolOp::SearchRequest(request));
    assert_eq!(short_name(&found[0]).as_deref(), Some("alice"));
    let alice = "CN=alice,CN=Users,DC=corp,DC=example";
    let found = read(&mut client, alice, &["objectSid", "logonCount"]);
    assert_eq!(found, [("objectSid".into(), 1)]);
    let gone = client.ask(ProtocolOp::DelRequest(DelRequest(alice.into())));
    let ProtocolOp::DelResponse(gone) = &gone[0].protocol_op else {
        panic!("{gone:?}")
    };
    assert_eq!(gone.0.result_code, ResultCode::UnwillingToPerform);
}

#[test]
fn pages_give_every_object_once() {
    let mut client = Client::as_alice();
    let all = client.find(Filter::Present("objectClass".into())).len();
    let mut seen = Vec::new();
    let mut cookie = Vec::new();
    loop {
        let page = controls::Page {
            size: 4,
            cookie: cookie.into(),
        };
        let value = rasn::ber::encode(&page).unwrap();
        let kind = controls::PAGING.as_bytes().to_vec();
        let control = Control::new(kind.into(), true, Some(value.into()));
        let request = search("DC=corp,DC=example", Filter::Present("objectClass".into()));
        let found = client.ask_with(ProtocolOp::SearchRequest(request), Some(control));
        assert!(found.len() <= 5);
        seen.extend(found.iter().filter_map(short_name));
        let answer = &found.last().unwrap().controls.as_ref().unwrap()[0];
        let answer = answer.control_value.as_ref().unwrap();
        let next: controls::Page = rasn::ber::decode(answer).unwrap();
        cookie = next.cookie.to_vec();
        if cookie.is_empty() {
            break;
        }
    }
    assert_eq!(seen.len(), all);
}

#[test]
fn passwords_are_not_written_in_the_clear_and_unknown_critical_controls_refuse() {
    let mut client = Client::as_alice();
    let value = b"\"\0x\0\"\0".to_vec();
    let modification = PartialAttribute::new("unicodePwd".into(), vec![value.into()].into());
    let changes = vec![ModifyRequestChanges {
        operation: ChangeOperation::Replace,
        modification,
    }];
    let object = "CN=VS1,CN=Users,DC=corp,DC=example".into();
    let refused = client.ask(ProtocolOp::ModifyRequest(ModifyRequest { object, changes }));
    assert_eq!(code(&refused), ResultCode::UnwillingToPerform);
    let control = Control::new(b"1.2.3".to_vec().into(), true, None);
    let request = search("DC=corp,DC=example", Filter::Present("cn".into()));
    let refused = client.ask_with(ProtocolOp::SearchRequest(request), Some(control));
    assert_eq!(code(&refused), ResultCode::UnavailableCriticalExtension);
}

#[test]
fn a_missing_base_is_told_with_what_is_above_it() {
    let mut client = Client::as_alice();
    let request = search(
        "CN=x,CN=Users,DC=corp,DC=example",
        Filter::Present("cn".into()),
    );
    let found = client.ask(ProtocolOp::SearchRequest(request));
    let ProtocolOp::SearchResDone(done) = &found[0].protocol_op else {
        panic!("{found:?}")
    };
    assert_eq!(done.0.result_code, ResultCode::NoSuchObject);
    assert_eq!(*done.0.matched_dn, "CN=Users,DC=corp,DC=example");
}

#[test]
fn messages_may_come_in_pieces_and_several_at_once() {
    let mut client = Client::as_alice();
    let request_name = connection::WHO_AM_I.as_bytes().to_vec().into();
    let who = ExtendedRequest {
        request_name,
        request_value: None,
    };
    let one = rasn::ber::encode(&LdapMessage::new(9, ProtocolOp::ExtendedReq(who))).unwrap();
    let two = [one.clone(), one].concat();
    let mut answers = Vec::new();
    for byte in two {
        answers.extend(client.send(&[byte]).bytes);
    }
    let answers = messages(&answers);
    assert_eq!(answers.len(), 2);
    let ProtocolOp::ExtendedResp(answer) = &answers[1].protocol_op else {
        panic!()
    };
    assert_eq!(
        &answer.response_value.as_ref().unwrap()[..],
        b"u:CORP\\alice"
    );
}

#[test]
fn giants_and_deep_nests_end_the_connection() {
    let mut deep = vec![5, 0];
    for _ in 0..(der::MAX_DEPTH + 5) {
        deep = der::wrap(0xa0, &deep);
    }
    let giant = vec![0x30, 0x84, 0x7f, 0xff, 0xff, 0xff, 2];
    for bytes in [deep, giant, vec![0x30, 0x80, 0, 0]] {
        let output = Client::new().send(&bytes);
        assert!(output.close);
        assert_eq!(code(&messages(&output.bytes)), ResultCode::ProtocolError);
    }
}

#[test]
fn a_ping_about_another_domain_finds_nothing() {
    let lab = Lab::new();
    let ping = |domain: &str, user: &str| {
        let version = AttributeValueAssertion::new("NtVer".into(), vec![6, 0, 0, 0].into());
        let clauses = vec![
            equals("DnsDomain", domain),
            equals("User", user),
            Filter::EqualityMatch(version),
        ];
        let mut request = search("", and(clauses));
        request.scope = SearchRequestScope::BaseObject;
        request.attributes = vec!["netlogon".into()];
        let message = LdapMessage::new(3, ProtocolOp::SearchRequest(request));
        let bytes = rasn::ber::encode(&message).unwrap();
        messages(&datagram(&lab.store, &bytes, lab.now).unwrap())
    };
    let found = ping("CORP.example", "");
    let ProtocolOp::SearchResEntry(entry) = &found[0].protocol_op else {
        panic!("{found:?}")
    };
    let value = entry.attributes[0].vals.to_vec()[0].to_vec();
    assert_eq!(value[..8], [23, 0, 0, 0, 0xfd, 0xf3, 0, 0]);
    assert_eq!(value[8..24], lab.store.domain().guid.0);
    assert_eq!(
        value[24..],
        [
            &b"\x04corp\x07example\0\x04corp\x07example\0\x03dc1\x04corp\x07example\0"[..],
            b"\x04CORP\0\x03DC1\0\0\x17Default-First-Site-Name\0\x17Default-First-Site-Name\0",
            &[5, 0, 0, 0, 0xff, 0xff, 0xff, 0xff],
        ]
        .concat()
    );
    let found = ping("corp.example", "nobody");
    let ProtocolOp::SearchResEntry(entry) = &found[0].protocol_op else {
        panic!("{found:?}")
    };
    assert_eq!(entry.attributes[0].vals.to_vec()[0][0], 25);
    assert_eq!(ping("other.example", "").len(), 1);
}

#[test]
fn no_bytes_make_a_connection_panic() {
    let client = Client::as_alice();
    proptest!(|(mut bytes in prop::collection::vec(any::<u8>(), 2..200), whole in any::<bool>())| {
        if whole {
            bytes = der::wrap(0x30, &bytes);
        }
        let mut connection = Connection::new();
        let mut lab = client.lab.clone();
        connection.receive(&mut lab.store, &bytes, lab.now, &mut lab.rng);
        let _answer = datagram(&lab.store, &bytes, lab.now);
    });
}
