//! What the library behind the proxy lacks, or takes more literally than Windows Server does.

use super::message::{HEADER_BYTES, Header, command, number, put, status};
use super::negotiate::Dialect;

/// The rights that a CREATE asks for (MS-SMB2 2.2.13).
const DESIRED_ACCESS: usize = HEADER_BYTES + 24;
/// Kind and class of what a QUERY_INFO asks for, then how long the answer may be (2.2.37).
const ASKED: usize = HEADER_BYTES + 2;
const ASKED_LENGTH: usize = HEADER_BYTES + 4;
/// How long its answer is, and where that begins (2.2.38); so has a listing (2.2.34).
const LENGTH: usize = HEADER_BYTES + 4;
const CONTENTS: usize = HEADER_BYTES + 8;

/// Kind of information that is about a file, and its classes (MS-FSCC 2.4).
const FILE: u8 = 1;
const BASIC: u8 = 4;
const ALL: u8 = 18;
const NETWORK_OPEN: u8 = 34;
const ATTRIBUTE_TAG: u8 = 35;
/// The attributes in FileBasicInformation, and its length (MS-FSCC 2.4.7).
const ATTRIBUTES: usize = 32;
const BASIC_BYTES: u32 = 40;

/// What an answer lacks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Gap {
    #[default]
    Nothing,
    /// The ARCHIVE of a file, whose attributes stand here.
    Archive(usize),
    /// The same in every entry of a listing.
    ArchiveOfAll,
    /// FileAttributeTagInformation: the library has given FileBasicInformation.
    Tag,
    /// What kind of share it is.
    Share,
}

/// Puts a request so that the library answers it, and says what the answer will lack.
pub(super) fn prepare(request: &mut [u8]) -> Gap {
    /// The class of listings that have names alone (MS-FSCC 2.4.33).
    const NAMES: Option<&u8> = Some(&12);
    /// Where the answers to CREATE and CLOSE have the attributes (2.2.14, 2.2.16).
    const OF_FILE: Gap = Gap::Archive(HEADER_BYTES + 56);
    match Header::Command.read(request) {
        command::CREATE => {
            let_grow(request);
            OF_FILE
        }
        command::CLOSE => OF_FILE,
        command::TREE_CONNECT => Gap::Share,
        command::QUERY_INFO => ask_for_information(request),
        command::QUERY_DIRECTORY if request.get(ASKED) != NAMES => Gap::ArchiveOfAll,
        _ => Gap::Nothing,
    }
}

/// Who may write data may write past the end of the file too, as real file systems have it; the
/// library asks for the right to append.
fn let_grow(create: &mut [u8]) {
    const WRITE_DATA: u8 = 2;
    const APPEND_DATA: u8 = 4;
    if let Some(access) = create.get_mut(DESIRED_ACCESS)
        && *access & WRITE_DATA != 0
    {
        *access |= APPEND_DATA;
    }
}

/// FileAttributeTagInformation is not known to the library. There are no reparse points here, so
/// FileBasicInformation has all of it.
fn ask_for_information(query: &mut [u8]) -> Gap {
    match query.get(ASKED..ASKED + 2) {
        Some([FILE, BASIC | ALL]) => Gap::Archive(CONTENTS + ATTRIBUTES),
        Some([FILE, NETWORK_OPEN]) => Gap::Archive(CONTENTS + 48),
        Some([FILE, ATTRIBUTE_TAG]) if number(query, ASKED_LENGTH, 4) >= 8 => {
            put(query, ASKED, &[FILE, BASIC]);
            put(query, ASKED_LENGTH, &BASIC_BYTES.to_le_bytes());
            Gap::Tag
        }
        _ => Gap::Nothing,
    }
}

/// Puts into an answer what it lacks.
pub(super) fn fill(gap: Gap, answer: &mut [u8], dialect: Dialect) {
    if Header::Status.read(answer) != u64::from(status::SUCCESS) {
        return;
    }
    match gap {
        Gap::Nothing => {}
        Gap::Archive(place) => archive(answer, place),
        Gap::ArchiveOfAll => archive_all(answer),
        Gap::Tag => {
            archive(answer, CONTENTS + ATTRIBUTES);
            as_tag(answer);
        }
        Gap::Share => describe_share(answer, dialect),
    }
}

/// Whatever is written is to be archived: a file has ARCHIVE from the start (MS-FSA 2.1.5.1.1).
/// The library keeps nothing but READONLY, and says NORMAL where there is nothing to say.
fn archive(answer: &mut [u8], place: usize) {
    const DIRECTORY: u64 = 0x10;
    const ARCHIVE: u64 = 0x20;
    const NORMAL: u64 = 0x80;
    let attributes = number(answer, place, 4);
    // Without any there is no file: a CLOSE that was not asked for them.
    if attributes != 0 && attributes & DIRECTORY == 0 {
        let attributes = attributes & !NORMAL | ARCHIVE;
        put(answer, place, &attributes.to_le_bytes()[..4]);
    }
}

fn archive_all(listing: &mut [u8]) {
    /// The attributes in an entry of every class that has them.
    const OF_ENTRY: usize = 56;
    let mut entry = CONTENTS;
    while entry < listing.len() {
        archive(listing, entry + OF_ENTRY);
        match usize::try_from(number(listing, entry, 4)) {
            Ok(next) if next != 0 => entry = entry.saturating_add(next),
            _ => return,
        }
    }
}

/// Makes FileAttributeTagInformation of an answer that has FileBasicInformation.
fn as_tag(answer: &mut [u8]) {
    // Behind the attributes stands the tag of a reparse point, which is none.
    let attributes = number(answer, CONTENTS + ATTRIBUTES, 4);
    put(answer, CONTENTS, &[0; BASIC_BYTES as usize]);
    put(answer, CONTENTS, &attributes.to_le_bytes());
    put(answer, LENGTH, &8_u32.to_le_bytes());
}

/// The shares of virtual servers are a cluster's (MS-SMB2 3.3.5.7). Continuously available they are
/// not: the files that a client has open do not survive a failover.
fn describe_share(answer: &mut [u8], dialect: Dialect) {
    const TYPE: usize = HEADER_BYTES + 2;
    const DISK: Option<&u8> = Some(&1);
    const CAPABILITIES: usize = HEADER_BYTES + 8;
    const CLUSTER: u32 = 0x40;
    if dialect >= Dialect::V3_0 && answer.get(TYPE) == DISK {
        put(answer, CAPABILITIES, &CLUSTER.to_le_bytes());
    }
}

#[cfg(test)]
mod tests {
    use super::super::message::{reply, request};
    use super::*;

    #[test]
    fn attributes_and_tag_are_read_off_the_basic_information() {
        let asked = [41, 0, 1, 35, 8, 0, 0, 0];
        let mut query = request(command::QUERY_INFO, 1, 1, &asked);
        assert_eq!(prepare(&mut query), Gap::Tag);
        assert_eq!(query[HEADER_BYTES..], [41, 0, 1, 4, 40, 0, 0, 0]);

        let mut basic = [0x11; 48];
        basic[..8].copy_from_slice(&[9, 0, 72, 0, 40, 0, 0, 0]);
        basic[40..].copy_from_slice(&[0x81, 0, 0, 0, 0, 0, 0, 0]);
        let mut answer = reply(&[], status::SUCCESS, 1, &basic);
        fill(Gap::Tag, &mut answer, Dialect::V3_0);
        let expected = [9, 0, 72, 0, 8, 0, 0, 0, 0x21, 0, 0, 0, 0, 0, 0, 0];
        assert_eq!(answer[HEADER_BYTES..HEADER_BYTES + 16], expected);
    }

    #[test]
    fn only_clients_of_smb_3_hear_that_a_share_is_a_clusters() {
        for (dialect, kind, capabilities) in [
            (Dialect::V3_1_1, 1, 0x40),
            (Dialect::V2_1, 1, 0),
            (Dialect::V3_1_1, 2, 0),
        ] {
            let body = [16, 0, kind, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
            let mut answer = reply(&[], status::SUCCESS, 1, &body);
            fill(Gap::Share, &mut answer, dialect);
            assert_eq!(answer[HEADER_BYTES + 8], capabilities, "{dialect:?} {kind}");
        }
    }
}
