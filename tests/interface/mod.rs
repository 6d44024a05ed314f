//! Programs that follow the manual of version 0.7.0 keep working: compares its HTTP interface,
//! command line, configuration, metrics and `make` targets with the current ones, and compiles its
//! Rust programs.
//!
//! The directory `0.7.0` has the recorded interfaces. New routes, fields, flags and keys are always
//! allowed. A line leaves the recording only with an upgrade step in the changelog.

mod command_line;
mod comparison;
mod configuration;
mod legacy;
mod make;
mod metrics;
mod openapi;
mod output;
mod rust;

use std::{fs, io, path::PathBuf};

use flate2::read::GzDecoder;

/// A recorded file. Names that end with `.gz` are decompressed.
fn released(name: &str) -> String {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/interface/0.7.0").join(name);
    let bytes = fs::read(&path).unwrap();
    match name.ends_with(".gz") {
        true => io::read_to_string(GzDecoder::new(&*bytes)).unwrap(),
        false => String::from_utf8(bytes).unwrap(),
    }
}

/// Fails if there are differences that break a program written for the release, and lists them.
fn expect_no_breaks(what: &str, breaks: &[String]) {
    assert!(
        breaks.is_empty(),
        "{what} of the released version no longer works in {} places. Restore each, or give its \
         upgrade step in the changelog:\n  {}",
        breaks.len(),
        breaks.join("\n  ")
    );
}
