//! The parsers accept their seeds, and survive damage at many places of each seed.

use pygmy_fuzz::TARGETS;

/// The number of places that are damaged in each seed.
const PLACES: usize = 24;

#[test]
fn parsers_accept_valid_input() {
    for target in TARGETS {
        let seeds = (target.seeds)();
        assert!(!seeds.is_empty(), "{} has no seeds", target.name);
        for (number, seed) in seeds.iter().enumerate() {
            assert!((target.run)(seed), "{} refuses seed {number}", target.name);
        }
    }
}

#[test]
fn parsers_survive_damaged_input() {
    for target in TARGETS {
        for seed in (target.seeds)() {
            for place in (0..seed.len()).step_by(seed.len() / PLACES + 1) {
                let mut damaged = seed.clone();
                damaged[place] ^= 0xff;
                (target.run)(&damaged);
                (target.run)(&seed[..place]);
            }
        }
    }
}
