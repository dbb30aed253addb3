//! Tests of whole runs with a small table of stages, and checks of the real table.

use super::report::Report;
use super::*;
use std::ffi::OsString;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// Builds stages from `(name, other keys, run)`.
fn table(rows: &[(&str, &str, &str)]) -> Vec<Stage> {
    let entry = |(name, more, run): &(&str, &str, &str)| {
        format!("[[stage]]\nname='{name}'\nabout=''\nrun='{run}'\n{more}\n")
    };
    stages::parse(&rows.iter().map(entry).collect::<String>())
        .unwrap()
        .stages
}

fn options(line: &str, ci: Option<&str>) -> Result<Options> {
    let args: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
    Options::parse(&args, ci)
}

fn runner(logs: &Path, environment: Vec<(&'static str, OsString)>) -> Runner {
    Runner {
        logs: logs.into(),
        environment,
        xtask: crate::built::binary("xtask").unwrap(),
        interruption: Default::default(),
    }
}

/// Runs stages and returns the report.
fn played(stages: &[Stage], line: &str, ci: Option<&str>) -> String {
    let folder = tempfile::tempdir().unwrap();
    let runner = runner(folder.path(), vec![("PROGRAM", "true".into())]);
    let options = options(line, ci).unwrap();
    Report::new(runner.run(stages, |_| {}), &options, Duration::ZERO).to_string()
}

fn selected(line: &str) -> Result<Vec<String>> {
    let table = stages::read()?;
    let wanted = stages::wanted(&table, &options(line, None)?)?;
    let stages = stages::with_needs(table, wanted);
    Ok(stages.into_iter().map(|it| it.name).collect())
}

#[test]
fn a_skip_is_named_and_fails_in_ci_unless_its_stage_and_reason_are_allowed() {
    let stages = table(&[("a", "", "true"), ("b", "", "echo SKIP: no tgt; exit 77")]);
    let skipped = "\nskipped in b: no tgt\n1 passed, 0 failed, 1 skipped\n";
    let failed = "\nskipped in b: no tgt\n1 passed, 1 failed\n";
    let runs = [
        ("", None, skipped),
        ("", Some("false"), skipped),
        ("", Some("true"), failed),
        ("--allow-skip b=tgt", Some("true"), skipped),
        ("--allow-skip b=dig", Some("true"), failed),
        ("--allow-skip a=tgt", Some("true"), failed),
    ];
    for (line, ci, end) in runs {
        let report = played(&stages, line, ci);
        assert!(report.ends_with(end), "{line} {ci:?}: {report}");
    }
    assert!(options("--allow-skip b=", None).is_err());
    assert!(options("--allow-skip b", None).is_err());
}

#[test]
fn a_syntax_error_fails_its_stage_and_the_others_still_run() {
    let stages = table(&[("a", "", "if then"), ("b", "", "true")]);
    assert!(played(&stages, "", None).ends_with("\n1 passed, 1 failed\n"));
}

#[test]
fn the_program_of_an_earlier_build_passes_nothing() {
    let report = |build| {
        let rows = [("build", "", build), ("a", "", "$PROGRAM")];
        played(&table(&rows), "", None)
    };
    assert!(report("true").ends_with("\n2 passed, 0 failed\n"));
    assert!(report("false").ends_with("\n0 passed, 2 failed\n"));
}

#[test]
fn a_stage_that_passes_without_one_of_its_tools_is_skipped() {
    let stages = table(&[("tools", "", "true"), ("a", "tools=['cni']", "true")]);
    let folder = tempfile::tempdir().unwrap();
    let runner = runner(folder.path(), vec![("CNI_PATH", folder.path().into())]);
    let advice = "cni is not installed (Debian: apt install containernetworking-plugins)";
    let skipped = crate::verdict::Verdict::Skipped(vec![advice.to_owned()]);
    assert_eq!(runner.run(&stages, |_| {})[1].verdict, skipped);
}

#[test]
fn a_stage_by_name_brings_the_preparation_that_it_needs() {
    assert_eq!(selected("tidy").unwrap(), ["tidy"]);
    assert_eq!(selected("page").unwrap(), ["tools", "build", "page"]);
    assert!(selected("pgae").is_err() && selected("--al").is_err());
}

#[test]
fn the_default_tier_parses_all_suites_and_the_full_tier_has_every_stage() {
    let has = |line, name: &str| selected(line).unwrap().contains(&name.to_owned());
    assert!(has("", "lint") && !has("", "kubernetes"));
    let all = stages::read().unwrap();
    assert!(all.iter().all(|it| has("--all", &it.name)));
}

#[test]
fn the_installer_knows_every_tool_of_every_stage() {
    let succeeds = |tools: Vec<String>| {
        let mut check = std::process::Command::new("scripts/install-tools");
        check.current_dir(crate::tree::root()).env("INSTALL", "no");
        matches!(
            check.args(tools).output().unwrap().status.code(),
            Some(0 | 77)
        )
    };
    let stages = stages::read().unwrap();
    assert!(succeeds(
        stages.into_iter().flat_map(|it| it.tools).collect()
    ));
    assert!(!succeeds(vec!["no-such-tool".to_owned()]));
}

#[test]
fn shards_have_every_stage_once() {
    let table = stages::read().unwrap();
    let wanted = |line: &str| stages::wanted(&table, &options(line, None).unwrap()).unwrap();
    let shards = (1..=4).flat_map(|it| wanted(&format!("--all --shard {it}/4")));
    let mut names: Vec<String> = shards.collect();
    names.sort();
    assert_eq!(names, Vec::from_iter(wanted("--all")));
    for wrong in ["0/4", "5/4", "1", "a/b", ""] {
        assert!(options(&format!("--shard {wrong}"), None).is_err());
    }
}

#[test]
fn stages_wait_for_needs_locks_and_room() {
    let stages = table(&[
        ("compile", "lock='cargo'", ""),
        ("lint", "lock='cargo'", ""),
        ("test", "needs=['compile']", ""),
        ("short", "load=90\nparts=['a', 'b']", ""),
        ("long", "load=90\nminutes=9", ""),
        ("huge", "load=900", ""),
    ]);
    let mut schedule = schedule::Schedule::new(&stages, 2);
    for (ended, started) in [
        ("", "long short:a compile"),
        ("compile", "lint test"),
        ("short:a", "short:b"),
        ("long", ""),
        ("short:b", "huge"),
    ] {
        schedule.end(ended);
        let names = std::iter::from_fn(|| schedule.start().map(|it| it.name.as_str()));
        assert_eq!(Vec::from_iter(names).join(" "), started);
    }
}

#[test]
fn only_a_stage_at_low_priority_gets_time_for_the_others() {
    let stages = table(&[("compile", "", ""), ("wait", "load=50\nminutes=40", "")]);
    let limits = stages.iter().map(|it| schedule::time_limit(it, &stages, 2));
    assert_eq!(Vec::from_iter(limits), [3 + 45 + 10, 120 + 15]);
}

#[test]
fn tools_are_installed_only_on_request_or_in_ci() {
    let installs = |line, ci| options(line, ci).unwrap().install;
    assert!(!installs("", None) && !installs("--all", Some("false")));
    assert!(installs("--install", None) && installs("", Some("true")));
    assert!(!installs("--no-install", Some("true")));
}

#[test]
fn one_stage_can_be_left_out_and_changed_takes_no_names() {
    let mut expected = selected("").unwrap();
    expected.retain(|it| it != "behaviour-tests");
    assert_eq!(selected("--except behaviour-tests").unwrap(), expected);
    assert!(selected("--except nothing").is_err());
    let since = |line| options(line, None).map(|it| it.since);
    assert_eq!(since("--changed main --list").unwrap().unwrap(), "main");
    assert_eq!(since("--changed --list").unwrap(), None);
    assert!(since("--changed --all").is_err() && since("page --changed").is_err());
}

#[test]
fn no_stage_starts_after_an_interruption() {
    let folder = tempfile::tempdir().unwrap();
    let runner = runner(folder.path(), Vec::new());
    let stages = table(&[("a", "", "true"), ("b", "needs=['a']", "true")]);
    let outcomes = runner.run(&stages, |_| {
        runner.interruption.0.store(true, Ordering::SeqCst)
    });
    let verdicts = Vec::from_iter(outcomes.iter().map(|it| it.verdict.to_string()));
    assert_eq!(verdicts, ["passed", "failed: interrupted"]);
}
