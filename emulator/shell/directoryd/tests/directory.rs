//! The directory as its clients meet it: on sockets, with a folder that outlives it.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpStream, UdpSocket};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use base::WallTime;
use directoryd::{Options, Policy, Server, StartError};
use nameservice::dns::Updates;

fn options(state: &Path, port_base: u16) -> Options {
    Options {
        listen: IpAddr::V4(Ipv4Addr::LOCALHOST),
        domain: "corp.example".into(),
        netbios: "CORP".into(),
        controller: "dc1".into(),
        state: state.to_owned(),
        port_base,
        updates: Updates::Any,
        zones: Vec::new(),
        keys: Vec::new(),
        users: Vec::new(),
        policy: Policy::default(),
        admitted: directoryd::Users::Owner,
        control: Some(state.join("control")),
    }
}

/// Starts a directory at ports that are free; another test may be faster, so several are tried.
fn start(state: &Path) -> Server {
    for attempt in 0..50 {
        let base = 20_000 + u16::try_from(std::process::id() % 300).unwrap() * 100 + attempt * 7;
        match Server::start(&options(state, base), Arc::new(|_| {})) {
            Ok(server) => return server,
            Err(StartError::Listen(..)) => {}
            Err(other) => panic!("{other}"),
        }
    }
    panic!("no free ports");
}

fn address(server: &Server, service: &str) -> SocketAddr {
    server
        .addresses()
        .iter()
        .find(|(name, _)| *name == service)
        .unwrap()
        .1
}

const QUESTION: &[u8] =
    b"\x00\x07\x01\x00\0\x01\0\0\0\0\0\0\x03dc1\x04corp\x07example\0\0\x01\0\x01";
/// Adds 10.0.0.9 at vs1.corp.example.
const UPDATE: &[u8] = b"\x00\x08\x28\x00\0\x01\0\0\0\x01\0\0\x04corp\x07example\0\0\x06\0\x01\
    \x03vs1\xc0\x0c\0\x01\0\x01\0\0\x00\x3c\0\x04\x0a\0\0\x09";

fn ask(at: SocketAddr, bytes: &[u8]) -> Option<Vec<u8>> {
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    socket
        .set_read_timeout(Some(Duration::from_secs(4)))
        .unwrap();
    socket.send_to(bytes, at).unwrap();
    let mut answer = vec![0; 512];
    let length = socket.recv(&mut answer).ok()?;
    answer.truncate(length);
    Some(answer)
}

fn send_command(control: &Path, line: &str) -> String {
    let mut stream = UnixStream::connect(control).unwrap();
    writeln!(stream, "{line}").unwrap();
    let mut answer = String::new();
    BufReader::new(stream).read_line(&mut answer).unwrap();
    answer
}

#[test]
fn the_same_answer_comes_over_udp_and_tcp() {
    let folder = tempfile::tempdir().unwrap();
    let server = start(folder.path());
    let at = address(&server, "dns");
    let answer = ask(at, QUESTION).unwrap();
    assert!(answer.ends_with(&[127, 0, 0, 1]));
    let mut stream = TcpStream::connect(at).unwrap();
    let length = u16::try_from(QUESTION.len()).unwrap().to_be_bytes();
    for _ in 0..2 {
        stream.write_all(&[&length, QUESTION].concat()).unwrap();
        let mut framed = vec![0; answer.len() + 2];
        stream.read_exact(&mut framed).unwrap();
        assert_eq!(framed[2..], answer);
    }
    server.stop();
}

#[test]
fn what_was_acknowledged_is_there_after_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let server = start(folder.path());
    assert_eq!(ask(address(&server, "dns"), UPDATE).unwrap()[3] & 15, 0);
    server.stop();
    let server = start(folder.path());
    let question = [&QUESTION[..13], b"vs1", &QUESTION[16..]].concat();
    let answer = ask(address(&server, "dns"), &question).unwrap();
    assert!(answer.ends_with(&[10, 0, 0, 9]));
}

#[test]
fn clients_find_their_configuration_in_the_folder() {
    let folder = tempfile::tempdir().unwrap();
    let _server = start(folder.path());
    let krb5 = fs::read_to_string(folder.path().join("krb5.conf")).unwrap();
    assert!(krb5.contains("default_realm = CORP.EXAMPLE"));
    let resolver = fs::read_to_string(folder.path().join("resolv.conf")).unwrap();
    assert_eq!(resolver, "search corp.example\nnameserver 127.0.0.1\n");
}

#[test]
fn faults_come_and_go_through_the_control_socket() {
    let folder = tempfile::tempdir().unwrap();
    let server = start(folder.path());
    let at = address(&server, "dns");
    let control = folder.path().join("control");
    let refuse = r#"{"directory":["dns"],"do":["refuse-updates"]}"#;
    assert!(send_command(&control, refuse).contains("true"));
    assert_eq!(ask(at, UPDATE).unwrap()[3] & 15, 5);
    let down = r#"{"directory":["dns"],"do":["down"],"for":["2s"]}"#;
    assert!(send_command(&control, down).contains("true"));
    assert_eq!(ask(at, QUESTION), None);
    assert_eq!(
        ask(at, UPDATE).unwrap()[3] & 15,
        0,
        "it has healed by itself"
    );
    assert!(send_command(&control, r#"{"lun":["0"]}"#).contains("not known here"));
    server.stop();
    assert!(!control.exists());
}

#[test]
fn the_name_server_tells_the_controllers_names() {
    let folder = tempfile::tempdir().unwrap();
    let server = start(folder.path());
    let any = [b"CK".as_slice(), &[b'A'; 30]].concat();
    let status = [
        b"\0\x05\0\0\0\x01\0\0\0\0\0\0\x20",
        any.as_slice(),
        b"\0\0\x21\0\x01",
    ]
    .concat();
    let answer = ask(address(&server, "netbios"), &status).unwrap();
    assert!(answer.windows(15).any(|it| it == b"DC1            "));
}

#[test]
fn the_root_of_the_tree_is_read_over_ldap_by_anybody() {
    let folder = tempfile::tempdir().unwrap();
    let server = start(folder.path());
    let at = address(&server, "ldap");
    // Search of the root: base "", base object, (objectClass=*), attribute dnsHostName.
    let request =
        b"\x30\x32\x02\x01\x01\x63\x2d\x04\0\x0a\x01\0\x0a\x01\0\x02\x01\0\x02\x01\0\x01\x01\0\
        \x87\x0bobjectClass\x30\x0d\x04\x0bdnsHostName";
    let mut stream = TcpStream::connect(at).unwrap();
    stream
        .set_read_timeout(Some(Duration::from_secs(5)))
        .unwrap();
    stream.write_all(request).unwrap();
    let mut answer = vec![0; 4096];
    let length = stream.read(&mut answer).unwrap();
    let told = |bytes: &[u8]| bytes.windows(16).any(|it| it == b"dc1.corp.example");
    assert!(told(&answer[..length]));
    assert!(told(&ask(at, request).unwrap()));
}

#[test]
fn a_taken_port_and_a_damaged_file_are_told() {
    let folder = tempfile::tempdir().unwrap();
    let server = start(folder.path());
    let other = tempfile::tempdir().unwrap();
    let base = address(&server, "dns").port() - 53;
    let taken = Server::start(&options(other.path(), base), Arc::new(|_| {})).unwrap_err();
    assert!(taken.to_string().contains("--port-base"), "{taken}");
    server.stop();
    fs::write(folder.path().join("zones.jsonl"), "nonsense\n{}\n").unwrap();
    fs::remove_file(folder.path().join("zones.jsonl.seal")).unwrap();
    let damaged = Server::start(&options(folder.path(), base), Arc::new(|_| {})).unwrap_err();
    assert!(damaged.to_string().contains("line 1"), "{damaged}");
}

#[test]
fn names_that_cannot_be_and_those_of_another_domain_are_refused_with_what_to_do() {
    let folder = tempfile::tempdir().unwrap();
    let refused = |change: &dyn Fn(&mut Options)| {
        let mut options = options(folder.path(), 0);
        change(&mut options);
        match Server::start(&options, Arc::new(|_| {})) {
            Err(StartError::Name(why)) => why,
            other => panic!("{:?}", other.map(|it| it.addresses().to_vec())),
        }
    };
    for netbios in ["", "A.B", "SIXTEENLETTERSXX"] {
        let why = refused(&|it| it.netbios = netbios.into());
        assert!(why.contains("--netbios"), "{why}");
    }
    assert!(refused(&|it| it.controller = "dc1.corp".into()).contains("--controller"));
    start(folder.path()).stop();
    let why = refused(&|it| it.domain = "other.example".into());
    assert!(
        why.contains("corp.example") && why.contains("--state"),
        "{why}"
    );
}

/// `format-1` is the folder of a directory of an earlier release (commit 7318aced), with the user
/// anna, her group team, and the computer VS1.
#[test]
fn a_folder_of_an_earlier_release_opens_whole() {
    opens_whole("tests/format-1");
}

/// `format-2` is that folder after release 8316eec6 has opened it.
#[test]
fn folder_of_format_2_opens_whole() {
    opens_whole("tests/format-2");
}

fn opens_whole(fixture: &str) {
    let folder = tempfile::tempdir().unwrap();
    let kept = Path::new(env!("CARGO_MANIFEST_DIR")).join(fixture);
    for file in ["accounts.der", "zones.jsonl"] {
        fs::copy(kept.join(file), folder.path().join(file)).unwrap();
    }
    // Once as it was written, and once as this release has written it.
    for _ in 0..2 {
        let server = start(folder.path());
        server.inside().accounts(&mut |store, _| {
            let now = WallTime(1_800_000_000_000);
            let anna = store.authenticate("anna", "Secret.1234", now).unwrap();
            let object = |name: &str| store.by_account(name).unwrap();
            assert_eq!(object("anna").text("title"), Some("engineer"));
            let team = object("team");
            let members: Vec<_> = team.values("member").iter().collect();
            let shown = |value: &Vec<u8>| String::from_utf8(store.shown(value)).unwrap();
            assert_eq!(
                members.into_iter().map(shown).collect::<Vec<_>>(),
                [
                    "CN=anna,CN=Users,DC=corp,DC=example",
                    "CN=gone,CN=Users,DC=corp,DC=example"
                ],
                "who was no longer there is still named"
            );
            let managed = store.referrers(anna, "managedBy").next();
            assert_eq!(managed.map(|it| it.guid), Some(team.guid));
            assert!(store.by_service("HOST/VS1").is_some());
            let domain = store.by_name(&store.domain().base()).unwrap();
            let classes: Vec<_> = domain.texts("objectClass").collect();
            assert_eq!(classes, ["top", "domain", "domainDNS"]);
        });
        server.stop();
    }
}

#[test]
fn a_virtual_server_is_found_by_its_name() {
    let folder = tempfile::tempdir().unwrap();
    let server = start(folder.path());
    let control = folder.path().join("control");
    let online = r#"{"server": ["FS1"], "do": ["online"], "at": ["127.0.0.2"]}"#;
    assert!(send_command(&control, online).contains("true"));
    let question = [&QUESTION[..13], b"fs1", &QUESTION[16..]].concat();
    let answer = ask(address(&server, "dns"), &question).unwrap();
    assert!(answer.ends_with(&[127, 0, 0, 2]));
    // FS1<20>, each half of a byte a letter (RFC 1001 section 14.1).
    let name = b"\x20EGFDDBCACACACACACACACACACACACACA\0";
    let asked = [
        &[0, 9, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0][..],
        name,
        &[0, 0x20, 0, 1],
    ]
    .concat();
    let answer = ask(address(&server, "netbios"), &asked).unwrap();
    assert!(answer.ends_with(&[127, 0, 0, 2]));
}

#[test]
fn faults_of_one_account_are_healed_by_time_and_by_order_whichever_came_first() {
    let folder = tempfile::tempdir().unwrap();
    let server = start(folder.path());
    let control = folder.path().join("control");
    let done = |line: &str| assert!(send_command(&control, line).contains("true"), "{line}");
    let fail = |what: &str| {
        done(&format!(
            r#"{{"directory":["ad"],"account":["FS1"],{what}}}"#
        ))
    };
    let account = || {
        let mut seen = None;
        server.inside().accounts(&mut |store, _| {
            let found = store.by_account("FS1$");
            seen = found.map(|it| (it.guid, it.control(), it.secrets().cloned()));
        });
        seen
    };
    done(r#"{"server": ["FS1"], "do": ["online"], "at": ["127.0.0.3"]}"#);
    let before = account();
    assert!(before.is_some());
    fail(r#""do":["disable"],"for":["500ms"]"#);
    fail(r#""do":["delete"],"for":["1s"]"#);
    let is_back = (0..600).any(|_| {
        std::thread::sleep(Duration::from_millis(100));
        account() == before
    });
    assert!(is_back, "{:?}", account());
    fail(r#""do":["change-password"]"#);
    fail(r#""do":["disable"],"for":["500ms"]"#);
    fail(r#""do":["delete"]"#);
    std::thread::sleep(Duration::from_secs(1));
    assert_eq!(account(), None, "the end of one fault leaves the others");
    done(r#"{"heal":["all"]}"#);
    assert_eq!(account(), before);
}

#[test]
fn a_folder_is_claimed_only_without_files_of_the_user_in_the_place_of_ours() {
    for name in ["krb5.conf", "resolv.conf", "accounts.der.new"] {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(name), "my work").unwrap();
        let refusal = directoryd::claim(folder.path()).unwrap_err();
        assert!(matches!(refusal, StartError::Foreign(it) if it.0.ends_with(name)));
    }
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("krb5.conf.mine"), "my work").unwrap();
    directoryd::claim(folder.path()).unwrap();
    start(folder.path()).stop();
    for path in ["krb5.conf", "resolv.conf"].map(|it| folder.path().join(it)) {
        directoryd::claim(folder.path()).unwrap();
        fs::write(&path, fs::read_to_string(&path).unwrap() + "# mine\n").unwrap();
        let refusal = directoryd::claim(folder.path()).unwrap_err();
        assert!(matches!(refusal, StartError::Changed(it) if it == path));
        fs::remove_file(path).unwrap();
    }
}
