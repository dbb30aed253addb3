//! The client `smb-io` on a real share: appends numbers to a file of its own, and syncs each.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use lab_backend::shell::{End, Finished};
use lab_file::model::{Anomaly, WRITE_NUMBER, WorkloadCommands};
use parking_lot::Mutex;

const READ: &str = "read";
/// A continuously available share holds a write back during a failover, by default for a minute.
const TIMEOUT: Duration = Duration::from_secs(90);

/// The files that this process may have created.
static CREATED: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

pub(super) fn remove_all() {
    for path in CREATED.lock().drain(..) {
        let _never_written = fs::remove_file(path);
    }
}

/// Returns the lines that [`ShareFile::run`] understands.
pub(super) fn commands() -> WorkloadCommands {
    WorkloadCommands {
        write: WRITE_NUMBER.to_owned(),
        read: Some(READ.to_owned()),
        timeout: TIMEOUT,
        settle: TIMEOUT,
        forbidden: vec![Anomaly::StaleRead],
        is_register: false,
        allowed: Vec::new(),
    }
}

#[derive(Debug)]
pub(super) struct ShareFile(PathBuf);

impl ShareFile {
    pub(super) fn new(folder: &Path, workload: &str) -> Self {
        let now = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default()
            .as_millis();
        let path = folder.join(format!("looksalive-{workload}-{now}.txt"));
        CREATED.lock().push(path.clone());
        Self(path)
    }

    pub(super) fn check(&self) -> Result<(), String> {
        let folder = self.0.parent().unwrap_or(&self.0);
        fs::read_dir(folder)
            .map(drop)
            .map_err(|why| format!("{}: {why}", folder.display()))
    }

    pub(super) fn run(&self, line: &str) -> Finished {
        let open = || {
            File::options()
                .create(true)
                .read(true)
                .append(true)
                .open(&self.0)
        };
        let result = open().and_then(|mut file| match line {
            // A write that was cut off can leave zeros.
            READ => io::read_to_string(file).map(|it| it.replace('\0', "")),
            number => file
                .write_all(format!("{number}\r\n").as_bytes())
                .and_then(|()| file.sync_all())
                .map(|()| String::new()),
        });
        match result {
            Ok(stdout) => Finished {
                stdout,
                ..Finished::silent(End::Exited(0))
            },
            Err(why) => Finished {
                stderr: why.to_string(),
                ..Finished::silent(End::Exited(1))
            },
        }
    }
}
