//! One documented property, and how it is asked for and set.

use base::Generation;

use Owner::{Cluster, Group, Node, Resource, Type};

use crate::case::Source;
use crate::cases::ALL;
use crate::evidence::Evidence;
use crate::subject::Of;

/// What has the property.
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
    /// Whether a source says that the others do not, so that they refuse it by name.
    pub(super) nowhere_else: bool,
    /// What it is when nobody has set it.
    pub(super) unset: fn(Generation) -> &'static str,
    /// The evidence for that value.
    pub(super) evidence: Evidence,
    /// What a real cluster of 2022 has instead. Earlier releases may have it from 2016 on.
    pub(super) captured: Option<&'static str>,
    /// Values that are taken, and then are there.
    pub(super) taken: &'static [&'static str],
    /// Values that are refused with 87, ERROR_INVALID_PARAMETER. On a property that can only be
    /// read, every value is.
    pub(super) refused: &'static [&'static str],
    /// The only values that are tried on a real cluster, where others could end a node's service
    /// or cause a bug check.
    pub(super) safe: Option<&'static [&'static str]>,
    /// Whether the module FailoverClusters shows it; the cluster's API has more.
    pub(super) is_in_module: bool,
    pub(super) source: &'static [Source],
}

/// First and last.
pub(super) type Span = (Generation, Generation);

/// A property whose default and range Microsoft states.
pub(super) const fn documented(
    owner: Owner,
    name: &'static str,
    there: Span,
    unset: fn(Generation) -> &'static str,
    source: &'static [Source],
) -> Row {
    let (taken, refused): (&[&str], &[&str]) = (&[], &[]);
    Row {
        owner,
        name,
        there,
        nowhere_else: true,
        unset,
        evidence: Evidence::Documented,
        captured: None,
        taken,
        refused,
        safe: None,
        is_in_module: true,
        source,
    }
}

/// A property whose default is in doubt.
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
    /// `properties/` with owner and name, as `group-failover-period`.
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

    /// Nothing is known of the other generations.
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

    /// Whether it belongs to something that the case creates.
    pub(super) fn is_own(&self) -> bool {
        matches!(self.owner, Group | Resource)
    }

    pub(super) fn generations(&self) -> &'static [Generation] {
        let place = |generation| ALL.iter().position(|it| *it == generation);
        let range = place(self.there.0).zip(place(self.there.1));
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

    /// The action that sets it.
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
