//! What can happen to a failover test that its plan does not ask for.

use std::time::Duration;

use base::Rng;

use crate::seconds;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Surprise {
    /// The operator's machine cannot reach one node, or any. Its sessions end, or else hang.
    LostContact {
        node: Option<String>,
        time: Duration,
        hangs: bool,
    },
    /// Answers take eight times as long.
    SlowContact(Duration),
    /// The session of the next command ends before that arrives.
    LostRequest,
    /// The next command is carried out, and its session ends instead of answering.
    LostReply,
    /// From now on the commands on this role are denied. Polls show that for an availability group.
    MissingRight(String),
    /// A node loses its power for good.
    NodeFails(String),
    /// The last resource of a role fails once.
    RoleFails(String),
    /// A role answers no client for this long, or until it is stopped, and stays online.
    Hangs(String, Duration),
    /// A role answers no client, and its health check fails this much later unless it is stopped.
    Crashes(String, Duration),
    /// From now on the last resource of a role takes this long for `online` or `offline`.
    Slow(String, &'static str, Duration),
    /// A fault as in lab files.
    Fault(&'static str),
    /// Another administrator moves a role.
    ColleagueMoves(String),
    /// Another administrator stops a role.
    ColleagueStops(String),
    /// Another administrator pauses a node.
    ColleaguePauses(String),
    CtrlC,
    /// The process ends at once, and `gc` runs this much later.
    Kill(Duration),
}

/// A surprise that comes some time after the test has sent a number of commands.
#[derive(Debug, Clone)]
pub(crate) struct Scheduled {
    /// `None` stands for the first command of the rollback.
    pub(crate) after_commands: Option<usize>,
    pub(crate) delay: Duration,
    pub(crate) surprise: Surprise,
}

impl Surprise {
    /// Schedules it for some seconds after a command; the first is number 1.
    pub(crate) fn after(self, command: usize, delay_s: u64) -> Scheduled {
        Scheduled {
            after_commands: Some(command),
            delay: seconds(delay_s),
            surprise: self,
        }
    }

    /// Schedules it for some seconds after the first command of the rollback.
    pub(crate) fn in_rollback(self, delay_s: u64) -> Scheduled {
        Scheduled {
            after_commands: None,
            ..self.after(0, delay_s)
        }
    }

    /// Returns whether it changes the cluster, and not only the test.
    pub(crate) fn changes_cluster(&self) -> bool {
        self.is_colleague()
            || matches!(
                self,
                Self::NodeFails(_)
                    | Self::RoleFails(_)
                    | Self::Fault(_)
                    | Self::Hangs(..)
                    | Self::Crashes(..)
                    | Self::Slow(..)
            )
    }

    pub(crate) fn is_colleague(&self) -> bool {
        matches!(
            self,
            Self::ColleagueMoves(_) | Self::ColleagueStops(_) | Self::ColleaguePauses(_)
        )
    }

    /// Returns whether it only disturbs the contact for a few seconds.
    pub(crate) fn is_short_loss(&self) -> bool {
        matches!(self, Self::LostContact { time, .. } if *time <= seconds(10))
    }
}

/// Draws a surprise for a plan of about so many commands.
pub(crate) fn draw(rng: &mut Rng, nodes: &[String], roles: &[String], commands: u64) -> Scheduled {
    let node = rng.pick(nodes).unwrap().clone();
    let role = rng.pick(roles).unwrap().clone();
    let surprise = match rng.below(22) {
        kind @ 0..=3 => Surprise::LostContact {
            time: seconds(if kind == 0 {
                rng.between(11, 200)
            } else {
                rng.between(1, 10)
            }),
            hangs: rng.below(2) == 0,
            node: Some(node).filter(|_| rng.below(3) == 0),
        },
        4 => Surprise::SlowContact(seconds(rng.between(5, 120))),
        5 => Surprise::LostRequest,
        6 => Surprise::LostReply,
        7 => Surprise::MissingRight(role),
        8 => Surprise::NodeFails(node),
        9 | 10 => Surprise::RoleFails(role),
        11 => Surprise::ColleagueMoves(role),
        12 => Surprise::ColleagueStops(role),
        13 => Surprise::ColleaguePauses(node),
        14 => Surprise::CtrlC,
        15 | 16 => Surprise::Hangs(role, seconds(*rng.pick(&[4, 20, 10_000]).unwrap())),
        17 | 18 => Surprise::Crashes(role, seconds(rng.between(5, 60))),
        // Polls cannot tell a guest that is slow to start or stop from one that migrates live.
        19 | 20 if role == "guest" => Surprise::RoleFails(role),
        19 => Surprise::Slow(role, "online", seconds(rng.between(5, 150))),
        20 => Surprise::Slow(role, "offline", seconds(rng.between(5, 150))),
        _ => Surprise::Kill(seconds(rng.between(20, 200))),
    };
    // Half of them hit a command that is under way.
    let longest_ms = *rng.pick(&[3_000, 70_000]).unwrap();
    Scheduled {
        after_commands: Some(rng.below(commands + 1).try_into().unwrap()),
        delay: Duration::from_millis(rng.below(longest_ms)),
        surprise,
    }
}
