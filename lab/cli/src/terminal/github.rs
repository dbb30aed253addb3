//! Output for GitHub Actions besides the log: annotations at lines of files, and the summary of the
//! step.
//!
//! The syntax is that of "Workflow commands for GitHub Actions": `::error file=F,line=N::TEXT` on
//! standard output, and Markdown appended to the file that `GITHUB_STEP_SUMMARY` names.

use std::env;
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use crate::terminal::output;

/// The most lines that one `looksalive` command adds to a summary; GitHub refuses summaries above
/// one MiB.
const SUMMARY_LINES_MAX: usize = 500;
/// The most characters of each such line.
const SUMMARY_COLUMNS_MAX: usize = 500;

/// Returns whether this process runs in a job of GitHub Actions.
pub(crate) fn is_here() -> bool {
    env::var_os("GITHUB_ACTIONS").is_some_and(|it| it == "true")
}

/// The severity of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Level {
    Error,
    Warning,
}

/// A message that becomes an annotation.
#[derive(Debug, Clone)]
pub(crate) struct Annotation {
    pub(crate) level: Level,
    /// The file as this process names it, with line and column; `None` if the finding has no
    /// location.
    pub(crate) place: Option<(PathBuf, u32, u32)>,
    pub(crate) title: String,
    pub(crate) message: String,
}

/// Prints the annotations of findings, and adds a title with text to the summary of the step.
///
/// # Errors
/// When standard output or the summary cannot be written.
pub(crate) fn tell(findings: &[Annotation], title: &str, text: &str) -> anyhow::Result<()> {
    let workspace = env::var_os("GITHUB_WORKSPACE").map(PathBuf::from);
    let here = env::current_dir().unwrap_or_default();
    let root = workspace.as_deref().unwrap_or(&here);
    let lines: String = findings
        .iter()
        .map(|it| annotation(it, &here, root))
        .collect();
    output::print(&lines)?;
    if let Some(path) = env::var_os("GITHUB_STEP_SUMMARY").filter(|it| !it.is_empty()) {
        append(
            Path::new(&path),
            &summary(title, &output::secrets::hide(text)),
        )?;
    }
    Ok(())
}

fn append(path: &Path, text: &str) -> io::Result<()> {
    let mut file = File::options().append(true).create(true).open(path)?;
    file.write_all(output::secrets::hide(text).as_bytes())
}

fn annotation(finding: &Annotation, here: &Path, root: &Path) -> String {
    let word = match finding.level {
        Level::Error => "error",
        Level::Warning => "warning",
    };
    let place = finding.place.as_ref().map(|(file, line, column)| {
        let whole = here.join(file);
        let file = whole.strip_prefix(root).unwrap_or(&whole);
        let file = property(&file.to_string_lossy());
        format!("file={file},line={line},col={column},")
    });
    let place = place.unwrap_or_default();
    let title = property(&finding.title);
    format!(
        "::{word} {place}title={title}::{}\n",
        data(&finding.message)
    )
}

/// Escapes the text after the last `::` of a command, which ends at a line break.
fn data(text: &str) -> String {
    let text = text.replace('%', "%25");
    text.replace('\r', "%0D").replace('\n', "%0A")
}

/// Escapes the value of a property, which also ends at a comma or a colon.
fn property(text: &str) -> String {
    data(text).replace(':', "%3A").replace(',', "%2C")
}

/// Returns Markdown with a heading, and the text as a code block.
fn summary(title: &str, text: &str) -> String {
    let plain = |c: char| {
        if c.is_ascii_punctuation() {
            format!("\\{c}")
        } else {
            c.into()
        }
    };
    let title: String = title
        .replace(['\n', '\r'], " ")
        .chars()
        .map(plain)
        .collect();
    let mut markdown = format!("### {title}\n\n");
    for line in text.lines().take(SUMMARY_LINES_MAX) {
        // An indent of four spaces makes a code block.
        markdown.push_str("    ");
        markdown.extend(line.chars().take(SUMMARY_COLUMNS_MAX));
        markdown.push('\n');
    }
    let more = text.lines().count().saturating_sub(SUMMARY_LINES_MAX);
    if more > 0 {
        markdown.push_str(&format!("\n{more} more lines are in the log.\n"));
    }
    markdown + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(place: Option<(&str, u32, u32)>, message: &str) -> String {
        let finding = Annotation {
            level: Level::Error,
            place: place.map(|(file, line, column)| (file.into(), line, column)),
            title: "expect: 1, 2".to_owned(),
            message: message.to_owned(),
        };
        annotation(&finding, Path::new("/w/labs"), Path::new("/w"))
    }

    #[test]
    fn an_annotation_names_its_file_from_the_root_of_the_repository() {
        assert_eq!(
            shown(Some(("a.lab.yaml", 7, 3)), "50 %\nof it"),
            "::error file=labs/a.lab.yaml,line=7,col=3,title=expect%3A 1%2C 2::50 %25%0Aof it\n"
        );
        let elsewhere = shown(Some(("/etc/a.yaml", 1, 1)), "");
        assert!(elsewhere.starts_with("::error file=/etc/a.yaml,"));
        assert_eq!(shown(None, "x"), "::error title=expect%3A 1%2C 2::x\n");
    }

    #[test]
    fn users_text_stays_text_in_a_summary_and_has_a_bound() {
        let text = summary("a_b", "<b>\n::error::x");
        assert_eq!(text, "### a\\_b\n\n    <b>\n    ::error::x\n\n");
        let long = summary("x", &"line\n".repeat(SUMMARY_LINES_MAX + 2));
        assert!(long.contains("\n2 more lines are in the log.\n"));
    }
}
