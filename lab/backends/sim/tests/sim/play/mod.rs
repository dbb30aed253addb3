//! What the words of scenarios mean, shown in the virtual world.

mod administrators;
mod attempts;
mod cluster_log;
mod entry_points;
mod events;
mod eviction;
mod failover_reports;
mod late_report;
mod leases;
mod lost_owners;
mod majority;
mod operations;
mod quarantine;
mod secondaries;
mod settings;
mod sides;
mod spelling;
mod state_dump;
mod steps;
mod story;
mod summary;
mod types;
mod verdicts;
mod watchdog;
mod weights;
mod whole_run;
