//! `looksalive import --test-plan`: writes the failover test of a cluster.

use std::net::{TcpStream, ToSocketAddrs};
use std::time::Duration;

use clap::{Args, ValueEnum};
use import::{Model, NoteKind, PlanClient, TestPlan};

use super::Refusal;
use crate::terminal::output;

#[derive(Debug, Args)]
pub(super) struct PlanFlags {
    /// Write a failover test for `run --cluster`: moves each role to each of its nodes and back,
    /// and drains each node
    #[arg(long, conflicts_with_all = ["lose", "commands", "query"])]
    pub(super) test_plan: bool,
    /// Move only this role, and drain no node; can be repeated
    #[arg(long = "role", value_name = "NAME", requires = "test_plan")]
    roles: Vec<String>,
    /// Migrate each virtual machine to each host; default with more than 8: as few as try each
    /// volume on each host
    #[arg(long, requires = "test_plan", conflicts_with = "roles")]
    all_guests: bool,
    /// Add these rounds, each on every node in turn
    #[arg(
        long,
        value_enum,
        value_name = "ROUNDS",
        value_delimiter = ',',
        requires = "test_plan"
    )]
    with: Vec<Round>,
    /// Add no TCP clients for file servers and SQL Server
    #[arg(long, requires = "test_plan")]
    no_clients: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Round {
    Drains,
    Restarts,
    PowerOffs,
    Partitions,
}

impl PlanFlags {
    /// Returns the plan. With `is_near`, this machine reaches the cluster, and tries the clients.
    pub(super) fn lab_file(&self, model: &Model, is_near: bool) -> Result<String, Refusal> {
        let running = || {
            model
                .snapshot
                .groups
                .iter()
                .filter(|it| !it.core && it.state != admin_api::GroupState::Offline)
                .map(|it| &it.name)
        };
        let find = |name: &String| {
            running()
                .find(|it| model.real_name(it).eq_ignore_ascii_case(name))
                .cloned()
                .ok_or_else(|| {
                    Refusal::of(format!(
                        "there is no running role {name}, but {}",
                        base::some_of(&Vec::from_iter(
                            running().map(|it| model.real_name(it).to_owned())
                        ))
                    ))
                })
        };
        let roles: Vec<String> = self.roles.iter().map(find).collect::<Result<_, _>>()?;
        let mut clients = model.plan_clients();
        clients.retain(|it| {
            !self.no_clients
                && (roles.is_empty() || roles.contains(&it.role))
                && (!is_near || answers(it))
        });
        let has = |round| self.with.contains(&round);
        let plan = model.test_plan(&TestPlan {
            drains: roles.is_empty() || has(Round::Drains),
            restarts: has(Round::Restarts),
            power_offs: has(Round::PowerOffs),
            partitions: has(Round::Partitions),
            all_guests: self.all_guests,
            roles,
            clients,
        })?;
        let doubts = model.notes.all();
        super::tell(doubts.filter(|it| it.kind == NoteKind::Inconclusive));
        for what in &plan.untested {
            output::error(&format!(
                "not tested: {}",
                what.replace(char::is_control, " ")
            ));
        }
        Ok(plan.text)
    }
}

/// Returns a generated plan with YAML's escapes for all characters outside ASCII, which occur only
/// in quotes and comments. The `>` of Windows PowerShell would garble them.
pub(super) fn in_ascii(plan: &str) -> String {
    let mut escaped = String::with_capacity(plan.len());
    for character in plan.chars() {
        match u32::from(character) {
            0..0x80 => escaped.push(character),
            code @ 0x80..0x1_0000 => escaped += &format!("\\u{code:04X}"),
            code => escaped += &format!("\\U{code:08X}"),
        }
    }
    escaped
}

fn answers(PlanClient { role, host, port }: &PlanClient) -> bool {
    let mut addresses = (host.as_str(), *port)
        .to_socket_addrs()
        .into_iter()
        .flatten();
    let answers =
        addresses.any(|it| TcpStream::connect_timeout(&it, Duration::from_secs(2)).is_ok());
    if !answers {
        output::error(&format!(
            "{role} gets no client, because {host}:{port} does not answer this machine; add a \
             `workload` with its `port`"
        ));
    }
    answers
}
