//! An audit as one web page: its findings, and a matrix of failures by roles.

use std::fmt::Write;

use layout::{Page, Text, Tone};

use crate::report::{Played, Report, Verdict};
use crate::text::{OTHER_FINDINGS, Section};

/// Most cells of a matrix. Beyond that only the roles that stay down after some failure have a
/// column, and as many of those as fit.
const CELLS_MAX: usize = 200_000;

impl Report {
    /// The page. `link` gives the address of the replay of an entry of [`Self::failures`].
    #[must_use]
    pub fn html(&self, link: &dyn Fn(usize) -> Option<String>) -> String {
        let list = |(heading, lines): &Section| layout::list(heading, lines);
        let mut body: String = self.doubts().iter().map(list).collect();
        body += &self.findings_html(link);
        let closing = self.closing_lines();
        body.extend(closing.iter().map(|it| format!("<p>{}</p>\n", Text(it))));
        body += &self.matrix(link);
        body.extend(self.details().iter().map(list));
        let (verdict, tone) = match self.verdict {
            Verdict::Passed => ("passed", Tone::Good),
            Verdict::Failed => ("failed", Tone::Bad),
            Verdict::Inconclusive => ("inconclusive", Tone::Doubtful),
        };
        let page = Page {
            title: format!("Audit of {}", self.cluster),
            verdict: (verdict.to_owned(), tone),
            lead: Some(self.summary()),
            facts: vec![
                (
                    "Cluster",
                    format!("{}, Windows Server {}", self.cluster, self.generation),
                ),
                ("Roles", self.roles.len().to_string()),
                ("Failures tested", self.failures.len().to_string()),
            ],
            body,
        };
        page.to_string()
    }

    fn findings_html(&self, link: &dyn Fn(usize) -> Option<String>) -> String {
        let mut html = String::new();
        let decisive = self.findings.partition_point(|it| it.fails);
        for (at, finding) in self.findings.iter().enumerate() {
            html.extend((at == decisive).then(|| format!("<h2>{OTHER_FINDINGS}</h2>")));
            let when = anchor(link(finding.failures[0]), &self.when(finding));
            let headline = self.headline(finding);
            let headline = Text(&headline);
            let _ = match finding.fails {
                true => write!(html, "<h2>{}. {headline}</h2><p>When {when}.</p>", at + 1),
                false => write!(html, "<h3>{headline}</h3><p>When {when}.</p>"),
            };
            html.extend(finding.fix.iter().map(|it| {
                format!(
                    "<p>Fix, verified by simulation:</p><pre>{}</pre>\n",
                    Text(&it.powershell)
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
            .map(|it| format!("<th scope=\"col\">{}</th>", Text(it)))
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
                Text(&played.failure)
            )
        };
        format!(
            "<h2>Failures by roles</h2><p>{} of {} roles. A cell opens its replay.</p>\
             <section class=\"matrix\" tabindex=\"0\" aria-label=\"Matrix\"><table>\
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
        || Text(text).to_string(),
        |it| format!("<a href=\"{}\">{}</a>", Text(&it), Text(text)),
    )
}
