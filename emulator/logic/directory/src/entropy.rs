//! The source of random bytes, which is passed as an argument to every handler that needs it.

/// A source of random bytes. Real servers use the operating system's generator, and the simulator a
/// seeded one.
pub trait Entropy {
    /// Fills the whole slice.
    fn fill(&mut self, bytes: &mut [u8]);
}

impl Entropy for base::Rng {
    fn fill(&mut self, bytes: &mut [u8]) {
        for piece in bytes.chunks_mut(8) {
            for (to, from) in piece.iter_mut().zip(self.bits().to_le_bytes()) {
                *to = from;
            }
        }
    }
}
