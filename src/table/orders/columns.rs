//! The columns of a table of order lines.
//!
//! The exports of known programs are recognized by their whole header. In another table a name is
//! taken only if it has one meaning. For one with several, the user is asked.

use crate::{
    currency::split_name,
    folded,
    map::{Map, Target},
};

/// What a column holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Order,
    PlacedAt,
    /// The time of day, if `PlacedAt` has only the date.
    Time,
    Status,
    Fulfillment,
    Customer,
    Reference,
    Label,
    Channel,
    Location,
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
    /// What all units of a line cost before its discount.
    LineSubtotal,
    LineShipping,
    LineShippingDiscount,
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
pub(super) const FIELDS: [(Field, &str, &[&str]); 41] = [
    (Field::Order, "order", &[
        "orderid", "ordernumber", "orderno", "invoice", "invoiceno", "invoicenumber", "invoiceid",
        "bestellnummer", "auftragsnummer", "rechnungsnummer",
    ]),
    (Field::PlacedAt, "placed_at", &[
        "date", "orderdate", "invoicedate", "createdat", "datum", "bestelldatum", "rechnungsdatum",
    ]),
    (Field::Time, "time", &["uhrzeit"]),
    (Field::Status, "status", &["orderstatus"]),
    (Field::Fulfillment, "fulfillment", &[]),
    (Field::Customer, "customer", &["customerid", "customeremail", "kunde", "kundennummer"]),
    (Field::Reference, "reference", &[]),
    (Field::Label, "label", &[]),
    (Field::Channel, "channel", &[]),
    (Field::Location, "location", &[]),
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
    (Field::LineSubtotal, "line_subtotal", &[]),
    (Field::LineShipping, "line_shipping", &[]),
    (Field::LineShippingDiscount, "line_shipping_discount", &[]),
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
    (&["price", "preis"], &["unit_price", "line_total", "line_subtotal"]),
    (&["amount", "betrag"], &["line_total", "line_subtotal", "unit_price", "total"]),
    (&["total", "summe"], &["total", "line_total"]),
    (&["discount", "rabatt"], &["discount_rate", "discount_percent", "line_discount", "discount"]),
    (&["tax", "vat", "mwst"], &["tax", "line_tax"]),
    (&["item", "itemid", "product", "productid", "artikel"], &["sku", "item", "title"]),
    (&["index", "channel"], &[]),
];

/// Words that make a name that of an amount, which must not be left out unasked.
const AMOUNT_WORDS: [(&[&str], &[&str]); 5] = [
    (&["refunded", "refund", "erstattung"], &["refunded"]),
    (
        &["discount", "coupon", "rabatt"],
        &["line_discount", "discount", "discount_rate", "discount_percent"],
    ),
    (&["tax", "vat", "gst", "mwst", "steuer"], &["tax", "line_tax"]),
    (&["shipping", "freight", "delivery", "postage", "versand"], &["shipping", "line_shipping"]),
    (&["total", "gesamt"], &["total", "line_total"]),
];
/// The other parts of such names, the longer ones first.
const BESIDE_AMOUNTS: &str = "andhandling promotion collected shipping percent applied amount \
                              charge betrag kosten order price value grand gross sales summe preis \
                              total line item cart cost paid rate fee net amt es s";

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

/// The columns of Etsy's export of sold order items that have no certain name. Its shipping is what
/// the customer paid, so `Shipping Discount` is left out.
const ETSY: [(&str, Field); 8] = [
    ("saledate", Field::PlacedAt),
    ("buyer", Field::Customer),
    ("price", Field::UnitPrice),
    ("itemtotal", Field::LineTotal),
    ("discountamount", Field::Discount),
    ("ordershipping", Field::Shipping),
    ("orderdelivery", Field::Shipping),
    ("ordersalestax", Field::Tax),
];

/// The columns of Amazon's reports of orders. Each amount is that of the whole line.
const AMAZON: [(&str, Field); 13] = [
    ("amazonorderid", Field::Order),
    ("purchasedate", Field::PlacedAt),
    ("buyeremail", Field::Customer),
    ("quantitypurchased", Field::Quantity),
    ("quantityshipped", Field::Quantity),
    ("itemprice", Field::LineSubtotal),
    ("itempromotiondiscount", Field::LineDiscount),
    ("shippingprice", Field::LineShipping),
    ("giftwrapprice", Field::LineShipping),
    ("shippromotiondiscount", Field::LineShippingDiscount),
    ("itemtax", Field::LineTax),
    ("shippingtax", Field::LineTax),
    ("giftwraptax", Field::LineTax),
];

/// The columns of eBay's report of orders.
const EBAY: [(&str, Field); 13] = [
    ("ordernumber", Field::Order),
    ("saledate", Field::PlacedAt),
    ("buyerusername", Field::Customer),
    ("itemtitle", Field::Title),
    ("customlabel", Field::Sku),
    ("quantity", Field::Quantity),
    ("soldfor", Field::UnitPrice),
    ("shippingandhandling", Field::Shipping),
    ("postageandpackaging", Field::Shipping),
    ("postageandhandling", Field::Shipping),
    ("sellercollectedtax", Field::Tax),
    ("ebaycollectedtax", Field::Tax),
    ("totalprice", Field::Total),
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
    /// Whether it is a tax that the prices include.
    pub(super) is_included: bool,
}

impl Target for Use {
    /// The name of an amount may end with `_cents`, and that of a tax begin with `included_`.
    fn parse(name: &str) -> Option<Self> {
        let name = folded(name);
        let (bare, in_cents) =
            name.strip_suffix("cents").map_or((&*name, false), |bare| (bare, true));
        let (bare, is_included) =
            bare.strip_prefix("included").map_or((bare, false), |bare| (bare, true));
        let &(field, ..) = FIELDS.iter().find(|(_, own, _)| own.replace('_', "") == bare)?;
        let is_valid = (!in_cents || field.is_amount())
            && (!is_included || matches!(field, Field::Tax | Field::LineTax));
        is_valid.then_some(Self { field, in_cents, is_included })
    }

    fn names() -> Vec<&'static str> {
        let own = FIELDS.iter().map(|(_, name, _)| *name);
        own.chain(["included_tax", "included_line_tax"]).collect()
    }
}

impl Use {
    fn of(field: Field) -> Self {
        Self { field, in_cents: false, is_included: false }
    }

    /// The field with this name. A location needs the map, because the store may not have it.
    fn of_own(name: &str) -> Option<Self> {
        Self::parse(name).filter(|one| one.field != Field::Location)
    }

    /// The meaning of a name in a table of an unknown source, if it has only one.
    fn of_certain(name: &str) -> Option<Self> {
        let folded = folded(name);
        let synonym = FIELDS.iter().find(|(.., names)| names.contains(&&*folded));
        let is_unclear = UNCLEAR.iter().any(|(names, _)| names.contains(&&*folded));
        let own = || Self::of_own(name).filter(|_| !is_unclear);
        synonym.map(|(field, ..)| Self::of(*field)).or_else(own)
    }

    fn name(self) -> String {
        let start = if self.is_included { "included_" } else { "" };
        format!("{start}{}{}", self.field.name(), if self.in_cents { "_cents" } else { "" })
    }
}

/// The meanings that a name can have, also as a part of one such as `Shipping Fee`.
pub(super) fn meanings(name: &str) -> Option<&'static [&'static str]> {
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

/// The meanings that the user gives to columns.
#[derive(Debug, Clone, Default)]
pub struct OrderColumnMap(pub(super) Map<Use>);

impl OrderColumnMap {
    /// Parses pairs such as `Invoice=order,Notes=`. A column without a field is left out.
    pub fn parse(text: &str) -> Result<Self, String> {
        Map::parse(text).map(Self)
    }

    /// Whether a name may be that of a column.
    pub(super) fn knows(&self, name: &str) -> bool {
        self.0.get(name).is_some() || Use::of_certain(name).is_some() || meanings(name).is_some()
    }
}

/// The program that has written a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    Pygmy,
    Shopify,
    Etsy,
    Amazon,
    Ebay,
    Other,
}

impl Source {
    fn of(names: &[String]) -> Self {
        let has = |wanted: &&str| names.iter().any(|name| folded(name) == *wanted);
        if ["order", "status", "placedat", "line", "item", "index"].iter().all(has) {
            Self::Pygmy
        } else if ["name", "createdat", "lineitemquantity", "lineitemprice"].iter().all(has) {
            Self::Shopify
        } else if ["saledate", "itemname", "itemtotal", "ordersalestax"].iter().all(has) {
            Self::Etsy
        } else if ["purchase-date", "item-price"]
            .iter()
            .all(|it| names.iter().any(|name| name == it))
        {
            // Only the hyphens tell these from the names in a table with unit prices.
            Self::Amazon
        } else if ["salesrecordnumber", "ordernumber", "itemtitle", "soldfor"].iter().all(has) {
            Self::Ebay
        } else {
            Self::Other
        }
    }

    /// Whether several columns can have this field, so that their amounts add up.
    pub(super) fn adds_up(self, field: Field) -> bool {
        field == Field::LineShipping
            || matches!((self, field), (Self::Amazon, Field::LineTax) | (Self::Ebay, Field::Tax))
    }

    fn meaning(self, name: &str) -> Option<Use> {
        let listed = |list: &[(&str, Field)]| {
            list.iter().find(|(own, _)| *own == folded(name)).map(|(_, field)| Use::of(*field))
        };
        match self {
            Self::Pygmy => Use::of_own(name),
            Self::Shopify => listed(&SHOPIFY),
            Self::Etsy => listed(&ETSY).or_else(|| Use::of_certain(name)),
            Self::Amazon => listed(&AMAZON).or_else(|| Use::of_certain(name)),
            Self::Ebay => listed(&EBAY),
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
    /// A column that the map names takes its field from the others.
    pub(super) fn new(names: &[String], map: &Map<Use>) -> Self {
        let source = Source::of(names);
        let mapped: Vec<_> = names.iter().filter_map(|name| Some(map.get(name)??.field)).collect();
        let all = names.iter().map(|name| {
            let own = || {
                source
                    .meaning(name)
                    .filter(|one| source.adds_up(one.field) || !mapped.contains(&one.field))
            };
            (name.clone(), map.get(name).unwrap_or_else(own))
        });
        let all: Vec<_> = all.collect();
        let currencies = all.iter().filter_map(|(name, meaning)| {
            Some((meaning.filter(|one| one.field.is_amount())?.field, split_name(name)?.1))
        });
        Self { source, currencies: currencies.collect(), all }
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

    pub(super) fn has(&self, field: Field) -> bool {
        self.find(field).is_some()
    }

    /// Whether the field of a column says that the prices include its tax.
    pub(super) fn includes_tax(&self) -> bool {
        self.all.iter().any(|(_, meaning)| meaning.is_some_and(|one| one.is_included))
    }

    /// The column of the tax, if nothing shows whether the prices include it, and the field that
    /// would say that they do.
    pub(super) fn unsettled_tax(&self) -> Option<(&str, &'static str)> {
        let is_settled = self.has(Field::Total) || self.has(Field::TaxIncluded);
        if is_settled
            || self.includes_tax()
            || !matches!(self.source, Source::Other | Source::Amazon)
        {
            return None;
        }
        let (column, tax) = self.find(Field::Tax).or_else(|| self.find(Field::LineTax))?;
        let field = match (tax.field, tax.in_cents) {
            (Field::Tax, false) => "included_tax",
            (Field::Tax, true) => "included_tax_cents",
            (_, false) => "included_line_tax",
            (_, true) => "included_line_tax_cents",
        };
        Some((column, field))
    }

    /// Each name, with the name of its field.
    pub(super) fn described(&self) -> Vec<(String, Option<String>)> {
        self.all.iter().map(|(name, meaning)| (name.clone(), meaning.map(Use::name))).collect()
    }
}
