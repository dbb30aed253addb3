//! Whoever films a lab that is kept. What a film is, the keeper does not know.

use play::Session;
use serde_json::Value;

use crate::Live;

/// Sees every change of a lab, between two of its moments.
pub trait Camera {
    /// Something may have changed.
    fn look(&mut self, session: &Session<Live>);

    /// The answer to the command `film`.
    fn film(&mut self, session: &Session<Live>, what: &Value) -> Value;
}
