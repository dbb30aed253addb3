//! The start-up options of a target, and their command-line syntax.

use std::hash::Hasher;
use std::net::SocketAddr;
use std::path::PathBuf;

use loopback::Users;
use scsi::Lun;
use scsi::iscsi::chap::Credentials;
use scsi_target::UnitConfig;

/// The start-up options of a target.
#[derive(Debug, Clone)]
pub struct Options {
    /// The listen addresses; each is a separate portal group, that is, a target port.
    pub listen: Vec<SocketAddr>,
    /// The `HOST:PORT` that discovery reports for each listen address, in order. A listen address
    /// without an entry is reported as it is.
    pub portals: Vec<String>,
    /// The iSCSI name.
    pub name: String,
    /// The folder for disks and reservations.
    pub state: PathBuf,
    /// Whether the caller has made the disks in that folder, as a lab does.
    pub has_prepared_disks: bool,
    /// The units.
    pub units: Vec<UnitOptions>,
    /// The CHAP credentials that initiators must present.
    pub chap: Option<Credentials>,
    /// The credentials that the target presents for mutual CHAP.
    pub mutual_chap: Option<Credentials>,
    /// The users of this computer who are admitted on loopback.
    pub admitted: Users,
    /// The path of the control socket, for faults.
    pub control: Option<PathBuf>,
}

/// The options of a logical unit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnitOptions {
    /// Its number.
    pub lun: Lun,
    /// Its size in bytes; absent: that of its file.
    pub bytes: Option<u64>,
    /// The block size in bytes.
    pub block_bytes: u32,
    /// Logical blocks per physical block; a power of two.
    pub physical: u32,
    /// Thinly provisioned.
    pub thin: bool,
    /// The medium can be taken out.
    pub removable: bool,
    /// Nothing may be written.
    pub read_only: bool,
    /// The unit does not support persistent reservations.
    pub no_reservations: bool,
    /// The unit discards all data.
    pub null: bool,
    /// The backing file; absent: a file in the state folder.
    pub file: Option<PathBuf>,
}

/// An error in the description of a unit.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OptionsError {
    /// The description is not of the form `NUMBER=SIZE`.
    #[error("`{0}` is not a unit: write NUMBER=SIZE, such as 0=1GiB,thin")]
    NoNumber(String),
    /// The LUN is invalid.
    #[error("`{0}` is not a logical unit number: write 0 to 255")]
    Number(String),
    /// The size is invalid.
    #[error("`{0}` is not a size: write a number with B, KiB, MiB, GiB or TiB, or KB to TB")]
    Size(String),
    /// An option after the size is unknown.
    #[error(
        "`{0}` is not known here: block=512, block=4096, physical=K, thin, removable, read-only, \
         no-reservations, null and file=PATH are"
    )]
    Word(String),
    /// The block size is neither 512 nor 4096.
    #[error("blocks have 512 or 4096 bytes, not `{0}`")]
    Block(String),
    /// The number of logical blocks per physical block is invalid.
    #[error("physical={0} is not valid: write 1, 2, 4 and so on up to 128 logical blocks")]
    Physical(String),
    /// The option `file=` has no path.
    #[error("file= needs a path behind it")]
    File,
}

impl std::str::FromStr for UnitOptions {
    type Err = OptionsError;

    /// `N=SIZE[,block=512|4096][,physical=K][,thin][,removable][,read-only][,null][,file=PATH]`
    /// `[,no-reservations]`
    fn from_str(text: &str) -> Result<Self, OptionsError> {
        let (number, rest) = text
            .split_once('=')
            .ok_or_else(|| OptionsError::NoNumber(text.to_owned()))?;
        let mut unit = Self::numbered(number)?;
        for (at, word) in rest.split(',').enumerate() {
            match (at, word) {
                // `file` or nothing in place of the size: the unit takes the size of its existing
                // file.
                (0, "file" | "") => {}
                (0, size) => unit.resize(size)?,
                (_, word) => unit.set(word)?,
            }
        }
        Ok(unit)
    }
}

impl UnitOptions {
    /// Creates a unit with default options and the LUN in `number`.
    ///
    /// # Errors
    /// When `number` is not a number from 0 to 255.
    pub fn numbered(number: &str) -> Result<Self, OptionsError> {
        let lun = number.parse().ok().filter(|lun| *lun < 256);
        let lun = lun.ok_or_else(|| OptionsError::Number(number.to_owned()))?;
        Ok(Self::new(Lun(lun)))
    }

    fn new(lun: Lun) -> Self {
        Self {
            lun,
            bytes: None,
            block_bytes: 512,
            physical: 1,
            thin: false,
            removable: false,
            read_only: false,
            no_reservations: false,
            null: false,
            file: None,
        }
    }

    /// Sets the size from text such as `1GiB`.
    ///
    /// # Errors
    /// When the text is not a valid size.
    pub fn resize(&mut self, size: &str) -> Result<(), OptionsError> {
        let bytes = parse_size(size).ok_or_else(|| OptionsError::Size(size.to_owned()))?;
        self.bytes = Some(bytes);
        Ok(())
    }

    /// Applies one of the options after the size, such as `thin` or `block=4096`.
    ///
    /// # Errors
    /// When the option is unknown or its value is invalid.
    pub fn set(&mut self, word: &str) -> Result<(), OptionsError> {
        match word.split_once('=') {
            None => match word {
                "thin" => self.thin = true,
                "removable" => self.removable = true,
                "read-only" => self.read_only = true,
                "no-reservations" => self.no_reservations = true,
                "null" => self.null = true,
                _ => return Err(OptionsError::Word(word.to_owned())),
            },
            Some(("block", "512")) => self.block_bytes = 512,
            Some(("block", "4096")) => self.block_bytes = 4096,
            Some(("block", bytes)) => return Err(OptionsError::Block(bytes.to_owned())),
            Some(("physical", blocks)) => {
                let known = blocks.parse().ok();
                let known = known.filter(|it: &u32| it.is_power_of_two() && *it <= 128);
                self.physical = known.ok_or_else(|| OptionsError::Physical(blocks.to_owned()))?;
            }
            Some(("file", "")) => return Err(OptionsError::File),
            Some(("file", path)) => self.file = Some(path.into()),
            Some(_) => return Err(OptionsError::Word(word.to_owned())),
        }
        Ok(())
    }

    /// Returns the configuration of a unit of `bytes` bytes, with a serial number derived from
    /// `seed`.
    pub(crate) fn config(&self, seed: &str, bytes: u64) -> UnitConfig {
        // FNV gives a seed the same serial number on every machine.
        let mut hash = fnv::FnvHasher::default();
        hash.write(seed.as_bytes());
        UnitConfig {
            lun: self.lun,
            blocks: bytes / u64::from(self.block_bytes),
            block_bytes: self.block_bytes,
            physical_exponent: u8::try_from(self.physical.trailing_zeros()).unwrap_or(0),
            thin: self.thin,
            removable: self.removable,
            read_only: self.read_only,
            persistent_reservations: !self.no_reservations,
            serial: format!("{:016x}{:04x}", hash.finish(), self.lun.0),
        }
    }
}

/// Checks that a text is a valid iSCSI target name (RFC 7143 section 4.2.7).
///
/// # Errors
/// A message for the user, if it is not.
pub fn check_name(name: &str) -> Result<(), String> {
    let is_hex = |digits: &str, lengths: &[usize]| {
        lengths.contains(&digits.len()) && digits.bytes().all(|it| it.is_ascii_hexdigit())
    };
    let is_plain = |it: u8| it.is_ascii_lowercase() || it.is_ascii_digit() || b".:-".contains(&it);
    let good = match name.split_once('.') {
        Some(("iqn", rest)) => !rest.is_empty() && rest.bytes().all(is_plain),
        Some(("eui", rest)) => is_hex(rest, &[16]),
        Some(("naa", rest)) => is_hex(rest, &[16, 32]),
        _ => false,
    };
    if good && name.len() <= NAME_BYTES_MAX {
        return Ok(());
    }
    Err(format!(
        "`{name}` is not the name of a target: write something like iqn.2024-01.com.example:disk, \
         in small letters, digits, dots, colons and hyphens, at most {NAME_BYTES_MAX} characters"
    ))
}

/// Checks that a text is a valid portal address (RFC 7143 13.8), such as `disks.example:3260`.
///
/// # Errors
/// A message for the user, if it is not.
pub fn check_portal(text: &str) -> Result<(), String> {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || it == '.' || it == '-';
    let good = text.parse::<SocketAddr>().is_ok()
        || text.rsplit_once(':').is_some_and(|(host, port)| {
            let named = !host.is_empty() && host.len() <= 253 && host.chars().all(is_plain);
            named && port.parse::<u16>().is_ok()
        });
    match good {
        true => Ok(()),
        false => Err(format!(
            "`{text}` is not a valid portal address: write HOST:PORT, with an IPv6 address in \
             brackets"
        )),
    }
}

/// The maximum length of an iSCSI name.
const NAME_BYTES_MAX: usize = 223;

fn parse_size(text: &str) -> Option<u64> {
    let bytes = text.parse().or_else(|_| base::quantity::size(text));
    bytes.ok().filter(|bytes| *bytes > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn units_are_described_in_a_few_words() {
        let unit: UnitOptions = "3=1GiB,block=4096,physical=2,thin,removable"
            .parse()
            .unwrap();
        assert_eq!(
            (unit.lun, unit.bytes, unit.block_bytes),
            (Lun(3), Some(1 << 30), 4096)
        );
        assert!(unit.thin && unit.removable && !unit.read_only && unit.physical == 2);
        let unit: UnitOptions = "0=file,file=a.img,read-only".parse().unwrap();
        assert_eq!((unit.bytes, unit.file), (None, Some("a.img".into())));
    }

    #[test]
    fn what_cannot_be_is_refused_by_name() {
        for text in [
            "1",
            "x=1GiB",
            "256=1GiB",
            "0=1G",
            "0=0",
            "0=1GiB,fat",
            "0=1GiB,block=1",
        ] {
            assert!(text.parse::<UnitOptions>().is_err(), "{text}");
        }
        let error = "0=1GiB,physical=3".parse::<UnitOptions>();
        assert_eq!(error, Err(OptionsError::Physical("3".into())));
    }

    #[test]
    fn target_names_are_checked_as_the_rfc_has_them() {
        for name in [
            "iqn.2024-01.example:disk-1",
            "eui.02004567a425678d",
            "naa.52004567ba64678d",
        ] {
            assert_eq!(check_name(name), Ok(()), "{name}");
        }
        let long = format!("iqn.{}", "a".repeat(220));
        for name in [
            "", "disk", "iqn.", "iqn.a b", "iqn.A", "iqn.a/b", "eui.1", &long,
        ] {
            assert!(check_name(name).is_err(), "{name}");
        }
    }

    #[test]
    fn portals_have_a_host_and_a_port() {
        for good in ["disks.example:3260", "192.0.2.1:3260", "[2001:db8::1]:3260"] {
            assert_eq!(check_portal(good), Ok(()), "{good}");
        }
        for bad in [
            "disks",
            ":3260",
            "a b:1",
            "2001:db8::1:3260",
            "a:x",
            "a,2:1",
        ] {
            assert!(check_portal(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn serial_numbers_follow_from_the_name() {
        let unit: UnitOptions = "1=1MiB".parse().unwrap();
        let serial = |name: &str| unit.config(name, 1 << 20).serial;
        assert_eq!(serial("iqn.a"), serial("iqn.a"));
        assert_ne!(serial("iqn.a"), serial("iqn.b"));
    }
}
