//! Controls that change what a request does (MS-ADTS 3.1.1.3.4.1).

use super::answer;
use rasn::prelude::*;
use rasn_ldap::{Control, LdapResult, ResultCode};

pub(super) const PAGING: &str = "1.2.840.113556.1.4.319";
const SHOW_DELETED: &str = "1.2.840.113556.1.4.417";
const SHOW_RECYCLED: &str = "1.2.840.113556.1.4.2064";
const EXTENDED_NAMES: &str = "1.2.840.113556.1.4.529";
const PERMISSIVE: &str = "1.2.840.113556.1.4.1413";
pub(super) const TREE: &str = "1.2.840.113556.1.4.805";
const PAST_THE_END: &str = "1.2.840.113556.1.4.1948";
const SEARCH_OPTIONS: &str = "1.2.840.113556.1.4.1340";
/// The search option that makes one tree of all partitions (MS-ADTS 3.1.1.3.4.1.12).
const PHANTOM_ROOT: u32 = 2;
/// The controls that are accepted and ignored: security descriptor flags, domain scope, lazy
/// commit.
const WITHOUT_EFFECT: &[&str] = &[
    "1.2.840.113556.1.4.801",
    "1.2.840.113556.1.4.1339",
    "1.2.840.113556.1.4.619",
];

/// The OIDs that the root DSE lists as `supportedControl`.
pub(super) const SUPPORTED: &[&str] = &[
    PAGING,
    SHOW_DELETED,
    SHOW_RECYCLED,
    EXTENDED_NAMES,
    PERMISSIVE,
    TREE,
    SEARCH_OPTIONS,
    PAST_THE_END,
    // Range retrieval: listed, although it is not a control.
    "1.2.840.113556.1.4.802",
    "1.2.840.113556.1.4.801",
    "1.2.840.113556.1.4.1339",
    "1.2.840.113556.1.4.619",
];

/// The value of the paged results control.
#[derive(AsnType, Clone, Debug, Decode, Encode, PartialEq, Eq)]
pub(super) struct Page {
    pub(super) size: u32,
    pub(super) cookie: OctetString,
}

/// Flags of a search.
#[derive(AsnType, Clone, Debug, Decode, Encode, PartialEq, Eq)]
struct SearchOptions {
    flags: u32,
}

/// The options that a request's controls select.
#[derive(Clone, Debug, Default)]
pub(super) struct Controls {
    pub(super) page: Option<Page>,
    pub(super) deleted: bool,
    pub(super) extended_names: bool,
    pub(super) permissive: bool,
    pub(super) tree: bool,
    pub(super) all_partitions: bool,
    /// Whether a range that starts after the last value is allowed.
    pub(super) past_the_end: bool,
    /// The request came to the global catalogue.
    pub(super) of_catalogue: bool,
}

impl Controls {
    /// Parses the controls; an unknown critical one fails the request.
    pub(super) fn read(given: &[Control]) -> Result<Self, LdapResult> {
        let mut controls = Self::default();
        for control in given {
            controls.read_one(control)?;
        }
        Ok(controls)
    }

    fn read_one(&mut self, control: &Control) -> Result<(), LdapResult> {
        let kind = String::from_utf8_lossy(&control.control_type);
        match &*kind {
            PAGING => self.page = Some(value(control, "the page")?),
            SEARCH_OPTIONS => {
                let options: SearchOptions = value(control, "the search options")?;
                self.all_partitions = options.flags & PHANTOM_ROOT != 0;
            }
            SHOW_DELETED | SHOW_RECYCLED => self.deleted = true,
            EXTENDED_NAMES => self.extended_names = true,
            PERMISSIVE => self.permissive = true,
            PAST_THE_END => self.past_the_end = true,
            TREE => self.tree = true,
            known if WITHOUT_EFFECT.contains(&known) => {}
            unknown if control.criticality => {
                let text = format!("control {unknown} is not known here");
                return Err(answer::result(
                    ResultCode::UnavailableCriticalExtension,
                    text,
                ));
            }
            _ => {}
        }
        Ok(())
    }
}

fn value<T: Decode>(control: &Control, what: &str) -> Result<T, LdapResult> {
    let value = control.control_value.as_ref();
    let value = value.and_then(|value| rasn::ber::decode(value).ok());
    let unreadable = || answer::result(ResultCode::ProtocolError, format!("{what} cannot be read"));
    value.ok_or_else(unreadable)
}

/// Builds the control with the cookie for the next page.
pub(super) fn next_page(cookie: Vec<u8>) -> Option<Control> {
    let page = Page {
        size: 0,
        cookie: cookie.into(),
    };
    let value = rasn::ber::encode(&page).ok()?;
    Some(Control::new(
        PAGING.as_bytes().to_vec().into(),
        false,
        Some(value.into()),
    ))
}
