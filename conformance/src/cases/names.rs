//! Cases for the DNS registration of network names, and for its failures.
//!
//! A *mark* is a position in the list of the cluster's events; what comes after it is new.

use super::domain::{NAME, is_online};
use super::{ALL, EVENTUALLY, SINCE_2008, SINCE_2012, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::Lab;
use crate::trial::Trial;
use base::{Generation, Notice, ResourceState};

pub(super) fn cases() -> Vec<Case> {
    vec![
        a_name_is_registered_when_it_comes_online(),
        a_name_that_cannot_be_registered_is_online_all_the_same(),
        a_required_registration_that_fails_fails_the_resource(),
        a_registration_that_is_not_required_fails_nothing(),
        records_are_sent_again_once_a_day(),
        a_lost_record_is_back_after_a_day(),
        a_name_has_service_principal_names(),
        a_refused_registration_is_tried_again(),
        a_distributed_name_has_the_addresses_of_the_nodes(),
    ]
}

const ONLY_2003: &[Generation] = &[Generation::V2003];
const ADDRESS: &str = "10.10.1.101";

/// Returns a lab with a group `fs` that has an address and a name with these properties.
fn with_name(properties: &str) -> Lab {
    let resources = format!(
        "ip: {{ type: ip-address, address: 10.10.1.101 }}, \
         name: {{ type: network-name, name: FS1, depends: ip, properties: {{ {properties} }} }}"
    );
    Lab::of(3).group("fs", &format!("{{ resources: {{ {resources} }} }}"))
}

fn not_registered(notice: &Notice) -> bool {
    matches!(notice, Notice::NetworkName { .. })
}

/// Takes the name offline, injects a DNS fault and brings the name online. Returns the mark before
/// Online.
fn come_online_while(trial: &mut Trial<'_>, fault: &str) -> Result<usize, Stop> {
    trial.act("{ do: offline, group: fs }")?;
    trial.needs(secs(60), "the name is offline", |seen| {
        seen.state(NAME) == ResourceState::Offline
    })?;
    trial.fault(format!("{{ directory: dns, do: {fault} }}"))?;
    let mark = trial.mark();
    trial.act("{ do: online, group: fs }")?;
    Ok(mark)
}

/// Asserts that a failed registration is reported after the mark, with `event` if that is given.
fn is_told(trial: &mut Trial<'_>, mark: usize, event: Option<u16>) -> Result<(), Stop> {
    let fits = move |notice: &Notice| {
        not_registered(notice) && event.is_none_or(|event| notice.event_id() == Some(event))
    };
    trial.within(secs(60), "the failed registration is reported", |seen| {
        seen.since(mark).any(|logged| fits(&logged.notice))
    })
}

fn a_name_is_registered_when_it_comes_online() -> Case {
    Case {
        id: "names/a-name-is-registered-when-it-comes-online".into(),
        title: "A virtual server's name is registered in DNS whenever it comes online: a server \
                that takes it hears of it, and one that does not is told of"
            .into(),
        clauses: &["OS-3"],
        source: &[],
        generations: ALL,
        run: Box::new(|trial| {
            trial.form(&with_name("HostRecordTTL: 300"))?;
            let started = trial.events(0, not_registered).len();
            trial.equal("registrations that failed", started, 0)?;
            trial.resolves("FS1", &[ADDRESS])?;
            trial.resolves("FS2", &[])?;
            let mark = come_online_while(trial, "refuse-updates")?;
            is_online(trial)?;
            is_told(trial, mark, None)?;
            trial.act("{ do: heal }")?;
            trial.act("{ do: offline, group: fs }")?;
            trial.run(secs(5));
            let mark = trial.mark();
            trial.act("{ do: online, group: fs }")?;
            is_online(trial)?;
            let failed = trial.events(mark, not_registered).len();
            trial.equal("registrations that failed after healing", failed, 0)
        }),
    }
}

fn a_name_that_cannot_be_registered_is_online_all_the_same() -> Case {
    Case {
        id: "names/a-name-that-cannot-be-registered-is-online-all-the-same".into(),
        title: "A name server that is silent or refuses costs a warning and not the resource"
            .into(),
        clauses: &["OS-3"],
        source: &[("8", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&with_name("HostRecordTTL: 300"))?;
            for (fault, event) in [("down", 1258), ("refuse-updates", 1257)] {
                let mark = come_online_while(trial, fault)?;
                is_online(trial)?;
                is_told(trial, mark, Some(event))?;
                trial.act("{ do: heal }")?;
            }
            trial.stays(secs(120), "the name is online", |seen| {
                seen.state(NAME) == ResourceState::Online
            })
        }),
    }
}

fn a_required_registration_that_fails_fails_the_resource() -> Case {
    Case {
        id: "names/a-required-registration-that-fails-fails-the-resource".into(),
        title: "With RequireDNS a name that cannot be registered does not come online".into(),
        clauses: &["ADDR-4"],
        source: &[("8", Mark::Stated)],
        generations: ONLY_2003,
        run: Box::new(|trial| {
            trial.form(&with_name("RequireDNS: 1"))?;
            come_online_while(trial, "refuse-updates")?;
            trial.within(EVENTUALLY, "the name has failed", |seen| {
                seen.state(NAME) == ResourceState::Failed
            })?;
            trial.act("{ do: heal }")?;
            trial.act("{ do: online, group: fs }")?;
            is_online(trial)
        }),
    }
}

fn a_registration_that_is_not_required_fails_nothing() -> Case {
    Case {
        id: "names/a-registration-that-is-not-required-fails-nothing".into(),
        title: "Without RequireDNS a name that cannot be registered comes online".into(),
        clauses: &["ADDR-4"],
        source: &[("8", Mark::Stated)],
        generations: ONLY_2003,
        run: Box::new(|trial| {
            trial.form(&with_name("RequireDNS: 0"))?;
            come_online_while(trial, "refuse-updates")?;
            is_online(trial)
        }),
    }
}

fn records_are_sent_again_once_a_day() -> Case {
    Case {
        id: "names/records-are-sent-again-once-a-day".into(),
        title: "A name that is online sends its records again every 24 hours: a name server that \
                refuses them is found then and no sooner, and with RequireDNS the name fails"
            .into(),
        clauses: &["ADDR-3", "ADDR-4", "NAME-1"],
        source: &[("2", Mark::Secondary)],
        generations: ONLY_2003,
        run: Box::new(|trial| {
            for (required, fails) in [(0, false), (1, true)] {
                let properties = format!("properties: {{ RequireDNS: {required} }}");
                let resources = format!(
                    "ip: {{ type: ip-address, address: 10.10.1.101 }}, \
                     name: {{ type: network-name, name: FS1, depends: ip, {properties} }}"
                );
                let group = format!("{{ resources: {{ {resources} }} }}");
                trial.form(&Lab::of(1).domain().group("fs", &group))?;
                // Wait until the cluster's own name is registered too.
                trial.run(secs(60));
                let mark = trial.mark();
                trial.fault("{ directory: dns, do: refuse-updates }")?;
                trial.run(secs(23 * 3_600 + 1_800));
                let early = trial.events(mark, not_registered).len();
                trial.equal("registrations that failed before", early, 0)?;
                trial.run(secs(3_600));
                let told = trial.events(mark, not_registered).len();
                trial.check("one fails after a day", told > 0)?;
                let failed = trial.events(mark, |notice| {
                    matches!(notice, Notice::IsAliveFailed { .. })
                });
                trial.equal("whether the name failed", !failed.is_empty(), fails)?;
            }
            Ok(())
        }),
    }
}

fn a_lost_record_is_back_after_a_day() -> Case {
    Case {
        id: "names/a-lost-record-is-back-after-a-day".into(),
        title: "A record that the name server has lost is there after 24 hours, and no sooner"
            .into(),
        clauses: &["ADDR-3", "OS-3"],
        source: &[("2", Mark::Secondary)],
        generations: ONLY_2003,
        run: Box::new(|trial| {
            let resources = format!(
                "ip: {{ type: ip-address, address: {ADDRESS} }}, \
                 name: {{ type: network-name, name: FS1, depends: ip }}"
            );
            let group = format!("{{ start: false, resources: {{ {resources} }} }}");
            trial.start(&Lab::of(1).domain().group("fs", &group))?;
            trial.needs(EVENTUALLY, "the cluster forms", |seen| seen.up("n1"))?;
            come_online_while(trial, "lose-updates")?;
            is_online(trial)?;
            trial.act("{ do: heal }")?;
            trial.run(secs(23 * 3_600 + 1_800));
            trial.resolves("FS1", &[])?;
            trial.run(secs(3_600));
            trial.resolves("FS1", &[ADDRESS])
        }),
    }
}

fn a_name_has_service_principal_names() -> Case {
    Case {
        id: "names/a-name-has-service-principal-names".into(),
        title: "The service principal names of a virtual server are on its computer account".into(),
        clauses: &["OS-4"],
        source: &[("8", Mark::Secondary)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&super::domain::in_domain(""))?;
            trial.has_service("HOST/FS1", Some("FS1$"))?;
            trial.has_service("HOST/fs1.corp.example", Some("FS1$"))?;
            trial.has_service("HOST/FS2", None)
        }),
    }
}

fn a_refused_registration_is_tried_again() -> Case {
    Case {
        id: "names/a-refused-registration-is-tried-again".into(),
        title: "A registration that DNS refuses is tried and logged again every 15 minutes".into(),
        clauses: &["OS-3"],
        source: &[("16", Mark::Secondary)],
        generations: SINCE_2012,
        run: Box::new(|trial| {
            let ip = format!("ip: {{ type: ip-address, address: {ADDRESS} }}");
            let name = "name: { type: network-name, name: FS1, depends: ip }";
            let group = format!("{{ start: false, resources: {{ {ip}, {name} }} }}");
            trial.start(&Lab::of(3).domain().group("fs", &group))?;
            trial.run(secs(60));
            let mark = come_online_while(trial, "refuse-updates")?;
            trial.run(secs(16 * 60));
            let attempts = trial.events(mark, not_registered).len();
            trial.equal("the number of failed registrations", attempts, 2)?;
            trial.act("{ do: heal }")?;
            trial.resolves("FS1", &[])?;
            trial.run(secs(15 * 60));
            trial.resolves("FS1", &[ADDRESS])
        }),
    }
}

fn a_distributed_name_has_the_addresses_of_the_nodes() -> Case {
    Case {
        id: "names/a-distributed-name-has-the-addresses-of-the-nodes".into(),
        title:
            "A distributed network name has a record for every node's address on the client network"
                .into(),
        clauses: &["OS-3"],
        source: &[("16", Mark::Stated)],
        generations: SINCE_2012,
        run: Box::new(|trial| {
            let group = "{ resources: { name: { type: distributed-network-name, name: DB1 } } }";
            trial.form(&Lab::of(2).second_network().domain().group("db", group))?;
            trial.within(EVENTUALLY, "the name is online", |seen| seen.online("db"))?;
            trial.resolves("DB1", &["10.10.1.1", "10.10.1.2"])
        }),
    }
}
