//! Logons at an address that several virtual servers share.

use base::WallTime;
use directory::Entropy;
use directory::gss::Step;
use directory::logon::Authority;
use directory::ntlm::Names;

/// Acts as `first`, and also accepts the Kerberos tickets of `alias`.
pub(super) struct WithAlias {
    pub first: Box<dyn Authority + Send>,
    pub alias: Box<dyn Authority + Send>,
}

impl Authority for WithAlias {
    fn names(&self) -> &Names {
        self.first.names()
    }

    fn takes_tickets(&self) -> bool {
        self.first.takes_tickets() || self.alias.takes_tickets()
    }

    fn ticket(&mut self, token: &[u8], now: WallTime, entropy: &mut dyn Entropy) -> Step {
        match self.first.ticket(token, now, entropy) {
            Step::Rejected { .. } if self.alias.takes_tickets() => {
                self.alias.ticket(token, now, entropy)
            }
            step => step,
        }
    }

    fn hash_of(&mut self, user: &str) -> Option<Vec<u8>> {
        self.first.hash_of(user)
    }

    fn admits_anybody(&self) -> bool {
        self.first.admits_anybody()
    }
}
