//! Formats the report of `looksalive why` for a terminal: first the answers, then their evidence.

use std::fmt::{self, Display, Formatter};

use crate::{Incident, LoggedOutage, Milestone, Overview, Recovery, Replay, Report, Row};

/// The width in columns, unless the format has one, as in `{report:80}`.
const WIDTH: usize = 100;
const WIDTH_MIN: usize = 40;
/// The maximum number of outages in an answer, and of lines in any other list; JSON has all.
const OUTAGES_MAX: usize = 4;
const LINES_MAX: usize = 12;

struct Terminal<'f, 'w>(&'f mut Formatter<'w>);

/// Replaces the control characters in text from a log, which a terminal would obey.
fn plain(text: &str) -> String {
    text.replace(char::is_control, "?")
}

/// Returns the summary without a long quotation of the row that is printed below it.
fn short_summary(incident: &Incident) -> String {
    let quoted = incident
        .summary
        .split_once('"')
        .and_then(|(_, rest)| rest.rsplit_once('"'));
    let is_repeated = |text: &&str| {
        text.len() > 2 * WIDTH
            && incident
                .row
                .as_ref()
                .is_some_and(|it| it.original.contains(text))
    };
    match quoted.map(|(text, _)| text).filter(is_repeated) {
        Some(text) => incident
            .summary
            .replace(&format!("\"{text}\""), "the row below"),
        None => incident.summary.clone(),
    }
}

impl Terminal<'_, '_> {
    /// Writes a text that is wrapped beside its label.
    fn line(&mut self, label: &str, text: &str) -> fmt::Result {
        let width = self.0.width().unwrap_or(WIDTH).max(WIDTH_MIN);
        let indent = " ".repeat(label.chars().count().min(width / 2));
        let options = textwrap::Options::new(width)
            .subsequent_indent(&indent)
            .word_separator(textwrap::WordSeparator::AsciiSpace)
            .word_splitter(textwrap::WordSplitter::NoHyphenation);
        writeln!(
            self.0,
            "{}",
            textwrap::fill(&plain(&format!("{label}{text}")), options)
        )
    }

    /// Writes up to `limit` texts, the first beside the label.
    fn list(&mut self, label: &str, texts: &[String], limit: usize) -> fmt::Result {
        let more = (texts.len() > limit)
            .then(|| format!("and {} more: --format json", texts.len() - limit));
        for (index, text) in texts.iter().take(limit).chain(&more).enumerate() {
            self.line(
                &format!("  {:<8}", if index == 0 { label } else { "" }),
                text,
            )?;
        }
        Ok(())
    }

    /// Writes commands as they are: a wrapped one could not be pasted.
    fn commands<'c>(
        &mut self,
        indent: usize,
        mut lines: impl Iterator<Item = &'c str>,
    ) -> fmt::Result {
        lines.try_for_each(|it| writeln!(self.0, "{:indent$}{}", "", plain(it)))
    }

    fn overview(&mut self, overview: &Overview, recovery: &Recovery) -> fmt::Result {
        self.line("", overview.heading)?;
        let sentences = overview.down.iter().map(String::as_str);
        sentences
            .chain(overview.caveat.as_deref())
            .try_for_each(|it| self.line("  ", it))?;
        if !recovery.steps.is_empty() {
            writeln!(self.0, "\nThe way back, the safest step first:")?;
        }
        for (number, (text, step)) in (1..).zip(overview.steps.iter().zip(&recovery.steps)) {
            self.line(&format!("{number:>3}. "), text)?;
            step.risk
                .iter()
                .try_for_each(|it| self.line("     Risk: ", it))?;
            self.commands(7, step.commands.iter().map(String::as_str))?;
        }
        if !recovery.steps.is_empty() {
            self.line("  ", &recovery.testing)?;
        }
        writeln!(self.0)
    }

    fn answer(&mut self, incident: &Incident) -> fmt::Result {
        self.list(
            "Down",
            &Vec::from_iter(incident.outages.iter().map(LoggedOutage::to_string)),
            OUTAGES_MAX,
        )?;
        self.list("Why", &[short_summary(incident)], 1)?;
        self.list(
            "Row",
            &Vec::from_iter(incident.row.iter().map(Row::quotation)),
            1,
        )?;
        self.list("Next", &incident.checks, LINES_MAX)?;
        self.list("More", &incident.details, LINES_MAX)
    }

    fn evidence(&mut self, incident: &Incident) -> fmt::Result {
        let nodes = incident.timeline.iter().flat_map(|it| &it.node);
        let width = nodes.map(|it| it.chars().count()).max().unwrap_or(0);
        for [time, node, text, place] in incident.timeline.iter().map(Row::cells) {
            let place = place.rsplit(['/', '\\']).next().unwrap_or_default();
            self.line(
                &format!("  {time} {node:width$} "),
                &format!("{text} ({place})"),
            )?;
        }
        if incident.rows_omitted > 0 {
            writeln!(self.0, "  and {} more rows", incident.rows_omitted)?;
        }
        incident
            .distinct_replays()
            .iter()
            .try_for_each(|it| self.replay(it))?;
        self.list("Assumed", &incident.assumptions, LINES_MAX)
    }

    fn replay(&mut self, replay: &Replay) -> fmt::Result {
        writeln!(self.0)?;
        self.line("  ", &replay.heading())?;
        let head = ["", "logs", "simulator"].map(str::to_owned);
        for [what, real, simulated] in [head]
            .into_iter()
            .chain(replay.milestones.iter().map(Milestone::cells))
        {
            self.line(&format!("    {real:>8} {simulated:>10}  "), &what)?;
        }
        replay
            .differences
            .iter()
            .try_for_each(|it| self.line("    Difference: ", it))?;
        for remedy in &replay.remedies {
            self.line("    Remedy: ", &remedy.text)?;
            self.commands(6, remedy.powershell.lines())?;
        }
        Ok(())
    }
}

impl Display for Report {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let mut out = Terminal(f);
        if let Some(overview) = self.overview() {
            out.overview(&overview, &self.recovery)?;
        }
        for (number, incident) in (1..).zip(&self.incidents) {
            let zone = if self.is_utc && incident.start.is_some() {
                " (UTC)"
            } else {
                ""
            };
            out.line(
                &format!("Incident {number}: "),
                &(incident.heading() + zone),
            )?;
            out.answer(incident)?;
            writeln!(out.0)?;
        }
        if !self.background.is_empty() {
            writeln!(out.0, "Background: errors that recur")?;
            out.list("", &self.background_lines(), LINES_MAX)?;
            writeln!(out.0)?;
        }
        let has_evidence = |it: &Incident| it.timeline.len() > 1 || !it.setting.faults.is_empty();
        for (number, incident) in (1..)
            .zip(&self.incidents)
            .filter(|(_, incident)| has_evidence(incident))
        {
            writeln!(out.0, "Timeline of incident {number}")?;
            out.evidence(incident)?;
            writeln!(out.0)?;
        }
        out.line("", &self.reading())?;
        self.notes.iter().try_for_each(|it| out.line("Note: ", it))
    }
}
