//! Runs the `check` and `checkpoint` commands of a drill.

use base::Timestamp;
use lab_file::model::DrillCommand;

use super::Player;
use super::exec::Run;

pub(super) struct CommandStep<'s> {
    command: &'s DrillCommand,
    row: usize,
    /// Clients pause for a check, which could otherwise meet a lock or half of a write.
    is_check: bool,
    began: Timestamp,
    run: Option<Run>,
}

impl<'s> CommandStep<'s> {
    pub(super) fn new(
        command: &'s DrillCommand,
        is_check: bool,
        row: usize,
        began: Timestamp,
    ) -> Self {
        Self {
            command,
            row,
            is_check,
            began,
            run: None,
        }
    }

    /// Returns whether the step is over.
    pub(super) fn poll(&mut self, player: &mut Player<'_>) -> bool {
        if self.is_check && !player.set_clients_paused(true) {
            return false;
        }
        if !self
            .run
            .get_or_insert_with(|| Run::of_drill(player.target, self.command))
            .poll_action(player, self.row)
        {
            return false;
        }
        player.set_clients_paused(false);
        if !self.is_check {
            player.drill.checkpoint = self.began..player.now();
        }
        true
    }
}
