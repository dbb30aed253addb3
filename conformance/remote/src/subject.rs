//! One case on a real cluster. All times are those of this machine, which no fault reaches.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::thread::sleep;
use std::time::{Duration, Instant};

use conformance::{Health, Observation, Of, Refusal, Shape, Subject, Told};

use crate::cluster::Looks;
use crate::deed::{Deed, Turn};
use crate::factory::{Shared, lock};
use crate::link::Answer;
use crate::script::{FORMS_NONE, Script, UNSCRIPTED};
use crate::sight::Sight;
use crate::survey::{self, Survey};
use crate::{broken, unfit};

/// The least time between two looks.
const REST: Duration = Duration::from_millis(100);
/// How long an order waits for a member that takes it.
const MEMBER_MAX: Duration = Duration::from_secs(60);

pub(crate) const QUARANTINED: &str = "was quarantined, for which earlier cases count too";

/// When something began and when it had ended.
type Span = (Duration, Duration);

#[derive(Debug)]
pub(crate) struct Real {
    shared: Shared,
    script: Script,
    sight: Sight,
    began: Instant,
    /// The last fault or order.
    done: Span,
    /// The last look.
    looked: Span,
    /// Nothing was done since the last look.
    is_fresh: bool,
    /// A time is being measured that the case judges.
    is_timed: bool,
    /// When the last look began that did not show what was waited for.
    unmet: Duration,
    /// Nodes that have a reason not to answer.
    excused: BTreeSet<String>,
    /// Why what the case has seen proves nothing.
    doubt: Option<String>,
}

impl Real {
    pub(crate) fn new(shared: Shared, survey: Arc<Survey>) -> Self {
        Self {
            shared,
            script: Script::new(Arc::clone(&survey)),
            sight: Sight::new(survey),
            began: Instant::now(),
            done: Span::default(),
            looked: Span::default(),
            is_fresh: false,
            is_timed: false,
            unmet: Duration::ZERO,
            excused: BTreeSet::new(),
            doubt: None,
        }
    }

    fn now(&self) -> Duration {
        self.began.elapsed() * self.script.survey.file.speed
    }

    /// Does one deed after the other; the first refusal is the answer.
    fn carry_out(&mut self, deeds: &[Deed]) -> Result<Told, Refusal> {
        if deeds.iter().any(|it| it.place().is_none()) {
            self.await_member();
        }
        self.done.0 = self.now();
        for deed in deeds {
            let answer = self.change(deed).map_err(broken)?;
            self.done.1 = self.now();
            if !answer.ok {
                return Ok(Told::Refused(answer.code, answer.text));
            }
        }
        Ok(Told::Done)
    }

    fn demand(&mut self, deeds: &[Deed]) -> Result<(), Refusal> {
        match self.carry_out(deeds)? {
            Told::Refused(_, why) => Err(broken(why)),
            _ => Ok(()),
        }
    }

    fn change(&mut self, deed: &Deed) -> Result<Answer, String> {
        self.is_fresh = false;
        match deed {
            Deed::Fail(resource) => self.sight.expect_failure(resource),
            Deed::Node(node, Turn::PowerOff | Turn::Reboot) => {
                self.excused.insert(node.alias.clone());
            }
            _ => {}
        }
        lock(&self.shared).change(deed, &self.script.survey.members)
    }

    fn await_member(&mut self) {
        if !self.observe().quorate() {
            self.wait(MEMBER_MAX, &mut Observation::quorate);
        }
    }

    fn look(&mut self) {
        for deed in self.script.due(self.now()) {
            if let Err(why) = self.change(&deed).and_then(Answer::done) {
                self.doubt = Some(format!("a fault could not be ended: {why}"));
            }
        }
        let (began, read) = (self.now(), self.sight.records.clone());
        self.look_once();
        // A look takes time: a program that moves may show on two nodes, and an event may be newer
        // than the states beside it.
        if self.sight.runs_twice() || self.sight.records != read {
            self.look_once();
        }
        (self.looked, self.is_fresh) = ((began, self.now()), true);
        self.sight.seen.at = self.looked.1;
    }

    /// Nodes get as much time for themselves as they spend on answers, and more while nothing is
    /// done to them: what comes after a minute need not be timed to a tenth of a second.
    fn rest(&self) -> Duration {
        if self.is_timed {
            return REST;
        }
        let took = self.looked.1.saturating_sub(self.looked.0);
        let calm = self.looked.1.saturating_sub(self.done.1);
        (took.max(calm / 10) / self.script.survey.file.speed).clamp(REST, REST * 10)
    }

    fn look_once(&mut self) {
        let cluster = &mut lock(&self.shared).cluster;
        let looks = cluster.look(&self.sight.records);
        self.sight.take(&looks, cluster.speaker.as_deref());
        self.doubt = self.doubt.take().or_else(|| doubt(&looks, &self.excused));
    }
}

/// A node that cannot be asked is not known to be down; and a cluster counts the losses of earlier
/// cases against a node.
fn doubt(looks: &Looks, excused: &BTreeSet<String>) -> Option<String> {
    looks.iter().find_map(|(alias, look)| match look {
        Err(_) if excused.contains(alias) => None,
        Err(why) => Some(format!("{alias} could not be watched: {why}")),
        Ok(look) => look
            .quarantined()
            .next()
            .map(|it| format!("{it} {QUARANTINED}")),
    })
}

impl Subject for Real {
    fn form(&mut self, _lab: &str) -> Result<(), Refusal> {
        Err(unfit(FORMS_NONE))
    }

    fn adopt(&mut self, lab: &str) -> Result<(), Refusal> {
        self.finish()?;
        // Somebody may have given the cluster a role since the last case.
        let survey = survey::fit(&mut lock(&self.shared).cluster).map_err(broken)?;
        *self = Self::new(Arc::clone(&self.shared), Arc::new(survey));
        let deeds = self.script.adopt(lab)?;
        self.demand(&deeds)
    }

    fn shape(&self) -> Option<Shape> {
        Some(self.script.survey.shape())
    }

    fn finish(&mut self) -> Result<(), Refusal> {
        lock(&self.shared).take_back().map_err(broken)?;
        self.doubt.take().map_or(Ok(()), |why| Err(broken(why)))
    }

    fn stopwatch(&self) -> Option<Span> {
        let least = self.unmet.saturating_sub(self.done.1);
        Some((least, self.looked.1.saturating_sub(self.done.0)))
    }

    fn fault(&mut self, fault: &str) -> Result<(), Refusal> {
        self.observe();
        let deeds = self.script.fault(fault, &self.sight.seen)?;
        self.demand(&deeds)
    }

    fn act(&mut self, action: &str) -> Result<(), Refusal> {
        match self.answer(action)? {
            // Without a number it is not the cluster that has refused.
            Told::Refused(0, why) => Err(broken(why)),
            _ => Ok(()),
        }
    }

    fn answer(&mut self, action: &str) -> Result<Told, Refusal> {
        self.observe();
        let deeds = self.script.action(action, &self.sight.seen)?;
        self.carry_out(&deeds)
    }

    fn property(&mut self, through: Option<&str>, of: &Of, name: &str) -> Result<Told, Refusal> {
        let read = self.script.read(of, name)?;
        let through = through.map(|it| self.script.member(it)).transpose()?;
        if through.is_none() {
            self.await_member();
        }
        let through = through.as_ref().map(|it| it.alias.as_str());
        let answer = lock(&self.shared)
            .cluster
            .run(&read, through)
            .map_err(broken)?;
        Ok(match answer.ok {
            true => Told::Value(answer.text),
            false => Told::Refused(answer.code, answer.text),
        })
    }

    fn health(&mut self, _resource: &str, _health: Health) -> Result<(), Refusal> {
        Err(unfit(UNSCRIPTED))
    }

    fn elapsed(&mut self) -> Duration {
        self.now()
    }

    fn lateness(&self) -> Duration {
        let length = |(began, ended): Span| ended.saturating_sub(began);
        length(self.done) + length((self.unmet.max(self.done.1), self.looked.1))
    }

    fn observe(&mut self) -> &Observation {
        if !self.is_fresh {
            self.look();
        }
        &self.sight.seen
    }

    fn wait_closely(
        &mut self,
        bound: Duration,
        until: &mut dyn FnMut(&Observation) -> bool,
    ) -> bool {
        self.is_timed = true;
        let held = self.wait(bound, until);
        self.is_timed = false;
        held
    }

    fn wait(&mut self, bound: Duration, until: &mut dyn FnMut(&Observation) -> bool) -> bool {
        let (end, speed) = (self.now() + bound, self.script.survey.file.speed);
        self.unmet = Duration::ZERO;
        while !until(self.observe()) {
            self.unmet = self.looked.0;
            if self.unmet >= end || self.doubt.is_some() {
                return false;
            }
            sleep(self.rest().min(end.saturating_sub(self.now()) / speed));
            self.is_fresh = false;
        }
        true
    }
}
