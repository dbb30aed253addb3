//! iSCSI without sockets: PDUs, and the login and session state machines of both ends (RFC 7143).
//!
//! The caller passes in received bytes and gets bytes to send and events. A session has one
//! connection (MaxConnections = 1) and error recovery level 0, so after an error the initiator logs
//! in again.

pub mod chap;
pub mod frame;
pub mod initiator;
pub mod login;
pub mod negotiation;
pub mod pdu;
pub mod target;
pub mod text;
