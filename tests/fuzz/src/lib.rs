//! The parsers as functions of arbitrary bytes, each with valid input as seeds.
//!
//! A parser must not panic, hang or allocate memory without bound. A value that it accepts must be
//! equal after it was encoded and decoded again. Checksums are corrected first, so that damage
//! reaches the parser. The fuzzer is `tests/fuzzer.rs`; `scripts/check/fuzz.sh` builds and runs it.

mod backup;
mod config;
mod import;
mod journal;
mod links;
mod messages;
mod records;
mod sample;
mod workbook;

pub use self::workbook::workbook;

/// A parser, or several related ones.
#[derive(Debug, Clone, Copy)]
pub struct Target {
    /// The name on the command line.
    pub name: &'static str,
    /// Returns valid input.
    pub seeds: fn() -> Vec<Vec<u8>>,
    /// Parses any input and returns whether it was accepted. Panics if the parser is wrong.
    pub run: fn(&[u8]) -> bool,
    /// The number of inputs of a short run, which takes a few seconds.
    pub short_run: u32,
}

/// All targets.
pub const TARGETS: [Target; 8] = [
    Target { name: "backup", seeds: backup::seeds, run: backup::run, short_run: 1_000 },
    Target { name: "config", seeds: config::seeds, run: config::run, short_run: 5_000 },
    Target { name: "import", seeds: import::seeds, run: import::run, short_run: 5_000 },
    Target { name: "journal", seeds: journal::seeds, run: journal::run, short_run: 2_000 },
    Target { name: "links", seeds: links::seeds, run: links::run, short_run: 5_000 },
    Target { name: "messages", seeds: messages::seeds, run: messages::run, short_run: 5_000 },
    Target { name: "records", seeds: records::seeds, run: records::run, short_run: 20_000 },
    Target { name: "workbook", seeds: workbook::seeds, run: workbook::run, short_run: 100 },
];

/// Runs a future to completion, with a paused clock that advances while only timers are pending.
fn block_on<F: Future>(future: F) -> F::Output {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_time().start_paused(true).build();
    runtime.expect("a runtime without threads").block_on(future)
}

/// Splits off the first byte, which selects one of `count` cases for the rest.
fn split_case(input: &[u8], count: usize) -> Option<(usize, &[u8])> {
    input.split_first().map(|(first, rest)| (usize::from(*first) % count, rest))
}

/// Input for one of several cases.
fn with_case(case: u8, rest: impl AsRef<[u8]>) -> Vec<u8> {
    [&[case], rest.as_ref()].concat()
}
