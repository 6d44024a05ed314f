//! Headers, and the questions about them.

use rand::{RngExt, SeedableRng, rngs::StdRng, seq::IndexedRandom};

use super::*;

fn read(header: &str, map: &str) -> Result<Columns, String> {
    let cells: Vec<_> = header.split(';').map(Cell::text).collect();
    Columns::read(&cells, &FirstRows::default(), &ColumnMap::parse(map).unwrap())
        .map_err(|refusal| refusal.detail)
}

fn fields(header: &str, map: &str) -> Vec<Option<Field>> {
    let columns = read(header, map).unwrap_or_else(|error| panic!("{header}: {error}"));
    columns.all.iter().map(|column| column.field).collect()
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
    assert_eq!(fields(header, map), [Some(Id), None, Some(Title), Some(Topic), Some(Price), None]);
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
        ("id;title;topic", "\"price\" is missing"),
        ("id;title;topic;price_cents;Preis", "If it is \"Preis\", add map='Preis=price'"),
        ("id;title;Name;title;topic;price", "Two columns are named \"title\""),
        ("id;title;topic;price;stcok", "map='stcok=stock'"),
        ("id;title;Notes;Rubrik;price", "map='Rubrik=topic'"),
        ("Nr;topic;title;price;Maker's", "map='Nr=sku'"),
        ("topic;title;price;Maker's", "titles become the SKUs. Check and add map='(none)=sku'"),
        ("title;price;Maker's price", "map='(none)=sku'"),
        ("SKU;Maker's cost", "map='Maker'\\''s cost=price'"),
        ("price;stock", "\"sku\" is missing"),
        ("id;Remarks", "only known column is \"id\""),
        ("SKU;Cost;Stock", "map='Cost='"),
        ("SKU;Name;Category;Cost;List price", "map='List price=price'"),
        ("SKU;Lager;Menge", "map='Lager=stock'. If it is \"Menge\""),
        ("SKU;Price;Qty available", "map='Qty available=stock'"),
        ("Handle;Title;Option1 Name;Option1 Value;SKU;HS Code;COO;Berlin", "map='Berlin=stock'"),
        (
            "Token;Item Name;Barcode;Collection;Unit price;Stock alert;Current Quantity",
            "Check and add map='Item Name=title,Collection=topic,Barcode=sku'",
        ),
    ] {
        let error = read(header, "").unwrap_err();
        assert!(error.contains(word), "{header}: {error}");
    }
    assert_eq!(read("id;title;topic;price;Remarks", "").unwrap().left_out(), ["Remarks"]);
}

#[test]
fn selling_price_and_stock_win_over_doubtful_names() {
    use Field::{Price, Stock};
    for (rest, map, expected) in [
        ("Sales Price;Cost", "", [Some(Price), None]),
        ("Cost;Price", "", [None, Some(Price)]),
        ("Cost;Retail Price (EUR)", "", [None, Some(Price)]),
        ("Sales Price;Price", "", [None, Some(Price)]),
        ("Cost;Price", "Cost=price", [Some(Price), None]),
        ("Cost;qty", "", [Some(Price), Some(Stock)]),
        ("Price;Opening Stock;Stock On Hand", "", [None, Some(Stock)]),
        ("Price;Lager;Bestand", "", [None, Some(Stock)]),
        ("Price;Quantity;Stock", "", [None, Some(Stock)]),
        ("Price;Lager;Menge", "Menge=stock", [None, Some(Stock)]),
    ] {
        let found = fields(&format!("SKU;Name;Category;{rest}"), map);
        assert!(found.ends_with(&expected), "{rest}: {found:?}");
    }
    let notes = read("SKU;Name;Category;Cost", "").unwrap().notes();
    assert_eq!(notes, ["The column Cost was read as the selling price, because no other has it."]);
}

#[test]
fn article_number_is_sku_without_other_key() {
    use Field::{Id, Price, Sku, Title};
    assert_eq!(fields("Article no;Product;Price", ""), [Sku, Title, Price].map(Some));
    assert_eq!(fields("Part no;ID;Price", ""), [None, Some(Id), Some(Price)]);
    assert_eq!(fields("Part no;Name;Price", "Part no="), [None, Some(Title), Some(Price)]);
    assert!(read("Art no;Part no;Name;Price", "").unwrap_err().contains("\"sku\" is missing"));
    assert_eq!(fields("Stock no;Name;Price", ""), [Sku, Title, Price].map(Some));
    let uuid = "3f2b8c1e-7a4d-4e6f-9b0a-1c2d3e4f5a6b";
    assert!(!with_row("Name;Price;Part no", &format!("Tea;2.50;{uuid}")).unwrap().has_key());
}

#[test]
fn numbers_of_supplier_are_no_skus() {
    for (header, row, advice) in [
        ("Item no;Description;Qty;Price", "1;Tea;5;2.50", "\"sku\" is missing"),
        ("Article no;Your SKU;Name;Price", "X77;A2;Pot;9.00", "Your SKU=sku"),
        ("Article no;Your code;Price", "A1;A2;9.00", "Your code=sku"),
    ] {
        let error = with_row(header, row).unwrap_err();
        assert!(error.contains(advice), "{error}");
    }
    assert!(
        with_row("Item no;Barcode;Name;Price", "101;4006381333931;Tea;2.50").unwrap().has_key()
    );
}

fn with_row(header: &str, row: &str) -> Result<Columns, String> {
    let [header, row] = [header, row].map(|it| it.split(';').map(Cell::text).collect::<Vec<_>>());
    let mut rows = FirstRows::new(true);
    rows.note(&row);
    Columns::read(&header, &rows, &ColumnMap::default()).map_err(|refusal| refusal.detail)
}

#[test]
fn description_is_title_or_is_offered() {
    let own = with_row("Item no;Description;Price;Branch", "A;Tea;2.50;12").unwrap();
    assert!(own.is_catalog() && own.keeps_titles && own.title_offer().is_none());
    assert_eq!(own.left_out(), ["Branch"]);
    let offer = read("SKU;Description;Price", "").unwrap().title_offer().unwrap();
    assert!(read("SKU;Description;Price", offer.split('\'').nth(1).unwrap()).unwrap().is_catalog());
}

#[test]
fn assumed_names_may_be_those_of_supplier() {
    for (header, is_doubtful) in [
        ("SKU;Product;Price;In stock", true),
        ("Article no;Product;Price;RRP", true),
        ("SKU;Product;Price;Stock", false),
    ] {
        assert_eq!(with_row(header, "A;Tea;2.50;8").unwrap().may_be_delivery(), is_doubtful);
    }
    let error = with_row("SKU;Name;Price;Delivered;In stock", "A;Tea;2.50;8;90").unwrap_err();
    assert!(error.contains("has delivered units"), "{error}");
}

#[test]
fn columns_of_locations_are_offered_with_count() {
    let count = "pygmy count FILE --location NAME --map 'Branch=quantity'";
    let error = read("SKU;Depot;Branch", "Depot=stock,Branch=stock").unwrap_err();
    assert!(error.contains(count), "{error}");

    let offer =
        with_row("SKU;Price;Depot;Branch;Maker", "A;2.50;30;12;Acme").unwrap().stock_offer();
    assert!(offer.contains("\"Depot\" (30), add map='Depot=stock'"), "{offer}");
    assert!(offer.contains(count) && !offer.contains("Maker"), "{offer}");
}

#[test]
fn values_tell_stock_from_switch() {
    let last_field = |rest: &str, values: [&str; 3]| {
        let mut rows = FirstRows::new(true);
        for value in values {
            rows.note(&["A", "Tea", "Drinks", "2.50", value, value].map(Cell::text));
        }
        let names = ["SKU", "Name", "Category", "Price"].into_iter().chain(rest.split(';'));
        let cells: Vec<_> = names.map(Cell::text).collect();
        let columns = Columns::read(&cells, &rows, &ColumnMap::default()).ok();
        columns.map(|columns| columns.all.last().unwrap().field)
    };
    for name in ["In stock", "Qty in stock", "Stock level", "Auf Lager", "Min stock;In stock"] {
        assert_eq!(last_field(name, ["1", "0", "12"]), Some(Some(Field::Stock)), "{name}");
        assert_eq!(last_field(name, ["yes", "no", "yes"]), Some(None), "{name}");
        assert_eq!(last_field(name, ["1", "0", "1"]), None, "{name} needs a question");
    }
    for name in ["Stock 2025", "Stock value", "In stock;Stock level"] {
        assert_eq!(last_field(name, ["1", "0", "12"]), None, "{name} needs a question");
    }
}

#[test]
fn whole_header_shows_source() {
    for (header, source) in [
        ("id;title;topic;price_cents", "pygmy"),
        ("sku;price", "pygmy"),
        ("ItemNumber;Title;Topic;Cost;Stock", "legacy"),
        ("ItemNumber;Title;Topic;Cost;Price", "table"),
        ("Handle;Title;Type;Variant Price", "shopify"),
        ("Title;URL handle;Type;SKU;Price;Cost per item", "shopify"),
        ("Handle;Title;SKU;Location;Available;On hand", "shopify_inventory"),
        ("ID;Type;Artikelnummer;Naam;Voorraad;Hoofd", "woocommerce"),
        ("sku;attribute_set_code;product_type;name;price", "magento"),
        ("SKU;Name;Category;Type;Price", "table"),
    ] {
        assert_eq!(read(header, "").unwrap().profile.name, source, "{header}");
    }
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

/// With the guesses and the first choice of each question, a header is clear, or has only questions
/// that the first run has asked.
#[test]
fn pasted_map_leaves_no_new_question() {
    let names: Vec<_> = "id;Nr;SKU;Barcode;Name;Title;Item Name;Category;Collection;Price;Cost;\
                         Unit price;Preis;Stock;stcok;Lager;Menge;Stock alert;Notes;Size, cm"
        .split(';')
        .collect();
    let (mut random, mut solved) = (StdRng::seed_from_u64(1), 0);
    for _ in 0..500 {
        let count = random.random_range(2..10);
        let header = names.sample(&mut random, count).copied().collect::<Vec<_>>().join(";");
        let Err(first) = read(&header, "") else { continue };
        let (choices, guesses) = first.split_once("Check and add").unwrap_or((&first, ""));
        assert!(!guesses.contains("=price") && !guesses.contains("=stock"), "{first}");
        let parts = choices.split("It is unclear").chain([guesses]);
        let maps: Vec<_> = parts.filter_map(|part| part.split('\'').nth(1)).collect();
        match read(&header, &maps.join(",")) {
            Ok(_) => solved += 1,
            Err(second) => {
                let questions = second.split(" These columns").next().unwrap();
                let questions = questions.trim_start_matches(STOCK_COMMANDS);
                assert!(first.contains(questions), "{header}: {first}\n{second}");
            }
        }
    }
    assert!(solved > 200, "{solved}");
}
