//! Reads logs from files, folders, standard input, or the nodes of a real cluster.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, BufRead, IsTerminal, Read, Seek, SeekFrom, stdin};
use std::path::{Path, PathBuf};

use audit::Progress;
use lab_file::RealCluster;
use logs::Reader;

use super::Why;
use crate::analysis::contact::{Bundle, Contact, windows_cluster};
use crate::analysis::import::Refusal;
use crate::arguments::cluster_name::ClusterName;
use crate::terminal::output::{self, files};
use crate::terminal::progress::with_progress;

/// The file extensions that are read in a folder. Files without an extension, with a numeric one,
/// or with `ERRORLOG` in their name are read too.
const ENDINGS: [&str; 10] = [
    "log", "txt", "csv", "tsv", "xml", "json", "evtx", "xel", "zip", "yaml",
];
/// The maximum number of files in a folder and its subfolders.
const FILES_MAX: usize = 10_000;
/// The maximum size of a zip from a pipe.
const ZIP_BYTES_MAX: usize = 128 << 20;

impl Why {
    /// Reads all logs that the arguments name.
    pub(super) fn read(
        &self,
        reader: &mut Reader,
        contact: &mut Contact,
    ) -> anyhow::Result<Result<(), Refusal>> {
        // A scheduled task has no terminal, but its empty standard input also means that no logs
        // are piped in.
        let has_no_input =
            || stdin().is_terminal() || stdin().lock().fill_buf().is_ok_and(<[u8]>::is_empty);
        let this_node = ClusterName::by_default().filter(|_| self.files.is_empty());
        if let Some(name) = self
            .cluster
            .name()
            .or_else(|| this_node.filter(|_| has_no_input()))
        {
            return self.ask(&name, reader, contact);
        }
        if self.files.is_empty() && stdin().is_terminal() {
            output::error(
                "paste the rows, and end with Ctrl-D; or name files: looksalive why --help",
            );
        }
        let standard = [PathBuf::from("-")];
        let paths = if self.files.is_empty() {
            &standard
        } else {
            self.files.as_slice()
        };
        let read = paths.iter().try_for_each(|path| {
            // The line would overwrite what the user pastes.
            let result = if path.as_os_str() == "-" && stdin().is_terminal() {
                read_path(path, reader, &|_, _, _| {})
            } else {
                with_progress("reading the logs", |progress| {
                    read_path(path, reader, progress)
                })
            };
            result.map_err(|why| Refusal::of(format!("cannot read {}: {why}", path.display())))
        });
        Ok(read)
    }

    /// Gathers the logs of each node and, if a node has quorum, the listings of the cluster's
    /// configuration.
    fn ask(
        &self,
        name: &ClusterName,
        reader: &mut Reader,
        contact: &mut Contact,
    ) -> anyhow::Result<Result<(), Refusal>> {
        contact.begin()?;
        let cluster = match windows_cluster(nodes_of(name, contact)?) {
            Ok(cluster) => cluster,
            Err(refusal) => return Ok(Err(refusal)),
        };
        let mut nodes = contact.connect(&cluster);
        contact.gather_logs(&mut nodes, &cluster, self.last);
        let _noted_in_the_bundle = contact.list(&mut nodes);
        contact
            .bundle()?
            .into_iter()
            .for_each(|it| it.read_into(reader));
        Ok(Ok(()))
    }
}

/// Finds the nodes of a cluster, which need not be running.
fn nodes_of(name: &ClusterName, contact: &mut Contact) -> anyhow::Result<Option<RealCluster>> {
    name.find().or_else(|why| {
        let Some(found) = name.computer().and_then(remote_sessions::discover_stopped) else {
            return Err(why);
        };
        let names = Vec::from_iter(found.nodes.iter().map(|(node, _)| node.clone()));
        contact.miss(
            "The cluster's list of nodes".to_owned(),
            &format!(
                "its service does not answer, so the logs are those of {}; for other nodes, \
                 name one with --cluster or all in a subject file",
                base::some_of(&names)
            ),
        );
        Ok(Some(found))
    })
}

fn read_path(path: &Path, reader: &mut Reader, progress: Progress<'_>) -> io::Result<()> {
    if path.as_os_str() == "-" {
        return reader.read_stream("standard input", stdin().lock(), ZIP_BYTES_MAX as u64);
    }
    if !path.is_dir() {
        return read_file(path, reader, progress);
    }
    let files = files_below(path)?.into_iter();
    let (reports, files): (Vec<_>, Vec<_>) = files.partition(|it| super::is_of_report(it));
    let is_earlier = |file: &PathBuf| {
        let mut folders = file.ancestors().take_while(|it| *it != path);
        folders.any(files::has_earlier_files)
    };
    let (earlier, files): (Vec<_>, Vec<_>) = files.into_iter().partition(is_earlier);
    let (logs, others): (Vec<_>, Vec<_>) = files.into_iter().partition(|it| may_be_log(it));
    for log in logs {
        // A locked file must not prevent reading the others.
        if let Err(why) = read_file(&log, reader, progress) {
            reader.skip(&log.display().to_string(), &why.to_string());
        }
    }
    for (skipped, reason) in [
        (others, "its ending is not that of a log"),
        (earlier, "it is of an earlier report"),
        (reports, "`why --report` writes a file of that name"),
    ] {
        let names = Vec::from_iter(skipped.iter().map(|it| it.display().to_string()));
        if !names.is_empty() {
            let why = format!("{reason}; name it to have it read");
            reader.skip(&base::some_of(&names), &why);
        }
    }
    Ok(())
}

fn read_file(path: &Path, reader: &mut Reader, progress: Progress<'_>) -> io::Result<()> {
    let file = File::open(path)?;
    let name = path.display().to_string();
    let metadata = file.metadata()?;
    if !metadata.is_file() {
        return reader.read_stream(&name, file, ZIP_BYTES_MAX as u64);
    }
    if let Some(bundle) = Bundle::open(File::open(path)?)? {
        bundle.read_into(reader);
        return Ok(());
    }
    let mebibytes = |bytes: u64| usize::try_from(bytes >> 20).unwrap_or(usize::MAX);
    let show = |bytes| progress("reading MiB", mebibytes(bytes), mebibytes(metadata.len()));
    reader.read(
        &name,
        Watched {
            file,
            bytes: 0,
            show,
        },
    )
}

fn may_be_log(path: &Path) -> bool {
    let ending = path
        .extension()
        .unwrap_or_default()
        .to_string_lossy()
        .to_lowercase();
    let is_errorlog = |name: &OsStr| name.to_string_lossy().to_lowercase().contains("errorlog");
    ENDINGS.contains(&ending.as_str())
        || ending.bytes().all(|it| it.is_ascii_digit())
        || path.file_name().is_some_and(is_errorlog)
}

/// Returns the files in a folder and those below it. Links to folders are not followed.
fn files_below(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    let mut folders = vec![folder.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder)? {
            let entry = entry?;
            if entry.file_type()?.is_dir() {
                folders.push(entry.path());
            } else if entry.path().is_file() && entry.file_name() != files::LIST {
                files.push(entry.path());
            }
            if files.len() + folders.len() > FILES_MAX {
                return Err(io::Error::other(format!(
                    "it has more than {FILES_MAX} files; name the logs"
                )));
            }
        }
    }
    files.sort();
    Ok(files)
}

/// A file that reports progress after every 16 MiB read.
struct Watched<F> {
    file: File,
    bytes: u64,
    show: F,
}

impl<F: Fn(u64)> Read for Watched<F> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.file.read(buffer)?;
        let before = self.bytes;
        self.bytes += count as u64;
        if self.bytes >> 24 != before >> 24 {
            (self.show)(self.bytes);
        }
        Ok(count)
    }
}

impl<F> Seek for Watched<F> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.file.seek(position)
    }
}
