//! Checks that the history of a register's reads and writes is linearizable.
//!
//! Every write has a unique value. Take the earliest end and the latest start among the calls of
//! one value (its write and its reads). If that end comes first, the register must have held the
//! value throughout the time between the two: a *span*. Otherwise the register held the value at
//! some *moment* in the window between the two. The history is linearizable exactly when no two
//! spans overlap and no moment's window lies within another value's span (P. Gibbons and E. Korach,
//! Testing Shared Memories, 1997).

use std::collections::BTreeMap;

use base::Timestamp;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Call {
    pub(super) began: Timestamp,
    /// `NEVER` if no answer has come.
    pub(super) ended: Timestamp,
}

/// The calls of one value.
#[derive(Clone, Copy, Debug, Default)]
struct Value {
    write: Option<Call>,
    /// The end of the read that ended first, and the beginning of the one that began last.
    reads: Option<Call>,
}

/// A time in which a value was in the register: all of it, or some moment of it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Zone {
    from: Timestamp,
    until: Timestamp,
    value: u32,
}

impl Call {
    /// Returns the later beginning and the earlier end of two calls.
    fn narrowed(self, other: Self) -> Self {
        Self {
            began: self.began.max(other.began),
            ended: self.ended.min(other.ended),
        }
    }
}

/// All calls of a register.
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    values: BTreeMap<u32, Value>,
}

impl History {
    /// Records a write that was acknowledged, or that may have taken effect without an answer.
    pub(super) fn wrote(&mut self, value: u32, call: Call) {
        self.values.entry(value).or_default().write = Some(call);
    }

    pub(super) fn read(&mut self, value: u32, call: Call) {
        let reads = &mut self.values.entry(value).or_default().reads;
        *reads = Some(reads.unwrap_or(call).narrowed(call));
    }

    /// Adds the calls that another client has made of the same register.
    pub(super) fn include(&mut self, other: &Self) {
        for (value, calls) in &other.values {
            if let Some(write) = calls.write {
                self.wrote(*value, write);
            }
            if let Some(reads) = calls.reads {
                self.read(*value, reads);
            }
        }
    }

    /// Returns why the history is not linearizable; `None` if it is.
    pub(super) fn objection(&self) -> Option<String> {
        let mut spans = Vec::new();
        let mut moments = Vec::new();
        let mut first = None;
        for (&value, calls) in &self.values {
            let Call { began, ended } = match (calls.write, calls.reads) {
                // An unanswered write whose value was never read may not have taken effect.
                (Some(write), None) if write.ended == Timestamp::NEVER => continue,
                (Some(write), None) => write,
                (Some(write), Some(reads)) if reads.ended < write.began => {
                    return Some(format!("{value} was read before it was written"));
                }
                (Some(write), Some(reads)) => reads.narrowed(write),
                // A value that was never written is the register's initial value.
                (None, reads) => {
                    if let Some(other) = first.replace(value) {
                        return Some(format!("{other} and {value} were read, and never written"));
                    }
                    Call {
                        began: reads.map_or(Timestamp::ZERO, |it| it.began),
                        ended: Timestamp::ZERO,
                    }
                }
            };
            let zones = if ended < began {
                &mut spans
            } else {
                &mut moments
            };
            zones.push(Zone {
                from: began.min(ended),
                until: began.max(ended),
                value,
            });
        }
        overlap(spans, &moments)
    }
}

fn overlap(mut spans: Vec<Zone>, moments: &[Zone]) -> Option<String> {
    spans.sort_unstable();
    let both = spans.windows(2).find(|pair| pair[1].from < pair[0].until);
    if let Some(
        [
            Zone { value: one, .. },
            Zone {
                from, value: other, ..
            },
        ],
    ) = both
    {
        return Some(format!(
            "{one} was still read after {other} had been there, which was at {:.3} s",
            seconds(*from)
        ));
    }
    moments.iter().find_map(
        |Zone {
             from: began,
             until: ended,
             value,
         }| {
            let before = spans.partition_point(|span| span.from < *began);
            let Zone {
                until,
                value: other,
                ..
            } = spans.get(before.checked_sub(1)?)?;
            (ended < until).then(|| {
                format!(
                    "{other} was read after {value} had been written, which was at {:.3} s",
                    seconds(*ended)
                )
            })
        },
    )
}

fn seconds(at: Timestamp) -> f64 {
    std::time::Duration::from_nanos(at.0).as_secs_f64()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(began: u64, ended: u64) -> Call {
        Call {
            began: Timestamp(began),
            ended: Timestamp(ended),
        }
    }

    fn violation(writes: &[(u32, u64, u64)], reads: &[(u32, u64, u64)]) -> Option<String> {
        let mut history = History::default();
        for (value, began, ended) in writes {
            history.wrote(*value, call(*began, *ended));
        }
        for (value, began, ended) in reads {
            history.read(*value, call(*began, *ended));
        }
        history.objection()
    }

    const NEVER: u64 = u64::MAX;

    #[test]
    fn histories_that_one_order_explains_pass() {
        assert_eq!(violation(&[], &[(60, 1, 2), (60, 5, 6)]), None);
        assert_eq!(violation(&[(1, 10, 20)], &[(60, 1, 5), (1, 30, 40)]), None);
        // During a write, concurrent reads may return the old or the new value.
        assert_eq!(
            violation(&[(1, 10, 50)], &[(1, 11, 30), (60, 12, 29)]),
            None
        );
        // An unacknowledged write may take effect late, or never.
        assert_eq!(
            violation(&[(1, 10, NEVER)], &[(60, 20, 30), (1, 900, 901)]),
            None
        );
        assert_eq!(violation(&[(1, 10, NEVER)], &[(60, 20, 30)]), None);
        // Two concurrent writes may take effect in either order.
        assert_eq!(violation(&[(1, 10, 50), (2, 11, 49)], &[(1, 60, 61)]), None);
    }

    #[test]
    fn a_stale_read_is_found_in_the_joint_history_of_two_clients() {
        let mut writer = History::default();
        writer.wrote(1, call(10, 20));
        let mut reader = History::default();
        reader.read(60, call(1, 2));
        reader.read(60, call(30, 31));
        assert_eq!(writer.objection().or(reader.objection()), None);
        writer.include(&reader);
        let told = writer.objection().unwrap_or_default();
        assert!(told.contains("60 was read after 1"), "{told}");
    }

    #[test]
    fn histories_that_no_order_explains_are_told_apart() {
        for (writes, reads, why) in [
            // A write that was acknowledged is gone.
            (
                &[(1, 10, 20), (2, 30, 40)][..],
                &[(1, 50, 60)][..],
                "after 2 had been written",
            ),
            // An old value comes back.
            (
                &[(1, 10, 20)],
                &[(60, 1, 2), (1, 30, 31), (60, 40, 41)],
                "still read",
            ),
            (&[(1, 10, 20)], &[(1, 1, 2)], "before it was written"),
            (&[], &[(60, 1, 2), (61, 3, 4)], "never written"),
        ] {
            let told = violation(writes, reads).unwrap_or_default();
            assert!(told.contains(why), "{writes:?} {reads:?}: {told}");
        }
    }
}
