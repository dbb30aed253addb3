//! Accepts the spellings that are the same for all commands: `--json`, and `--to` for a target.

use std::ffi::OsString;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgMatches, Command};

/// The subcommands of `cluster` whose last argument is a target.
const WITH_TARGET: [&str; 4] = ["move", "migrate", "failover", "upgrade"];

/// Parses a command line. Only a flag that the parser does not know is rewritten, so arguments
/// that a command passes on stay as they are.
pub(crate) fn parse(
    program: impl Fn() -> Command,
    mut argv: Vec<OsString>,
) -> clap::error::Result<ArgMatches> {
    loop {
        match program().try_get_matches_from(&argv) {
            Err(error) if rewrite(&error, &mut argv).is_some() => {}
            result => return result,
        }
    }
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
    }
}
