//! The error of decoding.

/// The reason why bytes cannot be decoded. The sender is faulty, hostile or of another version, and
/// the receiver drops the bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The bytes end inside a value.
    #[error("the bytes end inside a value")]
    Truncated,
    /// Bytes are left over after the value.
    #[error("{0} bytes are left over after the value")]
    TrailingBytes(usize),
    /// More bytes than [`crate::FRAME_LEN_MAX`].
    #[error("{0} bytes are more than a frame may have")]
    TooLong(usize),
    /// A collection of more than [`crate::ITEMS_MAX`] items.
    #[error("a collection of {0} items is too large")]
    TooMany(u32),
    /// An enum tag that names no variant.
    #[error("tag {tag} names no variant of {of}")]
    UnknownTag {
        /// The name of the enum.
        of: &'static str,
        /// The tag that was read.
        tag: u8,
    },
    /// A number outside its range.
    #[error("a {of} is out of range")]
    OutOfRange {
        /// The type of the value.
        of: &'static str,
    },
    /// A text that is not UTF-8.
    #[error("a text is not UTF-8")]
    NotText,
    /// Keys of a map that do not ascend.
    #[error("the keys of a map do not ascend")]
    Unordered,
}
