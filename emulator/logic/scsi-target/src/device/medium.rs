//! START STOP UNIT and PREVENT ALLOW MEDIUM REMOVAL (SBC-4 5.31, SPC-4 6.15).

use scsi::asc;

use super::{Call, DONE, Done};
use crate::attention::Attention;
use crate::response::Obligation;
use crate::store::Store;
use crate::target::Target;
use crate::unit::{Medium, Unit};

/// Executes START STOP UNIT. Loading a medium gives all other nexuses a unit attention.
pub(super) fn start_stop<S: Store>(target: &mut Target<S>, call: &Call<'_>) -> Done {
    let unit = target
        .unit_mut(call.request.lun)
        .ok_or(asc::UNSUPPORTED_UNIT)?;
    let before = unit.medium;
    let done = load_eject(unit, call)?;
    if (before, unit.medium) == (Medium::Ejected, Medium::Ready) {
        target.tell_others(&call.request, Attention::MediumChanged);
    }
    Ok(done)
}

/// Applies START and LOEJ. Power conditions are accepted and have no effect.
fn load_eject<S>(unit: &mut Unit<S>, call: &Call<'_>) -> Done {
    let flags = call.byte(4);
    let condition = flags >> 4;
    let load_eject = flags & 2 != 0;
    let start = flags & 1 != 0;
    if condition != 0 {
        return DONE;
    }
    if load_eject && !unit.config.removable {
        return Err(asc::INVALID_FIELD_IN_CDB.into());
    }
    if load_eject && !unit.prevented_by.is_empty() {
        return Err(asc::MEDIUM_REMOVAL_PREVENTED.into());
    }
    // A unit that is stopped without ejecting stays ready, because there is no spindle.
    if load_eject {
        unit.medium = if start {
            Medium::Ready
        } else {
            Medium::Ejected
        };
    }
    // Stopping puts the cache on the medium first, unless NO_FLUSH says otherwise.
    if !start && flags & 4 == 0 {
        Ok(Obligation::Sync(call.lun()))
    } else {
        DONE
    }
}

pub(super) fn prevent_allow<S>(unit: &mut Unit<S>, call: &Call<'_>) -> Done {
    match call.byte(4) & 3 {
        0 => unit.prevented_by.remove(&call.request.nexus),
        1 => unit.prevented_by.insert(call.request.nexus),
        // The values 2 and 3 of the PREVENT field are obsolete; they were for medium changers.
        _ => return Err(asc::INVALID_FIELD_IN_CDB.into()),
    };
    DONE
}
