//! Tests with clients and servers that support fewer encryption types or features than the
//! directory.

use super::*;
use md5::{Digest, Md5};

#[test]
fn tickets_for_a_server_of_before_2008_are_under_the_only_key_that_it_knows() {
    for (system, version, kind) in [
        ("Windows Server 2003", "5.2 (3790)", 23),
        ("Windows Server 2008", "6.0 (6001)", 18),
        ("Samba", "4.17.12", 18),
    ] {
        let mut lab = Lab::new();
        let changes = [
            Change::replace("operatingSystem", &[system]),
            Change::replace("operatingSystemVersion", &[version]),
        ];
        let mut call = Call::new(Caller::System, NOW, &mut lab.rng);
        lab.store.modify(lab.vs1, &changes, &mut call).unwrap();
        let held = lab.log_on("alice", "Secret.123").unwrap();
        let got = lab.ticket(&held, &["host", "vs1"]).unwrap();
        assert_eq!(got.ticket.enc_part.etype, kind, "{system}");
    }
}

/// Heimdal sends such a checksum with RC4 keys.
#[test]
fn a_request_may_be_covered_by_a_checksum_without_a_key() {
    let mut lab = Lab::new();
    lab.types = vec![23];
    let held = lab.log_on("alice", "Secret.123").unwrap();
    let body = encode(&lab.body(None, &["host", "vs1"]));
    let sum = |message: &[u8]| Checksum {
        r#type: 7,
        checksum: Md5::digest(message).to_vec().into(),
    };
    assert!(lab.ticket_by(&held, &body, sum(&body)).is_ok());
    let other = lab.ticket_by(&held, &body, sum(b"another body"));
    assert_eq!(code(other), Code::Modified as i32);
}

#[test]
fn without_rc4_in_the_policy_a_client_that_knows_nothing_else_is_refused() {
    let mut lab = Lab::new();
    lab.store.policy.rc4 = false;
    lab.types = vec![23];
    assert_eq!(
        code(lab.log_on("alice", "Secret.123")),
        Code::NoEncryptionType as i32
    );
}
