//! The cluster to audit: a real cluster, known from its listings (PowerShell output), or the
//! cluster of a lab file.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use admin_api::snapshot::ResourceInfo;
use admin_api::{Defect, GroupState, ResourceState, Snapshot};
use base::Generation;
use import::{Listed, LooseGuest, Model, Problem, SETUP_STEP, Unknown};
use lab_file::model::Lab;

use crate::Error;

/// How long the cluster of a lab file gets to form and start its roles.
const FORMING: &str = "5m";

/// A cluster to audit.
#[derive(Clone, Debug)]
pub struct Subject {
    /// A lab file whose scenario brings the cluster into the state that is audited.
    pub(crate) text: String,
    /// The listings and the model of a real cluster.
    real: Option<Real>,
    /// Whether the simulator keeps the whole log of its runs.
    pub(crate) keeps_log: bool,
    /// The roles that run in the simulator but are not judged, by their real names in lower case.
    pub(crate) left_out: BTreeSet<String>,
}

#[derive(Clone, Debug)]
struct Real {
    listed: Listed,
    generation: Option<Generation>,
    model: Model,
    /// The listed cluster and what is broken in it. Both include the roles that the model lacks.
    whole: Arc<Snapshot>,
    defects: Vec<Defect>,
}

impl Subject {
    /// Creates the subject for a real cluster; `generation` overrides its listed release.
    ///
    /// # Errors
    /// The listings describe a cluster that is not a valid lab.
    pub fn of_listing(mut listed: Listed, generation: Option<Generation>) -> Result<Self, Problem> {
        // Drop the command lines of programs: they may hold passwords, and the lab files that
        // replay findings get shared.
        listed.forget_commands();
        let build = |it: Listed| Self::of_model(Model::of(&it, generation), it, generation);
        build(listed.clone()).or_else(|_| {
            let mut rest = listed.clone();
            rest.leave_out_invalid_roles(generation)?;
            Ok(build(rest)?.part_of(Arc::new(listed.snapshot)))
        })
    }

    /// Keeps the listing of the cluster that this one is left of.
    fn part_of(mut self, whole: Arc<Snapshot>) -> Self {
        if let Some(real) = &mut self.real {
            (real.defects, real.whole) = (admin_api::defects(&whole), whole);
        }
        self
    }

    /// Returns the cluster without these roles, each with the reason why it cannot be judged;
    /// `None` if there are none, or the rest cannot be simulated.
    pub(crate) fn without(&self, roles: &BTreeMap<String, String>) -> Option<Self> {
        let real = self.real.as_ref().filter(|_| !roles.is_empty())?;
        let mut listed = real.listed.clone();
        for (role, why) in roles {
            listed.leave_out(role, why);
        }
        let rest = Self::of_listing(listed, real.generation).ok()?;
        Some(Self {
            left_out: self.left_out.clone(),
            ..rest.part_of(Arc::clone(&real.whole))
        })
    }

    /// Returns the listed cluster as it was before its witness failed; `None` if that works, or for
    /// a lab file. A copy that has failed its witness has used up the core group's failovers.
    pub(crate) fn with_working_witness(&self) -> Option<Self> {
        let real = self.real.as_ref()?;
        let witness = real.whole.witness();
        let core = &witness
            .filter(|it| it.state != ResourceState::Online)?
            .group;
        let mut listed = real.listed.clone();
        let Snapshot {
            cluster,
            groups,
            resources,
            ..
        } = &mut listed.snapshot;
        cluster.properties.remove("WitnessDynamicWeight");
        groups.iter_mut().find(|it| it.name == *core)?.state = GroupState::Online;
        for resource in resources.iter_mut().filter(|it| it.group == *core) {
            resource.state = ResourceState::Online;
        }
        Self::of_listing(listed, real.generation).ok()
    }

    /// Returns whether the user has left out a role, by its real name or that in the lab.
    pub(crate) fn is_left_out(&self, role: &str) -> bool {
        self.left_out.contains(&self.name(role).to_lowercase())
    }

    fn of_model(
        model: Model,
        listed: Listed,
        generation: Option<Generation>,
    ) -> Result<Self, Problem> {
        let text = model.setup_file()?;
        let real = Some(Real {
            defects: admin_api::defects(&listed.snapshot),
            whole: Arc::new(listed.snapshot.clone()),
            listed,
            generation,
            model,
        });
        Ok(Self {
            text,
            real,
            keeps_log: false,
            left_out: BTreeSet::new(),
        })
    }

    /// Returns the cluster with the worst value of these unknowns (facts that the listings lack);
    /// `None` if that cannot be simulated.
    pub(crate) fn at_worst(&self, unknowns: &[Unknown]) -> Option<Self> {
        let Real {
            listed, generation, ..
        } = self.real.as_ref()?;
        let model = Some(Model::assuming(listed, *generation, unknowns))
            .filter(|it| !it.is_known_to_fail)?;
        Some(Self {
            left_out: self.left_out.clone(),
            ..Self::of_model(model, listed.clone(), *generation).ok()?
        })
    }

    /// Creates the subject for a lab's cluster. The lab's scenario is dropped, except for a first
    /// step named `as-listed`, which labs imported from listings have.
    ///
    /// # Errors
    /// The lab cannot be written without its scenario.
    pub fn of_lab(lab: &Lab) -> Result<Self, Error> {
        // Findings quote the lab, and the simulator needs no secret.
        let own = lab_file::secrets::redacted(&lab.text).text;
        let text = match lab.scenario.as_slice() {
            [first] if first.name.as_deref() == Some(SETUP_STEP) => own,
            [first, ..] if first.name.as_deref() == Some(SETUP_STEP) => {
                lab_file::edit::with_first_step(&own).map_err(Error::Lab)?
            }
            _ => {
                extended(
                    &own,
                    &[format!("workload: []\nscenario: [{{ run: {FORMING} }}]\n")],
                )?
                .text
            }
        };
        Ok(Self {
            text,
            real: None,
            keeps_log: false,
            left_out: BTreeSet::new(),
        })
    }

    /// Returns a lab file whose scenario brings the cluster into the state that is audited.
    #[must_use]
    pub fn lab_file(&self) -> &str {
        &self.text
    }

    /// Returns whether the listed cluster, or else the lab, has a role of this name in any case. A
    /// guest that is no role counts too.
    pub(crate) fn has_role(&self, name: &str, lab: &Lab) -> bool {
        let is_it = |it: &String| it.to_lowercase() == name.to_lowercase();
        match &self.real {
            Some(real) => {
                real.whole.groups.iter().any(|it| is_it(&it.name))
                    || self.loose_guests().iter().any(|it| is_it(&it.name))
            }
            None => lab.cluster.groups.iter().any(|it| is_it(&it.name)),
        }
    }

    pub(crate) fn loose_guests(&self) -> &[LooseGuest] {
        self.real.as_ref().map_or(&[], |it| &it.listed.loose_guests)
    }

    pub(crate) fn model(&self) -> Option<&Model> {
        self.real.as_ref().map(|it| &it.model)
    }

    /// Returns the cluster as it was listed, with all roles; `None` for a lab file.
    #[must_use]
    pub fn listing(&self) -> Option<&Snapshot> {
        self.real.as_ref().map(|it| &*it.whole)
    }

    /// Returns the listed partnerships of Storage Replica.
    #[must_use]
    pub fn partners(&self) -> Vec<import::Partners> {
        self.real
            .iter()
            .flat_map(|it| it.listed.partners())
            .collect()
    }

    /// Returns what is broken in the listed cluster.
    pub(crate) fn defects(&self) -> &[Defect] {
        self.real.as_ref().map_or(&[], |it| &it.defects)
    }

    /// Returns the listed cluster, under its real names.
    pub(crate) fn listed(&self) -> Option<&Snapshot> {
        self.real.as_ref().map(|it| &it.listed.snapshot)
    }

    /// Returns the name that a resource of the lab has in the real cluster.
    pub(crate) fn resource_name<'a>(&'a self, resource: &'a ResourceInfo) -> &'a str {
        self.model()
            .map_or(&resource.name, |it| it.real_resource(resource))
    }

    /// Returns the resources of the lab that stand for `real`, in any case. Only in a lab file may
    /// there be several.
    pub(crate) fn resources<'s>(
        &self,
        lab: &'s Snapshot,
        real: &str,
    ) -> impl Iterator<Item = &'s ResourceInfo> {
        let all = lab.resources.iter();
        let real = real.to_lowercase();
        all.filter(move |it| self.resource_name(it).to_lowercase() == real)
    }

    /// Returns whether the lab's `name` of a node or group stands for `real`, in any case.
    pub(crate) fn stands_for(&self, name: &str, real: &str) -> bool {
        self.name(name).to_lowercase() == real.to_lowercase()
    }

    /// Returns the name that a node, network, site or group of the lab has in the real cluster.
    #[must_use]
    pub fn name<'a>(&'a self, name: &'a str) -> &'a str {
        self.model().map_or(name, |it| it.real_name(name))
    }
}

/// Merges overlays into a lab file, as `include` does, and checks the result.
pub(crate) fn extended(text: &str, overlays: &[String]) -> Result<Lab, Error> {
    let overlays = overlays
        .iter()
        .enumerate()
        .map(|(at, it)| format!("include: [part{at}.yaml]\n{it}"));
    let texts: Vec<String> = [text.to_owned()].into_iter().chain(overlays).collect();
    let names: Vec<String> = (0..texts.len())
        .map(|at| format!("part{at}.yaml"))
        .collect();
    let files: Vec<(&str, &str)> = names
        .iter()
        .zip(&texts)
        .map(|(name, it)| (name.as_str(), it.as_str()))
        .collect();
    let checked = lab_file::check_among(files.last().map_or("", |(name, _)| name), &files);
    let error = checked
        .diagnostics
        .iter()
        .find(|it| it.severity == lab_file::Severity::Error);
    checked
        .lab
        .ok_or_else(|| Error::Lab(error.map(|it| it.message.clone()).unwrap_or_default()))
}
