//! Steps with `try: true`, and `do: request`.

use lab_report::report::Verdict;
use sim::{Options, play};

fn verdict(step: &str) -> Result<Verdict, String> {
    let text = format!(
        "lab: 6\nname: attempts\nnetworks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
cluster: {{ name: C1, address: 10.1.1.100 }}
scenario:
  - {{ run: 30s, then: {{ fault: {{ node: n3, do: power-off }}, run: 1m }} }}
  - {{ {step} }}
  - expect: {{ cluster: quorate }}"
    );
    let checked = lab_file::check("attempts.lab.yaml", text.as_bytes());
    let problems = lab_file::render::render(&checked, false);
    Ok(play(&checked.lab.ok_or(problems)?, Options::new(1))
        .unwrap()
        .verdict)
}

#[test]
fn only_an_attempt_passes_when_it_has_no_effect() {
    // No call meets these in their time.
    let name = |what| format!("fault: {{ resource: Cluster Name, do: {what}, for: 1ms }}");
    let to_n3 = "action: move-group, group: Cluster Group, to: n3";
    for (step, without) in [
        ("fault: { node: n3, do: crash }", Verdict::Inconclusive),
        (&name("crash-host"), Verdict::Inconclusive),
        (&name("flap"), Verdict::Inconclusive),
        (
            &format!("do: request, operation: {{ {to_n3} }}"),
            Verdict::Failed,
        ),
        (
            "do: request, operation: { action: online-group, group: nobody }",
            Verdict::Inconclusive,
        ),
    ] {
        assert_eq!(verdict(step), Ok(without), "{step}");
        assert_eq!(verdict(&format!("{step}, try: true")), Ok(Verdict::Passed));
    }
}

#[test]
fn a_flap_that_met_only_a_passing_check_has_not_hit() {
    let flap = |after: u32, lasts: u32| {
        let fault = format!("{{ resource: Cluster Name, do: flap, for: {lasts}s }}");
        verdict(&format!("run: {after}s }}\n  - {{ fault: {fault}"))
    };
    // Five seconds contain one LooksAlive, which passes for one of two consecutive starts.
    let short = [flap(7, 5), flap(12, 5)];
    assert!(short.contains(&Ok(Verdict::Inconclusive)), "{short:?}");
    assert!(short.contains(&Ok(Verdict::Passed)), "{short:?}");
    assert_eq!(
        [flap(7, 11), flap(12, 11)],
        [const { Ok(Verdict::Passed) }; 2]
    );
}

#[test]
fn a_request_is_checked_as_far_as_the_file_tells() {
    let pause = "action: pause-node, node: n2";
    let sent = format!("do: request, operation: {{ {pause} }}, via: n2");
    assert_eq!(verdict(&sent), Ok(Verdict::Passed));
    for (step, cause) in [
        (sent.replace("via: n2", "via: n9"), "n9"),
        (sent.replace("node: n2", "node: n2, drain: true"), "`drain`"),
        (sent.replace("pause-node", "pause"), "not an operation"),
        (format!("{sent}, try: true, fails: true"), "excludes"),
        ("run: 1s, try: true".to_owned(), "`try` needs"),
    ] {
        let problems = verdict(&step).unwrap_err();
        assert!(problems.contains(cause), "{problems}");
    }
}
