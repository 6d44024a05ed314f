//! Random tables in every way of writing them.

use rand::{RngExt, SeedableRng, rngs::StdRng, seq::IndexedRandom};

use super::*;

/// How a table is written.
#[derive(Debug)]
struct Dialect {
    separator: char,
    line_break: &'static str,
    is_quoted: bool,
    padding: &'static str,
    comma_decimals: bool,
    groups: &'static str,
    currency: &'static str,
    title_rows: usize,
    encoding: usize,
    is_packed: bool,
}

impl Dialect {
    fn random(random: &mut StdRng) -> Self {
        fn one<T: Copy>(random: &mut StdRng, of: &[T]) -> T {
            *of.choose(random).expect("there are choices")
        }
        let comma_decimals = random.random();
        Self {
            separator: one(random, &[',', ';', '\t', '|']),
            line_break: one(random, &["\n", "\r\n", "\r"]),
            is_quoted: random.random(),
            padding: one(random, &["", " "]),
            comma_decimals,
            groups: one(random, &["", if comma_decimals { "." } else { "," }, "\u{a0}", "'"]),
            currency: one(random, &["", " €", " EUR"]),
            title_rows: one(random, &[0, 0, 2]),
            encoding: random.random_range(0..4),
            is_packed: random.random(),
        }
    }

    /// Only a code page must be named.
    fn given_encoding(&self) -> Option<&'static Encoding> {
        (self.encoding == 3).then_some(encoding_rs::WINDOWS_1252)
    }

    fn amount(&self, cents: u64) -> String {
        let (mut whole, part) = ((cents / 100).to_string(), cents % 100);
        if whole.len() > 3 {
            whole.insert_str(whole.len() - 3, self.groups);
        }
        let mark = if self.comma_decimals { ',' } else { '.' };
        format!("{whole}{mark}{part:02}{}", self.currency)
    }

    fn write(&self, rows: &[[String; 5]]) -> Vec<u8> {
        let mut text = format!("A title{}", self.line_break).repeat(self.title_rows);
        for row in rows {
            for (column, cell) in row.iter().enumerate() {
                if column > 0 {
                    text.push(self.separator);
                }
                text += self.padding;
                let needs_quotes = cell.contains([self.separator, '"']) || cell.trim() != cell;
                match self.is_quoted || needs_quotes {
                    true => text += &format!("\"{}\"", cell.replace('"', "\"\"")),
                    false => text += cell,
                }
                text += self.padding;
            }
            text += self.line_break;
        }
        let bytes = match self.encoding {
            0 => text.into_bytes(),
            1 => format!("\u{feff}{text}").into_bytes(),
            2 => utf_16(&text),
            _ => encoding_rs::WINDOWS_1252.encode(&text).0.into_owned(),
        };
        if self.is_packed { gzip(&bytes) } else { bytes }
    }
}

/// The seed is in the message of a failure.
#[test]
fn table_reads_back_in_every_dialect() {
    let titles = ["Tea", "5\" disk", "Äpfel, rot", "a;b", "Crème brûlée à la carte", "x|y", " z "];
    for seed in 0..500 {
        let mut random = StdRng::seed_from_u64(seed);
        let dialect = Dialect::random(&mut random);
        let header = ["id", "Title", "Topic", "price", "SKU"].map(str::to_owned);
        let (mut rows, mut expected) = (vec![header], Vec::new());
        for id in 1..=random.random_range(1..20_u64) {
            let title = *titles.choose(&mut random).expect("there are titles");
            let cents = random.random_range(0..10_000_000);
            let sku = format!("S-{id}");
            rows.push([
                id.to_string(),
                title.into(),
                "Misc".into(),
                dialect.amount(cents),
                sku.clone(),
            ]);
            expected.push(format!("{id}|{title}|Misc|{cents}|-|{sku}"));
        }
        let file = dialect.write(&rows);
        let size = random.random_range(1..=file.len());
        let options = Options { encoding: dialect.given_encoding(), ..options() };
        let (found, _) = read_chunks(&file, options, size)
            .unwrap_or_else(|refusal| panic!("seed {seed}, {dialect:?}: {refusal:?}"));
        let found: Vec<_> = shown(&found)
            .iter()
            .map(|row| row.split_once(' ').map_or("", |(_, item)| item).to_owned())
            .collect();
        assert_eq!(found, expected, "seed {seed}, {dialect:?}");
    }
}
