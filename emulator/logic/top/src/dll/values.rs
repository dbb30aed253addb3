//! Converts values of the cluster database to and from registry data, and builds property lists.

use middle::database::Value;

const REG_SZ: u32 = 1;
const REG_EXPAND_SZ: u32 = 2;
const REG_BINARY: u32 = 3;
const REG_DWORD: u32 = 4;
const REG_MULTI_SZ: u32 = 7;
const REG_QWORD: u32 = 11;

/// CLUSPROP_SYNTAX_NAME
const NAME: u32 = 0x0004_0003;
/// CLUSPROP_TYPE_LIST_VALUE, in the upper half of a syntax.
const LIST_VALUE: u32 = 0x0001_0000;

/// Returns the registry type and the bytes of a value.
pub(super) fn encode(value: &Value) -> (u32, Vec<u8>) {
    match value {
        Value::Dword(number) => (REG_DWORD, number.to_le_bytes().into()),
        Value::Qword(number) => (REG_QWORD, number.to_le_bytes().into()),
        Value::Text(one) => (REG_SZ, text(one)),
        Value::Texts(all) => {
            let bytes = all.iter().flat_map(|it| text(it));
            (REG_MULTI_SZ, bytes.chain([0, 0]).collect())
        }
        Value::Binary(bytes) => (REG_BINARY, bytes.clone()),
    }
}

/// Decodes registry data. Returns `None` for an unsupported type or malformed bytes.
pub(super) fn decode(kind: u32, data: &[u8]) -> Option<Value> {
    let (pairs, _) = data.as_chunks::<2>();
    let units: Vec<u16> = pairs.iter().map(|it| u16::from_le_bytes(*it)).collect();
    let texts = units.split(|it| *it == 0).take_while(|it| !it.is_empty());
    let mut texts = texts.map(|it| String::from_utf16(it).ok());
    Some(match kind {
        REG_SZ | REG_EXPAND_SZ => Value::Text(texts.next().unwrap_or(Some(String::new()))?),
        REG_MULTI_SZ => Value::Texts(texts.collect::<Option<_>>()?),
        REG_BINARY => Value::Binary(data.into()),
        REG_DWORD => Value::Dword(u32::from_le_bytes(data.try_into().ok()?)),
        REG_QWORD => Value::Qword(u64::from_le_bytes(data.try_into().ok()?)),
        _ => return None,
    })
}

/// Builds a property list with one property.
#[must_use]
pub fn property_list(name: &str, value: &Value) -> Vec<u8> {
    let format = match value {
        Value::Binary(_) => 1,
        Value::Dword(_) => 2,
        Value::Text(_) => 3,
        Value::Texts(_) => 5,
        Value::Qword(_) => 6,
    };
    let mut list = 1_u32.to_le_bytes().to_vec();
    for (syntax, data) in [(NAME, text(name)), (LIST_VALUE | format, encode(value).1)] {
        list.extend(syntax.to_le_bytes());
        list.extend(u32::try_from(data.len()).unwrap_or(u32::MAX).to_le_bytes());
        list.extend(data);
        list.resize(list.len().next_multiple_of(4), 0);
    }
    // The end marks of the property and of the list.
    list.extend([0; 8]);
    list
}

/// Encodes text as null-terminated UTF-16.
#[must_use]
pub fn text(text: &str) -> Vec<u8> {
    text.encode_utf16()
        .chain([0])
        .flat_map(u16::to_le_bytes)
        .collect()
}
