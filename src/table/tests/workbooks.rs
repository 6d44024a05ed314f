//! Catalogs that are workbooks.

use super::*;
use crate::xlsx::tests::workbook;

#[test]
fn workbook_is_read_with_its_types() {
    let cell = |place: &str, value: &str| match value.parse::<f64>() {
        Ok(_) => format!("<c r=\"{place}\"><v>{value}</v></c>"),
        Err(_) => format!("<c r=\"{place}\" t=\"str\"><v>{value}</v></c>"),
    };
    let mut rows = String::new();
    for (number, values) in [
        (2, ["Artikelnummer", "Name", "Kategorie", "Preis", "Bestand"]),
        (3, ["A-1", "1984", "Books", "1.5", "1000"]),
        (5, ["A-2", "Tea", "Drinks", "12,50", ""]),
        (6, ["A-3", "Mug", "Kitchen", "1.234", "1"]),
    ] {
        let cells = "ABCDE".chars().zip(values).filter(|(_, value)| !value.is_empty());
        let cells: String =
            cells.map(|(column, value)| cell(&format!("{column}{number}"), value)).collect();
        rows += &format!("<row r=\"{number}\">{cells}</row>");
    }
    let notice = format!("<row r=\"1\">{}</row>", cell("A1", "Only for us"));
    let file = workbook(&[("Notes", notice.as_str()), ("Items", rows.as_str())], ">");
    let (found, notes) = read(&file, options()).unwrap();
    assert_eq!(
        shown(&found),
        [
            "3 -|1984|Books|150|1000|A-1",
            "5 -|Tea|Drinks|1250|-|A-2",
            "6 Preis: \"1.234\" has more than 2 decimal places; round it, in a spreadsheet with \
             the function ROUND",
        ]
    );
    assert_eq!(
        notes,
        [
            "Only the sheet Items was read. These were left out: Notes.",
            "Rows without a stock: 1, on line 5. A new item then has 0 units, and cannot be sold \
             yet.",
        ]
    );
}

#[test]
fn rounded_sku_of_workbook_is_refused() {
    let text = |text: &str| format!("<c t=\"str\"><v>{text}</v></c>");
    let row = |sku: &str| format!("<row><c><v>{sku}</v></c><c><v>1</v></c></row>");
    let header = format!("<row>{}{}</row>", text("SKU"), text("Stock"));
    let rows = header + &row("4006381333931") + &row("1234567890123456");
    expect_rows(
        &workbook(&[("Items", &rows)], ">"),
        &["2 -|-|-|-|1|4006381333931", "3 SKU: 1234567890123460 is a number that the workbook..."],
    );
}

#[test]
fn sheet_with_most_columns_is_read() {
    let row = |number: u32, values: &[&str]| {
        let cells = values.iter().zip('A'..);
        let cells = cells.map(|(value, column)| {
            format!("<c r=\"{column}{number}\" t=\"str\"><v>{value}</v></c>")
        });
        format!("<row r=\"{number}\">{}</row>", cells.collect::<String>())
    };
    let categories = row(1, &["ID", "Name"]) + &row(2, &["1", "Drinks"]);
    let items =
        row(1, &["ID", "Name", "Category", "Price"]) + &row(2, &["1", "Tea", "Drinks", "9"]);
    let file = workbook(&[("Categories", categories.as_str()), ("Items", items.as_str())], ">");
    let (rows, notes) = read(&file, options()).unwrap();
    assert_eq!(shown(&rows), ["2 1|Tea|Drinks|900|-|-"]);
    assert_eq!(notes, ["Only the sheet Items was read. These were left out: Categories."]);
}
