//! Parses YAML given on the command line, such as the argument of `looksalive fault`.
//!
//! For a lab, [`Context`] resolves the YAML like a step of the lab's scenario. For a service that
//! runs without a lab, [`words`] flattens the YAML to texts under key paths, which the service
//! interprets: `{path: {portal: 0}, do: drop}` gives `path.portal` and `do`.

use crate::model::{Action, Expectation, Fault, Lab, Selector, StartOption, Witness};
use crate::resolve::running::{self, Resolved};
use crate::source::Source;
use crate::syntax::{Decode, Decoder, ExpectationSpec, OneOrMany};
use crate::yaml::{Node, Value};
use crate::{Diagnostic, Severity, parse, render, spelling, variables};

pub use crate::resolve::Known;

/// A dotted path of keys with its single value, or the items of its list.
pub type Field = (String, Vec<String>);

/// Parses one mapping and flattens it.
///
/// # Errors
/// The text is not a YAML mapping. The message is ready to print.
pub fn words(text: &str) -> Result<Vec<Field>, String> {
    is_given("the fault", text)?;
    let (source, root) = parse("the fault", text.as_bytes());
    let root = root.map_err(|problem| show(source, vec![problem]))?;
    let mut words = Vec::new();
    let Value::Map(entries) = &root.value else {
        return Err(format!(
            "the fault is {}, not a mapping such as {EXAMPLE}",
            root.describe()
        ));
    };
    for (key, node) in entries {
        collect(&key.text, node, &mut words);
    }
    Ok(words)
}

const EXAMPLE: &str = "{lun: 0, do: offline}";

/// A parsed lab file, against which faults, steps and selectors are resolved.
///
/// In each method `known` lists the groups and resources that the cluster currently has. Errors
/// include the position and are ready to print.
#[derive(Clone, Debug)]
pub struct Context {
    root: Node,
    /// The resolved lab; `None` if the file is not a lab, in which case every method fails.
    lab: Option<Resolved>,
    /// The names of the resource types that the file registers.
    resource_types: Vec<String>,
}

impl Context {
    /// Reads a lab file as it was written.
    ///
    /// # Errors
    /// It is not YAML.
    pub fn of(lab: &str) -> Result<Self, String> {
        let (source, root) = crate::parse_whole(lab)?;
        // Problems of the file itself were reported when it was checked.
        let mut ignored = Decoder::new(&source);
        let file = crate::decode(&root, &mut ignored);
        Ok(Self {
            lab: file.map(|file| Resolved::of(&file, &mut ignored)),
            root,
            resource_types: ignored.resource_types,
        })
    }

    /// Reads a fault.
    ///
    /// # Errors
    /// It is not a valid fault of this lab.
    pub fn fault(&self, known: &Known, text: &str) -> Result<Fault, String> {
        self.read("the fault", text, |lab, spec, it| {
            lab.fault(known, spec, it)
        })
    }

    /// Reads a step with `do`.
    ///
    /// # Errors
    /// It is not a valid step of this lab.
    pub fn action(&self, known: &Known, text: &str) -> Result<Action, String> {
        self.read("the step", text, |lab, spec, it| {
            lab.action(known, spec, it)
        })
    }

    /// Reads an expectation, or a list of them.
    ///
    /// # Errors
    /// One of them is not a valid expectation of this lab, or has `always`.
    pub fn expectations(&self, known: &Known, text: &str) -> Result<Vec<Expectation>, String> {
        let resolve = |lab: &Resolved, list: &OneOrMany<ExpectationSpec>, it: &mut Decoder<'_>| {
            let all = list.items.iter();
            Some(
                all.flat_map(|one| lab.expectation(known, one, it))
                    .collect(),
            )
        };
        self.read("the expectation", text, resolve)
    }

    /// Reads a selector of nodes.
    ///
    /// # Errors
    /// It is not a valid selector of this lab.
    pub fn nodes(&self, known: &Known, text: &str) -> Result<Selector, String> {
        self.read("the node", text, |lab, spec, it| {
            Some(lab.nodes(known, spec, it))
        })
    }

    fn read<S: Decode, T>(
        &self,
        what: &str,
        text: &str,
        resolve: impl FnOnce(&Resolved, &S, &mut Decoder<'_>) -> Option<T>,
    ) -> Result<T, String> {
        is_given(what, text)?;
        let (source, root) = parse(what, text.as_bytes());
        let root = root.map_err(|problem| show(source.clone(), vec![problem]))?;
        let mut decoder = Decoder::new(&source);
        decoder.resource_types.clone_from(&self.resource_types);
        let mut root = variables::fill_aside(&self.root, root, &mut decoder);
        S::respell(&mut root);
        spelling::use_keys_in_steps(&mut root, &mut spelling::Reader::of(&mut decoder));
        let both = self.lab.as_ref().zip(S::decode(&root, &mut decoder));
        let read = both.and_then(|(lab, spec)| resolve(lab, &spec, &mut decoder));
        let good = !decoder.sink.has_errors();
        let (diagnostics, _) = decoder.sink.finish();
        read.filter(|_| good)
            .ok_or_else(|| show(source, diagnostics))
    }
}

/// Checks that a lab can change to this witness, by the rules of lab files.
///
/// # Errors
/// The witness breaks a rule. The message describes the first such rule in one line.
pub fn check_witness(lab: &Lab, witness: &Witness) -> Result<(), String> {
    first_error(|decoder| {
        running::check_witness(lab, witness, decoder);
        Some(())
    })
}

/// Resolves the start option of the cluster service, given directly or as a `net start` switch such
/// as `/fq` (force quorum).
///
/// # Errors
/// Both `option` and `switch` are given, or the option does not fit `release` or the lab's quorum
/// model. The message is one line.
pub fn start_option(
    lab: &Lab,
    release: base::Generation,
    option: Option<StartOption>,
    switch: Option<&str>,
) -> Result<StartOption, String> {
    first_error(|decoder| running::start_option(lab, release, option, switch, decoder))
}

/// Runs a check on a value that has no source text, and returns its first error as one line.
fn first_error<T>(check: impl FnOnce(&mut Decoder<'_>) -> Option<T>) -> Result<T, String> {
    let (source, _) = parse("", b"");
    let mut decoder = Decoder::new(&source);
    let checked = check(&mut decoder);
    let mut problems = decoder.sink.finish().0.into_iter();
    let Some(error) = problems.find(|it| it.severity == Severity::Error) else {
        return checked.ok_or_else(String::new);
    };
    let parts = [error.message].into_iter().chain(error.hint);
    Err(parts.collect::<Vec<_>>().join("; "))
}

/// Rejects empty text, for which the YAML parser would misleadingly report "the file holds no lab".
fn is_given(what: &str, text: &str) -> Result<(), String> {
    match text.trim() {
        "" => Err(format!("{what} is empty")),
        _ => Ok(()),
    }
}

pub(crate) fn show(source: Source, diagnostics: Vec<Diagnostic>) -> String {
    let checked = crate::Checked::without_lab(source, diagnostics, 0).with_secrets(None);
    render::render(&checked, false)
}

/// Flattens a node into fields. The parser bounds the recursion depth.
fn collect(path: &str, node: &Node, words: &mut Vec<Field>) {
    match &node.value {
        Value::Scalar { text, .. } => words.push((path.to_owned(), vec![text.clone()])),
        Value::List(items) => {
            let text = |item: &Node| match &item.value {
                Value::Scalar { text, .. } => text.clone(),
                _ => item.describe().to_owned(),
            };
            words.push((path.to_owned(), items.iter().map(text).collect()));
        }
        Value::Map(entries) => {
            entries
                .iter()
                .for_each(|(key, node)| collect(&format!("{path}.{}", key.text), node, words));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_fault_is_called_so() {
        assert_eq!(words(" ").unwrap_err(), "the fault is empty");
        let lab = Context::of("lab: 6").unwrap();
        assert_eq!(lab.fault(&[], "").unwrap_err(), "the fault is empty");
    }

    #[test]
    fn a_mapping_becomes_words_under_their_keys() {
        let told = words("{path: {portal: 0, from: n1}, do: drop, blocks: [8, 15]}").unwrap();
        let word = |key: &str, values: &[&str]| {
            (
                key.to_owned(),
                values.iter().map(|it| (*it).to_owned()).collect::<Vec<_>>(),
            )
        };
        assert_eq!(
            told,
            [
                word("path.portal", &["0"]),
                word("path.from", &["n1"]),
                word("do", &["drop"]),
                word("blocks", &["8", "15"]),
            ]
        );
    }

    const LAB: &str = "lab: 6
name: small
vars: { slow: { default: 2s, type: duration } }
networks: { lan: { subnet: 10.1.0.0/24 } }
nodes: { n1: { networks: [lan] } }
cluster: { name: C, address: 10.1.0.100 }
scenario: [ { run: 1s } ]
";

    #[test]
    fn a_fault_is_read_as_if_it_stood_in_the_file_of_the_lab() {
        let told = Context::of(LAB)
            .unwrap()
            .fault(&[], "{ node: n1, do: power-off, for: \"${var.slow}\" }")
            .unwrap();
        assert_eq!(told.heal_after, Some(std::time::Duration::from_secs(2)));
        for (words, why) in [
            ("{ node: n9, do: power-off }", "n9"),
            ("{ node: n1, do: power-of }", "power-off"),
            ("{ nod: n1, do: power-off }", "node"),
            ("node: n1\ndo: power-off\n- run: 1s", "YAML"),
            ("power-off", "the fault:1:1"),
        ] {
            let refused = Context::of(LAB).unwrap().fault(&[], words).unwrap_err();
            assert!(refused.contains(why), "{words}: {refused}");
        }
    }

    #[test]
    fn what_is_no_mapping_is_refused_with_a_place_or_an_example() {
        assert!(
            words("offline")
                .unwrap_err()
                .contains("{lun: 0, do: offline}")
        );
        assert!(words("{lun: ").unwrap_err().contains("the fault:1"));
    }
}
