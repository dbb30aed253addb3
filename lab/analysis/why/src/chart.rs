//! Draws the nodes and roles of an incident over time.

use std::collections::BTreeMap;

use logs::Time;
use report_html::Text;

use crate::finding::span;
use crate::{Incident, Period, Row};

/// The maximum number of roles that are drawn.
const ROLES_MAX: usize = 30;

impl Incident {
    /// Returns a figure with a mark for each row of a node, and a bar for each outage; `None` for
    /// rows without times.
    pub(crate) fn chart(&self) -> Option<String> {
        let rows = self.timeline.iter().filter_map(|it| Some((it.time?, it)));
        let outages = self.outages.iter().take(ROLES_MAX);
        let periods = outages.clone().flat_map(|it| &it.periods);
        let times = rows
            .clone()
            .map(|(time, _)| time)
            .chain(periods.flat_map(|it| [Some(it.from), it.to]).flatten());
        let first = times.clone().min()?;
        let last = times.max()?;
        // The last few percent are for outages without an end.
        let percent = |at: Time| 96.0 * at.since(first) / last.since(first).max(1.0);
        let mark = |at, row: &Row| {
            let class = if row.fact.is_problem() {
                "bad"
            } else {
                "muted"
            };
            format!(
                r#"<circle class="{class}" cx="{:.1}%" cy="10" r="5">{}</circle>"#,
                percent(at),
                title(&row.quotation())
            )
        };
        let mut nodes: BTreeMap<&str, String> = BTreeMap::new();
        for (at, row) in rows {
            *nodes
                .entry(row.node.as_deref().unwrap_or("unnamed node"))
                .or_default() += &mark(at, row);
        }
        let bar = |it: &Period| {
            let x = percent(it.from);
            let width = (it.to.map_or(100.0, percent) - x).max(0.3);
            format!(r#"<rect class="bad" x="{x:.1}%" width="{width:.1}%" y="4" height="12"/>"#)
        };
        let roles = outages.filter(|it| !it.periods.is_empty()).map(|it| {
            let bars: String = it.periods.iter().map(bar).collect();
            (
                it.role.as_str(),
                format!("<g>{}{bars}</g>", title(&it.to_string())),
            )
        });
        let lanes: String = nodes.into_iter().chain(roles).map(lane).collect();
        Some(format!(
            "<figure class=\"lanes\">{lanes}<figcaption class=\"muted\">{} from {first}. Dots are \
             rows, and bars are outages; point at one to read it.</figcaption></figure>",
            span(last.since(first))
        ))
    }
}

fn title(text: &str) -> String {
    format!("<title>{}</title>", Text(text))
}

fn lane((name, shapes): (&str, String)) -> String {
    let line = r#"<line class="tick" x2="100%" y1="10" y2="10"/>"#;
    format!(
        r#"<span>{0}</span><svg role="img" aria-label="{0} over time">{line}{shapes}</svg>"#,
        Text(name)
    )
}
