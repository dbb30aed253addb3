//! Formats the report of `looksalive why` as one web page, in the layout of the other commands'
//! reports.

use report_html::{Cell, Page, Text, Tone, list, sublist, table};

use crate::{
    Cause, Certainty, Incident, LoggedOutage, Milestone, Overview, Recovery, Replay, Report,
};

fn cells<const N: usize>(texts: [String; N]) -> Vec<Cell> {
    texts.iter().map(|text| Cell::plain(text)).collect()
}

fn paragraphs<'a>(texts: impl IntoIterator<Item = &'a String>) -> String {
    texts
        .into_iter()
        .map(|text| format!("<p>{}</p>\n", Text(text)))
        .collect()
}

impl Report {
    /// Returns the page. It includes the lab file of each incident that was replayed in the
    /// simulator.
    #[must_use]
    pub fn html(&self) -> String {
        let first = self.incidents.first();
        let (verdict, tone) = match first.map(|it| (it.cause, it.certainty)) {
            None => ("nothing understood".to_owned(), Tone::Doubtful),
            Some((Cause::NoFault, _)) => ("no fault found".to_owned(), Tone::Good),
            Some(_) if self.incidents.len() > 1 => {
                (format!("{} incidents", self.incidents.len()), Tone::Bad)
            }
            Some((_, Certainty::Unknown)) if first.is_some_and(|it| it.has_reason) => {
                ("error found".to_owned(), Tone::Bad)
            }
            Some((_, Certainty::Unknown)) => ("cause unknown".to_owned(), Tone::Doubtful),
            Some((cause, certainty)) => (format!("{cause} ({certainty})"), Tone::Bad),
        };
        let numbered = (1..).zip(&self.incidents);
        let mut body = self
            .overview()
            .map(|it| it.html(&self.recovery))
            .unwrap_or_default();
        body.extend(numbered.map(|(number, incident)| incident.html(number)));
        body += &list("Background: errors that recur", &self.background_lines());
        body += &list("Notes", &self.notes);
        body += "<h2>Files</h2>";
        let files = self.files.iter().map(|file| {
            let node = file.node.clone().unwrap_or_default();
            cells([
                file.name.clone(),
                node,
                file.rows.to_string(),
                file.not_understood.to_string(),
            ])
        });
        body += &table(["File", "Node", "Rows", "Not understood"], files);
        let page = Page {
            title: "What happened to the cluster".to_owned(),
            verdict: (verdict, tone),
            lead: first.map(|incident| incident.summary.clone()),
            facts: vec![("Input", self.reading())],
            body,
        };
        page.to_string()
    }
}

impl Overview {
    fn html(&self, recovery: &Recovery) -> String {
        let mut html = format!("<h2>{}</h2>", self.heading.trim_end_matches([':', '.']));
        html += &paragraphs(self.down.iter().chain(&self.caveat));
        if recovery.steps.is_empty() {
            return html;
        }
        html += "<h2>The way back, the safest step first</h2><ol>";
        for (text, step) in self.steps.iter().zip(&recovery.steps) {
            html += &format!("<li><p>{}</p>", Text(text));
            html.extend(
                step.risk
                    .iter()
                    .map(|it| format!("<p><b>Risk:</b> {}</p>", Text(it))),
            );
            if !step.commands.is_empty() {
                html += &format!("<pre>{}</pre>", Text(&step.commands.join("\n")));
            }
            html += "</li>";
        }
        html + "</ol>" + &paragraphs([&recovery.testing])
    }
}

impl Incident {
    fn html(&self, number: usize) -> String {
        let mut html = format!("<h2>Incident {number}: {}</h2>", Text(&self.heading()));
        html += &paragraphs([&self.summary].into_iter().chain(&self.details));
        html.extend(
            self.row
                .iter()
                .map(|it| format!("<pre class=\"quote\">{}</pre>", Text(&it.quotation()))),
        );
        html += &sublist(
            "Down",
            &Vec::from_iter(self.outages.iter().map(LoggedOutage::to_string)),
        );
        html += &sublist("Check next", &self.checks);
        html += "<h3>Timeline</h3>";
        html.extend(self.chart());
        html += &table(
            ["Time", "Node", "What", "Original", "Row"],
            self.timeline.iter().map(|it| {
                let [time, node, text, place] = it.cells();
                cells([time, node, text, it.original.clone(), place])
            }),
        );
        html.extend(
            (self.rows_omitted > 0).then(|| format!("<p>And {} more rows.</p>", self.rows_omitted)),
        );
        html.extend(self.distinct_replays().iter().map(Replay::html));
        html + &sublist("Assumed", &self.assumptions)
    }
}

impl Replay {
    fn html(&self) -> String {
        let mut html = format!("<h3>{}</h3>", Text(&self.heading()));
        let milestones = self.milestones.iter().map(Milestone::cells).map(cells);
        html += &table(["Milestone", "Logs", "Simulator"], milestones);
        html += &paragraphs(&self.differences);
        for remedy in &self.remedies {
            html += &format!(
                "<p><b>Remedy, tested in the simulator:</b> {}</p>",
                Text(&remedy.text)
            );
            html.extend(
                (!remedy.powershell.is_empty())
                    .then(|| format!("<pre>{}</pre>", Text(&remedy.powershell))),
            );
        }
        html + &report_html::lab_file(&self.lab)
    }
}
