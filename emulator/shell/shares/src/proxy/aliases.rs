//! Logons at an address that several virtual servers share.

use base::WallTime;
use directory::Entropy;
use directory::gss::Step;
use directory::logon::Authority;
use directory::ntlm::{Denial, Names, Response, Validated};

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

    fn validate(&mut self, response: &Response) -> Result<Validated, Denial> {
        self.first.validate(response)
    }

    fn admits_anybody(&self) -> bool {
        self.first.admits_anybody()
    }
}
