//! The columns of a table: which of them have the fields of an item.
//!
//! Names are compared without case, spaces and accents. Besides those of the interface, the names
//! in exports of WooCommerce and Shopify are known, and those that spreadsheets usually have. The
//! client can map any others.

use crate::{
    Refusal,
    cells::Cell,
    fields::{COLUMNS, Column, Field, Form},
    products::Role,
    short,
};

impl Field {
    /// The field of a column with this name.
    fn of_column(name: &str) -> Option<Self> {
        if let Some(field) = Self::parse(name.trim()) {
            return Some(field);
        }
        let name = folded(name);
        let known = |name: &str| {
            let synonym = KNOWN.iter().find(|(_, names)| names.contains(&name));
            let own = || foldable().find(|column| folded(column.name) == name);
            synonym.map(|(field, _)| *field).or_else(|| own().map(|column| column.field))
        };
        // A price can name its currency, as in `Preis (EUR)`.
        let in_currency = || {
            let plain = CURRENCIES.iter().find_map(|currency| name.strip_suffix(currency))?;
            known(plain.strip_suffix("in").unwrap_or(plain)).filter(|field| *field == Self::Price)
        };
        known(&name).or_else(in_currency)
    }
}

/// The columns that are known in any spelling.
fn foldable() -> impl Iterator<Item = &'static Column> {
    COLUMNS.iter().filter(|column| column.form != Form::Switch)
}

/// The usual names of columns, as [`folded`] returns them.
const KNOWN: [(Field, &[&str]); 7] = [
    (Field::Id, &["id", "itemnumber"]),
    // Artikelnummer and UGS are the SKU in German and French exports of WooCommerce.
    (Field::Sku, &["sku", "variantsku", "artikelnummer", "artikelnr", "artnr", "ugs"]),
    (
        Field::Title,
        &[
            "title",
            "titel",
            "titre",
            "titulo",
            "titolo",
            "name",
            "nom",
            "nombre",
            "naam",
            "nome",
            "artikelname",
            "produktname",
            "productname",
            "bezeichnung",
            "artikelbezeichnung",
        ],
    ),
    (
        Field::Topic,
        &[
            "topic",
            "thema",
            "category",
            "categories",
            "kategorie",
            "kategorien",
            "categorie",
            "categoria",
            "categorias",
            "categorieen",
            "warengruppe",
        ],
    ),
    (Field::PriceCents, &["pricecents", "priceincents", "preisincent", "preiscent"]),
    (
        Field::Price,
        &[
            "price",
            "cost",
            "regularprice",
            "variantprice",
            "preis",
            "normalpreis",
            "regularerpreis",
            "regulaererpreis",
            "verkaufspreis",
            "bruttopreis",
            "preisbrutto",
            "vkpreis",
            "vkbrutto",
            "prix",
            "tarifregulier",
            "precio",
            "precionormal",
            "prezzo",
            "prijs",
            "reguliereprijs",
        ],
    ),
    (
        Field::Stock,
        &[
            "stock",
            "onhand",
            "bestand",
            "lager",
            "lagerbestand",
            "inventario",
            "voorraad",
            "inventory",
            "inventoryquantity",
            "variantinventoryqty",
        ],
    ),
];
/// The currencies that the name of a price can end with, as [`folded`] returns them.
const CURRENCIES: [&str; 8] = ["euro", "eur", "usd", "gbp", "chf", "jpy", "kwd", "in"];

/// A name in lower case, with letters and digits only, and without accents.
fn folded(name: &str) -> String {
    let plain = |c: char| match c {
        'à' | 'á' | 'â' | 'ä' => 'a',
        'è' | 'é' | 'ê' | 'ë' => 'e',
        'ì' | 'í' | 'î' | 'ï' => 'i',
        'ò' | 'ó' | 'ô' | 'ö' => 'o',
        'ù' | 'ú' | 'û' | 'ü' => 'u',
        'ç' => 'c',
        'ñ' => 'n',
        _ => c,
    };
    // Separate accents, as macOS writes them, are no letters.
    name.to_lowercase().chars().map(plain).filter(|c| c.is_alphanumeric()).collect()
}

/// The names of columns as the client maps them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ColumnMap(Vec<Mapping>);

#[derive(Debug, Clone, PartialEq, Eq)]
struct Mapping {
    column: String,
    /// The name as [`folded`] returns it.
    folded: String,
    /// `None`: the column is left out.
    field: Option<Field>,
}

impl ColumnMap {
    /// Parses pairs such as `Artikel=title,Notes=`, separated by commas. A column without a field
    /// is left out. The name of a column may contain commas and equal signs.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut pairs = Vec::new();
        let mut rest = text;
        while !rest.is_empty() {
            let ends = rest.match_indices('=').find_map(|(at, _)| {
                let value = &rest[at + 1..];
                let (field, after) = value.split_once(',').unwrap_or((value, ""));
                let field = match field.trim() {
                    "" => None,
                    field => Some(Field::parse(field)?),
                };
                Some((&rest[..at], field, after))
            });
            let Some((column, field, after)) = ends else {
                let names: Vec<_> = COLUMNS.iter().map(|column| column.name).collect();
                return Err(format!(
                    "{rest:?} does not name a field; write COLUMN=FIELD, where FIELD is one of {}, \
                     or empty to leave the column out",
                    names.join(", ")
                ));
            };
            let column = column.trim().to_owned();
            pairs.push(Mapping { folded: folded(&column), column, field });
            rest = after;
        }
        Ok(Self(pairs))
    }

    /// What the client says about a column. `None`: nothing.
    fn get(&self, name: &str) -> Option<Option<Field>> {
        let name = folded(name);
        self.0.iter().find(|mapping| mapping.folded == name).map(|mapping| mapping.field)
    }

    fn field(&self, name: &str) -> Option<Field> {
        self.get(name).unwrap_or_else(|| Field::of_column(name))
    }
}

/// What a column is used for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Use {
    Field(Field),
    /// It groups the rows of a product.
    Product(Role),
    LeftOut,
    /// The column has no name. Its cells must be empty.
    Unnamed,
}

/// The columns of a table.
#[derive(Debug)]
pub(super) struct Columns {
    pub(super) all: Vec<(String, Use)>,
    /// Whether a program wrote the names, which are exactly those of the interface.
    pub(super) is_exact: bool,
}

/// The number of known columns in a row. A header has at least two.
pub(super) fn known(cells: &[Cell<'_>], map: &ColumnMap) -> usize {
    cells.iter().filter(|cell| map.field(&cell.text).is_some()).count()
}

impl Columns {
    /// Reads the header.
    pub(super) fn read(cells: &[Cell<'_>], map: &ColumnMap) -> Result<Self, Refusal> {
        let refuse = |detail: String| Err(Refusal::malformed(detail));
        let names: Vec<&str> = cells.iter().map(|cell| cell.text.trim()).collect();
        if known(cells, map) == 0 {
            return refuse(format!(
                "The column {:?} is unknown. The columns are id,title,topic,price_cents,stock,sku, \
                 with price in place of price_cents for amounts like 19.99. To use other names, \
                 set map, for example map={}=title.",
                short(names.first().unwrap_or(&"")),
                short(names.first().filter(|name| !name.is_empty()).unwrap_or(&"Name")),
            ));
        }
        let folded: Vec<String> = names.iter().map(|name| folded(name)).collect();
        if let Some(missing) = map.0.iter().find(|mapping| !folded.contains(&mapping.folded)) {
            return refuse(format!(
                "The file does not have the column {:?}, which map names.",
                missing.column
            ));
        }
        let roles = Role::of_columns(&folded);
        let mut all: Vec<(String, Use)> = Vec::new();
        for (name, role) in names.iter().zip(roles) {
            let usage = match (map.get(name), role) {
                // Variations name their product by it.
                (Some(None), Some(Role::Number)) => Use::Product(Role::Number),
                (Some(None), _) => Use::LeftOut,
                (None, Some(role)) if role != Role::Number => Use::Product(role),
                (Some(Some(_)) | None, _) => match map.field(name) {
                    Some(field) => Use::Field(field),
                    None if name.is_empty() => Use::Unnamed,
                    None => Use::LeftOut,
                },
            };
            if let Use::Field(field) = usage {
                let same = all.iter().find(|(_, other)| match other {
                    Use::Field(other) => other.column().pointer == field.column().pointer,
                    Use::Product(_) | Use::LeftOut | Use::Unnamed => false,
                });
                if let Some((other, _)) = same {
                    let (other, name) = (short(other), short(name));
                    return refuse(format!(
                        "The columns {other:?} and {name:?} set the same field. Leave one of them \
                         out with map, for example map={name}=."
                    ));
                }
            }
            all.push(((*name).to_owned(), usage));
        }
        let is_exact =
            names.iter().all(|name| Field::parse(name).is_some_and(|field| field != Field::Price));
        let columns = Self { all, is_exact };
        columns.check_names(map)?;
        columns.check_fields(map)?;
        Ok(columns)
    }

    /// Refuses a column that looks like a misspelled field: leaving it out would lose its values.
    fn check_names(&self, map: &ColumnMap) -> Result<(), Refusal> {
        for name in self.unknown(map) {
            let meant = foldable().find(|column| {
                !self.has(column.pointer) && is_near(&folded(name), &folded(column.name))
            });
            if let Some(field) = meant.map(|column| column.name) {
                let name = short(name);
                return Err(Refusal::malformed(format!(
                    "The column {name:?} is unknown. If it is the {field}, set map={name}={field}; \
                     to leave it out, set map={name}=."
                )));
            }
        }
        Ok(())
    }

    /// Checks that no required field is missing. A table without titles or topics changes existing
    /// items only, for example their prices.
    fn check_fields(&self, map: &ColumnMap) -> Result<(), Refusal> {
        // A SKU identifies the item, too.
        let key = if self.has("/sku") { "/sku" } else { "/id" };
        let (has_title, has_topic) = (self.has("/title"), self.has("/topic"));
        let missing = match (has_title, has_topic) {
            _ if !self.has(key) => Some("id"),
            (true, true) => Some("price_cents").filter(|_| !self.has("/price_cents")),
            // An unknown column may be the missing one of the two.
            (true, false) => Some("topic").filter(|_| self.unknown(map).next().is_some()),
            (false, true) => Some("title").filter(|_| self.unknown(map).next().is_some()),
            (false, false) => None,
        };
        if let Some(name) = missing {
            let mut detail = format!(
                "The column {name:?} is missing. The first line names the columns, for example \
                 id,title,topic,price_cents,stock,sku. If it has another name here, set map, for \
                 example map=NAME={name}."
            );
            if matches!(name, "title" | "topic") {
                let unknown = short(self.unknown(map).next().unwrap_or_default());
                detail += &format!(
                    " To change existing items without it, leave the unknown columns out, for \
                     example map={unknown}=."
                );
            }
            return Err(Refusal::malformed(detail));
        }
        let mut changes =
            COLUMNS.iter().filter(|column| !matches!(column.field, Field::Id | Field::Sku));
        let has_changes = changes.any(|column| self.has(column.pointer));
        match has_changes || (self.has("/id") && self.has("/sku")) {
            true => Ok(()),
            false => {
                let mut detail = format!(
                    "The only known column is {:?}. Add those to change, for example price_cents.",
                    short(self.name(key))
                );
                if let Some(unknown) = self.unknown(map).next() {
                    detail += &format!(
                        " If another column has them, set map, for example map={}=price.",
                        short(unknown)
                    );
                }
                Err(Refusal::malformed(detail))
            }
        }
    }

    /// The names of the columns that are left out, although the client did not say so.
    fn unknown<'a>(&'a self, map: &'a ColumnMap) -> impl Iterator<Item = &'a str> {
        let left_out = self.all.iter().filter(|(_, usage)| *usage == Use::LeftOut);
        left_out.map(|(name, _)| name.as_str()).filter(move |name| map.get(name).is_none())
    }

    /// Whether a column sets the field at a JSON pointer.
    pub(super) fn has(&self, pointer: &str) -> bool {
        self.position(pointer).is_some()
    }

    /// The column that sets the field at a JSON pointer.
    fn position(&self, pointer: &str) -> Option<usize> {
        self.all.iter().position(|(_, usage)| match usage {
            Use::Field(field) => field.column().pointer == pointer,
            Use::Product(role) => role.pointer() == Some(pointer),
            Use::LeftOut | Use::Unnamed => false,
        })
    }

    /// The name of the column that sets the field at a JSON pointer.
    pub(super) fn name<'a>(&'a self, pointer: &'a str) -> &'a str {
        self.position(pointer).map_or(pointer, |at| &self.all[at].0)
    }

    /// The names of the columns that are left out.
    pub(super) fn left_out(&self) -> Vec<&str> {
        let left_out = self.all.iter().filter(|(_, usage)| *usage == Use::LeftOut);
        left_out.map(|(name, _)| name.as_str()).collect()
    }
}

/// Whether two different words differ in one letter at most: another one, one more, or two that are
/// swapped.
fn is_near(a: &str, b: &str) -> bool {
    let (a, b): (Vec<char>, Vec<char>) = (a.chars().collect(), b.chars().collect());
    let start = a.iter().zip(&b).take_while(|(a, b)| a == b).count();
    let (a, b) = (&a[start..], &b[start..]);
    let end = a.iter().rev().zip(b.iter().rev()).take_while(|(a, b)| a == b).count();
    match (&a[..a.len() - end], &b[..b.len() - end]) {
        ([] | [_], [] | [_]) => start + end >= 3,
        ([a, b], [c, d]) => (a, b) == (d, c),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(header: &str, map: &str) -> Result<Columns, String> {
        let cells: Vec<_> = header.split(';').map(Cell::text).collect();
        Columns::read(&cells, &ColumnMap::parse(map).unwrap()).map_err(|refusal| refusal.detail)
    }

    fn fields(header: &str, map: &str) -> Vec<Option<Field>> {
        let columns = read(header, map).unwrap_or_else(|error| panic!("{header}: {error}"));
        let field = |usage: &Use| match usage {
            Use::Field(field) => Some(*field),
            Use::Product(_) | Use::LeftOut | Use::Unnamed => None,
        };
        columns.all.iter().map(|(_, usage)| field(usage)).collect()
    }

    #[test]
    fn names_are_known_in_any_case_and_language() {
        use Field::{Id, Price, PriceCents, Sku, Stock, Title, Topic};
        let all = [Id, Title, Topic, Price, Stock, Sku].map(Some);
        for header in [
            "id;title;topic;price;stock;sku",
            "ItemNumber;Title;Topic;Cost;Stock;SKU",
            "ID; NAME ;Categories;Regular price;Stock;sku",
            "ID;Name;Kategorien;Regulärer Preis;Bestand;Artikelnummer",
            "ID;Nom;Catégories;Tarif régulier;Stock;UGS",
            "ID;Nombre;Categorías;Precio normal;Inventario;SKU",
            "ID;Titel;Kategorie;Preis (EUR);Lagerbestand;Art.-Nr.",
            "item number;Bezeichnung;Warengruppe;Preis in €;Bestand;Artikel-Nr.",
            "ID;Name;Kategorie;Preis (brutto);Bestand;SKU",
        ] {
            assert_eq!(fields(header, ""), all, "{header}");
        }
        assert_eq!(
            fields("Price Cents;id;title;topic;;Remarks", ""),
            [Some(PriceCents), Some(Id), Some(Title), Some(Topic), None, None]
        );
        assert!(read("id;title;topic;price_cents;sku", "").unwrap().is_exact);
        assert!(!read("id;title;topic;price;sku", "").unwrap().is_exact);
    }

    #[test]
    fn client_maps_columns_of_any_name() {
        use Field::{Id, Price, Title, Topic};
        let header = "Nr;GTIN, UPC, EAN;Was;Wo;VK=brutto;Name";
        let map = "nr=id,GTIN, UPC, EAN=,was=title,wo=topic,VK=brutto=price,Name=";
        assert_eq!(
            fields(header, map),
            [Some(Id), None, Some(Title), Some(Topic), Some(Price), None]
        );
        for (map, word) in [("Nr", "COLUMN=FIELD"), ("Nr=number", "\"Nr=number\"")] {
            assert!(ColumnMap::parse(map).unwrap_err().contains(word), "{map}");
        }
        let error = read("id;title;topic;price", "Nr=number,Was=title").unwrap_err();
        assert!(error.contains("\"Nr=number,Was\""), "{error}");
    }

    #[test]
    fn unclear_headers_are_refused_with_remedy() {
        for (header, word) in [
            ("1;a;b;2", "\"1\" is unknown"),
            ("id;title;topic", "price_cents"),
            ("id;title;topic;price_cents;Cost", "the same"),
            ("id;Name;title;topic;price", "map=title=."),
            ("id;title;topic;price;stcok", "map=stcok=stock"),
            ("id;title;topic;price;stok", "map=stok="),
            ("id;title;Rubrik;price", "map=NAME=topic"),
            ("id;title;Rubrik;price", "map=Rubrik="),
            ("topic;title;price", "\"id\" is missing"),
            ("id;Remarks", "only known column is \"id\""),
            ("Art.-Nr.;Gruppe;Menge", "map=Gruppe=price"),
        ] {
            let error = read(header, "").unwrap_err();
            assert!(error.contains(word), "{header}: {error}");
        }
        assert_eq!(read("id;title;topic;price;Remarks", "").unwrap().left_out(), ["Remarks"]);
    }

    #[test]
    fn table_without_titles_changes_some_fields() {
        for (header, map) in [
            ("sku;price_cents", ""),
            ("Artikelnummer;Preis;Remarks", ""),
            ("id;stock", ""),
            ("id;sku", ""),
            ("id;title", ""),
            ("id;title;Rubrik;price", "Rubrik="),
        ] {
            let columns = read(header, map).unwrap_or_else(|error| panic!("{header}: {error}"));
            assert!(!columns.has("/topic"), "{header}");
        }
    }
}
