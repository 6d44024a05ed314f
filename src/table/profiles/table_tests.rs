//! The rules for a table of any program, and the shops that need little else.

use super::tests::items;
use crate::{
    Content, STOCK_COMMANDS,
    tests::{options, read},
};

fn refusal(file: &str) -> String {
    read(file.as_bytes(), options()).unwrap_err().detail
}

#[test]
fn count_beside_stock_is_asked_about() {
    let file = "SKU,On hand,Counted\nVASE,15,11\nBOWL,15,0\n";
    let asked = refusal(file);
    assert!(asked.starts_with(STOCK_COMMANDS) && asked.contains("\"Counted\" (11; 0)"), "{asked}");
    let maps = asked.split('\'').skip(1).step_by(2);
    let found: Vec<_> = maps.map(|map| items(file, map).0.remove(0)).collect();
    assert_eq!(found, ["2 -|-|-|-|15|VASE", "2 -|-|-|-|11|VASE"]);
}

#[test]
fn delivery_points_to_its_command() {
    for file in ["SKU,Quantity\nA,12", "SKU,Name,Price,Qty\nA,Vase,4,12"] {
        assert!(items(file, "").1.contains(STOCK_COMMANDS), "{file}");
    }
    for file in ["SKU,Name,Price,Delivered\nA,Vase,4,12", "SKU,Qty received\nA,12", "A\nB\n"] {
        let asked = refusal(file);
        assert!(
            asked.starts_with(STOCK_COMMANDS)
                && !asked.contains("=stock")
                && !asked.contains("or stock"),
            "{asked}"
        );
    }
}

#[test]
fn locations_add_up_or_leave_item_alone() {
    let file = "SKU,Location,Quantity\nA,Shop,6\nB,Shop,2\nA,Back,6\nB,Back,10\nB,Back,10\n\
                C,Shop,2\nC,Back,x\nD,Shop,2\nD,Back,\nE,Shop,2\nE,Back,1,5\n";
    let rows = items(file, "").0;
    assert_eq!(rows[..2], ["2 -|-|-|-|12|A", "3 -|-|-|-|12|B"]);
    assert!(rows.len() == 8 && rows[2..7].iter().all(|row| row.contains("do not add up")));
    let by_title = items("Name,Price,Room,Qty\nMug,2,Shop,6\nMug,2,Back,6", "").0;
    assert_eq!(by_title, ["2 -|Mug|-|200|12|Mug"]);
    let late = format!("{file}{}A,Van,1\n", "Z,Shop,1\n".repeat(4000));
    assert!(refusal(&late).contains("further location for the item of line 2"));
}

#[test]
fn contradiction_is_known_at_first_row() {
    let file = b"SKU,Stock\nA,2\nB,3\nC,4\nA,10\nB,3\nC,x\n";
    let mut reader = crate::open(file, options()).unwrap();
    let found = [(); 3].map(|()| match reader.next().unwrap().unwrap().content {
        Ok(Content::Item(item)) => reader.contradiction(&item),
        other => panic!("{other:?}"),
    });
    assert_eq!(found, [Some([2, 5]), None, Some([4, 7])]);
}

#[test]
fn options_join_titles_that_rows_share() {
    let one = "SKU,Product,Size,Category,Price,Qty,Reorder at\nT-S,Tee,S,Tops,9,4,2\n";
    let two = format!("{one}T-M,Tee,M,Tops,9,5,2\n");
    assert_eq!(items(&two, "").0, ["2 -|Tee - S|Tops|900|4|T-S", "3 -|Tee - M|Tops|900|5|T-M"]);
    for (file, map, title) in
        [(one, "", "Tee"), (one, "Size=title", "Tee - S"), (&two, "Size=", "Tee")]
    {
        assert_eq!(items(file, map).0[0], format!("2 -|{title}|Tops|900|4|T-S"));
    }
    assert_eq!(items("SKU,Product,Size,Price\nA,Tee,S,9", "").0, ["2 -|-|-|900|-|A"]);
    assert_eq!(items("SKU,Variant,Price\nA,Tee,9", "Variant=title").0, ["2 -|Tee|-|900|-|A"]);
    assert_eq!(items("SKU,Product,Category,Stock\nA,Tee,B,9", "").0, ["2 -|-|B|-|9|A"]);
}

#[test]
fn variants_inherit_from_row_of_product() {
    let file = "SKU,Name,Category,Color,Price\n,Cap,Hats,,10\nC-R,,,Red,\nC-B,,,Blue,12\n\
                M-R,Mug,Home,Red,5\nM-B,,,Blue,\nP,Pot\nP-R,,,Red,3\n";
    let rows = items(file, "").0;
    assert_eq!(rows[..2], ["3 -|Cap - Red|Hats|1000|-|C-R", "4 -|Cap - Blue|Hats|1200|-|C-B"]);
    assert_eq!([&rows[3], &rows[5]], ["6 Price: is empty", "8 -||Uncategorized|300|-|P-R"]);
}

#[test]
fn plain_catalog_creates_items_without_its_total() {
    let (rows, notes) = items("SKU,Name,Price,Stock\nVASE,Vase,10.00,15\nTotal,,,15\n", "");
    assert_eq!(rows, ["2 -|Vase|-|1000|15|VASE"]);
    assert!(notes.contains("new items get Uncategorized") && notes.contains("Closing"), "{notes}");
}

#[test]
fn switches_read_y_and_n() {
    let rows = items("SKU,Track\nA,Y\nB,N", "Track=track_stock").0;
    assert_eq!(rows, ["2 -|-|-|-|-|A", "3 -|-|-|-|-|B untracked"]);
}

#[test]
fn loyverse_sells_uncounted_items() {
    let file = "Handle,SKU,Name,Category,Sold by weight,Option 1 value,Cost,Track stock,\
                Price [Main],In stock [Main],Low stock [Main]\n\
                tea,1,Tea,Drinks,N,Tin,0.90,Y,2.50,14.000,2\ntea,2,,,,Cup,0.30,N,2.20,,\n";
    let expected = ["2 -|Tea - Tin|Drinks|250|14|1", "3 -|Tea - Cup|Drinks|220|-|2 untracked"];
    assert_eq!(items(file, "").0, expected);
}

#[test]
fn only_clear_column_has_reorder_point() {
    let till = "Handle,SKU,Name,Category,Sold by weight,Price [A],Low stock [A]";
    for (file, expected) in [
        ("SKU,Reorder at\nA,0", Some(0)),
        ("SKU,Low stock\nA,3", Some(3)),
        ("SKU,Stock,Min. stock\nA,9,3", Some(3)),
        ("SKU,Bestand,Mindestbestand\nA,9,3", Some(3)),
        ("SKU,Stock,Low stock\nA,3,yes", None),
        (&format!("{till}\ntea,1,Tea,Drinks,N,2.50,2"), Some(2)),
        (&format!("{till},Low stock [B]\ntea,1,Tea,Drinks,N,2.50,2,4"), None),
    ] {
        let row = crate::open(file.as_bytes(), options()).unwrap().next().unwrap().unwrap();
        let Ok(Content::Item(item)) = row.content else { panic!("{file}") };
        assert_eq!(item.optional.reorder_point, expected, "{file}");
    }
}

#[test]
fn vendure_variants_get_name_and_category() {
    let file = "name,facets,optionGroups,optionValues,sku,price,taxCategory,stockOnHand\n\
                Apron,brand:B|category:Kitchen,size|color,S|Red,S,18.00,standard,4\n\
                ,,,L|Red,L,20.00,standard,7\n";
    let expected = ["2 -|Apron - S / Red|Kitchen|1800|4|S", "3 -|Apron - L / Red|Kitchen|2000|7|L"];
    assert_eq!(items(file, "").0, expected);
}

#[test]
fn ebay_listings_keep_their_skus() {
    let file = "Item number,Title,Variation details,Custom label (SKU),Available quantity,Format,\
                Start price,Current price,Sold quantity,eBay category 1 name\n\
                1,Vase,,VASE,5,FIXED_PRICE,10.0,10.0,2,Vases\n2,Clock,,,1,AUCTION,1.0,7.0,0,Old\n\
                3,Cap,Size=S;M,CAP,3,FIXED_PRICE,8.0,8.0,0,Hats\n3,Cap,Size=M,,3,,9.0,,0,\n";
    assert_eq!(items(file, "").0, ["2 1|Vase|Vases|1000|5|VASE", "5 -|Cap - M|Hats|900|3|3/M"]);
}

#[test]
fn further_column_does_not_stop_catalog() {
    let file = |name, cell| format!("Item code,Name,Category,Price,Qty,{name}\nA,Pen,B,9,4,{cell}");
    for name in ["Count", "Shipped", "Stock on hand", "Custom label (SKU)"] {
        assert_eq!(items(&file(name, "12"), "").0, ["2 -|Pen|B|900|4|A"], "{name}");
    }
    assert_eq!(items(&file("Reorder level", "2.5"), "").0, ["2 -|Pen|B|900|4|A"]);
    assert_eq!(items("SKU,Price,Received\nA,4,2025-01-31", "").0, ["2 -|-|-|400|-|A"]);
    let mut options = options();
    options.map.sets_stock = true;
    assert!(read(file("Count", "12").as_bytes(), options).is_err());
}
