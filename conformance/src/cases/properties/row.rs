//! A row of the property table: one documented property, and how to read and set it.

use base::Generation;

use Owner::{Cluster, Group, Node, Resource, Type};

use crate::case::Source;
use crate::cases::ALL;
use crate::evidence::Evidence;
use crate::subject::Of;

/// The kind of object that has the property.
#[derive(Clone, Copy, Debug)]
pub(super) enum Owner {
    Cluster,
    Node,
    Group,
    Resource,
    Type,
}

/// A documented property.
pub(super) struct Row {
    pub(super) owner: Owner,
    pub(super) name: &'static str,
    /// The generations that have it.
    pub(super) there: Span,
    /// Whether a source states that other generations lack the property, and so must refuse its
    /// name.
    pub(super) nowhere_else: bool,
    /// Its default value in each generation.
    pub(super) unset: fn(Generation) -> &'static str,
    /// The evidence for that value.
    pub(super) evidence: Evidence,
    /// The default captured on a real 2022 cluster, if it differs from the documented one. 2016 and
    /// 2019 may have the captured default too.
    pub(super) captured: Option<&'static str>,
    /// Values that must be accepted and read back.
    pub(super) taken: &'static [&'static str],
    /// Values that are refused with 87, ERROR_INVALID_PARAMETER. A read-only property refuses all.
    pub(super) refused: &'static [&'static str],
    /// Microsoft's pages disagree about the range, so a real cluster may accept the refused values.
    pub(super) is_range_disputed: bool,
    /// The only values that are tried on a real cluster, because other values could end a node's
    /// service or cause a bug check. `None` allows all.
    pub(super) safe: Option<&'static [&'static str]>,
    /// Whether the PowerShell module FailoverClusters shows the property; the cluster's API has
    /// more properties than the module.
    pub(super) is_in_module: bool,
    pub(super) source: &'static [Source],
}

/// The first and last generation of a range.
pub(super) type Span = (Generation, Generation);

/// Returns a row for a property whose default and range Microsoft states.
pub(super) const fn documented(
    owner: Owner,
    name: &'static str,
    there: Span,
    unset: fn(Generation) -> &'static str,
    source: &'static [Source],
) -> Row {
    let taken: &[&str] = &[];
    let refused: &[&str] = &[];
    Row {
        owner,
        name,
        there,
        nowhere_else: true,
        unset,
        evidence: Evidence::Documented,
        captured: None,
        is_range_disputed: false,
        taken,
        refused,
        safe: None,
        is_in_module: true,
        source,
    }
}

/// Returns a row for a property whose default is only inferred.
pub(super) const fn inferred(
    owner: Owner,
    name: &'static str,
    there: Span,
    unset: fn(Generation) -> &'static str,
    source: &'static [Source],
) -> Row {
    Row {
        evidence: Evidence::Inferred,
        ..documented(owner, name, there, unset, source)
    }
}

pub(super) fn generic_application() -> Of {
    Of::Type("Generic Application".into())
}

impl Row {
    pub(super) const fn disputed_range(mut self) -> Self {
        self.is_range_disputed = true;
        self
    }

    /// Returns the case id, such as `properties/group-failover-period`.
    pub(super) fn id(&self) -> String {
        let mut id = format!("properties/{:?}", self.owner).to_lowercase();
        let mut before = ' ';
        for letter in self.name.chars() {
            if letter.is_uppercase() && !before.is_uppercase() {
                id.push('-');
            }
            id.push(letter.to_ascii_lowercase());
            before = letter;
        }
        id
    }

    pub(super) const fn takes(mut self, values: &'static [&'static str]) -> Self {
        self.taken = values;
        self
    }

    pub(super) const fn captured(mut self, value: &'static str) -> Self {
        self.captured = Some(value);
        self
    }

    /// Marks that no source says whether other generations have the property.
    pub(super) const fn at_least_there(mut self) -> Self {
        self.nowhere_else = false;
        self
    }

    pub(super) const fn refuses(mut self, values: &'static [&'static str]) -> Self {
        self.refused = values;
        self
    }

    pub(super) const fn safe(mut self, values: &'static [&'static str]) -> Self {
        self.safe = Some(values);
        self
    }

    pub(super) const fn not_in_module(mut self) -> Self {
        self.is_in_module = false;
        self
    }

    /// Returns whether the property belongs to an object that the case creates.
    pub(super) fn is_own(&self) -> bool {
        matches!(self.owner, Group | Resource)
    }

    pub(super) fn generations(&self) -> &'static [Generation] {
        let place = |generation| ALL.iter().position(|it| *it == generation);
        let (first, last) = self.there;
        let range = place(first).zip(place(last));
        let there = range.and_then(|(first, last)| ALL.get(first..=last));
        there.filter(|_| !self.nowhere_else).unwrap_or(ALL)
    }

    pub(super) fn of(&self) -> Of {
        match self.owner {
            Cluster => Of::Cluster,
            Node => Of::Node("n1".into()),
            Group => Of::Group("app".into()),
            Resource => Of::Resource("app".into(), "prog".into()),
            Type => generic_application(),
        }
    }

    /// Returns the action that sets the property.
    pub(super) fn set(&self, value: &str) -> String {
        let target = match self.owner {
            Node => "node: n1, ",
            Group => "group: app, ",
            Resource => "resource: app/prog, ",
            Type => "type: Generic Application, ",
            Cluster => "",
        };
        let name = self.name;
        format!("{{ do: set, {target}property: {name}, value: {value} }}")
    }
}
