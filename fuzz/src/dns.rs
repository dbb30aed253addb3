//! Sends arbitrary messages to the DNS server. Every reply must be a DNS response, the zone must
//! keep its SOA record, and replaying the saved changes must restore the same zones.
//!
//! Tests of the package `nameservice` replay the saved inputs through this file.

use std::net::{IpAddr, Ipv4Addr};

use arbitrary::Arbitrary;
use base::WallTime;
use nameservice::dns::{
    Algorithm, Domain, Ports, Server, Transport, Updates, domain_zone, name, reverse_zones,
};
use nameservice::{GssAcceptor, NoAccounts};

/// The messages and settings of one run.
#[derive(Debug, Arbitrary)]
pub struct Input {
    secure: bool,
    stream: bool,
    messages: Vec<Message>,
}

#[derive(Debug, Arbitrary)]
enum Message {
    Raw(Vec<u8>),
    /// A message with a valid header, followed by arbitrary bytes.
    Shaped {
        id: u16,
        update: bool,
        counts: [u8; 3],
        in_zone: bool,
        rest: Vec<u8>,
    },
}

impl Message {
    fn bytes(&self) -> Vec<u8> {
        let Self::Shaped {
            id,
            update,
            counts,
            in_zone,
            rest,
        } = self
        else {
            let Self::Raw(bytes) = self else {
                unreachable!()
            };
            return bytes.clone();
        };
        let mut bytes = id.to_be_bytes().to_vec();
        bytes.extend([if *update { 0x28 } else { 1 }, 0, 0, 1]);
        counts.iter().for_each(|count| bytes.extend([0, count % 4]));
        if *in_zone {
            bytes.extend(b"\x04corp\x07example\0\0\x06\0\x01");
        }
        bytes.extend(rest);
        bytes
    }
}

fn server(secure: bool) -> Server {
    let domain = Domain {
        name: "corp.example".into(),
        controller: "dc1".into(),
        addresses: vec![IpAddr::V4(Ipv4Addr::LOCALHOST)],
        site: "Default-First-Site-Name".into(),
        guid: "1".into(),
        controller_guid: "2".into(),
        ports: Ports::default(),
    };
    let updates = if secure {
        Updates::Secure
    } else {
        Updates::Any
    };
    let mut zones = reverse_zones(&domain, updates).expect("good names");
    zones.push(domain_zone(&domain, updates).expect("good names"));
    let mut server = Server::new(zones);
    let key = name("key.corp.example").expect("a good name");
    server.add_key(&key, Algorithm::Sha256, b"secret".to_vec());
    server
}

/// Sends the messages of one input.
pub fn play(input: Input) {
    let mut server_here = server(input.secure);
    let transport = if input.stream {
        Transport::Stream
    } else {
        Transport::Datagram
    };
    let mut accounts = || -> Box<dyn GssAcceptor> { Box::new(NoAccounts) };
    let mut changes = Vec::new();
    for message in input.messages.iter().take(8) {
        let bytes = message.bytes();
        let answer = server_here.handle(
            WallTime(1_700_000_000_000),
            transport,
            &bytes,
            &mut accounts,
        );
        for reply in &answer.messages {
            assert!(
                reply.len() >= 12 && reply[2] & 0x80 != 0,
                "not an answer: {reply:02x?}"
            );
        }
        changes.extend(answer.changes);
    }
    let apex = name("corp.example").expect("a good name");
    assert!(
        server_here
            .zone(&apex)
            .is_some_and(|zone| zone.serial() > 0)
    );
    let mut copy = server(input.secure);
    for change in &changes {
        copy.restore(change).expect("what is kept can be read");
    }
    assert_eq!(copy.kept(), server_here.kept());
}
