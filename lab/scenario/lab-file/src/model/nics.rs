//! Determines which labs need virtual NICs on the backends that run real processes (`local` and
//! `docker`).

use super::Lab;

impl Lab {
    /// Returns the first feature of the lab that needs virtual NICs, worded for use in a message.
    #[must_use]
    pub fn needs_nics(&self) -> Option<&'static str> {
        let reasons = [
            (self.backend.expose.is_some(), "`expose: tun`"),
            (self.report.asks_for_capture, "`report.keep.pcap`"),
            (self.has_real_clients(), "a real client"),
        ];
        let mut reasons = reasons.into_iter();
        reasons.find_map(|(applies, reason)| applies.then_some(reason))
    }
}
