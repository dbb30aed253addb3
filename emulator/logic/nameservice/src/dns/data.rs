//! Record data in wire form and in canonical form.

use std::cmp::Ordering;

use domain::base::iana::Rtype;
use domain::base::name::ToName;
use domain::base::rdata::ComposeRecordData;
use domain::base::record::ParsedRecord;
use domain::base::{ParsedName, Serial};
use domain::rdata::{A, Aaaa, AllRecordData, Cname, Ns, Ptr, Soa, Srv};

use super::Name;

/// The data of one record, with uncompressed names.
#[derive(Debug, Clone)]
pub struct Data {
    rtype: Rtype,
    wire: Vec<u8>,
    /// The wire form with its names in lower case, for comparing (RFC 4034 section 6.2).
    canonical: Vec<u8>,
}

impl Data {
    /// Parses the data of a received record. Returns `None` if it is invalid for its type.
    pub(super) fn parse(record: &ParsedRecord<'_, [u8]>) -> Option<Self> {
        let parsed = record
            .to_any_record::<AllRecordData<_, ParsedName<_>>>()
            .ok()?;
        Some(Self::compose(record.rtype(), parsed.data()))
    }

    /// Parses bytes from [`Self::bytes`]. Returns `None` if they are invalid.
    pub(super) fn from_bytes(rtype: Rtype, bytes: &[u8]) -> Option<Self> {
        use domain::base::rdata::ParseAnyRecordData;
        use domain::dep::octseq::Parser;
        let mut parser = Parser::from_ref(bytes);
        let parsed = AllRecordData::<&[u8], ParsedName<&[u8]>>::parse_any_rdata(rtype, &mut parser);
        let data = parsed.ok().filter(|_| parser.remaining() == 0)?;
        Some(Self::compose(rtype, &data))
    }

    fn compose(rtype: Rtype, data: &impl ComposeRecordData) -> Self {
        let mut wire = Vec::new();
        let mut canonical = Vec::new();
        // Neither call can fail, because both write to a vector that grows.
        let Ok(()) = data.compose_rdata(&mut wire);
        let Ok(()) = data.compose_canonical_rdata(&mut canonical);
        Self {
            rtype,
            wire,
            canonical,
        }
    }

    /// Creates an A or AAAA record.
    #[must_use]
    pub fn address(address: std::net::IpAddr) -> Self {
        match address {
            std::net::IpAddr::V4(address) => Self::compose(Rtype::A, &A::new(address)),
            std::net::IpAddr::V6(address) => Self::compose(Rtype::AAAA, &Aaaa::new(address)),
        }
    }

    /// Creates an SRV record with priority 0 and weight 100, as a domain controller does.
    #[must_use]
    pub fn service(port: u16, host: &Name) -> Self {
        Self::compose(Rtype::SRV, &Srv::new(0, 100, port, host))
    }

    /// Creates a CNAME record.
    #[must_use]
    pub fn alias(of: &Name) -> Self {
        Self::compose(Rtype::CNAME, &Cname::new(of))
    }

    /// Creates an NS record.
    #[must_use]
    pub fn server(host: &Name) -> Self {
        Self::compose(Rtype::NS, &Ns::new(host))
    }

    /// Creates a PTR record.
    #[must_use]
    pub fn pointer(name: &Name) -> Self {
        Self::compose(Rtype::PTR, &Ptr::new(name))
    }

    pub(super) fn start(soa: &Soa<&Name>) -> Self {
        Self::compose(Rtype::SOA, soa)
    }

    /// Returns the record type.
    #[must_use]
    pub fn rtype(&self) -> Rtype {
        self.rtype
    }

    /// Returns the wire form, with uncompressed names.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.wire
    }

    /// Returns the name that a CNAME, NS, PTR, MX or SRV record points to.
    pub(super) fn target(&self) -> Option<Name> {
        let skipped = match self.rtype {
            Rtype::CNAME | Rtype::NS | Rtype::PTR => 0,
            Rtype::MX => 2,
            Rtype::SRV => 6,
            _ => return None,
        };
        Name::from_octets(self.wire.get(skipped..)?.to_vec()).ok()
    }

    /// Returns a 32-bit field of an SOA record, counted from the end.
    fn soa_field(&self, from_end: usize) -> Option<u32> {
        let start = self.wire.len().checked_sub(4 * from_end)?;
        let bytes = self.wire.get(start..start + 4)?;
        Some(u32::from_be_bytes(bytes.try_into().ok()?))
    }

    /// Returns the serial number of an SOA record.
    pub(super) fn serial(&self) -> Option<Serial> {
        (self.rtype == Rtype::SOA).then(|| self.soa_field(5).map(Serial::from))?
    }

    /// Returns the negative caching time of an SOA record.
    pub(super) fn minimum(&self) -> Option<u32> {
        (self.rtype == Rtype::SOA).then(|| self.soa_field(1))?
    }

    /// Raises the serial number of an SOA record by one.
    pub(super) fn raise_serial(&mut self) {
        let Some(serial) = self.serial() else { return };
        let raised = serial.add(1).into_int().to_be_bytes();
        for bytes in [&mut self.wire, &mut self.canonical] {
            let field = bytes.len().checked_sub(20).map(|start| start..start + 4);
            if let Some(field) = field.and_then(|field| bytes.get_mut(field)) {
                field.copy_from_slice(&raised);
            }
        }
    }
}

impl PartialEq for Data {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other) == Ordering::Equal
    }
}

impl Eq for Data {}

impl PartialOrd for Data {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Data {
    fn cmp(&self, other: &Self) -> Ordering {
        let key = |it: &Self| it.rtype.to_int();
        key(self)
            .cmp(&key(other))
            .then_with(|| self.canonical.cmp(&other.canonical))
    }
}

/// Parses a name of at most 255 octets.
///
/// # Errors
/// When the text is not a name.
pub fn name(text: &str) -> Result<Name, String> {
    Name::vec_from_str(text).map_err(|why| format!("`{text}` is not a DNS name: {why}"))
}

/// Formats a name with its trailing dot.
#[must_use]
pub fn text(name: &Name) -> String {
    name.fmt_with_dot().to_string()
}

/// Converts a name to lower case, for signatures and map keys.
pub(super) fn lower(name: &Name) -> Name {
    name.to_canonical_name()
}
