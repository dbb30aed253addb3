//! The page itself: one file with everything inside.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;

use crate::course::{self, Question};
use crate::recording::{Card, Recording};

const PAGE: &str = include_str!("../web/page.html");
/// The style sheet, which also has the colours of SVG files.
pub const STYLE: &str = concat!(
    include_str!("../web/base.css"),
    include_str!("../web/map.css"),
    include_str!("../web/panels.css"),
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
    "actions", "audit", "axis", "backend", "builder", "cables", "cards", "cuts", "dialogs",
    "editing", "editor", "files", "header", "health", "keys", "lanes", "latency", "layout",
    "lesson", "link", "live", "lost", "main", "map", "mechanism", "menu", "notebook", "picture",
    "player", "properties", "question", "recording", "report", "runs", "scrubber", "shapes",
    "sheet", "store", "story", "summary", "tables", "text", "timeline", "ui", "votes", "why",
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

/// Libraries by the names that they are imported with. Their licences go along in every page.
const LIBRARIES: [(&str, &str); 3] = [
    ("preact", vendored!("preact", "preact")),
    ("preact/hooks", vendored!("hooks", "preact")),
    ("htm", vendored!("htm", "htm")),
];

/// What a page has and can do.
#[derive(Debug, Default, Serialize)]
pub struct Contents<'f> {
    /// A run that it shows at once.
    #[serde(rename = "film")]
    pub recording: Option<&'f Recording>,
    /// Labs that can be opened.
    pub labs: Vec<Card>,
    /// The one that is opened first, by name.
    pub open: Option<String>,
    /// Questions are asked before their step is shown.
    pub teach: bool,
    /// The program that serves the page plays what is requested.
    pub api: bool,
    /// It shows a lab that is up, which the program that serves it talks to.
    pub live: bool,
    /// The simulator's module, packed with gzip, to be put into the page.
    #[serde(skip)]
    pub inside: Option<&'f [u8]>,
}

/// What the scripts of a page read.
#[derive(Serialize)]
struct Data<'c> {
    #[serde(flatten)]
    contents: &'c Contents<'c>,
    /// The questions of the lessons, if it has any.
    questions: BTreeMap<String, Vec<Question>>,
    /// The script of `import --commands`, for those who have no program to print it.
    collector: &'static str,
}

/// The source of every module, by the name that it is imported with. A `data:` URL has no folder,
/// so `./name.mjs` becomes `page/name.mjs`.
pub fn modules() -> impl Iterator<Item = (String, String)> {
    let own = MODULES.iter().map(|(name, source)| {
        let source = source.replace("from \"./", "from \"page/");
        (format!("page/{name}.mjs"), source)
    });
    let libraries = LIBRARIES.map(|(name, source)| (name.to_owned(), source.to_owned()));
    own.chain(libraries)
}

/// An import map that holds the modules themselves: a page that is opened as a file cannot load
/// others.
fn import_map() -> String {
    let entry = |(name, source): (String, String)| {
        let code = STANDARD.encode(format!("{source}\n//# sourceURL={name}\n"));
        (name, format!("data:text/javascript;base64,{code}"))
    };
    let imports: BTreeMap<String, String> = modules().map(entry).collect();
    serde_json::json!({ "imports": imports }).to_string()
}

/// Writes a page.
///
/// # Errors
/// A recording that is no JSON; none is.
pub fn page(contents: &Contents<'_>) -> serde_json::Result<String> {
    let questions = match contents.labs.is_empty() {
        true => BTreeMap::new(),
        false => course::questions(),
    };
    // Nothing in it can end the element that it stands in.
    let data = serde_json::to_string(&Data {
        contents,
        questions,
        collector: import::COLLECTOR,
    })?
    .replace('<', "\\u003c");
    // Without a program behind it, the browser itself sees to it that nothing is sent anywhere.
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
    // One after the other from the top, so that no part is looked for in what users wrote.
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
                let wanted = rest.split('.').next().unwrap();
                let is_there = wanted == "types" || MODULES.iter().any(|it| it.0 == wanted);
                assert!(is_there, "{name} imports {wanted}");
            }
        }
    }
}
