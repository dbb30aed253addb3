//! Cases for the event log and the cluster log: event ids, and the format of log lines.

mod consequences;
mod phrases;
mod resources;
mod service;

use super::{EVENTUALLY, PROGRAM, SAMPLE, SINCE_2008, break_once, secs};
use crate::case::{Case, Mark, Source, Stop};
use crate::evidence::{Evidence, Exact};
use crate::lab::Lab;
use crate::observation::{Observation, Sign};
use crate::trial::Trial;
use base::{Generation, GroupState, Notice, ResourceEvent};
use consequences::Consequence;

pub(super) fn cases() -> Vec<Case> {
    let tables = [resources::EVENTS, service::EVENTS];
    let mut cases: Vec<Case> = tables.into_iter().flatten().map(event).collect();
    cases.extend([
        the_cluster_log_has_the_documented_lines(),
        the_cluster_log_of_2003_has_short_tags_and_no_levels(),
        the_cluster_log_says_what_tests_look_for(),
        the_cluster_log_tells_who_speaks(),
        phrases::the_cluster_log_has_the_usual_phrases(),
        an_address_of_another_subnet_is_told(),
    ]);
    cases
}

/// Returns the situation in which the case `events/ID` expects this event, as a clause that follows
/// "when".
#[must_use]
pub fn when_logged(id: u16) -> Option<&'static str> {
    let mut all = resources::EVENTS.iter().chain(service::EVENTS);
    all.find(|it| it.id.value == id).map(|it| it.what)
}

/// An event, how a case provokes it, and what follows.
struct Logged {
    /// The event id; marked as inferred if it is documented, but not for this situation.
    id: Exact<u16>,
    what: &'static str,
    generations: &'static [Generation],
    clauses: &'static [&'static str],
    lab: fn() -> Lab,
    /// The steps that provoke the event.
    play: fn(&mut Trial<'_>) -> Result<(), Stop>,
    /// The consequence that Microsoft's text of the event names, if it names one.
    consequence: Option<Consequence>,
}

const fn logged(
    id: Exact<u16>,
    what: &'static str,
    clauses: &'static [&'static str],
    lab: fn() -> Lab,
    play: fn(&mut Trial<'_>) -> Result<(), Stop>,
) -> Logged {
    Logged {
        id,
        what,
        generations: SAMPLE,
        clauses,
        lab,
        play,
        consequence: None,
    }
}

impl Logged {
    const fn of(mut self, generations: &'static [Generation]) -> Self {
        self.generations = generations;
        self
    }

    const fn then(mut self, consequence: Consequence) -> Self {
        self.consequence = Some(consequence);
        self
    }
}

const LIST: &[Source] = &[("9", Mark::Stated)];

/// Injects a fault.
fn fault(trial: &mut Trial<'_>, fault: &str) -> Result<(), Stop> {
    trial.fault(fault)
}

/// Runs an action that the cluster must accept.
fn act(trial: &mut Trial<'_>, action: &str) -> Result<(), Stop> {
    trial.act(action)
}

fn offline(trial: &mut Trial<'_>, group: &str) -> Result<(), Stop> {
    trial.act(format!("{{ do: offline, group: {group} }}"))?;
    trial.needs(secs(60), "the group is offline", |seen| !seen.online(group))?;
    trial.run(secs(5));
    Ok(())
}

fn event(logged: &'static Logged) -> Case {
    let id = logged.id.value;
    let what = logged.what;
    let then = logged.consequence.map(|it| format!("; {}", it.words));
    let then = then.unwrap_or_default();
    Case {
        id: format!("events/{id}"),
        title: format!("Event {id} is logged when {what}, and not before{then}"),
        clauses: logged.clauses,
        source: LIST,
        generations: logged.generations,
        run: Box::new(move |trial| {
            trial.form(&(logged.lab)())?;
            trial.run(secs(30));
            let before = trial.logged(0, id);
            // A count of zero is only inferred, because other roles of a real cluster may log the
            // event.
            let what = format!("events {id} of a healthy lab");
            trial.equal_to(&what, before.len(), Evidence::Inferred.of(0))?;
            let mark = trial.mark();
            (logged.play)(trial)?;
            let writers = |seen: &Observation| seen.showing(mark, Sign::Logged(id));
            let bound = trial.lengthened(EVENTUALLY);
            trial.run_until(bound, |seen| !writers(seen).is_empty());
            trial.must_show(|trial| trial.logs(mark, logged.id))?;
            // A rehearsal has no events.
            let writer = writers(trial.seen()).into_iter().next();
            let writer = writer.unwrap_or_else(|| "n1".to_owned());
            logged
                .consequence
                .map_or(Ok(()), |it| it.assert(trial, &writer))
        }),
    }
}

/// Returns whether a line has the form `pppppppp.tttttttt::YYYY/MM/DD-HH:MM:SS.mmm LEVEL [COMP]
/// text`.
fn is_line(line: &str) -> bool {
    let shape = "hhhhhhhh.hhhhhhhh::dddd/dd/dd-dd:dd:dd.ddd ";
    let fits = |(wanted, is): (char, char)| match wanted {
        'h' => is.is_ascii_hexdigit(),
        'd' => is.is_ascii_digit(),
        other => is == other,
    };
    let (Some(stamp), Some(rest)) = (line.get(..shape.len()), line.get(shape.len()..)) else {
        return false;
    };
    let level = ["DBG   [", "INFO  [", "WARN  [", "ERR   ["];
    let level = level.iter().find_map(|level| rest.strip_prefix(level));
    let text = level.and_then(|rest| rest.split_once("] "));
    let named = text.is_some_and(|(component, text)| {
        let is_tag = |it: char| it.is_ascii_uppercase() || it.is_ascii_lowercase();
        !component.is_empty() && component.chars().all(is_tag) && !text.is_empty()
    });
    shape.chars().zip(stamp.chars()).all(fits) && named
}

fn the_cluster_log_has_the_documented_lines() -> Case {
    Case {
        id: "events/the-cluster-log-has-the-documented-lines".into(),
        title: "Every line of the cluster log has process and thread, date and time, level, \
                component and text in the documented form"
            .into(),
        clauses: &["SVC-3"],
        source: &[("9", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).program(""))?;
            trial.power_off(&["n3".into()])?;
            trial.run(secs(90));
            for node in ["n1", "n2", "n3"] {
                let log = trial.cluster_log(node)?;
                let wrong = log.iter().find(|line| !is_line(line)).cloned();
                trial.check(&format!("{node} has a log"), log.len() > 10)?;
                trial.equal("the first line of another form", wrong, None)?;
            }
            Ok(())
        }),
    }
}

/// Returns whether a line has the form `pid.tid::YYYY/MM/DD-HH:MM:SS.mmm [TAG] text`. A resource's
/// type and name may replace the tag.
fn is_line_of_2003(line: &str) -> bool {
    let Some((ids, rest)) = line.split_once("::") else {
        return false;
    };
    let is_id = |id: &str| u32::from_str_radix(id, 16).is_ok() && !id.starts_with('0');
    let ids = ids.split_once('.');
    let shape = "dddd/dd/dd-dd:dd:dd.ddd ";
    let (Some(when), Some(rest)) = (rest.get(..shape.len()), rest.get(shape.len()..)) else {
        return false;
    };
    let fits = |(wanted, is): (char, char)| match wanted {
        'd' => is.is_ascii_digit(),
        other => is == other,
    };
    let tagged = rest
        .strip_prefix('[')
        .and_then(|rest| rest.split_once("] "));
    let named = tagged.is_some_and(|(tag, _)| tag.chars().all(|it| it.is_ascii_uppercase()));
    let of_resource = rest.contains(">: ") && !rest.starts_with('[');
    ids.is_some_and(|(process, thread)| is_id(process) && is_id(thread))
        && shape.chars().zip(when.chars()).all(fits)
        && (named || of_resource)
}

fn the_cluster_log_of_2003_has_short_tags_and_no_levels() -> Case {
    Case {
        id: "events/the-cluster-log-of-2003-has-short-tags-and-no-levels".into(),
        title: "A line of the cluster log up to 2003 has process and thread without padding, date \
                and time, no level, and a short tag or the type and name of a resource"
            .into(),
        clauses: &["SVC-3"],
        source: &[("9", Mark::Excerpt), ("13", Mark::Stated)],
        generations: &[Generation::V2003],
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).program(""))?;
            trial.power_off(&["n3".into()])?;
            trial.run(secs(90));
            for node in ["n1", "n2", "n3"] {
                let log = trial.cluster_log(node)?;
                let wrong = log.iter().find(|line| !is_line_of_2003(line)).cloned();
                trial.check(&format!("{node} has a log"), log.len() > 10)?;
                trial.equal("the first line of another form", wrong, None)?;
            }
            let log = trial.cluster_log("n1")?.join("\n");
            for tag in ["[FM] ", "[NM] ", "[DM] "] {
                trial.check(&format!("somebody speaks as {tag}"), log.contains(tag))?;
            }
            Ok(())
        }),
    }
}

/// Pairs of a node and a text that its cluster log must contain, mostly a component's tag. The
/// lines are about a lost peer, a program and lost quorum.
const SPEAKERS: &[(&str, &str)] = &[
    ("n1", "[NETFTAPI] "),
    ("n1", "[IM] "),
    ("n1", "[NDP] "),
    ("n1", "[RCM] "),
    ("n1", "[RHS] "),
    ("n1", "[RES] Generic Application <prog>: "),
    ("n1", "[DM] "),
    ("n1", "[QUORUM] Node 1: Lost quorum (1)"),
    ("n1", " lost quorum (status = 5925)"),
    ("n1", "[CORE] "),
];

fn the_cluster_log_tells_who_speaks() -> Case {
    Case {
        id: "events/the-cluster-log-tells-who-speaks".into(),
        title:
            "The network driver, the interface manager, resource hosts, resource DLLs, resource \
                control, the database and quorum each speak under a tag of their own; a service \
                that loses quorum says so before it ends"
                .into(),
        clauses: &["SVC-3"],
        source: &[("9", Mark::Stated), ("13", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            let owners = "owners: { preferred: n1 },";
            trial.form(&Lab::of(3).program_in_group(owners, ""))?;
            trial.run(secs(30));
            trial.power_off(&["n2".into(), "n3".into()])?;
            trial.run(secs(60));
            for (node, words) in SPEAKERS {
                let log = trial.cluster_log(node)?;
                let logged = log.iter().any(|line| line.contains(words));
                trial.check(&format!("{node} says `{words}`"), logged)?;
            }
            Ok(())
        }),
    }
}

fn the_cluster_log_says_what_tests_look_for() -> Case {
    Case {
        id: "events/the-cluster-log-says-what-tests-look-for".into(),
        title:
            "The cluster log says in the documented words that a resource came online, that its \
                IsAlive failed and that its group was moved"
                .into(),
        clauses: &["SVC-3", "TOP-2"],
        source: &[("9", Mark::Stated), ("1.2", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).program("restart: { limit: 3 }"))?;
            let owner = trial.owner("app")?;
            break_once(trial, PROGRAM)?;
            trial.needs(EVENTUALLY, "the program is online again", |seen| {
                seen.online("app")
            })?;
            let log = trial.cluster_log(&owner)?.join("\n");
            for words in ["has come online", "IsAlive has indicated failure"] {
                trial.check(&format!("the log says `{words}`"), log.contains(words))?;
            }
            let to = if owner == "n1" { "n2" } else { "n1" };
            trial.act(format!("{{ do: move, group: app, to: {to} }}"))?;
            trial.needs(EVENTUALLY, "the group is there", |seen| {
                seen.owner("app") == Some(to) && seen.online("app")
            })?;
            let log = trial.cluster_log(to)?.join("\n");
            let words = "Group move for app has completed";
            trial.check(&format!("the log says `{words}`"), log.contains(words))
        }),
    }
}

fn an_address_of_another_subnet_is_told() -> Case {
    Case {
        id: "events/1045".into(),
        title: "Event 1045 is logged by each owner for the one of two addresses whose network it \
                has no interface on"
            .into(),
        clauses: &["SVC-3", "TOP-2"],
        source: LIST,
        generations: SAMPLE,
        run: Box::new(|trial| {
            let resources = "east: { type: ip-address, address: 10.10.1.101 }, \
                west: { type: ip-address, address: 10.10.2.101 }, \
                name: { type: network-name, name: FS1, depends: east or west }";
            let owners = "owners: { preferred: [n1, n3] }";
            let group = format!("{{ {owners}, resources: {{ {resources} }} }}");
            trial.start(&Lab::of(4).two_sites().group("fs", &group))?;
            trial.needs(EVENTUALLY, "the name is online", |seen| {
                seen.group_state("fs") == GroupState::Online
            })?;
            for (owner, address) in [("n1", "fs/west"), ("n3", "fs/east")] {
                let mark = if owner == "n1" { 0 } else { trial.mark() };
                trial.act(format!("{{ do: move, group: fs, to: {owner} }}"))?;
                trial.within(EVENTUALLY, "the group is online there", |seen| {
                    seen.owner("fs") == Some(owner) && seen.group_state("fs") == GroupState::Online
                })?;
                let resource = trial.id(address)?;
                let event = ResourceEvent::NoInterface;
                let expected = Notice::OfResource { resource, event };
                let told = trial.events(mark, |it| it.event_id() == Some(1045));
                let told: Vec<_> = told.iter().filter(|it| it.node == owner).collect();
                trial.check("it is told", !told.is_empty())?;
                let right = told.iter().all(|it| it.notice == expected);
                trial.check("of the address of the other subnet", right)?;
                let runs = trial.seen().running(address) > 0;
                trial.check("that address is not online", !runs)?;
            }
            Ok(())
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lines_of_the_documented_form_are_taken() {
        let good = "00000401.00000a10::2026/01/01-00:00:00.218 INFO  [RCM] all is well";
        assert!(is_line(good));
        for bad in [
            "401.a10::2026/01/01-00:00:00.218 INFO  [RCM] all is well",
            "00000401.00000a10::2026/01/01-00:00:00.218 INFO [RCM] all is well",
            "00000401.00000a10::01/01/2026-00:00:00.218 INFO  [RCM] all is well",
            "00000401.00000a10::2026/01/01-00:00:00.218 INFO  RCM all is well",
            "00000401.00000a10::2026/01/01-00:00:00.218 NOTE  [RCM] all is well",
            "",
        ] {
            assert!(!is_line(bad), "{bad}");
        }
    }
}
