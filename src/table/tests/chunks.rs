//! Files that are longer than their sample, and arrive in chunks.

use super::*;
use crate::{reader::WORK_BYTES_MAX, sample::SAMPLE_BYTES};

/// A table that is longer than a sample, and more rows.
fn long_table(more: &str) -> String {
    let rows: String = (100..4000).map(|id| format!("{id};Title;Topic;{},50\n", id % 90)).collect();
    assert!(rows.len() > SAMPLE_BYTES);
    format!("id;title;topic;price\n{rows}{more}")
}

#[test]
fn numbers_after_sample_decide_like_those_in_it() {
    let (rows, _) = read(long_table("1;a;b;1.234\n").as_bytes(), options()).unwrap();
    assert_eq!(shown(&rows).last().unwrap(), "3902 1|a|b|123400|-|-");

    // Both marks occur, so 1.234 is unclear. If it was read before, the file is refused.
    let unclear = long_table("1;a;b;12.50\n2;a;b;1.234\n");
    let (rows, _) = read(unclear.as_bytes(), options()).unwrap();
    assert!(shown(&rows)[3901].contains("can mean 1234 or 1.234"), "{:?}", rows.last());
    let misread = long_table("1;a;b;1.234\n2;a;b;12.50\n");
    let refusal = read(misread.as_bytes(), options()).unwrap_err();
    assert!(refusal.detail.contains("On line 3903, another mark"), "{refusal:?}");
    assert!(refusal.detail.contains("\"1.234\" on line 3902"), "{refusal:?}");
    let decimal = Some(DecimalMark::Point);
    assert!(read(misread.as_bytes(), Options { decimal, ..options() }).is_ok());

    // The first rows have no other number with a mark.
    let file = format!("id;title;topic;price\n1;a;b;1.234\n{}", "2;a;b;5\n".repeat(6000));
    let (rows, _) = read(format!("{file}3;a;b;9,90\n4;a;b;1.234\n").as_bytes(), options()).unwrap();
    let rows = shown(&rows);
    assert!(rows[0].contains("can mean"), "{}", rows[0]);
    assert!(rows.last().unwrap().ends_with("4|a|b|123400|-|-"), "{:?}", rows.last());
}

#[test]
fn result_does_not_depend_on_chunks() {
    // What decides the first price, and a row that is not UTF-8, follow after the sample.
    let rows = "2;a;b;5\n".repeat(6000);
    let late_mark = format!("id;title;topic;price\n1;a;b;1.234\n{rows}3;a;b;9,90\n");
    let (western, _, _) = encoding_rs::WINDOWS_1252.encode("4;Crème brûlée à la carte;b;5\n");
    let late_accents = [late_mark.as_bytes(), &western[..]].concat();
    let packed = gzip(late_mark.as_bytes());
    for file in [late_mark.as_bytes(), &packed, &late_accents] {
        let expected = read(file, options());
        for size in [999, SAMPLE_BYTES, SAMPLE_BYTES + 1] {
            assert_eq!(read_chunks(file, options(), size), expected, "chunks of {size} bytes");
        }
    }
}

#[test]
fn amounts_in_json_are_refused_as_cents() {
    let row = |price: &str| format!("{{\"id\":1,\"price_cents\":{price}}}");
    let (lines, values) = ((row("9") + "\n").repeat(2000), (row("9") + ",").repeat(2000));
    assert!(lines.len() > SAMPLE_BYTES);
    for file in [
        format!("{}\n{}\n", row("9"), row("12.50")),
        format!("[{},{}]", row("9"), row("\"12.50\"")),
        format!("{lines}{}", row("12.50")),
        format!("[{values}{}]", row("1250.0")),
    ] {
        let refusal = read(file.as_bytes(), options()).unwrap_err();
        assert!(refusal.detail.contains("but it is in cents"), "{refusal:?}");
    }
}

#[test]
fn reader_pauses_between_lines_without_rows() {
    for line in ["\n", ",,,\n"] {
        let file = gzip(
            format!("sku,price\n{}", line.repeat(16 * WORK_BYTES_MAX / line.len())).as_bytes(),
        );
        let mut sample = Sample::new(Options::new(false, u64::MAX, 1000), None);
        assert_eq!(sample.push(&file), Ok(true));
        assert!(matches!(sample.open().unwrap().step(), Ok(Step::Pause)), "{line:?}");
    }
}
