//! libFuzzer for one of the parsers; see `scripts/check/fuzz.sh`.
//!
//! `PYGMY_FUZZ_TARGET` names the parser. Without it, the program lists all parsers, each with the
//! number of inputs of a short run. If `PYGMY_FUZZ_SEEDS` is set, the program first writes the
//! seeds into that directory.

#![no_main]

use std::{env, fs, path::Path, process, sync::OnceLock};

use pygmy_fuzz::{TARGETS, Target};

static TARGET: OnceLock<Target> = OnceLock::new();

libfuzzer_sys::fuzz_target!(init: choose_target(), |input: &[u8]| {
    if let Some(target) = TARGET.get() {
        (target.run)(input);
    }
});

fn choose_target() {
    let Some(name) = env::var_os("PYGMY_FUZZ_TARGET") else {
        for Target { name, short_run, .. } in TARGETS {
            println!("{name} {short_run}");
        }
        process::exit(0);
    };
    let Some(found) = TARGETS.into_iter().find(|target| *target.name == *name) else {
        let names = TARGETS.map(|target| target.name).join(", ");
        eprintln!("{name:?} is not a parser; the parsers are {names}");
        process::exit(2);
    };
    if let Some(dir) = env::var_os("PYGMY_FUZZ_SEEDS") {
        for (number, seed) in (found.seeds)().iter().enumerate() {
            let file = Path::new(&dir).join(format!("seed-{number:02}"));
            fs::write(file, seed).expect("the directory exists and the disk has space");
        }
    }
    TARGET.get_or_init(|| found);
}
