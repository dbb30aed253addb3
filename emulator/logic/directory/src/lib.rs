//! The emulated Active Directory domain: the account store, Kerberos, GSS-API, NTLM and LDAP. Start
//! at [`store::Store`].
//!
//! Every protocol is a pure handler on one store: bytes, state, time and randomness in, bytes out.
//! The caller moves the bytes, and persists [`store::Store::take_journal`] before it sends an
//! answer. Serves OS-4 by RFC 4120, RFC 4511 and MS-ADTS.
//!
//! Deliberately not done here: DNS and NetBIOS (the crate `nameservice`) and SMB shares.

pub mod computer;
pub mod crypto;
pub mod der;
mod entropy;
pub mod gss;
pub mod kerberos;
pub mod ldap;
pub mod logon;
pub mod moment;
pub mod ntlm;
pub mod store;

pub use entropy::Entropy;
