//! Detects the code page of a log that is not Unicode. Windows saves "ANSI" text in that of the
//! system's language.

use std::borrow::Cow;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::Encoding;

/// The number of bytes after which the guess is final. The detector is slow.
const SAMPLE_MAX: usize = 64 << 10;

/// The code page of one file, as far as its lines have shown it.
#[derive(Default)]
pub(crate) struct CodePage {
    detector: Option<Box<EncodingDetector>>,
    sampled: usize,
    guess: Option<&'static Encoding>,
}

impl CodePage {
    /// Improves the guess with those of `lines` that are not UTF-8.
    pub(crate) fn learn<'l>(&mut self, lines: impl Iterator<Item = &'l [u8]>) {
        if self.sampled >= SAMPLE_MAX {
            return;
        }
        let new = || Box::new(EncodingDetector::new(Iso2022JpDetection::Deny));
        let detector = self.detector.get_or_insert_with(new);
        for line in lines.filter(|it| str::from_utf8(it).is_err()) {
            detector.feed(line, false);
            detector.feed(b"\n", false);
            self.sampled += line.len();
        }
        self.guess = Some(detector.guess(None, Utf8Detection::Deny));
    }

    /// Decodes a line that is not UTF-8.
    pub(crate) fn decode<'l>(&self, line: &'l [u8]) -> Cow<'l, str> {
        let encoding = self.guess.unwrap_or(encoding_rs::WINDOWS_1252);
        encoding.decode_without_bom_handling(line).0
    }

    /// Returns its name, such as `Shift_JIS`; `None` if all lines were Unicode.
    pub(crate) fn name(&self) -> Option<&'static str> {
        self.guess.map(Encoding::name)
    }
}
