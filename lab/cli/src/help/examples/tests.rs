//! Parses every example that `--help` shows, with the faults, expectations and steps inside it.

use clap::{ArgMatches, Command, CommandFactory, FromArgMatches};
use lab_session::Session;

use super::{EXAMPLES, added_to};
use crate::running::fault::Fault;

/// A lab that has the names which the examples use.
const LAB: &str = "
lab: 6
name: examples
networks: { lan: { subnet: 10.10.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] }, cli: { kind: client, networks: [lan] } }
cluster:
  name: CLU1
  roles: { app: { resources: { prog: { type: generic-application, command: x } } } }
";

fn session() -> sim::Session {
    let lab = lab_file::check("lab", LAB.as_bytes()).lab.unwrap();
    sim::open(lab, sim::Options::new(1)).unwrap()
}

/// Returns the program and all commands below it that are not hidden.
fn commands() -> Vec<Command> {
    let mut all = Vec::new();
    let mut left = vec![crate::help::grouped(added_to(crate::Arguments::command()))];
    while let Some(command) = left.pop() {
        let below = command.get_subcommands().filter(|it| !it.is_hide_set());
        left.extend(below.cloned());
        all.push(command);
    }
    all
}

/// Returns the lines of a command's help, unwrapped and without their indentation.
fn help_of(command: Command) -> Vec<String> {
    let help = command.term_width(0).render_long_help().to_string();
    help.lines().map(|it| it.trim().to_owned()).collect()
}

fn help_named(name: &str) -> Vec<String> {
    let program = crate::Arguments::command();
    let command = name
        .split(' ')
        .fold(&program, |it, word| it.find_subcommand(word).unwrap());
    help_of(command.clone())
}

fn parse(line: &str) -> ArgMatches {
    let argv = shlex::split(line).unwrap().into_iter().map(Into::into);
    crate::arguments::spellings::parse(crate::Arguments::command, argv.collect()).expect(line)
}

/// Parses the YAML among the arguments of a command line as the lab would.
fn parse_yaml(session: &Session, matches: &ArgMatches) -> Result<(), String> {
    match matches.subcommand().unwrap() {
        ("fault", arguments) => {
            let command = Fault::from_arg_matches(arguments).unwrap();
            session.parse_fault(&command.parse().unwrap().1).map(drop)
        }
        ("expect", arguments) => {
            let mut words = arguments.get_many::<String>("argv").unwrap();
            let text = words.next_back().unwrap();
            session.parse_expectations(text).map(drop)
        }
        ("cluster", arguments) if let Some(create) = arguments.subcommand_matches("create") => {
            let name = create.get_one::<String>("what").unwrap();
            let definition = create.get_one::<String>("as").cloned();
            let step = crate::running::cluster::request::creation(name, definition)?;
            session.parse_action(&step).map(drop)
        }
        _ => Ok(()),
    }
}

#[test]
fn every_command_has_an_example() {
    for command in commands() {
        let name = command.get_name().to_owned();
        assert!(help_of(command).contains(&"Examples:".to_owned()), "{name}");
    }
}

#[test]
fn every_command_line_parses() {
    let session = session();
    let shown = commands().into_iter().flat_map(help_of);
    let shown = shown.filter(|it| it.starts_with("looksalive ") && !it.contains("COMMAND"));
    let listed = EXAMPLES.lines().map(|it| format!("looksalive {it}"));
    for line in shown.chain(listed) {
        // An explanation may follow after several spaces.
        let line = line.split("  ").next().unwrap();
        parse_yaml(&session, &parse(line)).expect(line);
    }
}

#[test]
fn every_fault_and_expectation_parses() {
    let session = session();
    for command in ["fault", "expect"] {
        let mut examples = help_named(command);
        examples.retain(|it| it.starts_with('{') || it.starts_with("[{"));
        assert!(examples.len() > 1, "{command}");
        for example in examples {
            let line = format!("looksalive {command} '{example}'");
            parse_yaml(&session, &parse(&line)).expect(&line);
        }
    }
}

#[test]
fn the_examples_inside_sentences_parse() {
    let session = session();
    let after = |command, mark| {
        let help = help_named(command);
        let found = help.iter().find_map(|it| it.split_once(mark));
        found.expect(mark).1.to_owned()
    };
    let fault = after("replay", "for example f ");
    session.parse_fault(&format!("{{ {fault} }}")).unwrap();
    let action = after("replay", "for example o ");
    session.parse_action(&format!("{{ {action} }}")).unwrap();
    let rest = after("cluster create", "as in a lab file: ");
    let (definition, _) = rest.split_once(';').unwrap();
    let line = format!("looksalive cluster create app/ip {definition}");
    parse_yaml(&session, &parse(&line)).unwrap();
}
