//! Resource types that lab files and administrators register.

use std::time::Duration;

use base::code;
use lab_backend::Backend;
use lab_file::model::Action;
use lab_report::report::Verdict;
use lab_session::Session;
use lab_session::session::{Of, PlainReply};
use sim::{Options, World};
use top::api::{AdminCommand, AdminReply};
use top::rcm::model::ResourceSettings;

const LAB: &str = include_str!("../../../../../../fixtures/labs/good/registered-types.lab.yaml");
const BOUND: Duration = Duration::from_secs(120);

fn lab(text: &str) -> lab_file::model::Lab {
    lab_file::check("x.lab.yaml", text.as_bytes()).lab.unwrap()
}

fn running() -> Session<World> {
    let mut session = sim::open(lab(LAB), Options::new(1)).unwrap();
    wait(&mut session);
    session
}

fn wait(session: &mut Session<World>) {
    let until = session.world().now() + BOUND;
    session.run_to(until);
}

/// The error number of the answer; 0 for success.
fn ask(session: &mut Session<World>, command: AdminCommand) -> u32 {
    let request = session.request(command).unwrap();
    assert!(session.run_until(BOUND, |it| it.answer(request).is_some()));
    match session.answer(request) {
        Some(AdminReply::Refused { code, .. }) => *code,
        _ => code::SUCCESS,
    }
}

fn register(name: &str) -> AdminCommand {
    AdminCommand::CreateResourceType {
        name: name.to_owned(),
        display_name: format!("The {name}"),
        dll: "queue.dll".to_owned(),
    }
}

fn remove(name: &str) -> AdminCommand {
    let name = name.to_owned();
    AdminCommand::DeleteResourceType { name }
}

fn create(session: &Session<World>, type_name: &str) -> AdminCommand {
    let plan = &session.world().plan;
    let group = plan.names.group("app").unwrap();
    let settings = ResourceSettings::bare("jobs", group, type_name, &plan.defaults);
    let settings = Box::new(settings);
    AdminCommand::CreateResource { settings }
}

fn act(session: &mut Session<World>, step: &str) {
    let action: Action = session.parse_action(step).unwrap();
    session.act(&action).unwrap();
    wait(session);
}

fn value(session: &mut Session<World>, of: &Of, name: &str) -> String {
    match session.property(None, of, name).unwrap() {
        PlainReply::Value(value) => value,
        other => format!("{other:?}"),
    }
}

#[test]
fn a_resource_of_a_declared_type_is_polled_as_its_type_says() {
    let verdict = |text: &str| sim::play(&lab(text), Options::new(1)).unwrap().verdict;
    assert_eq!(verdict(LAB), Verdict::Passed);
    let slow = LAB.replace("looks-alive: 1s, is-alive: 2s", "looks-alive: 30s");
    assert_eq!(verdict(&slow), Verdict::Failed);
}

#[test]
fn a_registered_type_and_its_resource_survive_a_restart_of_all_nodes() {
    let mut session = running();
    let jobs = create(&session, "Queue");
    assert_eq!(
        ask(&mut session, jobs.clone()),
        code::RESOURCE_TYPE_NOT_FOUND
    );
    assert_eq!(ask(&mut session, register("Queue")), code::SUCCESS);
    assert_eq!(ask(&mut session, jobs), code::SUCCESS);
    wait(&mut session);
    act(&mut session, "{ do: online, resource: app/jobs }");
    act(&mut session, "{ do: stop, node: all }");
    assert!(session.observe().quorate().is_empty());
    act(&mut session, "{ do: start, node: all }");
    let queue = Of::Type("Queue".to_owned());
    assert_eq!(value(&mut session, &queue, "DllName"), "queue.dll");
    assert_eq!(value(&mut session, &queue, "DisplayName"), "The Queue");
    assert_eq!(value(&mut session, &queue, "IsAlivePollInterval"), "60000");
    let jobs = Of::Resource("app".to_owned(), "jobs".to_owned());
    assert_eq!(value(&mut session, &jobs, "Type"), "Queue");
    let world = session.world();
    let jobs = world.plan.names.resource("app", "jobs").unwrap();
    assert_eq!(world.outside.runs(jobs).len(), 1);
}

#[test]
fn duplicates_built_in_types_and_types_in_use_are_refused() {
    let mut session = running();
    let cases = [
        (register("LEDGER ENGINE"), code::ALREADY_EXISTS),
        (register("Physical Disk"), code::ALREADY_EXISTS),
        (register("a\\b"), code::INVALID_PARAMETER),
        (remove("Ledger Engine"), code::DIR_NOT_EMPTY),
        (remove("Generic Script"), code::INVALID_PARAMETER),
        (remove("Queue"), code::RESOURCE_TYPE_NOT_FOUND),
        (register("Queue"), code::SUCCESS),
        (remove("queue"), code::SUCCESS),
        (remove("Queue"), code::RESOURCE_TYPE_NOT_FOUND),
    ];
    for (command, code) in cases {
        assert_eq!(ask(&mut session, command.clone()), code, "{command:?}");
    }
}

#[test]
fn a_step_given_later_knows_the_declared_types() {
    let session = running();
    let step = |name| format!("{{ do: create, resource: app/more, as: {{ type: {name} }} }}");
    assert!(session.parse_action(&step("ledger-engine")).is_ok());
    let error = session.parse_action(&step("Leger Engine")).unwrap_err();
    assert!(error.contains("did you mean `Ledger Engine`"), "{error}");
}
