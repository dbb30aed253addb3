//! The `looksalive` program: reads the command line, runs one command, and turns its outcome into
//! an exit code. Every command is a module of its own; start with the module `run`.
//!
//! `terminal::output::files` writes every output, and spares the user's files. `cargo play` lacks
//! the commands in `analysis`, `suite` and `running`, and Windows those in `real`, which need Linux
//! (decision 0090).

#[cfg(feature = "suite")]
mod analysis;
mod arguments;
mod check;
mod help;
mod lessons;
#[cfg(not(live))]
mod missing;
mod new;
mod open;
#[cfg(live)]
mod real;
mod run;
#[cfg(feature = "suite")]
mod running;
mod schema;
mod seeds;
#[cfg(feature = "suite")]
mod suite;
mod terminal;

#[cfg(not(live))]
use std::ffi::OsString;
use std::io::IsTerminal;
use std::panic::{self, UnwindSafe};
use std::process::ExitCode;

use clap::{ArgAction, CommandFactory, FromArgMatches, Parser, Subcommand};

#[cfg(feature = "suite")]
use analysis::{audit, import, why};
use arguments::spellings;
use help::{completion, examples, manual, mistyped};
use seeds::{replay, shrink, swarm};
use terminal::exit::{self, Exit};
use terminal::{logging, output};

#[cfg(not(live))]
use missing::real;
#[cfg(not(feature = "suite"))]
use missing::{running, suite};

#[cfg(feature = "suite")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Test lab and conformance emulator for Windows-style failover clusters.
#[derive(Debug, Parser)]
#[command(
    name = "looksalive",
    version = version::full(),
    max_term_width = 100,
    disable_help_subcommand = true,
    arg_required_else_help = true
)]
#[command(after_help = exit::HELP)]
struct Arguments {
    /// Log to standard error: -v decisions, -vv details, -vvv disk I/O; or set RUST_LOG
    #[arg(short, long, global = true, action = ArgAction::Count, display_order = 900)]
    verbose: u8,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    Check(check::Check),
    Completion(completion::Completion),
    Manual(manual::Manual),
    Schema(schema::Schema),
    Run(run::Run),
    New(new::New),
    Open(open::Open),
    Lessons(lessons::Lessons),
    #[cfg(feature = "suite")]
    Import(import::Import),
    #[cfg(feature = "suite")]
    Audit(audit::Audit),
    #[cfg(feature = "suite")]
    Why(why::Why),
    Swarm(swarm::Swarm),
    Replay(replay::Replay),
    Shrink(shrink::Shrink),
    #[cfg(feature = "suite")]
    #[command(flatten)]
    Suite(Box<suite::Command>),
    #[cfg(feature = "suite")]
    #[command(flatten)]
    Running(Box<running::Command>),
    #[cfg(live)]
    #[command(flatten)]
    Real(Box<real::Command>),
    /// Any other command, which this build lacks
    #[cfg(not(live))]
    #[command(external_subcommand)]
    Missing(Vec<OsString>),
}

fn main() -> ExitCode {
    version::set_commit(env!("LOOKSALIVE_COMMIT"));
    panic::set_hook(Box::new(|info| {
        output::error(&format!("internal error: {info}"));
    }));
    #[cfg(live)]
    if let Some(code) = real::cluster_exe::run_if_called() {
        return code;
    }
    guarded(run).into()
}

/// Runs a command. A panic in it is a bug of looksalive, and is reported as [`Exit::Bug`].
fn guarded(command: impl FnOnce() -> Exit + UnwindSafe) -> Exit {
    panic::catch_unwind(command).unwrap_or_else(|_| {
        output::error(
            "this is a bug of looksalive, not of your lab. \
             Please report it with the message above and the lab file.",
        );
        Exit::Bug
    })
}

fn run() -> Exit {
    output::secrets::start();
    let mut argv = platform::arguments();
    if argv.len() == 1 && std::io::stdout().is_terminal() && platform::is_double_click() {
        argv.push("open".into());
    }
    let matches = spellings::parse(
        || help::grouped(examples::added_to(Arguments::command())),
        argv,
    );
    let arguments = match matches.and_then(|it| Arguments::from_arg_matches(&it)) {
        Ok(arguments) => arguments,
        Err(error) => return usage(error),
    };
    logging::start(arguments.verbose);
    arguments.command.end_on_interrupt();
    let outcome = match arguments.command {
        Command::Check(command) => command.run(),
        Command::Completion(command) => command.run(),
        Command::Manual(command) => command.run(),
        Command::Schema(command) => command.run(),
        Command::Run(command) => command.run(),
        Command::New(command) => command.run(),
        Command::Open(command) => command.run(),
        Command::Lessons(command) => command.run(),
        #[cfg(feature = "suite")]
        Command::Import(command) => command.run(),
        #[cfg(feature = "suite")]
        Command::Audit(command) => command.run(),
        #[cfg(feature = "suite")]
        Command::Why(command) => command.run(),
        Command::Swarm(command) => command.run(),
        Command::Replay(command) => command.run(),
        Command::Shrink(command) => command.run(),
        #[cfg(feature = "suite")]
        Command::Suite(command) => command.run(),
        #[cfg(feature = "suite")]
        Command::Running(command) => command.run(),
        #[cfg(live)]
        Command::Real(command) => command.run(),
        #[cfg(not(live))]
        Command::Missing(argv) => Ok(missing::refuse(&argv)),
    };
    outcome.unwrap_or_else(|error| {
        output::error(&format!("{error:#}"));
        match error.is::<output::files::Refusal>() {
            true => Exit::Usage,
            false => Exit::NotBuilt,
        }
    })
}

impl Command {
    /// Installs, for the commands that need it, a Ctrl-C handler that takes down what the command
    /// has brought up and exits with 130. The other commands handle Ctrl-C themselves or have
    /// nothing to clean up.
    fn end_on_interrupt(&self) {
        let ends = match self {
            Self::Run(_)
            | Self::Open(_)
            | Self::Lessons(_)
            | Self::Swarm(_)
            | Self::Replay(_)
            | Self::Shrink(_) => true,
            #[cfg(feature = "suite")]
            Self::Audit(_) | Self::Why(_) => true,
            #[cfg(feature = "suite")]
            Self::Suite(command) => command.ends_on_interrupt(),
            #[cfg(live)]
            Self::Real(command) => command.ends_on_interrupt(),
            _ => false,
        };
        if ends {
            // If no handler can be installed, the signal still ends the program.
            let _default = ctrlc::set_handler(end);
        }
    }
}

/// Rolls back what this process has done to real clusters, removes the labs that it has started,
/// and exits.
fn end() {
    suite::roll_back();
    real::take_all_down();
    std::process::exit(exit::INTERRUPTED.into());
}

/// Prints the parser's message. Help and version are successes; everything else is bad usage.
fn usage(mut error: clap::Error) -> Exit {
    mistyped::advise(&mut error, &Arguments::command());
    if error.use_stderr() {
        output::secrets::add_arguments();
        let mut text = error.render().to_string();
        // The message may quote an argument, and an iSCSI address may hold a CHAP secret.
        for argument in std::env::args_os().filter_map(|it| it.into_string().ok()) {
            let address = argument.find("iscsi://").map(|at| &argument[at..]);
            if let Some(address) = address.filter(|it| it.contains('%')) {
                text = text.replace(address, "iscsi://…");
            }
        }
        output::error_text(&text);
        return Exit::Usage;
    }
    match output::print_text(&error.render().to_string()) {
        Ok(()) => Exit::Good,
        Err(_) => Exit::NotBuilt,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_becomes_the_exit_code_of_a_bug() {
        assert_eq!(guarded(|| panic!("planted")), Exit::Bug);
        assert_eq!(guarded(|| Exit::Good), Exit::Good);
    }
}
