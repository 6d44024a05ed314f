//! Catalogs as spreadsheets and shops write them: their rows, and why one is refused.

use super::*;

#[test]
fn files_of_spreadsheets_are_read() {
    let two = ["2 101|Alpha|Misc|100|5|-", "3 102|Beta|Misc|200|5|-"];
    expect_rows(
        b"id,title,topic,price_cents,stock\r101,Alpha,Misc,100,5\r102,Beta,Misc,200,5\r",
        &two,
    );
    expect_rows(
        b"id,title,topic,price_cents,stock\n101,Alpha,Misc,100,5\r102,Beta,Misc,200,5\n",
        &two,
    );
    expect_rows(
        b"ItemNumber,Title,Topic,Cost,Stock\n101, \"Alpha\", \"Misc\", 1.00, 5\n102,\" B\",M,2,\n",
        &["2 101|Alpha|Misc|100|5|-", "3 102| B|M|200|-|-"],
    );
    let german =
        "ItemNumber;Title;Topic;Cost;Stock\r\n101;Café für Anfänger;Kochen;1.012,50;1.040\r\n";
    let read_german = ["2 101|Café für Anfänger|Kochen|101250|1040|-"];
    expect_rows(german.as_bytes(), &read_german);
    expect_rows(format!("\u{feff}{german}").as_bytes(), &read_german);
    expect_rows(&utf_16(&german.replace(';', "\t")), &read_german);
    expect_rows(&gzip(german.as_bytes()), &read_german);
    expect_rows(
        "Our prices,,,,\n,,,,\nTITLE,id,Category,Price (EUR),,SKU\n\
         Tea,7,Drinks,\"9,90 €\",,00042\n,,,,,\n"
            .as_bytes(),
        &["4 7|Tea|Drinks|990|-|00042"],
    );
}

#[test]
fn exports_of_other_shops_are_read() {
    expect_rows(
        b"ID,Type,SKU,Name,Published,\"In stock?\",Stock,\"Sale price\",\"Regular price\",\
          Categories,Parent\n\
          44,simple,woo-mug,\"Blue mug\",1,1,25,,9.5,\"Kitchen > Mugs\",\n\
          50,variable,shirt,Shirt,1,1,,,,Clothes,\n\
          51,variation,shirt-s,\"Shirt - S\",1,1,3,,8.25,,shirt\n\
          52,simple,'+5,'-5 % mug,1,1,3,,8,Kitchen,\n",
        &[
            "2 44|Blue mug|Kitchen > Mugs|950|25|woo-mug",
            "4 51|Shirt - S|Clothes|825|3|shirt-s",
            "5 52|-5 % mug|Kitchen|800|3|+5",
        ],
    );
    // Without the numbers of the other shop, and with a product that is named by its own.
    let file = b"ID,Type,SKU,Name,Stock,\"Sale price\",\"Regular price\",Categories,Parent\n\
                 50,variable,,Shirt,,,,Clothes,\n\
                 51,variation,shirt-s,\"Shirt - S\",,7,8.25,,id:50\n";
    let map = ColumnMap::parse("ID=").unwrap();
    let (rows, notes) = read(file, Options { map, ..options() }).unwrap();
    assert_eq!(shown(&rows), ["3 -|Shirt - S|Clothes|825|-|shirt-s"]);
    for (note, words) in notes.iter().zip(["Sale price.", "consist of", "a sale price", "a stock"])
    {
        assert!(note.contains(words), "{notes:?}");
    }
    assert_eq!(notes.len(), 4, "{notes:?}");
    expect_rows(
        b"Handle,Title,Body (HTML),Type,Option1 Name,Option1 Value,Variant SKU,\
          Variant Inventory Qty,Variant Price,Image Src\n\
          cap,Cap,\"<p>A\nhat</p>\",Hats,Title,Default Title,CAP,4,15.00,1.jpg\n\
          cap,,,,,,,,,2.jpg\n\
          shirt,Shirt,,Clothes,Size,S,SH-S,1,20.00,\n\
          shirt,,,,,M,SH-M,2,21.00,\n",
        &[
            "2 -|Cap|Hats|1500|4|CAP",
            "5 -|Shirt - S|Clothes|2000|1|SH-S",
            "6 -|Shirt - M|Clothes|2100|2|SH-M",
        ],
    );
    let map = ColumnMap::parse("Nr=id,Was=title,Wo=topic,VK=price,Notiz=").unwrap();
    let (rows, notes) =
        read(b"Nr;Was;Wo;VK;Notiz\n1;a;b;2,50;x\n", Options { map, ..options() }).unwrap();
    assert_eq!(shown(&rows), ["2 1|a|b|250|-|-"]);
    assert_eq!(notes, ["These columns were left out: Notiz."]);
}

#[test]
fn unclear_rows_are_refused_with_cause() {
    let head = "id,title,topic,price,stock\n";
    let file = format!(
        "{head}101,\"12\\\" ruler\",Misc,1.00,5\n102,\"Beta\"x,Misc,1.00,5\n\
         103,\"Gamma,Misc,3.00,5\n104,\"Delta\",Misc,3.00,5\n105,\"Oak\nchair\",Misc,1,1\n\
         1.23E+12,Zeta,Misc,1,1\n107,Eta,Misc\n108,Theta,Misc,1,1,extra\n109,Iota,Misc,n/a,1\n"
    );
    expect_rows(
        file.as_bytes(),
        &[
            "2 : has text after a closing quote: \"ruler\\\",Misc,1.00,5\"...",
            "3 : has text after a closing quote: \"x,Misc,1.00,5\"; a quote within a quoted \
             cell is written twice",
            "4 : a quote opens on line 4 and closes on line 5; one may be missing...",
            "6 title: continues over 2 lines; a quote may be missing...",
            "8 id: a spreadsheet has shortened the number to \"1.23E+12\"...",
            "9 : has 3 fields instead of 5",
            "10 : has 6 fields instead of 5",
            "11 price: \"n/a\" is not a number",
        ],
    );
    expect_rows(
        b"sku,title,topic,price\n4.00638E+12,a,b,2\n",
        &["2 sku: \"4.00638E+12\" is a long number..."],
    );
    expect_rows(
        format!("{head}1,a,b,1.234,1\n").as_bytes(),
        &["2 price: \"1.234\" can mean 1234 or 1.234..."],
    );
    expect_rows(
        b"id;title;topic;price;;\n1;a;b;2;;\n2;a;b;2;;x\n",
        &["2 1|a|b|200|-|-", "3 : has \"x\" in column 6, which has no name..."],
    );
    // The mark shows that the file is UTF-8, so only the damaged row is refused.
    expect_rows(
        b"\xef\xbb\xbfid,title,topic,price\n1,a,b,2\n2,\xcf\xf0\xe8\xe2\xe5\xf2,b,2\n",
        &["2 1|a|b|200|-|-", "3 : is not UTF-8; save the file as \"CSV UTF-8\"..."],
    );
}

#[test]
fn unclear_files_are_refused_with_cause() {
    for (file, cause) in [
        (
            b"id,title,topic,price_cents,stock\n1,a,b,9,5\n2,a,b,12.50,5\n".to_vec(),
            "On line 3, price_cents is \"12.50\", but the column is in cents",
        ),
        (b"id,title,topic,price_cents\n1,a,b,2.499\n".to_vec(), "in cents"),
        (b"".to_vec(), "is empty"),
        (b"PK\x03\x04 and more".to_vec(), "damaged or cut off"),
        (b"\xd0\xcf\x11\xe0 and more".to_vec(), "old Excel workbook"),
        (gzip(b"id,title")[..15].to_vec(), "gzip file is damaged"),
        (utf_16("id,title,topic,price")[..21].to_vec(), "not valid UTF-16LE"),
        (b"[{\"id\":1},".to_vec(), "cut off"),
        (b"color,size\n1,2\n".to_vec(), "\"color\" is unknown"),
        (b"<table><tr><td>id</td></tr></table>".to_vec(), "a web page or XML"),
    ] {
        let refusal = read(&file, options()).expect_err(cause);
        assert!(refusal.detail.contains(cause), "{refusal:?}");
    }
    let refusal = read(b"id=5", Options { is_json: true, ..options() }).unwrap_err();
    assert!(refusal.detail.contains("not JSON"), "{refusal:?}");
}

#[test]
fn metadata_and_backorder_limit_are_read() {
    let file = "id;Metadata;backorder_limit\n1;\"{\"\"size\"\":\"\"M\"\"}\";5\n2;;\n3;red;1\n";
    let (rows, _) = read(file.as_bytes(), options()).unwrap();
    let values = |row: &Row| match &row.content {
        Ok(Content::Item(item)) => (item.optional.metadata.clone(), item.optional.backorder_limit),
        other => panic!("{other:?}"),
    };
    let metadata: pygmy_client::api::Metadata = [("size", "M")].into_iter().collect();
    assert_eq!(values(&rows[0]), (Some(metadata), Some(5)));
    assert_eq!(values(&rows[1]), (None, None));
    assert!(shown(&rows)[2].contains("Metadata: is not a JSON object of strings"), "{rows:?}");
}

#[test]
fn switches_are_read_under_exact_names() {
    let values = |file: &str, row: usize| {
        let (rows, _) = read(file.as_bytes(), options()).unwrap();
        match &rows[row].content {
            Ok(Content::Item(item)) => {
                Ok((item.stock, item.optional.active, item.optional.track_stock))
            }
            _ => Err(shown(&rows)[row].clone()),
        }
    };
    let file = "id,On hand,active,track_stock\n1,5,TRUE,no\n2,,0,Yes\n3,,,\n4,,maybe,1\n";
    assert_eq!(values(file, 0), Ok((Some(5), Some(true), Some(false))));
    assert_eq!(values(file, 1), Ok((None, Some(false), Some(true))));
    assert_eq!(values(file, 2), Ok((None, None, None)));
    assert!(values(file, 3).unwrap_err().contains("is not one of true, false"));
    let foreign = "id,on_hand,Active,Activo,Track stock\n1,5,draft,no,no\n";
    assert_eq!(values(foreign, 0), Ok((Some(5), None, None)));
}

#[test]
fn skus_are_read_as_the_shop_sees_them() {
    let file = "SKU,Stock\n'70412,1\n\"=\"\"00123\"\"\",1\n=\"007\",1\n\
                \"A-1 \",1\nA\u{200b}-2,1\n'n,1\n";
    let (rows, _) = read(file.as_bytes(), options()).unwrap();
    let skus = shown(&rows).join("\n");
    let skus: Vec<_> = skus.lines().filter_map(|row| row.rsplit('|').next()).collect();
    assert_eq!(skus, ["70412", "00123", "007", "A-1", "A-2", "'n"]);
    expect_rows(b"sku,stock\n\"A-1 \",1\n", &["2 -|-|-|-|1|A-1"]);
    // An exact export reads back.
    expect_rows(b"id,sku\n1,\"A-1 \"\n2,'70412\n", &["2 1|-|-|-|-|A-1 ", "3 2|-|-|-|-|'70412"]);
}

#[test]
fn catalog_of_other_program_gets_keys_and_topics() {
    expect_rows(b"title,topic,price\nTea,Drinks,2\n", &["2 -|Tea|Drinks|200|-|Tea"]);
    expect_rows(b"SKU,Name,Category,Price,Qty\nT,Tea,,2,-3\n", &["2 -|Tea|Uncategorized|200|0|T"]);
}

#[test]
fn other_currency_is_refused() {
    let read = |of_store: Option<&str>, file: &str| {
        let options = Options { currency: of_store.map(str::to_owned), ..options() };
        read(file.as_bytes(), options).map_or_else(|why| vec![why.detail], |(rows, _)| shown(&rows))
    };
    for (of_store, file, expected) in [
        (Some("EUR"), "id;price\n1;4900 HUF", &["is in HUF, but the store has EUR"][..]),
        (Some("EUR"), "id;price\n1;2 €\n2;$3\n3;4", &["|200|", "USD or the like, but", "|400|"]),
        (Some("CAD"), "id;price\n1;$2\n2;US$3", &["|200|", "is in USD, but the store has CAD"]),
        (Some("DKK"), "id;price\n1;2 kr.\n2;KRW 3", &["|200|", "is in KRW"]),
        (None, "id;price\n1;$12.00\n2;¥1200", &["|1200|", "but line 2 has USD or the like"]),
        (Some("GBP"), "id;Preis (USD)\n1;2", &["\"Preis (USD)\" is in USD, but the store has GBP"]),
        (None, "id;Preis in €\n1;2 CHF", &["is in CHF, but the header has EUR"]),
        (Some("EUR"), "id;Price;Currency\n1;2;eur\n2;3;THB", &["|200|", "is in THB"]),
    ] {
        let found = read(of_store, file);
        assert_eq!(found.len(), expected.len(), "{found:?}");
        assert!(found.iter().zip(expected).all(|(row, words)| row.contains(words)), "{found:?}");
    }
}

#[test]
fn end_of_cut_file_is_reported() {
    let head = "id,title,topic,price,stock\n1,a,b,2,5\n";
    let first = "2 1|a|b|200|5|-";
    for (end, fault) in [
        ("2,Long ti", "3 : has 2 fields instead of 5; the file ends here and may be cut off"),
        ("2,\"Long ti", "3 : has a quote that opens a cell and never closes it; the file ends..."),
        ("2,Long\n", "3 : has 2 fields instead of 5"),
    ] {
        expect_rows(format!("{head}{end}").as_bytes(), &[first, fault]);
    }
}

#[test]
fn client_decides_what_file_leaves_open() {
    let file = b"id;title;topic;price\n1;\xe8;b;1.234\n";
    for (decimal, cents) in [(DecimalMark::Comma, Some("123400")), (DecimalMark::Point, None)] {
        let encoding = encoding("windows-1250");
        let options = Options { decimal: Some(decimal), encoding, ..options() };
        let (rows, notes) = read(file, options).unwrap();
        match cents {
            Some(cents) => assert_eq!(shown(&rows), [format!("2 1|č|b|{cents}|-|-")]),
            None => assert!(shown(&rows)[0].contains("more than 2 decimal places"), "{rows:?}"),
        }
        assert!(notes.is_empty(), "{notes:?}");
    }
}

#[test]
fn json_is_read_by_its_content() {
    let line = "{\"id\": 101}";
    for file in [
        format!("{line}\n\n  \r\n{line}\r\n"),
        format!("\u{feff}{line}\r{line}"),
        format!("[{line},\n{line}]"),
    ] {
        for is_json in [true, false] {
            let (rows, _) = read(file.as_bytes(), Options { is_json, ..options() }).unwrap();
            let texts: Vec<_> = shown(&rows).iter().map(|row| row[2..].to_owned()).collect();
            assert_eq!(texts, [line, line], "{file:?}");
        }
    }
    let refusal = read(b" \n", Options { is_json: true, ..options() }).unwrap_err();
    assert!(refusal.detail.contains("is empty"), "{refusal:?}");
}

#[test]
fn prices_are_read_with_decimals_of_currency() {
    let prices = |currency_decimals, column: &str, cells: &[&str]| {
        let rows: String = cells.iter().map(|cell| format!("1;{cell}\n")).collect();
        let options = Options { currency_decimals, ..options() };
        let (rows, _) = read(format!("id;{column}\n{rows}").as_bytes(), options).unwrap();
        let price = |row: Row| match row.content {
            Ok(Content::Item(item)) => item.price_cents.unwrap().to_string(),
            Ok(Content::Json(_)) => unreachable!("the file is a table"),
            Err(fault) => format!("line {}: {}", row.line, fault.detail),
        };
        rows.into_iter().map(price).collect::<Vec<_>>()
    };
    assert_eq!(prices(0, "price", &["1,200", "¥3,000", "980円"]), ["1200", "3000", "980"]);
    assert_eq!(prices(0, "price", &["1.200"]), ["1200"]);
    assert_eq!(
        prices(0, "price", &["14.00", "1.5"]),
        ["14", "line 3: \"1.5\" is not a whole number"]
    );
    assert_eq!(prices(3, "price", &["1.250", "KWD 2", "1,250"]), ["1250", "2000", "1250000"]);
    assert_eq!(prices(3, "price", &["1,250", "0,5"]), ["1250", "500"]);
    assert!(prices(3, "price", &["1.2505"])[0].contains("has more than 3 decimal places"));
    for unclear in [&["1,250"][..], &["1.250", "0,5"]] {
        assert!(prices(3, "price", unclear)[0].contains("can mean 1250 or 1.250"), "{unclear:?}");
    }
    for decimals in amount::DECIMALS {
        assert_eq!(prices(decimals, "price_cents", &["1250"]), ["1250"]);
    }
}
