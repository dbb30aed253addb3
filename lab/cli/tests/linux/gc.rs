//! `gc` without a cluster, against a mock container engine.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};

use super::{command, text};

const LAB: &str = "0000000000000000000000ABCD";

/// Runs `gc`; returns its exit code and what it has asked the engine to delete. Without
/// `containers` the engine refuses to list them.
fn gc(containers: Option<Vec<Value>>) -> (i32, Vec<String>) {
    let folder = tempfile::tempdir().unwrap();
    let socket = folder.path().join("engine");
    let recorded = folder.path().join("looksalive/images");
    fs::create_dir_all(&recorded).unwrap();
    fs::write(recorded.join("looksalive:old"), "").unwrap();
    let listener = UnixListener::bind(&socket).unwrap();
    let deleted = Arc::default();
    let shared = Arc::clone(&deleted);
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            answer(&stream.unwrap(), containers.as_deref(), &shared);
        }
    });
    let mut gc = command(&["gc"]);
    gc.env("DOCKER_HOST", format!("unix://{}", socket.display()))
        .env("LOOKSALIVE_STATE", folder.path().join("labs"))
        .env("XDG_STATE_HOME", folder.path());
    let code = gc.output().unwrap().status.code().unwrap();
    assert!(!recorded.join("looksalive:old").exists());
    (code, deleted.lock().unwrap().clone())
}

fn answer(mut stream: &UnixStream, containers: Option<&[Value]>, deleted: &Mutex<Vec<String>>) {
    let lines = BufReader::new(stream).lines().map(Result::unwrap);
    let head: Vec<String> = lines.take_while(|it| !it.is_empty()).collect();
    let argv: Vec<&str> = head[0].split([' ', '?']).collect();
    let path = argv[1];
    let mut deleted = deleted.lock().unwrap();
    let (status, body) = match containers {
        _ if argv[0] == "DELETE" => {
            let name = path
                .split_once("/images/")
                .or(path.split_once("/containers/"));
            deleted.push(name.unwrap().1.to_owned());
            (200, json!([]))
        }
        _ if path.ends_with("/version") => (200, json!({ "ApiVersion": "1.41" })),
        _ if path.ends_with("/images/json") => {
            let names = ["localhost/looksalive:old", "looksalive:loaded", "mine:1"];
            (200, names.map(image).into_iter().collect())
        }
        Some(all) => {
            let left = all
                .iter()
                .filter(|it| !deleted.iter().any(|id| it["Id"] == **id));
            (200, left.cloned().collect())
        }
        None => (500, json!({ "message": "no" })),
    };
    let body = body.to_string();
    let close = "Connection: close";
    let length = body.len();
    let _gone = write!(
        stream,
        "HTTP/1.1 {status} -\r\n{close}\r\nContent-Length: {length}\r\n\r\n{body}"
    );
}

/// All have our label, as an image does that is built `FROM` ours.
fn image(name: &str) -> Value {
    json!({
        "Id": name, "ParentId": "", "RepoTags": [name], "RepoDigests": [], "Created": 0, "Size": 0,
        "SharedSize": 0, "Containers": 0, "Labels": { "looksalive.image": "old" },
    })
}

#[test]
fn gc_removes_what_labs_have_made_in_any_state_and_nothing_that_only_has_their_labels() {
    let container = |id: &str, name: &str| {
        let labels = json!({ "looksalive.lab": LAB });
        json!({ "Id": id, "Names": [name], "State": "stopped", "Labels": labels })
    };
    let all = vec![
        container("ours", &format!("/looksalive-{LAB}-n1")),
        container("other", "/mine"),
    ];
    let (code, deleted) = gc(Some(all));
    assert_eq!(deleted, ["localhost/looksalive:old", "ours"]);
    assert_eq!(code, 0);
}

#[test]
fn gc_fails_if_the_engine_does_not_list_its_containers() {
    assert_eq!(gc(None).0, 3);
}

#[test]
fn the_ledger_of_a_real_cluster_is_named_and_stays() {
    let state = tempfile::tempdir().unwrap();
    let gc = || {
        let mut gc = command(&["gc"]);
        let socket = state.path().join("no-engine");
        gc.env("DOCKER_HOST", format!("unix://{}", socket.display()))
            .env("LOOKSALIVE_STATE", state.path())
            .env("XDG_STATE_HOME", state.path());
        gc.output().unwrap()
    };
    assert_eq!(text(&gc().stdout), "nothing was left behind\n");
    let ledger = state.path().join("clusters/clu7-srv1/ledger.ndjson");
    fs::create_dir_all(ledger.parent().unwrap()).unwrap();
    fs::write(&ledger, "").unwrap();
    let output = gc();
    assert_eq!(text(&output.stdout), "");
    assert!(text(&output.stderr).contains(ledger.to_str().unwrap()));
    assert!(ledger.exists());
}
