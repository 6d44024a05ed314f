//! The fields of a table of order lines, and the names that mean them in a table of any program.

use crate::{
    chooser::{Map, Target},
    folded,
    names::{fields, is_in},
};

fields! {
    Order = "order" {
        certain: "orderid ordernumber orderno invoice invoiceno invoicenumber invoiceid \
                  bestellnummer auftragsnummer rechnungsnummer",
        parts: "orderid ordern transactionid transactionn receipt invoice beleg bestell",
    }
    PlacedAt = "placed_at" {
        certain: "date orderdate invoicedate createdat datum bestelldatum rechnungsdatum",
        parts: "saledate orderdate transactiondate purchasedate date datum created time",
    }
    /// The time of day, if `PlacedAt` has only the date.
    Time = "time" { certain: "uhrzeit" }
    Status = "status" { certain: "orderstatus" }
    Fulfillment = "fulfillment" {}
    Customer = "customer" { certain: "customerid customeremail kunde kundennummer" }
    Reference = "reference" {}
    Label = "label" {}
    Channel = "channel" {}
    Location = "location" {}
    Metadata = "metadata" {}
    Currency = "currency" { certain: "wahrung" }
    CurrencyDecimals = "currency_decimals" {}
    Index = "index" {}
    Item = "item" { parts: "itemnumber" }
    Sku = "sku" {
        certain: "stockcode productcode itemcode artikelnummer",
        parts: "sku artikelnr barcode",
    }
    Title = "title" {
        certain: "description productname itemname bezeichnung",
        parts: "title productname itemname product artikel",
    }
    Quantity = "quantity" {
        certain: "qty quantityordered menge anzahl",
        parts: "quantit qty units numberofitems menge anzahl stuck",
    }
    Returned = "returned" {}
    ReturnedAt = "returned_at" { certain: "returndate refundedat refunddate" }
    Returns = "returns" {}
    CancelledAt = "cancelled_at" { certain: "canceledat" }
    CancelReason = "cancel_reason" {}
    TaxIncluded = "tax_included" {}
    DiscountRate = "discount_rate" {}
    DiscountPercent = "discount_percent" {}
    UnitPrice = "unit_price" {
        certain: "priceeach einzelpreis stuckpreis",
        parts: "price preis itemcost soldfor",
    }
    CatalogPrice = "catalog_price" {}
    LineDiscount = "line_discount" {}
    LineTax = "line_tax" {}
    LineTotal = "line_total" { certain: "extendedprice", parts: "sales revenue" }
    /// What all units of a line cost before its discount.
    LineSubtotal = "line_subtotal" { parts: "subtotal" }
    LineShipping = "line_shipping" {}
    LineShippingDiscount = "line_shipping_discount" {}
    Discount = "discount" { certain: "orderdiscount" }
    Shipping = "shipping" { certain: "freight shippingcost versandkosten" }
    Tax = "tax" { certain: "ordertax" }
    Total = "total" { certain: "ordertotal" }
    Refunded = "refunded" { certain: "refundedamount" }
    CancelRefund = "cancel_refund" {}
    CancelTax = "cancel_tax" {}
}

/// Names with several meanings, the likeliest first. They are asked about unless another column has
/// the likeliest one. Without any meaning, a column is only known in an export of Pygmy.
const UNCLEAR: [(&str, &[&str]); 7] = [
    ("price preis", &["unit_price", "line_total", "line_subtotal"]),
    ("amount betrag", &["line_total", "line_subtotal", "unit_price", "total"]),
    ("total summe", &["total", "line_total"]),
    ("discount rabatt", &["discount_rate", "discount_percent", "line_discount", "discount"]),
    ("tax vat mwst", &["tax", "line_tax"]),
    ("item itemid product productid artikel", &["sku", "item", "title"]),
    ("index channel", &[]),
];

/// Words that make a name that of an amount, which must not be left out unasked.
const AMOUNT_WORDS: [(&str, &[&str]); 5] = [
    ("refunded refund erstattung", &["refunded"]),
    ("discount coupon rabatt", &["line_discount", "discount", "discount_rate", "discount_percent"]),
    ("tax vat gst mwst steuer", &["tax", "line_tax"]),
    ("shipping freight delivery postage versand", &["shipping", "line_shipping"]),
    ("total gesamt", &["total", "line_total"]),
];

/// The other parts of such names, the longer ones first.
const BESIDE_AMOUNTS: &str = "andhandling promotion collected shipping percent applied amount \
                              charge betrag kosten order price value grand gross sales summe preis \
                              total line item cart cost paid rate fee net amt es s";

impl Field {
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
        let field = Field::ALL.into_iter().find(|field| field.name().replace('_', "") == bare)?;
        let is_valid = (!in_cents || field.is_amount())
            && (!is_included || matches!(field, Field::Tax | Field::LineTax));
        is_valid.then_some(Self { field, in_cents, is_included })
    }

    fn map_name(self) -> String {
        let start = if self.is_included { "included_" } else { "" };
        format!("{start}{}{}", self.field.name(), if self.in_cents { "_cents" } else { "" })
    }

    fn map_names() -> Vec<&'static str> {
        [&Field::ALL.map(Field::name)[..], &["included_tax", "included_line_tax"]].concat()
    }

    fn is_known(name: &str, map: &Map<Self>) -> bool {
        let folded = folded(name);
        map.get(name).is_some()
            || Self::of_certain(&folded).is_some()
            || meanings(&folded).is_some()
    }
}

impl Use {
    /// The field with this name. A location needs the map, because the store may not have it.
    pub(super) fn of_own(name: &str) -> Option<Self> {
        Self::parse(name).filter(|one| one.field != Field::Location)
    }

    /// The meaning of a folded name in a table of an unknown source, if it has only one.
    pub(super) fn of_certain(name: &str) -> Option<Self> {
        let named = Field::ALL.into_iter().find(|field| is_in(field.names().certain, name));
        let is_unclear = UNCLEAR.iter().any(|(names, _)| is_in(names, name));
        Self::of_own(named.map_or(name, |field| field.name())).filter(|_| !is_unclear)
    }
}

/// The meanings that a folded name can have, also as a part of one such as `Shipping Fee`.
pub(super) fn meanings(name: &str) -> Option<&'static [&'static str]> {
    let has_word = |word: &str| {
        let without = |rest: String, beside: &str| rest.replacen(beside, "", 1);
        name.contains(word)
            && BESIDE_AMOUNTS.split(' ').fold(name.replacen(word, "", 1), without).is_empty()
    };
    let whole = UNCLEAR.iter().find(|(names, _)| is_in(names, name));
    let part = || AMOUNT_WORDS.iter().find(|(words, _)| words.split(' ').any(has_word));
    whole.or_else(part).map(|(_, meanings)| *meanings)
}
