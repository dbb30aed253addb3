//! Searches for wrong verdicts: plays drawn labs, and holds each verdict to an independent oracle.
//!
//! `ORACLE_SEEDS=1-20000` chooses the seeds. One seed, such as `ORACLE_SEEDS=17`, also prints its
//! lab if that is refused or violates an invariant.

mod completeness;
mod generator;
mod independence;
mod planted;
mod reference;
mod tally;
mod trial;
mod variants;
mod written;

use std::io::Write;
use std::ops::RangeInclusive;
use std::sync::Mutex;

use tally::Tally;
use trial::{Class, Outcome};

#[test]
fn no_lab_passes_against_the_oracle() {
    let usual = test_depth::choose(1..=70, 1..=700);
    let seeds = test_depth::seeds("ORACLE_SEEDS", usual);
    let tally = search(seeds.clone());
    let is_single = seeds.start() == seeds.end();
    let examples = tally.examples(|it| is_single || it >= Class::FalseAlarm);
    // Unlike `eprintln!`, this is shown also when the test passes.
    writeln!(std::io::stderr(), "{examples}seeds {seeds:?}\n{tally}").unwrap();
    assert_eq!(tally.count(Class::FalsePass), 0, "labs have passed wrongly");
    assert_eq!(
        tally.count(Class::FalseAlarm),
        0,
        "labs have failed wrongly"
    );
    assert_eq!(tally.count(Class::Inconsistent), 0, "variants disagree");
    assert_eq!(tally.count(Class::Panicked), 0, "labs have panicked");
    if std::env::var_os("ORACLE_SEEDS").is_none() {
        assert!(tally.percent(Class::Passed) >= 25, "too few labs pass");
        assert!(tally.percent(Class::Refused) <= 3, "too many are refused");
    }
}

/// Plays the labs of some seeds on all cores.
fn search(seeds: RangeInclusive<u64>) -> Tally {
    let seeds = Mutex::new(seeds);
    let tally = Mutex::new(Tally::default());
    let next = || seeds.lock().unwrap().next();
    let work = || {
        while let Some(seed) = next() {
            let lab = generator::lab(seed);
            let outcome = std::panic::catch_unwind(|| {
                let outcome = trial::compare(&lab);
                variants::inconsistency(&lab, outcome.class, seed).unwrap_or(outcome)
            });
            let outcome = outcome.unwrap_or_else(|_| {
                Outcome::unplayed(Class::Panicked, "panic".to_owned(), "see above".to_owned())
            });
            tally.lock().unwrap().add(seed, outcome);
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(work);
        }
    });
    tally.into_inner().unwrap()
}
