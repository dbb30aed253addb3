//! Writes and reads the zip of a contact: `looksalive.json`, the listing, the transcript, and a
//! folder with the logs of each node.

use std::fs::File;
use std::io::{self, BufWriter, Read, Seek, Write};

use import::{INPUT_BYTES_MAX, Input};
use remote_sessions::Secrets;
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

use super::{Contact, LISTING, Manifest, TRANSCRIPT, VERSION};
use crate::terminal::output::files::Folder;
use crate::terminal::output::secrets as filter;

const MANIFEST: &str = "looksalive.json";
const MANIFEST_BYTES_MAX: u64 = 1 << 20;

/// A bundle that is open for reading.
#[derive(Debug)]
pub(crate) struct Bundle {
    archive: ZipArchive<File>,
    manifest: Manifest,
}

impl Bundle {
    /// Opens a bundle; `None` if the file is something else.
    pub(crate) fn open(mut file: File) -> io::Result<Option<Self>> {
        // The search for the index of a zip would read all of a large log.
        let mut start = [0; 2];
        file.rewind()?;
        let is_zip = file.read_exact(&mut start).is_ok() && start == *b"PK";
        let Some(Ok(mut archive)) = is_zip.then(|| ZipArchive::new(file)) else {
            return Ok(None);
        };
        let manifest: Manifest = match archive.by_name(MANIFEST) {
            Ok(entry) => serde_json::from_reader(entry.take(MANIFEST_BYTES_MAX))?,
            Err(_) => return Ok(None),
        };
        if manifest.bundle > VERSION {
            return Err(io::Error::other(format!(
                "it is from {}; update this program",
                manifest.program
            )));
        }
        Ok(Some(Self { archive, manifest }))
    }

    /// Returns the collector's output, or why there is none.
    pub(crate) fn listing(mut self) -> io::Result<Input> {
        let Ok(entry) = self.archive.by_name(LISTING) else {
            let missing = self.manifest.missing.pop().map(|it| it.why);
            let why = self
                .manifest
                .error
                .or(missing)
                .unwrap_or_else(|| format!("see its {TRANSCRIPT}"));
            return Err(io::Error::other(format!(
                "it has no listing of a cluster: {why}"
            )));
        };
        let mut bytes = Vec::new();
        entry
            .take(INPUT_BYTES_MAX as u64 + 1)
            .read_to_end(&mut bytes)?;
        Ok(Input {
            name: LISTING.to_owned(),
            bytes,
        })
    }

    /// Reads the logs and the listing, under their names in the bundle.
    pub(crate) fn read_into(self, reader: &mut logs::Reader) {
        self.manifest
            .missing
            .iter()
            .for_each(|it| reader.skip(&it.what, &it.why));
        reader.mark_as_gathered();
        let name_of = |it: &str| (![MANIFEST, TRANSCRIPT].contains(&it)).then(|| it.to_owned());
        reader.read_entries("The bundle", self.archive.into_inner(), &name_of);
    }
}

pub(super) fn write(contact: &Contact, transcript: Option<File>, to: &mut File) -> io::Result<()> {
    let mut zip = ZipWriter::new(to);
    zip.start_file(MANIFEST, options())?;
    let manifest = serde_json::to_vec_pretty(&contact.manifest)?;
    zip.write_all(&filter::hide_bytes(&manifest))?;
    if let Some(logs) = &contact.logs {
        zip.merge_archive(ZipArchive::new(logs)?)?;
    }
    if let Some(listing) = &contact.listing {
        zip.start_file(LISTING, options())?;
        zip.write_all(&filter::hide_bytes(listing))?;
    }
    if let Some(mut transcript) = transcript {
        zip.start_file(TRANSCRIPT, options())?;
        io::copy(&mut transcript, &mut zip)?;
    }
    zip.finish()?;
    Ok(())
}

/// Adds the logs in a node's zip to the zip `all`, as UTF-8 and without secrets.
pub(super) fn add_logs(
    all: &mut Option<File>,
    node: &str,
    logs: File,
    secrets: &Secrets,
) -> io::Result<()> {
    let mut logs = ZipArchive::new(logs)?;
    let mut zip = match all {
        Some(file) => ZipWriter::new_append(file)?,
        None => ZipWriter::new(all.insert(tempfile::tempfile()?)),
    };
    let mut code_page = encoding::CodePage::default();
    for index in 0..logs.len() {
        let mut entry = logs.by_index(index)?;
        let name = [node, &entry.name()?]
            .map(|it| it.replace(['/', '\\'], "_"))
            .join("/");
        let hide = if name.ends_with(".xml") {
            Secrets::hide_in_xml
        } else {
            Secrets::hide
        };
        zip.start_file(name, options().large_file(entry.size() >= 1 << 31))?;
        let mut text = BufWriter::new(&mut zip);
        let mut last = 1;
        let mut written = Ok(());
        logs::for_each_line(&mut entry, &mut code_page, &mut |number, line| {
            let end = if std::mem::replace(&mut last, number) == number {
                ""
            } else {
                "\r\n"
            };
            if written.is_ok() {
                written = write!(text, "{end}{}", filter::hide(&hide(secrets, line)));
            }
        })?;
        written.and_then(|()| text.flush())?;
    }
    zip.finish()?;
    Ok(())
}

fn options() -> SimpleFileOptions {
    SimpleFileOptions::default().compression_level(Some(2))
}

impl Contact {
    /// Unpacks the logs into the folder of `--report`, if there is one.
    pub(crate) fn unpack_logs(&self) -> anyhow::Result<()> {
        if let Some((logs, folder)) = self.logs.as_ref().zip(self.folder.as_ref()) {
            ZipArchive::new(logs)?.extract(Folder(folder).subfolder("logs")?)?;
        }
        Ok(())
    }
}
