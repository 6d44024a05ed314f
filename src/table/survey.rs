//! What the numbers of a table show about each other.

use crate::{
    Refusal,
    amount::{self, DecimalMark},
    cells::{Cell, Kind},
    columns::Columns,
    fields::Form,
    number::{self, DecimalMarks},
    short,
};

/// The marks of the numbers so far.
#[derive(Debug)]
pub(super) struct Survey {
    marks: DecimalMarks,
    pub(super) currency_decimals: u8,
}

impl Survey {
    pub(super) fn new(currency_decimals: u8) -> Self {
        Self { marks: DecimalMarks::default(), currency_decimals }
    }

    /// Notes the numbers of a row. Errors: prices in cents are amounts.
    pub(super) fn note(
        &mut self,
        line: u64,
        cells: &[Cell<'_>],
        columns: &Columns,
    ) -> Result<(), Refusal> {
        for (cell, column) in cells.iter().zip(columns.all.iter()) {
            let Some(field) = column.field else { continue };
            let is_plain = cell.text.bytes().all(|byte| byte.is_ascii_digit());
            match field.column().form {
                _ if is_plain || matches!(cell.kind, Kind::Other(_)) => {}
                Form::Cents => check_cents(line, &column.name, &cell.text, self.currency_decimals)?,
                form @ (Form::Count | Form::Amount) if cell.kind == Kind::Text => {
                    let places = if form == Form::Count { 0 } else { self.currency_decimals };
                    self.marks.note(&cell.text, places);
                }
                Form::Count | Form::Amount | Form::Text | Form::Switch => {}
            }
        }
        Ok(())
    }

    /// The mark before decimals, if the numbers agree.
    pub(super) fn decimal(&self) -> Option<DecimalMark> {
        self.marks.decided()
    }
}

/// Refuses an amount in a column that is in cents. The other prices of the file would be a
/// hundredth of what is meant.
fn check_cents(line: u64, name: &str, text: &str, decimals: u8) -> Result<(), Refusal> {
    match number::is_amount(text) {
        true => Err(Refusal::malformed(format!(
            "On line {line}, {name} is {text:?}, but the column is in cents: 1999 means {}. If \
             its prices are amounts, name the column price, or add map='{name}=price'. \
             Otherwise write them as whole numbers.",
            amount::format(1999, decimals),
            name = short(name),
        ))),
        false => Ok(()),
    }
}
