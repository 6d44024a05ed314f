//! The columns of a table of order lines.
//!
//! The exports of Pygmy and Shopify are recognized by their whole header. In another table a name
//! is taken only if it has one meaning. For one with several, the user is asked.

use crate::{Refusal, columns::folded, currency::split_name, listed};

/// What a column holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Order,
    PlacedAt,
    Status,
    Fulfillment,
    Customer,
    Reference,
    Label,
    Metadata,
    Currency,
    CurrencyDecimals,
    Index,
    Item,
    Sku,
    Title,
    Quantity,
    Returned,
    ReturnedAt,
    Returns,
    CancelledAt,
    CancelReason,
    TaxIncluded,
    DiscountRate,
    DiscountPercent,
    UnitPrice,
    CatalogPrice,
    LineDiscount,
    LineTax,
    LineTotal,
    Discount,
    Shipping,
    Tax,
    Total,
    Refunded,
    CancelRefund,
    CancelTax,
}

/// Each field in the order of [`Field`]: its name, and the folded names with that meaning alone.
#[rustfmt::skip]
pub(super) const FIELDS: [(Field, &str, &[&str]); 35] = [
    (Field::Order, "order", &[
        "orderid", "ordernumber", "orderno", "invoice", "invoiceno", "invoicenumber", "invoiceid",
        "bestellnummer", "auftragsnummer", "rechnungsnummer",
    ]),
    (Field::PlacedAt, "placed_at", &[
        "date", "orderdate", "invoicedate", "createdat", "datum", "bestelldatum", "rechnungsdatum",
    ]),
    (Field::Status, "status", &["orderstatus"]),
    (Field::Fulfillment, "fulfillment", &[]),
    (Field::Customer, "customer", &["customerid", "customeremail", "kunde", "kundennummer"]),
    (Field::Reference, "reference", &[]),
    (Field::Label, "label", &[]),
    (Field::Metadata, "metadata", &[]),
    (Field::Currency, "currency", &["wahrung"]),
    (Field::CurrencyDecimals, "currency_decimals", &[]),
    (Field::Index, "index", &[]),
    (Field::Item, "item", &[]),
    (Field::Sku, "sku", &["stockcode", "productcode", "itemcode", "artikelnummer"]),
    (Field::Title, "title", &["description", "productname", "itemname", "bezeichnung"]),
    (Field::Quantity, "quantity", &["qty", "quantityordered", "menge", "anzahl"]),
    (Field::Returned, "returned", &[]),
    (Field::ReturnedAt, "returned_at", &["returndate", "refundedat", "refunddate"]),
    (Field::Returns, "returns", &[]),
    (Field::CancelledAt, "cancelled_at", &["canceledat"]),
    (Field::CancelReason, "cancel_reason", &[]),
    (Field::TaxIncluded, "tax_included", &[]),
    (Field::DiscountRate, "discount_rate", &[]),
    (Field::DiscountPercent, "discount_percent", &[]),
    (Field::UnitPrice, "unit_price", &["priceeach", "einzelpreis", "stuckpreis"]),
    (Field::CatalogPrice, "catalog_price", &[]),
    (Field::LineDiscount, "line_discount", &[]),
    (Field::LineTax, "line_tax", &[]),
    (Field::LineTotal, "line_total", &["extendedprice"]),
    (Field::Discount, "discount", &["orderdiscount"]),
    (Field::Shipping, "shipping", &["freight", "shippingcost", "versandkosten"]),
    (Field::Tax, "tax", &["ordertax"]),
    (Field::Total, "total", &["ordertotal"]),
    (Field::Refunded, "refunded", &["refundedamount"]),
    (Field::CancelRefund, "cancel_refund", &[]),
    (Field::CancelTax, "cancel_tax", &[]),
];

/// Names with several meanings, the likeliest first. They are asked about unless another column has
/// the likeliest one. Without any meaning, a column is only known in an export of Pygmy.
const UNCLEAR: [(&[&str], &[&str]); 7] = [
    (&["price", "preis"], &["unit_price", "line_total"]),
    (&["amount", "betrag"], &["line_total", "unit_price", "total"]),
    (&["total", "summe"], &["total", "line_total"]),
    (&["discount", "rabatt"], &["discount_rate", "discount_percent", "line_discount", "discount"]),
    (&["tax", "vat", "mwst"], &["tax", "line_tax"]),
    (&["item", "itemid", "product", "productid", "artikel"], &["sku", "item", "title"]),
    (&["index"], &[]),
];

/// Words that make a name that of an amount, which must not be left out unasked.
const AMOUNT_WORDS: [(&[&str], &[&str]); 5] = [
    (&["refunded", "refund", "erstattung"], &["refunded"]),
    (
        &["discount", "coupon", "rabatt"],
        &["line_discount", "discount", "discount_rate", "discount_percent"],
    ),
    (&["tax", "vat", "gst", "mwst", "steuer"], &["tax", "line_tax"]),
    (&["shipping", "freight", "delivery", "postage", "versand"], &["shipping"]),
    (&["total", "gesamt"], &["total", "line_total"]),
];
/// The other parts of such names, the longer ones first.
const BESIDE_AMOUNTS: &str = "shipping percent applied amount charge betrag kosten order price \
                              value grand gross sales summe preis total line item cart cost paid \
                              rate fee net amt es s";

/// The columns of Shopify's export of orders. Its `Discount Amount` includes those of the lines.
const SHOPIFY: [(&str, Field); 15] = [
    ("name", Field::Order),
    ("createdat", Field::PlacedAt),
    ("financialstatus", Field::Status),
    ("cancelledat", Field::CancelledAt),
    ("email", Field::Customer),
    ("currency", Field::Currency),
    ("lineitemsku", Field::Sku),
    ("lineitemname", Field::Title),
    ("lineitemquantity", Field::Quantity),
    ("lineitemprice", Field::UnitPrice),
    ("discountamount", Field::Discount),
    ("shipping", Field::Shipping),
    ("taxes", Field::Tax),
    ("total", Field::Total),
    ("refundedamount", Field::Refunded),
];

impl Field {
    pub(super) fn name(self) -> &'static str {
        FIELDS[self as usize].1
    }

    pub(super) fn is_amount(self) -> bool {
        self as usize >= Self::UnitPrice as usize
    }

    /// Whether it can have decimals, or marks between its thousands.
    pub(super) fn is_number(self) -> bool {
        self as usize >= Self::DiscountRate as usize
            || matches!(self, Self::Quantity | Self::Returned)
    }

    pub(super) fn is_time(self) -> bool {
        matches!(self, Self::PlacedAt | Self::ReturnedAt | Self::CancelledAt)
    }
}

/// The meaning of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Use {
    pub(super) field: Field,
    /// Whether its amounts are integers of the minor unit.
    pub(super) in_cents: bool,
}

impl Use {
    /// The meaning of a field's own name. That of an amount may end with `_cents`.
    fn of_name(name: &str) -> Option<Self> {
        let name = folded(name);
        let (bare, in_cents) =
            name.strip_suffix("cents").map_or((&*name, false), |bare| (bare, true));
        let (field, ..) = FIELDS.iter().find(|(_, own, _)| own.replace('_', "") == bare)?;
        (!in_cents || field.is_amount()).then_some(Self { field: *field, in_cents })
    }

    fn of(field: Field) -> Self {
        Self { field, in_cents: false }
    }

    /// The meaning of a name in a table of an unknown source, if it has only one.
    fn of_certain(name: &str) -> Option<Self> {
        let folded = folded(name);
        let synonym = FIELDS.iter().find(|(.., names)| names.contains(&&*folded));
        let is_unclear = UNCLEAR.iter().any(|(names, _)| names.contains(&&*folded));
        let own = || Self::of_name(name).filter(|_| !is_unclear);
        synonym.map(|(field, ..)| Self::of(*field)).or_else(own)
    }

    fn name(self) -> String {
        format!("{}{}", self.field.name(), if self.in_cents { "_cents" } else { "" })
    }
}

/// The meanings that a name can have, also as a part of one such as `Shipping Fee`.
fn meanings(name: &str) -> Option<&'static [&'static str]> {
    let name = folded(name);
    let has_word = |word: &&str| {
        let mut rest = name.replacen(word, "", 1);
        let is_part = rest.len() < name.len();
        for beside in BESIDE_AMOUNTS.split(' ') {
            rest = rest.replacen(beside, "", 1);
        }
        is_part && rest.is_empty()
    };
    let whole = UNCLEAR.iter().find(|(names, _)| names.contains(&&*name));
    let part = || AMOUNT_WORDS.iter().find(|(words, _)| words.iter().any(has_word));
    whole.or_else(part).map(|(_, meanings)| *meanings)
}

/// The meanings that the user gives to columns, by their folded names.
#[derive(Debug, Clone, Default)]
pub struct OrderColumnMap(Vec<(String, Option<Use>)>);

impl OrderColumnMap {
    /// Parses pairs such as `Invoice=order,Notes=`. A column without a field is left out.
    pub fn parse(text: &str) -> Result<Self, String> {
        let pairs = text.split(',').filter(|pair| !pair.trim().is_empty()).map(|pair| {
            match pair.rsplit_once('=').map(|(column, field)| (folded(column), field.trim())) {
                Some((column, "")) => Some((column, None)),
                Some((column, field)) => Use::of_name(field).map(|found| (column, Some(found))),
                None => None,
            }
            .ok_or_else(|| {
                let names = FIELDS.map(|(_, name, _)| name).join(", ");
                format!(
                    "{pair:?} does not name a field; write COLUMN=FIELD, where FIELD is one of \
                     {names}, or empty to leave the column out"
                )
            })
        });
        pairs.collect::<Result<_, _>>().map(Self)
    }

    fn get(&self, name: &str) -> Option<Option<Use>> {
        let name = folded(name);
        self.0.iter().find(|(column, _)| *column == name).map(|(_, given)| *given)
    }

    /// Whether a name may be that of a column.
    pub(super) fn knows(&self, name: &str) -> bool {
        self.get(name).is_some() || Use::of_certain(name).is_some() || meanings(name).is_some()
    }
}

/// The program that has written a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    Pygmy,
    Shopify,
    Other,
}

impl Source {
    fn of(names: &[String]) -> Self {
        let has = |wanted: &&str| names.iter().any(|name| folded(name) == *wanted);
        if ["order", "status", "placedat", "line", "item", "index"].iter().all(has) {
            Self::Pygmy
        } else if ["name", "createdat", "lineitemquantity", "lineitemprice"].iter().all(has) {
            Self::Shopify
        } else {
            Self::Other
        }
    }

    fn meaning(self, name: &str) -> Option<Use> {
        match self {
            Self::Pygmy => Use::of_name(name),
            Self::Shopify => SHOPIFY
                .iter()
                .find(|(own, _)| *own == folded(name))
                .map(|(_, field)| Use::of(*field)),
            Self::Other => Use::of_certain(name),
        }
    }
}

/// The header of a table.
#[derive(Debug)]
pub(super) struct Columns {
    pub(super) source: Source,
    /// Each name, with its meaning unless the column is left out.
    pub(super) all: Vec<(String, Option<Use>)>,
    /// The amounts whose names end with a currency, each with the codes that this can mean.
    pub(super) currencies: Vec<(Field, &'static str)>,
}

impl Columns {
    /// Errors: a name is unclear, two columns have one meaning, or a needed one is missing.
    pub(super) fn read(names: Vec<String>, map: &OrderColumnMap) -> Result<Self, Refusal> {
        let source = Source::of(&names);
        let is_missing = |column: &&String| !names.iter().any(|name| folded(name) == **column);
        if let Some(column) = map.0.iter().map(|(column, _)| column).find(is_missing) {
            return Err(Refusal::malformed(format!(
                "--map names the column {column:?}, which the file does not have. It has: {}.",
                listed(&names.iter().map(String::as_str).collect::<Vec<_>>())
            )));
        }
        let all = names.into_iter().map(|name| {
            let meaning = map.get(&name).unwrap_or_else(|| source.meaning(&name));
            (name, meaning)
        });
        let all: Vec<_> = all.collect();
        let currencies = all.iter().filter_map(|(name, meaning)| {
            Some((meaning.filter(|one| one.field.is_amount())?.field, split_name(name)?.1))
        });
        let columns = Self { source, currencies: currencies.collect(), all };
        columns.ask(map)?;
        columns.check_needed()?;
        Ok(columns)
    }

    /// Whether it is the exact form of an export, whose texts have no marks for spreadsheets.
    pub(super) fn is_exact(&self) -> bool {
        self.source == Source::Pygmy
            && self.find(Field::UnitPrice).is_some_and(|(_, one)| one.in_cents)
    }

    /// The column of a field.
    pub(super) fn find(&self, field: Field) -> Option<(&str, Use)> {
        let mut used = self.all.iter().filter_map(|(name, meaning)| Some((&**name, (*meaning)?)));
        used.find(|(_, meaning)| meaning.field == field)
    }

    fn ask(&self, map: &OrderColumnMap) -> Result<(), Refusal> {
        let (mut questions, mut pairs) = (Vec::new(), Vec::new());
        let is_taken =
            |name: &&str| Use::of_name(name).is_some_and(|one| self.find(one.field).is_some());
        for (place, (name, meaning)) in self.all.iter().enumerate() {
            let is_same = |(_, other): &&(String, Option<Use>)| {
                other.zip(*meaning).is_some_and(|(other, own)| other.field == own.field)
            };
            let is_open =
                self.source == Source::Other && map.get(name).is_none() && meaning.is_none();
            let unclear = meanings(name).filter(|_| is_open).unwrap_or_default();
            if let (Some((first, _)), Some(meaning)) =
                (self.all[..place].iter().find(is_same), meaning)
            {
                questions.push(format!("{first:?} and {name:?} are both {}", meaning.field.name()));
                pairs.push(format!("{name}="));
            } else if let Some(likeliest) = unclear.first().filter(|first| !is_taken(first)) {
                questions.push(format!("{name:?} can be {}", unclear.join(" or ")));
                pairs.push(format!("{name}={likeliest}"));
            }
        }
        match questions.is_empty() {
            true => Ok(()),
            false => Err(Refusal::malformed(format!(
                "Some columns are unclear: {}. Check and add --map '{}'; an empty field leaves a \
                 column out.",
                questions.join("; "),
                pairs.join(",")
            ))),
        }
    }

    fn check_needed(&self) -> Result<(), Refusal> {
        let needed: [&[Field]; 5] = [
            &[Field::Order],
            &[Field::PlacedAt],
            &[Field::Sku, Field::Item, Field::Title],
            &[Field::Quantity],
            &[Field::UnitPrice, Field::LineTotal],
        ];
        let missing =
            needed.iter().filter(|any| any.iter().all(|field| self.find(*field).is_none()));
        let missing: Vec<_> = missing.map(|any| any[0].name()).collect();
        let Some(first) = missing.first() else { return Ok(()) };
        let names: Vec<_> = self.all.iter().map(|(name, _)| name.as_str()).collect();
        Err(Refusal::malformed(format!(
            "No column is known for {}. The file has: {}. Name each like --map 'COLUMN={first}'.",
            missing.join(", "),
            listed(&names)
        )))
    }

    /// Each name, with the name of its field.
    pub(super) fn described(&self) -> Vec<(String, Option<String>)> {
        self.all.iter().map(|(name, meaning)| (name.clone(), meaning.map(Use::name))).collect()
    }
}
