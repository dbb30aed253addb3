//! An audit as one web page for a manager: the cluster, what it survives, the findings with their
//! replays, and a matrix of failures by roles.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use base::counted;
use report_html::{Cell, Page, Text, Tone};

use crate::finding::Finding;
use crate::report::{PlayedFailure, PredictedOutage, Report, Verdict};
use crate::text::{Line, Section, first_and_rest};

/// The maximum number of replays (timelines of simulated failures) in a page. Failures with
/// findings have priority, then single failures.
const REPLAYS_MAX: usize = 200;
/// The maximum number of rows in the table of a finding or a replay.
const ROWS_MAX: usize = 40;
/// The maximum number of cells in the matrix. Beyond that, roles with findings get columns first.
const CELLS_MAX: usize = 200_000;

impl Report {
    /// Returns the page, which needs no other file.
    #[must_use]
    pub fn html(&self) -> String {
        let replayed = self.replayed();
        let link = |at: usize| {
            let like = self.failures[at].like;
            replayed
                .contains(&like)
                .then(|| format!("#replay-{}", like + 1))
        };
        let mut body = self.picture.to_string();
        body.extend(self.doubts().iter().map(list));
        body += &self.survival();
        let decisive = self.findings.partition_point(|it| it.fails);
        for (at, finding) in self.findings.iter().enumerate() {
            body.extend((at == 0).then_some("<h2>Findings</h2>"));
            body.extend((at > 0 && at == decisive).then_some("<h2>Further findings</h2>"));
            let _ = write!(
                body,
                "<h3>{}. {}</h3>",
                at + 1,
                Text(&self.headline(finding))
            );
            body += &match finding.failures.first() {
                Some(first) => self.failure_html(finding, link(*first)),
                None => shown_html(finding),
            };
        }
        let closing = self.closing_lines();
        body.extend(closing.iter().map(|it| format!("<p>{}</p>\n", Text(it))));
        body.extend((!self.failures.is_empty()).then(|| self.matrix(&link)));
        body += &list(&self.overlaps());
        body.extend(self.remarks().iter().map(list));
        body.extend(replayed.first().map(|_| "<h2>Replays</h2>"));
        body.extend(replayed.iter().map(|at| replay(*at, &self.failures[*at])));
        let (verdict, tone) = match self.verdict {
            Verdict::Passed if self.findings.is_empty() && self.accepted_count() == 0 => {
                ("passed", Tone::Good)
            }
            Verdict::Passed => ("survives some failures, not all", Tone::Doubtful),
            Verdict::Failed => ("failed", Tone::Bad),
            Verdict::Inconclusive => ("inconclusive", Tone::Doubtful),
        };
        let page = Page {
            title: format!("Audit of {}", self.cluster),
            verdict: (verdict.to_owned(), tone),
            lead: Some(format!("{}.", capitalized(&self.reason()))),
            facts: vec![
                (
                    "Cluster",
                    format!("{}, Windows Server {}", self.cluster, self.generation),
                ),
                ("Witness", self.picture.witness.clone()),
                ("Roles", self.roles.len().to_string()),
                ("Failures tested", self.failures.len().to_string()),
            ],
            body,
        };
        page.to_string()
    }

    /// Returns the indices of the failures whose replays the page has.
    fn replayed(&self) -> Vec<usize> {
        let mut played =
            Vec::from_iter((0..self.failures.len()).filter(|at| self.failures[*at].played));
        let firsts = self.findings.iter().filter_map(|it| it.failures.first());
        let of_findings = BTreeSet::from_iter(firsts.map(|at| self.failures[*at].like));
        played.sort_by_key(|at| !of_findings.contains(at));
        played.truncate(REPLAYS_MAX);
        played.sort_unstable();
        played
    }

    /// Returns a table of the kinds of failures, with whether they are survived.
    fn survival(&self) -> String {
        let mut kinds = BTreeMap::<_, Vec<&PlayedFailure>>::new();
        self.failures
            .iter()
            .for_each(|it| kinds.entry(it.kind).or_default().push(it));
        let row = |(kind, all): (&crate::FailureKind, &Vec<&PlayedFailure>)| {
            let survived = || all.iter().filter(|it| !it.does_harm());
            let answer = match survived().count() {
                count if count == all.len() => Cell::toned("yes", Tone::Good),
                0 => Cell::toned("no", Tone::Bad),
                count => Cell::toned(&format!("in {count} of {} cases", all.len()), Tone::Bad),
            };
            let outages = survived().flat_map(|it| it.outages.values());
            let outage = match all.iter().any(|it| it.does_harm()) {
                true => "until somebody acts".to_owned(),
                false => PredictedOutage::longest(outages).unwrap_or_else(|| "none".to_owned()),
            };
            let worst = survived().max_by(|one, other| one.longest().total_cmp(&other.longest()));
            let waited = worst.and_then(|it| it.waited.as_ref());
            let waited = waited.filter(|_| survived().count() == all.len());
            let outage = waited.map_or(outage.clone(), |it| format!("{outage}. {it}"));
            vec![
                Cell::plain(&capitalized(kind.phrase())),
                answer,
                Cell::plain(&outage),
            ]
        };
        let table = report_html::table(
            ["Failure", "Survived", "Longest outage"],
            kinds.iter().map(row),
        );
        kinds
            .first_key_value()
            .map(|_| format!("<h2>What the cluster survives</h2>{table}"))
            .unwrap_or_default()
    }

    fn failure_html(&self, finding: &Finding, link: Option<String>) -> String {
        let mut html = format!("<p>When {}.</p>", anchor(link, &self.when(finding)));
        let row = |role: &String| {
            let mut failures = finding.failures.iter().map(|at| &self.failures[*at]);
            let outage =
                match failures.any(|it| it.outages.get(role).is_some_and(|it| it.stays_down)) {
                    true => Cell::toned("down until somebody acts", Tone::Bad),
                    false => Cell::toned("stays on the drained node", Tone::Doubtful),
                };
            vec![Cell::plain(role), outage]
        };
        let rest = |more| vec![Cell::plain(&format!("and {}", counted(more, "more role")))];
        let rows = first_and_rest(finding.roles.iter().map(row), ROWS_MAX, rest);
        html.extend(
            finding
                .roles
                .first()
                .map(|_| report_html::table(["Role", "Outage"], rows)),
        );
        if let Some(fix) = &finding.fix {
            let _ = write!(
                html,
                "<p>Fix, verified by simulation:</p><pre>{}</pre>",
                Text(&fix.powershell)
            );
        }
        html.extend(
            finding
                .change
                .iter()
                .map(|it| format!("<p>{}</p>", Text(it))),
        );
        html + &report_html::lab_file(&finding.lab)
    }

    fn matrix(&self, link: &dyn Fn(usize) -> Option<String>) -> String {
        let room = CELLS_MAX / self.failures.len().max(1);
        let mut roles = self.roles.iter().collect::<Vec<_>>();
        roles.sort_by_key(|role| {
            self.roles.len() > room && self.findings.iter().all(|it| !it.roles.contains(*role))
        });
        roles.truncate(room);
        let heads: String = roles
            .iter()
            .map(|it| format!("<th scope=\"col\">{}</th>", Text(it)))
            .collect();
        let row = |(at, played): (usize, &PlayedFailure)| {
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
            "<h2>Failures by roles</h2><p>{} of {} roles. A cell leads to its replay, or to that \
             of a node that is alike.</p>\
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

/// Returns the places and the fix of a finding that needs no failure.
fn shown_html(finding: &Finding) -> String {
    let roles = Vec::from_iter(finding.roles.iter().cloned());
    let rows = [("Where", &finding.objects), ("Roles", &roles)].into_iter();
    let rows = rows.filter(|(_, names)| !names.is_empty());
    let rows = rows.map(|(label, names)| format!("<p>{label}: {}.</p>", Text(&names.join(", "))));
    let fix = finding.fix.iter();
    let fix = fix.map(|it| {
        format!(
            "<p>Fix, not simulated:</p><pre>{}</pre>",
            Text(&it.powershell)
        )
    });
    rows.chain(fix).collect()
}

fn list((heading, lines): &Section) -> String {
    let text = |line: &Line| match &line.source {
        Some(source) => format!("{} ({source})", line.text),
        None => line.text.clone(),
    };
    report_html::list(heading, &Vec::from_iter(lines.iter().map(text)))
}

/// Returns the timeline of the failure with the index `at` in the report, as HTML.
fn replay(at: usize, played: &PlayedFailure) -> String {
    let title = capitalized(&played.failure);
    let first = (0, title.clone());
    let rows = [&first]
        .into_iter()
        .chain(played.timeline.iter().take(ROWS_MAX));
    let last = match played.timeline.len().saturating_sub(ROWS_MAX) + played.events_omitted {
        0 if played.does_harm() => "Nothing more changes until somebody acts".to_owned(),
        0 => "All roles run".to_owned(),
        more => format!("And {}", counted(more, "more change")),
    };
    let rows =
        rows.map(|(second, what)| vec![Cell::plain(&format!("{second} s")), Cell::plain(what)]);
    let table = report_html::table(
        ["Time", "Event"],
        rows.chain([vec![Cell::plain(""), Cell::plain(&last)]]),
    );
    format!("<h3 id=replay-{}>{}</h3>{table}", at + 1, Text(&title))
}

fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    letters
        .next()
        .into_iter()
        .flat_map(char::to_uppercase)
        .chain(letters)
        .collect()
}

/// Returns the CSS class and the text of a cell of the matrix.
fn cell(played: &PlayedFailure, role: &String) -> (&'static str, String) {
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
