//! Addresses behind a load balancer in Azure.

use audit::{Options, Report, Verdict};

use super::failure;
use super::windows::{Cluster, Witness};

/// Audits two instances on two nodes in so many subnets, with these ports by the address's name.
fn audit(subnets: usize, ports: &[(&str, &str)]) -> Report {
    let cluster = Cluster::new("2022", 2, subnets, Witness::Cloud);
    let cluster = cluster
        .server("SQL Server", "HR", 1)
        .server("SQL Server", "PAY", 2);
    let mut cluster = cluster.with("Cluster", "CLU1", "DetectedCloudPlatform", "Azure");
    for (name, port) in ports {
        cluster.parameter(&format!("IP Address 1 ({name})"), "ProbePort", port);
    }
    cluster.audit(&Options::default())
}

#[test]
fn an_address_that_moves_within_a_subnet_needs_a_probe_port() {
    let report = audit(1, &[("HR", "59999"), ("PAY", "0")]);
    let summary = report.summary();
    let wanted = "failed: clients do not reach SQL Server (PAY); outages lack the 10 to 15 s";
    assert!(summary.starts_with(wanted), "{report}");
    let fix = &report.findings[0].fix.as_ref().expect("a fix").powershell;
    assert!(
        fix.contains("(PAY)' | Set-ClusterParameter ProbePort 59998"),
        "{report}"
    );
    assert_eq!(
        audit(2, &[("HR", "0"), ("PAY", "0")]).verdict,
        Verdict::Passed
    );
    let unlisted = audit(1, &[]);
    assert_eq!(unlisted.verdict, Verdict::Passed);
    assert!(
        unlisted.to_string().contains("has a ProbePort of its own"),
        "{unlisted}"
    );
}

#[test]
fn a_shared_probe_port_gets_a_free_one_as_its_fix() {
    for (ports, address) in [
        ([("HR", "59999"), ("PAY", "59999"), ("CLU1", "0")], "PAY"),
        (
            [("HR", "59997"), ("PAY", "59999"), ("CLU1", "59999")],
            "PAY",
        ),
    ] {
        let report = audit(1, &ports);
        assert_eq!(report.verdict, Verdict::Failed, "{report}");
        let fix = &report.findings[0].fix.as_ref().expect("a fix").powershell;
        let wanted = format!("({address})' | Set-ClusterParameter ProbePort 59998");
        assert!(fix.contains(&wanted), "{report}");
    }
}

#[test]
fn probe_ports_of_their_own_pass() {
    let report = audit(1, &[("HR", "59999"), ("PAY", "59998"), ("CLU1", "58888")]);
    assert_eq!(report.verdict, Verdict::Passed, "{report}");
    assert!(report.findings.is_empty() && !failure(&report, "node N1 fails").does_harm());
    assert!(!report.to_string().contains("ProbePort"), "{report}");
}

#[test]
fn a_shared_probe_port_is_named_even_if_other_nodes_take_the_role() {
    for (subnets, is_named) in [(1, true), (2, false)] {
        let mut cluster = Cluster::new("2022", 4, subnets, Witness::Cloud)
            .server("SQL Server", "HR", 1)
            .server("SQL Server", "PAY", 2);
        for (name, subnet) in [("HR", 1), ("PAY", subnets)] {
            let address = format!("IP Address {subnet} ({name})");
            cluster.parameter(&address, "ProbePort", "59999");
            cluster.parameter(&address, "Network", &format!("Cluster Network {subnet}"));
        }
        let report = cluster.audit(&Options::default());
        let mut checks = report.advice.iter().map(|it| &it.check);
        assert_eq!(
            checks.any(|it| it == "shared-probe-port"),
            is_named,
            "{report}"
        );
        assert_eq!(report.verdict == Verdict::Failed, is_named, "{report}");
    }
}
