//! Checks the rows of a file.

use pygmy_client::api::{FieldError, ItemFileRow, RowProblem};
use pygmy_table::{Content, Fault, ItemValues, Reader, Row};

use crate::{
    extract::parse_json_in_file,
    item_fields::{check_optional, validate_item},
};

/// The checked values of a row, or its problem.
pub fn parse(row: Row, file: &Reader) -> Result<ItemValues, RowProblem> {
    let line = row.line;
    let values = row.content.and_then(|content| match content {
        Content::Item(values) => Ok(values),
        Content::Json(json) => json_values(&json, line),
    });
    values
        .and_then(|values| check(&values, file).map(|()| values))
        .map_err(|Fault { column, detail }| RowProblem { line, pointer: column, detail })
}

/// Refuses a row if another one has another stock for its item, or an invalid one. Either may be
/// only a part of the units, and would make orders wait.
pub(super) fn check_stock(line: u64, values: &ItemValues, file: &Reader) -> Result<(), RowProblem> {
    let Some([one, other]) = file.contradiction(values) else { return Ok(()) };
    let detail = format!(
        "lines {one} and {other} may each have a part of the stock of this item, so it stays as it \
         is; keep one row with the sum, or let pygmy count FILE add them up"
    );
    Err(RowProblem { line, pointer: file.column_name("/stock").to_owned(), detail })
}

/// The values of a JSON object on this line. The column of a fault is a JSON pointer.
fn json_values(json: &[u8], line: u64) -> Result<ItemValues, Fault> {
    parse_json_in_file::<ItemFileRow>(json, line)
        .map(ItemValues::from)
        .map_err(|FieldError { pointer, detail }| Fault { column: pointer, detail })
}

/// Checks the values. A number or a SKU is required. Without a column for the title, the topic or
/// the price, the row changes an existing item, which keeps its own.
fn check(values: &ItemValues, file: &Reader) -> Result<(), Fault> {
    let ItemValues { id, sku, title, topic, price_cents, stock, optional, .. } = values;
    let mut validator =
        validate_item(title.as_deref(), topic.as_deref(), *price_cents, *stock, sku.as_deref());
    check_optional(optional, &mut validator);
    let has_key = id.is_some() || sku.is_some();
    validator.check(has_key, "/id", "is missing, and the row has no SKU; give it one of them");
    if let Some(first) = validator.first_error() {
        let column = file.column_name(&first.pointer).to_owned();
        return Err(Fault { column, detail: first.detail });
    }
    Ok(())
}
