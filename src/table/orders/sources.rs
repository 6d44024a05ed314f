//! The programs whose exports of orders are known. Each is recognized by its whole header, and has
//! a built-in map for its columns, which yields to that of the client.

use super::fields::{Field, Use};
use crate::chooser::{Header, Map};

/// Shopify's export of orders. Its `Discount Amount` includes those of the lines.
const SHOPIFY: &str = "Name=order, Created at=placed_at, Financial Status=status, \
    Cancelled at=cancelled_at, Email=customer, Currency=currency, Lineitem sku=sku, \
    Lineitem name=title, Lineitem quantity=quantity, Lineitem price=unit_price, \
    Discount Amount=discount, Shipping=shipping, Taxes=tax, Total=total, Refunded Amount=refunded";

/// Etsy's export of sold order items. Its shipping is what the customer paid, so
/// `Shipping Discount` is left out.
const ETSY: &str = "Sale Date=placed_at, Buyer=customer, Price=unit_price, Item Total=line_total, \
    Discount Amount=discount, Order Shipping=shipping, Order Delivery=shipping, \
    Order Sales Tax=tax";

/// Amazon's reports of orders. Each amount is that of the whole line.
const AMAZON: &str = "amazon-order-id=order, purchase-date=placed_at, buyer-email=customer, \
    quantity-purchased=quantity, quantity-shipped=quantity, item-price=line_subtotal, \
    item-promotion-discount=line_discount, shipping-price=line_shipping, \
    gift-wrap-price=line_shipping, ship-promotion-discount=line_shipping_discount, \
    item-tax=line_tax, shipping-tax=line_tax, gift-wrap-tax=line_tax";

/// eBay's report of orders.
const EBAY: &str = "Order Number=order, Sale Date=placed_at, Buyer Username=customer, \
    Item Title=title, Custom Label=sku, Quantity=quantity, Sold For=unit_price, \
    Shipping And Handling=shipping, Postage And Packaging=shipping, Postage And Handling=shipping, \
    Seller Collected Tax=tax, eBay Collected Tax=tax, Total Price=total";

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
    pub(super) fn of(header: &Header<Use>) -> Self {
        // Only the hyphens tell Amazon's names from those in a table with unit prices.
        let has_exactly = |name| header.iter().any(|column| column.name == name);
        if header.has_all("order status placedat line item index") {
            Self::Pygmy
        } else if header.has_all("name createdat lineitemquantity lineitemprice") {
            Self::Shopify
        } else if header.has_all("saledate itemname itemtotal ordersalestax") {
            Self::Etsy
        } else if has_exactly("purchase-date") && has_exactly("item-price") {
            Self::Amazon
        } else if header.has_all("salesrecordnumber ordernumber itemtitle soldfor") {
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

    /// Finds the meaning of a folded name.
    pub(super) fn meanings(self) -> impl Fn(&str) -> Option<Use> {
        let (map, of_other): (_, fn(&str) -> Option<Use>) = match self {
            Self::Pygmy => ("", Use::of_own),
            Self::Shopify => (SHOPIFY, |_| None),
            Self::Etsy => (ETSY, Use::of_certain),
            Self::Amazon => (AMAZON, Use::of_certain),
            Self::Ebay => (EBAY, |_| None),
            Self::Other => ("", Use::of_certain),
        };
        let map = Map::parse(map).expect("a built-in map is valid");
        move |name| map.get(name).unwrap_or_else(|| of_other(name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A map would take a misspelled field as a part of the next column's name.
    #[test]
    fn built_in_maps_name_fields() {
        for pair in [SHOPIFY, ETSY, AMAZON, EBAY].iter().flat_map(|map| map.split(',')) {
            assert!(Map::<Use>::parse(pair).is_ok(), "{pair}");
        }
    }
}
