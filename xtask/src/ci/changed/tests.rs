//! Tests of the selection in a small repository, and of the inputs in the real table.

use super::*;
use crate::ci::inputs::matches;
use crate::verdict::Verdict;
use std::fs;

const TABLE: &str = "
[areas]
disks = ['target']
[[stage]]
name = 'storage'
about = ''
inputs = ['disks']
run = 'true'
[[stage]]
name = 'network'
about = ''
inputs = ['nic*']
run = 'scripts/ping'
";

struct Checkout(tempfile::TempDir, Passed);

impl Checkout {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let passed = Passed(folder.path().join(".git/passed"));
        let checkout = Self(folder, passed);
        git(checkout.0.path(), &["init"]).unwrap();
        for path in [
            "target/lib.rs",
            "target/README.md",
            "nic.rs",
            "scripts/ping",
        ] {
            checkout.write(path, "1");
        }
        checkout.write(stages::PATH, TABLE);
        checkout.commit();
        checkout
    }

    fn write(&self, path: &str, text: &str) {
        let path = self.0.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    fn commit(&self) {
        let commit = "-c user.name=test -c user.email=test@example.com -c commit.gpgsign=false \
                      commit -m test";
        git(self.0.path(), &["add", "--all", "--force"]).unwrap();
        git(self.0.path(), &Vec::from_iter(commit.split(' '))).unwrap();
    }

    fn stages(&self) -> Vec<Stage> {
        let text = fs::read_to_string(self.0.path().join(stages::PATH)).unwrap();
        stages::parse(&text).unwrap().stages
    }

    /// Runs `storage`, which ends with this verdict unless it is interrupted.
    fn run(&self, meanwhile: impl Fn(), verdict: Option<Verdict>) {
        let stage = &self.stages()[0];
        let before = Files::of_checkout(self.0.path()).unwrap();
        self.1.begin(stage, &before).unwrap();
        meanwhile();
        if let Some(verdict) = verdict {
            self.1.end(stage, &verdict, &before, self.0.path()).unwrap();
        }
    }

    fn selected(&self, since: Option<&str>) -> String {
        let selection = select(self.stages().iter(), since, self.0.path(), &self.1);
        Vec::from_iter(selection.unwrap().stages.into_keys()).join(" ")
    }
}

#[test]
#[cfg_attr(not(has_git), ignore = "needs git")]
fn an_edit_selects_the_stages_whose_input_it_is() {
    let edits = [
        ("target/README.md", "2", ""),
        ("targets/lib.rs", "2", ""),
        ("target/lib.rs", "2", "storage"),
        ("target/new file ü.rs", "2", "storage"),
        ("nic/arp.rs", "2", "network"),
        ("scripts/ping", "2", "network"),
        (stages::PATH, &TABLE.replace("true", "false"), "storage"),
    ];
    for (path, text, expected) in edits {
        let checkout = Checkout::new();
        checkout.write(path, text);
        assert_eq!(checkout.selected(None), expected, "{path}");
        checkout.commit();
        assert_eq!(checkout.selected(Some("HEAD")), "", "{path}");
        assert_eq!(checkout.selected(Some("HEAD~")), expected, "{path}");
    }
    let checkout = Checkout::new();
    fs::remove_file(checkout.0.path().join("nic.rs")).unwrap();
    assert_eq!(checkout.selected(None), "network");
    assert!(select([].iter(), Some("nowhere"), checkout.0.path(), &checkout.1).is_err());
}

#[test]
#[cfg_attr(not(has_git), ignore = "needs git")]
fn a_pass_holds_while_the_inputs_stay_and_again_when_they_return() {
    let checkout = Checkout::new();
    checkout.write("target/lib.rs", "2");
    checkout.run(|| {}, Some(Verdict::Passed));
    checkout.write("target/README.md", "2");
    assert_eq!(checkout.selected(None), "");
    assert_eq!(checkout.selected(Some("HEAD")), "");
    checkout.write("target/lib.rs", "3");
    checkout.commit();
    assert_eq!(checkout.selected(None), "storage");
    checkout.write("target/lib.rs", "2");
    assert_eq!(checkout.selected(None), "");
}

#[test]
#[cfg_attr(not(has_git), ignore = "needs git")]
fn a_stage_that_failed_was_skipped_interrupted_or_edited_runs_again() {
    let failed = Verdict::Failed("1".to_owned());
    for verdict in [Some(failed), Some(Verdict::Skipped(Vec::new())), None] {
        let checkout = Checkout::new();
        checkout.run(|| {}, Some(Verdict::Passed));
        checkout.run(|| {}, verdict);
        assert_eq!(checkout.selected(None), "storage");
    }
    let checkout = Checkout::new();
    let edit = || checkout.write("target/lib.rs", "2");
    checkout.run(edit, Some(Verdict::Passed));
    assert_eq!(checkout.selected(None), "storage");
    checkout.write("target/lib.rs", "1");
    assert_eq!(checkout.selected(None), "storage");
}

#[test]
fn the_manual_is_no_input_and_the_target_is_one_of_each_slow_storage_suite() {
    let slow = Vec::from_iter(stages::read().unwrap().into_iter().filter(Stage::is_slow));
    let has = |stage: &Stage, path| stage.inputs.iter().any(|it| matches(it, path));
    for path in ["README.md", "docs/testing.md", "docs/page.png"] {
        assert!(!slow.iter().any(|it| has(it, path)), "{path}");
    }
    for stage in slow.iter().filter(|it| it.is_suite()) {
        let is_storage = stage.run.contains("suites/storage/");
        for path in [
            "emulator/shell/targetd/src/lib.rs",
            "emulator/logic/scsi-target/src/lib.rs",
        ] {
            assert_eq!(has(stage, path), is_storage, "{}", stage.name);
        }
    }
}
