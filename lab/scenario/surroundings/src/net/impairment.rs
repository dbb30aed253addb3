//! What happens to datagrams on a bad way, in the style of netem.

use std::fmt;
use std::num::NonZeroU64;
use std::time::Duration;

use base::Rng;

/// Losses that come in bursts: two states, good and bad (Gilbert's model).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Burst {
    /// Chance in a million, per datagram, that a bad time begins.
    pub begins: u32,
    /// Chance in a million, per datagram, that it ends.
    pub ends: u32,
    /// Loss in a million during it.
    pub loss: u32,
}

/// What happens to datagrams. Zero changes nothing; chances are in a million.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Impairment {
    /// Added to the way of every datagram.
    pub delay: Duration,
    /// Up to so much more, drawn for each.
    pub jitter: Duration,
    /// Lost.
    pub loss: u32,
    /// Delivered twice.
    pub duplicate: u32,
    /// Held back so that later ones overtake it.
    pub reorder: u32,
    /// One bit of it is turned over on the way.
    pub corrupt: u32,
    /// Bits that get through in a second; what has to wait too long is lost.
    pub rate: Option<NonZeroU64>,
    /// Lost in bursts; one state for a whole network.
    pub burst: Option<Burst>,
}

/// How far a datagram is held back to be overtaken.
const HELD_BACK_MAX: Duration = Duration::from_millis(20);

/// What a datagram suffers on its way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Way {
    /// It arrives after so long.
    pub after: Duration,
    /// What decides which of its bits arrives turned over, if one does.
    pub damage: Option<u32>,
}

impl Way {
    /// A way on which nothing happens.
    #[must_use]
    pub fn clean(after: Duration) -> Self {
        let damage = None;
        Self { after, damage }
    }

    /// The bytes as they arrive.
    pub fn wear(self, bytes: &mut [u8]) {
        let Some(draw) = self.damage else { return };
        let place = usize::try_from(draw / 8).unwrap_or_default();
        if let Some(place) = place.checked_rem(bytes.len()) {
            bytes[place] ^= 1 << (draw % 8);
        }
    }

    pub(super) fn longer(self, by: Duration) -> Self {
        let after = self.after + by;
        Self { after, ..self }
    }
}

impl Impairment {
    /// Whether no datagram gets through.
    #[must_use]
    pub fn loses_all(&self) -> bool {
        self.loss >= 1_000_000
    }

    /// Both, one after the other.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            delay: self.delay + other.delay,
            jitter: self.jitter + other.jitter,
            loss: either(self.loss, other.loss),
            duplicate: either(self.duplicate, other.duplicate),
            reorder: either(self.reorder, other.reorder),
            corrupt: either(self.corrupt, other.corrupt),
            rate: self.rate.into_iter().chain(other.rate).min(),
            burst: self.burst.or(other.burst),
        }
    }

    /// What becomes of one datagram: no copy, one, or two.
    pub(super) fn draw(self, bad_time: &mut bool, rng: &mut Rng) -> impl Iterator<Item = Way> {
        let copies = match self.loses(bad_time, rng) {
            true => 0,
            false => 1 + usize::from(self.duplicate > 0 && rng.chance(self.duplicate)),
        };
        let ways = match copies {
            0 => [Way::clean(Duration::ZERO); 2],
            _ => [self.way(rng), self.way(rng)],
        };
        ways.into_iter().take(copies)
    }

    fn way(self, rng: &mut Rng) -> Way {
        let after = self.extra(rng);
        let damaged = self.corrupt > 0 && rng.chance(self.corrupt);
        let damage = damaged.then(|| u32::try_from(rng.below(1 << 32)).unwrap_or_default());
        Way { after, damage }
    }

    fn loses(self, bad_time: &mut bool, rng: &mut Rng) -> bool {
        if let Some(burst) = self.burst {
            let turns = rng.chance(if *bad_time { burst.ends } else { burst.begins });
            *bad_time ^= turns;
            if *bad_time && rng.chance(burst.loss) {
                return true;
            }
        }
        self.loss > 0 && rng.chance(self.loss)
    }

    fn extra(self, rng: &mut Rng) -> Duration {
        let mut extra = self.delay;
        if !self.jitter.is_zero() {
            extra += part_of(self.jitter, rng);
        }
        if self.reorder > 0 && rng.chance(self.reorder) {
            extra += part_of(HELD_BACK_MAX, rng);
        }
        extra
    }
}

fn either(a: u32, b: u32) -> u32 {
    let (a, b) = (u64::from(a), u64::from(b));
    u32::try_from(a + b - a * b / 1_000_000).unwrap_or(1_000_000)
}

fn part_of(span: Duration, rng: &mut Rng) -> Duration {
    let nanos = u64::try_from(span.as_nanos()).unwrap_or(u64::MAX - 1);
    Duration::from_nanos(rng.below(nanos.saturating_add(1).max(1)))
}

impl fmt::Display for Impairment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts = Vec::new();
        let spans = [("delay", self.delay), ("jitter", self.jitter)];
        for (word, span) in spans.into_iter().filter(|(_, span)| !span.is_zero()) {
            parts.push(format!("{word} {span:?}"));
        }
        let chances = [
            ("loss", self.loss),
            ("duplicate", self.duplicate),
            ("reorder", self.reorder),
            ("corrupt", self.corrupt),
            ("bursts", self.burst.map_or(0, |burst| burst.begins)),
        ];
        for (word, chance) in chances.into_iter().filter(|(_, chance)| *chance > 0) {
            parts.push(format!(
                "{word} {}.{:04} %",
                chance / 10_000,
                chance % 10_000
            ));
        }
        parts.extend(self.rate.map(|rate| format!("rate {rate} bit/s")));
        f.write_str(&parts.join(", "))
    }
}

impl From<&file::model::Impairment> for Impairment {
    fn from(given: &file::model::Impairment) -> Self {
        Self {
            delay: given.delay,
            jitter: given.jitter,
            loss: given.loss.per_million,
            duplicate: given.duplicate.per_million,
            reorder: given.reorder.per_million,
            corrupt: given.corrupt.per_million,
            rate: given.rate,
            burst: (given.bursts.per_million > 0).then_some(Burst {
                begins: given.bursts.per_million,
                ends: 50_000,
                loss: 900_000,
            }),
        }
    }
}
