//! Finds and decodes the error codes in a row.

use std::fmt;
use std::sync::LazyLock;

/// Words after which a number is an error code.
#[rustfmt::skip]
const LABELS: &[&str] = &[
    "error", "err", "winerror", "hrerror", "errorcode", "lasterror", "status", "returned",
    "returns", "result", "hr", "sc", "code", "failed", "failure", "fehler", "fehlercode", "erreur",
    "コード", "エラー", "错误代码", "错误代码为",
];
/// Words between such a label and its number.
const FILLERS: [&str; 6] = ["was", "is", "of", "with", "war", "lautet"];
/// Parts of a text whose error numbers are those of SQL Server.
const SQL_SERVER: [&str; 3] = ["ODBC", "native error", ", Severity: "];
/// ERROR_IO_PENDING, with which every slow call answers.
const PENDING: u32 = 997;

/// The sets of codes, whose values overlap.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CodeKind {
    /// An HRESULT.
    Hresult,
    /// An NTSTATUS.
    Status,
    /// The code of a bug check.
    Stop,
    /// A Win32 error, by itself or inside an HRESULT.
    Win32,
}

/// An error code of Windows. It is displayed with its symbol and meaning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Code {
    /// The set that it belongs to.
    pub kind: CodeKind,
    /// Its value, as the row has it.
    pub value: u32,
    /// Its symbol, such as `ERROR_DISK_FULL`.
    pub name: &'static str,
}

/// Sorted by kind and value.
static CODES: LazyLock<Vec<Code>> = LazyLock::new(|| {
    let code = |[kind, value, name]: [&'static str; 3]| Code {
        kind: match kind {
            "h" => CodeKind::Hresult,
            "n" => CodeKind::Status,
            "s" => CodeKind::Stop,
            _ => CodeKind::Win32,
        },
        value: u32::from_str_radix(value, 16).expect("the table is generated"),
        name,
    };
    super::rows(include_str!("codes.tsv")).map(code).collect()
});

/// Parses `5`, `0x5`, `c00000b5` or `-2147024891`.
fn number(word: &str) -> Option<u32> {
    let is_bare = word.len() == 8 && word.starts_with(['8', 'c', 'C']);
    match word
        .strip_prefix("0x")
        .or(word.strip_prefix("0X"))
        .or(is_bare.then_some(word))
    {
        Some(digits) => u32::from_str_radix(digits, 16).ok(),
        None => word
            .parse()
            .ok()
            .or(word.parse().ok().map(i32::cast_unsigned)),
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|it: char| !it.is_alphanumeric() && !"_-%".contains(it))
        .filter(|it| !it.is_empty())
}

impl Code {
    fn lookup(kind: CodeKind, value: u32) -> Option<Self> {
        let index = CODES.binary_search_by_key(&(kind, value), |it| (it.kind, it.value));
        index.ok().map(|it| CODES[it])
    }

    fn of(value: u32) -> Option<Self> {
        let found = match value >> 16 {
            0 | 0x8007 => Self::lookup(CodeKind::Win32, value & 0xffff),
            // An HRESULT carries an NTSTATUS with bit 28 set.
            0xd000..0xe000 => Self::lookup(CodeKind::Status, value & !(1 << 28)),
            _ => Self::lookup(CodeKind::Status, value).or(Self::lookup(CodeKind::Hresult, value)),
        };
        found.map(|it| Self { value, ..it })
    }

    /// Decodes a decimal or hexadecimal number that is no stop code.
    #[must_use]
    pub fn parse(word: &str) -> Option<Self> {
        Self::of(number(word)?)
    }

    /// Decodes the number of a bug check.
    #[must_use]
    pub fn parse_stop(word: &str) -> Option<Self> {
        Self::lookup(CodeKind::Stop, number(word).filter(|it| *it != 0)?)
    }

    /// Looks a symbol up, in any letter case.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        CODES
            .iter()
            .find(|it| it.name.eq_ignore_ascii_case(name))
            .copied()
    }

    /// Returns the first error code in a row. In a text `of_sql_server`, plain error numbers are
    /// SQL Server's own, and are not decoded.
    pub(crate) fn find(text: &str, of_sql_server: bool) -> Option<Self> {
        let is_foreign = of_sql_server || SQL_SERVER.iter().any(|it| text.contains(it));
        let mut label = "";
        let mut before = "";
        let is = |word: &str, all: &[&str]| all.iter().any(|it| it.eq_ignore_ascii_case(word));
        for word in words(text).filter(|it| !is(it, &FILLERS)) {
            let is_labelled = match is_foreign {
                true => {
                    is(label, &["error"]) && is(before, &["system", "returned", "os", "windows"])
                }
                false => {
                    is(label, LABELS) && !is(before, &["control", "exit", "specific"])
                        || label.starts_with("ERROR_")
                }
            };
            let is_outcome = !is_foreign
                && text
                    .trim_end_matches('.')
                    .strip_suffix(word)
                    .is_some_and(|it| it.ends_with(" with "));
            let follows = |start| text.contains(&format!("{start}{word}"));
            let found = match word.strip_prefix("%%") {
                Some(digits) => Self::parse(digits).filter(|_| !is_foreign),
                None if is(label, &["bugcheck", "bugcheckcode", "stop"]) => Self::parse_stop(word),
                // The DLL of an instance prints hexadecimal numbers without a prefix here.
                None if is_labelled
                    && text.contains("[sqsrvres]")
                    && (follows("(status ") || follows("Error: ")) =>
                {
                    u32::from_str_radix(word.trim_start_matches("0x"), 16)
                        .ok()
                        .and_then(Self::of)
                }
                // A number is a code if the words around it say so, or if it has the top bit of a
                // failing HRESULT or NTSTATUS.
                None => Self::parse(word).filter(|it| {
                    is_outcome
                        || is_labelled
                        || it.value >> 31 == 1 && word.len() <= 11 && it.value >> 12 != 0x8_0000
                        || label.starts_with("STATUS_")
                        || text.contains(&format!("({word})' because"))
                }),
            };
            if found.is_some_and(|it| it.value != 0 && it.value != PENDING) {
                return found;
            }
            (before, label) = (label, word);
        }
        words(text)
            .find(|it| it.starts_with("STATUS_") || it.starts_with("ERROR_"))
            .and_then(Self::named)
            .filter(|it| it.value != 0 && it.value != PENDING)
    }

    /// Returns the Win32 error, without the HRESULT around it.
    #[must_use]
    pub fn win32(self) -> Option<u32> {
        (self.kind == CodeKind::Win32).then_some(self.value & 0xffff)
    }

    /// Returns what it means; for rare codes, the words of its symbol.
    #[must_use]
    pub fn meaning(self) -> String {
        let own = match (self.kind, self.value) {
            (CodeKind::Stop, 0x9e) => {
                Some("the cluster itself stops a node on which user mode hangs")
            }
            _ => self.win32().and_then(win32_meaning),
        };
        let words = self
            .name
            .split_once("_E_")
            .map_or(self.name, |(_, words)| words);
        let words = words
            .trim_start_matches("ERROR_")
            .trim_start_matches("STATUS_");
        own.map_or_else(|| words.to_lowercase().replace('_', " "), str::to_owned)
    }
}

fn win32_meaning(error: u32) -> Option<&'static str> {
    Some(match error {
        2 => "a file is not found",
        3 => "a path is not found",
        5 => "access is denied",
        8 | 14 => "too little memory is left",
        19 => "the disk is write-protected",
        21 => "the device is not ready",
        32 => "another process has the file open",
        53 => "the network path is not found",
        55 => "the device no longer exists",
        64 => "the connection to the server was lost",
        67 => "the server has no such share",
        87 => "a parameter is invalid",
        112 => "the disk is full",
        121 | 258 | 1460 => "a timeout",
        126 => "a DLL is not found",
        170 => "the disk is in use",
        1053 => "the service did not answer in time",
        1058 => "the service is disabled",
        1060 => "the service is not installed",
        1067 => "the process ended unexpectedly",
        1068 => "a service that it needs did not start",
        1069 => "the service's account could not log on",
        1117 => "an I/O device error",
        1167 => "the device is not connected",
        1326 => "the name or the password is wrong",
        1450 => "too little memory or other resources are left",
        5035 => "the cluster network is not available",
        5893 => "its cluster instance id differs from the sponsor's",
        10054 => "the peer has reset the connection",
        10060 => "the connection timed out",
        10061 => "the connection was refused",
        _ => return None,
    })
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.kind, self.value) {
            (CodeKind::Stop, value) => write!(f, "stop {value:#X}"),
            (_, value @ ..0x1_0000) => write!(f, "error {value}"),
            (_, value) => write!(f, "error {value:#010X}"),
        }?;
        write!(f, ", {}: {}", self.name, self.meaning())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_are_found_in_each_spelling_and_other_numbers_are_not() {
        assert!(CODES.is_sorted_by_key(|it| (it.kind, it.value)));
        for (text, name) in [
            (
                "node 1 has none, status 5035.",
                "ERROR_NETWORK_NOT_AVAILABLE",
            ),
            ("status 0, then winError 1326", "ERROR_LOGON_FAILURE"),
            ("code was '0x70' ('full')", "ERROR_DISK_FULL"),
            ("Failed to open it with 5.", "ERROR_ACCESS_DENIED"),
            ("HrError(0x80090327)", "SEC_E_CERT_UNKNOWN"),
            ("Close(1226)' because of", "ERROR_GRACEFUL_DISCONNECT"),
            ("after '(c00000b5)'", "STATUS_IO_TIMEOUT"),
            ("no answer (0x8007274C)", "WSAETIMEDOUT"),
            ("hr = -2147024891", "ERROR_ACCESS_DENIED"),
            ("reason: %%1722", "RPC_S_SERVER_UNAVAILABLE"),
            ("bugcheck: 158", "USER_MODE_HEALTH_MONITOR"),
            (
                "[sqsrvres] no start (status 42d)",
                "ERROR_SERVICE_LOGON_FAILED",
            ),
            ("ODBC Error: [08001] not allowed (297)", ""),
            ("control code 5 of node(2) returned 997", ""),
        ] {
            assert_eq!(
                Code::find(text, false).map_or("", |it| it.name),
                name,
                "{text}"
            );
        }
    }
}
