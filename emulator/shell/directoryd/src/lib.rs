//! Runs the directory services of a domain (DNS, Kerberos, LDAP, NetBIOS, SMB) on sockets. It
//! passes bytes between clients and the I/O-free handlers of `directory`, and persists their
//! changes. Start reading at [`Server::start`].
//!
//! The handlers decide all responses. A change is on disk before its response is sent.

mod accounts;
mod clients;
mod control;
mod dns;
mod events;
mod files;
mod inside;
mod journal;
mod ldap;
mod netbios;
mod options;
mod server;
mod share;
mod sockets;
mod stored;

pub use ::directory::store::Policy;
pub use control::FORMS;
pub use events::{Event, Listener};
pub use inside::Inside;
pub use loopback::Users;
pub use options::{KeyOption, Options, OptionsError, ServicePorts, UserOption};
pub use server::{Server, StartError, wall_time};
pub use shares::Random;
pub use stored::{KERBEROS, claim, verify};
