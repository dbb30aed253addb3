//! The flags of `conformance run` for disk arrays.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use std::{env, fs, io};

use array_suite::{Accounts, ControllerFailover, Options, Secret};
use clap::Args;

/// How a disk array is tested.
#[derive(Debug, Default, PartialEq, Args)]
#[command(next_help_heading = "Disk arrays")]
pub(crate) struct Flags {
    /// Also run the SPC cases that register keys and write one block; both are restored
    #[arg(long)]
    destructive: bool,
    /// Also run the SPC cases that reset the target, which ends sessions on all its LUNs
    #[arg(long, requires = "destructive", conflicts_with = "profile")]
    reset_target: bool,
    /// Test the LUN with this serial number even if it holds data or reservation keys. Keys of
    /// other hosts are removed and cannot be restored
    #[arg(long = "serial", value_name = "SERIAL")]
    serials: Vec<String>,
    /// Also test a failover of the array's controller, which this shell command causes; `ask` waits
    /// for you to cause it
    #[arg(long, value_name = "COMMAND", requires = "profile")]
    controller_failover: Option<String>,
    /// The hosts' DiskTimeoutValue, which the pause of that failover must stay below; default: 60
    #[arg(long, value_name = "TIME", requires = "controller_failover")]
    #[arg(value_parser = crate::arguments::units::seconds::<std::num::NonZeroU16>)]
    disk_timeout: Option<std::num::NonZeroU16>,
    /// An iSCSI initiator name that the array admits; give one for each host, at least two
    #[arg(long = "initiator", value_name = "NAME")]
    initiators: Vec<String>,
    /// The CHAP user, once or for each --initiator; default: the initiator name
    #[arg(long = "chap-user", value_name = "USER")]
    users: Vec<String>,
    /// A file that holds the CHAP secret, once or for each --initiator
    #[arg(long = "secret-file", value_name = "PATH")]
    secret_files: Vec<PathBuf>,
    /// An environment variable that holds the CHAP secret, once or for each --initiator
    #[arg(
        long = "secret-env",
        value_name = "NAME",
        conflicts_with = "secret_files"
    )]
    secret_variables: Vec<String>,
}

/// The longest CHAP secret that is accepted, because libiscsi silently cuts longer ones.
const SECRET_BYTES_MAX: usize = 255;

impl Flags {
    /// Returns whether a flag is given that applies only to disk arrays. `--destructive` does not
    /// count, because clusters accept it too.
    pub(crate) fn need_storage(&self) -> bool {
        let accepted = Self {
            destructive: self.destructive,
            ..Self::default()
        };
        *self != accepted
    }

    pub(super) fn options(&self, folder: PathBuf, has_profile: bool) -> Options {
        Options {
            may_write: self.destructive || has_profile,
            may_reset_target: self.reset_target,
            serials: self.serials.clone(),
            controller_failover: self.controller_failover.clone().map(|command| {
                ControllerFailover {
                    trigger: Arc::new(move || fail_over(&command)),
                    disk_timeout: Duration::from_secs(
                        self.disk_timeout.map_or(60, |it| it.get().into()),
                    ),
                }
            }),
            folder,
            ..Options::default()
        }
    }

    pub(super) fn without_accounts(&self) -> Result<(), String> {
        let secrets = self.secret_files.len() + self.secret_variables.len();
        match self.initiators.len() + self.users.len() + secrets {
            0 => Ok(()),
            _ => Err("--initiator and CHAP are for iSCSI addresses, not for block devices".into()),
        }
    }

    /// Returns the iSCSI accounts, reading their secrets.
    pub(super) fn accounts(&self) -> Result<Accounts, String> {
        let files = self.secret_files.iter().map(from_file);
        let secrets = files.chain(self.secret_variables.iter().map(|it| from_variable(it)));
        let accounts = Accounts {
            initiators: self.initiators.clone(),
            users: self.users.clone(),
            secrets: secrets.collect::<Result<_, _>>()?,
        };
        let names = &self.initiators;
        let users = self.users.len();
        let secrets = accounts.secrets.len();
        let is_known = |at: &usize| {
            names[..*at]
                .iter()
                .any(|it| it.eq_ignore_ascii_case(&names[*at]))
        };
        if let Some(at) = (0..names.len()).find(is_known) {
            return Err(format!("--initiator {} is given twice", names[at]));
        }
        if users > 0 && secrets == 0 {
            return Err("--chap-user needs --secret-file or --secret-env".into());
        }
        if [users, secrets]
            .iter()
            .any(|it| *it > 1 && *it != names.len())
        {
            return Err("give one CHAP user and secret, or one for each --initiator".into());
        }
        Ok(accounts)
    }
}

/// Causes the controller failover. No message repeats the command, which may hold a password.
fn fail_over(command: &str) -> Result<(), String> {
    if command == "ask" {
        crate::terminal::output::error("fail the controller over and back now, then press Enter");
        return match io::stdin().read_line(&mut String::new()) {
            Ok(1..) => Ok(()),
            _ => Err("nobody has confirmed it".to_owned()),
        };
    }
    crate::terminal::output::error("running the command of --controller-failover");
    match platform::shell(command).stdout(io::stderr()).status() {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(format!("the command ended with {status}")),
        Err(why) => Err(format!("the command did not start: {why}")),
    }
}

/// Reads a secret from a file. Errors here and in [`from_variable`] omit the flag's value, because
/// the user may have typed the secret itself instead of a path or variable name.
fn from_file(path: &PathBuf) -> Result<Secret, String> {
    let text = fs::read_to_string(path);
    let text = text.map_err(|error| format!("cannot read the file of --secret-file: {error}"))?;
    secret(text.trim_end_matches(['\r', '\n']), "--secret-file")
}

fn from_variable(name: &str) -> Result<Secret, String> {
    let unset = "--secret-env takes the name of an environment variable, and this one is not set";
    secret(&env::var(name).map_err(|_| unset)?, "--secret-env")
}

fn secret(text: &str, flag: &str) -> Result<Secret, String> {
    match (1..=SECRET_BYTES_MAX).contains(&text.len()) && !text.contains(['\n', '\0']) {
        true => Ok(text.into()),
        false => Err(format!(
            "the secret of {flag} must be one line of 1 to {SECRET_BYTES_MAX} bytes"
        )),
    }
}
