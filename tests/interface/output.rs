//! The output of commands for other programs: JSON fields with their types, and CSV columns.
//!
//! The file of recorded output lists commands, each after `> ` and followed by its output. `DIR`
//! stands for a directory with the files that the commands read and write.

use std::{fs, path::Path};

use pygmy_harness::{process::pygmy, single::Single};
use serde_json::Value;

use super::{expect_no_breaks, released};

#[tokio::test]
async fn released_output_keeps_its_fields() {
    let released = released("output.txt");
    let node = Single::prepare();
    let _process = node.start().await;
    let directory = node.directory.path().display().to_string();
    let file = |name: &str, text: &str| fs::write(node.directory.path().join(name), text).unwrap();
    file("items.csv", "id,title,topic,price_cents,stock\n7,Gossip,Misc,100,5\n7,,,,\n");
    file("orders.json", r#"[{"lines": [{"item": 5, "quantity": 1}]}]"#);
    file("catalog.csv", "ItemNumber,Title,Topic,Cost,Stock\n8,Views,Misc,1.00,5\n");

    let (mut today, mut breaks) = (String::new(), Vec::new());
    for part in format!("\n{released}").split("\n> ").skip(1) {
        let (command, expected) = part.split_once('\n').unwrap_or((part, ""));
        let line = command.replace("DIR", &directory);
        let words: Vec<&str> = line.split(' ').chain(["--url", &node.listen]).collect();
        let output = String::from_utf8(pygmy(&words).await.stdout).unwrap();
        today += &format!("> {command}\n{output}");
        let (expected, output) = (ends(expected), ends(&output));
        // CSV: the first line names the columns. New columns may be appended.
        if serde_json::from_str::<Value>(expected[0]).is_err() {
            if !output[0].starts_with(expected[0]) {
                breaks.push(format!("{command}: {} is now {}", expected[0], output[0]));
            }
            continue;
        }
        for (expected, output) in expected.into_iter().zip(output) {
            let parse = |line| serde_json::from_str(line).unwrap_or(Value::Null);
            missing(command, &parse(expected), &parse(output), &mut breaks);
        }
    }
    fs::write(Path::new(env!("CARGO_TARGET_TMPDIR")).join("output.txt"), &today).unwrap();
    expect_no_breaks("The output", &breaks);
}

/// The first and the last line. The lines between them have the same fields as the first.
fn ends(output: &str) -> [&str; 2] {
    let mut lines = output.lines();
    let first = lines.next().unwrap_or_default();
    [first, lines.next_back().unwrap_or(first)]
}

/// Records each value of `released` that is missing in `today` or has another type. Null matches
/// every type.
fn missing(place: &str, released: &Value, today: &Value, breaks: &mut Vec<String>) {
    match (released, today) {
        (Value::Null, _)
        | (Value::Bool(_), Value::Bool(_))
        | (Value::Number(_), Value::Number(_))
        | (Value::String(_), Value::String(_)) => {}
        (Value::Object(released), Value::Object(today)) => {
            for (name, released) in released {
                let place = format!("{place}: {name}");
                missing(&place, released, today.get(name).unwrap_or(&Value::Null), breaks);
            }
        }
        (Value::Array(released), Value::Array(today)) => {
            if let Some(released) = released.first() {
                missing(place, released, today.first().unwrap_or(&Value::Null), breaks);
            }
        }
        (released, today) => breaks.push(format!("{place}: {released} is now {today}")),
    }
}

#[test]
fn missing_fields_are_detected() {
    let breaks = |released: &str, today: &str| {
        let mut breaks = Vec::new();
        let parse = |text: &str| serde_json::from_str(text).unwrap();
        missing("order", &parse(released), &parse(today), &mut breaks);
        breaks
    };
    let released = r#"{"lines": [{"item": 5}], "reference": null}"#;
    assert_eq!(breaks(released, r#"{"lines": [{"item": 6, "tax": 1}], "new": 1}"#), [""; 0]);
    assert_eq!(
        breaks(released, r#"{"lines": [{"number": 5}]}"#),
        ["order: lines: item: 5 is now null"]
    );
    assert_eq!(breaks(released, r#"{"lines": [{"item": "5"}]}"#).len(), 1);
    assert_eq!(breaks(released, r#"{"lines": []}"#).len(), 1);
}
