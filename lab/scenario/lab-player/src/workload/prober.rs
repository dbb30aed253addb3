//! A client that only asks whether its target answers: `ping`, `connect` and `connect-by-name`.

use lab_backend::backend::{Backend, Client, Look};

use super::path::Path;

/// A client that probes an address, a name or a guest.
#[derive(Clone, Debug)]
pub(super) struct Prober {
    pub(super) path: Path,
    /// Present for an address, which a backend with virtual NICs probes with real packets.
    pub(super) of_address: Option<Client>,
}

impl Prober {
    /// Makes the probe that is due, or collects the real ones.
    pub(super) fn work(&mut self, backend: &mut dyn Backend) -> Vec<Look> {
        if backend.now() < self.path.next {
            return Vec::new();
        }
        let real = self.of_address.as_ref().and_then(|it| backend.probes(it));
        let took = self.path.send(backend).map(|(_, took)| took);
        let modelled = self.path.finish(backend, took);
        real.map_or(modelled, |looks| {
            // The machine itself answers real probes, whatever becomes of the service.
            let has_service = self.path.has_service(backend);
            looks
                .into_iter()
                .map(|(at, is_answered)| (at, is_answered && has_service))
                .collect()
        })
    }
}
