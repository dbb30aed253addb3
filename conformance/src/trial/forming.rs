//! Forms the cluster of a case, or adopts an existing one.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

use std::time::Duration;

use base::GroupState;

use super::Trial;
use crate::case::Stop;
use crate::lab::Lab;
use crate::observation::Observation;
use crate::shape::Shape;
use crate::subject::{Of, PlainReply};
use crate::timeline::Timeline;

/// How long a healthy lab may take to form; generous, because nothing is asserted about it.
const FORM_BOUND: Duration = Duration::from_secs(300);

impl Trial<'_> {
    /// Forms the lab, or adopts a real cluster that has what the lab needs, and waits until all
    /// nodes are members and all groups are online.
    ///
    /// # Errors
    /// Not applicable when the cluster lacks something; inconclusive when it does not come up.
    pub fn form(&mut self, lab: &Lab) -> Result<(), Stop> {
        let fitted = self.shape.as_ref().map(|it| lab.fitted(it)).transpose();
        let fitted = fitted.map_err(Stop::NotApplicable)?;
        let lab = fitted.as_ref().unwrap_or(lab);
        let names = self.begin(lab);
        self.subject.adopt(&lab.text(self.generation))?;
        let is_up = |seen: &Observation| {
            seen.all_up(names.iter().map(String::as_str))
                && lab.group_names().all(|group| seen.online(group))
        };
        // On a real cluster, stop waiting when a role has failed: everything else is up already, so
        // the role will not recover.
        let is_real = self.shape.is_some();
        let failed = |seen: &Observation| {
            let mut groups = lab.group_names().filter(|_| is_real);
            groups.find(|group| seen.group_state(group) == GroupState::Failed)
        };
        self.needs(FORM_BOUND, "the healthy lab comes up", |seen| {
            is_up(seen) || failed(seen).is_some()
        })?;
        let seen = self.subject.observe();
        match failed(seen).filter(|_| !self.rehearsing) {
            Some(group) => Err(Stop::Inconclusive(format!(
                "the role {group} of the case has failed on {} instead of coming online",
                seen.owner(group).unwrap_or("its node")
            ))),
            None => Ok(()),
        }
    }

    /// Forms the lab and returns at once, for cases about the forming itself.
    ///
    /// # Errors
    /// When the subject cannot have this lab.
    pub fn start(&mut self, lab: &Lab) -> Result<(), Stop> {
        self.begin(lab);
        Ok(self.subject.form(&lab.text(self.generation))?)
    }

    fn begin(&mut self, lab: &Lab) -> Vec<String> {
        self.view.restart();
        self.timeline = Timeline::default();
        self.nodes = lab.names();
        self.nodes()
    }

    /// Runs the steps on each of these labs; on a real cluster, once, with the first that fits.
    ///
    /// # Errors
    /// The first error of the steps, naming its lab; not applicable when no lab fits.
    pub fn on_each(
        &mut self,
        labs: impl IntoIterator<Item = Lab>,
        mut steps: impl FnMut(&mut Self) -> Result<(), Stop>,
    ) -> Result<(), Stop> {
        let mut labs: Vec<Lab> = labs.into_iter().collect();
        if let Some(shape) = &self.shape {
            // If no lab fits, the first one supplies the reason.
            labs.sort_by_key(|it| it.fitted(shape).is_err());
            labs.truncate(1);
        }
        for lab in &labs {
            let ended = self.form(lab).and_then(|()| steps(self));
            let place = |why| match labs.len() {
                1 => why,
                _ => format!("with {}: {why}", lab.summary()),
            };
            ended.map_err(|stop| match stop {
                Stop::Failed(why) => Stop::Failed(place(why)),
                Stop::Inconclusive(why) => Stop::Inconclusive(place(why)),
                Stop::NotApplicable(_) => stop,
            })?;
        }
        Ok(())
    }

    /// Returns the names of the nodes of the cluster that was formed or adopted.
    #[must_use]
    pub fn nodes(&self) -> Vec<String> {
        self.nodes.clone()
    }

    /// Returns the shape (nodes, witness, networks and settings) of an existing cluster, or `None`
    /// if the case forms its own cluster.
    #[must_use]
    pub fn shape(&self) -> Option<&Shape> {
        self.shape.as_ref()
    }

    /// Reads a numeric property, for computing expected values. Returns `None` if the cluster has
    /// no such property.
    ///
    /// # Errors
    /// When the subject cannot read properties; inconclusive when it answers with no number.
    pub fn setting(&mut self, of: &Of, name: &str) -> Result<Option<u32>, Stop> {
        match self.subject.setting(of, name)? {
            // PowerShell prints nothing for a property that an object lacks.
            PlainReply::Value(text) if text.trim().is_empty() => Ok(None),
            PlainReply::Value(text) => {
                text.trim().parse().map(Some).map_err(|_| {
                    Stop::Inconclusive(format!("{name} is `{text}`, which is no number"))
                })
            }
            PlainReply::Silence => Err(Stop::Inconclusive(format!("{name} could not be read"))),
            PlainReply::Refused(..) | PlainReply::Done => Ok(None),
        }
    }

    /// Reads a property like [`Self::setting`], for a case that cannot do without the value.
    ///
    /// # Errors
    /// Inconclusive when the cluster shows no number for it.
    pub fn number(&mut self, of: &Of, name: &str) -> Result<u32, Stop> {
        let number = self.setting(of, name)?.or(self.rehearsing.then_some(1));
        number.ok_or_else(|| Stop::Inconclusive(format!("the cluster shows no number for {name}")))
    }

    /// Ends a case whose cluster turns out to lack something.
    ///
    /// # Errors
    /// Not applicable unless `has`; the reason is "it needs" and `what`.
    pub fn requires(&self, what: &str, has: bool) -> Result<(), Stop> {
        match has || self.rehearsing {
            true => Ok(()),
            false => Err(Stop::NotApplicable(format!("it needs {what}"))),
        }
    }

    /// Adds a remark to the report that does not affect the verdict, such as a tuned setting.
    pub fn note(&mut self, text: impl Into<String>) {
        let text = text.into();
        if !self.notes.contains(&text) {
            self.notes.push(text);
        }
    }
}
