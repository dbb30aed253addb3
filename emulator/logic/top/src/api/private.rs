//! Private properties of resources: where they are stored, and which a type has in a release.

use base::Generation;

use super::property::Property;
use crate::restype::ResourceKind;

/// The subkey of a resource's key that holds its private properties.
pub const SUBKEY: &str = "Parameters";
/// The subkey of [`SUBKEY`] that holds user-defined private properties, including a plug-in's.
pub const NAMED: &str = "Properties";

/// The maximum number of user-defined private properties of one object.
pub(crate) const NAMED_MAX: usize = 64;
/// The maximum lengths of a user-defined property's name and value, in bytes.
pub(crate) const NAME_MAX: usize = 255;
pub(crate) const VALUE_MAX: usize = 16 << 10;

/// Returns whether any resource type has a writable property of this name that a resource is
/// started with. A running lab has to track changes of such properties.
pub(super) fn is_start_parameter(name: &str) -> bool {
    let types = ResourceKind::ALL.iter();
    let mut found = types.filter_map(|kind| kind.descriptor().property(name));
    found.any(|it| it.starts && it.writable)
}

/// Returns the private properties of a resource type in a Windows release. If a private property
/// has the name of a common property, a request that does not say which it means gets the common
/// property.
pub fn properties(
    kind: ResourceKind,
    generation: Generation,
) -> impl Iterator<Item = &'static Property> {
    let declared = kind.descriptor().properties.iter();
    declared.filter(move |it| it.listed && it.is_in(generation))
}
