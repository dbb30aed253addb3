//! A simulated cluster in the place of a real one: tuned, with other error numbers, or with a
//! defect that makes it report one value of a property and use another.

use conformance::{Factory, Health, Of, PlainReply, Refusal, Shape, Shaped, Subject};

use super::tuned::draw::Setting;
use super::*;

/// The value of a property that is inherited or computed.
const UNSET: u32 = u32::MAX;

/// The objects whose property a defect changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Owner {
    Cluster,
    /// The last node.
    Node,
    Group,
    Resource,
    /// The resources that inherit the property from their type.
    Type,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Defect {
    pub owner: Owner,
    pub property: &'static str,
    /// Computes the value in effect from the reported one.
    pub obeyed: fn(u32) -> u32,
    pub is_on_last_node_only: bool,
}

#[derive(Clone)]
pub(super) struct StandIn {
    pub survey: Arc<Survey>,
    /// The settings that were made before the case began.
    pub settings: Vec<Setting>,
    pub defect: Option<Defect>,
    /// The offset added to the error code of each refusal.
    pub error_offset: u32,
    /// Whether its logs have any events.
    pub has_events: bool,
}

impl StandIn {
    pub(super) fn sound(survey: Survey) -> Self {
        Self {
            survey: Arc::new(survey),
            settings: Vec::new(),
            defect: None,
            error_offset: 0,
            has_events: true,
        }
    }
}

impl Factory for StandIn {
    fn name(&self) -> &'static str {
        "stand-in"
    }

    fn predicts(&self, _: &Case, _: base::Generation) -> Vec<conformance::Timed> {
        Vec::new()
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        Ok(Box::new(Simulated {
            cluster: Shaped(self.survey.shape()).make()?,
            stand_in: self.clone(),
            shown: BTreeMap::new(),
            without_events: Observation::default(),
        }))
    }
}

struct Simulated {
    cluster: Box<dyn Subject>,
    stand_in: StandIn,
    /// The reported value of the defect's property, by the text that names its object in a `set`
    /// step.
    shown: BTreeMap<String, u32>,
    without_events: Observation,
}

/// Returns the text that names an object in a `set` step.
fn words(of: &Of) -> String {
    match of {
        Of::Node(node) => format!("node: {node},"),
        Of::Group(group) => format!("group: {group},"),
        Of::Resource(group, name) => format!("resource: {group}/{name},"),
        Of::Type(name) => format!("type: {name},"),
        _ => String::new(),
    }
}

fn owners(seen: &Observation) -> Vec<Option<String>> {
    seen.groups.values().map(|it| it.owner.clone()).collect()
}

impl Simulated {
    fn set(&mut self, object: &str, name: &str, value: u32) -> PlainReply {
        let set = format!("{{ do: set, {object} property: {name}, value: {value} }}");
        self.cluster.answer(&set).unwrap_or(PlainReply::Silence)
    }

    fn number(&mut self, of: &Of, name: &str) -> Option<u32> {
        match self.cluster.property(None, of, name) {
            Ok(PlainReply::Value(text)) => text.parse().ok(),
            _ => None,
        }
    }

    fn await_groups(&mut self, online: bool) {
        self.cluster.wait(HOUR, &mut |seen| {
            let is_there = |group: &String| match online {
                true => seen.online(group),
                false => seen.group_state(group) == base::GroupState::Offline,
            };
            seen.nodes.keys().all(|it| seen.up(it)) && seen.groups.keys().all(is_there)
        });
    }

    /// Applies the tuning, except where the case's own settings would overwrite it on a real
    /// cluster.
    fn tune(&mut self, lab: &str) -> Result<(), Refusal> {
        let own = Script::new(Arc::clone(&self.stand_in.survey)).adopt(lab)?;
        let is_overwritten = |name| {
            let mut own = own.iter().filter_map(RemoteOperation::overwrites);
            own.any(|it| it.of == Object::Cluster && it.name.eq_ignore_ascii_case(name))
        };
        for it in self.stand_in.settings.clone() {
            let object = (!it.object.is_empty()).then(|| format!("{}: {},", it.kind, it.object));
            if !is_overwritten(it.name) {
                let told = self.set(&object.unwrap_or_default(), it.name, it.value);
                assert_eq!(told, PlainReply::Done, "{it:?}");
            }
        }
        Ok(())
    }

    /// Returns the objects that have the defect's property, each with whether it is defective now.
    fn objects(&mut self, defect: Defect) -> Vec<(Of, bool)> {
        let last = format!("n{}", self.stand_in.survey.members.len());
        let mut objects = Vec::new();
        for (name, group) in &self.cluster.observe().groups {
            let is_hit = !defect.is_on_last_node_only || group.owner.as_ref() == Some(&last);
            let resource = |it: &String| (Of::Resource(name.clone(), it.clone()), is_hit);
            match defect.owner {
                Owner::Group => objects.push((Of::Group(name.clone()), is_hit)),
                _ => objects.extend(group.resources.keys().map(resource)),
            }
        }
        match defect.owner {
            Owner::Cluster => vec![(Of::Cluster, true)],
            Owner::Node => vec![(Of::Node(last), true)],
            _ => objects,
        }
    }

    /// Sets the effective value of every object, which depends on its current owner.
    fn plant(&mut self) {
        let Some(defect) = self.stand_in.defect else {
            return;
        };
        for (of, is_hit) in self.objects(defect) {
            let Some(now) = self.number(&of, defect.property) else {
                continue;
            };
            let shown = *self.shown.entry(words(&of)).or_insert(now);
            let meant = match (defect.owner, shown) {
                (Owner::Type, UNSET) => {
                    self.number(&Of::Type("Generic Script".into()), defect.property)
                }
                (Owner::Type, _) | (_, UNSET) => None,
                _ => Some(shown),
            };
            let obeyed = meant.filter(|_| is_hit).map_or(shown, defect.obeyed);
            if obeyed != now {
                // A value out of range is refused, and the object is then sound.
                self.set(&words(&of), defect.property, obeyed);
            }
        }
    }
}

impl Subject for Simulated {
    fn form(&mut self, lab: &str) -> Result<(), Refusal> {
        self.cluster.form(lab)?;
        self.await_groups(true);
        self.tune(lab)?;
        self.shown.clear();
        self.plant();
        if self
            .stand_in
            .defect
            .is_some_and(|it| it.property.ends_with("PollInterval"))
        {
            // The first checks were scheduled before the defect was there.
            let groups: Vec<String> = self.observe().groups.keys().cloned().collect();
            for (verb, online) in [("offline", false), ("online", true)] {
                for group in &groups {
                    self.cluster
                        .act(&format!("{{ do: {verb}, group: {group} }}"))?;
                }
                self.await_groups(online);
            }
        }
        Ok(())
    }

    fn shape(&self) -> Option<Shape> {
        self.cluster.shape()
    }

    fn fault(&mut self, fault: &str) -> Result<(), Refusal> {
        self.cluster.fault(fault)
    }

    fn act(&mut self, action: &str) -> Result<(), Refusal> {
        match action.contains("do: set") {
            true => self.answer(action).map(drop),
            false => self.cluster.act(action),
        }
    }

    fn answer(&mut self, action: &str) -> Result<PlainReply, Refusal> {
        let told = self.cluster.answer(action)?;
        let sets = |defect: Defect| action.contains(&format!("property: {},", defect.property));
        if told == PlainReply::Done && self.stand_in.defect.is_some_and(sets) {
            self.shown.retain(|object, _| !action.contains(object));
            self.plant();
        }
        Ok(match told {
            PlainReply::Refused(code, why) => {
                PlainReply::Refused(code + self.stand_in.error_offset, why)
            }
            other => other,
        })
    }

    fn property(
        &mut self,
        through: Option<&str>,
        of: &Of,
        name: &str,
    ) -> Result<PlainReply, Refusal> {
        let is_hidden = self.stand_in.defect.is_some_and(|it| it.property == name);
        match self.shown.get(&words(of)).filter(|_| is_hidden) {
            Some(shown) => Ok(PlainReply::Value(shown.to_string())),
            None => self.cluster.property(through, of, name),
        }
    }

    fn health(&mut self, resource: &str, health: Health) -> Result<(), Refusal> {
        self.cluster.health(resource, health)
    }

    fn elapsed(&mut self) -> Duration {
        self.cluster.elapsed()
    }

    fn observe(&mut self) -> &Observation {
        if self.stand_in.has_events {
            return self.cluster.observe();
        }
        self.without_events = self.cluster.observe().clone();
        self.without_events.events.clear();
        &self.without_events
    }

    fn wait(&mut self, bound: Duration, until: &mut dyn FnMut(&Observation) -> bool) -> bool {
        if !self
            .stand_in
            .defect
            .is_some_and(|it| it.is_on_last_node_only)
        {
            return self.cluster.wait(bound, until);
        }
        let end = self.elapsed() + bound;
        loop {
            self.plant();
            let before = owners(self.observe());
            let mut held = false;
            let left = end.saturating_sub(self.elapsed());
            let has_ended = self.cluster.wait(left, &mut |seen| {
                held = until(seen);
                held || owners(seen) != before
            });
            if held || !has_ended {
                return held;
            }
        }
    }
}
