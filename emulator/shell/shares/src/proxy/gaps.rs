//! Patches requests and responses where the SMB library lacks a feature or is stricter than Windows
//! Server.

use super::message::{HEADER_BYTES, Header, command, number, put, status};
use super::negotiate::Dialect;

/// The offset of DesiredAccess in a CREATE request (MS-SMB2 2.2.13).
const DESIRED_ACCESS: usize = HEADER_BYTES + 24;
/// The offsets of a QUERY_INFO request's type and class, and of its output length (2.2.37).
const ASKED: usize = HEADER_BYTES + 2;
const ASKED_LENGTH: usize = HEADER_BYTES + 4;
/// The offsets of the length and the data in a QUERY_INFO (2.2.38) or directory (2.2.34) response.
const LENGTH: usize = HEADER_BYTES + 4;
const CONTENTS: usize = HEADER_BYTES + 8;

/// The info type for files, and its information classes (MS-FSCC 2.4).
const FILE: u8 = 1;
const BASIC: u8 = 4;
const ALL: u8 = 18;
const NETWORK_OPEN: u8 = 34;
const ATTRIBUTE_TAG: u8 = 35;
/// The offset of the attributes in FileBasicInformation, and its size (MS-FSCC 2.4.7).
const ATTRIBUTES: usize = 32;
const BASIC_BYTES: u32 = 40;

/// The patch that a response needs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Gap {
    #[default]
    Nothing,
    /// Set ARCHIVE in the file attributes at this offset.
    Archive(usize),
    /// Set ARCHIVE in every entry of a listing.
    ArchiveOfAll,
    /// Convert the library's FileBasicInformation to FileAttributeTagInformation.
    Tag,
    /// Mark the share as a cluster share.
    Share,
}

/// Rewrites a request so that the library accepts it, and returns the patch for its response.
pub(super) fn prepare(request: &mut [u8]) -> Gap {
    /// The information class of listings that have only names (MS-FSCC 2.4.33).
    const NAMES: Option<&u8> = Some(&12);
    /// The offset of the attributes in CREATE and CLOSE responses (2.2.14, 2.2.16).
    const OF_FILE: Gap = Gap::Archive(HEADER_BYTES + 56);
    match Header::Command.read(request) {
        command::CREATE => {
            allow_append(request);
            OF_FILE
        }
        command::CLOSE => OF_FILE,
        command::TREE_CONNECT => Gap::Share,
        command::QUERY_INFO => ask_for_information(request),
        command::QUERY_DIRECTORY if request.get(ASKED) != NAMES => Gap::ArchiveOfAll,
        _ => Gap::Nothing,
    }
}

/// Adds APPEND_DATA to a CREATE with WRITE_DATA. Real file systems let any writer extend a file,
/// but the library requires the right to append.
fn allow_append(create: &mut [u8]) {
    const WRITE_DATA: u8 = 2;
    const APPEND_DATA: u8 = 4;
    if let Some(access) = create.get_mut(DESIRED_ACCESS)
        && *access & WRITE_DATA != 0
    {
        *access |= APPEND_DATA;
    }
}

/// Returns the patch for a QUERY_INFO. The library lacks FileAttributeTagInformation, so such a
/// query is changed to FileBasicInformation, which suffices because there are no reparse points.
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

/// Applies a patch to a successful response.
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

/// Sets ARCHIVE in a file's attributes, because every new file has that attribute (MS-FSA
/// 2.1.5.1.1). The library stores only READONLY, and otherwise reports NORMAL.
fn archive(answer: &mut [u8], place: usize) {
    const DIRECTORY: u64 = 0x10;
    const ARCHIVE: u64 = 0x20;
    const NORMAL: u64 = 0x80;
    let attributes = number(answer, place, 4);
    // The attributes are zero in a CLOSE response if the client did not request them.
    if attributes != 0 && attributes & DIRECTORY == 0 {
        let attributes = attributes & !NORMAL | ARCHIVE;
        put(answer, place, &attributes.to_le_bytes()[..4]);
    }
}

fn archive_all(listing: &mut [u8]) {
    /// The offset of the attributes in an entry, for every class that has them.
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

/// Converts a FileBasicInformation response to FileAttributeTagInformation.
fn as_tag(answer: &mut [u8]) {
    // The reparse tag follows the attributes, and is zero.
    let attributes = number(answer, CONTENTS + ATTRIBUTES, 4);
    put(answer, CONTENTS, &[0; BASIC_BYTES as usize]);
    put(answer, CONTENTS, &attributes.to_le_bytes());
    put(answer, LENGTH, &8_u32.to_le_bytes());
}

/// Marks a disk share as a cluster share (MS-SMB2 3.3.5.7). It is not continuously available: a
/// client's open files do not survive a failover.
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
