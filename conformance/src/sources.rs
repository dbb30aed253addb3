//! The documents behind each section of the reference (the suite's list of documented facts), read
//! from the table in docs/sources.md.

const SOURCES: &str = include_str!("../../docs/sources.md");
/// The base URL of the Failover Cluster API reference.
pub(crate) const API: &str =
    "https://learn.microsoft.com/en-us/previous-versions/windows/desktop/mscs/";

/// Returns the URL of a section's document about `topic` (an event or a property), or else of the
/// section's first document. The flag says whether the document is about the topic. Returns `None`
/// for a section without links.
#[must_use]
pub fn document(section: &str, topic: &str) -> Option<(String, bool)> {
    let start = format!("| {section} |");
    let row = SOURCES.lines().find(|it| it.starts_with(&start))?;
    let titles = row.split('[').skip(1).filter_map(|it| it.split(']').next());
    let titled = titles.filter_map(|title| Some((title, address(title)?)));
    let pages = row.split('`').skip(1).step_by(2);
    let all = titled.chain(pages.map(|page| (page, format!("{API}{page}"))));
    let topic = topic.to_lowercase();
    let all = all.map(|(title, address)| (address, title.to_lowercase().ends_with(&topic)));
    all.min_by_key(|it| !it.1)
}

/// Returns the address of the document that docs/sources.md links under this title.
#[must_use]
pub fn address(title: &str) -> Option<String> {
    let definition = format!("[{title}]: ");
    let address = SOURCES.lines().find_map(|it| it.strip_prefix(&definition));
    address.map(str::to_owned)
}
