//! The labs of `fixtures/not-passed` and `fixtures/passed` end as their first line says.

use lab_report::report::Verdict;

#[test]
fn labs_that_have_no_right_to_pass_do_not() {
    assert_verdicts("not-passed", 20);
}

#[test]
fn sound_labs_pass() {
    assert_verdicts("passed", 5);
}

fn assert_verdicts(folder: &str, more_than: usize) {
    let folder = format!("{}/../../../fixtures/{folder}", env!("CARGO_MANIFEST_DIR"));
    let paths: Vec<_> = std::fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .collect();
    assert!(paths.len() > more_than);
    let wrong: Vec<String> = paths
        .iter()
        .filter_map(|path| {
            let text = std::fs::read_to_string(path).unwrap();
            let lab = lab_file::check("lab.yaml", text.as_bytes()).lab;
            let found = match lab.map(|lab| sim::play(&lab, sim::Options::new(1)).unwrap().verdict)
            {
                None => "refused",
                Some(Verdict::Failed) => "failed",
                Some(Verdict::Inconclusive) => "inconclusive",
                Some(Verdict::Passed | Verdict::NotApplicable) => "passed",
            };
            (!text.starts_with(&format!("# {found}: ")))
                .then(|| format!("{}: {found}", path.display()))
        })
        .collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn power_on_means_the_node_that_was_drawn() {
    for seed in 1..=6 {
        let steps = "  - fault: { node: any 1, do: power-off }
  - fault: { node: any 1, do: power-on }
  - run: 2m
  - expect: { node: all, is: up }
";
        let lab = super::read(&format!("{}{steps}", super::LAB));
        let run = sim::play(&lab, sim::Options::new(seed)).unwrap();
        super::assert_ends(&run, Verdict::Passed, "");
    }
}
