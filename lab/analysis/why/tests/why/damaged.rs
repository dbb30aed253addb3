//! The kept inputs of the fuzz target `logs`, and seeded damage to them.

use base::Rng;

#[path = "../../../../../fuzz/src/kept.rs"]
#[expect(
    unreachable_pub,
    clippy::print_stdout,
    reason = "shared by path with the fuzz target"
)]
mod kept;
#[path = "../../../../../fuzz/src/logs.rs"]
#[expect(unreachable_pub, reason = "shared by path with the fuzz target")]
mod target;

const INSERTS: [&str; 10] = [
    "\n", "'", "\"", "::", "é", "9999", " ", "<Event>", "\u{1b}", ":",
];

#[test]
fn no_damage_to_a_log_ends_the_program() {
    kept::each("logs", |bytes| {
        for seed in 0..test_depth::choose(40, 400) {
            let mut rng = Rng::new(seed, 1);
            let mut bytes = bytes.to_vec();
            for _ in 0..seed % 8 {
                let at = usize::try_from(rng.below(bytes.len() as u64 + 1)).unwrap();
                let end = bytes
                    .len()
                    .min(at + usize::try_from(rng.below(12)).unwrap());
                bytes.splice(at..end, rng.pick(&INSERTS).unwrap().bytes());
            }
            target::play(&bytes);
        }
    });
}
