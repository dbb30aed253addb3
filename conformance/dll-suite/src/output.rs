//! The outputs of control codes: property lists and lists of names.
//!
//! Layout: Microsoft's page "Property Lists". It is a count, and for each property a name, at
//! least one value and an end mark. A name or value is a syntax, a size and data padded to four
//! bytes.

/// CLUSPROP_SYNTAX_NAME
const NAME: u32 = 0x0004_0003;
/// CLUSPROP_FORMAT_BINARY, in the lower half of a syntax.
pub(crate) const BINARY: u32 = 1;
/// CLUSPROP_FORMAT_DWORD
const DWORD: u32 = 2;
/// CLUSPROP_FORMAT_WORD
pub(crate) const WORD: u32 = 11;

/// A property with its first value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Property {
    pub(crate) name: String,
    pub(crate) format: u32,
    pub(crate) data: Vec<u8>,
}

impl Property {
    /// Returns its value, if that is a DWORD.
    pub(crate) fn number(&self) -> Option<u32> {
        let bytes = self.data.as_slice().try_into().ok();
        bytes
            .filter(|_| self.format == DWORD)
            .map(u32::from_le_bytes)
    }
}

/// Reads a property list; `None` if it is malformed. No bytes at all are an empty list.
pub(crate) fn properties(mut bytes: &[u8]) -> Option<Vec<Property>> {
    let count = if bytes.is_empty() {
        0
    } else {
        word(&mut bytes)?
    };
    (0..count).map(|_| property(&mut bytes)).collect()
}

/// Reads texts that each end in a zero; `None` if the last one does not.
pub(crate) fn texts(bytes: &[u8]) -> Option<Vec<String>> {
    let (pairs, rest) = bytes.as_chunks();
    let units: Vec<u16> = pairs.iter().map(|pair| u16::from_le_bytes(*pair)).collect();
    let texts = units
        .split(|unit| *unit == 0)
        .take_while(|text| !text.is_empty());
    let is_whole = rest.is_empty() && units.last().is_none_or(|last| *last == 0);
    is_whole.then(|| texts.map(String::from_utf16_lossy).collect())
}

fn property(bytes: &mut &[u8]) -> Option<Property> {
    word(bytes).filter(|syntax| *syntax == NAME)?;
    let name = texts(data(bytes)?)?.pop()?;
    let mut first = None;
    while let syntax @ 1.. = word(bytes)? {
        let data = data(bytes).filter(|_| syntax != NAME)?;
        first.get_or_insert((syntax & 0xffff, data.to_vec()));
    }
    first.map(|(format, data)| Property { name, format, data })
}

fn word(bytes: &mut &[u8]) -> Option<u32> {
    let (word, rest) = bytes.split_first_chunk()?;
    *bytes = rest;
    Some(u32::from_le_bytes(*word))
}

fn data<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let size = word(bytes)? as usize;
    bytes
        .split_off(..size.checked_next_multiple_of(4)?)?
        .get(..size)
}

#[cfg(test)]
mod tests {
    use middle::database::Value;
    use top::dll::property_list;

    use super::*;

    #[test]
    fn a_list_is_read_and_one_that_is_cut_before_its_end_mark_is_malformed() {
        let list = property_list("Limit", &Value::Dword(7));
        let read = properties(&list).unwrap();
        assert_eq!(
            (read[0].name.as_str(), read[0].number()),
            ("Limit", Some(7))
        );
        assert!((1..list.len() - 4).all(|end| properties(&list[..end]).is_none()));
        assert_eq!(texts(&[b'a', 0, b'b', 0]), None);
    }
}
