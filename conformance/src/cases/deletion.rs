//! Cases for a network name's computer object when the name is deleted or renamed while the cluster
//! runs.

use super::domain::{go_offline, in_domain, is_online, is_told, name, property};
use super::structure::done;
use super::{SAMPLE, secs};
use crate::case::{Case, Mark, Source, Stop};
use crate::trial::Trial;

/// The source in the reference for what becomes of a deleted name's computer object. Microsoft's
/// event texts say that computer objects are deleted or disabled; which of the two happens is
/// inferred from the name of the property `DeleteVcoOnResCleanup`.
const OBJECT: &[Source] = &[("8", Mark::Inferred)];

pub(super) fn cases() -> Vec<Case> {
    vec![
        a_deleted_name_leaves_its_object_to_the_next(),
        a_deleted_name_takes_its_object_along_on_request(),
        a_name_that_cannot_clean_up_is_deleted_all_the_same(),
        a_renamed_name_keeps_its_object(),
    ]
}

/// Deletes and recreates a network name, and returns the ObjectGUID from before and after.
fn made_again(trial: &mut Trial<'_>, properties: &str) -> Result<(String, String), Stop> {
    trial.form(&in_domain(properties))?;
    is_online(trial)?;
    let before = property(trial, "ObjectGUID")?;
    go_offline(trial)?;
    done(trial, "{ do: delete, resource: fs/name }")?;
    trial.run(secs(10));
    let name = "{ type: network-name, name: FS1, depends: ip }";
    done(
        trial,
        &format!("{{ do: create, resource: fs/name, as: {name} }}"),
    )?;
    done(trial, "{ do: online, group: fs }")?;
    is_online(trial)?;
    Ok((before, property(trial, "ObjectGUID")?))
}

fn a_deleted_name_leaves_its_object_to_the_next() -> Case {
    Case {
        id: "deletion/a-deleted-name-leaves-its-object-to-the-next".into(),
        title: "The computer object of a network name that is deleted is only disabled: the next \
                resource of that name takes it over"
            .into(),
        clauses: &["OS-4"],
        source: OBJECT,
        generations: SAMPLE,
        run: Box::new(|trial| {
            let (before, after) = made_again(trial, "")?;
            trial.equal("ObjectGUID of the next one", after, before)
        }),
    }
}

fn a_deleted_name_takes_its_object_along_on_request() -> Case {
    Case {
        id: "deletion/a-deleted-name-takes-its-object-along-on-request".into(),
        title: "With DeleteVcoOnResCleanup the computer object is deleted with its network name"
            .into(),
        clauses: &["OS-4"],
        source: OBJECT,
        generations: SAMPLE,
        run: Box::new(|trial| {
            let (before, after) = made_again(trial, "DeleteVcoOnResCleanup: 1")?;
            trial.check("the next one has another object", after != before)
        }),
    }
}

fn a_name_that_cannot_clean_up_is_deleted_all_the_same() -> Case {
    Case {
        id: "deletion/a-name-that-cannot-clean-up-is-deleted-all-the-same".into(),
        title:
            "Without a domain controller a network name is deleted, and an event tells that its \
                computer object is left"
                .into(),
        clauses: &["OS-4"],
        source: &[("8", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&in_domain(""))?;
            is_online(trial)?;
            go_offline(trial)?;
            trial.fault("{ directory: ad, do: down }")?;
            let mark = trial.mark();
            done(trial, "{ do: delete, resource: fs/name }")?;
            is_told(trial, mark, 1197)
        }),
    }
}

fn a_renamed_name_keeps_its_object() -> Case {
    Case {
        id: "deletion/a-renamed-name-keeps-its-object".into(),
        title:
            "A network name that gets another DNS name comes online with the computer object that \
                it had"
                .into(),
        clauses: &["OS-4"],
        source: &[("8", Mark::Inferred)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&in_domain(""))?;
            is_online(trial)?;
            let before = property(trial, "ObjectGUID")?;
            go_offline(trial)?;
            let set = "{ do: set, resource: fs/name, property: DnsName, value: FS2 }";
            done(trial, set)?;
            done(trial, "{ do: online, group: fs }")?;
            is_online(trial)?;
            let after = property(trial, "ObjectGUID")?;
            trial.equal("ObjectGUID", after, before)?;
            trial.has(&name(), "DnsName", "FS2")
        }),
    }
}
