//! Checks that the schema equals the committed file, that it and the parser accept every valid lab
//! and reject every structural mistake, and that it leaves other mistakes to the rules of `check`.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value as Json;

use super::json_schema;
use crate::source::Source;
use crate::yaml::parse;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

fn files(folder: &str) -> Vec<(String, String)> {
    let entries = fs::read_dir(root().join(folder)).expect("the folder exists");
    let mut files: Vec<(String, String)> = entries
        .map(|entry| entry.expect("the folder can be read").path())
        .filter(|path| path.to_string_lossy().ends_with(".lab.yaml"))
        .map(|path| {
            let name = path
                .file_name()
                .unwrap_or_default()
                .to_string_lossy()
                .into_owned();
            (name, fs::read_to_string(path).expect("a lab file is UTF-8"))
        })
        .collect();
    files.sort();
    assert!(!files.is_empty(), "{folder} has no lab files");
    files
}

fn problems(validator: &jsonschema::Validator, name: &str, text: &str) -> Vec<String> {
    let source = Source::new(name, text);
    let document = crate::syntax::to_json(&parse(&source).expect("the file is YAML"));
    validator
        .iter_errors(&document)
        .map(|error| format!("{}: {error}", error.instance_path))
        .collect()
}

fn validator() -> jsonschema::Validator {
    let schema: Json = serde_json::from_str(&json_schema()).expect("the schema is JSON");
    jsonschema::draft202012::new(&schema).expect("the schema is a schema")
}

#[test]
fn the_committed_schema_is_the_generated_one() {
    let path = root().join("schemas/lab-1.schema.json");
    let generated = json_schema();
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(&path, &generated).expect("the schema can be written");
    }
    let committed = fs::read_to_string(path).expect("the schema is committed");
    assert!(
        committed == generated,
        "run `looksalive schema > schemas/lab-1.schema.json` and commit the result"
    );
}

#[test]
fn good_labs_are_valid() {
    let validator = validator();
    for (name, text) in test_depth::sample(
        8,
        [files("topologies"), files("fixtures/labs/good")].concat(),
    ) {
        let problems = problems(&validator, &name, &text);
        assert!(problems.is_empty(), "{name}: {problems:#?}");
    }
}

#[test]
fn parts_of_labs_need_no_more_than_they_have() {
    let validator = validator();
    let path = root().join("topologies/parts/five-nodes.yaml");
    let text = fs::read_to_string(path).expect("the part is there");
    assert_eq!(problems(&validator, "part", &text), [""; 0]);
    let mistake = text.replace("subnet:", "subnett:");
    assert!(!problems(&validator, "part", &mistake).is_empty());
    let whole = format!("lab: 6\n{text}");
    assert!(!problems(&validator, "a lab without a name", &whole).is_empty());
}

#[test]
fn structural_mistakes_are_refused_and_others_are_left_to_check() {
    let validator = validator();
    let mut refused = 0;
    let mut accepted = 0;
    for (name, text) in files("fixtures/labs/bad") {
        let header = text.lines().next().unwrap_or_default();
        let problems = match header.split_once("; schema ") {
            None => continue, // no YAML at all
            Some((_, "refuses")) => {
                refused += 1;
                (problems(&validator, &name, &text).is_empty())
                    .then(|| "the schema accepts it".to_owned())
            }
            Some((_, "accepts")) => {
                accepted += 1;
                problems(&validator, &name, &text).into_iter().next()
            }
            Some((_, other)) => Some(format!("unknown verdict `{other}`")),
        };
        assert_eq!(problems, None, "{name}");
    }
    assert!(
        refused >= 40 && accepted >= 90,
        "{refused} refused, {accepted} accepted"
    );
}

#[test]
fn no_value_is_demanded_in_words_that_older_editors_overlook() {
    let schema = json_schema();
    assert!(!schema.contains("\"const\": false"));
    assert!(
        schema.contains("\"enum\": [\n                false\n"),
        "`is: false` is still a word"
    );
}

#[test]
fn every_key_explains_itself() {
    fn undocumented(path: &str, schema: &Json, found: &mut Vec<String>) {
        let Some(properties) = schema["properties"].as_object() else {
            return;
        };
        for (key, property) in properties {
            if property["description"].as_str().is_none_or(str::is_empty) {
                found.push(format!("{path}.{key}"));
            }
        }
    }
    let schema: Json = serde_json::from_str(&json_schema()).expect("the schema is JSON");
    let mut found = Vec::new();
    undocumented("lab", &schema, &mut found);
    let definitions = schema["$defs"]
        .as_object()
        .expect("the schema has definitions");
    for (name, definition) in definitions {
        undocumented(name, definition, &mut found);
    }
    assert!(found.is_empty(), "keys without a description: {found:?}");
}
