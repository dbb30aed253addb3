//! Accepts the spellings that are the same for all commands: `--json`, `--to` for a target, and
//! `help` or `/?` for `--help`.

use std::ffi::OsString;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgMatches, Command};

/// The subcommands of `cluster` whose last argument is a target.
const WITH_TARGET: [&str; 4] = ["move", "migrate", "failover", "upgrade"];

/// The switches with which programs of Windows are asked for help.
const HELP: [&str; 5] = ["/?", "-?", "/h", "/help", "-help"];

/// Parses a command line. Only a flag that the parser does not know is rewritten, so arguments
/// that a command passes on stay as they are.
pub(crate) fn parse(
    program: impl Fn() -> Command,
    mut argv: Vec<OsString>,
) -> clap::error::Result<ArgMatches> {
    rewrite_help(&program, &mut argv);
    loop {
        match program().try_get_matches_from(&argv) {
            Err(error) if rewrite(&error, &mut argv).is_some() => {}
            result => return result,
        }
    }
}

/// Turns `help` in the place of a command, and `/?` among a command's own arguments, into `--help`.
fn rewrite_help(program: &impl Fn() -> Command, argv: &mut Vec<OsString>) -> Option<()> {
    let is_switch = |word: &OsString| HELP.iter().any(|it| word.eq_ignore_ascii_case(it));
    let is_help = |it: &OsString| is_switch(it) || it.eq_ignore_ascii_case("help") || it == "?";
    let at = 1 + argv
        .iter()
        .skip(1)
        .take_while(|it| *it != "--")
        .position(is_help)?;
    let program = program();
    let mut command = &program;
    let mut has_arguments = false;
    for word in &argv[1..at] {
        match command.find_subcommand(word) {
            Some(inner) => command = inner,
            None => has_arguments = true,
        }
    }
    // Such a command takes another program's command line.
    let passes_on = command
        .get_arguments()
        .any(|it| it.is_trailing_var_arg_set() || it.is_allow_hyphen_values_set());
    let is_meant = match is_switch(&argv[at]) {
        true => !(has_arguments && passes_on),
        false => command.has_subcommands() && !has_arguments,
    };
    is_meant.then(|| {
        argv.remove(at);
        argv.push("--help".into());
    })
}

fn rewrite(error: &clap::Error, argv: &mut Vec<OsString>) -> Option<()> {
    let (ErrorKind::UnknownArgument, ContextValue::String(flag)) =
        (error.kind(), error.get(ContextKind::InvalidArg)?)
    else {
        return None;
    };
    let at = argv
        .iter()
        .position(|it| it.to_string_lossy().split('=').next() == Some(flag))?;
    let has_target = argv[..at]
        .iter()
        .any(|word| WITH_TARGET.iter().any(|it| word == it));
    match argv[at].to_str()? {
        "--json" => argv[at] = "--format=json".into(),
        "--to" if has_target && at + 1 < argv.len() => {
            argv.remove(at);
            argv[at..].rotate_left(1);
        }
        word => {
            argv[at] = word.strip_prefix("--to=").filter(|_| has_target)?.into();
            argv[at..].rotate_left(1);
        }
    }
    Some(())
}

#[cfg(all(test, live))]
mod tests {
    use clap::{CommandFactory, FromArgMatches};

    use crate::Arguments;

    fn parsed(line: &str) -> String {
        let argv = ["looksalive"]
            .into_iter()
            .chain(line.split(' '))
            .map(Into::into);
        let matches = super::parse(Arguments::command, argv.collect()).unwrap();
        format!("{:?}", Arguments::from_arg_matches(&matches).unwrap())
    }

    #[test]
    fn both_spellings_mean_the_same() {
        for (one, other) in [
            ("run a --json", "run a --format json"),
            (
                "cluster move --to n2 a --wait 1m",
                "cluster move a n2 --wait 60",
            ),
            ("cluster failover a --to=n2", "cluster failover a n2"),
            ("up a --wait --timeout 60", "up a --wait --timeout 1m"),
            (
                "conformance run --timeout 2m",
                "conformance run --timeout 120",
            ),
        ] {
            assert_eq!(parsed(one), parsed(other));
        }
        assert!(parsed("exec n1 -- tool --json").contains("--json"));
        assert!(parsed("exec n1 -- tool /?").contains("/?"));
        assert!(parsed("new help").contains("help"));
    }
}
