//! Removes or shortens the scenario in a lab's text, whatever the layout of its YAML.

use super::Document;
use crate::source::Source;
use crate::write;
use crate::yaml::{self, Value};

/// Removes the scenario. A new `scenario:` key can be appended to the returned text.
///
/// # Errors
/// It is not valid YAML.
pub fn without_scenario(lab: &str) -> Result<String, String> {
    let mut document = Document::as_written(lab)?;
    document.remove(&["scenario"]);
    document.remove(&["+scenario"]);
    let text = document.text();
    let longer = yaml::parse(&Source::new("", format!("{text}scenario: []\n")));
    Ok(
        match longer.is_ok_and(|it| it.child("scenario").is_some()) {
            true => text,
            false => write::yaml(&document.root),
        },
    )
}

/// Removes all steps of the scenario but the first.
///
/// # Errors
/// It is not valid YAML.
pub fn with_first_step(lab: &str) -> Result<String, String> {
    let (_, mut root) = crate::parse_whole(lab)?;
    if let Value::List(steps) = &mut super::entry(&mut root, "scenario").value {
        steps.truncate(1);
    }
    Ok(write::yaml(&root))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_but_the_scenario_stays() {
        let file = "lab: 1 # old\nscenario:\n- run: 1s\n# about the end\n- run: 2s\nreport: {}\n";
        assert_eq!(
            without_scenario(file).unwrap(),
            "lab: 1 # old\nreport: {}\n"
        );
    }

    #[test]
    fn the_scenario_is_found_in_any_layout() {
        for file in [
            "{ lab: 1, scenario: [run: 1s, run: 2s] }",
            "  lab: 1\n  \"scenario\": [run: 1s, run: 2s]\n",
            "lab: 1\n+scenario: [run: 1s, run: 2s]\n...\n",
        ] {
            assert_eq!(without_scenario(file).unwrap(), "lab: 1\n", "{file}");
            let first = "lab: 1\nscenario:\n  -\n    run: 1s\n";
            assert_eq!(with_first_step(file).unwrap(), first, "{file}");
        }
    }
}
