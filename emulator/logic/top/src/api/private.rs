//! Private properties of resources: where they are stored, and which a type has in a release.

use base::Generation;

use super::property::Property;
use crate::restype::ResourceKind;

/// The key below a resource's own where its private properties stand.
pub const SUBKEY: &str = "Parameters";
/// The key below that one where private properties stand that administrators have named. A plug-in
/// has its own there.
pub const NAMED: &str = "Properties";

/// Private properties that administrators may make for one object.
pub(crate) const NAMED_MAX: usize = 64;
/// Length of their names, and of what they hold, in bytes.
pub(crate) const NAME_MAX: usize = 255;
pub(crate) const VALUE_MAX: usize = 16 << 10;

/// Whether resources of some type are started with a property of this name that can be set. Whoever
/// runs a lab follows those.
pub(super) fn is_started_with(name: &str) -> bool {
    let types = ResourceKind::ALL.iter();
    let mut found = types.filter_map(|kind| kind.descriptor().property(name));
    found.any(|it| it.starts && it.writable)
}

/// The private properties of a type in a generation. Where one has the name of a common property,
/// that name means the common one to whoever does not say which.
pub fn properties(
    kind: ResourceKind,
    generation: Generation,
) -> impl Iterator<Item = &'static Property> {
    let declared = kind.descriptor().properties.iter();
    declared.filter(move |it| it.listed && it.is_in(generation))
}
