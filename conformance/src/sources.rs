//! The documents behind each section of the reference (the suite's list of documented facts), read
//! from the table in docs/sources.md, and the documents behind each case.

mod pages;

use std::collections::BTreeSet;
use std::sync::LazyLock;

use serde::Serialize;

const SOURCES: &str = include_str!("../../docs/sources.md");
/// The base URL of the Failover Cluster API reference.
const API: &str = "https://learn.microsoft.com/en-us/previous-versions/windows/desktop/mscs/";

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
    all.min_by_key(|(_, is_about_topic)| !is_about_topic)
}

/// Returns the address of the document that docs/sources.md links under this title.
#[must_use]
pub fn address(title: &str) -> Option<String> {
    let definition = format!("[{title}]: ");
    let address = SOURCES.lines().find_map(|it| it.strip_prefix(&definition));
    address.map(str::to_owned)
}

/// A document that states what a case asserts.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Document {
    /// Its name in docs/sources.md.
    pub title: &'static str,
    /// Its URL, if one is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
}

impl Document {
    /// Returns the documents of Microsoft that state what a case asserts. A case without any rests
    /// on its sections of the reference as a whole.
    #[must_use]
    pub fn of_windows(case: &str) -> Vec<Self> {
        let of_property = property_page(case).map(Self::named);
        let listed = Self::listed(pages::WINDOWS, case);
        of_property.into_iter().chain(listed).collect()
    }

    /// Returns the documents of Pacemaker and corosync that state what a case asserts.
    #[must_use]
    pub fn of_pacemaker(case: &str) -> Vec<Self> {
        Self::listed(pages::PACEMAKER, case).collect()
    }

    fn listed(table: &[(&'static str, &[&str])], case: &str) -> impl Iterator<Item = Self> {
        let pages = table.iter();
        let pages = pages.filter(move |(_, ids)| ids.iter().any(|id| case.starts_with(id)));
        pages.map(|(title, _)| Self::named(title))
    }

    fn named(title: &'static str) -> Self {
        let in_api = API_PAGES.contains(title).then(|| format!("{API}{title}"));
        let address = in_api.or_else(|| address(title));
        Self { title, address }
    }
}

/// The pages of the API reference that the sections cite.
static API_PAGES: LazyLock<BTreeSet<&str>> = LazyLock::new(|| {
    let is_section = |line: &&str| line.split('|').nth(1).is_some_and(is_number);
    let sections = SOURCES.lines().filter(is_section);
    sections
        .flat_map(|it| it.split('`').skip(1).step_by(2))
        .collect()
});

fn is_number(cell: &str) -> bool {
    cell.trim().parse::<f32>().is_ok()
}

/// Returns the page of the property that a case such as `properties/group-failover-period` tests.
fn property_page(case: &str) -> Option<&'static str> {
    let (owner, name) = case.strip_prefix("properties/")?.split_once('-')?;
    let owner = owner.replace("type", "resource-type");
    let name = name.replace('-', "");
    let pages = [format!("{owner}s-{name}"), format!("{owner}-{name}")];
    pages
        .iter()
        .find_map(|it| API_PAGES.get(it.as_str()).copied())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_listed_page_is_known_and_has_cases() {
        let cases = crate::all_cases();
        for (title, ids) in pages::WINDOWS.iter().chain(pages::PACEMAKER) {
            let is_linked = Document::named(title).address.is_some();
            assert_ne!(
                is_linked,
                ["MS-CMRP", "KB 947712"].contains(title),
                "{title}"
            );
            for id in *ids {
                assert!(cases.iter().any(|it| it.id.starts_with(id)), "{id}");
            }
        }
    }

    #[test]
    fn a_case_cites_the_page_of_its_own_property() {
        for (case, page) in [
            (
                "is-alive/a-script-is-called-at-the-interval-of-its-type",
                "resource-types-isalivepollinterval",
            ),
            (
                "failover-timing/the-witness-is-taken-over-in-time",
                "cluster-quorumarbitrationtimemax",
            ),
            ("properties/group-failover-period", "groups-failoverperiod"),
        ] {
            let found = Document::of_windows(case).into_iter().map(|it| it.address);
            assert_eq!(Vec::from_iter(found), [Some(format!("{API}{page}"))]);
        }
    }
}
