//! The lines that a report has below its rows, such as `Total` or `2,record(s) downloaded`.

use crate::{cells::Cell, folded, names::is_in, short};

/// What such a line says, as [`folded`] returns it.
const LABELS: &str = "total totals subtotal grandtotal totalunits totalitems totalquantity \
                      totalqty sum summe gesamt gesamtsumme zwischensumme totaal totale \
                      totalgeneral recordsdownloaded* endofreport";

/// Whether the only words of a row are the label of a sum. An item with the SKU `TOTAL` has a
/// title, too.
pub(crate) fn is_closing(cells: &[Cell<'_>]) -> bool {
    let has_words = |cell: &&Cell<'_>| cell.text.contains(char::is_alphabetic);
    let mut words = cells.iter().filter(has_words).map(|cell| short(&cell.text));
    let Some(label) = words.next() else { return false };
    // eBay names the period of its report in a further cell.
    words.all(|more| more.starts_with("from ") || crate::number::is_amount(&more))
        && is_in(LABELS, folded(&label).trim_start_matches(char::is_numeric))
}

/// The note about closing lines that were left out.
pub(crate) fn note(first_line: u64) -> String {
    format!("Closing lines such as totals were left out, the first on line {first_line}.")
}
