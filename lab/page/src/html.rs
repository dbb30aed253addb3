//! Writes the page as one self-contained HTML file.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;

use crate::course::{self, Question};
use crate::recording::{Card, Recording};
use crate::shipped;

const PAGE: &str = include_str!("../web/page.html");
/// The style sheet, which also has the colours of SVG files.
pub const STYLE: &str = concat!(
    include_str!("../web/base.css"),
    include_str!("../web/map.css"),
    include_str!("../web/panels.css"),
    include_str!("../web/lists.css"),
    include_str!("../web/dialogs.css"),
    include_str!("../web/start.css"),
    include_str!("../web/orders.css"),
    include_str!("../web/layout.css"),
);

macro_rules! modules {
    ($($name:literal),* $(,)?) => {
        &[$(($name, include_str!(concat!("../web/", $name, ".mjs")))),*]
    };
}

/// Our ES modules, by the names of their files.
#[rustfmt::skip]
const MODULES: &[(&str, &str)] = modules![
    "actions", "acts", "audit", "axis", "backend", "builder", "cables", "cards", "chips", "clients",
    "commands", "cuts", "details", "dialogs", "dropped", "editing", "editor", "eventlog", "faults",
    "fields", "files", "forms", "grid", "header", "health", "history", "icons", "items", "keeping",
    "keys", "lanes", "latency", "layout", "lesson", "link", "list", "lists", "live", "lost", "main",
    "map", "mechanism", "menu", "notebook", "objects", "operations", "orders", "outcomes", "parts",
    "picture", "places", "player", "policies", "popup", "properties", "queries", "question",
    "quorum", "recording", "report", "requests", "runs", "scrubber", "settings", "shapes", "sheet",
    "stage", "start", "storage", "store", "story", "summary", "svg", "text", "ticket", "timeline",
    "tour", "transport", "tree", "ui", "validation", "votes", "waits", "watched", "why", "wizards",
    "work", "workspace", "zones",
];

macro_rules! vendored {
    ($file:literal, $package:literal) => {
        concat!(
            "/*\n",
            include_str!(concat!("../web/vendor/LICENSE-", $package)),
            "*/\n",
            include_str!(concat!("../web/vendor/", $file, ".mjs")),
        )
    };
}

/// Libraries by the names that they are imported with. Every page includes their licences.
const LIBRARIES: [(&str, &str); 3] = [
    ("preact", vendored!("preact", "preact")),
    ("preact/hooks", vendored!("hooks", "preact")),
    ("htm", vendored!("htm", "htm")),
];

/// The content and capabilities of a page.
#[derive(Debug, Default, Serialize)]
pub struct Contents<'f> {
    /// A run that the page shows when it opens.
    #[serde(rename = "film")]
    pub recording: Option<&'f Recording>,
    /// Labs that can be opened.
    pub labs: Vec<Card>,
    /// The name of the lab that is opened first.
    pub open: Option<String>,
    /// Whether questions are asked before their step is shown.
    pub teach: bool,
    /// Whether the page's server runs simulations for it.
    pub api: bool,
    /// Whether the page shows a running lab, through its server.
    pub live: bool,
    /// Whether the lab that is opened first is a ticket.
    pub ticket: bool,
    /// The simulator's WebAssembly module, compressed with gzip, to embed in the page.
    #[serde(skip)]
    pub inside: Option<&'f [u8]>,
}

/// The JSON data that the page's scripts read.
#[derive(Serialize)]
struct Data<'c> {
    #[serde(flatten)]
    contents: &'c Contents<'c>,
    /// The questions of the lessons; empty if the page offers no labs.
    questions: BTreeMap<String, Vec<Question>>,
    /// The script that `import --commands` prints, for users who only have the page.
    #[cfg(feature = "analysis")]
    collector: &'static str,
    /// What the start screen offers besides `labs`, if there are any.
    offers: Option<Offers>,
    /// The names of Windows' errors, by number.
    errors: BTreeMap<u32, &'static str>,
    /// The meaning of each event, with its usual causes and what to check.
    #[cfg(feature = "analysis")]
    events: BTreeMap<u16, (&'static str, Option<[&'static str; 2]>)>,
}

#[derive(Serialize)]
struct Offers {
    tickets: Vec<Card>,
    demos: Vec<Card>,
    listing: &'static str,
    log: &'static str,
}

impl Offers {
    fn new() -> Self {
        let cards = |files| shipped::labs(files).iter().map(Card::of).collect();
        Self {
            tickets: cards(&shipped::TICKETS),
            demos: cards(&shipped::FILES),
            listing: include_str!("../../../fixtures/samples/listing.txt"),
            log: include_str!("../../../fixtures/samples/cluster-log.txt"),
        }
    }
}

/// Returns the source of every module, by the name that it is imported with. A `data:` URL has no
/// folder, so `./name.mjs` becomes `page/name.mjs`.
pub fn modules() -> impl Iterator<Item = (String, String)> {
    let own = MODULES.iter().map(|(name, source)| {
        let source = source.replace("from \"./", "from \"page/");
        (format!("page/{name}.mjs"), source)
    });
    let libraries = LIBRARIES.map(|(name, source)| (name.to_owned(), source.to_owned()));
    own.chain(libraries)
}

/// Returns the page's own markup, styles and scripts.
pub fn sources() -> impl Iterator<Item = &'static str> {
    let modules = MODULES.iter().map(|(_, source)| *source);
    [PAGE, STYLE].into_iter().chain(modules)
}

/// Returns an import map with the modules inlined, because a page that is opened as a file cannot
/// load other files.
fn import_map() -> String {
    let entry = |(name, source): (String, String)| {
        let code = STANDARD.encode(format!("{source}\n//# sourceURL={name}\n"));
        (name, format!("data:text/javascript;base64,{code}"))
    };
    let imports: BTreeMap<String, String> = modules().map(entry).collect();
    serde_json::json!({ "imports": imports }).to_string()
}

/// Returns the HTML of a page.
///
/// # Errors
/// The contents cannot be serialized as JSON, which should never happen.
pub fn page(contents: &Contents<'_>) -> serde_json::Result<String> {
    let questions = match contents.labs.is_empty() {
        true => BTreeMap::new(),
        false => course::questions(),
    };
    // `<` is escaped so that the data cannot close its script element.
    let data = serde_json::to_string(&Data {
        contents,
        questions,
        #[cfg(feature = "analysis")]
        collector: import::COLLECTOR,
        #[cfg(feature = "analysis")]
        events: (1..=u16::MAX)
            .take_while(|_| contents.live || contents.api || contents.inside.is_some())
            .filter_map(|id| logs::Event::numbered(id).next())
            .map(|it| (it.id, (it.meaning, it.advice().map(Into::into))))
            .collect(),
        offers: (!contents.labs.is_empty()).then(Offers::new),
        errors: (1..10_000)
            .filter_map(|it| Some((it, base::code::name(it)?)))
            .collect(),
    })?
    .replace('<', "\\u003c");
    // For a page without a server, the content security policy forbids all connections.
    let hosts = if contents.api || contents.live {
        "'self'"
    } else {
        "'none'"
    };
    let module = contents.inside.map_or(String::new(), |module| {
        let text = STANDARD.encode(module);
        format!("<script type=\"text/plain\" id=\"module\">{text}</script>")
    });
    let parts = [
        ("/*HOSTS*/", hosts.to_owned()),
        ("/*STYLE*/", STYLE.to_owned()),
        ("<!--MODULE-->", module),
        ("/*DATA*/", data),
        ("/*SCRIPT*/", import_map()),
    ];
    // Fill the placeholders in one pass from the top, so that inserted user text is never searched
    // for a placeholder.
    let mut page = String::new();
    let mut rest = PAGE;
    for (place, part) in parts {
        if let Some((before, after)) = rest.split_once(place) {
            page.push_str(before);
            page.push_str(&part);
            rest = after;
        }
    }
    page.push_str(rest);
    Ok(page)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_users_wrote_stays_text() {
        let title = "</script><script>alert(1)</script> /*SCRIPT*/".to_owned();
        let card = Card {
            name: "x".to_owned(),
            title: Some(title.clone()),
            level: None,
            objectives: Vec::new(),
            text: String::new(),
        };
        let contents = Contents {
            labs: vec![card],
            ..Contents::default()
        };
        let page = page(&contents).unwrap();
        assert!(!page.contains("<script>alert"));
        let data = page.split_once("id=\"data\">").unwrap().1;
        let data = data.split_once("</script>").unwrap().0;
        let data: serde_json::Value = serde_json::from_str(data).unwrap();
        assert_eq!(data["labs"][0]["title"], title);
    }

    #[test]
    fn a_page_has_all_of_its_parts_and_needs_nothing_from_elsewhere() {
        let page = page(&Contents::default()).unwrap();
        for left in ["/*STYLE*/", "<!--MODULE-->", "/*DATA*/", "/*SCRIPT*/"] {
            assert!(!page.contains(left), "{left}");
        }
        assert!(!page.contains(" src=") && !page.contains("http://"));
        assert!(page.contains("connect-src 'none'"));
    }

    #[test]
    fn every_module_that_is_imported_is_in_the_page() {
        for (name, source) in MODULES {
            for rest in source.split("from \"./").skip(1) {
                let file = rest.split('"').next().unwrap();
                // A `.js` file stands for type declarations, which only comments import.
                let Some(wanted) = file.strip_suffix(".mjs") else {
                    let types = format!(
                        "{}/web/{}",
                        env!("CARGO_MANIFEST_DIR"),
                        file.replace(".js", ".d.ts")
                    );
                    assert!(
                        std::path::Path::new(&types).exists(),
                        "{name} imports {file}"
                    );
                    continue;
                };
                let is_there = MODULES.iter().any(|it| it.0 == wanted);
                assert!(is_there, "{name} imports {wanted}");
            }
        }
    }
}
