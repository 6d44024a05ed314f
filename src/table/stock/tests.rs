//! Delivery notes, count sheets and the lists of scanners.

use super::{
    Purpose::{Count, Delivery, Safety, Transfer},
    *,
};
use crate::{input::tests::gzip, xlsx::tests::workbook};

/// The rows as `line:SKU=units`, or the refusal.
fn rows(file: impl AsRef<[u8]>, purpose: Purpose, map: &str) -> String {
    let options = StockOptions { map: StockColumnMap::parse(map).unwrap(), ..Default::default() };
    let show = |row: &StockRow| format!("{}:{}={}", row.line, row.sku, row.quantity);
    match read(file.as_ref(), purpose, &options, None) {
        Ok(file) => file.rows.iter().map(show).collect::<Vec<_>>().join(" "),
        Err(refusal) => refusal.detail,
    }
}

#[test]
fn small_numbers_can_be_skus() {
    for name in ["Stock code", "Stock no", "Product SKU", "Article no"] {
        assert_eq!(rows(format!("{name},Counted\n7,3"), Count, ""), "2:7=3", "{name}");
    }
    assert_eq!(rows("Item no,Counted\n101,3", Count, ""), "2:101=3");
}

#[test]
fn fact_wins_over_expectation() {
    for (purpose, header) in [
        (Count, "SKU,On hand,Counted"),
        (Count, "Item code,Expected,Counted Qty"),
        (Count, "Artikelnummer,Sollbestand,Gezählt"),
        (Count, "SKU,On hand (current),On hand (new)"),
        (Count, "SKU,Price,Stock"),
        (Count, "SKU,Location,Quantity"),
        (Delivery, "SKU,Ordered,Delivered"),
        (Delivery, "SKU,Quantity,Qty received"),
        (Delivery, "Art.-Nr.,Bestellmenge,Liefermenge"),
        (Delivery, "SKU,Barcode,Qty"),
        (Delivery, "Your ref,Our ref,Qty"),
        (Delivery, "Article no,Your ref,Qty"),
        (Delivery, "Item no,Barcode,Qty"),
        (Delivery, "Your code,Article no,Qty"),
        (Count, "Article no,Price,Counted"),
    ] {
        assert_eq!(rows(format!("{header}\nA,15,11\nA,15,0"), purpose, ""), "2:A=11 3:A=0");
    }
}

#[test]
fn doubtful_column_shows_values_and_working_maps() {
    for (purpose, header, expected) in [
        (Count, "SKU,Price,Available", &["2:A=11"][..]),
        (Count, "SKU,Price,Delivered", &["2:A=11"]),
        (Count, "SKU,On hand,Anna", &["2:A=15", "2:A=11"]),
        (Count, "SKU,Count 1,Count 2", &["2:A=15", "2:A=11"]),
        (Delivery, "SKU,Price,Cases", &["2:A=11"]),
        (Delivery, "SKU,Price,Stock", &["2:A=11"]),
        (Delivery, "SKU,Qty,Pack size", &["2:A=15", "2:A=165"]),
        (Delivery, "SKU,Shipped,Units per case", &["2:A=15", "2:A=165"]),
        (Count, "SKU,Date,Type", &["2:A=11", "2:A=1"]),
        (Delivery, "SKU,Shipped,Received", &["2:A=15", "2:A=11"]),
        (Delivery, "Ware,Qty,Item no", &["2:11=15", "2:A=15"]),
        (Delivery, "SKU,Qty,Your SKU", &["2:A=15", "2:11=15"]),
    ] {
        let file = format!("{header}\nA,15,11\n");
        let asked = rows(&file, purpose, "");
        let maps = asked.split('\'').skip(1).step_by(2);
        assert_eq!(maps.map(|map| rows(&file, purpose, map)).collect::<Vec<_>>(), expected);
        assert!(asked.contains("\" (11)"), "{asked}");
    }
}

#[test]
fn scanner_list_needs_no_header() {
    assert_eq!(rows("PACK-6\r\n0042\r\nPACK-6\r\n", Count, ""), "1:PACK-6=1 2:0042=1 3:PACK-6=1");
    assert_eq!(rows("A;3\nB;12", Delivery, ""), "1:A=3 2:B=12");
    for file in ["A,12.00", "3,4006381333931", "A,3,4", "A,3\nB", "A\nB,3", "A,3\nB,-1"] {
        assert!(rows(file, Count, "").starts_with("Line "), "{file}");
    }
    assert!(rows("SKU\nA\n", Count, "").starts_with("No column has the single units"));
}

#[test]
fn bad_row_stops_file() {
    for (row, cause) in [
        ("B,-2", "less than 0"),
        ("B,1.5", "not a whole number"),
        ("B,1.250", "can mean 1250 or 1.250"),
        ("B,1,5", "3 cells"),
        (",4", "no SKU"),
        ("4.00638E+12,1", "shortened"),
        ("\"B,1", "never closes"),
        ("A,", "although line 2 has one"),
    ] {
        let found = rows(format!("SKU,Counted\nA,1\n{row}\n"), Count, "");
        assert!(found.starts_with("Line 3 ") && found.contains(cause), "{found}");
    }
}

#[test]
fn empty_counts_and_closing_lines_are_reported() {
    let text = "May\nSKU,Name,Counted\n,Aisle 1,\nA,Vase,\n7,Total,2\nTOTAL,Soap,1\n,Total:,3\n";
    assert_eq!(rows(text, Count, ""), "5:7=2 6:TOTAL=1");
    let file = read(text.as_bytes(), Count, &StockOptions::default(), None).unwrap();
    assert_eq!((file.blank, file.left_out), (vec![(4, "A".into())], vec!["Name".into()]));
    assert!(file.notes[0].contains("line 7") && file.notes[1].contains("line 4 (A)"));
    assert!(rows("SKU,On hand,Counted\nA,5,\n", Count, "").contains("no row with"));
}

#[test]
fn forms_of_catalogs_are_read() {
    let text = "Artikelnummer;Menge\r\nTür;12,00\r\nSumme;12\r\n";
    let cell = |text| format!("<c t=\"str\"><v>{text}</v></c>");
    let [sku, units, door] = ["SKU", "Qty", "Tür"].map(cell);
    let sheet = format!("<row>{sku}{units}</row><row>{door}<c><v>12</v></c></row>");
    for file in [gzip(text.as_bytes()), workbook(&[("Note", &sheet)], ">")] {
        assert_eq!(rows(file, Delivery, ""), "2:Tür=12");
    }
    let (latin, _, _) = encoding_rs::WINDOWS_1252.encode(text);
    assert!(rows(&latin, Delivery, "").contains("Line 2 is not UTF-8."));
    let options = StockOptions { encoding: Some(encoding_rs::WINDOWS_1252), ..Default::default() };
    assert_eq!(read(&latin, Delivery, &options, None).unwrap().rows[0].sku, "Tür");
}

#[test]
fn rows_and_unpacked_bytes_are_limited() {
    let options = StockOptions { rows_max: 2, bytes_max: 100, ..Default::default() };
    assert!(read(b"A\nB\n", Count, &options, None).is_ok());
    for file in [b"A\nB\nC\n".to_vec(), gzip(&[b'\n'; 1000])] {
        assert!(read(&file, Count, &options, None).unwrap_err().is_too_large);
    }
}

/// The rows in a store with locations as `SKU@location=units`, or the refusal.
fn located(file: &str, purpose: Purpose, map: &str) -> String {
    let map = StockColumnMap::parse(map).unwrap();
    let locations = ["main", "Depot", "town", "north"].map(str::to_owned).into();
    let options = StockOptions { map, has_locations: true, locations, ..Default::default() };
    let show = |row: StockRow| {
        format!("{}@{}={}", row.sku, row.location.unwrap_or_default(), row.quantity)
    };
    match read(file.as_bytes(), purpose, &options, None) {
        Ok(file) => file.rows.into_iter().map(show).collect::<Vec<_>>().join(" "),
        Err(refusal) => refusal.detail,
    }
}

#[test]
fn location_column_needs_store_with_locations() {
    let file = "SKU,Filiale,Qty\nA, Town ,1\nA,van,2\nB,,3\n";
    assert_eq!(located(file, Count, ""), "A@Town=1 A@van=2 B@=3");
    assert_eq!(located(file, Count, "Filiale="), "A@=1 A@=2 B@=3");
    assert_eq!(located(file, Transfer, ""), "A@Town=1 A@van=2 B@=3");
    let plain = read(file.as_bytes(), Count, &StockOptions::default(), None).unwrap();
    assert!(plain.rows[0].location.is_none() && plain.notes[0].contains("added up"));
    assert_eq!(plain.left_out, ["Filiale"]);
}

#[test]
fn two_location_columns_need_a_map() {
    let file = "SKU,Warehouse,Location,Qty\nA,town,north,1\n";
    assert_eq!(located(&file.replace("north", "R4"), Count, ""), "A@town=1");
    assert!(located(file, Count, "").contains("Warehouse=location"));
    assert_eq!(located(file, Count, "Warehouse=location"), "A@town=1");
}

#[test]
fn partial_count_is_refused_per_location() {
    let file = "SKU,Location,Counted\nA,town,1\nA,van,\n";
    assert_eq!(located(file, Count, ""), "A@town=1");
    assert!(located(&file.replace("van", "Town"), Count, "").contains("although line 2"));
}

#[test]
fn shopify_inventory_needs_no_map() {
    let file = "Handle,Option1 Value,SKU,Location,Available,On hand (current),On hand (new)\n\
                cap,Default Title,'70412,Shop,9,10,\n\
                cap,Default Title,'70412,Van,not stocked,not stocked,\n\
                vase,Small,,Van,-2,-2,";
    assert_eq!(located(file, Count, ""), "70412@Shop=10 70412@Van=0 vase/Small@Van=0");
    assert_eq!(located(&format!("{file}4"), Count, ""), "vase/Small@Van=4");
    let older = "Handle,SKU,Location,Committed,Available,On hand\ncap,A,Shop,1,2,3";
    assert_eq!(located(older, Count, ""), "A@Shop=3");
    assert!(located("Handle,SKU,COO,Shop,Van\ncap,A,,1,2", Count, "").contains("All states"));
}

#[test]
fn own_export_needs_no_map() {
    let header = "item,sku,title,location,pooled,on_hand,unbooked,safety_stock";
    let row = "5,A,1984,town,true,3,0,1";
    let file = format!("{header}\n{row}\n6,,Mug,town,true,3,0,1");
    assert_eq!(located(&file, Count, ""), "A@town=3 item 6@town=3");
    assert_eq!(located(&file, Safety, ""), "A@town=1 item 6@town=1");
    assert_eq!(located(&format!("{header},Counted\n{row},2"), Count, ""), "A@town=2");
    assert!(located(&format!("{header},Anna\n{row},2"), Count, "").contains("unclear"));
    let later = format!("{header},bound_to_location,available_at_location\n{row},1,2");
    assert_eq!(located(&later, Count, ""), "A@town=3");
}

#[test]
fn values_show_the_column_of_locations() {
    let file = "SKU,Ship To,Quantity\nA,town,3\nA,North,4\n";
    assert_eq!(located(file, Delivery, ""), "A@town=3 A@North=4");
    assert!(located(&file.replace("Ship To", "From"), Delivery, "").contains("'From=location'"));
    let options = StockOptions { has_locations: true, ..Default::default() };
    let rows =
        read(b"SKU,From,To,Quantity\nA,main,port,3\n", Transfer, &options, None).unwrap().rows;
    assert_eq!((rows[0].from.as_deref(), rows[0].to.as_deref()), (Some("main"), Some("port")));
}

#[test]
fn each_column_of_a_location_is_booked() {
    assert_eq!(
        located("SKU,Depot,Qty town\nA,1,2\nB,,3", Count, ""),
        "A@Depot=1 A@town=2 B@town=3"
    );
    let total = "SKU,Depot,Town,Quantity\nA,1,2,3";
    let asked = located(total, Delivery, "");
    let maps = asked.split('\'').skip(1).step_by(2).map(|map| located(total, Delivery, map));
    assert_eq!(maps.collect::<Vec<_>>(), ["A@=3", "A@Depot=1 A@town=2"]);
}

const SQUARE: &str = "Token,Item Name,Variation Name,SKU,Price,Stockable,Current Quantity Depot,\
                      New Quantity Depot,Current Quantity Town,New Quantity Town\n\
                      1,Vase,Regular,VASE,10.00,,6,,-1,\n2,Mat,Regular,,4.00,,,,5,\n\
                      3,Wrap,Regular,WRAP,variable,,0,,0,\n4,Card,Regular,CARD,1.00,,,,,";

#[test]
fn export_of_a_till_is_read_like_its_import() {
    let all = "VASE@Depot=6 VASE@town=0 Mat@Depot=0 Mat@town=5 WRAP@Depot=0 WRAP@town=0";
    assert_eq!(located(SQUARE, Count, ""), all);
    assert_eq!(rows(SQUARE, Count, ""), "2:VASE=6 2:VASE=0 3:Mat=0 3:Mat=5 4:WRAP=0 4:WRAP=0");
    let file = read(SQUARE.as_bytes(), Count, &StockOptions::default(), None).unwrap();
    assert!(file.rows.iter().all(|row| row.is_optional == (row.sku == "WRAP")));
    assert_eq!(located(&SQUARE.replace(",5,", ",5,4"), Count, ""), "Mat@town=4");
    assert!(located(&SQUARE.replace("Town", "Port"), Count, "").contains("store does not have"));
}

#[test]
fn products_that_share_a_sku_are_not_added_up() {
    let file = "Handle,SKU,Location,On hand\nbrooch,J-7,Depot,1\nring,J-7,Depot,1";
    assert!(located(file, Count, "").starts_with("Line 3 cannot be read: it has the SKU J-7"));
    let sizes = "SKU,Size,Counted\nA,S,1\nA,M,2";
    assert!(rows(sizes, Count, "").contains("map='Size='"));
    assert_eq!(rows(sizes, Count, "Size="), "2:A=1 3:A=2");
}

#[test]
fn one_run_names_all_refused_rows() {
    let found = rows(format!("SKU,Counted\n,1\nA,1\n{}", "B,-1\n".repeat(31)), Count, "");
    assert_eq!(found.matches("cannot be read").count(), 30);
    assert!(found.starts_with("Line 2 ") && found.ends_with("the lines 33, 34."), "{found}");
}

#[test]
fn doubtful_values_are_asked_about() {
    let file = "SKU,Qty,Made in\nA,4,North";
    let asked = located(file, Delivery, "");
    let maps = asked.split('\'').skip(1).step_by(2).map(|map| located(file, Delivery, map));
    assert_eq!(maps.collect::<Vec<_>>(), ["A@North=4", "A@=4"]);
    assert_eq!(rows("SKU,Qty,Notes,Variance\nA,4,-,-1", Count, ""), "2:A=4");
}

#[test]
fn new_quantity_wins_in_a_store_with_one_location() {
    let file = "Token,Item Name,Variation Name,SKU,Price,Current Quantity Shop,New Quantity Shop\n\
                1,Vase,Regular,VASE,10.00,6,2";
    assert_eq!(rows(file, Count, ""), "2:VASE=2");
}

#[test]
fn full_count_leaves_no_row_out() {
    let options = StockOptions { is_full: true, ..Default::default() };
    let refusal = read(b"SKU,Counted\nA,1\nB,\n", Count, &options, None).unwrap_err();
    assert!(refusal.detail.starts_with("Line 3 cannot be read: a full count"), "{refusal:?}");
}

#[test]
fn near_misses_are_asked_about() {
    for (file, expected) in [
        ("SKU,Depot,Town,Nrth\nA,1,2,4", "add map='Nrth='"),
        ("SKU,Qty,UOM\nA,2,Case of 12", "may count packs"),
        ("SKU,Quantity,Units/Case\nA,2,12", "Units/Case=pack"),
    ] {
        assert!(located(file, Delivery, "").contains(expected), "{file}");
    }
    assert_eq!(rows("SKU,Qty,UOM\nA,2,each", Delivery, ""), "2:A=2");
}

#[test]
fn count_takes_the_stock_of_an_import() {
    let file = "ID,Type,SKU,Name,Published,In stock?,Stock,Regular price,Categories,Parent\n\
                7,simple,A,Vase,1,1,4,10.00,Home,";
    assert_eq!(rows(file, Count, ""), "2:A=4");
}
