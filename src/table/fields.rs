//! The fields of an item in a file: one description of each column, and the conversions between the
//! values of a row and the types of the API.

use std::{borrow::Cow, mem::replace};

use pygmy_client::api::{ItemCodes, ItemFileRow, Metadata, NewItemBody, PreviewRow, PutItemBody};

use crate::{
    amount::DecimalMark,
    cells::{is_invisible, line_breaks},
    number, short,
};

/// The topic of an item that has no category in a catalog of another program.
pub const TOPIC_DEFAULT: &str = "Uncategorized";

/// The values of a row. A column that the table does not have is `None`, as is an empty number.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ItemValues {
    pub id: Option<u64>,
    pub sku: Option<String>,
    pub title: Option<String>,
    pub topic: Option<String>,
    /// Whether the table has no topics, and a new item gets [`TOPIC_DEFAULT`].
    pub has_default_topic: bool,
    pub price_cents: Option<u64>,
    pub stock: Option<u64>,
    /// The parts of the stock by the names of their locations. Empty if all is at `main`.
    pub stock_at: Vec<(String, u64)>,
    pub optional: OptionalFields,
    pub inferred: Inferred,
}

/// The values of a row that the reader has chosen, and the client has not asked for. The store may
/// have the item from another reading of the same file, so they yield to an existing item.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Inferred {
    /// The number is that of a listing, whose item may have only the SKU in common with it.
    pub id: bool,
    /// The SKU is only for an item without one.
    pub sku: bool,
    /// The title is only for a new item.
    pub title: bool,
    /// The title in the file, if options have joined it.
    pub written_title: Option<String>,
    /// The topic in the file, if only a part of it was taken.
    pub written_topic: Option<String>,
}

/// The fields that an item need not have. With `None`, an existing item keeps its value.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OptionalFields {
    pub metadata: Option<Metadata>,
    pub backorder_limit: Option<u64>,
    pub active: Option<bool>,
    pub track_stock: Option<bool>,
    pub customer_limit: Option<u64>,
    pub requires_shipping: Option<bool>,
    pub reorder_point: Option<u64>,
    pub codes: Option<Vec<String>>,
}

/// A type of the API with all [`OptionalFields`]. It has them one by one, as it was released.
pub trait HasOptionalFields {
    /// Sets the fields, and returns their earlier values.
    fn replace_optional(&mut self, new: OptionalFields) -> OptionalFields;

    fn take_optional(&mut self) -> OptionalFields {
        self.replace_optional(OptionalFields::default())
    }
}

macro_rules! has_optional_fields {
    ($($name:ty),*) => {$(
        impl HasOptionalFields for $name {
            fn replace_optional(&mut self, new: OptionalFields) -> OptionalFields {
                OptionalFields {
                    metadata: replace(&mut self.metadata, new.metadata),
                    backorder_limit: replace(&mut self.backorder_limit, new.backorder_limit),
                    active: replace(&mut self.active, new.active),
                    track_stock: replace(&mut self.track_stock, new.track_stock),
                    customer_limit: replace(&mut self.customer_limit, new.customer_limit),
                    requires_shipping: replace(&mut self.requires_shipping, new.requires_shipping),
                    reorder_point: replace(&mut self.reorder_point, new.reorder_point),
                    codes: replace(&mut self.codes, new.codes),
                }
            }
        }
    )*};
}
has_optional_fields!(NewItemBody, PutItemBody, ItemFileRow, PreviewRow);

/// A column of an item, in the order of [`COLUMNS`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Field {
    Id,
    Title,
    Topic,
    /// The price in cents.
    PriceCents,
    Stock,
    Sku,
    /// The price as an amount.
    Price,
    /// The metadata as JSON.
    Metadata,
    BackorderLimit,
    Active,
    TrackStock,
    CustomerLimit,
    RequiresShipping,
    ReorderPoint,
    /// Any number of columns can feed it.
    Codes,
}

/// What the cells of a column contain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Form {
    Text,
    /// A whole number.
    Count,
    /// Money in cents.
    Cents,
    /// Money with decimals.
    Amount,
    /// On or off. Its column is known by its exact name only, because other programs use similar
    /// names with other meanings.
    Switch,
}

/// The content of a cell.
#[derive(Clone, Copy)]
pub(crate) struct Value<'a> {
    pub(crate) text: &'a str,
    /// The mark before decimals, as far as it is known.
    pub(crate) decimal: Option<DecimalMark>,
    /// The decimals of the currency.
    pub(crate) currency_decimals: u8,
    /// Whether it is a number that a workbook shows in another form, or has rounded.
    pub(crate) is_formatted: bool,
}

type Write = fn(&ItemFileRow) -> Cow<'_, str>;

/// All that is known about a column.
pub(crate) struct Column {
    pub(crate) field: Field,
    /// Its name in the interface.
    pub(crate) name: &'static str,
    /// The JSON pointer of the field that it sets.
    pub(crate) pointer: &'static str,
    pub(crate) form: Form,
    /// The error is the rest of a sentence about the cell.
    pub(crate) read: fn(Value<'_>, &mut ItemValues) -> Result<(), String>,
    /// `None` if exports do not have it.
    write: Option<Write>,
}

/// The column of one of the [`OptionalFields`], with the functions that read and write a cell.
macro_rules! optional {
    ($field:ident, $name:ident, $form:ident, $read:ident, $write:ident) => {
        Column {
            field: Field::$field,
            name: stringify!($name),
            pointer: concat!("/", stringify!($name)),
            form: Form::$form,
            read: |value, item| $read(value).map(|value| item.optional.$name = value),
            write: Some(|item| $write(item.$name.as_ref())),
        }
    };
}

/// The columns, in the order of an export.
pub(crate) static COLUMNS: &[Column] = &[
    Column {
        field: Field::Id,
        name: "id",
        pointer: "/id",
        form: Form::Count,
        read: |value, item| count(value).map(|id| item.id = id),
        write: Some(|item| digits(item.id)),
    },
    Column {
        field: Field::Title,
        name: "title",
        pointer: "/title",
        form: Form::Text,
        read: |value, item| one_line(value).map(|title| item.title = Some(title)),
        write: Some(|item| Cow::from(&item.title)),
    },
    Column {
        field: Field::Topic,
        name: "topic",
        pointer: "/topic",
        form: Form::Text,
        read: |value, item| one_line(value).map(|topic| item.topic = Some(topic)),
        write: Some(|item| Cow::from(&item.topic)),
    },
    Column {
        field: Field::PriceCents,
        name: "price_cents",
        pointer: "/price_cents",
        form: Form::Cents,
        read: |value, item| price(value, number::whole).map(|cents| item.price_cents = cents),
        write: Some(|item| digits(Some(item.price_cents))),
    },
    Column {
        field: Field::Stock,
        name: "stock",
        pointer: "/stock",
        form: Form::Count,
        read: |value, item| count(value).map(|stock| item.stock = stock),
        write: Some(|item| digits(item.stock)),
    },
    Column {
        field: Field::Sku,
        name: "sku",
        pointer: "/sku",
        form: Form::Text,
        read: |value, item| sku(value).map(|sku| item.sku = sku),
        write: Some(|item| item.sku.as_deref().unwrap_or_default().into()),
    },
    Column {
        field: Field::Price,
        name: "price",
        pointer: "/price_cents",
        form: Form::Amount,
        read: |value, item| {
            let amount = |text: &str, mark| number::amount(text, mark, value.currency_decimals);
            price(value, amount).map(|cents| item.price_cents = cents)
        },
        write: None,
    },
    optional!(Metadata, metadata, Text, metadata, json),
    optional!(BackorderLimit, backorder_limit, Count, count, digits),
    optional!(Active, active, Switch, switch, word),
    optional!(TrackStock, track_stock, Switch, switch, word),
    optional!(CustomerLimit, customer_limit, Count, count, digits),
    optional!(RequiresShipping, requires_shipping, Switch, switch, word),
    optional!(ReorderPoint, reorder_point, Count, count, digits),
    Column {
        field: Field::Codes,
        name: "codes",
        pointer: "/codes",
        form: Form::Text,
        read: |value, item| add_codes(value, &mut item.optional.codes),
        write: Some(|item| item.codes.as_deref().unwrap_or_default().join("|").into()),
    },
];

impl Field {
    pub(crate) fn column(self) -> &'static Column {
        &COLUMNS[self as usize]
    }

    /// The field with this name in the interface.
    pub(crate) fn parse(name: &str) -> Option<Self> {
        let name = if name == "on_hand" { "stock" } else { name };
        COLUMNS.iter().find(|column| column.name == name).map(|column| column.field)
    }
}

/// The columns of one export of items.
#[derive(Debug, Clone, Default)]
pub struct ItemColumns(Vec<(&'static str, Write)>);

impl ItemColumns {
    /// All columns but those with these names.
    pub fn without(unused: &[&str]) -> Self {
        let used = COLUMNS.iter().filter(|column| !unused.contains(&column.name));
        Self(used.filter_map(|column| Some((column.name, column.write?))).collect())
    }

    /// The header.
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().map(|(name, _)| *name)
    }

    /// The row of an item.
    pub fn cells<'a>(&self, item: &'a ItemFileRow) -> impl Iterator<Item = Cow<'a, str>> {
        self.0.iter().map(move |(_, write)| write(item))
    }
}

impl From<ItemFileRow> for ItemValues {
    fn from(mut row: ItemFileRow) -> Self {
        Self {
            optional: row.take_optional(),
            id: row.id,
            sku: row.sku,
            title: Some(row.title),
            topic: Some(row.topic),
            has_default_topic: false,
            inferred: Inferred::default(),
            price_cents: Some(row.price_cents),
            stock: row.stock,
            stock_at: Vec::new(),
        }
    }
}

impl From<ItemValues> for PreviewRow {
    fn from(values: ItemValues) -> Self {
        let ItemValues { id, sku, title, topic, price_cents, stock, optional, .. } = values;
        let mut row = Self::default();
        (row.id, row.sku, row.title, row.topic) = (id, sku, title, topic);
        (row.price_cents, row.stock) = (price_cents, stock);
        row.replace_optional(optional);
        row
    }
}

impl ItemValues {
    /// The body that creates the item. `None` without a title, a topic or a price.
    pub fn into_body(self) -> Option<PutItemBody> {
        let topic = self.topic.or(self.has_default_topic.then(|| TOPIC_DEFAULT.to_owned()));
        let mut body = PutItemBody::new(self.title?, topic?, self.price_cents?);
        (body.stock, body.sku) = (self.stock, self.sku);
        body.replace_optional(self.optional);
        Some(body)
    }
}

fn json(metadata: Option<&Metadata>) -> Cow<'static, str> {
    let json = metadata.map(serde_json::to_string).transpose();
    json.expect("a map of strings is JSON").unwrap_or_default().into()
}

fn digits(number: Option<impl ToString>) -> Cow<'static, str> {
    number.map(|number| number.to_string()).unwrap_or_default().into()
}

fn word(is_on: Option<&bool>) -> Cow<'static, str> {
    is_on.map_or("", |is_on| if *is_on { "true" } else { "false" }).into()
}

fn switch(value: Value<'_>) -> Result<Option<bool>, String> {
    parse_switch(value.text)
}

/// The state of a switch, or an empty cell.
pub fn parse_switch(text: &str) -> Result<Option<bool>, String> {
    match text.to_ascii_lowercase().as_str() {
        "" => Ok(None),
        "true" | "yes" | "y" | "1" => Ok(Some(true)),
        "false" | "no" | "n" | "0" => Ok(Some(false)),
        _ => Err(format!("{:?} is not one of true, false, yes, no, Y, N, 1, 0", short(text))),
    }
}

/// A whole number, or an empty cell.
fn count(Value { text, decimal, .. }: Value<'_>) -> Result<Option<u64>, String> {
    (!text.is_empty()).then(|| number::whole(text, decimal)).transpose()
}

fn price(
    Value { text, decimal, .. }: Value<'_>,
    cents: impl Fn(&str, Option<DecimalMark>) -> Result<u64, String>,
) -> Result<Option<u64>, String> {
    match text.is_empty() {
        true => Err("is empty".to_owned()),
        false => cents(text, decimal).map(Some),
    }
}

pub(crate) fn sku(value: Value<'_>) -> Result<Option<String>, String> {
    let text = value.text;
    if number::is_shortened(text) {
        return Err(format!(
            "{text:?} is a long number that a spreadsheet has shortened; format the column as \
             text, and enter it again"
        ));
    }
    if value.is_formatted {
        return Err(format!(
            "{text} is a number that the workbook shows in another form, or has rounded; format \
             the column as text and enter it again, or save the sheet as \"CSV UTF-8\""
        ));
    }
    Ok(Some(one_line(value)?).filter(|sku| !sku.is_empty()))
}

/// Errors: the rest of a sentence about a text that cannot be a further code of an item.
pub fn check_code(text: &str) -> Result<(), String> {
    sku(Value { text, decimal: None, currency_decimals: 0, is_formatted: false })?;
    let most = ItemCodes::BYTES_MAX;
    let is_plain = text.trim() == text && !text.contains(|c: char| c == '|' || c.is_control());
    let detail =
        || format!("must be 1 to {most} bytes, without |, control characters or outer spaces");
    (is_plain && (1..=most).contains(&text.len())).then_some(()).ok_or_else(detail)
}

/// Adds the codes of a cell. Tills put commas between barcodes, which a supplier's number can have.
fn add_codes(value: Value<'_>, codes: &mut Option<Vec<String>>) -> Result<(), String> {
    let Some(text) = sku(value)?.map(|text| text.replace(is_invisible, "")) else { return Ok(()) };
    let are_barcodes =
        text.split([',', ';']).all(|it| it.trim().len() >= 8 && it.trim().parse::<u64>().is_ok());
    for code in text.split(|c| c == '|' || are_barcodes && matches!(c, ',' | ';')) {
        // Shopify marks each text that begins like a number.
        let code = code.trim().trim_start_matches('\'');
        check_code(code)?;
        let all = codes.get_or_insert_default();
        if all.len() == ItemCodes::COUNT_MAX {
            return Err("has too many codes".to_owned());
        }
        all.push(code.to_owned());
    }
    Ok(())
}

fn metadata(Value { text, .. }: Value<'_>) -> Result<Option<Metadata>, String> {
    let parsed = (!text.is_empty()).then(|| serde_json::from_str(text)).transpose();
    parsed.map_err(|error| {
        format!("is not a JSON object of strings like {{\"size\":\"M\"}}: {error}")
    })
}

/// The text of a field that has one line.
fn one_line(Value { text, .. }: Value<'_>) -> Result<String, String> {
    match line_breaks(text) + 1 {
        1 => Ok(text.to_owned()),
        lines => Err(format!(
            "continues over {lines} lines; a quote may be missing, or remove the line breaks"
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_in_order_of_fields() {
        assert!(COLUMNS.iter().enumerate().all(|(place, column)| column.field as usize == place));
    }

    #[test]
    fn each_written_cell_reads_back() {
        let json = r#"{"id":1,"title":"a","topic":"b","price_cents":2,"stock":3,"sku":"c",
            "metadata":{"d":"e"},"backorder_limit":4,"active":false,"track_stock":true,
            "customer_limit":5,"requires_shipping":true,"reorder_point":0,"codes":["f,1","g"]}"#;
        let item: ItemFileRow = serde_json::from_str(json).unwrap();
        let (columns, mut values) = (ItemColumns::without(&[]), ItemValues::default());
        for (name, text) in columns.names().zip(columns.cells(&item)) {
            let value =
                Value { text: &text, decimal: None, currency_decimals: 2, is_formatted: false };
            (Field::parse(name).unwrap().column().read)(value, &mut values).unwrap();
        }
        assert_eq!(values, item.into());
    }
}
