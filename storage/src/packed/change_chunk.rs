//! A stored chunk of the change history.
//!
//! A checkout adds thirteen rows, and few things differ from one checkout to the next. So a chunk
//! has each *pattern* of a row once, and for each row only the number of its pattern and the
//! distance from the last object of its kind. That is short enough without compression.
//!
//! Below the level [`CHANGE_PATTERNS`], a chunk has whole rows and is compressed like any other.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Chunk, read_record};
use crate::{
    Error, Result,
    disk::{Added, Engine, Key, Level, Packer, Record, Since, level::CHANGE_PATTERNS},
    model::{Change, ChangeAction, ChangeKind, ChangeRow, Event, Source},
};

#[derive(Serialize, Deserialize)]
struct Patterned {
    /// The number of the first row.
    #[serde(with = "Added::<15>")]
    first: u64,
    patterns: Vec<Pattern>,
    /// The position of each row's pattern, and the distance of its object.
    rows: Vec<(usize, i64)>,
}

/// A row without the number of its object.
#[derive(Serialize, Deserialize)]
struct Pattern {
    /// The distance from the log index of the row before, or from 0.
    step: u64,
    kind: ChangeKind,
    action: ChangeAction,
    event: Option<Event>,
    source: Option<Arc<Source>>,
    former_sku: Option<Arc<String>>,
    #[serde(with = "Since::<17>")]
    former_codes: Option<Arc<Vec<Arc<str>>>>,
}

impl Pattern {
    fn of(row: &ChangeRow, step: u64) -> Self {
        let Change { kind, action, event, .. } = row.change;
        let (source, former_sku) = (row.source.clone(), row.former_sku.clone());
        let former_codes = row.former_codes.clone();
        Self { step, kind, action, event, source, former_sku, former_codes }
    }

    fn fits(&self, row: &ChangeRow, step: u64) -> bool {
        (self.event, self.kind, self.step, self.action) == (row.event, row.kind, step, row.action)
            && (&self.source, &self.former_sku) == (&row.source, &row.former_sku)
            && self.former_codes == row.former_codes
    }
}

/// The log index of the last row, and the last object of each kind.
#[derive(Default)]
struct Last {
    index: u64,
    ids: [u64; ChangeKind::ALL.len()],
}

/// Encodes a chunk for readers that support a level.
pub(crate) fn encode(
    chunk: &Chunk<&ChangeRow>,
    readers: Level,
    packer: &mut Packer,
) -> Result<Record> {
    // A field of a later level raises the form, and the form alone tells readers how to decode.
    let whole = (readers < CHANGE_PATTERNS).then(|| packer.pack(chunk)).transpose()?;
    if let Some(whole) = whole.filter(|whole| whole.level < CHANGE_PATTERNS) {
        return Ok(whole);
    }
    let (mut last, mut patterns) = (Last::default(), Vec::<Pattern>::new());
    let rows = chunk.rows.iter().map(|row| {
        let step = row.index.wrapping_sub(std::mem::replace(&mut last.index, row.index));
        let before = std::mem::replace(&mut last.ids[row.kind as usize], row.id);
        let known = patterns.iter().position(|pattern| pattern.fits(row, step));
        let position = known.unwrap_or_else(|| {
            patterns.push(Pattern::of(row, step));
            patterns.len() - 1
        });
        (position, row.id.wrapping_sub(before).cast_signed())
    });
    let rows = rows.collect();
    Ok(Record::of(&Patterned { first: chunk.first, patterns, rows }))
}

/// Reads the chunk with a number.
pub(crate) fn read(engine: &dyn Engine, number: u64) -> Result<Chunk<ChangeRow>> {
    let key = Key::Changes(number);
    decode(&read_record(engine, key)?, &format!("{key:?}"))?.checked(key)
}

fn decode(record: &Record, what: &str) -> Result<Chunk<ChangeRow>> {
    if record.level < CHANGE_PATTERNS {
        return record.unpack(what);
    }
    let Patterned { first, patterns, rows } = record.decode(what)?;
    let mut last = Last::default();
    let rows = rows.into_iter().map(|(position, distance)| {
        let Pattern { step, kind, action, event, source, former_sku, former_codes } =
            patterns.get(position)?;
        last.index = last.index.wrapping_add(*step);
        let id = &mut last.ids[*kind as usize];
        *id = id.wrapping_add_signed(distance);
        let change =
            Change { index: last.index, kind: *kind, id: *id, action: *action, event: *event };
        let (former_sku, former_codes) = (former_sku.clone(), former_codes.clone());
        Some(ChangeRow { change, source: source.clone(), former_sku, former_codes })
    });
    let rows = rows.collect::<Option<_>>();
    Ok(Chunk { first, rows: rows.ok_or_else(|| Error::corrupt(what, "a pattern is missing"))? })
}

#[cfg(test)]
mod tests {
    use proptest::{prelude::*, sample::select, test_runner::RngSeed};

    use super::*;
    use crate::packed::CHUNK_ROWS;

    fn row(index: u64, kind: ChangeKind, id: u64, event: Event) -> ChangeRow {
        let change = Change { index, kind, id, action: event.action(kind), event: Some(event) };
        ChangeRow { change, source: None, former_sku: None, former_codes: None }
    }

    fn by(actor: &str, row: ChangeRow) -> ChangeRow {
        let source = Source { actor: Some(actor.into()), ..Source::default() };
        ChangeRow { source: Some(Arc::new(source)), ..row }
    }

    fn encoded(rows: &[ChangeRow], readers: Level) -> Record {
        let chunk = Chunk { first: CHUNK_ROWS, rows: rows.iter().collect() };
        encode(&chunk, readers, &mut Packer::for_readers(readers).unwrap()).unwrap()
    }

    fn reservation() -> Vec<ChangeRow> {
        vec![
            by("web", row(7, ChangeKind::Item, 5, Event::Reserved)),
            row(7, ChangeKind::Item, 3, Event::Reserved),
            row(7, ChangeKind::Item, 4, Event::Reserved),
            row(7, ChangeKind::Reservation, 1, Event::Reserved),
        ]
    }

    fn any_row() -> impl Strategy<Value = ChangeRow> {
        let number = || prop_oneof![0..3_u64, any::<u64>(), Just(u64::MAX)];
        let event = proptest::option::of(select(&[Event::Created, Event::Sold][..]));
        let text = || proptest::option::of(select(&["a", "b"][..]));
        let fields = (number(), select(&ChangeKind::ALL[..]), number(), event, text(), text());
        fields.prop_map(|(index, kind, id, event, actor, sku)| {
            let mut row = row(index, kind, id, event.unwrap_or(Event::Deleted));
            (row.change.event, row.former_sku) = (event, sku.map(|sku| Arc::new(sku.into())));
            actor.into_iter().fold(row, |row, actor| by(actor, row))
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: RngSeed::Fixed(15),
            failure_persistence: None,
            ..ProptestConfig::with_cases(64)
        })]

        #[test]
        fn any_rows_are_read_back_at_each_level(rows in prop::collection::vec(any_row(), 0..40)) {
            for readers in [Level::FIRST, Level::new(14), CHANGE_PATTERNS] {
                let chunk = decode(&encoded(&rows, readers), "").unwrap();
                prop_assert_eq!((chunk.first, &chunk.rows), (CHUNK_ROWS, &rows));
            }
        }
    }

    #[test]
    fn earlier_readers_get_whole_rows() {
        let rows = &reservation()[1..];
        let whole: Chunk<Change> = encoded(rows, Level::new(14)).unpack("").unwrap();
        assert!(whole.rows.iter().eq(rows.iter().map(|row| &row.change)));
    }

    #[test]
    fn patterns_have_golden_bytes() {
        let Record { level, bytes } = encoded(&reservation(), CHANGE_PATTERNS);
        let golden: [&[u8]; 5] = [
            b"\xfb\x00\x04\x03",
            b"\x07\x00\x01\x01\x05\x01\x01\x03web\x00\x00\x00\x00",
            b"\x00\x00\x01\x01\x05\x00\x00",
            b"\x00\x02\x00\x01\x05\x00\x00",
            b"\x04\x00\x0a\x01\x03\x01\x02\x02\x02",
        ];
        assert_eq!((level, bytes), (CHANGE_PATTERNS, golden.concat()));
    }

    #[test]
    fn codes_of_deleted_item_have_golden_bytes() {
        let former_codes = Some(Arc::new(vec!["c".into()]));
        let rows = [ChangeRow { former_codes, ..row(7, ChangeKind::Item, 5, Event::Deleted) }];
        let record = encoded(&rows, Level::new(17));
        assert_eq!(decode(&record, "").unwrap().rows, rows);
        let golden = b"\xfb\x00\x04\x01\x07\x00\x02\x01\x02\x00\x00\x01\x01\x01c\x01\x00\x0a";
        assert_eq!((record.level, &record.bytes[..]), (Level::new(17), &golden[..]));
    }

    #[test]
    fn missing_pattern_is_damage() {
        let mut record = encoded(&reservation(), CHANGE_PATTERNS);
        let last_position = record.bytes.len() - 2;
        record.bytes[last_position] = 3;
        let error = decode(&record, "the chunk").unwrap_err().to_string();
        assert!(error.contains("a pattern is missing"), "{error}");
    }
}
