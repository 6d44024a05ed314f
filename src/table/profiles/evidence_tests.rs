//! Catalogs whose values show more than the names of their columns.

use super::tests::items;
use crate::tests::{options, read};

/// The maps that the refusal of a file offers.
fn offered(file: &str) -> Vec<String> {
    let asked = read(file.as_bytes(), options()).unwrap_err().detail;
    let maps = asked.split("map='").skip(1);
    maps.map(|rest| rest.split('\'').next().unwrap().to_owned()).collect()
}

#[test]
fn numbered_catalog_keeps_the_shops_skus() {
    let file = "id,name,retailer_sku,vendor_sku,price,stock\n501,Mug,MUG,V-1,4.00,3\n";
    assert_eq!(offered(file), ["retailer_sku=sku", "retailer_sku="]);
    assert_eq!(items(file, "retailer_sku=sku").0, ["2 501|Mug|-|400|3|MUG"]);
    assert_eq!(items(file, "retailer_sku=").0, ["2 501|Mug|-|400|3|-"]);
    assert_eq!(items(&file.replace("retailer", "parent"), "").0, ["2 501|Mug|-|400|3|-"]);
}

#[test]
fn full_column_wins_over_sparse_barcodes() {
    for name in ["default_code", "Cod. art."] {
        let file = format!("{name},name,price,barcode\nP1,Pot,9,\nL2,Lid,2,\nP3,Pan,8,20000011\n");
        assert_eq!(offered(&file)[0], format!("{name}=sku"));
    }
}

#[test]
fn codes_with_gaps_are_still_offered() {
    let file = "Nome,Prezzo,Interno\nVaso,4,H-9\nTazza,2,\nPiatto,3,\n";
    assert_eq!(offered(file), ["Interno=sku", "(none)=sku", "(none)=topic"]);
    assert_eq!(items(file, "(none)=sku,(none)=topic").0[1], "3 -|Tazza|-|200|-|Tazza");
}

#[test]
fn answers_can_be_joined_in_any_order() {
    for rest in ["Riferimento interno\nVaso,4.00,10.00,V1", "Note\nVaso,4.00,10.00,bello"] {
        let file = format!("Nome,Costo,Prezzo di Vendita,{rest}\n");
        let [_, price, key] = &offered(&file)[..] else { panic!("{:?}", offered(&file)) };
        for map in [format!("{price},{key}"), format!("{key},{price}")] {
            assert!(items(&file, &map).0[0].starts_with("2 -|Vaso|-|1000|"), "{map}");
        }
    }
}

#[test]
fn equal_rows_can_be_parts_of_a_stock() {
    let stove = "place,sku,quantity\nmain,STOVE,3\ntown,STOVE,3\n";
    for (rope, expected) in [("", None), ("main,ROPE,0\ntown,ROPE,7\n", Some([2, 3]))] {
        let mut reader = crate::open(format!("{stove}{rope}").as_bytes(), options()).unwrap();
        let row = reader.next().unwrap().unwrap();
        let Ok(crate::Content::Item(item)) = row.content else { panic!("{row:?}") };
        assert_eq!(reader.contradiction(&item), expected);
    }
}

#[test]
fn bigcommerce_variants_become_items() {
    let file = "Item Type,Product ID,Product Name,Product Type,Product Code/SKU,Price,Cost Price,\
                Product Visible?,Track Inventory,Current Stock Level,Category\n\
                Product,12,Scarf,P,SCARF,31.00,11.00,Y,by option,9,Wear\n\
                \"  SKU\",201,[S]Color=Grey,,SCARF-GREY,,0.00,,,2,\n\
                \"  SKU\",202,\"[CS]Color=Red:#f00,[RB]Size=L\",,SCARF-RED,33.00,0.00,,,7,\n\
                \"  Rule\",7,,,SCARF-GREY,[ADD]2.00,,Y,,,\n\
                Product,13,Cap,P,CAP,9.00,3.00,N,by product,4,Wear\n\
                \"  SKU\",203,[S]Color=Grey,,CAP-GREY,,0.00,,,0,\n\
                Product,14,Card,D,CARD,5.00,0.00,Y,none,0,Gifts\n";
    let (mut rows, notes) = items(file, "");
    assert!(rows.remove(2).starts_with("5 : is a rule"), "{rows:?}");
    let expected = [
        "3 -|Scarf - Grey|Wear|3100|2|SCARF-GREY",
        "4 -|Scarf - Red / L|Wear|3300|7|SCARF-RED",
        "6 -|Cap|Wear|900|4|CAP inactive",
        "8 -|Card|Gifts|500|0|CARD untracked",
    ];
    assert_eq!(rows, expected);
    assert!(notes.contains("share the stock of their product: 1, on line 7"), "{notes}");
}
