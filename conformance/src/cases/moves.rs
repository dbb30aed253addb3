//! Cases for the flags that administrators can set on a group move.

use super::{EVENTUALLY, PROGRAM, SINCE_2012, enters, secs};
use crate::case::{Case, Mark, Source};
use crate::lab::Lab;
use base::ResourceState::Failed;
use base::{GroupState, Notice, StateChangeCause};

const FLAGS: &[Source] = &[("3.1", Mark::Stated)];
const LOCK: &str = "do: set, group: app, property: LockedFromMoving";

pub(super) fn cases() -> Vec<Case> {
    vec![
        a_move_past_a_lock(),
        a_move_that_fails_goes_back(),
        a_move_beside_a_foe(),
    ]
}

fn a_move_past_a_lock() -> Case {
    Case {
        id: "moves/a-locked-group-moves-where-that-is-ignored".into(),
        title: "A group that is locked from moving stays, unless the move ignores its lock".into(),
        clauses: &["RCM-7"],
        source: FLAGS,
        generations: SINCE_2012,
        run: Box::new(|trial| {
            trial.form(&Lab::at_least(2).program_in_group("owners: { preferred: n1 },", ""))?;
            trial.act(format!("{{ {LOCK}, value: 1 }}"))?;
            trial.run(secs(5));
            let to_n2 = "do: move, group: app, to: n2";
            let told = trial.answer(format!("{{ {to_n2} }}"))?;
            let refused = matches!(told, crate::PlainReply::Refused(..));
            trial.check("the lock keeps it from moving", refused)?;
            trial.act(format!("{{ {to_n2}, ignore-lock: true }}"))?;
            trial.within(secs(60), "the group is online on n2", |seen| {
                seen.online("app") && seen.owner("app") == Some("n2")
            })
        }),
    }
}

fn a_move_that_fails_goes_back() -> Case {
    Case {
        id: "moves/a-group-that-fails-at-its-target-goes-back".into(),
        title: "A group that does not come online where it was moved to returns to its source, \
                when the move says so"
            .into(),
        clauses: &["RCM-7"],
        source: FLAGS,
        generations: SINCE_2012,
        run: Box::new(|trial| {
            for (how, moves) in [("", 1), (", return-on-error: true", 2)] {
                trial.form(&Lab::of(2).program_in_group("owners: { preferred: n1 },", ""))?;
                trial.refuse(PROGRAM, 5)?;
                let mut failed = enters(trial.id(PROGRAM)?, Failed);
                let mark = trial.mark();
                trial.act(format!("{{ do: move, group: app, to: n2{how} }}"))?;
                let moved = |it: &Notice| {
                    let wanted = [StateChangeCause::Move, StateChangeCause::FailedMove];
                    matches!(it, Notice::GroupMoved { cause, .. } if wanted.contains(cause))
                };
                trial.within(EVENTUALLY, "it fails at its target", |seen| {
                    seen.since(mark)
                        .any(|it| it.node == "n2" && failed(&it.notice))
                })?;
                trial.run_until(EVENTUALLY, |seen| {
                    seen.since(mark).filter(|it| moved(&it.notice)).count() >= moves
                });
                trial.run(secs(1));
                let owners = trial.events(mark, moved);
                let owners: Vec<&str> = owners.iter().map(|it| it.node.as_str()).collect();
                let expected = &["n2", "n1"][..moves];
                trial.check("it goes back only if asked to", owners == expected)?;
            }
            Ok(())
        }),
    }
}

fn a_move_beside_a_foe() -> Case {
    Case {
        id: "moves/a-group-comes-online-beside-its-foe-where-that-is-ignored".into(),
        title: "Where anti-affinity is enforced a group that is moved to its foe stays offline, \
                unless the move ignores that"
            .into(),
        clauses: &["RCM-7"],
        source: FLAGS,
        generations: SINCE_2012,
        run: Box::new(|trial| {
            let foe = "{ anti-affinity: foes, resources: { it: { type: generic-application, \
                       command: sleep 86400 } } }";
            let lab = Lab::of(2).group("one", foe).group("two", foe);
            trial.form(&lab.enforced_anti_affinity())?;
            let target = trial.owner("two")?;
            let how = "ignore-anti-affinity: true";
            trial.act(format!("{{ do: move, group: one, to: {target}, {how} }}"))?;
            trial.within(EVENTUALLY, "both run on one node", |seen| {
                let online = |group| seen.group_state(group) == GroupState::Online;
                online("one") && online("two") && seen.owner("one") == seen.owner("two")
            })?;
            trial.stays(secs(120), "they stay there", |seen| {
                seen.owner("one") == seen.owner("two")
            })
        }),
    }
}
