//! Tests of failing sessions, and of the text that transcripts store.

use std::process::Command;
use std::time::{Duration, Instant};

use lab_file::{ClusterKind, RealCluster, Transport};

use crate::agent::Agent;
use crate::diagnosis::advice;
use crate::link::Link;
use crate::secrets::Secrets;
use crate::transport::Launch;

const HOUR: Duration = Duration::from_secs(3600);
/// Answers with the output of a command, which must need no escaping.
const AGENT: Agent = Agent::Shell {
    script: r##"echo '#la-started'; echo '#la-ready'
        answer() { text=$(eval "$1") && ok=true || ok=false
            echo "#la {\"ok\": $ok, \"text\": \"$text\"}"; }"##,
    request: |command| format!("answer '{command}'"),
};

fn session(script: &str) -> Link {
    let mut shell = Command::new("sh");
    shell.args(["-c", script]);
    let launch = Launch {
        command: shell,
        program: "sh",
        loader: String::new(),
        agent: AGENT.over_ssh().1,
    };
    Link::open("n1", launch, AGENT, &Secrets::default()).unwrap()
}

#[test]
fn an_agent_answers_past_banners_and_a_session_says_why_it_ended() {
    let mut link = session("echo welcome; exec sh");
    let end = Instant::now() + HOUR;
    link.send("echo late");
    link.send("echo no; false");
    let answer = link.receive(end).unwrap().unwrap();
    assert_eq!(answer.done(), Err("no".to_owned()));
    link.send("echo no route >/proc/$$/fd/2; kill $$");
    assert_eq!(
        link.receive(end).unwrap_err(),
        "the session has ended: no route"
    );
}

#[test]
fn each_way_to_fail_has_its_own_advice() {
    for (script, wanted) in [
        (
            "echo 'a@b: Permission denied (publickey).'; exit 255",
            "administrators_authorized",
        ),
        ("echo 'Host key verification failed.'; exit 255", "host key"),
        (
            "echo 'connect to host b port 22: Connection refused'; exit 255",
            "OpenSSH Server",
        ),
        (
            "echo 'Der Befehl \"powershell\" ist falsch geschrieben'; exit 1",
            "DefaultShell",
        ),
        (
            "echo '#la-started ConstrainedLanguage'; exec cat >/dev/null 3>&1",
            "AppLocker",
        ),
        (
            "echo '#la-started FullLanguage'; exit 1",
            "endpoint protection",
        ),
    ] {
        let why = session(script).receive(Instant::now() + HOUR).unwrap_err();
        let advice = advice(ClusterKind::Windows, Transport::Ssh, &why);
        assert!(advice.contains(wanted), "{why}: {advice}");
    }
}

#[test]
fn each_failure_of_remoting_has_its_own_advice() {
    for (id, wanted) in [
        ("AccessDenied", "Run as administrator"),
        ("CannotUseIPAddress", "computer names"),
        ("ServerNotTrusted", "TrustedHosts"),
        ("NetworkPathNotFound", "Resolve-DnsName"),
        ("AuthenticationFailed", "Kerberos"),
        ("InvalidResourceUri", "endpoint is missing"),
        ("WinRMOperationTimeout", "5985"),
        ("-2144108101", "Test-WSMan"),
    ] {
        let script = format!("echo '#la-failed {id},PSSessionOpenFailed Zugriff'; exec sleep 600");
        let why = session(&script).receive(Instant::now() + HOUR).unwrap_err();
        let advice = advice(ClusterKind::Windows, Transport::Remoting, &why);
        assert!(advice.contains(wanted), "{why}: {advice}");
    }
}

#[test]
fn a_request_does_not_wait_for_a_shell_that_never_reads() {
    let mut deaf = session("exec sleep 600");
    deaf.send(&"x".repeat(1 << 20));
    assert!(deaf.receive(Instant::now()).unwrap().is_none());
}

#[test]
fn a_shell_that_never_reads_is_told_from_one_that_never_starts() {
    let silent = session("exec sleep 600");
    assert!(silent.silence().contains("did not start"));
    let mut deaf = session("echo '#la-started FullLanguage'; exec sleep 600");
    while deaf.silence().contains("did not start") {
        let soon = Instant::now() + Duration::from_millis(20);
        assert!(deaf.receive(soon).unwrap().is_none());
    }
    assert!(deaf.silence().contains("hangs reading"));
}

#[test]
fn secrets_are_hidden_and_the_rest_stays() {
    let nodes = vec![("n1".into(), "ssh://boss:s3c@ret@srv1:22".into())];
    let mut file = RealCluster::by_remoting(None, nodes);
    file.program = Some("run.exe /login 'hunter2' {resource}".into());
    let key = "Ab1+/".repeat(17);
    let secrets = Secrets::of(&file);
    for (text, secret) in [
        ("boss:s3c@ret@srv1: Permission denied", "s3c"),
        (
            "CommandLine = 'run.exe /login ''hunter2'' la-app.prog'",
            "hunter2",
        ),
        (&format!("the witness rejects {key}== today"), "Ab1"),
        ("https://a.example/b?sv=1&sig=abc%2Fdef&se=2", "abc"),
        (r#"{"text":"{\"PrimaryKey\":\"two words\"}"}"#, "words"),
        ("Set-ClusterQuorum -AccessKey short", "short"),
        ("started sqlcmd -U sa -P hunter3", "hunter3"),
        ("cannot reach postgres://app:hunter4@db", "hunter4"),
        ("<nvpair passwd='é1' />", "é1"),
    ] {
        let hidden = secrets.hide(text);
        assert!(
            !hidden.contains(secret) && hidden.contains("<hidden>"),
            "{hidden}"
        );
    }
    for plain in [
        "Host key verification failed.",
        "Permission denied (publickey,password).",
        "<failure op_key='la-app.script_monitor_3000'/> Straße",
    ] {
        assert_eq!(secrets.hide(plain), plain);
    }
}

#[test]
fn a_secret_in_an_event_is_hidden_and_the_xml_stays_whole() {
    let hidden = crate::Secrets::default()
        .hide_in_xml("<Data Name='Key'>run.exe password=abc</Data><Data>5</Data>");
    assert_eq!(
        hidden,
        "<Data Name='Key'>run.exe password=&lt;hidden&gt;</Data><Data>5</Data>"
    );
}
