//! The page itself: one file with everything inside.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;

use crate::film::{Card, Film};

const PAGE: &str = include_str!("../web/page.html");
const STYLE: &str = include_str!("../web/page.css");
const SCRIPTS: &[&str] = &[
    include_str!("../web/dom.js"),
    include_str!("../web/engine.js"),
    include_str!("../web/film.js"),
    include_str!("../web/map.js"),
    include_str!("../web/votes.js"),
    include_str!("../web/lanes.js"),
    include_str!("../web/acts.js"),
    include_str!("../web/log.js"),
    include_str!("../web/report.js"),
    include_str!("../web/question.js"),
    include_str!("../web/lesson.js"),
    include_str!("../web/address.js"),
    include_str!("../web/tools.js"),
    include_str!("../web/live.js"),
    include_str!("../web/main.js"),
];

/// What a page has and can do.
#[derive(Debug, Default, Serialize)]
pub struct Contents<'f> {
    /// A run that it shows at once.
    pub film: Option<&'f Film>,
    /// Labs that can be opened.
    pub labs: Vec<Card>,
    /// The one that is opened first, by name.
    pub open: Option<String>,
    /// Questions are asked before their step is shown.
    pub teach: bool,
    /// The program that serves the page plays what is wished.
    pub api: bool,
    /// It shows a lab that is up, which the program that serves it talks to.
    pub live: bool,
    /// The address of the simulator's module, beside the page.
    pub module: Option<String>,
    /// The simulator's module, packed with gzip, to be put into the page.
    #[serde(skip)]
    pub inside: Option<&'f [u8]>,
}

/// Writes a page.
///
/// # Errors
/// A film that is no JSON; none is.
pub fn page(contents: &Contents<'_>) -> serde_json::Result<String> {
    // Nothing in it can end the element that it stands in.
    let data = serde_json::to_string(contents)?.replace('<', "\\u003c");
    let module = contents.inside.map_or(String::new(), |module| {
        let text = STANDARD.encode(module);
        format!("<script type=\"text/plain\" id=\"module\">{text}</script>")
    });
    let parts = [
        ("/*STYLE*/", STYLE.to_owned()),
        ("<!--MODULE-->", module),
        ("/*DATA*/", data),
        ("/*SCRIPT*/", SCRIPTS.join("\n")),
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
        assert!(!page.contains("src=") && !page.contains("http://"));
    }
}
