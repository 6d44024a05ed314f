//! Products with variations, as WooCommerce and Shopify export them: several rows for a product, of
//! which only the first has all texts.
//!
//! Each variation becomes an item. It takes from its product what its own row leaves empty.

use std::{
    collections::HashMap,
    hash::{BuildHasher, RandomState},
};

use pygmy_client::api::TOPIC_BYTES_MAX;

/// The most products whose topics are kept for their variations.
const PRODUCTS_MAX: usize = 10_000;
/// The most characters that are kept of a product's topic. A topic that is cut is still too long.
const TOPIC_CHARS_MAX: usize = TOPIC_BYTES_MAX + 1;
/// What Shopify writes as the option of a product without options.
const NO_OPTION: &str = "Default Title";

/// The role of a column that groups rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// Shopify: rows of one product have the same handle.
    Handle,
    /// Shopify: what distinguishes a variation, by the number of the option.
    Choice(u8),
    /// Shopify: the shop's own type of product.
    Type,
    /// Shopify: the product's place in a taxonomy that all shops share.
    Taxonomy,
    /// WooCommerce: the number of the product, if the client leaves the column out.
    Number,
    /// WooCommerce: `simple`, `variable`, `variation` and others.
    Kind,
    /// WooCommerce: the product of a variation, as `id:44` or by its SKU.
    Parent,
    /// WooCommerce: a reduced price, which can begin later or have ended.
    SalePrice,
}

impl Role {
    /// The roles of the columns with these names, in lower case and without spaces.
    pub(super) fn of_columns(names: &[String]) -> Vec<Option<Self>> {
        let has = |known: &[&str]| names.iter().any(|name| known.contains(&name.as_str()));
        let is_shopify = has(&["handle", "urlhandle"]) && has(&["title"]);
        let kinds = ["type", "typ", "tipo"];
        let parents = ["parent", "ubergeordnetesprodukt", "superior"];
        let sale_prices =
            ["saleprice", "angebotspreis", "tarifpromo", "preciorebajado", "actieprijs"];
        let is_woocommerce = has(&kinds) && has(&parents);
        let role = |name: &String| match name.as_str() {
            "handle" | "urlhandle" if is_shopify => Some(Self::Handle),
            "option1value" if is_shopify => Some(Self::Choice(1)),
            "option2value" if is_shopify => Some(Self::Choice(2)),
            "option3value" if is_shopify => Some(Self::Choice(3)),
            "type" if is_shopify => Some(Self::Type),
            "productcategory" if is_shopify => Some(Self::Taxonomy),
            name if is_woocommerce && kinds.contains(&name) => Some(Self::Kind),
            name if is_woocommerce && parents.contains(&name) => Some(Self::Parent),
            name if is_woocommerce && sale_prices.contains(&name) => Some(Self::SalePrice),
            "id" if is_woocommerce => Some(Self::Number),
            _ => None,
        };
        names.iter().map(role).collect()
    }

    /// The JSON pointer of the field that the column can set.
    pub(super) fn pointer(self) -> Option<&'static str> {
        match self {
            Self::Type | Self::Taxonomy => Some("/topic"),
            Self::Handle
            | Self::Choice(_)
            | Self::Number
            | Self::Kind
            | Self::Parent
            | Self::SalePrice => None,
        }
    }
}

/// A row of a product.
#[derive(Debug, Default)]
pub(super) struct ProductRow<'a> {
    pub(super) id: &'a str,
    pub(super) sku: &'a str,
    pub(super) price: &'a str,
    pub(super) title: String,
    pub(super) topic: String,
    /// The cells that group rows.
    pub(super) cells: Vec<(Role, &'a str)>,
}

impl<'a> ProductRow<'a> {
    /// The first cell with this role that is not empty.
    fn cell(&self, role: Role) -> Option<&'a str> {
        let cell = self.cells.iter().find(|(other, text)| *other == role && !text.is_empty());
        cell.map(|(_, text)| *text)
    }
}

/// The products of the rows so far.
#[derive(Debug, Default)]
pub(super) struct Products {
    /// Shopify: the handle, title and topic of the current product.
    current: (String, String, String),
    /// WooCommerce: the topics of products with variations, by the hashes of number and SKU. These
    /// cells are not validated, so each can be as long as a row.
    topics: HashMap<u64, Box<str>>,
    hasher: RandomState,
    /// WooCommerce: the number of products that are sold as their variations only.
    groups: u64,
    /// WooCommerce: the number of items with a sale price.
    on_sale: u64,
}

impl Products {
    /// Completes a row from those before it. Returns false if it is no item.
    pub(super) fn complete(&mut self, row: &mut ProductRow<'_>) -> bool {
        let is_item = match (row.cell(Role::Handle), row.cell(Role::Kind)) {
            (Some(handle), _) => self.complete_by_handle(handle, row),
            (None, Some(kind)) => self.complete_by_parent(kind, row),
            (None, None) => true,
        };
        self.on_sale += u64::from(is_item && row.cell(Role::SalePrice).is_some());
        is_item
    }

    /// What the items do not have from the rows so far.
    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        let Self { groups, on_sale, .. } = self;
        let groups = (*groups > 0).then(|| {
            format!("{groups} products were left out, because only their variations are sold.")
        });
        let on_sale = (*on_sale > 0).then(|| {
            format!(
                "{on_sale} products have a sale price. They were stored with the regular one. To \
                 reduce them, import a table with the columns sku and price."
            )
        });
        groups.into_iter().chain(on_sale)
    }

    fn complete_by_handle(&mut self, handle: &str, row: &mut ProductRow<'_>) -> bool {
        if row.topic.is_empty() {
            let topic = row.cell(Role::Type).or_else(|| row.cell(Role::Taxonomy));
            row.topic = topic.unwrap_or_default().to_owned();
        }
        let (current, title, topic) = &mut self.current;
        if *current != handle {
            (*current, *title, *topic) = (handle.to_owned(), row.title.clone(), row.topic.clone());
        }
        if row.title.is_empty() {
            row.title.clone_from(title);
        }
        if row.topic.is_empty() {
            row.topic.clone_from(topic);
        }
        // The columns can be in any order.
        let options = (1..=3).filter_map(|number| row.cell(Role::Choice(number)));
        let options: Vec<&str> = options.filter(|text| *text != NO_OPTION).collect();
        if !options.is_empty() {
            row.title = format!("{} - {}", row.title, options.join(" / "));
        }
        // The other rows have further pictures.
        !row.sku.is_empty() || !row.price.is_empty()
    }

    fn complete_by_parent(&mut self, kind: &str, row: &mut ProductRow<'_>) -> bool {
        // Other properties can follow, as in `simple, virtual`.
        match kind.split(',').next().unwrap_or_default().trim() {
            "variable" | "grouped" => {
                if self.topics.len() < PRODUCTS_MAX {
                    let topic: String = row.topic.chars().take(TOPIC_CHARS_MAX).collect();
                    for key in [format!("id:{}", row.id).as_str(), row.sku] {
                        self.topics.insert(self.hasher.hash_one(key), topic.as_str().into());
                    }
                }
                self.groups += 1;
                false
            }
            "variation" => {
                let parent = row.cell(Role::Parent).map(|parent| self.hasher.hash_one(parent));
                let parent = parent.and_then(|parent| self.topics.get(&parent));
                if let Some(topic) = parent.filter(|_| row.topic.is_empty()) {
                    row.topic = topic.to_string();
                }
                true
            }
            _ => true,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row<'a>(
        [sku, price, title, topic]: [&'a str; 4],
        cells: &[(Role, &'a str)],
    ) -> ProductRow<'a> {
        let (title, topic) = (title.to_owned(), topic.to_owned());
        ProductRow { id: "44", sku, price, title, topic, cells: cells.to_vec() }
    }

    #[test]
    fn shopify_variations_take_texts_of_product() {
        use Role::{Choice, Handle, Taxonomy, Type};
        let mut products = Products::default();
        let mut complete = |texts, cells: &[(Role, &'static str)]| {
            let mut row = row(texts, cells);
            products.complete(&mut row).then_some((row.title, row.topic))
        };
        let text = |title: &str, topic: &str| Some((title.to_owned(), topic.to_owned()));
        assert_eq!(
            complete(
                ["S", "5", "Shirt", ""],
                &[(Handle, "shirt"), (Type, "Shirts"), (Choice(2), "Red"), (Choice(1), "S")]
            ),
            text("Shirt - S / Red", "Shirts")
        );
        let second = complete(["M", "5", "", ""], &[(Handle, "shirt"), (Choice(1), "M")]);
        assert_eq!(second, text("Shirt - M", "Shirts"));
        assert_eq!(complete(["", "", "", ""], &[(Handle, "shirt")]), None, "a picture");
        assert_eq!(
            complete(
                ["", "9", "Cap", ""],
                &[(Handle, "cap"), (Type, ""), (Taxonomy, "Hats"), (Choice(1), NO_OPTION)]
            ),
            text("Cap", "Hats")
        );
    }

    #[test]
    fn woocommerce_variations_take_topic_of_parent() {
        use Role::{Kind, Parent};
        let mut products = Products::default();
        let mut product = row(["shirt", "", "Shirt", "Clothes"], &[(Kind, "variable")]);
        assert!(!products.complete(&mut product));
        for parent in ["id:44", "shirt"] {
            let cells = [(Kind, "variation, virtual"), (Parent, parent)];
            let mut variation = row(["shirt-s", "5", "Shirt - S", ""], &cells);
            assert!(products.complete(&mut variation));
            assert_eq!(
                (variation.title.as_str(), variation.topic.as_str()),
                ("Shirt - S", "Clothes")
            );
        }
        let reduced = [(Kind, "simple"), (Role::SalePrice, "4")];
        assert!(products.complete(&mut row(["mug", "5", "Mug", "Kitchen"], &reduced)));
        assert_eq!((products.groups, products.on_sale), (1, 1));
    }
}
