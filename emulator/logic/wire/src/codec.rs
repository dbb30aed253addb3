//! The [`Codec`] trait.

use crate::{DecodeError, FRAME_LEN_MAX, Reader, Writer};

/// A type with exactly one binary encoding.
pub trait Codec: Sized {
    /// Appends the value's bytes.
    fn encode(&self, writer: &mut Writer);

    /// Reads one value.
    ///
    /// # Errors
    /// When the bytes do not start with a value of this type. Never panics, and never allocates
    /// more than a small multiple of the bytes given.
    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError>;

    /// Appends the items of a list. `u8` overrides this with a single copy.
    fn encode_all(items: &[Self], writer: &mut Writer) {
        items.iter().for_each(|item| item.encode(writer));
    }

    /// Reads `count` items of a list.
    ///
    /// # Errors
    /// As [`Self::decode`].
    fn decode_all(count: usize, reader: &mut Reader<'_>) -> Result<Vec<Self>, DecodeError> {
        let mut items =
            Vec::with_capacity(count.min(reader.remaining() / size_of::<Self>().max(1)));
        for _ in 0..count {
            items.push(Self::decode(reader)?);
        }
        Ok(items)
    }

    /// Encodes the value into a new buffer.
    #[must_use]
    fn to_bytes(&self) -> Vec<u8> {
        let mut writer = Writer::default();
        self.encode(&mut writer);
        writer.into_bytes()
    }

    /// Decodes one value that takes up all of `bytes`.
    ///
    /// # Errors
    /// The bytes are not exactly one value of this type, or exceed [`FRAME_LEN_MAX`].
    fn from_bytes(bytes: &[u8]) -> Result<Self, DecodeError> {
        if bytes.len() > FRAME_LEN_MAX {
            return Err(DecodeError::TooLong(bytes.len()));
        }
        let mut reader = Reader::new(bytes);
        let value = Self::decode(&mut reader)?;
        reader.finish()?;
        Ok(value)
    }
}
