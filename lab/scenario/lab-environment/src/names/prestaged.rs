//! Creates prestaged computer objects, which an administrator prepares before the cluster exists.
//!
//! Facts (reference section 8, rights): the cluster's object is disabled, and may create computers
//! in its container. On the objects of other names the cluster has Full Control.

use base::WallTime;
use directory::Entropy;
use directory::computer::{Answer, Ask, execute};
use directory::store::{Call, Caller, Grant, Guid, Name, NewObject, Rights, Store};
use lab_file::model::Prestaged;

/// Creates the disabled object for the cluster's own name.
pub(super) fn of_cluster(
    store: &mut Store,
    wanted: &Prestaged,
    now: WallTime,
    entropy: &mut dyn Entropy,
) {
    if let Some(object) = make(store, wanted, now, entropy) {
        let call = &mut Call::new(Caller::System, now, entropy);
        let _done = execute(store, &Ask::Disable(object), now, call);
    }
}

/// Creates the objects of other names, and grants the cluster's object full rights on them.
pub(super) fn of_others<'a>(
    store: &mut Store,
    cluster: Guid,
    wanted: impl Iterator<Item = &'a Prestaged>,
    now: WallTime,
    entropy: &mut dyn Entropy,
) {
    for wanted in wanted {
        if let Some(object) = make(store, wanted, now, entropy) {
            grant(store, cluster, object, Rights::ALL);
        }
    }
}

/// Grants the cluster the right to create computers in the container of its own object.
pub(super) fn let_create(store: &mut Store, cluster: Guid) {
    let place = store.object(cluster).and_then(|it| it.name.parent());
    let place = place.and_then(|place| store.by_name(&place));
    if let Some(place) = place.map(|it| it.guid) {
        grant(store, cluster, place, Rights::CREATE_COMPUTER);
    }
}

fn grant(store: &mut Store, trustee: Guid, object: Guid, rights: Rights) {
    store.grant(object, Grant { trustee, rights });
}

/// Creates a computer object and its organizational unit; returns `None` if the object exists
/// already.
fn make(
    store: &mut Store,
    wanted: &Prestaged,
    now: WallTime,
    entropy: &mut dyn Entropy,
) -> Option<Guid> {
    let unit = wanted.unit.as_deref().and_then(Name::parse);
    let place = unit.unwrap_or_else(|| store.domain().computers());
    make_unit(store, &place, now, entropy);
    let label = wanted.name.to_uppercase();
    let ask = Ask::Create {
        name: place.child("CN", &label),
        account: format!("{label}$"),
    };
    let call = &mut Call::new(Caller::System, now, entropy);
    match execute(store, &ask, now, call) {
        Answer::Created(guid) => Some(guid),
        _ => None,
    }
}

/// Creates an organizational unit and its missing parents.
fn make_unit(store: &mut Store, unit: &Name, now: WallTime, entropy: &mut dyn Entropy) {
    if store.by_name(unit).is_some() {
        return;
    }
    // The recursion ends at the domain root, which always exists.
    if let Some(above) = unit.parent() {
        make_unit(store, &above, now, entropy);
    }
    let new = NewObject {
        name: unit.clone(),
        attributes: vec![(
            "objectClass".to_owned(),
            vec![b"organizationalUnit".to_vec()],
        )],
    };
    // Lab file validation has already checked the name.
    let _made = store.create(&new, &mut Call::new(Caller::System, now, entropy));
}
