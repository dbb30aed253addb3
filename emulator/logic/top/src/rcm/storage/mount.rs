//! Decides whether the volume of a disk is checked before it is mounted.
//!
//! Facts: reference section 2.1. In 2003 SkipChkdsk and ConditionalMount decide, since 2008
//! DiskRunChkDsk. The effect of DiskRunChkDsk 3, a check without repair, on a corrupt volume is
//! unsourced: here the volume is mounted as it is.

use base::{Feature, ResourceId};
use bottom::clusdisk::{Repair, Request};

use crate::api::private;
use crate::rcm::model::ResourceSettings;
use crate::rcm::turn::Turn;

/// Returns the mount request for a disk that comes online.
pub(crate) fn mount(turn: &Turn<'_, '_>, id: ResourceId) -> Request {
    let facts = turn.middle();
    let key = format!("{}\\{}", ResourceSettings::key(id), private::SUBKEY);
    let value = |name| facts.hive.dword(&key, name);
    let repair = if facts.settings.generation.has(Feature::MscsResources) {
        of_2003(
            value("SkipChkdsk").unwrap_or(0) != 0,
            value("ConditionalMount").unwrap_or(1) != 0,
        )
    } else {
        since_2008(value("DiskRunChkDsk").unwrap_or(0))
    };
    Request::Mount { repair }
}

fn of_2003(skips: bool, conditional: bool) -> Repair {
    match (skips, conditional) {
        (true, _) => Repair::Never,
        (false, true) => Repair::OrNotMounted,
        (false, false) => Repair::IfPossible,
    }
}

fn since_2008(run: u32) -> Repair {
    match run {
        3 | 4 => Repair::Never,
        5 => Repair::StaysOffline,
        _ => Repair::IfPossible,
    }
}
