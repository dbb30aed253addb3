//! Delay, loss and other damage to datagrams, in the style of netem.

use std::fmt;
use std::num::NonZeroU64;
use std::time::Duration;

use base::Rng;

/// Losses that come in bursts: two states, good and bad (Gilbert's model).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Burst {
    /// The chance in a million, per datagram, of entering the bad state.
    pub begins: u32,
    /// The chance in a million, per datagram, of leaving the bad state.
    pub ends: u32,
    /// The chance in a million of a loss in the bad state.
    pub loss: u32,
}

/// Delay, loss and other damage to datagrams. A field that is zero has no effect; chances are in
/// parts per million.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Impairment {
    /// The delay added to every datagram.
    pub delay: Duration,
    /// The maximum random extra delay per datagram.
    pub jitter: Duration,
    /// The chance of a loss.
    pub loss: u32,
    /// The chance of being delivered twice.
    pub duplicate: u32,
    /// The chance of being held back, so that later datagrams overtake it.
    pub reorder: u32,
    /// The chance that one bit is flipped.
    pub corrupt: u32,
    /// The bandwidth in bits per second; datagrams that would be queued too long are lost.
    pub rate: Option<NonZeroU64>,
    /// Burst losses; a whole network shares one burst state.
    pub burst: Option<Burst>,
}

/// The longest delay of a datagram that is reordered.
const HELD_BACK_MAX: Duration = Duration::from_millis(20);

/// One delivery of a datagram: its delay and its damage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Delivery {
    /// The delay until it arrives.
    pub after: Duration,
    /// If it is corrupted: a random number that selects the flipped bit.
    pub damage: Option<u32>,
}

impl Delivery {
    /// Creates an undamaged delivery with this delay.
    #[must_use]
    pub fn clean(after: Duration) -> Self {
        let damage = None;
        Self { after, damage }
    }

    /// Flips the selected bit in `bytes`, if the delivery is corrupted.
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
    /// Returns whether no datagram gets through.
    #[must_use]
    pub fn loses_all(&self) -> bool {
        self.loss >= 1_000_000
    }

    /// Combines two impairments that apply in sequence.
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

    /// Draws the delay of one packet of `bytes`; `None` if it is lost or corrupted. `in_burst` is
    /// the state of burst losses.
    pub fn delay_of(self, bytes: u64, in_burst: &mut bool, rng: &mut Rng) -> Option<Duration> {
        let way = self.draw(in_burst, rng).find(|it| it.damage.is_none())?;
        let sending = self.rate.map_or(0, |rate| bytes * 8_000_000 / rate);
        Some(way.after + Duration::from_micros(sending))
    }

    /// Draws the deliveries of one datagram: none, one or two.
    pub(super) fn draw(self, bad_time: &mut bool, rng: &mut Rng) -> impl Iterator<Item = Delivery> {
        let copies = match self.loses(bad_time, rng) {
            true => 0,
            false => 1 + usize::from(self.duplicate > 0 && rng.chance(self.duplicate)),
        };
        let ways = match copies {
            0 => [Delivery::clean(Duration::ZERO); 2],
            _ => [self.way(rng), self.way(rng)],
        };
        ways.into_iter().take(copies)
    }

    fn way(self, rng: &mut Rng) -> Delivery {
        let after = self.extra(rng);
        let damaged = self.corrupt > 0 && rng.chance(self.corrupt);
        let damage = damaged.then(|| u32::try_from(rng.below(1 << 32)).unwrap_or_default());
        Delivery { after, damage }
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
    let a = u64::from(a);
    let b = u64::from(b);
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

impl From<&lab_file::model::Impairment> for Impairment {
    fn from(given: &lab_file::model::Impairment) -> Self {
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
