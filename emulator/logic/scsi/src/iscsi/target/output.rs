//! A session's send buffer.
//!
//! A command appends its data once, and the data is never moved. If the data needs several PDUs,
//! their headers are appended after the data, and sent between its parts.

use std::ops::Range;

/// The bytes to send. The sender writes [`Self::parts`] in order and then calls [`Self::clear`].
#[derive(Debug, Default)]
pub struct Output {
    /// The buffer to which PDUs and commands' data are appended.
    pub bytes: Vec<u8>,
    /// Parts of `bytes` in the order of sending.
    order: Vec<Range<usize>>,
    /// The start of the bytes that `order` does not cover. They are sent last, in buffer order.
    rest: usize,
}

impl Output {
    /// Returns whether there is nothing to send.
    pub fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    /// Returns the length of the buffer in bytes.
    pub fn len(&self) -> usize {
        self.bytes.len()
    }

    /// Iterates over the slices to send, in order.
    pub fn parts(&self) -> impl Iterator<Item = &[u8]> {
        let rest = self.rest..self.bytes.len();
        let ordered = self.order.iter().cloned();
        ordered
            .chain(Some(rest).filter(|rest| !rest.is_empty()))
            .map(|part| &self.bytes[part])
    }

    /// Empties the buffer and shrinks its capacity to `keep` bytes.
    pub fn clear(&mut self, keep: usize) {
        self.bytes.clear();
        self.bytes.shrink_to(keep);
        self.order.clear();
        self.rest = 0;
    }

    /// Removes and returns all output as one buffer.
    pub fn take(&mut self) -> Vec<u8> {
        let all = self.parts().collect::<Vec<_>>().concat();
        self.clear(0);
        all
    }

    /// Queues the unordered bytes before `end` in buffer order.
    pub(super) fn settle(&mut self, end: usize) {
        self.then(self.rest..end);
        self.rest = end;
    }

    /// Queues a range as the next part.
    pub(super) fn then(&mut self, part: Range<usize>) {
        match self.order.last_mut() {
            _ if part.start >= part.end => {}
            Some(last) if last.end == part.start => last.end = part.end,
            _ => self.order.push(part),
        }
    }

    /// Marks all bytes of the buffer as ordered.
    pub(super) fn settled(&mut self) {
        self.rest = self.bytes.len();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_go_out_in_their_order_and_the_rest_follows() {
        let mut output = Output::default();
        output.bytes.extend_from_slice(b"first-DATADATA-h1-h2");
        output.settle(6);
        output.then(15..17);
        output.then(6..10);
        output.then(17..20);
        output.then(10..14);
        output.settled();
        output.bytes.extend_from_slice(b"last");
        assert_eq!(output.take(), b"first-h1DATA-h2DATAlast");
        assert!(output.is_empty());
    }

    #[test]
    fn neighbours_are_one_part() {
        let mut output = Output::default();
        output.bytes.extend_from_slice(b"abcd");
        output.settle(2);
        output.then(2..4);
        output.settled();
        assert_eq!(output.parts().count(), 1);
    }
}
