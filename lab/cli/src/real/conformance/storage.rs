//! `looksalive conformance run` on a disk array. There are two kinds of tests: the profile
//! `windows`, which checks what a Windows cluster needs, and the cases for SPC (SCSI Primary
//! Commands), which demand more.

mod flags;
mod printing;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use anyhow::anyhow;
use array_suite::block::Device;
use array_suite::{Accounts, Address, Options, Subject};

use crate::suite::conformance::printing::Style;
use crate::suite::conformance::{Run, exit, nothing};
use crate::suite::subject::Kind;
use crate::terminal::exit::Exit;
use crate::terminal::output;
pub(super) use flags::Flags;
use printing::Printer;

/// The LUNs to test, as given with `--subject`; neither list is empty.
enum Subjects {
    Iscsi(Vec<Address>, Accounts),
    Devices(Vec<Device>),
}

impl Subjects {
    fn names(&self) -> Vec<String> {
        match self {
            Self::Iscsi(addresses, _) => addresses.iter().map(Address::to_string).collect(),
            Self::Devices(devices) => devices.iter().map(Device::to_string).collect(),
        }
    }

    fn open(&self) -> anyhow::Result<Subject> {
        let open = |device: &Device| device.open().map_err(|why| anyhow!(why));
        Ok(match self {
            Self::Iscsi(addresses, accounts) => Subject::Iscsi(addresses.clone(), accounts.clone()),
            Self::Devices(all) => Subject::Hosts(all.iter().map(open).collect::<Result<_, _>>()?),
        })
    }
}

impl Run {
    pub(super) fn is_on_storage(&self) -> bool {
        self.suite.names(Kind::Storage)
    }

    pub(super) fn on_storage(&self) -> anyhow::Result<Exit> {
        let subjects = match self.storage_subjects() {
            Ok(subjects) => subjects,
            Err(why) => {
                output::error(&why);
                return Ok(Exit::Usage);
            }
        };
        let filter = self.suite.choice.filter.as_deref();
        if array_suite::list(filter).is_empty() {
            return nothing(&self.suite.choice);
        }
        let mut options = self
            .linux
            .storage
            .options(folder(), self.suite.choice.profile.is_some());
        let cases = self.suite.choice.profile.is_none().then_some(filter);
        let format = self.format.map(Style::format);
        if self.dry_run {
            let plan = array_suite::plan(array_suite::is_full(filter), cases, &options);
            return printing::plan(format, &subjects.names(), &plan);
        }
        let mut printer = Printer::new(format, self.report.as_deref())?;
        options.transcript = printer.transcript();
        let interrupt = Arc::clone(&options.interrupt);
        ctrlc::set_handler(move || {
            output::error("interrupted; restoring the LUN first");
            interrupt.store(true, Ordering::SeqCst);
        })?;
        let code = run(&subjects, cases, &options, &mut printer)?;
        Ok(match options.interrupt.load(Ordering::SeqCst) {
            true => Exit::Interrupted,
            false => exit(code),
        })
    }

    /// Returns the subjects, if the other arguments are valid for them.
    fn storage_subjects(&self) -> Result<Subjects, String> {
        let subjects = parse(&self.suite.subjects, &self.linux.storage)?;
        let names = subjects.names();
        let has_profile = self.suite.choice.profile.is_some();
        let twice = (1..names.len()).find(|at| names[..*at].contains(&names[*at]));
        let mistake = match (&subjects, twice) {
            (_, Some(at)) => &format!("{} is given twice", names[at]),
            _ if self.suite.choice.is_safe() => {
                "the profile `safe` is for clusters; that of a disk array is `windows`"
            }
            _ if self.shard.is_some() => {
                "a disk array is tested whole: cases of two shards would disturb it"
            }
            _ if has_profile && !array_suite::is_full(self.suite.choice.filter.as_deref()) => {
                "a profile runs whole: write `conformance run storage --profile windows`"
            }
            (Subjects::Devices(_), _) if !has_profile => {
                "the SPC cases need an iSCSI address; for block devices add --profile windows"
            }
            _ => return Ok(subjects),
        };
        Err(mistake.to_owned())
    }
}

fn parse(texts: &[String], flags: &Flags) -> Result<Subjects, String> {
    if !texts.iter().all(|text| Kind::of(text) == Kind::Storage) {
        return Err("a disk array is tested alone; name storage only, or clusters only".into());
    }
    let devices: Vec<Device> = texts.iter().filter_map(|it| Device::parse(it)).collect();
    if devices.len() == texts.len() {
        return flags
            .without_accounts()
            .map(|()| Subjects::Devices(devices));
    }
    if !devices.is_empty() {
        return Err("name either iSCSI addresses or block devices, not both".into());
    }
    let addresses: Result<_, _> = texts.iter().map(|it| it.parse::<Address>()).collect();
    let addresses = addresses.map_err(|error| {
        format!(
            "{error}; the other subjects are /dev/DEVICE, ssh://HOST/dev/DEVICE, `sim`, `local`, \
             `docker`, or a file"
        )
    })?;
    Ok(Subjects::Iscsi(addresses, flags.accounts()?))
}

/// Runs the profile, the SPC cases, or both, and returns the exit code. `cases` is `None` for the
/// profile alone, and otherwise holds the optional filter of the cases.
fn run(
    subjects: &Subjects,
    cases: Option<Option<&str>>,
    options: &Options,
    printer: &mut Printer,
) -> anyhow::Result<u8> {
    let validate = || {
        anyhow::Ok(array_suite::validate(
            subjects.open()?,
            options,
            &output::error,
        )?)
    };
    let (Some(filter), Subjects::Iscsi(addresses, accounts)) = (cases, subjects) else {
        let validation = validate()?;
        printer.profile(&validation)?;
        return Ok(validation.exit_code());
    };
    let windows = array_suite::is_full(filter).then(validate).transpose()?;
    windows.iter().try_for_each(|it| printer.before_cases(it))?;
    let lun = (&addresses[0], accounts);
    let left = windows.iter().flat_map(|it| it.not_restored.clone());
    let left: Vec<String> = left.collect();
    let findings = array_suite::run_cases(filter, lun, windows, (options, &output::error));
    // No JSON is printed after an error, so print here what the profile could not restore on the
    // LUN.
    let findings = findings.inspect_err(|_| left.iter().for_each(|it| output::error(it)))?;
    printer.findings(&findings)?;
    Ok(findings.report.exit_code())
}

/// Returns the folder for backups of the blocks that tests overwrite. Unlike the folders of labs,
/// it should survive a reboot.
fn folder() -> PathBuf {
    platform::state_folder()
        .unwrap_or_else(lab_live::root)
        .join("storage")
}
