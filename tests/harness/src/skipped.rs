//! Reports tests that cannot run on this machine.

use std::{
    fmt::Display,
    io::{self, Write},
};

/// Prints that a test is skipped, and why. The test runner captures only what the `print` macros
/// write, so this is visible, and the skipped test does not look like a passed one.
pub fn report(test: &str, reason: impl Display) {
    let text = format!("\nSKIPPED: {test}: {reason}\n\n");
    io::stderr().write_all(text.as_bytes()).expect("standard error is writable");
}
