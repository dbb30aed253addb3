//! Generates arbitrary values of encoded types, for property tests and fuzzing.
//!
//! [`crate::codec!`] implements [`Sample`] beside `Codec`, so that a round trip can be tried on
//! every type without writing generators by hand.

/// A type whose values can be generated from random bytes.
pub trait Sample: Sized {
    /// Draws a valid value. An exhausted source yields the smallest value.
    fn sample(source: &mut Source<'_>) -> Self;

    /// Generates a value from `entropy`, deterministically.
    #[must_use]
    fn from_entropy(entropy: &[u8]) -> Self {
        Self::sample(&mut Source { rest: entropy })
    }
}

/// A stream of random bytes, followed by zeros when they are used up.
#[derive(Clone, Debug)]
pub struct Source<'a> {
    rest: &'a [u8],
}

impl Source<'_> {
    /// Draws one byte.
    pub fn byte(&mut self) -> u8 {
        match self.rest.split_first() {
            Some((first, rest)) => {
                self.rest = rest;
                *first
            }
            None => 0,
        }
    }

    /// Draws `N` bytes.
    pub fn array<const N: usize>(&mut self) -> [u8; N] {
        std::array::from_fn(|_| self.byte())
    }

    /// Draws a number below `bound`, which must be at least 1.
    pub fn below(&mut self, bound: usize) -> usize {
        usize::from(self.byte()) % bound.max(1)
    }

    /// Draws up to four items for a collection.
    pub fn items<T: Sample>(&mut self) -> impl Iterator<Item = T> {
        let count = self.below(5);
        (0..count).map(move |_| T::sample(self))
    }
}
