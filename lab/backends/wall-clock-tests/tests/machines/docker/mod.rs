//! Labs of containers, driven by the commands that people use. Without a container engine these
//! tests do not apply: they are listed as ignored. `scripts/test docker-tests` starts an engine.

mod clean;
mod engine;
mod images;
mod kept;
mod machines;
mod others;

use libtest_mimic::Trial;

use crate::{Test, driven, trial, twenty_roles};

pub(crate) fn all() -> Vec<Trial> {
    let is_ignored = !engine::answers();
    let trials = TESTS.map(|it| trial("docker::", it).with_ignored_flag(is_ignored));
    trials.into()
}

const TESTS: [Test; 19] = [
    (twenty_roles::NAME, || twenty_roles::run("docker")),
    (
        "machines_get_what_the_file_says_with_an_image_and_without",
        images::machines_get_what_the_file_says_with_an_image_and_without,
    ),
    (
        "a_musl_image_keeps_its_files_environment_and_user",
        images::a_musl_image_keeps_its_files_environment_and_user,
    ),
    (
        "an_image_needs_no_shell_but_has_to_have_its_users",
        images::an_image_needs_no_shell_but_has_to_have_its_users,
    ),
    (
        "a_missing_image_is_named_by_check_and_pulled_with_progress",
        images::a_missing_image_is_named_by_check_and_pulled_with_progress,
    ),
    (
        "a_volume_is_as_it_was_after_a_restore_and_an_update",
        kept::a_volume_is_as_it_was_after_a_restore_and_an_update,
    ),
    (
        "a_pruned_container_is_refused_and_its_volume_is_salvaged",
        kept::a_pruned_container_is_refused_and_its_volume_is_salvaged,
    ),
    ("a_test_suite_waits_for_a_lab_and_checks_it", || {
        driven::a_test_suite_waits_for_a_lab_and_checks_it("docker");
    }),
    (
        "a_lab_of_containers_is_broken_and_healed_and_leaves_nothing",
        clean::a_lab_of_containers_is_broken_and_healed_and_leaves_nothing,
    ),
    (
        "a_lab_that_dies_at_any_deed_is_removed_by_gc",
        clean::a_lab_that_dies_at_any_ledger_entry_is_removed_by_gc,
    ),
    (
        "an_interrupt_in_the_middle_of_up_leaves_nothing",
        clean::an_interrupt_in_the_middle_of_up_leaves_nothing,
    ),
    (
        "containers_of_a_killed_daemon_end_and_gc_removes_them",
        clean::containers_of_a_killed_daemon_end_and_gc_removes_them,
    ),
    (
        "two_labs_are_up_side_by_side",
        clean::two_labs_are_up_side_by_side,
    ),
    (
        "containers_have_only_network_privileges_and_no_network",
        machines::containers_have_only_network_privileges_and_no_network,
    ),
    (
        "containers_with_adapters_have_their_addresses_and_lose_them_with_their_power",
        machines::containers_with_adapters_have_their_addresses_and_lose_them_with_their_power,
    ),
    (
        "clients_and_the_directory_are_in_containers_of_their_own",
        others::clients_and_the_directory_are_in_containers_of_their_own,
    ),
    (
        "a_container_that_somebody_kills_is_a_machine_without_power",
        machines::a_container_that_somebody_kills_is_a_machine_without_power,
    ),
    (
        "a_scenario_has_the_same_verdicts_as_in_virtual_time",
        machines::a_scenario_has_the_same_verdicts_as_in_virtual_time,
    ),
    (
        "commands_run_on_the_machine_and_a_fault_that_is_refused_names_the_backend",
        machines::commands_run_on_the_machine_and_a_fault_that_is_refused_names_the_backend,
    ),
];
