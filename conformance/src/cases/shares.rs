//! Cases for file shares, which are healthy as long as clients can see them.
//!
//! A *mark* is a position in the list of the cluster's events; what comes after it is new.

use super::{ALL, EVENTUALLY, SINCE_2008, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::Lab;
use crate::subject::{Check, Of, PlainReply};
use crate::trial::Trial;
use base::{Generation, Notice, ResourceState};

pub(super) fn cases() -> Vec<Case> {
    vec![
        a_share_that_cannot_be_seen_fails_both_checks_and_comes_back(),
        a_share_that_is_gone_is_reported(),
        a_program_of_the_group_sets_access_based_enumeration(),
        a_share_of_2003_gets_a_user_limit(),
    ]
}

const SHARE: &str = "fs/share";

/// Returns a lab with a group `fs` that has a share under a network name, and `more` resources.
fn with_share(more: &str) -> Lab {
    let resources = "ip: { type: ip-address, address: 10.10.1.101 }, \
                     name: { type: network-name, name: FS1, depends: ip }, \
                     share: { type: file-share, path: 'D:\\data', depends: name }";
    let resources = format!("{resources}{more}");
    Lab::of(3).group("fs", &format!("{{ resources: {{ {resources} }} }}"))
}

/// Removes the share externally, and returns the mark before that.
fn remove(trial: &mut Trial<'_>) -> Result<usize, Stop> {
    trial.needs(secs(120), "the share is online", |seen| {
        seen.state(SHARE) == ResourceState::Online
    })?;
    let mark = trial.mark();
    trial.fault(format!("{{ resource: {SHARE}, do: remove-share }}"))?;
    Ok(mark)
}

fn a_share_that_cannot_be_seen_fails_both_checks_and_comes_back() -> Case {
    Case {
        id: "shares/a-share-that-cannot-be-seen-fails-both-checks-and-comes-back".into(),
        title: "A share that somebody removes is missed by LooksAlive and then by IsAlive, fails, \
                and is there again after its restart; one that can be seen stays online"
            .into(),
        clauses: &["OS-1", "SHARE-1", "SHARE-2", "SHARE-3"],
        source: &[],
        generations: ALL,
        run: Box::new(|trial| {
            trial.form(&with_share(""))?;
            let failed = |notice: &Notice| {
                matches!(
                    notice,
                    Notice::LooksAliveFailed { .. } | Notice::IsAliveFailed { .. }
                )
            };
            trial.run(secs(150));
            let early = trial.events(0, failed).len();
            trial.equal("checks that said no of a share that is there", early, 0)?;
            let mark = remove(trial)?;
            trial.within(secs(30), "LooksAlive fails", |seen| {
                seen.since(mark)
                    .any(|logged| matches!(logged.notice, Notice::LooksAliveFailed { .. }))
            })?;
            trial.within(secs(30), "IsAlive fails", |seen| {
                seen.since(mark)
                    .any(|logged| matches!(logged.notice, Notice::IsAliveFailed { .. }))
            })?;
            trial.within(EVENTUALLY, "the share is online", |seen| {
                seen.state(SHARE) == ResourceState::Online
            })?;
            let mark = trial.mark();
            trial.run(secs(150));
            let late = trial.events(mark, failed).len();
            trial.equal("checks that said no after the restart", late, 0)
        }),
    }
}

fn a_share_that_is_gone_is_reported() -> Case {
    Case {
        id: "shares/a-share-that-is-gone-is-reported".into(),
        title: "A share that is not found under its network name is event 1055".into(),
        clauses: &["SHARE-1"],
        source: &[("2", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&with_share(""))?;
            let mark = remove(trial)?;
            trial.within(secs(60), "event 1055 is logged", |seen| {
                seen.since(mark)
                    .any(|logged| logged.notice.event_id() == Some(1055))
            })?;
            trial.within(secs(60), "the share fails", |seen| {
                seen.state(SHARE) != ResourceState::Online
            })
        }),
    }
}

/// SHI1005_FLAGS_ACCESS_BASED_DIRECTORY_ENUM
const ACCESS_BASED_ENUMERATION: u32 = 0x0800;

fn a_program_of_the_group_sets_access_based_enumeration() -> Case {
    Case {
        id: "shares/a-program-of-the-group-sets-access-based-enumeration".into(),
        title: "A share comes up without flags; a generic application that depends on it switches \
                access-based enumeration on, on whichever node the virtual server is"
            .into(),
        clauses: &["ABE-1", "ABE-3"],
        source: &[],
        generations: ALL,
        run: Box::new(|trial| {
            // The program must keep running, because its exit would count as a failure.
            let tool = "\"$LOOKSALIVE\" shares --set-flags FS1/share=0x0800 && exec sleep 100000";
            let command = format!("command: 'sh -c ''{tool}'''");
            trial.form(&with_share(&format!(
                ", abe: {{ type: generic-application, {command}, depends: share }}"
            )))?;
            let flags = |trial: &mut Trial<'_>| {
                let seen = trial.seen().resource(SHARE);
                seen.and_then(|it| it.share_flags)
            };
            let owner = trial.owner("fs")?;
            let set = flags(trial);
            if set.is_none() && !trial.is_rehearsal() {
                let why = "this subject does not tell the flags of a share";
                return Err(Stop::NotApplicable(why.into()));
            }
            trial.equal("the flags", set, Some(ACCESS_BASED_ENUMERATION))?;
            trial.act("{ do: offline, group: fs }")?;
            trial.needs(secs(60), "the share is offline", |seen| {
                seen.state(SHARE) == ResourceState::Offline
            })?;
            trial.act("{ do: online, resource: fs/share }")?;
            trial.needs(secs(60), "the share alone is online", |seen| {
                seen.state(SHARE) == ResourceState::Online
            })?;
            let bare = flags(trial);
            trial.equal("the flags without the program", bare, Some(0))?;
            trial.act("{ do: online, group: fs }")?;
            trial.needs(secs(60), "the group is online", |seen| seen.online("fs"))?;
            trial.power_off(std::slice::from_ref(&owner))?;
            trial.within(EVENTUALLY, "the group is online elsewhere", |seen| {
                seen.online("fs") && seen.owner("fs") != Some(owner.as_str())
            })?;
            let set = flags(trial);
            trial.equal("the flags there", set, Some(ACCESS_BASED_ENUMERATION))
        }),
    }
}

fn a_share_of_2003_gets_a_user_limit() -> Case {
    Case {
        id: "shares/a-share-of-2003-gets-a-user-limit".into(),
        title: "MaxUsers is 0xFFFFFFFF, without a limit; once it is set and the share has come \
                online anew, its health rests on the directory and no longer on the first file"
            .into(),
        clauses: &["SHARE-4"],
        source: &[("2.1", Mark::Stated), ("2", Mark::Excerpt)],
        generations: &[Generation::V2003],
        run: Box::new(|trial| {
            trial.form(&with_share(""))?;
            let share = Of::Resource("fs".into(), "share".into());
            trial.has(&share, "MaxUsers", "4294967295")?;
            let set = "do: set, resource: fs/share, property: MaxUsers, value: 10";
            let told = trial.answer(format!("{{ {set} }}"))?;
            trial.equal("the answer", told, PlainReply::Done)?;
            trial.act("{ do: offline, resource: fs/share }")?;
            trial.needs(secs(60), "the share is offline", |seen| {
                seen.state(SHARE) == ResourceState::Offline
            })?;
            trial.act("{ do: online, resource: fs/share }")?;
            trial.needs(secs(60), "the share is online", |seen| {
                seen.state(SHARE) == ResourceState::Online
            })?;
            trial.lose(SHARE, Check::FirstFile)?;
            trial.stays(secs(70), "the share is online", |seen| {
                seen.state(SHARE) == ResourceState::Online
            })?;
            let mark = trial.mark();
            trial.lose(SHARE, Check::Directory)?;
            trial.within(secs(61), "IsAlive misses the directory", |seen| {
                seen.since(mark)
                    .any(|logged| matches!(logged.notice, Notice::IsAliveFailed { .. }))
            })
        }),
    }
}
