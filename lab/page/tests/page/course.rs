//! Tests that each lesson passes, and that the answers in its file agree with the simulator's run.

use lab_file::model::{Step, StepKind};
use page::course::LESSONS;
use serde_json::Value;

fn recording(lab: &str) -> Value {
    let run_request = serde_json::json!({ "lab": lab });
    let recording: Value =
        serde_json::from_slice(&page::answer(run_request.to_string().as_bytes())).unwrap();
    assert_eq!(recording["error"], Value::Null);
    recording
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Returns the last recorded state of an object before a time.
fn at<'f>(recording: &'f Value, time: f64, kind: &str, name: &str) -> &'f Value {
    let frames = list(&recording["frames"]).iter().rev();
    let mut frames = frames.filter(|frame| frame["at"].as_f64().unwrap() <= time);
    let found = frames.find(|frame| !frame[kind][name].is_null());
    found.map_or(&Value::Null, |frame| &frame[kind][name])
}

/// Returns the time of the first story sentence with these words after a time.
fn told(recording: &Value, after: f64, words: &str) -> Option<f64> {
    let frames = list(&recording["frames"]).iter();
    let times = frames.filter_map(|frame| {
        let has = |event: &Value| {
            text(&event["say"]).contains(words) || text(&event["why"]).contains(words)
        };
        let at = frame["at"].as_f64()?;
        (at > after && list(&frame["events"]).iter().any(has)).then_some(at)
    });
    times.into_iter().next()
}

fn running(recording: &Value, time: f64, nodes: u32) -> usize {
    let nodes = (1..=nodes).map(|node| format!("n{node}"));
    let held = nodes.filter(|node| at(recording, time, "nodes", node)["quorum"] == "held");
    held.count()
}

/// Derives from the recording the answer to a question whose answer the file gives as text. `from`
/// and `to` are the start and end of the question's step.
fn found(recording: &Value, question: &str, (from, to): (f64, f64)) -> Option<String> {
    // The next step may inject a fault at exactly the time `to`.
    let before = to - 1.0;
    let seen = |holds: bool, words: &str| holds.then(|| words.to_owned());
    if question.starts_with("An administrator moves the role web") {
        // A group that ran on several nodes would have no state of its own.
        seen(at(recording, to, "groups", "web")["state"] == "Online", "1")
    } else if question.starts_with("n1 loses power. How many seconds") {
        let after = (told(recording, from, "n1 is detected as down")? - from) / 1e3;
        Some(format!("{after:.0}"))
    } else if question.starts_with("The network is repaired. Who") {
        seen(running(recording, before, 5) == 5, "all five together")
    } else if question.starts_with("Four nodes are up") {
        Some(
            list(&at(recording, before, "nodes", "n1")["voters"])
                .len()
                .to_string(),
        )
    } else if question.starts_with("The network between n1 and n2 fails") {
        Some(running(recording, before, 2).to_string())
    } else if question.starts_with("The other three get power again") {
        // A joining node adopts the database of the running members.
        let all = [
            "n1 joins the cluster",
            "n2 joins the cluster",
            "n3 joins the cluster",
        ];
        seen(
            all.iter().all(|it| told(recording, from, it).is_some()),
            "that of n4",
        )
    } else if question.starts_with("It happens again") {
        let alone = at(recording, before, "nodes", "n1");
        let waits = alone["life"] == "running" && running(recording, before, 3) == 0;
        seen(waits, "with -PreventQuorum")
    } else {
        None
    }
}

#[test]
fn right_answers_are_right_by_the_simulator() {
    for lab in LESSONS {
        let recording = recording(lab);
        let name = text(&recording["lab"]["name"]);
        assert_eq!(
            recording["report"]["verdict"], "passed",
            "{name}: {:#}",
            recording["report"]["steps"]
        );
        let asks = list(&recording["asks"]);
        assert!(
            (2..=4).contains(&asks.len()),
            "{name} has {} questions",
            asks.len()
        );
        for ask in asks {
            let question = text(&ask["text"]);
            let mut rows = list(&recording["report"]["steps"]).iter();
            let row = rows.find(|row| row["step"] == "ask" && row["line"] == ask["line"]);
            let time = |key: &str| row.unwrap()[key].as_f64().unwrap();
            assert!(
                !ask["explain"].is_null(),
                "{name}: nothing explains {question}"
            );
            let answer = text(&ask["answer"]);
            // The run has computed all other answers itself.
            let is_word = ask["kind"] == "one" && !["yes", "no"].contains(&answer);
            if is_word {
                let found = found(&recording, question, (time("at"), time("until")));
                assert_eq!(found.as_deref(), Some(answer), "{name}: {question}");
            }
        }
    }
}

/// Lists the explanations that lack a source, or an expectation in their step.
fn unbacked(lab: &str) -> Vec<String> {
    fn expects(step: &Step) -> bool {
        matches!(step.kind, StepKind::Expect(_)) || step.kind.inner().iter().any(expects)
    }
    let lab = lab_file::check("a lesson", lab.as_bytes()).lab.unwrap();
    let lacks = |step: &Step| {
        let has_source = step.explain.as_ref()?.contains("https://");
        (!has_source || !expects(step)).then(|| format!("{}: {:?}", lab.name, step.name))
    };
    lab.scenario.iter().filter_map(lacks).collect()
}

#[test]
fn every_explanation_has_a_source_and_an_expectation() {
    assert_eq!(
        LESSONS
            .iter()
            .flat_map(|it| unbacked(it))
            .collect::<Vec<_>>(),
        [""; 0]
    );
    let expectation = "    expect: [{ node: all, is: up }, { votes: { total: 3, need: 2 } }]\n";
    assert_eq!(unbacked(&LESSONS[6].replace(expectation, "")).len(), 1);
    assert_eq!(
        unbacked(&LESSONS[6].replacen("https://learn", "", 1)).len(),
        1
    );
}

#[test]
fn every_question_of_the_release_about_windows_is_still_asked() {
    let questions = serde_json::to_value(page::course::questions()).unwrap();
    let all = questions.as_object().unwrap().values().flat_map(list);
    assert_eq!(all.filter(|it| !it["released"].is_null()).count(), 25);
}

#[test]
fn no_question_is_about_looksalive_itself() {
    let questions = serde_json::to_value(page::course::questions()).unwrap();
    for question in questions.as_object().unwrap().values().flat_map(list) {
        assert!(
            !text(&question["text"]).contains("looksalive"),
            "{question}"
        );
    }
}

#[test]
fn properties_have_the_values_that_are_in_effect() {
    let recording = recording(LESSONS[4]);
    for (object, property, value) in [
        ("cluster", "SameSubnetThreshold", "20"),
        ("node n1", "NodeWeight", "1"),
        ("group web", "PreferredOwners", "n3, n1"),
        ("group web", "FailoverThreshold", "4 (nodes − 1)"),
        ("resource web/ip", "PossibleOwners", "n1, n2, n3"),
        ("resource web/ip", "Address", "10.30.5.101"),
        (
            "resource web/ip",
            "IsAlivePollInterval",
            "60000 (of its type)",
        ),
    ] {
        let values = at(&recording, 10_000.0, "properties", object);
        assert_eq!(values[property], value, "{object}: {values}");
    }
}

#[test]
fn a_run_that_notes_its_polls_is_the_same_run() {
    let recording = recording(LESSONS[1]);
    let lab = page::course::lesson("2").unwrap();
    let mut session = sim::open(lab, sim::Options::new(1)).unwrap();
    let report = lab_player::play_watched(&mut session, 1, &mut |_| {}, &mut |_| true);
    assert_eq!(recording["report"]["trace"], report.trace);
    let polls = list(&recording["polls"]["web/ip"]["looks_alive"]);
    assert_eq!(
        polls[1].as_u64().unwrap() - polls[0].as_u64().unwrap(),
        5_000
    );
}

#[test]
fn heartbeats_are_missed_from_the_fault_until_the_node_is_declared_down() {
    let silences = |lab: &str| {
        let recording = recording(lab);
        let frames = list(&recording["frames"])
            .iter()
            .filter(|it| !it["silences"].is_null());
        let silences = frames.map(|it| (it["at"].as_f64().unwrap(), list(&it["silences"]).len()));
        silences.collect::<Vec<_>>()
    };
    let [(from, 1), (until, 0)] = silences(LESSONS[2])[..] else {
        panic!("{:?}", silences(LESSONS[2]));
    };
    assert!((9_000.0..11_000.0).contains(&(until - from)));
    let hung = LESSONS[3].replace("do: freeze, for: 6s", "do: hang, for: 6s");
    let hung = hung.split("  - name: a long silence").next().unwrap();
    assert_eq!(
        silences(hung),
        [],
        "the driver answers for a service that hangs"
    );
}

fn offer_is_played(lab: &str, ask: &Value, place: usize) {
    let at = ask["at"].as_f64().unwrap();
    let acts = serde_json::json!([{ "at": at, "offer": [ask["line"], place] }]);
    let run_request = serde_json::json!({ "lab": lab, "acts": acts }).to_string();
    let recording: Value = serde_json::from_slice(&page::answer(run_request.as_bytes())).unwrap();
    let steps = list(&recording["report"]["steps"]);
    // The times in the report are rounded to microseconds.
    let is_now = |row: &&Value| row["at"].as_f64().is_some_and(|it| (it - at).abs() < 0.01);
    let done = steps
        .iter()
        .filter(is_now)
        .any(|row| row["verdict"] == "passed");
    assert!(done, "{ask:#} {place}: {} {steps:#?}", recording["error"]);
}

#[test]
fn what_if_is_played_instead_of_the_step() {
    let mut count = 0;
    for lab in LESSONS {
        let asks = recording(lab)["asks"].take();
        for ask in list(&asks) {
            for place in 0..list(&ask["offers"]).len() {
                offer_is_played(lab, ask, place);
                count += 1;
            }
        }
    }
    assert!(count >= 10, "only {count} offers");
}

fn attempt(lab: &str, ask: &Value, commands: &str) -> Value {
    let run_request =
        serde_json::json!({ "lab": lab, "deed": [ask["line"], commands] }).to_string();
    serde_json::from_slice(&page::answer(run_request.as_bytes())).unwrap()
}

#[test]
fn a_task_is_done_by_the_commands_of_its_step_and_not_by_idle_ones_or_by_healing() {
    let labs = LESSONS.iter().filter(|lab| lab.contains("task: true"));
    assert!(labs.clone().count() >= 2);
    for lab in labs {
        let asks = recording(lab)["asks"].take();
        assert_eq!(
            recording(&lab.replace("task: true", "deed: true"))["asks"],
            asks
        );
        let ask = list(&asks).iter().find(|it| it["kind"] == "deed").unwrap();
        let is_done = |commands| attempt(lab, ask, commands)["deed"]["is_done"].take();
        assert_eq!(is_done(text(&ask["answer"])), true, "{ask:#}");
        assert_eq!(is_done("do: online, group: web"), false, "{ask:#}");
        let healed = attempt(lab, ask, "do: heal");
        assert!(
            text(&healed["error"]).contains("cannot be healed"),
            "{healed}"
        );
    }
}

#[test]
fn a_task_says_how_long_its_goal_is_waited_for() {
    let lab = LESSONS[0].replace(
        "node: n2, within: 30s }\n      hint",
        "node: n2 }\n      hint",
    );
    let checked = lab_file::check("a lesson", lab.as_bytes());
    let printed = lab_file::render::render(&checked, false);
    assert!(
        printed.contains("an expectation with `within`"),
        "{printed}"
    );
}

#[test]
fn the_frame_of_a_question_has_nothing_of_its_step() {
    let recording = recording(LESSONS[2]);
    let place = usize::try_from(recording["asks"][0]["frame"].as_u64().unwrap()).unwrap();
    let run_state = |place: usize| &recording["frames"][place]["nodes"]["n1"]["life"];
    assert_ne!(run_state(place), "off");
    assert_eq!(run_state(place + 1), "off");
}
