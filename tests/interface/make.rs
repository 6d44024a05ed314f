//! The targets and variables of `make`.

use std::fs;

use super::{expect_no_breaks, released};

/// The recorded file has a name on each line. Those of variables are in upper case.
#[test]
fn released_make_targets_and_variables_exist() {
    let makefile = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/Makefile")).unwrap();
    // A rule may have several targets.
    let rules = makefile.lines().filter(|line| !line.starts_with(['\t', '#', '.', ' ']));
    let targets: Vec<&str> = rules
        .filter_map(|line| line.split_once(':').filter(|(_, rest)| !rest.starts_with('=')))
        .flat_map(|(targets, _)| targets.split_whitespace())
        .collect();
    let mut missing = Vec::new();
    for name in released("make.txt").lines() {
        if name.starts_with(char::is_uppercase) {
            if !makefile.contains(&format!("$({name})")) {
                missing.push(format!("variable {name} has no effect"));
            }
        } else if !targets.contains(&name) {
            missing.push(format!("target {name} is missing"));
        }
    }
    expect_no_breaks("make", &missing);
}
