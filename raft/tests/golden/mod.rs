//! The bytes of each message between members, and of each record of the log. Released versions
//! write and read them, so a line of the `.txt` files never changes.

mod messages;
mod samples;
mod stored;

use std::{fs, path::Path};

use pygmy_storage::disk::Record;

/// A line of a golden file: a name, the level of the form, and the bytes.
fn line(name: &str, record: &Record) -> String {
    let hex: String = record.bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    format!("{name} {} {hex}", record.level)
}

/// Compares lines with a file of this directory.
fn expect_golden(file: &str, lines: &[String]) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(file);
    let text = fs::read_to_string(path).unwrap();
    let golden: Vec<_> = text.lines().map(str::to_owned).collect();
    let only_in = |these: &[String], others: &[String]| {
        these.iter().filter(|line| !others.contains(line)).cloned().collect::<Vec<_>>().join("\n")
    };
    let (lost, added) = (only_in(&golden, lines), only_in(lines, &golden));
    assert!(lost.is_empty() && added.is_empty(), "only in {file}:\n{lost}\nwritten:\n{added}\n");
}
