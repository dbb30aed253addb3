//! The filter through which all text passes that this process composes. Start reading at [`start`].
//!
//! No command adds secrets or asks for them to be masked. They arrive when a file is loaded, by any
//! crate, and when a request is sent to a lab.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::{PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use lab_file::Checked;
use lab_file::secrets::{HIDDEN, Masks, Secrets, is_secret, without_passwords};

/// The keys and keywords of lab files and of the administration API.
const SCHEMAS: [&str; 2] = [
    include_str!("../../../../../schemas/lab-1.schema.json"),
    include_str!("../../../../../schemas/admin-1.schema.json"),
];

static FILTER: RwLock<Filter> = RwLock::new(Filter {
    masks: Masks::NONE,
    variables: BTreeSet::new(),
    is_learning: false,
    has_own_environment: false,
});

struct Filter {
    masks: Masks,
    /// The names of the secret variables.
    variables: BTreeSet<String>,
    /// Whether new secrets are added. Not for `cluster.exe`, which `exec` and `pwsh` pass through.
    is_learning: bool,
    has_own_environment: bool,
}

/// From now on, masks the secrets of every file that is loaded and every lab that is asked.
pub(crate) fn start() {
    changed().is_learning = true;
    lab_file::secrets::on_load(|checked: &Checked| {
        #[cfg(live)]
        if let Some(lab) = checked.lab.as_ref().filter(|_| filter().is_learning) {
            return learn(checked.secrets.clone(), lab_live::variables_in_files(lab));
        }
        learn(checked.secrets.clone(), Vec::new());
    });
}

/// Keeps masking the known secrets, but adds none. A server checks a lab at each keystroke in its
/// editor, and would collect every beginning of a password.
pub(crate) fn stop_learning() {
    changed().is_learning = false;
}

/// Masks the secrets of a running or kept lab.
#[cfg(feature = "suite")]
pub(crate) fn attach(folder: &admin_server::access::Folder) {
    static ATTACHED: parking_lot::Mutex<BTreeSet<String>> =
        parking_lot::Mutex::new(BTreeSet::new());
    if !filter().is_learning || !ATTACHED.lock().insert(folder.uid().to_string()) {
        return;
    }
    // A lab without its file is damaged or gone, which the command reports.
    let Ok(text) = std::fs::read(folder.lab_file()) else {
        return;
    };
    #[cfg(live)]
    let outside = lab_live::variables_of_machines(&lab_live::LabFolder(folder.clone()));
    #[cfg(not(live))]
    let outside = Vec::new();
    learn(Secrets::of_text(&String::from_utf8_lossy(&text)), outside);
}

/// Masks the secrets in the arguments of this process, for a message that may quote them.
pub(crate) fn add_arguments() {
    let arguments = std::env::args_os().map(|it| it.to_string_lossy().into_owned());
    let assignments = arguments.map(|it| match it.trim_start_matches("--var=").split_once('=') {
        Some((name, value)) if is_secret(name) => (name.to_owned(), value.to_owned()),
        _ => (String::new(), it),
    });
    learn(Secrets::default(), assignments.collect());
}

/// Masks more values.
#[cfg(feature = "suite")]
pub(crate) fn keep(masks: Masks) {
    changed().masks.extend(masks);
}

/// Lets a value through that the user has asked for.
#[cfg(feature = "suite")]
pub(crate) fn reveal(value: &str) {
    changed().masks.reveal(value);
}

/// Returns the value of a variable as a copy of the lab file has it.
pub(crate) fn shown_variable(name: &str, value: &str) -> String {
    match filter().variables.contains(name) {
        true => HIDDEN.to_owned(),
        false => without_passwords(value, HIDDEN),
    }
}

/// Masks the secrets in a text.
pub(crate) fn hide(text: &str) -> Cow<'_, str> {
    filter().masks.hide(text)
}

/// Masks the secrets in an output of any format that is not compressed. Its length stays.
pub(crate) fn hide_bytes(bytes: &[u8]) -> Cow<'_, [u8]> {
    filter().masks.hide_bytes(bytes)
}

/// Adds the secrets of a file, and those among the variables that its programs get from `outside`.
fn learn(mut secrets: Secrets, outside: Vec<(String, String)>) {
    if !filter().is_learning {
        return;
    }
    secrets.add_environment(outside);
    // Only once, with the user's file: labs that are derived from it lack the words that it uses
    // openly.
    if !std::mem::replace(&mut changed().has_own_environment, true) {
        let own = std::env::vars_os();
        secrets.add_environment(
            own.filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok())),
        );
    }
    let ours = Vec::from_iter(page::html::sources().chain(SCHEMAS));
    secrets.masks.spare_words_of(&ours);
    let mut filter = changed();
    filter.masks.extend(secrets.masks);
    filter.variables.extend(secrets.variables);
}

fn filter() -> RwLockReadGuard<'static, Filter> {
    FILTER.read().unwrap_or_else(PoisonError::into_inner)
}

fn changed() -> RwLockWriteGuard<'static, Filter> {
    FILTER.write().unwrap_or_else(PoisonError::into_inner)
}
