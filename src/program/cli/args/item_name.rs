//! The one syntax that names items and lines: `5` or `sku:RR-1`, and in a line a quantity after a
//! colon.

use std::{fmt, str::FromStr};

use crate::api::{LINE_UNITS_MAX, LineUnits, NewOrderLineBody, QUANTITY_MAX};

/// Marks a SKU, which can consist of digits like a number.
const SKU_PREFIX: &str = "sku:";

pub(super) const ITEM_HELP: &str = "Number or SKU of the item: 5 or sku:RR-1";
pub(super) const LINES_HELP: &str =
    "Numbers or SKUs of items, with a quantity other than 1 after a colon: 5:2 sku:RR-1:3";

/// An item in an argument.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::cli) enum ItemName {
    Number(u64),
    Sku(String),
}

impl FromStr for ItemName {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.strip_prefix(SKU_PREFIX) {
            Some(sku) if !sku.is_empty() => Ok(Self::Sku(sku.to_owned())),
            _ => text.parse().map(Self::Number).map_err(|_| {
                format!("write an item number like 5, or a SKU like {SKU_PREFIX}RR-1")
            }),
        }
    }
}

impl fmt::Display for ItemName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => write!(formatter, "{number}"),
            Self::Sku(sku) => write!(formatter, "with the SKU {sku:?}"),
        }
    }
}

impl ItemName {
    /// A line of a new order or reservation.
    pub(in crate::cli) fn into_line(self, quantity: u64) -> NewOrderLineBody {
        match self {
            Self::Number(item) => NewOrderLineBody::of_item(item, quantity),
            Self::Sku(sku) => NewOrderLineBody::of_sku(sku, quantity),
        }
    }
}

/// Splits `NAME` or `NAME:2`. The colon of [`SKU_PREFIX`] never begins a quantity.
fn split_quantity(text: &str, units_max: u64) -> Result<(&str, u64), String> {
    let counted = text.rsplit_once(':').filter(|(name, units)| {
        text[..=name.len()] != *SKU_PREFIX && units.bytes().all(|byte| byte.is_ascii_digit())
    });
    let (name, units) = counted.unwrap_or((text, "1"));
    match units.parse() {
        Ok(units) if (1..=units_max).contains(&units) => Ok((name, units)),
        _ => Err(format!("write it like 5 or 5:2, with 1 to {units_max} units")),
    }
}

/// Parses a line of a new order or reservation.
pub(super) fn parse_line(text: &str) -> Result<NewOrderLineBody, String> {
    let (name, quantity) = split_quantity(text, QUANTITY_MAX)?;
    Ok(name.parse::<ItemName>()?.into_line(quantity))
}

/// Parses units of a line of an existing order.
pub(super) fn parse_units(text: &str) -> Result<LineUnits, String> {
    let (name, units) = split_quantity(text, LINE_UNITS_MAX)?;
    Ok(match name.parse()? {
        ItemName::Number(item) => LineUnits::of_item(item, units),
        ItemName::Sku(sku) => LineUnits::of_sku(sku, units),
    })
}

/// Like [`parse_units`], for a text that is a SKU.
pub(super) fn parse_sku_units(text: &str) -> Result<LineUnits, String> {
    parse_units(&format!("{SKU_PREFIX}{text}"))
}

/// Like [`parse_units`], for the position of a line.
pub(super) fn parse_position_units(text: &str) -> Result<LineUnits, String> {
    let (position, units) = split_quantity(text, LINE_UNITS_MAX)?;
    let position =
        position.parse().map_err(|_| "write it like 0 or 0:2, with a position from 0")?;
    Ok(LineUnits::of_line(position, units))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_has_number_or_sku_and_quantity() {
        for (text, line) in [
            ("5", NewOrderLineBody::of_item(5, 1)),
            ("5:2", NewOrderLineBody::of_item(5, 2)),
            ("sku:RR-1", NewOrderLineBody::of_sku("RR-1", 1)),
            ("sku:0042", NewOrderLineBody::of_sku("0042", 1)),
            ("sku:0042:2", NewOrderLineBody::of_sku("0042", 2)),
            ("sku:a:b", NewOrderLineBody::of_sku("a:b", 1)),
            ("sku:a:2:1", NewOrderLineBody::of_sku("a:2", 1)),
        ] {
            assert_eq!(parse_line(text), Ok(line), "{text}");
        }
    }

    #[test]
    fn unclear_line_is_refused() {
        for text in ["", ":2", "5:", "5:0", "5:x", "5:-1", "5:1000001", "5:2:3", "sku:", "RR-1"] {
            assert!(parse_line(text).is_err(), "{text}");
        }
    }
}
