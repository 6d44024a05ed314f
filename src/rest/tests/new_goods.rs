//! Units that another location may have in its books. Each store has 5 lamps at `main`, 3 in town
//! and 4 in the unpooled outlet.

use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::assert_consistent,
    facts::{minutes_ago, of, table},
    locations::{believing_lamps, lamps, location, refused, shelves, till},
    shipping::ok,
    stock_sheets::file,
};
use crate::fixtures::store::{Store, TestRequest, get, post, put, request};

fn withhold_found(name: &str, is_on: bool) -> TestRequest {
    put(&format!("/v1/locations/{name}"), &json!({ "pooled": true, "withhold_found": is_on }))
}

fn sheet(path: &str, location: &str, quantity: u64, mut fields: Value) -> TestRequest {
    (fields["reference"], fields["location"]) = ("N".into(), location.into());
    post(&format!("/v1/{path}"), &of(quantity, fields))
}

fn change_in_town(mut fields: Value) -> TestRequest {
    fields["location"] = "town".into();
    post("/v1/items/1/stock", &fields)
}

fn late_sale(quantity: u64) -> TestRequest {
    let mut sale = json!({ "already_sold": true, "handed_over": true, "location": "town" });
    sale["happened_at"] = minutes_ago(20).into();
    post("/v1/orders", &of(quantity, sale))
}

async fn available(store: &Store) -> Value {
    store.item(1).await["available"].clone()
}

#[tokio::test]
async fn request_overrules_location_on_found_units() {
    for (doubts, new_goods, offer) in [
        (false, None, 10),
        (false, Some(false), 8),
        (false, Some(true), 10),
        (true, None, 8),
        (true, Some(true), 10),
    ] {
        let query = new_goods.map(|is_new| format!("&new_goods={is_new}")).unwrap_or_default();
        for count in [
            sheet("counts", "town", 5, json!({ "new_goods": new_goods })),
            change_in_town(json!({ "set": 5, "reason": "count", "new_goods": new_goods })),
            file(&format!("/v1/counts?reference=N&location=town{query}"), "SKU,Counted\nL,5\n"),
        ] {
            let store = if doubts { lamps().await } else { believing_lamps().await };
            ok(&store, count).await;
            assert_eq!(available(&store).await, offer, "{doubts} {new_goods:?}");
        }
    }
}

#[tokio::test]
async fn full_count_and_parts_offer_like_other_counts() {
    for (doubts, new_goods, offer) in [(true, None, 8), (true, Some(true), 10), (false, None, 10)] {
        let finish = json!({
            "reference": "N", "location": "town", "finish": true, "new_goods": new_goods,
        });
        for steps in [
            vec![sheet("counts", "town", 5, json!({ "full": true, "new_goods": new_goods }))],
            vec![sheet("counts", "town", 5, json!({ "part": "a" })), post("/v1/counts", &finish)],
        ] {
            let store = if doubts { lamps().await } else { believing_lamps().await };
            for step in steps {
                ok(&store, step).await;
            }
            assert_eq!(available(&store).await, offer);
        }
    }
}

#[tokio::test]
async fn new_goods_settle_a_debt() {
    let store = lamps().await;
    ok(&store, till("town", 5)).await;
    let report = ok(&store, sheet("counts", "town", 4, json!({ "new_goods": true }))).await;
    assert_eq!((available(&store).await, &report["advice"]), (json!(9), &Value::Null));
}

#[tokio::test]
async fn report_says_what_to_do_about_found_units() {
    let store = believing_lamps().await;
    for (path, new_goods, warning, remedy) in [
        ("counts?dry_run=true", None, "offered twice", "--withhold-found true"),
        ("counts?dry_run=true", Some(false), "are withheld", "--new-goods"),
        ("counts", Some(false), "count these items at main and outlet", "\"N\" --new-goods"),
    ] {
        let report = ok(&store, sheet(path, "town", 5, json!({ "new_goods": new_goods }))).await;
        assert_eq!(table(&report["advice"], "code"), ["doubled", "for_programs"]);
        for (at, text) in [warning, remedy].into_iter().enumerate() {
            assert_eq!(report["advice"][at]["text"], report["notes"][at]);
            assert!(report["notes"][at].as_str().unwrap().contains(text), "{report}");
        }
    }
}

#[tokio::test]
async fn change_of_one_item_warns_like_a_sheet() {
    let recount = |set, new_goods| json!({ "set": set, "reason": "count", "new_goods": new_goods });
    let delivery = |note| json!({ "delta": 6, "reason": "received", "reference": note });
    for (change, texts) in [
        (recount(5, None), &["offered twice", "--withhold-found true"][..]),
        (recount(5, Some(false)), &["are withheld", "--dismiss-withheld"]),
        (recount(5, Some(true)), &[]),
        (recount(2, None), &[]),
        (delivery("N"), &["main has this delivery of L", "--withhold-found true"]),
        (delivery("O"), &[]),
    ] {
        let store = believing_lamps().await;
        ok(&store, sheet("deliveries", "main", 6, json!({}))).await;
        let send = || ok(&store, change_in_town(change.clone()).key("k"));
        let item = send().await;
        let advice = item["advice"].as_array().map_or(&[][..], Vec::as_slice);
        assert_eq!(advice.len(), texts.len(), "{item}");
        for ((one, text), code) in advice.iter().zip(texts).zip(["doubled", "for_programs"]) {
            assert!(one["code"] == code && one["text"].as_str().unwrap().contains(text), "{one}");
        }
        ok(&store, put("/v1/items/1", &item)).await;
        ok(&store, till("town", 1)).await;
        assert_eq!(send().await, item, "the reply to a retry");
    }
}

#[tokio::test]
async fn retry_of_believed_count_is_not_told_to_dismiss_earlier_units() {
    let store = believing_lamps().await;
    ok(&store, sheet("counts", "outlet", 6, json!({ "new_goods": false }))).await;
    let count = || ok(&store, change_in_town(json!({ "set": 4, "reason": "count" })).key("k"));
    let item = count().await;
    assert!(item["advice"][0]["text"].as_str().unwrap().contains("offered twice"), "{item}");
    assert_eq!(count().await, item);
}

#[tokio::test]
async fn second_quantity_of_a_delivery_is_told_to_replace_the_first() {
    let store = believing_lamps().await;
    let deliver = |units| {
        let unique = json!({
            "delta": units, "reason": "received", "reference": "N", "unique_reference": true,
        });
        change_in_town(unique)
    };
    ok(&store, deliver(50)).await;
    for (units, code) in [(50, "reference_taken"), (5, "reference_reused")] {
        let problem = store.send(deliver(units)).await.json();
        assert_eq!([&problem["code"], &problem["advice"][0]["code"]], [code, "replace_delivery"]);
        assert!(problem["detail"].as_str().unwrap().contains("pygmy receive --replace"));
    }
}

#[tokio::test]
async fn corrected_delivery_can_be_booked_at_another_location() {
    let store = lamps().await;
    for (delta, reason) in [(6, "received"), (-6, "correction")] {
        let change = json!({ "delta": delta, "reason": reason, "reference": "N" });
        ok(&store, change_in_town(change)).await;
    }
    ok(&store, sheet("deliveries", "main", 6, json!({}))).await;
    assert_eq!(available(&store).await, 14);
}

#[tokio::test]
async fn reference_that_need_not_be_unique_is_compared_on_request() {
    let new_goods = Some(false);
    for store in [lamps().await, believing_lamps().await] {
        let single = |location, new_goods| {
            let change = json!({
                "delta": 1, "reason": "received", "reference": "N", "location": location,
                "new_goods": new_goods, "unique_reference": false,
            });
            post("/v1/skus/L/stock", &change)
        };
        for _ in 0..2 {
            ok(&store, single("main", new_goods)).await;
        }
        let fields = json!({ "unique_reference": false, "new_goods": new_goods });
        for again in [single("town", new_goods), sheet("deliveries", "town", 1, fields)] {
            let detail = refused(&store, again, Code::WrongState).await;
            assert!(detail.contains("has brought 2 of L to main already"), "{detail}");
        }
        ok(&store, single("town", None)).await;
        assert_eq!(shelves(&store).await, "main 7, outlet 4, town 4");
    }
}

#[tokio::test]
async fn locations_follow_main_until_they_get_a_setting() {
    let store = lamps().await;
    for step in [withhold_found("town", false), location("town", true), location("main", true)] {
        ok(&store, step).await;
    }
    assert_eq!(ok(&store, location("port", true)).await["withhold_found"], true);
    let all = ok(&store, get("/v1/locations")).await;
    assert_eq!(
        table(&all["locations"], "name withhold_found"),
        ["main true", "outlet true", "port true", "town null", "van true"]
    );
    for (place, counted, offer) in [("town", 4, 9), ("port", 2, 9)] {
        ok(&store, sheet("counts", place, counted, json!({}))).await;
        assert_eq!(available(&store).await, offer, "{place}");
    }
}

#[tokio::test]
async fn delivery_that_another_location_has_is_refused() {
    for (store, new_goods) in [(lamps().await, None), (believing_lamps().await, Some(false))] {
        let deliver = |place| sheet("deliveries", place, 6, json!({ "new_goods": new_goods }));
        ok(&store, deliver("main")).await;
        let single = json!({
            "delta": 6, "reason": "received", "reference": "N", "unique_reference": true,
            "new_goods": new_goods,
        });
        for again in [deliver("town"), change_in_town(single)] {
            let detail = refused(&store, again, Code::WrongState).await;
            assert!(detail.contains("has brought 6 of L to main already"), "{detail}");
        }
        let problem = store.send(deliver("town")).await.json();
        assert_eq!(
            (&problem["item"], &problem["advice"][0]["code"]),
            (&json!(1), &json!("doubled"))
        );

        let split = ok(&store, sheet("deliveries", "town", 6, json!({ "new_goods": true }))).await;
        assert_eq!(split["advice"], Value::Null);
        for place in ["main", "town"] {
            assert_eq!(ok(&store, deliver(place)).await["lines"][0]["status"], "already_booked");
        }
        assert_eq!(shelves(&store).await, "main 11, outlet 4, town 9");
        assert_consistent(&store);
    }
}

#[tokio::test]
async fn delivery_can_be_split_moved_and_entered_again() {
    let store = lamps().await;
    ok(&store, sheet("deliveries", "main", 6, json!({}))).await;
    let both = "SKU,Quantity,Location\nL,6,main\nL,2,town\n";
    ok(&store, file("/v1/deliveries?reference=N", both)).await;
    assert_eq!(shelves(&store).await, "main 11, outlet 4, town 5");
    ok(&store, sheet("deliveries", "outlet", 8, json!({ "replace": true }))).await;
    ok(&store, post("/v1/deliveries", &json!({ "reference": "N", "undo": true }))).await;
    ok(&store, sheet("deliveries", "town", 8, json!({}))).await;
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 11");
}

#[tokio::test]
async fn location_gets_the_share_that_it_expects() {
    let store = lamps().await;
    let order = "SKU,Quantity,Location\nL,6,main\nL,4,town\n";
    ok(&store, file("/v1/deliveries?reference=N&expected=true", order)).await;
    ok(&store, sheet("deliveries", "main", 6, json!({}))).await;
    refused(&store, sheet("deliveries", "town", 6, json!({})), Code::WrongState).await;
    let share = ok(&store, sheet("deliveries", "town", 4, json!({}))).await;
    assert_eq!((available(&store).await, &share["advice"]), (json!(18), &Value::Null));
}

#[tokio::test]
async fn late_sale_meets_what_its_count_has_said() {
    for (is_doubting, new_goods, counted, sold, offer) in
        [(true, true, 4, 5, 9), (false, false, 3, 2, 6)]
    {
        for sale_comes_first in [true, false] {
            let store = if is_doubting { lamps().await } else { believing_lamps().await };
            let said = json!({ "new_goods": new_goods, "happened_at": minutes_ago(10) });
            let mut steps = [sheet("counts", "town", counted, said), late_sale(sold)];
            steps.rotate_left(usize::from(sale_comes_first));
            for step in steps {
                ok(&store, step).await;
            }
            assert_eq!(available(&store).await, offer, "{new_goods} {sale_comes_first}");
        }
    }
}

#[tokio::test]
async fn part_of_an_unsplit_order_is_no_share() {
    let store = lamps().await;
    ok(&store, sheet("deliveries", "main", 10, json!({ "expected": true }))).await;
    ok(&store, sheet("deliveries", "town", 5, json!({}))).await;
    refused(&store, sheet("deliveries", "main", 5, json!({})), Code::WrongState).await;
}

fn count(reference: &str, location: &str, quantity: u64, mut fields: Value) -> TestRequest {
    (fields["reference"], fields["location"]) = (reference.into(), location.into());
    post("/v1/counts", &of(quantity, fields))
}

async fn take_back(store: &Store, reference: &str) {
    let differences =
        store.get(&format!("/v1/export?what=differences&reference={reference}")).await;
    ok(store, file("/v1/counts?reference=back&map=expected=quantity", differences.text())).await;
}

#[tokio::test]
async fn dismissal_releases_the_units_of_one_count() {
    let dismiss = |query: &str| request("DELETE", &format!("/v1/items/1/withheld?{query}"));
    // Town has got 3 lamps from the depot, and the later count finds 2 new ones.
    for (place, counted, offer) in [("town", 8, 10), ("outlet", 6, 8)] {
        let store = lamps().await;
        ok(&store, count("a", "town", 6, json!({ "happened_at": minutes_ago(10) }))).await;
        ok(&store, count("b", place, counted, json!({}))).await;
        refused(&store, dismiss(""), Code::WrongState).await;
        refused(&store, dismiss("location=main"), Code::WrongState).await;
        let counts = store.item(1).await["withheld_by"].clone();
        assert_eq!(table(&counts, "location units"), ["town 3".to_owned(), format!("{place} 2")]);
        let time = counts[1]["happened_at"].as_str().unwrap();
        let own = || dismiss(&format!("location={place}&happened_at={time}"));
        assert_eq!(ok(&store, own()).await["withheld"], 3);
        refused(&store, own(), Code::WrongState).await;
        assert_eq!(available(&store).await, offer);
        assert_eq!(ok(&store, dismiss("")).await["withheld"], Value::Null);
        assert_consistent(&store);
    }
}

#[tokio::test]
async fn token_dismisses_the_count_of_its_location() {
    let store = lamps().await;
    ok(&store, count("a", "town", 5, json!({}))).await;
    let token = json!({ "name": "t", "scopes": ["stock"], "location": "outlet" });
    let created = ok(&store, post("/v1/tokens", &token)).await;
    let bearer = format!("Bearer {}", created["secret"].as_str().unwrap());
    let dismiss = || request("DELETE", "/v1/items/1/withheld").header("authorization", &bearer);
    refused(&store, dismiss(), Code::WrongState).await;
    ok(&store, count("a", "outlet", 5, json!({}))).await;
    assert_eq!(ok(&store, dismiss()).await["withheld"], 2);
}

#[tokio::test]
async fn recent_counts_are_listed_apart() {
    let store = lamps().await;
    for (counted, minutes) in [(4, 30), (6, 20), (7, 10)] {
        let time = json!({ "happened_at": minutes_ago(minutes) });
        ok(&store, count(&minutes.to_string(), "town", counted, time)).await;
    }
    let counts = &store.item(1).await["withheld_by"];
    assert_eq!(table(counts, "units with_earlier"), ["1 null", "2 null", "1 null"]);
    refused(&store, request("DELETE", "/v1/items/1/withheld?location=Twn"), Code::Invalid).await;
}

#[tokio::test]
async fn counts_with_one_time_are_marked() {
    let (store, time) = (lamps().await, json!({ "happened_at": minutes_ago(10) }));
    for (reference, counted) in [("a", 4), ("b", 6)] {
        ok(&store, count(reference, "town", counted, time.clone())).await;
    }
    assert_eq!(table(&store.item(1).await["withheld_by"], "units with_earlier"), ["3 true"]);
}

#[tokio::test]
async fn units_of_a_removed_location_are_dismissed_last() {
    let store = lamps().await;
    let moved = json!({ "reference": "T", "from": "van", "to": "town" });
    for step in [
        count("a", "van", 2, json!({})),
        post("/v1/transfers", &of(2, moved)),
        request("DELETE", "/v1/locations/van"),
        count("a", "outlet", 5, json!({})),
    ] {
        assert!(store.send(step).await.status.is_success());
    }
    let dismiss = |query| request("DELETE", &format!("/v1/items/1/withheld{query}"));
    refused(&store, dismiss(""), Code::WrongState).await;
    assert_eq!(ok(&store, dismiss("?location=outlet")).await["withheld"], 2);
    assert_eq!(ok(&store, dismiss("")).await["withheld"], Value::Null);
}

#[tokio::test]
async fn retry_of_a_count_keeps_its_advice() {
    let overdrawn = believing_lamps().await;
    ok(&overdrawn, till("town", 5)).await;
    for store in [believing_lamps().await, lamps().await, overdrawn] {
        let send = || ok(&store, count("a", "town", 5, json!({})).key("k"));
        let advice = send().await["advice"].clone();
        assert_eq!((&advice[0]["code"], &send().await["advice"]), (&json!("doubled"), &advice));
    }
}

#[tokio::test]
async fn only_an_opening_count_vouches_for_late_sales() {
    let store = lamps().await;
    ok(&store, count("a", "town", 3, json!({ "happened_at": minutes_ago(10) }))).await;
    ok(&store, count("b", "town", 4, json!({ "new_goods": true }))).await;
    ok(&store, late_sale(2)).await;
    assert_eq!(available(&store).await, 7);
}

#[tokio::test]
async fn count_is_taken_back_and_sent_as_new_goods() {
    let (store, time) = (lamps().await, minutes_ago(10));
    ok(&store, count("a", "town", 5, json!({ "happened_at": time }))).await;
    ok(&store, till("town", 1)).await;
    take_back(&store, "a").await;
    assert_eq!(available(&store).await, 7);
    ok(&store, count("b", "town", 5, json!({ "new_goods": true, "happened_at": time }))).await;
    assert_eq!(available(&store).await, 9);
}

/// Two lamps were carried to town, and the depot has counted wrongly before or after town.
#[tokio::test]
async fn count_that_is_taken_back_explains_nothing() {
    for (wrong, minutes) in [(0, 20), (4, 20), (0, 5), (4, 5)] {
        let store = lamps().await;
        let mut counts = [
            count("wrong", "main", wrong, json!({ "happened_at": minutes_ago(minutes) })),
            count("true", "town", 5, json!({ "happened_at": minutes_ago(10) })),
        ];
        counts.rotate_left(usize::from(minutes < 10));
        for step in counts {
            ok(&store, step).await;
        }
        take_back(&store, "wrong").await;
        assert_eq!(available(&store).await, 8, "{wrong} {minutes}");
        ok(&store, count("again", "main", 3, json!({}))).await;
        assert_eq!(available(&store).await, 8, "{wrong} {minutes}");
        assert_consistent(&store);
    }
}

#[tokio::test]
async fn new_goods_need_a_booking() {
    let store = believing_lamps().await;
    let safety = post("/v1/safety-stocks", &of(1, json!({ "new_goods": true })));
    for request in [safety, sheet("counts", "town", 1, json!({ "part": "a", "new_goods": true }))] {
        refused(&store, request, Code::Invalid).await;
    }
}

#[tokio::test]
async fn transfer_corrects_guessed_shelf_of_late_sale() {
    let store = believing_lamps().await;
    ok(&store, sheet("counts", "town", 1, json!({ "happened_at": minutes_ago(10) }))).await;
    let sold_at = minutes_ago(20);
    let sale = json!({ "already_sold": true, "handed_over": true, "happened_at": sold_at });
    ok(&store, post("/v1/orders", &of(2, sale))).await;
    assert_eq!(available(&store).await, 4);
    let back = json!({ "reference": "N", "from": "town", "to": "main", "happened_at": sold_at });
    ok(&store, post("/v1/transfers", &of(2, back))).await;
    assert_eq!(available(&store).await, 6);
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 1");
}

#[tokio::test]
async fn count_is_sent_again_as_new_goods() {
    let store = lamps().await;
    let status = async |fields| ok(&store, count("a", "town", 5, fields)).await["lines"][0].clone();
    assert_eq!(status(json!({})).await["available"], 8);
    ok(&store, till("town", 1)).await;
    for expected in ["released 0 9", "already_booked 0 9"] {
        let line = status(json!({ "new_goods": true })).await;
        assert_eq!(table(&json!([line]), "status difference available"), [expected]);
    }
    assert_consistent(&store);
}

#[tokio::test]
async fn past_transfer_is_told_the_time_of_its_count() {
    let store = lamps().await;
    ok(&store, till("town", 5)).await;
    ok(&store, count("a", "town", 0, json!({}))).await;
    let mut moved =
        json!({ "reference": "T", "from": "main", "to": "town", "already_moved": true });
    let undated = || post("/v1/transfers", &of(2, moved.clone()));
    assert!(refused(&store, undated(), Code::WrongState).await.contains("count of L at town"));
    let advice = store.send(undated()).await.json()["advice"][0].clone();
    assert_eq!(advice["code"], "before_count");
    moved["happened_at"] = advice["text"].clone();
    ok(&store, post("/v1/transfers", &of(2, moved))).await;
    assert_eq!(shelves(&store).await, "main 3, outlet 4");
    assert_eq!(store.item(1).await["withheld"], Value::Null);
}
