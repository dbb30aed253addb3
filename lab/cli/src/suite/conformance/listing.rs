//! `looksalive conformance list`: the cases, or the documented facts with their cases.

use conformance::{REFERENCE, Reference, list};
use serde_json::json;

use super::{Choice, nothing};
use crate::real::conformance as linux;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// Version of the JSON that `list` prints.
const FORMAT_VERSION: u32 = 1;

pub(super) fn reference(choice: &Choice) -> anyhow::Result<Exit> {
    let reference = Reference::parse(REFERENCE)?;
    let rows = reference.rows(choice.filter.as_deref());
    if rows.is_empty() {
        let filter = choice.filter.as_deref().unwrap_or_default();
        output::error(&format!(
            "no row of the reference matches {filter}; without a filter all are shown"
        ));
        return Ok(Exit::Usage);
    }
    output::print(&format!("{rows}\n{}", reference.table()))?;
    Ok(Exit::Good)
}

pub(super) fn cases(choice: &Choice, format: Format) -> anyhow::Result<Exit> {
    let mut cases = list(&choice.selection());
    if choice.generation.is_none() && !choice.is_safe() {
        // Cases for disk arrays and resource DLLs are not tied to a release.
        cases.extend(linux::list(choice.filter.as_deref()));
    }
    if cases.is_empty() {
        return nothing(choice);
    }
    match format {
        Format::Json => {
            let document = json!({ "version": FORMAT_VERSION, "cases": cases });
            output::print(&format!("{document:#}\n"))?;
        }
        Format::Text => {
            let line = |case: &conformance::ListedCase| {
                let clauses = case.clauses.join(" ");
                let releases = case.generations.join(" ");
                let about = match case.generations.is_empty() {
                    true if case.id.starts_with("dll/") => "for resource DLLs".to_owned(),
                    true => "for disk arrays".to_owned(),
                    false => format!("{clauses} | {releases}"),
                };
                format!("{}\n    {}\n    {about}\n", case.id, case.title)
            };
            let lines: String = cases.iter().map(line).collect();
            output::print_text(&format!("{lines}{} cases\n", cases.len()))?;
        }
    }
    Ok(Exit::Good)
}
