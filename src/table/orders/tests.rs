//! Files of orders, from their bytes to the orders of a request.

use std::collections::BTreeMap;

use rand::{RngExt, SeedableRng, rngs::StdRng};
use serde_json::{Value, json};

use super::*;
use crate::{input::tests::gzip, xlsx::tests::workbook_with};

const HEAD: &str = "order,date,sku,quantity,unit_price";

fn options(map: &str) -> OrderOptions {
    OrderOptions {
        map: OrderColumnMap::parse(map).unwrap(),
        encoding: None,
        decimal: None,
        dates: None,
        numbers: Numbers::MayRepeat,
        time_zone: TimeZone::UTC,
        currency: Some("EUR".to_owned()),
        currency_decimals: 2,
    }
}

/// The orders by number, a refused one as `line column: detail`, and the notes.
fn read_all(file: &[u8], options: OrderOptions) -> Result<(Vec<Value>, String), String> {
    let mut rows: BTreeMap<String, Vec<OrderRow>> = BTreeMap::new();
    let read = read(file, options, |number, row| rows.entry(number.into()).or_default().push(row));
    let mut builder = read.map_err(|refusal| refusal.detail)?;
    let built = rows.into_values().flat_map(|rows| builder.orders(rows));
    let orders = built.map(|(_, order)| match order {
        Ok(order) => json!(order),
        Err(problem) => json!(format!("{} {}: {}", problem.line, problem.pointer, problem.detail)),
    });
    Ok((orders.collect(), builder.notes().join(" ")))
}

fn orders(file: &str, map: &str) -> Vec<Value> {
    read_all(file.as_bytes(), options(map)).unwrap().0
}

fn refusal(file: &str, map: &str) -> String {
    read_all(file.as_bytes(), options(map)).unwrap_err()
}

#[test]
fn fields_are_listed_in_their_order() {
    assert!((0..).zip(Field::ALL).all(|(place, field)| field as usize == place));
}

#[test]
fn lines_of_an_order_may_be_apart() {
    let file = "Our sales;;\r\n\
                Rechnungsnummer;Datum;Artikelnummer;Menge;Einzelpreis;Versandkosten\r\n\
                7;31.01.2025 09:31;'0042;1.000;1,50 €;4,90\r\n8;1.2.2025;B;1;1.200;\r\n;;;;;\r\n\
                7;31.01.2025 09:30;Tür;2;0,125;4,90";
    let expected = json!({
        "number": "7", "reference": "7", "placed_at": "2025-01-31T08:30:00Z", "shipping_cents": 490,
        "lines": [
            {"sku": "0042", "quantity": 1000, "unit_price_cents": 150},
            {"sku": "Tür", "quantity": 2, "unit_price_cents": 13, "discount_cents": 1},
        ],
    });
    let latin = encoding_rs::WINDOWS_1252.encode(file).0.into_owned();
    let wide: Vec<u8> =
        format!("\u{feff}{file}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert!(read_all(&latin, options("")).unwrap_err().starts_with("Line 3 is not UTF-8."));
    let western = Some(encoding_rs::WINDOWS_1252);
    for (bytes, encoding) in
        [(file.into(), None), (gzip(file.as_bytes()), None), (latin, western), (wide, None)]
    {
        let time_zone = TimeZone::get("Europe/Berlin").unwrap();
        let (orders, notes) =
            read_all(&bytes, OrderOptions { time_zone, encoding, ..options("") }).unwrap();
        assert_eq!(
            (&orders[0], &orders[1]["lines"][0]["unit_price_cents"]),
            (&expected, &json!(120_000))
        );
        assert!(notes.contains("read in Europe/Berlin"), "{notes}");
    }
}

#[test]
fn workbook_has_dates_and_numbers() {
    let text = |text| format!("<c t=\"inlineStr\"><is><t>{text}</t></is></c>");
    let head: String = HEAD.split(',').map(text).collect();
    let cells = "<c><v>7</v></c><c s=\"1\"><v>40513.35138888889</v></c><c><v>42</v></c>\
                 <c><v>8</v></c><c><v>1.125</v></c>";
    let rows = format!("<row>{head}</row><row>{cells}</row>");
    let formats = "<cellXfs><xf numFmtId=\"0\"/><xf numFmtId=\"22\"/></cellXfs>";
    for (settings, placed_at) in
        [("", "2010-12-01T08:26:00Z"), ("<workbookPr date1904=\"1\"/>", "2014-12-02T08:26:00Z")]
    {
        let file = workbook_with(&[("Sales", &rows)], ">", settings, formats);
        let (orders, _) = read_all(&file, options("")).unwrap();
        let line =
            json!({"sku": "42", "quantity": 8, "unit_price_cents": 113, "discount_cents": 4});
        assert_eq!((&orders[0]["placed_at"], &orders[0]["lines"][0]), (&json!(placed_at), &line));
    }
}

#[test]
fn unclear_columns_are_asked_about() {
    let file = "orderID,orderDate,productID,unitPrice,quantity,discount,freight,shipRegion\n\
                10250,1996-07-08 00:00:00.000,51,42.40,35,0.15,65.83,NULL\n\
                10250,1996-07-08 00:00:00.000,65,7.70,25,0.15,65.83,NULL\n";
    let asked = refusal(file, "");
    assert!(asked.contains("--map 'productID=sku';") && asked.contains("\"discount\" (0.15)"));
    let order = &orders(file, "productID=item,discount=discount_rate,shipRegion=label")[0];
    // 163.625 is rounded up.
    let lines = json!([
        {"item": 51, "quantity": 35, "unit_price_cents": 4240, "discount_cents": 22260},
        {"item": 65, "quantity": 25, "unit_price_cents": 770, "discount_cents": 2887},
    ]);
    assert_eq!(
        (&order["lines"], &order["shipping_cents"], order.get("label")),
        (&lines, &json!(6583), None)
    );
    for (file, map, cause) in [
        (format!("{HEAD},Invoice\n"), "", "--map 'Invoice='"),
        ("order,sku,Qty,unit_price\n".to_owned(), "", "No column is known for placed_at"),
        (format!("{HEAD}\n"), "Notes=label", "does not have"),
        (format!("{HEAD}\n"), "", "has no orders"),
        (String::new(), "", "has no orders"),
        (format!("{HEAD}\n1,1/2/2020,A,1,1"), "", "--dates day-first"),
    ] {
        let refusal = refusal(&file, map);
        assert!(refusal.contains(cause), "{file}: {refusal}");
    }
}

#[test]
fn row_without_order_stops_everything() {
    for (row, cause) in [
        (",2020-01-01,A,1,1", "no order number"),
        ("1,2020-01-01,A,1", "4 cells"),
        ("1,2020-01-01,A,B,1,1", "6 cells"),
        ("1,2020-01-01,\"A,1,1", "never closes"),
    ] {
        let refusal = refusal(&format!("{HEAD}\n1,2020-01-01,A,1,1\n{row}"), "");
        assert!(refusal.starts_with("Line 3") && refusal.contains(cause), "{refusal}");
    }
}

#[test]
fn bad_row_refuses_its_whole_order() {
    for (row, expected) in [
        ("2020-01-01,A,0,1,,", "3 quantity: is 0"),
        ("2020-01-01,A,1.5,1,,", "3 quantity: \"1.5\" is not a whole"),
        ("2020-01-01,A,1,,,", "3 unit_price: is empty"),
        ("2020-01-01,A,1,$1,,", "3 unit_price: is in USD"),
        ("2020-13-01,A,1,1,,", "3 date: \"2020-13-01\" is not a time"),
        ("2020-01-01,A,1,1,4.90,", "3 shipping: differs from line 2"),
        ("2020-01-01,A,2,1,,1", "3 line_total: does not follow"),
    ] {
        let file = format!(
            "{HEAD},shipping,line_total\n1,2020-01-01,A,1,1,5,\n1,{row}\n2,2020-01-01,A,1,1,,"
        );
        let orders = orders(&file, "");
        assert!(orders[0].as_str().unwrap().starts_with(expected), "{}", orders[0]);
        assert_eq!(orders[1]["number"], "2");
    }
}

#[test]
fn negative_rows_are_returns_discounts_or_credit_notes() {
    let file = format!(
        "{HEAD}\n1,2020-01-01,A,3,5\n1,2020-01-01,VOUCHER,1,-2\n1,2020-02-01,A,-1,4\n\
         1,2020-03-01,GOODWILL,-1,1\nC2,2020-01-05,B,-2,4.65"
    );
    let orders = orders(&file, "");
    let returned = |quantity| json!([{"line": 0, "quantity": quantity}]);
    let refunds = json!([
        {"at": "2020-02-01T00:00:00Z", "lines": returned(1), "refund_cents": 400},
        {"at": "2020-03-01T00:00:00Z", "refund_cents": 100},
    ]);
    assert_eq!((&orders[0]["discount_cents"], &orders[0]["refunds"]), (&json!(200), &refunds));
    let note = json!({
        "number": "C2", "reference": "C2", "placed_at": "2020-01-05T00:00:00Z",
        "credit_note": true,
        "lines": [{"sku": "B", "quantity": 2, "unit_price_cents": 0, "catalog_price_cents": 465}],
        "refunds": [
            {
                "at": "2020-01-05T00:00:00Z", "lines": returned(2), "refund_cents": 930,
                "tax_cents": 0,
            },
        ],
    });
    assert_eq!(orders[1], note);
}

#[test]
fn shopify_export_needs_no_map() {
    let file = "Name,Email,Financial Status,Currency,Subtotal,Shipping,Taxes,Total,Discount Amount,\
                Created at,Lineitem quantity,Lineitem name,Lineitem price,Lineitem sku,\
                Cancelled at,Refunded Amount,Id,Lineitem discount\n\
                #1001,a@example.org,partially_refunded,USD,28,5,3,33,2,2024-03-01 10:00:00 -0500,\
                2,Mug,10.00,M-1,,4.00,77,2\n\
                #1001,a@example.org,,,,,,,,2024-03-01 10:00:00 -0500,1,Tea,10.00,,,,,0\n\
                #1002,,voided,USD,1,0,1,2,0,2024-03-02 10:00:00 -0500,1,Tea,1,,\
                2024-03-03 10:00:00 -0500,0.00,78,0\n";
    let (orders, notes) = read_all(file.as_bytes(), options("")).unwrap();
    let expected = json!({
        "number": "#1001", "reference": "#1001", "placed_at": "2024-03-01T15:00:00Z",
        "customer": "a@example.org", "currency": "USD", "currency_decimals": 2,
        "discount_cents": 200, "shipping_cents": 500, "tax_cents": 300, "tax_included": true,
        "expected_total_cents": 3300,
        "lines": [
            {"sku": "M-1", "title": "Mug", "quantity": 2, "unit_price_cents": 1000},
            {"title": "Tea", "quantity": 1, "unit_price_cents": 1000},
        ],
        "refunds": [{"at": "2024-03-01T15:00:00Z", "refund_cents": 400}],
    });
    assert_eq!(orders[0], expected);
    assert_eq!(orders[1]["refunds"], json!([{"at": "2024-03-03T15:00:00Z", "cancels": true}]));
    assert!(orders[1].get("tax_included").is_none());
    assert!(
        notes.contains("1 refunds have no date") && notes.contains("partially_refunded 1"),
        "{notes}"
    );
}

/// The amount and the lines of each refund of an order, or its problem.
fn refunds(columns: &str, rows: &str) -> String {
    let rows: Vec<_> = rows.split(" / ").map(|row| format!("1,2020-01-{row}")).collect();
    let map: Vec<_> = columns.split(',').map(|name| format!("{name}={name}")).collect();
    let order = &orders(&format!("{HEAD},{columns}\n{}", rows.join("\n")), &map.join(","))[0];
    let shown = order["refunds"].as_array().into_iter().flatten().map(|refund| {
        let lines = refund["lines"].as_array().into_iter().flatten();
        let units: Vec<_> = lines.map(|line| line["quantity"].to_string()).collect();
        let kind = if refund["cancels"] == true { "cancels " } else { "" };
        format!(
            "{} {kind}{} [{}]",
            &refund["at"].as_str().unwrap()[8..13],
            refund["refund_cents"],
            units.join(",")
        )
    });
    order.as_str().map_or_else(|| shown.collect::<Vec<_>>().join(" "), str::to_owned)
}

#[test]
fn refunds_are_those_of_the_file() {
    for (columns, rows, expected) in [
        ("status,refunded", "02,A,1,100,Cancelled,80", "02T00 8000 [] 02T00 cancels 0 []"),
        ("status,refunded,cancelled_at", "02,A,1,9,paid,0,2020-01-03", "03T00 cancels 0 []"),
        ("status,refunded", "02,A,1,100,wc-cancelled,0", "02T00 cancels null []"),
        ("status", "02,A,1,100,wc-refunded", "2 status: says that it was refunded"),
        ("status", "02,A,-1,100,voided", "2 status: cancels a credit note"),
        ("tax", "02,A,2,100,38 / 20,A,-1,60, / 20,GOODWILL,-1,15,", "20T00 8925 [1]"),
        ("refunded", "02,A,3,10,10 / 20,A,-1,10,10", "20T00 1000 [1]"),
        ("refunded", "02,A,3,10,15 / 20,A,-1,10,", "2 refunded: differs from the negative"),
        ("returned", "02,A,3,10,1 / 20,A,-1,10,", "20T00 1000 [1]"),
        ("returned,refunded", "02,A,3,10,1,0", "02T00 0 [1]"),
        ("line_total", "02,A,1,10,-10", "02T00 1000 [1]"),
        ("label", "02,A,1,10, / 02,A,1,10, / 20,A,-2,10,", "20T00 2000 [1,1]"),
        ("returned,returned_at", "02 14:00,A,1,10,1,2020-01-02", "02T14 null [1]"),
    ] {
        let found = refunds(columns, rows);
        assert!(
            found == expected || found.starts_with("2 ") && found.starts_with(expected),
            "{rows}: {found}"
        );
    }
}

#[test]
fn amounts_keep_the_decimals_of_their_currency() {
    let in_yen = |file: &str| {
        let options =
            OrderOptions { currency: Some("JPY".into()), currency_decimals: 0, ..options("") };
        read_all(file.as_bytes(), options).unwrap().0.remove(0)
    };
    let order =
        in_yen(&format!("{HEAD},currency\n1,2020-01-01,A,1,19.49,usd\n1,2020-01-01,B,2,0.20,"));
    let prices = [0, 1].map(|line| order["lines"][line]["unit_price_cents"].clone());
    assert_eq!((json!(prices), &order["currency_decimals"]), (json!([1949, 20]), &json!(2)));
    let exported = "order,status,placed_at,line,item,quantity,unit_price_cents,index\n\
                    1,placed,2020-01-01T00:00:00Z,1,5,1,1999,7";
    let named = "order,date,sku,quantity,Unit Price ($)\n1,2020-01-01,A,1,5";
    for (file, cause) in [(exported, "2 decimals and no currency"), (named, "is in USD")] {
        assert!(in_yen(file).as_str().unwrap().contains(cause), "{file}");
    }
}

#[test]
fn no_usual_amount_is_left_out_unasked() {
    let names = "Discount Amount,Tax Amount,Shipping Fee,Total Amount,Refund Amount";
    let asked = refusal(&format!("{HEAD},{names},Shipping Address,Tax ID,Private\n"), "");
    let map = "Discount Amount=line_discount,Tax Amount=tax,Shipping Fee=shipping,\
               Total Amount=total,Refund Amount=refunded";
    assert!(map.split(',').all(|pair| asked.contains(&format!("--map '{pair}' if"))), "{asked}");
    assert!(!asked.contains("Check and add"), "{asked}");
}

/// One run names all problems, and offers the pairs that leave none.
#[test]
fn pasted_map_reads_the_file() {
    for (header, row, expected) in [
        (
            "Sale Date;Item Name;Quantity;Price;Discount Amount;Shipping Discount;Item Total;\
             Order ID",
            "03/14/25;Pin;2;6;1;0;11;9",
            "Price=unit_price,Discount Amount=line_discount,Shipping Discount=,\
             Item Total=line_total,Sale Date=placed_at",
        ),
        (
            "Receipt, no.;Sold time;Maker's product;Units;Total;Tax Rate;Discount %",
            "7;2025-03-14;Pin;2;12;19;0",
            "Total=line_total,Tax Rate=,Discount %=discount_percent,Sold time=placed_at,\
             Units=quantity,Maker'\\''s product=title,Receipt, no.=order",
        ),
        (
            "Order;Invoice;Date;SKU;Qty;Unit price;VAT",
            "7;8;2025-03-14;A;1;12;2",
            "Invoice=,VAT=included_tax",
        ),
    ] {
        let file = format!("{header}\n{row}");
        let asked = refusal(&file, "");
        assert!(expected.split(',').all(|pair| asked.contains(pair)), "{asked}");
        let order = &orders(&file, &expected.replace("'\\''", "'"))[0];
        assert!(order.is_object(), "{order}");
    }
}

#[test]
fn number_of_another_day_is_another_order() {
    let file = format!(
        "{HEAD}\n17,2025-03-03 23:50,A,1,20\n17,2025-03-05 11:00,B,2,10\n17,,C,1,1\n\
         17,2025-03-04 00:10,B,1,10\n17,2025-03-09 09:00,B,-1,10\n17,2025-03-01 09:00,A,-1,20"
    );
    let (orders, notes) = read_all(file.as_bytes(), options("")).unwrap();
    let count = |list: &Value| list.as_array().map_or(0, Vec::len);
    let shapes: Vec<_> =
        orders.iter().map(|one| [&one["lines"], &one["refunds"]].map(count)).collect();
    assert_eq!(shapes, [[1, 1], [2, 0], [2, 1]]);
    assert!(notes.contains("1 numbers are used on several days"), "{notes}");
}

#[test]
fn amounts_and_items_show_order_of_row() {
    for (column, rows, expected) in [
        ("shipping", "03,A,1,10,5 / 04,B,1,20,5", [1, 2]),
        ("total", "03,A,1,10,30 / 04,B,1,20,30", [1, 2]),
        ("total", "03,A,1,10,10 / 04,A,1,10,10", [2, 2]),
        ("label", "03,A,1,10, / 04,B,-1,2,", [1, 2]),
    ] {
        let rows = rows.replace(" / ", "\n1,2020-01-");
        let file = format!("{HEAD},{column}\n1,2020-01-{rows}");
        let found = [Numbers::MayRepeat, Numbers::Repeat].map(|numbers| {
            let options = OrderOptions { numbers, ..options(&format!("{column}={column}")) };
            read_all(file.as_bytes(), options).unwrap().0.len()
        });
        assert_eq!(found, expected, "{rows}");
    }
    let exchange = "01,CAP,1,15, / 10,CAP,-1,15, / 10,HAT,1,20,";
    assert_eq!(refunds("label", exchange), "10T00 1500 [1]");
}

#[test]
fn zero_in_other_rows_is_no_contradiction() {
    let read = |amounts: &[u8]| {
        let rows: Vec<_> = amounts.iter().map(|one| format!("1,2020-01-01,A,1,9,{one}")).collect();
        orders(&format!("{HEAD},shipping\n{}", rows.join("\n")), "")[0]["shipping_cents"].as_u64()
    };
    assert_eq!(
        [&[2, 0][..], &[0, 2], &[0, 0], &[2, 0, 2]].map(read),
        [Some(200), Some(200), Some(0), None]
    );
}

#[test]
fn values_of_spreadsheets_are_read() {
    for (time, price, expected) in [
        ("9:30 PM", "1.250E+01", json!(["2025-03-04T21:30:00Z", 1250])),
        ("0.75", "5.000E-01", json!(["2025-03-04T18:00:00Z", 50])),
        ("1899-12-30T08:26:00", "1", json!(["2025-03-04T08:26:00Z", 100])),
        ("", "1.2E+03", json!([null, null])),
    ] {
        let order = &orders(&format!("{HEAD},Time\n1,45720,A,2.000E+00,{price},{time}"), "")[0];
        assert_eq!(json!([order["placed_at"], order["lines"][0]["unit_price_cents"]]), expected);
    }
}

#[test]
fn edited_export_is_refused_by_order() {
    let order = json!({
        "id": 1, "lines": [], "total_cents": 0, "status": "placed", "placed_at": "x", "index": 5,
    });
    assert_eq!(orders(&order.to_string(), ""), ["1 : \"x\" is not a time as an export has it"]);
}

#[test]
fn order_names_other_reading_of_its_date() {
    let file = format!("{HEAD}\n1,03/04/2019,A,1,5\n2,13/04/2019,A,1,5\n3,2019-04-03,A,1,5");
    let misread: Vec<_> = orders(&file, "").iter().map(|one| one["misread_at"].clone()).collect();
    assert_eq!(json!(misread), json!(["2019-03-04T00:00:00Z", null, null]));
}

#[test]
fn other_readings_are_those_of_the_sale() {
    let file = format!("{HEAD},Time\n1,08.03.2025,A,-1,5,15:41\n1,05.03.2025,A,2,5,15:07");
    let order = &orders(&file, "")[0];
    let readings = [&order["misread_at"], &order["date_alone"]];
    assert_eq!(readings, ["2025-05-03T15:07:00Z", "2025-03-05T00:00:00Z"]);
}

#[test]
fn advice_takes_date_of_sale() {
    let file = "order,sku,quantity,unit_price,Time,Ship Date\n1,A,1,5,2025-03-03,2025-04-02";
    let order = &orders(file, refusal(file, "").split('\'').nth(1).unwrap())[0];
    assert_eq!(order["placed_at"], "2025-03-03T00:00:00Z");
}

fn totals(file: &str, map: &str) -> Vec<i128> {
    let total = |order| total_cents(&serde_json::from_value(order).unwrap());
    orders(file, map).into_iter().map(total).collect()
}

#[test]
fn each_offered_map_books_its_amount() {
    for (columns, cells, expected) in [
        ("Sales Record Number,Paid,line_discount", "7,30.00,5", &[8500, 2500, 3000][..]),
        ("unit_price,Promotion discount", "10,0.50", &[1500, 2985, 2950, 2950, 3000]),
        ("unit_price,VAT", "10,2", &[3000, 3200, 3000, 3200, 3000]),
        ("unit_price,Price each", "10,20", &[3000, 6000]),
    ] {
        let file = format!("order,date,sku,quantity,{columns}\n1,2025-03-03,A,3,{cells}");
        let asked = refusal(&file, "");
        let found = asked.split('\'').skip(1).step_by(2).flat_map(|map| totals(&file, map));
        assert_eq!(found.collect::<Vec<_>>(), expected, "{asked}");
    }
}

#[test]
fn amazon_amounts_are_those_of_lines() {
    let file = "amazon-order-id,purchase-date,order-status,sku,quantity,item-price,shipping-price,\
                item-promotion-discount,ship-promotion-discount,item-tax,shipping-tax\n\
                1,2025-05-06,Shipped,A,3,30.00,4.00,,,,\n2,2025-05-06,Shipped,A,1,40.00,,5.00,,,\n\
                3,2025-05-06,Shipped,A,3,10.00,2.00,,,,\n3,2025-05-06,Shipped,B,1,5,2.00,,-1,,\n\
                4,2025-05-06,Cancelled,A,0,,,,,,\n6,2025-05-06,Cancelled,B,0,9,,,,,\n";
    assert_eq!(totals(file, ""), [3400, 3500, 1800]);
    let taxed = format!("{file}5,2025-05-06,Shipped,A,1,10.00,5.00,,,1.00,0.50\n");
    let asked = refusal(&taxed, "");
    let found = asked.split('\'').skip(1).step_by(2).map(|map| totals(&taxed, map)[3]);
    assert_eq!(found.collect::<Vec<_>>(), [1500, 1650]);
}

#[test]
fn ebay_report_has_summaries_and_closing_lines() {
    let file = ",,,\nSales Record Number,Order Number,Item Title,Quantity,Sold For,\
                Shipping And Handling,eBay Collected Tax,Total Price,Sale Date,\
                eBay Collected Tax Included in Total\n\
                1,1-1,Vase,2,10.00,5.00,1.60,26.60,May-06-25,Yes\n\
                2,1-2,,2,28.00,3.00,2.00,33.00,May-06-25,Yes\n\
                2,1-2,Cap,1,13.00,,0.90,,May-06-25,\n2,1-2,Mug,1,15.00,,1.10,,May-06-25,\n\
                3,,Pin,1,4.00,0,0.30,4.00,May-06-25,No\n\n3,record(s) downloaded,\nSeller ID : s1";
    assert_eq!(totals(file, ""), [2660, 3300, 400]);
    assert!(orders(file, "")[2].get("tax_cents").is_none());
    assert_eq!(totals(&format!("{HEAD}\n1,2025-03-03,TOTAL,2,5\nTotal,,,2,10"), ""), [1000]);
}

#[test]
fn return_without_its_sale_names_doubts() {
    let file = format!("{HEAD},shipping\n1,2025-06-03,A,-1,9,5\n2,2025-06-03,A,-1,9,-5");
    let (_, notes) = read_all(file.as_bytes(), options("")).unwrap();
    assert!(notes.contains(" 1 credit notes include the shipping"), "{notes}");
    let with_fee = orders(&format!("{HEAD}\n1,2025-06-03,A,-1,50\n1,2025-06-03,FEE,1,5"), "");
    assert!(with_fee[0].as_str().unwrap().ends_with("give the positive rows another number"));
}

/// Any cells in any columns give an order or a problem, and no panic.
#[test]
fn random_cells_are_read_or_refused() {
    let numbers = [
        "1",
        "2",
        "-1",
        "0",
        "1.5",
        "1,000",
        "18446744073709551615",
        "-99999999999999",
        "1E+18",
        "5%",
    ];
    let others =
        ["", "", "", "", "", "", "", "", "", "", "", "x", "{}", "[]", "€", "true", "refunded"];
    let dates = ["2020-01-01", "2020-02-01", "9999-12-31 23:59 -2359", "0000-01-01", "13/1/20 1:1"];
    let (mut random, mut built) = (StdRng::seed_from_u64(1), 0);
    let files = if std::env::var_os("PYGMY_SAMPLE").is_some() { 600 } else { 3000 };
    for _ in 0..files {
        let mut fields =
            vec![Field::Order, Field::PlacedAt, Field::Sku, Field::Quantity, Field::UnitPrice];
        let further = Field::ALL.into_iter().filter(|field| !fields.contains(field));
        fields.extend(further.filter(|_| random.random_bool(0.15)).collect::<Vec<_>>());
        let names: Vec<_> = fields.iter().map(|field| field.name()).collect();
        let mut file = names.join(";");
        for _ in 0..random.random_range(1..4) {
            let mut cell = |(place, field): (usize, &Field)| {
                let values: &[&str] = match field {
                    Field::Order => &["1"],
                    _ if place > 4 && random.random_bool(0.5) => &others,
                    _ if field.is_time() => &dates,
                    _ => &numbers,
                };
                values
                    [random.random_range(0..values.len()).min(random.random_range(0..values.len()))]
            };
            file += &format!(
                "\n{}",
                fields.iter().enumerate().map(&mut cell).collect::<Vec<_>>().join(";")
            );
        }
        let map: Vec<_> = names.iter().map(|name| format!("{name}={name}")).collect();
        let (orders, _) = read_all(file.as_bytes(), options(&map.join(","))).unwrap();
        built += usize::from(orders[0].is_object());
    }
    assert!((files / 30..files * 29 / 30).contains(&built), "{built}");
}

/// A store recognizes its own export by `placed_at`, so `happened_at` must not replace that.
#[test]
fn export_with_sources_needs_no_map() {
    let at = "2025-01-31T09:30:00Z";
    let file = format!(
        "order,status,placed_at,line,item,title,quantity,unit_price_cents,total_cents,index,\
         returned,refunded_cents,actor,channel,happened_at,location\n\
         1,placed,{at},1,5,Mug,1,0,0,7,1,700,till-1,town,2025-01-30T08:00:00Z,outlet"
    );
    let order = orders(&file, "").remove(0);
    assert!(order["placed_at"] == at && order["credit_note"] == true, "{order}");
    assert_eq!(order["channel"], "town");
    assert_eq!(order.get("location"), None);
    assert_eq!(orders(&file, "location=location")[0]["location"], "outlet");
}

#[test]
fn promotion_without_amounts_needs_no_answer() {
    let file = format!("{HEAD},Promotion discount\n{}", "1,2025-01-31,A,1,3,0.00\n".repeat(1001));
    assert_eq!(orders(&file, "").len(), 1);
    let asked = refusal(&format!("{file}2,2025-01-31,A,1,3,0.50\n"), "");
    assert!(asked.contains("Promotion discount=line_discount"), "{asked}");
}

/// Other programs write names such as `Point of Sale` there, which would refuse the order.
#[test]
fn foreign_channel_needs_a_map() {
    let file = "Order,Date,SKU,Qty,Unit price,Channel\n1,2025-01-31,A,1,10,web";
    assert_eq!(orders(file, "")[0].get("channel"), None);
    assert_eq!(orders(file, "Channel=channel")[0]["channel"], "web");
}

/// A till has its own names for the branches, which the store may not have.
#[test]
fn location_needs_a_map() {
    for name in ["Location", "Branch"] {
        let file = format!("{HEAD},{name}\n1,2025-01-31,A,1,10,town\n1,2025-01-31,B,1,5,");
        assert_eq!(orders(&file, "")[0].get("location"), None);
        assert_eq!(orders(&file, &format!("{name}=location"))[0]["location"], "town");
    }
}

#[test]
fn order_with_two_locations_is_refused() {
    let file = format!("{HEAD},Branch\n1,2025-01-31,A,1,10,town\n1,2025-01-31,B,1,5,north");
    let refused = "3 Branch: differs from line 2 of the same order";
    assert_eq!(orders(&file, "Branch=location"), [refused]);
}
