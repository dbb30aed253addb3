//! Handles the target's PDUs after login.

use super::super::frame::Frame;
use super::super::pdu::{FINAL, Header, IMMEDIATE, NO_TAG, Opcode, precedes};
use super::super::text;
use super::{ConnectionError, Event, Initiator, Tag};
use crate::outcome::{Outcome, Status};
use crate::sense::Sense;

impl Initiator {
    pub(super) fn take_full(&mut self, frame: &Frame<'_>) -> Result<(), ConnectionError> {
        let header = &frame.header;
        let max = header.get32(32);
        if precedes(self.max_command_number, max) {
            self.max_command_number = max;
        }
        match header.opcode() {
            Some(Opcode::Response) => self.response(frame),
            Some(Opcode::DataIn) => self.data_in(frame),
            Some(Opcode::ReadyToTransfer) => self.ready_to_transfer(header),
            Some(Opcode::TaskManagementResponse) => {
                self.status_came(header);
                let tag = self.end(header.task_tag())?;
                self.events.push_back(Event::Managed(tag, header.0[2]));
                Ok(())
            }
            Some(Opcode::NopIn) => self.nop_in(header),
            Some(Opcode::TextResponse) => self.text_response(frame),
            Some(Opcode::LogoutResponse) => {
                self.events.push_back(Event::LoggedOut);
                Ok(())
            }
            Some(Opcode::AsyncMessage) => {
                self.status_came(header);
                // Code 0 is a SCSI event, which says nothing about the connection.
                if header.0[36] != 0 {
                    self.events.push_back(Event::AskedToLogOut);
                }
                Ok(())
            }
            Some(Opcode::Reject) => Err(ConnectionError::Rejected(header.0[2])),
            _ => Err(ConnectionError::Protocol("a PDU that targets do not send")),
        }
    }

    fn status_came(&mut self, header: &Header) {
        self.expected_status = header.get32(24).wrapping_add(1);
    }

    fn end(&mut self, tag: u32) -> Result<Tag, ConnectionError> {
        let tag = Tag(tag);
        let known = self.pending.remove(&tag).is_some();
        if known {
            Ok(tag)
        } else {
            Err(ConnectionError::Protocol("an answer to no request"))
        }
    }

    fn response(&mut self, frame: &Frame<'_>) -> Result<(), ConnectionError> {
        let header = &frame.header;
        self.status_came(header);
        let tag = Tag(header.task_tag());
        let pending = self.pending.remove(&tag);
        let pending = pending.ok_or(ConnectionError::Protocol("a response to no command"))?;
        // A response code other than 0 means that the target failed without a status.
        let status = Status::from_byte(header.0[3]).filter(|_| header.0[2] == 0);
        let Some(status) = status else {
            self.events
                .push_back(Event::Done(tag, Outcome::TaskAborted));
            return Ok(());
        };
        let sense = frame
            .data
            .get(2..)
            .and_then(|bytes| Sense::parse(bytes).ok());
        let outcome = Outcome::from_parts(status, sense, pending.data_in);
        self.events.push_back(Event::Done(tag, outcome));
        Ok(())
    }

    fn data_in(&mut self, frame: &Frame<'_>) -> Result<(), ConnectionError> {
        const STATUS: u8 = 0x01;
        let header = &frame.header;
        let tag = Tag(header.task_tag());
        let unknown = ConnectionError::Protocol("data for no command");
        let pending = self.pending.get_mut(&tag).ok_or(unknown)?;
        let in_order = header.get32(40) as usize == pending.data_in.len();
        if !in_order || pending.data_in.len() + frame.data.len() > pending.data_in_max {
            return Err(ConnectionError::Protocol("data out of order or too long"));
        }
        pending.data_in.extend_from_slice(frame.data);
        if header.flags() & STATUS != 0 {
            self.status_came(header);
            let status = Status::from_byte(header.0[3]).unwrap_or(Status::TaskAborted);
            if let Some(pending) = self.pending.remove(&tag) {
                let outcome = Outcome::from_parts(status, None, pending.data_in);
                self.events.push_back(Event::Done(tag, outcome));
            }
        }
        Ok(())
    }

    fn ready_to_transfer(&mut self, header: &Header) -> Result<(), ConnectionError> {
        let tag = Tag(header.task_tag());
        let unknown = ConnectionError::Protocol("a request for no command's data");
        let pending = self.pending.get(&tag).ok_or(unknown)?;
        let from = header.get32(40) as usize;
        let length = header.get32(44) as usize;
        let end = from.checked_add(length);
        let data = end.and_then(|end| pending.data_out.get(from..end));
        let absent = ConnectionError::Protocol("a request for data that is not there");
        let data = data.ok_or(absent)?;
        let data = data.to_vec();
        let lun = pending.lun;
        self.send_burst(tag, lun, header.get32(20), from, &data);
        Ok(())
    }

    fn nop_in(&mut self, header: &Header) -> Result<(), ConnectionError> {
        if header.task_tag() != NO_TAG {
            self.status_came(header);
            let tag = self.end(header.task_tag())?;
            self.events.push_back(Event::Pong(tag));
            return Ok(());
        }
        if header.get32(20) != NO_TAG {
            let mut reply = Header::new(Opcode::NopOut, FINAL, NO_TAG);
            reply.0[0] |= IMMEDIATE;
            reply.0[8..16].copy_from_slice(&header.lun());
            reply.put32(20, header.get32(20));
            self.send(reply, &[]);
        }
        Ok(())
    }

    fn text_response(&mut self, frame: &Frame<'_>) -> Result<(), ConnectionError> {
        let header = &frame.header;
        self.status_came(header);
        if self.text.len() + frame.data.len() > text::TEXT_BYTES_MAX {
            return Err(ConnectionError::Protocol("too much text"));
        }
        self.text.extend_from_slice(frame.data);
        if !header.is_final() {
            let mut more = Header::new(Opcode::Text, FINAL, header.task_tag());
            more.0[8..16].copy_from_slice(&header.lun());
            more.put32(20, header.get32(20));
            self.send(more, &[]);
            return Ok(());
        }
        self.end(header.task_tag())?;
        let text = std::mem::take(&mut self.text);
        let pairs = text::parse(&text);
        let pairs = pairs.map_err(|_| ConnectionError::Protocol("text is malformed"))?;
        let mut targets: Vec<(String, Vec<String>)> = Vec::new();
        for (key, value) in pairs {
            match (key, targets.last_mut()) {
                ("TargetName", _) => targets.push((value.to_owned(), Vec::new())),
                ("TargetAddress", Some(target)) => target.1.push(value.to_owned()),
                _ => {}
            }
        }
        self.events.push_back(Event::Targets(targets));
        Ok(())
    }
}
