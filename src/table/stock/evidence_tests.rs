//! Files whose values contradict the names of their columns.

use std::sync::Arc;

use super::{
    Purpose::{Count, Delivery, Transfer},
    *,
};

/// The candle's supplier calls it 2040, which is the SKU of the lamp.
struct Shop(Vec<(&'static str, &'static str, Vec<Arc<str>>)>);

impl Shop {
    fn new() -> Self {
        let codes = |codes: &[&str]| codes.iter().map(|code| Arc::from(*code)).collect();
        Self(vec![
            ("1001", "Candle", codes(&["2000000000015", "2040"])),
            ("2040", "Lamp", codes(&["2000000000022", "L-7"])),
            ("VASE", "Glass vase", Vec::new()),
            ("BOWL", "Bowl", Vec::new()),
            ("POT", "Vase", Vec::new()),
        ])
    }

    fn all(&self) -> impl Iterator<Item = CatalogItem<'_>> {
        let numbered = (1..).zip(&self.0);
        numbered.map(|(id, (sku, title, codes))| CatalogItem { id, sku: Some(sku), title, codes })
    }
}

impl Catalog for Shop {
    fn is_barcode(&self, code: &str) -> bool {
        code.len() == 13
    }

    fn item(&self, text: &str) -> Option<CatalogItem<'_>> {
        let by_code = || self.all().find(|item| item.codes.iter().any(|code| **code == *text));
        self.all().find(|item| item.sku == Some(text)).or_else(by_code)
    }

    fn each_item(&self, visit: &mut dyn FnMut(CatalogItem<'_>)) {
        self.all().for_each(visit);
    }
}

/// A file with what its client says about it.
#[derive(Clone, Copy)]
struct Sent<'a> {
    file: &'a str,
    purpose: Purpose,
    is_order: bool,
    map: &'a str,
}

fn delivery(file: &str) -> Sent<'_> {
    Sent { file, purpose: Delivery, is_order: false, map: "" }
}

fn order(file: &str) -> Sent<'_> {
    Sent { is_order: true, ..delivery(file) }
}

impl Sent<'_> {
    /// The rows as `SKU=units`, or the refusal.
    fn read(self) -> Result<String, String> {
        let map = StockColumnMap::parse(self.map).unwrap();
        let options = StockOptions { map, is_order: self.is_order, ..Default::default() };
        let file = read(self.file.as_bytes(), self.purpose, &options, Some(&Shop::new()));
        let rows = file.map_err(|refusal| refusal.detail)?.rows;
        Ok(Vec::from_iter(rows.iter().map(|row| format!("{}={}", row.sku, row.quantity))).join(" "))
    }

    /// What each offered map gives, when it is appended to the client's.
    fn answers(self) -> Vec<String> {
        let asked = self.read().unwrap_err();
        let maps = asked.split("map='").skip(1).map(|rest| rest.split('\'').next().unwrap());
        let joined = maps.map(|map| format!("{},{map}", self.map));
        let read = |map: String| Sent { map: map.trim_start_matches(','), ..self }.read();
        joined.map(|map| read(map).unwrap_or_else(|again| panic!("{asked}\n{again}"))).collect()
    }
}

#[test]
fn barcode_of_another_item_is_asked_about() {
    for file in [
        "Item No,Description,EAN,Qty\n2040,Candle,2000000000015,12",
        "SKU,Barcode,Qty\n2040,2000000000015,12",
    ] {
        for purpose in [Delivery, Count, Transfer] {
            let sent = Sent { purpose, map: "Qty=quantity", ..delivery(file) };
            assert_eq!(sent.answers(), ["2000000000015=12", "2040=12"], "{file}");
        }
    }
}

#[test]
fn suppliers_number_of_two_items_names_both() {
    for file in ["Supplier SKU,Description,Qty\n2040,Candle,12", "Supplier SKU,Qty\n2040,12"] {
        let asked = Sent { map: "Supplier SKU=sku", ..delivery(file) }.read().unwrap_err();
        assert!(asked.contains("2040 (Lamp)") && asked.contains("1001 (Candle)"), "{asked}");
    }
    assert_eq!(delivery("SKU,Name,Qty\nVASE,Bowl,3").answers(), ["VASE=3"]);
}

#[test]
fn agreeing_or_silent_columns_raise_no_question() {
    for (file, expected) in [
        ("SKU,Qty\n2040,1", "2040=1"),
        ("SKU,Name,EAN,Qty\n2040,Candle,2000000000022,1", "2040=1"),
        ("SKU,Name,EAN,Qty\nVASE,Vase,4006381333931,1", "VASE=1"),
        ("SKU,Name,EAN,Qty\nBOWL,Bowl,2000000000015,1", "BOWL=1"),
        ("SKU,EAN,Qty\nBOWL,2000000000015,1\n1001,2000000000015,2", "BOWL=1 1001=2"),
        ("SKU,Supplier SKU,Qty\n1001,2040,1", "1001=1"),
        ("SKU,EAN,Qty\n2040,2000000000015,0\nVASE,,1", "2040=0 VASE=1"),
        ("SKU,Qty,Status\nVASE,2,Shipped\nBOWL,0,Cancelled", "VASE=2 BOWL=0"),
        ("SKU,Qty shipped,Status\nVASE,2,Backordered", "VASE=2"),
        ("SKU,Qty,Notes\nVASE,2,not cancelled", "VASE=2"),
        ("SKU,Delivered,Cartons\nVASE,12,2", "VASE=12"),
        ("SKU,Qty,Pack\nVASE,2,500 g", "VASE=2"),
        ("Pos,SKU,Qty,Price,Total\n1,VASE,2,1.50,3.00\n2,BOWL,1,4.00,3.60", "VASE=2 BOWL=1"),
    ] {
        assert_eq!(delivery(file).read().as_deref(), Ok(expected), "{file}");
    }
}

#[test]
fn column_with_the_stores_items_is_offered() {
    let file = "Internal Ref,Barcode,Counted\nVASE,,2\nBOWL,,3\n1001,2000000000015,4";
    assert_eq!(Sent { purpose: Count, ..delivery(file) }.answers(), ["VASE=2 BOWL=3 1001=4"]);
    let file = "Ours,Theirs,Qty\nVASE,X-1,2";
    assert_eq!(delivery(file).answers(), ["VASE=2"]);
    assert_eq!(Sent { map: "Theirs=sku", ..delivery(file) }.answers(), ["VASE=2"]);
    assert_eq!(delivery("SKU,Your ref,Qty\n2040,VASE,2").answers(), ["VASE=2", "2040=2"]);
}

#[test]
fn order_expects_the_ordered_units() {
    let file = "SKU,Qty Ordered,Qty Received\nVASE,12,0\nBOWL,6,0";
    assert_eq!(order(file).read().unwrap(), "VASE=12 BOWL=6");
    assert_eq!(delivery(file).answers(), ["VASE=12 BOWL=6", "VASE=0 BOWL=0"]);
    let partly = order("SKU,Qty shipped,Qty received,Qty ordered\nVASE,8,5,12");
    assert_eq!(partly.answers(), ["VASE=12", "VASE=8", "VASE=5"]);
    assert_eq!(order("SKU,Order,Ordered,Shipped\nVASE,7,3,3").read().unwrap(), "VASE=3");
    assert!(order("SKU,Qty\nVASE,0").read().unwrap_err().contains("expect nothing"));
}

#[test]
fn full_cases_add_to_loose_units() {
    let file = "SKU,Delivered cases,Delivered units,Case size\nVASE,1,4,8\nBOWL,2,,6\nPOT,,3,";
    assert_eq!(delivery(file).answers(), ["VASE=12 BOWL=12 POT=3", "VASE=4 POT=3"]);
    let as_cases = Sent { map: "Delivered cases=quantity,Case size=pack", ..delivery(file) };
    assert_eq!(as_cases.answers(), ["VASE=12 BOWL=12 POT=3", "VASE=8 BOWL=12"]);
    let sizeless = delivery("SKU,Delivered cases,Delivered units\nBOWL,2,0\nVASE,0,1");
    assert!(sizeless.read().unwrap_err().contains("add a column Pack size"));
}

#[test]
fn written_pack_is_asked_about() {
    for pack in ["12/16 oz", "12 x 330ml", "12 pk", "Case of 12", "12er", "12.00"] {
        let file = format!("SKU,Qty,Gebinde\nVASE,2,{pack}");
        assert_eq!(delivery(&file).answers(), ["VASE=2", "VASE=24"], "{pack}");
    }
    let nested = Sent { map: "Pack=pack", ..delivery("SKU,Qty,Pack\nVASE,2,4/6/12 oz") };
    assert!(nested.read().unwrap_err().starts_with("Line 2 cannot be read"));
}

#[test]
fn lone_size_is_offered_as_quantity() {
    assert_eq!(delivery("SKU,Case qty,Price\nVASE,24,3.50").answers(), ["VASE=24"]);
}

#[test]
fn cancelled_row_is_asked_about() {
    for (name, cell) in [
        ("Status", "Cancelled"),
        ("Status", "Cancelled by customer"),
        ("Status", "B/O"),
        ("Notes", "back-order until Feb"),
        ("Canceled", "yes"),
    ] {
        let file = format!("SKU,Qty,{name}\nVASE,2,\nBOWL,3,{cell}");
        assert_eq!(delivery(&file).answers(), ["VASE=2", "VASE=2 BOWL=3"], "{name}");
    }
    assert_eq!(order("SKU,Qty,Status\nVASE,2,Backordered").read().unwrap(), "VASE=2");
}

#[test]
fn totals_show_what_the_quantity_counts() {
    let file = "SKU;Qty;Inhalt;Preis;Betrag\nVASE;2;6;1,50;18,00\nBOWL;3;1;2,00;6,00";
    assert_eq!(delivery(file).answers(), ["VASE=12 BOWL=3", "VASE=2 BOWL=3"]);
    let file = "SKU,Qty,Eaches,Price,Total\nVASE,2,13,1.50,19.50\nBOWL,3,7,2.00,14.00";
    assert_eq!(delivery(file).answers(), ["VASE=13 BOWL=7", "VASE=2 BOWL=3"]);
    let file = "SKU,Qty,Price,Total\nVASE,2,1.50,18\nBOWL,1,2.00,24\nPOT,1,0.99,5.94";
    assert!(delivery(file).read().unwrap_err().contains("a whole number (6; 12; 6)"));
    assert_eq!(delivery(file).answers(), ["VASE=2 BOWL=1 POT=1"]);
    assert_eq!(delivery("SKU,Qty,Price,Total\nVASE,2,1.50,18.00").answers(), ["VASE=2"]);
}

/// The column `SKU` of this supplier has the size of a case.
#[test]
fn maps_of_several_questions_can_be_joined() {
    let file = "Code,Ordered,Qty,SKU,Price,Total\nVASE,2,2,6,3.17,38.04\nBOWL,2,1,5,2.87,14.35";
    let asked = delivery(file).read().unwrap_err();
    let maps = ["Code=sku", "Qty=quantity", "SKU=pack"];
    assert!(maps.iter().all(|map| asked.contains(&format!("map='{map}'"))), "{asked}");
    assert_eq!(Sent { map: &maps.join(","), ..delivery(file) }.read().unwrap(), "VASE=12 BOWL=5");
}

#[test]
fn too_many_columns_are_named() {
    let header = String::from_iter((0..1999).map(|number| format!(",c{number}")));
    let file = format!("SKU,Qty{header}\nVASE,2{}\n", ",".repeat(1999));
    let import = crate::open(file.as_bytes(), crate::tests::options()).err().unwrap();
    for detail in [delivery(&file).read().unwrap_err(), import.detail] {
        assert!(detail.starts_with("Line 1 has more than 2000 columns"), "{detail:.200}");
    }
}

/// The survey refuses them, so no row is kept, and no question about the header comes first.
#[test]
fn too_many_rows_are_refused_before_reading() {
    let options = StockOptions { rows_max: 2, ..Default::default() };
    let refusal = read(b"SKU,A,B\nX,1,2\nY,1,2\nZ,1,2\n", Count, &options, None).unwrap_err();
    assert!(refusal.is_too_large, "{refusal:?}");
}
