//! Programs written against a released version keep working: compares its HTTP interface, command
//! line, configuration, metrics and `make` targets with the current ones.
//!
//! Each directory beside this file is named after a released commit or version, and contains its
//! recorded interfaces. It may leave out files and lines that an earlier release has. These files
//! are never edited. New routes, fields, flags and keys are always allowed. The program
//! `tests/released-client` tests the Rust interface.

mod command_line;
mod comparison;
mod configuration;
mod legacy;
mod make;
mod metrics;
mod openapi;
mod output;

use std::{fs, io::Read, path::PathBuf};

use flate2::read::GzDecoder;

/// The released commits and versions, oldest first.
const RELEASES: [&str; 6] = ["e829025", "136c74c", "993a832", "0.5.0", "0.6.0", "0.7.0"];

/// A recorded file of each release that has it, with the commit. Names that end with `.gz` are
/// decompressed.
fn released(name: &str) -> Vec<(&'static str, String)> {
    let directory = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/interface");
    let mut found = Vec::new();
    for commit in RELEASES {
        assert!(directory.join(commit).is_dir(), "the files of {commit} are missing");
        let path = directory.join(commit).join(name);
        if path.exists() {
            let (bytes, mut text) = (fs::read(&path).unwrap(), String::new());
            match name.ends_with(".gz") {
                true => GzDecoder::new(&*bytes).read_to_string(&mut text).unwrap(),
                false => (&*bytes).read_to_string(&mut text).unwrap(),
            };
            found.push((commit, text));
        }
    }
    assert!(!found.is_empty(), "no release has {name}");
    found
}

/// The lines of a recorded file of all releases, each with the commit.
fn released_lines(name: &str) -> Vec<(&'static str, String)> {
    let files = released(name);
    let lines = files.iter().flat_map(|(commit, text)| text.lines().map(|line| (*commit, line)));
    lines.map(|(commit, line)| (commit, line.to_owned())).collect()
}

/// Fails if there are differences that break a program written for a released version, and lists
/// them. Each begins with the commit of that version.
fn expect_no_breaks(what: &str, breaks: &[String]) {
    assert!(
        breaks.is_empty(),
        "{what} of a released version no longer works in {} places. Restore each, or keep the old \
         form beside the new one:\n  {}",
        breaks.len(),
        breaks.join("\n  ")
    );
}
