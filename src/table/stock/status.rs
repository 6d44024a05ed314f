//! Rows of a delivery or a transfer that have a quantity, and say that their goods do not come.

use std::collections::BTreeSet;

use super::{
    Purpose,
    header::{Columns, Field},
};
use crate::{
    cells::Cell,
    chooser::{Question, leave_out},
    fields::parse_switch,
    folded,
    names::is_in,
    quantities::Units,
    short,
};

/// A row with such a cell has no goods.
const CANCELLED: &str = "cancelled canceled void voided rejected storniert storno annule annulee \
                         cancelado anulado annullato geannuleerd discontinued";
/// Its goods may come later. An order expects them, and a column of delivered units lacks them.
const DELAYED: &str = "backorder backordered onbackorder notshipped notdelivered outofstock \
                       unavailable bo soldout tofollow ruckstand nichtlieferbar nichtgeliefert \
                       rupture";
/// After such a word, a status says the opposite.
const NEGATIONS: &str = "no not non nicht kein";
/// The most words of a status, as in `out of stock`.
const STATUS_WORDS_MAX: usize = 3;
/// The other statuses that a note names.
const KEPT_MAX: usize = 8;
/// Parts of the names of the columns that are searched.
const STATUS_PARTS: &str = "stat estado note remark comment bemerkung hinweis";
/// A longer cell is no status.
const STATUS_BYTES_MAX: usize = 60;

/// A column that can say so.
struct StatusColumn {
    at: usize,
    /// Whether its name is the status, and its cells say yes or no.
    is_switch: bool,
    /// Whether the client has mapped it to `status`, so that its rows are left out unasked.
    is_confirmed: bool,
    /// The line and the text of its first such cell, and the number of these cells.
    first: Option<(u64, String)>,
    rows: u64,
    /// Its other texts, if it is confirmed.
    kept: BTreeSet<String>,
}

/// Whether some words of a cell are one of these statuses, as in `Cancelled by customer`.
fn says(statuses: &str, text: &str) -> bool {
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    let words = Vec::from_iter(words.map(folded));
    let mut starts = (0..words.len()).filter(|at| *at == 0 || !is_in(NEGATIONS, &words[at - 1]));
    starts.any(|start| {
        let mut ends = start + 1..=words.len().min(start + STATUS_WORDS_MAX);
        ends.any(|end| is_in(statuses, &words[start..end].concat()))
    })
}

/// The statuses in one file.
#[derive(Default)]
pub(super) struct Statuses {
    columns: Vec<StatusColumn>,
    /// Whether the quantity of a delayed row would be booked too early.
    minds_delays: bool,
}

impl Statuses {
    pub(super) fn new(header: &Columns<'_>) -> Self {
        let moves_goods = matches!(header.purpose, Purpose::Delivery | Purpose::Transfer);
        let searched = header.all.select(|it| match it.field {
            Some(field) => field == Field::Status,
            None => moves_goods && !it.is_mapped && (it.has_part(STATUS_PARTS) || it.is(CANCELLED)),
        });
        let columns = searched.iter().map(|column| StatusColumn {
            at: column.at,
            is_switch: column.is(CANCELLED),
            is_confirmed: column.is_mapped,
            first: None,
            rows: 0,
            kept: BTreeSet::new(),
        });
        let quantities = header.with(Field::Quantity);
        let is_delivered = quantities.iter().any(|it| it.units() == Some(Units::Delivered));
        let is_delivery = header.purpose == Purpose::Delivery && !header.options.is_order;
        Self { columns: columns.collect(), minds_delays: is_delivery && !is_delivered }
    }

    /// Takes a row with units above 0. Returns whether its goods do not come.
    pub(super) fn note(&mut self, line: u64, cells: &[Cell<'_>]) -> bool {
        let mut is_without_goods = false;
        for column in &mut self.columns {
            let text = cells.get(column.at).map_or("", |cell| &cell.text);
            if text.len() > STATUS_BYTES_MAX {
                continue;
            }
            if says(CANCELLED, text)
                || self.minds_delays && says(DELAYED, text)
                || column.is_switch && parse_switch(text) == Ok(Some(true))
            {
                column.first.get_or_insert_with(|| (line, text.to_owned()));
                column.rows += 1;
                is_without_goods = true;
            } else if column.is_confirmed && !text.is_empty() && column.kept.len() < KEPT_MAX {
                column.kept.insert(text.to_owned());
            }
        }
        is_without_goods
    }

    pub(super) fn questions(&self, header: &Columns<'_>) -> Vec<Question> {
        let open = self.columns.iter().filter(|column| !column.is_confirmed);
        let ask = |status: &StatusColumn| {
            let ((line, text), column) = (status.first.as_ref()?, &header.all[status.at]);
            let question = Question::new(format!(
                "Rows with a quantity whose {:?} says that the goods do not come: {}, the first on \
                 line {line} ({text}).",
                short(&column.name),
                status.rows
            ));
            let question = question
                .answer("these rows are to be left out", &format!("{}=status", column.name));
            Some(question.answer("their units are to be booked", &leave_out(&[column])))
        };
        open.filter_map(ask).collect()
    }

    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        let left_out = self.columns.iter().filter_map(|StatusColumn { first, rows, .. }| {
            let (line, text) = first.as_ref()?;
            Some(format!(
                "Rows that were left out for their status: {rows}, the first on line {line} \
                 ({text})."
            ))
        });
        let kept = self.columns.iter().filter(|column| !column.kept.is_empty()).map(|column| {
            let texts = Vec::from_iter(column.kept.iter().map(String::as_str));
            format!("Statuses whose rows count: {}.", texts.join("; "))
        });
        left_out.chain(kept)
    }
}
