//! Addresses behind a load balancer.

use std::time::Duration;

use lab_report::report::{RunReport, Verdict};

/// Plays steps on a role whose address has these properties, on a network with these keys.
fn play(network: &str, properties: &str, steps: &str) -> RunReport {
    let text = format!(
        "lab: 6
name: probes
networks: {{ lan: {{ subnet: 10.0.0.0/24, {network} }} }}
nodes: {{ 'n[1-2]': {{ networks: [lan] }}, web: {{ kind: client, networks: [lan] }} }}
cluster:
  name: C
  address: 10.0.0.100
  witness: {{ cloud: account }}
  roles:
    app:
      resources:
        ip: {{ type: IP Address, address: 10.0.0.101, properties: {{ {properties} }} }}
scenario:
{steps}"
    );
    let checked = lab_file::check("probes", text.as_bytes());
    assert!(
        checked.diagnostics.is_empty(),
        "{}",
        lab_file::render::render(&checked, false)
    );
    sim::play(&checked.lab.unwrap(), sim::Options::new(1)).unwrap()
}

#[test]
fn clients_wait_two_to_three_probes_longer_after_a_failover() {
    let outage = |network, offset: u64| {
        let steps = format!(
            "  - run: {}s\n  - fault: {{ node: owner-of(app), do: power-off }}\n  \
             - expect: {{ role: app, is: online, node: changed }}",
            30 + offset
        );
        let report = play(
            network,
            "ProbePort: 59999, SubnetMask: 255.255.255.255",
            &steps,
        );
        assert_eq!(report.verdict, Verdict::Passed);
        let failover = report.failovers.iter().find(|it| it.group == "app");
        failover.unwrap().total.unwrap().duration()
    };
    for offset in 0..5 {
        let plain = outage("load-balancer: false", offset);
        for (keys, seconds) in [
            ("load-balancer: true", 10..=15),
            ("load-balancer: true, probe-interval: 15s", 30..=45),
        ] {
            // The labs settle at different times, so heartbeats may differ by one interval.
            let longer = (outage(keys, offset) - plain).as_secs_f64();
            let range = f64::from(*seconds.start()) - 1.0..=f64::from(*seconds.end()) + 1.0;
            assert!(range.contains(&longer), "{keys}: {longer} s");
        }
        assert!(plain > Duration::from_secs(15));
    }
}

#[test]
fn without_a_probe_port_the_role_is_online_and_unreachable_until_it_restarts_with_one() {
    let online = "  - expect: { role: app, is: online, within: 1m }\n";
    let set = "  - { do: set, resource: app/ip, property: ProbePort, value: 59999 }\n";
    for steps in [online.to_owned(), format!("{set}{online}")] {
        let report = play("load-balancer: true", "", &steps);
        let detail = report
            .steps
            .iter()
            .find_map(|it| it.detail.clone().filter(|_| it.verdict == Verdict::Failed));
        assert!(
            detail.unwrap().contains("without a ProbePort"),
            "{report:?}"
        );
    }
    let restart = "  - { do: offline, role: app }\n  - { do: online, role: app }\n";
    let report = play(
        "load-balancer: true",
        "",
        &format!("{set}{restart}{online}"),
    );
    assert_eq!(report.verdict, Verdict::Passed);
}
