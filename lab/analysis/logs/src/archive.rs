//! Reads zip archives.

use std::io::{self, Read, Seek};

use crate::Reader;

/// The maximum number of files in a zip.
const ENTRIES_MAX: usize = 10_000;
/// The maximum unpacked size of a zip, in bytes.
const UNPACKED_MAX: u64 = 32 << 30;

impl Reader {
    pub(crate) fn read_zip(&mut self, name: &str, input: impl Read + Seek) -> io::Result<()> {
        self.read_entries(name, input, &|it| Some(format!("{name}/{it}")));
        Ok(())
    }

    /// Reads those files of the zip `name` for whose path `name_of` returns a name.
    pub fn read_entries(
        &mut self,
        name: &str,
        input: impl Read + Seek,
        name_of: &dyn Fn(&str) -> Option<String>,
    ) {
        let mut archive = match zip::ZipArchive::new(input) {
            Ok(archive) => archive,
            Err(why) => {
                self.skip(name, &why.to_string());
                return;
            }
        };
        let is_too_large = archive.decompressed_size() > Some(UNPACKED_MAX.into());
        if archive.len() > ENTRIES_MAX || is_too_large {
            let limit = format!("{ENTRIES_MAX} files or {} GiB", UNPACKED_MAX >> 30);
            self.skip(
                name,
                &format!("it has more than {limit}; unpack the logs that matter"),
            );
            return;
        }
        for index in 0..archive.len() {
            let own = archive
                .name_for_index(index)
                .and_then(Result::ok)
                .unwrap_or_default();
            let Some(name) = name_of(&own) else { continue };
            // A wrong checksum or a missing password affects only one file, so go on with the
            // others.
            let result = archive
                .by_index(index)
                .map_err(io::Error::from)
                .and_then(|entry| {
                    let size = entry.size();
                    match entry.is_file() {
                        true => self.read_entry(&name, &mut entry.take(size.saturating_add(1))),
                        false => Ok(()),
                    }
                });
            if let Err(why) = result {
                self.skip(&format!("Some or all of {name}"), &why.to_string());
            }
        }
    }
}
