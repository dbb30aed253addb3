//! Tells a damaged file from one that is new or empty.
//!
//! The seal of `NAME` is the file `NAME.seal`, with one line that says what `NAME` must be. A file
//! without a seal is not checked. So the files of earlier releases open, a crash between a file and
//! its seal does no harm, and deleting a seal accepts a file as it is.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

const EXTENSION: &str = "seal";

/// The length and checksum of some bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Checksum {
    /// The number of bytes.
    pub length: u64,
    crc: u32,
}

impl Checksum {
    /// Sums up bytes.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Self {
        Self::default().and(bytes)
    }

    /// Returns the sum after more bytes.
    #[must_use]
    pub fn and(self, bytes: &[u8]) -> Self {
        Self {
            length: self.length + bytes.len() as u64,
            crc: crc32c::crc32c_append(self.crc, bytes),
        }
    }
}

/// A promise about a file, which includes that it exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Seal {
    /// It has exactly these bytes.
    Whole(Checksum),
    /// It begins with these bytes, as a journal does with its acknowledged records.
    Prefix(Checksum),
    /// It has at least this length, as a disk has.
    Length(u64),
    /// It ends with the big-endian CRC-32C of its other bytes.
    Trailer,
}

/// A stored file that cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("{} {flaw}", path.display())]
pub struct Damage {
    /// The file.
    pub path: PathBuf,
    /// What is wrong with it.
    pub flaw: Flaw,
}

/// The ways in which a file is damaged.
#[derive(Debug, thiserror::Error)]
pub enum Flaw {
    /// It does not exist.
    #[error("is missing")]
    Missing,
    /// It has the first number of bytes, and had the second.
    #[error("is cut off after {0} of {1} bytes")]
    Cut(u64, u64),
    /// It has other bytes than were written.
    #[error("is damaged")]
    Garbled,
    /// Its content makes no sense, for this reason.
    #[error("is damaged ({0})")]
    Invalid(String),
    /// The system cannot read it.
    #[error("cannot be read ({0})")]
    Unreadable(io::Error),
}

impl Flaw {
    /// Returns the damage of a file that has this flaw.
    #[must_use]
    pub fn of(self, path: &Path) -> Damage {
        let path = path.to_owned();
        Damage { path, flaw: self }
    }
}

impl Damage {
    /// Returns the damage that an error in reading a file stands for.
    pub fn reading(path: &Path) -> impl Fn(io::Error) -> Self {
        move |error| match error.kind() {
            ErrorKind::NotFound => Flaw::Missing.of(path),
            _ => Flaw::Unreadable(error).of(path),
        }
    }

    /// Says how to go on if the file cannot be done without, as the beginning of a sentence.
    #[must_use]
    pub fn repair(&self) -> &'static str {
        match is_seal(&self.path) {
            true => "Delete it",
            false => "Put it back from a copy",
        }
    }

    /// Says how to go on if the user may accept a loss, as the beginning of a sentence.
    #[must_use]
    pub fn way_out(&self) -> String {
        let seal = path_of(&self.path);
        match seal.exists() {
            true => format!(
                "{}, or delete {} to accept the loss",
                self.repair(),
                seal.display()
            ),
            false => self.repair().to_owned(),
        }
    }
}

impl Seal {
    /// Reads the seal of a file; `None` if it has none.
    ///
    /// # Errors
    /// The seal is damaged.
    pub fn of(file: &Path) -> Result<Option<Self>, Damage> {
        let path = path_of(file);
        match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            read => {
                let seal = Self::parse(&read.map_err(Damage::reading(&path))?);
                let invalid = || Flaw::Invalid("it holds no data".to_owned()).of(&path);
                seal.map(Some).ok_or_else(invalid)
            }
        }
    }

    /// Seals a file, which must be on the disk already.
    ///
    /// # Errors
    /// The seal cannot be written.
    pub fn set(self, file: &Path) -> io::Result<()> {
        match Self::of(file) {
            Ok(Some(old)) if old == self => Ok(()),
            _ => crate::write(&path_of(file), self.line().as_bytes()),
        }
    }

    /// Replaces a sealed file. If the disk is full, the old one stays with its seal.
    ///
    /// # Errors
    /// The file or its folder cannot be written.
    pub fn write(seal: fn(Checksum) -> Self, file: &Path, content: &[u8]) -> io::Result<()> {
        let path = path_of(file);
        let new_file = crate::write_beside(file, content)?;
        let new_seal = crate::write_beside(&path, seal(Checksum::of(content)).line().as_bytes())?;
        remove(file)?;
        crate::rename(&new_file, file)?;
        crate::rename(&new_seal, &path)
    }

    /// Returns the line of a seal. Its length is fixed, so that [`extend`] can overwrite it.
    fn line(self) -> String {
        let (kind, Checksum { length, crc }) = match self {
            Self::Whole(sum) => ("whole", sum),
            Self::Prefix(sum) => ("prefix", sum),
            Self::Length(length) => ("length", Checksum { length, crc: 0 }),
            Self::Trailer => ("trailer", Checksum::default()),
        };
        let line = format!("{kind} {length:020} {crc:08x}");
        format!("{line} {:08x}\n", crc32c::crc32c(line.as_bytes()))
    }

    fn parse(line: &[u8]) -> Option<Self> {
        let mut numbers = str::from_utf8(line).ok()?.split(' ').skip(1);
        let length = numbers.next()?.parse().ok()?;
        let crc = u32::from_str_radix(numbers.next()?, 16).ok()?;
        let sum = Checksum { length, crc };
        let kinds = [
            Self::Whole(sum),
            Self::Prefix(sum),
            Self::Length(length),
            Self::Trailer,
        ];
        kinds.into_iter().find(|it| it.line().as_bytes() == line)
    }

    /// Checks that a file keeps this promise.
    ///
    /// # Errors
    /// It does not.
    pub fn check(self, file: &Path) -> Result<(), Damage> {
        let length = fs::metadata(file).map_err(Damage::reading(file))?.len();
        let content = || fs::read(file).map_err(Damage::reading(file));
        let is_whole = match self {
            Self::Whole(Checksum { length: least, .. })
            | Self::Prefix(Checksum { length: least, .. })
            | Self::Length(least)
                if length < least =>
            {
                return Err(Flaw::Cut(length, least).of(file));
            }
            Self::Length(_) => true,
            Self::Whole(sum) => sum.length == length && Checksum::of(&content()?) == sum,
            Self::Prefix(sum) => {
                let mut content = content()?;
                content.truncate(usize::try_from(sum.length).unwrap_or(usize::MAX));
                Checksum::of(&content) == sum
            }
            Self::Trailer => content()?
                .split_last_chunk()
                .is_some_and(|(body, crc)| crc32c::crc32c(body) == u32::from_be_bytes(*crc)),
        };
        is_whole.then_some(()).ok_or_else(|| Flaw::Garbled.of(file))
    }
}

/// Checks a file against its seal, and returns whether it has one.
///
/// # Errors
/// The file or its seal is damaged.
pub fn verify(file: &Path) -> Result<bool, Damage> {
    Seal::of(file)?.map_or(Ok(false), |it| it.check(file).map(|()| true))
}

/// Checks the sealed files of a folder, if that exists, but not those of its subfolders.
///
/// # Errors
/// One of them is damaged.
pub fn verify_all(folder: &Path) -> Result<(), Damage> {
    let entries = match fs::read_dir(folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        entries => entries.map_err(Damage::reading(folder))?,
    };
    for entry in entries {
        let path = entry.map_err(Damage::reading(folder))?.path();
        if is_seal(&path) {
            verify(&path.with_extension(""))?;
        }
    }
    Ok(())
}

/// Moves the seal of a journal on to records that have been synced. It needs no sync itself,
/// because the seal before it is true as well.
///
/// # Errors
/// The journal has no seal, or that cannot be written.
pub fn extend(journal: &Path, synced: Checksum) -> io::Result<()> {
    let seal = fs::File::options().write(true).open(path_of(journal))?;
    seal.write_all_at(Seal::Prefix(synced).line().as_bytes(), 0)
}

/// Removes the seal of a file, if it has one.
///
/// # Errors
/// Its folder cannot be written.
pub fn remove(file: &Path) -> io::Result<()> {
    match fs::remove_file(path_of(file)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        removed => removed.and_then(|()| crate::sync_folder_of(file)),
    }
}

/// Returns whether a path is that of a seal.
#[must_use]
pub fn is_seal(path: &Path) -> bool {
    path.extension().is_some_and(|it| it == EXTENSION)
}

fn path_of(file: &Path) -> PathBuf {
    file.with_added_extension(EXTENSION)
}

#[test]
fn every_cut_and_flipped_bit_is_blamed_on_the_file_that_has_it() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("journal");
    Seal::write(Seal::Prefix, &file, b"first").unwrap();
    fs::write(&file, b"first second").unwrap();
    assert!(verify(&file).unwrap(), "a journal may be ahead of its seal");
    extend(&file, Checksum::of(b"first").and(b" second")).unwrap();
    for path in [file.clone(), path_of(&file)] {
        let whole = fs::read(&path).unwrap();
        for bit in 0..whole.len() * 8 {
            let mut flipped = whole.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            for damaged in [&flipped, &whole[..bit / 8]] {
                fs::write(&path, damaged).unwrap();
                assert_eq!(verify_all(folder.path()).unwrap_err().path, path);
            }
        }
        fs::write(&path, whole).unwrap();
    }
    fs::remove_file(&file).unwrap();
    assert!(matches!(verify(&file).unwrap_err().flaw, Flaw::Missing));
    remove(&file).unwrap();
    assert!(!verify(&file).unwrap());
}
