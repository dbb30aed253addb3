//! Lists the built-in labs, for `looksalive run` without a file.

use lab_file::model::Lab;
use page::shipped;
use serde_json::json;

use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// Version of the JSON.
const FORMAT_VERSION: u32 = 1;

/// Prints the built-in labs.
pub(super) fn print(format: Format) -> anyhow::Result<Exit> {
    let labs = shipped::labs(&shipped::FILES);
    match format {
        Format::Text => output::print_text(&text(&labs))?,
        Format::Json => output::print(&json(&labs))?,
    }
    Ok(Exit::Good)
}

fn text(labs: &[Lab]) -> String {
    let width = labs.iter().map(|lab| lab.name.len()).max().unwrap_or(0);
    let row = |lab: &Lab| format!("  {:<width$}  {}\n", lab.name, title(lab));
    let rows: String = labs.iter().map(row).collect();
    let applications: String = shipped::labs(&shipped::APPLICATIONS)
        .iter()
        .map(row)
        .collect();
    format!(
        "Built-in labs, easy ones first:\n\n{rows}\n\
         With real servers, on Linux:\n\n{applications}\n\
         looksalive run NAME               runs one\n\
         looksalive new MINE --from NAME   writes it to a file of your own\n"
    )
}

fn title(lab: &Lab) -> &str {
    lab.about.title.as_deref().unwrap_or_default()
}

fn json(labs: &[Lab]) -> String {
    let entry = |lab: &Lab| {
        let level = lab.about.level.map(lab_file::model::Level::label);
        json!({ "name": lab.name, "title": title(lab), "level": level })
    };
    let labs: Vec<_> = labs.iter().map(entry).collect();
    let applications: Vec<_> = shipped::labs(&shipped::APPLICATIONS)
        .iter()
        .map(entry)
        .collect();
    format!(
        "{:#}\n",
        json!({ "version": FORMAT_VERSION, "labs": labs, "applications": applications })
    )
}
