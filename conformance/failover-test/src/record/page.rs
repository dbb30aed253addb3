//! A record as one HTML page to print and sign.

use lab_report::report::Verdict;
use report_html::{Cell, Page, Text, Tone};

use super::{Record, RecordedStep};

fn tone(verdict: Verdict) -> Tone {
    match verdict {
        Verdict::Passed => Tone::Good,
        Verdict::Failed => Tone::Bad,
        Verdict::Inconclusive => Tone::Doubtful,
        Verdict::NotApplicable => Tone::Muted,
    }
}

impl Record {
    /// Returns the page.
    #[must_use]
    pub fn html(&self) -> String {
        let row = |(role, online): (&String, &Vec<String>)| {
            let cell = |node: &String| match online.contains(node) {
                _ if self.has_failed_on(role, node) => Cell::toned("failed", Tone::Bad),
                true => Cell::toned("online", Tone::Good),
                false => Cell::toned("not tested", Tone::Muted),
            };
            [Cell::plain(role)]
                .into_iter()
                .chain(self.nodes.iter().map(cell))
                .collect()
        };
        let mut body =
            report_html::list("Broken before the test", &self.broken) + "<h2>Roles and nodes</h2>";
        body += &report_html::table(
            ["role"]
                .into_iter()
                .chain(self.nodes.iter().map(String::as_str)),
            self.online_on.iter().map(row),
        );
        body += &format!(
            "<h2>Steps</h2><dl>{}</dl>",
            self.steps.iter().map(step).collect::<String>()
        );
        body.extend(
            self.sections()
                .map(|(title, lines)| report_html::list(title, &lines)),
        );
        let facts = &self.circumstances;
        body += &report_html::list("Before the test", &facts.before);
        body += &report_html::list("After the test", &facts.after);
        body += &format!(
            "<details><summary>The plan</summary><pre>{}</pre></details>",
            Text(&facts.plan)
        );
        let line = |who| [who, "", "", ""].map(Cell::plain).into();
        body += &("<h2>Signatures</h2>".to_owned()
            + &report_html::table(
                ["", "name", "date", "signature"],
                ["Tested by", "Accepted by"].map(line),
            ));
        let data = serde_json::json!({
            "failover_record": self.failover_record,
            "steps": self.steps,
        });
        let mut page = Page {
            title: format!("Failover test of {}", self.cluster),
            verdict: (self.verdict.label().to_owned(), tone(self.verdict)),
            lead: Some(format!("{}. The test: {}", self.last_line, self.headline())),
            facts: [("Plan", self.lab.clone()), ("Nodes", self.nodes.join(", "))]
                .into_iter()
                .chain(facts.facts())
                .collect(),
            body,
        };
        page.carry(&data.to_string());
        page.to_string()
    }

    fn has_failed_on(&self, role: &str, node: &str) -> bool {
        self.failed_on
            .iter()
            .any(|(failed, on)| failed == role && on == node)
    }
}

fn step(it: &RecordedStep) -> String {
    let step = &it.step;
    let lines = it
        .lines()
        .into_iter()
        .map(|it| format!("<dd>{}", Text(&it)));
    format!(
        "<dt><span class={}>{}</span> {} <small>{}, {}</small>{}",
        tone(step.verdict),
        step.verdict.label(),
        Text(&it.sentence),
        Text(&step.place()),
        it.time,
        lines.collect::<String>()
    )
}
