//! Reads the orders of a batch from JSON or CSV.

use std::collections::{HashMap, hash_map::Entry};

use pygmy_rest::parse_json_in_file;
use pygmy_table::{Content, Options, amount, parse_switch};

use crate::{
    api::NewBatchOrderBody,
    cli::args::{ItemName, parse_happened_at},
};

/// Maximum size of a file.
pub(super) const FILE_BYTES_MAX: u64 = 64 << 20;

const COLUMNS: [&str; 12] = [
    "item",
    "sku",
    "quantity",
    "unit_price",
    "customer",
    "reference",
    "channel",
    "location",
    "happened_at",
    "already_sold",
    "handed_over",
    "unique_reference",
];

const SEPARATORS: &[u8] = b",;\t";

/// The file from its first value on.
fn content(file: &[u8]) -> &[u8] {
    let text = file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file);
    let is_empty = |byte: &&u8| byte.is_ascii_whitespace() || SEPARATORS.contains(byte);
    &text[text.iter().take_while(is_empty).count()..]
}

/// Whether the file is a table with amounts, which need the decimals of the store.
pub(super) fn has_amounts(file: &[u8]) -> bool {
    let header = content(file).split(|byte| b"\r\n{[".contains(byte)).next().unwrap_or_default();
    column_name(&String::from_utf8_lossy(header)).contains("unit_price")
}

fn column_name(text: &str) -> String {
    text.to_lowercase().replace(' ', "_")
}

/// `flags` has channel, location and switches for the orders that do not have their own.
pub(super) fn parse(
    file: &[u8],
    decimals: u8,
    flags: &NewBatchOrderBody,
) -> Result<Vec<NewBatchOrderBody>, String> {
    let orders = match content(file).first() {
        Some(byte) if byte.is_ascii_alphabetic() || *byte == b'"' => {
            parse_table(file, decimals, flags)?
        }
        Some(_) => parse_json(file, flags)?,
        None => Vec::new(),
    };
    if orders.is_empty() {
        return Err("the file has no orders; write one per line, for example \
                    {\"lines\":[{\"item\":5,\"quantity\":1}]}"
            .into());
    }
    Ok(orders)
}

/// Parses an array of orders, or one order per line.
fn parse_json(file: &[u8], flags: &NewBatchOrderBody) -> Result<Vec<NewBatchOrderBody>, String> {
    // The store checks the lengths of orders.
    let options = Options::new(true, FILE_BYTES_MAX, usize::MAX - 1);
    let mut reader = pygmy_table::open(file, options).map_err(|refusal| refusal.detail)?;
    let mut orders = Vec::new();
    while let Some(row) = reader.next().map_err(|refusal| refusal.detail)? {
        let Ok(Content::Json(order)) = row.content else {
            return Err(
                "the file is neither JSON nor CSV with a header; save it as CSV UTF-8".into()
            );
        };
        let mut order: NewBatchOrderBody =
            parse_json_in_file(&order, row.line).map_err(|error| {
                let place = if error.pointer.is_empty() { "" } else { ": " };
                format!("line {}: {}{place}{}", row.line, error.pointer, error.detail)
            })?;
        order.already_sold |= flags.already_sold;
        order.handed_over |= flags.handed_over;
        order.unique_reference = order.unique_reference.or(flags.unique_reference);
        order.channel = order.channel.or_else(|| flags.channel.clone());
        order.location = order.location.or_else(|| flags.location.clone());
        orders.push(order);
    }
    Ok(orders)
}

/// The rows that have a value, each with its line. Spreadsheets also save rows that were cleared.
fn rows(file: &[u8]) -> impl Iterator<Item = Result<(u64, csv::StringRecord), String>> {
    let separator = file.iter().copied().find(|byte| SEPARATORS.contains(byte)).unwrap_or(b',');
    let mut options = csv::ReaderBuilder::new();
    options.delimiter(separator).trim(csv::Trim::All).has_headers(false).flexible(true);
    // A record begins before the line breaks that precede it.
    let line = |position: Option<&csv::Position>| {
        position.map_or(0, |at| {
            let rest = file.iter().skip(usize::try_from(at.byte()).unwrap_or(usize::MAX));
            let breaks = rest.take_while(|byte| b"\r\n".contains(byte));
            at.line() + breaks.filter(|byte| **byte == b'\n').count() as u64
        })
    };
    options.from_reader(file).into_records().filter_map(move |row| match row {
        Ok(row) if row.iter().all(str::is_empty) => None,
        Ok(row) => Some(Ok((line(row.position()), row))),
        Err(error) => {
            let line = line(error.position());
            Some(Err(format!("line {line} is not UTF-8; save the file as CSV UTF-8")))
        }
    })
}

/// Parses a table with a row for each line. Rows with the same reference are one order.
fn parse_table(
    file: &[u8],
    decimals: u8,
    flags: &NewBatchOrderBody,
) -> Result<Vec<NewBatchOrderBody>, String> {
    let mut rows = rows(file);
    let (_, header) = rows.next().transpose()?.unwrap_or_default();
    let header: Vec<_> = header.iter().map(column_name).collect();
    for (place, name) in header.iter().enumerate().filter(|(_, name)| !name.is_empty()) {
        if !COLUMNS.contains(&name.as_str()) || header[..place].contains(name) {
            let known = COLUMNS.join(", ");
            return Err(format!("the column {name:?} is unknown or repeated; use {known}"));
        }
    }
    let mut orders: Vec<NewBatchOrderBody> = Vec::new();
    let mut by_reference = HashMap::new();
    for row in rows {
        let (line, row) = row?;
        let cell = |name: &str| {
            let place = header.iter().position(|column| column == name)?;
            row.get(place).filter(|text| !text.is_empty())
        };
        if row.len() != header.len() {
            let (found, expected) = (row.len(), header.len());
            return Err(format!("line {line}: it has {found} cells, and the header {expected}"));
        }
        if header.iter().zip(&row).any(|(name, text)| name.is_empty() && !text.is_empty()) {
            return Err(format!("line {line}: a value is in a column without a name"));
        }
        let order =
            order_of_row(cell, decimals, flags).map_err(|what| format!("line {line}: {what}"))?;
        let first = order.reference.clone().and_then(|text| match by_reference.entry(text) {
            Entry::Occupied(known) => Some(*known.get()),
            Entry::Vacant(new) => {
                new.insert(orders.len());
                None
            }
        });
        let Some(first) = first.map(|place| &mut orders[place]) else {
            orders.push(order);
            continue;
        };
        if let Some(column) = differences(first, &order).find(|column| cell(column).is_some()) {
            return Err(format!(
                "line {line}: the first row with this reference has another {column}; give each \
                 order its own reference"
            ));
        }
        first.lines.extend(order.lines);
    }
    Ok(orders)
}

/// The columns of a whole order in which two rows differ.
fn differences(
    one: &NewBatchOrderBody,
    other: &NewBatchOrderBody,
) -> impl Iterator<Item = &'static str> + use<> {
    let columns = [
        ("customer", one.customer != other.customer),
        ("channel", one.channel != other.channel),
        ("location", one.location != other.location),
        ("happened_at", one.happened_at != other.happened_at),
        ("already_sold", one.already_sold != other.already_sold),
        ("handed_over", one.handed_over != other.handed_over),
        ("unique_reference", one.unique_reference != other.unique_reference),
    ];
    columns.into_iter().filter_map(|(name, differs)| differs.then_some(name))
}

/// An order with one line. `cell` returns the text in a column, unless it is empty.
fn order_of_row<'a>(
    cell: impl Fn(&str) -> Option<&'a str>,
    decimals: u8,
    flags: &NewBatchOrderBody,
) -> Result<NewBatchOrderBody, String> {
    let item = match (cell("item"), cell("sku")) {
        (Some(item), None) => item.parse()?,
        (None, Some(sku)) => ItemName::Sku(sku.to_owned()),
        _ => return Err("name the item in one of the columns item and sku".into()),
    };
    let quantity = cell("quantity").unwrap_or("1");
    if quantity.starts_with('-') {
        return Err(
            "the quantity is negative; remove the row, and book it with pygmy return".into()
        );
    }
    let quantity =
        quantity.parse().map_err(|_| format!("the quantity {quantity:?} is not a whole number"))?;
    let mut order = NewBatchOrderBody::default();
    // With three decimals, `1,250` could have two values.
    let commas = usize::from(decimals < 3);
    let price =
        cell("unit_price").map(|text| amount::parse(&text.replacen(',', ".", commas), decimals));
    let mut line = item.into_line(quantity);
    line.unit_price_cents = price.transpose().map_err(|remedy| format!("unit_price: {remedy}"))?;
    order.lines.push(line);
    order.customer = cell("customer").map(str::to_owned);
    order.reference = cell("reference").map(str::to_owned);
    order.channel = cell("channel").or(flags.channel.as_deref()).map(str::to_owned);
    order.location = cell("location").or(flags.location.as_deref()).map(str::to_owned);
    let time = cell("happened_at").map(parse_happened_at).transpose();
    order.happened_at = time.map_err(|remedy| format!("happened_at: {remedy}"))?;
    let switch =
        |name| parse_switch(cell(name).unwrap_or_default()).map_err(|why| format!("{name}: {why}"));
    order.already_sold = switch("already_sold")?.unwrap_or(flags.already_sold);
    order.handed_over = switch("handed_over")?.unwrap_or(flags.handed_over);
    order.unique_reference = switch("unique_reference")?.or(flags.unique_reference);
    Ok(order)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn parse(file: &[u8], decimals: u8) -> Result<Vec<NewBatchOrderBody>, String> {
        super::parse(file, decimals, &NewBatchOrderBody::default())
    }

    #[test]
    fn cell_has_precedence_over_flag() {
        let mut flags = NewBatchOrderBody::default();
        flags.handed_over = true;
        let orders = super::parse(b"item,handed over\n5,no\n6,", 2, &flags).expect("a table");
        assert_eq!([orders[0].handed_over, orders[1].handed_over], [false, true]);
    }

    #[test]
    fn other_encoding_gets_a_remedy() {
        let error = parse(b"item,customer\r\n5,M\xfcller\r\n", 2).expect_err("Windows-1252");
        assert_eq!(error, "line 2 is not UTF-8; save the file as CSV UTF-8");
    }

    #[test]
    fn orders_are_parsed_from_lines_or_array() {
        let line = r#"{"lines":[{"item":5,"quantity":1}],"idempotency_key":"k"}"#;
        let lines = parse(format!("{line}\n\n{line}\n").as_bytes(), 2).expect("two lines");
        for text in [format!(" [{line},\n{line}]"), format!("\u{feff}{line}\r\n{line}")] {
            assert_eq!(parse(text.as_bytes(), 2).expect("two orders"), lines, "{text}");
        }
        assert_eq!((lines.len(), lines[0].idempotency_key.as_deref()), (2, Some("k")));
        for (text, place) in [
            (format!("{line}\n{{}}"), "line 2"),
            (format!("{line} {line}"), "line 1"),
            (r#"{"lines":[],"color":"red"}"#.to_owned(), "color"),
            ("[[[5,1]]]".to_owned(), "an object"),
            ("item,price\n5,1".to_owned(), "\"price\" is unknown"),
            ("item,item\n5,6".to_owned(), "repeated"),
            ("item,sku\n5,\n5,RR-1".to_owned(), "line 3: name the item"),
            ("item,quantity\n5,1.5".to_owned(), "line 2: the quantity"),
            ("item,customer,reference\n5,ada,a\n6,lin,a".to_owned(), "line 3: the first row"),
            ("item,channel,reference\n5,town,a\n6,web,a".to_owned(), "another channel"),
            ("item,location,reference\n5,town,a\n6,van,a".to_owned(), "another location"),
            ("item,happened_at\n5,2026-12-18".to_owned(), "line 2: happened_at"),
            ("item,already_sold\n5,maybe".to_owned(), "line 2: already_sold"),
            ("item,quantity\r\n5,1\r\n\r\n5,-1\r\n".to_owned(), "line 4: the quantity is negative"),
            ("item,quantity\r\n5\r\n".to_owned(), "line 2: it has 1 cells"),
            (" \n".to_owned(), "no orders"),
            ("[]".to_owned(), "no orders"),
        ] {
            let error = parse(text.as_bytes(), 2).expect_err(&text);
            assert!(error.contains(place), "{text}: {error}");
        }
    }

    #[test]
    fn unit_price_has_decimals_of_store() {
        for (text, decimals, expected) in [
            ("9.5", 2, Ok(Some(950))),
            ("9,50", 2, Ok(Some(950))),
            ("950", 0, Ok(Some(950))),
            ("", 2, Ok(None)),
            ("1,250", 2, Err(())),
            ("1,250", 3, Err(())),
        ] {
            let table = format!("item;Unit_Price\n5;{text}").into_bytes();
            let price = parse(&table, decimals).map(|orders| orders[0].lines[0].unit_price_cents);
            assert_eq!((has_amounts(&table), price.map_err(drop)), (true, expected), "{text}");
        }
    }

    #[test]
    fn empty_rows_and_columns_are_skipped() {
        let plain = parse(b"item,unit_price\n5,2", 2).expect("a table");
        let saved = b",,,\n,Item,Unit Price,\n,5,2,\n,,,\n";
        assert_eq!((has_amounts(saved), parse(saved, 2)), (true, Ok(plain)));
        assert!(parse(b"item,unit_price,\n5,2,50", 2).is_err());
    }

    #[test]
    fn rows_with_one_reference_are_one_order() {
        let table = "\u{feff}Item;sku;quantity;customer;reference\r\n\
                     5;;2;ada;web-1\r\nsku:RR-1;;;;\r\n;0042;3;;web-1\r\n6;;;;\r\n";
        let orders = parse(table.as_bytes(), 2).expect("a table");
        let lines = [json!({"item": 5, "quantity": 2}), json!({"sku": "0042", "quantity": 3})];
        let expected = json!([
            {"lines": lines, "customer": "ada", "reference": "web-1"},
            {"lines": [{"sku": "RR-1", "quantity": 1}]},
            {"lines": [{"item": 6, "quantity": 1}]},
        ]);
        assert_eq!(json!(orders), expected);
    }
}
