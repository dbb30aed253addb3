//! The DNS and NetBIOS name services with which a virtual server registers, without I/O. Start
//! reading at [`dns::Server`] or [`netbios::Server`].
//!
//! Each handler takes a packet and the time, and returns packets and changes. `directoryd` and the
//! simulator carry the packets and store the changes. Accounts, tickets and LDAP are in the
//! `directory` crate. Serves OS-2, OS-3, NAME-1 and ADDR-2 to ADDR-4.

pub mod dns;
mod gss;
pub mod netbios;

pub use gss::{GssAcceptor, GssContext, GssStep, NoAccounts};
