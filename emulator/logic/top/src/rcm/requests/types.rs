//! Registering and unregistering resource types.

use middle::database::Change;

use super::commands::Refusal;
use crate::api::code;
use crate::rcm::Rcm;
use crate::rcm::turn::Turn;

impl Rcm {
    pub(crate) fn register_type(
        &self,
        turn: &Turn<'_, '_>,
        name: &str,
        _display_name: &str,
        _dll: &str,
    ) -> Result<Vec<Change>, Refusal> {
        self.unregister_type(turn, name)
    }

    pub(crate) fn unregister_type(
        &self,
        _turn: &Turn<'_, '_>,
        name: &str,
    ) -> Result<Vec<Change>, Refusal> {
        let reason = format!("resource types are fixed; `{name}` is not changed");
        Err(Refusal(code::INVALID_PARAMETER, reason))
    }
}
