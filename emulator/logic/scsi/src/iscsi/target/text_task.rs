//! Text requests after login: SendTargets and late declarations (RFC 7143 6.4, 11.10).
//!
//! A request and its response may each span several PDUs of one task. Negotiated values take effect
//! when the task ends.

use super::super::frame::Frame;
use super::super::negotiation::{Answer, Parameters, belongs_elsewhere};
use super::super::pdu::{FINAL, Header, NO_TAG, Opcode};
use super::super::text::{self, Keys, TEXT_BYTES_MAX};
use super::{RejectReason, Step, TargetSession};

/// More text follows in the next PDU.
const CONTINUE: u8 = 0x40;

/// A text negotiation that has not ended.
#[derive(Debug)]
pub(super) struct TextTask {
    /// The initiator's tag.
    tag: u32,
    /// The LUN field, which is echoed with the transfer tag.
    lun: [u8; 8],
    /// The transfer tag that the initiator's next request must have.
    transfer: u32,
    /// Text of a request that goes on in the next PDU.
    request: Vec<u8>,
    /// Text of the answer that the initiator has not asked for yet.
    answer: Vec<u8>,
    /// The keys that the initiator has sent.
    keys: Keys,
    /// Whether the initiator has nothing to add.
    is_final: bool,
    agreed: Parameters,
}

impl TargetSession {
    pub(super) fn text<'a>(&mut self, frame: &Frame<'a>) -> Step<'a> {
        let header = &frame.header;
        let flags = header.flags();
        let named = (header.task_tag(), header.get32(20));
        let task = match self.text.take() {
            _ if named.1 == NO_TAG => Some(self.new_text(header)),
            task => task.filter(|task| named == (task.tag, task.transfer)),
        };
        let both = flags & CONTINUE != 0 && header.is_final();
        let Some(mut task) = task.filter(|_| !both) else {
            return self.refuse_text(header);
        };
        task.is_final = header.is_final();
        if !task.answer.is_empty() {
            self.text = Some(task);
            self.send_next_text();
            return Step::Handled;
        }
        if task.request.len() + frame.data.len() > TEXT_BYTES_MAX {
            return self.refuse_text(header);
        }
        task.request.extend_from_slice(frame.data);
        if flags & CONTINUE != 0 {
            self.text = Some(task);
            self.send_next_text();
            return Step::Handled;
        }
        self.text_came(task, header)
    }

    fn new_text(&self, header: &Header) -> TextTask {
        TextTask {
            tag: header.task_tag(),
            lun: header.lun(),
            transfer: NO_TAG,
            request: Vec::new(),
            answer: Vec::new(),
            keys: Keys::default(),
            is_final: false,
            agreed: self.parameters,
        }
    }

    /// Rejects a text request. The previous parameters stay in effect (RFC 7143 7.12).
    fn refuse_text<'a>(&mut self, header: &Header) -> Step<'a> {
        self.reject(header, RejectReason::Protocol);
        Step::Handled
    }

    /// Processes a complete request.
    fn text_came<'a>(&mut self, mut task: TextTask, header: &Header) -> Step<'a> {
        let request = std::mem::take(&mut task.request);
        let pairs = text::parse(&request).ok();
        let Some(pairs) = pairs.filter(|pairs| task.keys.add(pairs)) else {
            return self.refuse_text(header);
        };
        let asked = text::value(&pairs, "SendTargets").map(|it| self.asked_for(it));
        if let Some(Some(name)) = asked {
            self.text = Some(task);
            return Step::SendTargets { name };
        }
        let answer = self.answer(&mut task.agreed, &pairs);
        self.text = Some(task);
        self.send_text(&answer);
        Step::Handled
    }

    /// Interprets the value of SendTargets. Returns `Some(Some(name))` for one target, `Some(None)`
    /// for all that the session may see, and `None` if this type of session may not make the
    /// request (RFC 7143 appendix C).
    fn asked_for(&self, value: &str) -> Option<Option<String>> {
        match (value, self.is_discovery) {
            ("All", true) | ("", false) => Some(None),
            ("All", false) | ("", true) => None,
            (name, _) => Some(Some(name.to_owned())),
        }
    }

    /// Answers the keys of a request. After login only MaxRecvDataSegmentLength and InitiatorAlias
    /// may be declared.
    fn answer(&self, agreed: &mut Parameters, pairs: &[(&str, &str)]) -> Vec<u8> {
        let mut sent = Vec::new();
        for (key, value) in pairs {
            let mut changed = *agreed;
            let answer = match self.parameters.respond(&mut changed, key, value) {
                Ok(Answer::Nothing) => {
                    *agreed = changed;
                    continue;
                }
                Ok(Answer::NotUnderstood) if *key == "InitiatorAlias" => continue,
                Ok(Answer::NotUnderstood) if !belongs_elsewhere(key) => "NotUnderstood",
                _ => "Reject",
            };
            text::push(&mut sent, key, answer);
        }
        sent
    }

    /// Answers the pending text request, in as many PDUs as the initiator's segment length
    /// requires.
    pub fn send_text(&mut self, text: &[u8]) {
        if let Some(task) = &mut self.text {
            task.answer = text.to_vec();
            self.send_next_text();
        }
    }

    /// Sends the next segment of the response.
    fn send_next_text(&mut self) {
        let Some(mut task) = self.text.take() else {
            return;
        };
        let room = usize::try_from(self.parameters.send_bytes_max).unwrap_or(usize::MAX);
        let rest = task.answer.split_off(task.answer.len().min(room));
        let now = std::mem::replace(&mut task.answer, rest);
        let more = if task.answer.is_empty() { 0 } else { CONTINUE };
        let ends = more == 0 && task.is_final;
        let flags = if ends { FINAL } else { more };
        let mut header = Header::new(Opcode::TextResponse, flags, task.tag);
        task.transfer = if ends { NO_TAG } else { self.new_tag() };
        header.0[8..16].copy_from_slice(&task.lun);
        header.put32(20, task.transfer);
        self.send_status(header, &now);
        if ends {
            self.parameters = task.agreed;
        } else {
            self.text = Some(task);
        }
    }
}
