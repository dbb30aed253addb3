//! An audit as one web page: its findings, and a matrix of failures by roles.

use std::fmt::Write;

use quick_xml::escape::escape;

use crate::report::{Played, Report};
use crate::text::{OTHER_FINDINGS, Section};

/// Most cells of a matrix. Beyond that only the roles that stay down after some failure have a
/// column, and as many of those as fit.
const CELLS_MAX: usize = 200_000;

const STYLE: &str = "\
body{font:15px/1.45 system-ui,sans-serif;margin:2em;color:#1b1b1b;background:#fff}\
pre{background:#f3f3f3;padding:.5em;overflow:auto}section{overflow:auto}\
table{border-collapse:collapse}th,td{border:1px solid #bbb;padding:.2em .5em;white-space:nowrap}\
tbody th{text-align:left;font-weight:400;position:sticky;left:0;background:#fff}\
td{text-align:right}td a{color:inherit;display:block}\
.down{background:#a4161a;color:#fff}.outage{background:#ffe8a3}.up{background:#e3f4e1}";

impl Report {
    /// The page. `link` gives the address of the replay of an entry of [`Self::failures`].
    #[must_use]
    pub fn html(&self, link: &dyn Fn(usize) -> Option<String>) -> String {
        let title = format!("Audit of {}", escape(&self.cluster));
        let mut page = format!(
            "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\">\
             <meta name=\"viewport\" content=\"width=device-width\">\
             <title>{title}</title><style>{STYLE}</style><main><h1>{title}</h1><p><b>{}</b></p>\n",
            escape(self.summary())
        );
        page.extend(self.doubts().iter().map(list));
        page += &self.findings_html(link);
        page.extend(
            self.closing_lines()
                .iter()
                .map(|it| format!("<p>{}</p>\n", escape(it))),
        );
        page += &self.matrix(link);
        page.extend(self.details().iter().map(list));
        page + "</main></html>\n"
    }

    fn findings_html(&self, link: &dyn Fn(usize) -> Option<String>) -> String {
        let mut html = String::new();
        let decisive = self.findings.partition_point(|it| it.fails);
        for (at, finding) in self.findings.iter().enumerate() {
            html.extend((at == decisive).then(|| format!("<h2>{OTHER_FINDINGS}</h2>")));
            let when = anchor(link(finding.failures[0]), &self.when(finding));
            let headline = escape(self.headline(finding));
            let _ = match finding.fails {
                true => write!(html, "<h2>{}. {headline}</h2><p>When {when}.</p>", at + 1),
                false => write!(html, "<h3>{headline}</h3><p>When {when}.</p>"),
            };
            html.extend(finding.fix.iter().map(|it| {
                format!(
                    "<p>Fix, verified by simulation:</p><pre>{}</pre>\n",
                    escape(&it.powershell)
                )
            }));
        }
        html
    }

    fn matrix(&self, link: &dyn Fn(usize) -> Option<String>) -> String {
        let (room, mut roles) = (
            CELLS_MAX / self.failures.len().max(1),
            self.roles.iter().collect::<Vec<_>>(),
        );
        roles.sort_by_key(|role| {
            self.roles.len() > room && self.findings.iter().all(|it| !it.roles.contains(*role))
        });
        roles.truncate(room);
        let heads: String = roles
            .iter()
            .map(|it| format!("<th scope=\"col\">{}</th>", escape(*it)))
            .collect();
        let row = |(at, played): (usize, &Played)| {
            let address = link(at);
            let cluster = if played.stops_cluster {
                ("down", "stops".to_owned())
            } else {
                ("up", "runs".to_owned())
            };
            let cells = [cluster]
                .into_iter()
                .chain(roles.iter().map(|it| cell(played, it)));
            let cells: String = cells
                .map(|(class, text)| {
                    format!(
                        "<td class=\"{class}\">{}</td>",
                        anchor(address.clone(), &text)
                    )
                })
                .collect();
            format!(
                "<tr><th scope=\"row\">{}</th>{cells}</tr>\n",
                escape(&played.failure)
            )
        };
        format!(
            "<h2>Failures by roles</h2><p>{} of {} roles. A cell opens its replay.</p>\
             <section tabindex=\"0\" aria-label=\"Matrix\"><table>\
             <thead><tr><th scope=\"col\">Failure</th><th scope=\"col\">Cluster</th>{heads}</tr>\
             </thead><tbody>\n{}</tbody></table></section>\n",
            roles.len(),
            self.roles.len(),
            self.failures
                .iter()
                .enumerate()
                .map(row)
                .collect::<String>()
        )
    }
}

/// The class and the text of a cell.
fn cell(played: &Played, role: &String) -> (&'static str, String) {
    match played.outages.get(role) {
        Some(outage) if outage.stays_down => ("down", "down".to_owned()),
        _ if played.undrained.contains(role) => ("outage", "not moved".to_owned()),
        Some(outage) => ("outage", format!("{:.0} s", outage.seconds.ceil())),
        None => ("up", "up".to_owned()),
    }
}

fn anchor(address: Option<String>, text: &str) -> String {
    address.map_or_else(
        || escape(text).into_owned(),
        |it| format!("<a href=\"{}\">{}</a>", escape(it), escape(text)),
    )
}

fn list((heading, lines): &Section) -> String {
    let items: String = lines
        .iter()
        .map(|it| format!("<li>{}</li>", escape(it)))
        .collect();
    match lines.as_slice() {
        [] => items,
        _ => format!("<h2>{heading}</h2><ul>{items}</ul>\n"),
    }
}
