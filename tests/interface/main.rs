//! Programs written against a released version keep working: compares its HTTP interface, command
//! line, configuration and `make` targets with the current ones.
//!
//! Each directory beside this file is named after a released commit and contains the recorded
//! interfaces of that version. These files are never edited. New routes, fields, flags and keys are
//! always allowed. The program `tests/released-client` tests the Rust interface.

#![allow(clippy::unwrap_used)]

#[path = "../harness/mod.rs"]
mod harness;

mod command_line;
mod comparison;
mod configuration;
mod legacy;
mod make;
mod node;
mod openapi;
mod output;

use std::{fs, io::Read, path::PathBuf};

use flate2::read::GzDecoder;

/// Reads a recorded file of the released version. Names that end with `.gz` are decompressed.
fn released(name: &str) -> String {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/interface/e829025").join(name);
    let bytes = fs::read(&path).unwrap_or_else(|e| panic!("{}: {e}", path.display()));
    let mut text = String::new();
    match name.ends_with(".gz") {
        true => GzDecoder::new(&*bytes).read_to_string(&mut text).unwrap(),
        false => (&*bytes).read_to_string(&mut text).unwrap(),
    };
    text
}

/// Fails if there are differences that break a program written for the released version, and lists
/// them.
fn expect_no_breaks(what: &str, breaks: &[String]) {
    assert!(
        breaks.is_empty(),
        "{what} of released version e829025 no longer works in {} places. Restore each, or keep \
         the old form beside the new one:\n  {}",
        breaks.len(),
        breaks.join("\n  ")
    );
}
