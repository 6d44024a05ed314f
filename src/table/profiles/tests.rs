//! The exports of other shops.

use crate::{
    ColumnMap, Content, Options,
    tests::{expect_rows, options, read, shown},
};

const SHOPIFY: &str = "Handle,Title,Type,Published,Option2 Value,Option1 Value,Variant SKU,\
                       Variant Inventory Tracker,Variant Inventory Qty,Variant Price,Status\n";
const WOOCOMMERCE: &str = "ID,Type,SKU,Name,Published,In stock?,Stock,Regular price,Categories,\
                           Parent,Attribute 1 value(s),Attribute 2 value(s)\n";

/// The rows with the switches that are off, and the notes.
pub(super) fn items(file: &str, map: &str) -> (Vec<String>, String) {
    let options = Options { map: ColumnMap::parse(map).unwrap(), ..options() };
    let (rows, notes) = read(file.as_bytes(), options).unwrap();
    let items = rows.iter().zip(shown(&rows)).map(|(row, mut text)| {
        if let Ok(Content::Item(item)) = &row.content {
            text += if item.optional.active == Some(false) { " inactive" } else { "" };
            text += if item.optional.track_stock == Some(false) { " untracked" } else { "" };
        }
        text
    });
    (items.collect(), notes.join("\n"))
}

#[test]
fn shopify_variants_become_items() {
    let file = format!(
        "{SHOPIFY}cap,Cap,,true,,Default Title,'70412-A,shopify,-2,19.00,active\n\
         cap,,,,,,,,,,\n\
         vase,Vase,Home,TRUE,Red,Small,,shopify,3,12.00,active\n\
         coat,Coat,Coats,true,,M,COAT-M,shopify,4,0.00,draft\n\
         coat,,,,,L,COAT-L,shopify,4,0.00,\n\
         vase,,,,Red,Large,,,2,18.00,\n\
         hat,Hat,Hats,false,,Default Title,,shopify,1,5.00,active\n"
    );
    let (rows, notes) = items(&file, "");
    assert_eq!(
        rows,
        [
            "2 -|Cap|Uncategorized|1900|0|70412-A",
            "4 -|Vase - Small / Red|Home|1200|3|vase/Small/Red",
            "5 -|Coat - M|Coats|0|4|COAT-M inactive",
            "6 -|Coat - L|Coats|0|4|COAT-L inactive",
            "7 -|Vase - Large / Red|Home|1800|2|vase/Large/Red untracked",
            "8 -|Hat|Hats|500|1|hat inactive",
        ]
    );
    for words in [
        "without a category: 1, on line 2",
        "below 0: 1, on line 2",
        "without a SKU: 3, the first on line 4",
        "does not sell: 3, the first on line 5",
        "does not count: 1, on line 7",
    ] {
        assert!(notes.contains(words), "{words}: {notes}");
    }
    let (rows, _) = items(&file, "Handle=sku,Variant SKU=,Status=,Variant Inventory Tracker=");
    assert_eq!(
        rows[3..5],
        ["6 -|Coat - L|Coats|0|4|coat/L", "7 -|Vase - Large / Red|Home|1800|2|vase/Large/Red"]
    );
}

/// A web page sends back all columns that it has shown.
#[test]
fn map_of_reported_columns_changes_nothing() {
    for file in [
        format!("{SHOPIFY}coat,Coat,Coats,true,,M,,,4,1,draft\ncoat,,,,,L,,shopify,4,1,\n"),
        format!("{WOOCOMMERCE}1,variable,,A,-1,1,,,T,,,\n2,variation,,A,1,1,,5,,id:1,S,Red\n"),
        "Handle,Title,Option1 Value,SKU,Location,On hand\na,A,S,,X,1\na,A,S,,Y,2\n".to_owned(),
    ] {
        let columns = crate::open(file.as_bytes(), options()).unwrap().header().columns;
        let pairs = columns.into_iter().map(|it| it.name + "=" + &it.field.unwrap_or_default());
        assert_eq!(items(&file, &pairs.collect::<Vec<_>>().join(",")), items(&file, ""));
    }
}

#[test]
fn shopify_inventory_adds_up_locations() {
    expect_rows(
        b"Handle,Title,Option1 Value,SKU,Location,Available,On hand (current),On hand (new)\n\
          cap,Cap,Default Title,'70412,Shop,9,10,\n\
          cap,Cap,Default Title,'70412,Van,not stocked,not stocked,\n\
          cap,Cap,Default Title,'70412,Depot,0,0,5\n\
          hat,Hat,Default Title,'70412,Shop,1,1,\n\
          hat,Hat,Default Title,'70412,Depot,x,x,\n\
          vase,Vase,Small,,Shop,3,3,\n\
          vase,Vase,Small,,Van,-2,-2,\n\
          vase,Vase,Small,,Depot,4,4,",
        &[
            "2 -|-|-|-|15|70412",
            "6 On hand (current): \"x\" is not a whole number",
            "7 -|-|-|-|5|vase/Small",
        ],
    );
}

#[test]
fn woocommerce_variations_become_items() {
    let file = format!(
        "{WOOCOMMERCE}31,variation,SH-S,Shirt,1,1,4,25,,SH,S,Red\n\
         30,variable,SH,Shirt,1,1,30,,Wear,,\"S, M\",Red\n\
         32,variation,SH-M,,1,1,parent,25,,id:30,M,Red\n\
         33,variation,SH-L,\"Shirt - L, Red\",1,1,'-2,25,,SH,L,Red\n\
         40,variable,CO,Coat,'-1,1,,,Wear,,M,\n\
         41,\"variation, virtual\",CO-M,Coat - M,1,0,,9,,CO,M,\n\
         50,simple,MUG,Mug,1,1,,8,Kitchen,,Blue,\n\
         51,external,PEN,Pen,1,1,3,8,Office,,,\n\
         52,simple,NEW,New,0,1,3,,Office,,,\n\
         53,variation,X-S,X - S,1,1,3,8,,X,S,\n"
    );
    let (rows, notes) = items(&file, "");
    assert_eq!(
        rows[..6],
        [
            "2 31|Shirt - S / Red|Wear|2500|4|SH-S",
            "4 32|Shirt - M / Red|Wear|2500|-|SH-M",
            "5 33|Shirt - L, Red|Wear|2500|0|SH-L",
            "7 41|Coat - M|Wear|900|-|CO-M inactive",
            "8 50|Mug|Kitchen|800|-|MUG untracked",
            "9 51|Pen|Office|800|3|PEN inactive",
        ]
    );
    assert!(rows[6].starts_with("11 : is a variation of \"X\", whose row"), "{rows:?}");
    for words in ["stock of their product: 1, on line 4", "without a price: 1, on line 10"] {
        assert!(notes.contains(words), "{words}: {notes}");
    }
}

#[test]
fn woocommerce_is_known_in_each_language() {
    for header in [
        "ID;Typ;Artikelnummer;Name;Veröffentlicht;Lager;Regulärer Preis;Kategorien;\
         Übergeordnetes Produkt;Attribut 1 Wert(e)",
        "ID;Type;UGS;Nom;Publié;Stock;Tarif régulier;Catégories;Parent;Valeur(s) de l’attribut 1",
        "ID;Tipo;SKU;Nombre;Publicado;Inventario;Precio normal;Categorías;Superior;\
         Valor(es) del atributo 1",
        "ID;Type;Artikelnummer;Naam;Gepubliceerd;Voorraad;Reguliere prijs;Categorieën;Hoofd;\
         Attribuut 1 waarde(n)",
    ] {
        let file =
            format!("{header}\n1;variable;T;Trui;0;;;K;;S\n2;variation;T-S;Trui;1;4;1,20;;T;S");
        assert_eq!(items(&file, "").0, ["3 2|Trui - S|K|120|4|T-S inactive"], "{header}");
        assert!(crate::open(file.as_bytes(), options()).unwrap().has_foreign_numbers());
    }
}

#[test]
fn variations_find_any_of_many_products() {
    let products = (0..12_000).map(|id| format!("{id},variable,P{id},A,1,1,,,T{id},,,\n"));
    let file = format!(
        "{WOOCOMMERCE}{}20000,variation,V,A - S,1,1,1,1,,P11999,S,\n",
        products.collect::<String>()
    );
    assert_eq!(items(&file, "").0, ["12002 20000|A - S|T11999|100|1|V"]);
}

#[test]
fn magento_withholds_units_marked_out_of_stock() {
    let file =
        "sku,attribute_set_code,name,price,qty,is_in_stock\nA,Top,Tee,29,100,0\nB,Top,Bag,5,0,0";
    let expected = ["2 -|Tee|-|2900|100|A inactive", "3 -|Bag|-|500|0|B"];
    assert_eq!(items(file, "").0, expected);
}

#[test]
fn magento_sells_simple_products() {
    let file = "sku,store_view_code,attribute_set_code,product_type,categories,name,product_online,\
                price,qty,manage_stock,use_config_manage_stock,configurable_variations\n\
                A-S,,Top,simple,,Tee-S,1,29.0000,100.0000,0,1,\n\
                A-S,de,Top,simple,,Hemd-S,,,,,,\n\
                A,,Top,configurable,\"Default Category/Men/Tees,Default Category\",Tee,1,29,0,0,1,\
                \"sku=A-S,size=S|sku=A-M,size=M\"\n\
                B,,Bag,virtual,\"Gear\nBags\",Bag,2,5,0,0,0,\n";
    let (rows, notes) = items(file, "");
    assert_eq!(
        rows,
        ["2 -|Tee-S|Men/Tees|2900|100|A-S", "5 -|Bag|Gear/Bags|500|0|B inactive untracked"]
    );
    assert!(
        notes.contains("store view: 1, on line 3") && notes.contains("other ones: 1"),
        "{notes}"
    );
}

#[test]
fn stock_is_that_of_all_or_mapped_locations() {
    let file = "Token,Item Name,Variation Name,SKU,Category,Price,Archived,Current Quantity Shop,\
                Current Quantity Van 2\n\
                A,Tea,Regular,T-1,Drinks,2.50,N,8,-3\nB,Cake,Slice,,Food,3.00,Y,,No\n\
                C,Tip,Regular,,,variable,N,,\n";
    let cake = "3 -|Cake - Slice|Food|300|-|Cake - Slice inactive untracked";
    assert_eq!(items(file, "").0, ["2 -|Tea|Drinks|250|5|T-1", cake]);
    let cake = cake.trim_end_matches(" untracked");
    assert_eq!(items(file, "Current Quantity Shop=stock").0, ["2 -|Tea|Drinks|250|8|T-1", cake]);
}

/// The last products are beyond the sample, so only the next row shows their variants.
#[test]
fn wix_product_with_variants_is_no_item() {
    let mut file = "handleId,fieldType,name,collection,sku,price,surcharge,visible,inventory,\
                    productOptionDescription1\n"
        .to_owned();
    for n in 0..400 {
        file += &format!(
            "p{n},Product,Cap,Hats,,10.0,,true,InStock,#f00:Red;Blue\n\
             p{n},Variant,,,,,-1.5,true,3,#f00:Red\n\
             q{n},Product,Mug,Home,M{n},8.0,,false,OutOfStock,S;L\n"
        );
    }
    let rows = items(&file, "").0;
    let last = ["1200 -|Cap - Red|Hats|850|3|p399/Red", "1201 -|Mug|Home|800|0|M399 inactive"];
    assert_eq!(rows[798..], last);
}

#[test]
fn values_settle_columns_of_any_table() {
    let head = "ID,SKU,Name,Title,Category,Price,Stockable\n";
    let row = |title: &str| format!("0a1b2c3d-0000-4000-8000-000000000001,,{title},,Home,2,Y\n");
    assert_eq!(items(&(head.to_owned() + &row("Mug")), "").0, ["2 -|Mug|Home|200|-|Mug"]);
    let long = ["a", "b"].map(|end| row(&("ä".repeat(150) + end))).concat();
    let rows = items(&(head.to_owned() + &long), "").0;
    let [one, other] = [0, 1].map(|at| rows[at].rsplit('|').next().unwrap());
    assert!(one != other && one.len() <= 200, "{one}");
}

/// Each file has physical and other goods that are not counted, and then both with a count.
#[test]
fn only_uncounted_physical_goods_get_shipping_flag() {
    let shopify = "a,A,1,,TRUE\nb,B,1,,false\nc,C,1,shopify,true\nd,D,1,shopify,false";
    for (header, rows) in [
        ("Handle,Title,Variant Price,Variant Inventory Tracker,Variant Requires Shipping", shopify),
        ("URL handle,Title,Price,Inventory tracker,Requires shipping", shopify),
        (
            "Type;SKU;Regular price;In stock?;Stock",
            "simple, downloadable;a;1;1;\nsimple, downloadable, virtual;b;1;1;\nsimple;c;1;1;3\n\
             simple, virtual;d;1;1;3",
        ),
        (
            "sku,product_online,price,product_type,manage_stock",
            "a,1,1,simple,0\nb,1,1,downloadable,0\nc,1,1,simple,1\nd,1,1,virtual,1",
        ),
    ] {
        let rows = read(format!("{header}\n{rows}").as_bytes(), options()).unwrap().0;
        let flags = rows.into_iter().map(|row| match row.content {
            Ok(Content::Item(item)) => item.optional.requires_shipping,
            other => panic!("{header}: {other:?}"),
        });
        assert_eq!(flags.collect::<Vec<_>>(), [Some(true), None, None, None], "{header}");
    }
}
