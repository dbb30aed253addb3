//! Tests of labs that consist of several files: valid and invalid includes, and merging into one
//! text.

use std::fs;
use std::path::{Path, PathBuf};

use lab_file::{Checked, Rule, check, check_path, render};

fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../fixtures/labs/good")
}

/// Files in a folder of their own; the first one is the lab.
struct Files(tempfile::TempDir);

impl Files {
    fn new(files: &[(&str, &str)]) -> Self {
        let folder = tempfile::tempdir().expect("there is room for a folder");
        for (name, text) in files {
            let path = folder.path().join(name);
            fs::create_dir_all(path.parent().expect("a file has a folder")).expect("a folder");
            fs::write(path, text).expect("a file can be written");
        }
        Self(folder)
    }

    fn check(&self, name: &str) -> Checked {
        check_path(&self.0.path().join(name)).expect("the lab is there")
    }
}

fn first(checked: &Checked) -> (Rule, String, String) {
    let one = checked.diagnostics.first().expect("something is wrong");
    let name = Path::new(checked.source.name_at(one.span.start));
    let name = name.file_name().expect("it has a name").to_string_lossy();
    let place = checked.source.position(one.span.start).to_string();
    (one.rule, name.into_owned(), place)
}

#[test]
fn who_includes_has_the_last_word_and_lists_can_be_added_to() {
    let checked = check_path(&fixtures().join("made-of-parts.lab.yaml")).unwrap();
    assert_eq!(render::render(&checked, false), "");
    let lab = checked.lab.unwrap();
    assert_eq!(lab.nodes.len(), 4);
    let lan = lab.network("lan").unwrap();
    assert_eq!((lan.mtu, lan.site.as_deref()), (Some(9_000), Some("east")));
    assert_eq!(
        lab.cluster.witness,
        lab_file::model::Witness::Share("share".into())
    );
    assert_eq!(lab.scenario.len(), 2);
    let told = |step: usize| lab.included_at(lab.scenario[step].position).is_some();
    assert!(told(0) && !told(1), "the first step stands in another file");
}

#[test]
fn a_lab_of_several_files_is_kept_as_one_text_that_says_the_same() {
    let lab = check_path(&fixtures().join("made-of-parts.lab.yaml")).unwrap();
    let lab = lab.lab.unwrap();
    let again = check("kept", lab.text.as_bytes());
    assert_eq!(render::render(&again, false), "");
    let again = again.lab.unwrap();
    assert_eq!(again.cluster.witness, lab.cluster.witness);
    assert_eq!(again.nodes.len(), lab.nodes.len());
    let names = |lab: &lab_file::model::Lab| -> Vec<String> {
        lab.networks.iter().map(|it| it.name.clone()).collect()
    };
    assert_eq!(names(&again), names(&lab));
}

#[test]
fn what_cannot_be_included_is_refused_where_it_is_named() {
    let files = Files::new(&[
        ("folder.lab.yaml", "lab: 6\ninclude: parts\n"),
        ("list.lab.yaml", "lab: 6\ninclude: [parts/list.yaml]\n"),
        ("newer.lab.yaml", "lab: 6\ninclude: parts/newer.yaml\n"),
        ("ansi.lab.yaml", "lab: 6\ninclude: parts/two.yaml\n"),
        ("map.lab.yaml", "include: { a: b }\n"),
        (
            "twice.lab.yaml",
            "include: [parts/list.yaml, parts/list.yaml]\n",
        ),
        ("variable.lab.yaml", "include: \"${var.x}.yaml\"\n"),
        (
            "itself.lab.yaml",
            "name: x\ninclude: ./parts/../itself.lab.yaml\n",
        ),
        ("parts/list.yaml", "- 1\n"),
        ("parts/newer.yaml", "name: x\nlab: 7\n"),
        ("parts/two.yaml", "a: 1\n---\nb: 1\n"),
    ]);
    for (name, rule, at, place) in [
        (
            "folder.lab.yaml",
            Rule::Unreadable,
            "folder.lab.yaml",
            "2:10",
        ),
        ("list.lab.yaml", Rule::WrongType, "list.yaml", "1:1"),
        ("newer.lab.yaml", Rule::BadNumber, "newer.yaml", "2:6"),
        ("ansi.lab.yaml", Rule::ManyDocuments, "two.yaml", "2:1"),
        ("map.lab.yaml", Rule::BadValue, "map.lab.yaml", "1:10"),
        ("twice.lab.yaml", Rule::BadValue, "twice.lab.yaml", "1:28"),
        (
            "variable.lab.yaml",
            Rule::BadValue,
            "variable.lab.yaml",
            "1:10",
        ),
        (
            "itself.lab.yaml",
            Rule::IncludeLoop,
            "itself.lab.yaml",
            "2:10",
        ),
    ] {
        let checked = files.check(name);
        assert!(checked.lab.is_none(), "{name}");
        let found = first(&checked);
        assert_eq!(found, (rule, at.to_owned(), place.to_owned()), "{name}");
    }
}

#[test]
fn files_that_include_many_times_are_not_read_for_ever() {
    // Each level includes the next one twice, by two names.
    let files: Vec<(String, String)> = (0..40)
        .map(|level| {
            let next = level + 1;
            let text = format!("include: [l{next}.yaml, ./l{next}.yaml]\n");
            (format!("l{level}.yaml"), text)
        })
        .chain([("l40.yaml".to_owned(), "name: x\n".to_owned())])
        .collect();
    let files: Vec<(&str, &str)> = files
        .iter()
        .map(|(a, b)| (a.as_str(), b.as_str()))
        .collect();
    let checked = Files::new(&files).check("l0.yaml");
    assert_eq!(first(&checked).0, Rule::TooMany);
}
