//! Codecs of the standard library's types. `usize` has none, because its width depends on the
//! platform.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::sync::Arc;
use std::time::Duration;

use base::SharedMap;

use crate::{Codec, DecodeError, Reader, Sample, Source, Writer};

macro_rules! number {
    ($($type:ty $({ $($lists:item)+ })?),+) => {$(
        impl Codec for $type {
            $($($lists)+)?

            #[inline]
            fn encode(&self, writer: &mut Writer) {
                writer.put(&self.to_be_bytes());
            }

            #[inline]
            fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
                reader.array().map(Self::from_be_bytes)
            }
        }

        impl Sample for $type {
            fn sample(source: &mut Source<'_>) -> Self {
                Self::from_be_bytes(source.array())
            }
        }
    )+};
}

number!(u16, u32, u64, i32, i64);
number!(u8 {
    fn encode_all(items: &[Self], writer: &mut Writer) {
        writer.put(items);
    }

    fn decode_all(count: usize, reader: &mut Reader<'_>) -> Result<Vec<Self>, DecodeError> {
        Ok(reader.take(count)?.to_vec())
    }
});

macro_rules! address {
    ($($type:ty),+) => {$(
        impl Codec for $type {
            fn encode(&self, writer: &mut Writer) {
                writer.put(&self.octets());
            }

            fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
                reader.array().map(Self::from_octets)
            }
        }

        impl Sample for $type {
            fn sample(source: &mut Source<'_>) -> Self {
                Self::from_octets(source.array())
            }
        }
    )+};
}

address!(Ipv4Addr, Ipv6Addr);

impl Codec for bool {
    fn encode(&self, writer: &mut Writer) {
        writer.put(&[u8::from(*self)]);
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        match u8::decode(reader)? {
            0 => Ok(false),
            1 => Ok(true),
            tag => Err(DecodeError::UnknownTag { of: "bool", tag }),
        }
    }
}

impl Sample for bool {
    fn sample(source: &mut Source<'_>) -> Self {
        source.below(2) == 1
    }
}

/// Encodes a duration as 64-bit nanoseconds. Longer durations saturate.
impl Codec for Duration {
    fn encode(&self, writer: &mut Writer) {
        u64::try_from(self.as_nanos())
            .unwrap_or(u64::MAX)
            .encode(writer);
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        u64::decode(reader).map(Self::from_nanos)
    }
}

impl Sample for Duration {
    fn sample(source: &mut Source<'_>) -> Self {
        Self::from_nanos(u64::sample(source))
    }
}

impl Codec for String {
    fn encode(&self, writer: &mut Writer) {
        encode_text(self, writer);
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        decode_text(reader).map(Self::from)
    }
}

impl Sample for String {
    fn sample(source: &mut Source<'_>) -> Self {
        let letters = ['a', 'Z', '\\', '0', ' ', 'ß', '€', '\u{10348}'];
        let count = source.below(9);
        (0..count)
            .filter_map(|_| letters.get(source.below(letters.len())))
            .collect()
    }
}

impl<T: Codec> Codec for Vec<T> {
    fn encode(&self, writer: &mut Writer) {
        writer.count(self.len());
        T::encode_all(self, writer);
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        T::decode_all(reader.count()?, reader)
    }
}

impl<T: Sample> Sample for Vec<T> {
    fn sample(source: &mut Source<'_>) -> Self {
        source.items().collect()
    }
}

/// Encodes the entries in ascending key order. Decoding rejects any other order.
impl<K: Codec + Ord, V: Codec> Codec for BTreeMap<K, V> {
    fn encode(&self, writer: &mut Writer) {
        encode_map(self.len(), self, writer);
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        decode_map(reader)
    }
}

impl<K: Sample + Ord, V: Sample> Sample for BTreeMap<K, V> {
    fn sample(source: &mut Source<'_>) -> Self {
        source.items().collect()
    }
}

/// No bytes, so a map without values is encoded as the list of its keys.
impl Codec for () {
    fn encode(&self, _: &mut Writer) {}

    fn decode(_: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(())
    }
}

impl Sample for () {
    fn sample(_: &mut Source<'_>) -> Self {}
}

/// Encodes like a `BTreeMap`.
impl<K: Codec + Ord + Clone, V: Codec + Clone> Codec for SharedMap<K, V> {
    fn encode(&self, writer: &mut Writer) {
        encode_map(self.len(), self, writer);
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        decode_map(reader)
    }
}

impl<K: Sample + Ord + Clone, V: Sample + Clone> Sample for SharedMap<K, V> {
    fn sample(source: &mut Source<'_>) -> Self {
        source.items().collect()
    }
}

fn encode_map<'a, K: Codec + 'a, V: Codec + 'a>(
    len: usize,
    entries: impl IntoIterator<Item = (&'a K, &'a V)>,
    writer: &mut Writer,
) {
    writer.count(len);
    for (key, value) in entries {
        key.encode(writer);
        value.encode(writer);
    }
}

fn decode_map<K: Codec + Ord, V: Codec, M: FromIterator<(K, V)>>(
    reader: &mut Reader<'_>,
) -> Result<M, DecodeError> {
    let entries = Vec::<(K, V)>::decode(reader)?;
    match entries.is_sorted_by(|one, next| one.0 < next.0) {
        true => Ok(entries.into_iter().collect()),
        false => Err(DecodeError::Unordered),
    }
}

/// Encodes like a `String`.
impl Codec for Arc<str> {
    fn encode(&self, writer: &mut Writer) {
        encode_text(self, writer);
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        decode_text(reader).map(Self::from)
    }
}

impl Sample for Arc<str> {
    fn sample(source: &mut Source<'_>) -> Self {
        String::sample(source).into()
    }
}

fn encode_text(text: &str, writer: &mut Writer) {
    writer.count(text.len());
    writer.put(text.as_bytes());
}

fn decode_text<'a>(reader: &mut Reader<'a>) -> Result<&'a str, DecodeError> {
    let len = reader.count()?;
    std::str::from_utf8(reader.take(len)?).map_err(|_| DecodeError::NotText)
}

impl<A: Codec, B: Codec> Codec for (A, B) {
    fn encode(&self, writer: &mut Writer) {
        self.0.encode(writer);
        self.1.encode(writer);
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok((A::decode(reader)?, B::decode(reader)?))
    }
}

impl<A: Sample, B: Sample> Sample for (A, B) {
    fn sample(source: &mut Source<'_>) -> Self {
        (A::sample(source), B::sample(source))
    }
}

impl<T: Codec> Codec for Option<T> {
    fn encode(&self, writer: &mut Writer) {
        self.is_some().encode(writer);
        if let Some(value) = self {
            value.encode(writer);
        }
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        bool::decode(reader)?.then(|| T::decode(reader)).transpose()
    }
}

impl<T: Sample> Sample for Option<T> {
    fn sample(source: &mut Source<'_>) -> Self {
        bool::sample(source).then(|| T::sample(source))
    }
}

/// Implements `Codec` for smart pointers, which encode like the value that they point to.
macro_rules! pointers {
    ($($pointer:ident),+) => {$(
        impl<T: Codec> Codec for $pointer<T> {
            fn encode(&self, writer: &mut Writer) {
                T::encode(self, writer);
            }

            fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
                T::decode(reader).map(Self::new)
            }
        }

        impl<T: Sample> Sample for $pointer<T> {
            fn sample(source: &mut Source<'_>) -> Self {
                Self::new(T::sample(source))
            }
        }
    )+};
}

pointers!(Arc, Box);

impl<const N: usize> Codec for [u8; N] {
    fn encode(&self, writer: &mut Writer) {
        writer.put(self);
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        reader.array()
    }
}

impl<const N: usize> Sample for [u8; N] {
    fn sample(source: &mut Source<'_>) -> Self {
        source.array()
    }
}
