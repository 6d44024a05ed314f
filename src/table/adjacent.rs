//! Rows whose meaning depends on the next one. They are held back until it has arrived.

use crate::{Content, Row};

/// What a row has to do with its neighbours.
#[derive(Debug)]
pub(crate) enum Link {
    /// It has the stock of a variation at one location.
    Part {
        variation: String,
        /// The units by which locations are below 0.
        deficit: u64,
    },
    /// It is the product with this handle, and is no item if a variation follows.
    Product(String),
    /// It is a variation of the product with this handle.
    Variation(String),
}

/// The row that waits for the next one.
#[derive(Debug, Default)]
pub(crate) struct Adjacent(Option<(Row, Option<Link>)>);

impl Adjacent {
    /// Takes a row, and returns a complete one.
    pub(crate) fn push(&mut self, row: Row, link: Option<Link>) -> Option<Row> {
        match (&mut self.0, &link) {
            (None, None) => return Some(row),
            (Some((_, Some(Link::Product(one)))), Some(Link::Variation(other))) if one == other => {
                self.0 = None;
            }
            (
                Some((held, Some(Link::Part { variation: one, deficit: sum }))),
                Some(Link::Part { variation: other, deficit }),
            ) if one == other => match (&mut held.content, &row.content) {
                // A fault in one of the rows refuses all.
                (Err(_), _) => return None,
                (Ok(_), Err(_)) => {
                    *held = row;
                    return None;
                }
                (Ok(Content::Item(item)), Ok(Content::Item(more))) if item.sku == more.sku => {
                    item.stock =
                        item.stock.into_iter().chain(more.stock).reduce(u64::saturating_add);
                    *sum = sum.saturating_add(*deficit);
                    return None;
                }
                (Ok(_), Ok(_)) => {}
            },
            _ => {}
        }
        let complete = self.finish();
        self.0 = Some((row, link));
        complete
    }

    /// The row that is held back, with the stock of all locations.
    pub(crate) fn finish(&mut self) -> Option<Row> {
        let (mut row, link) = self.0.take()?;
        if let (Ok(Content::Item(item)), Some(Link::Part { deficit, .. })) =
            (&mut row.content, link)
        {
            item.stock = item.stock.map(|stock| stock.saturating_sub(deficit));
        }
        Some(row)
    }
}
