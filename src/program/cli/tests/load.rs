//! `pygmy load`

use super::*;

fn catalog(text: &str) -> tempfile::NamedTempFile {
    let mut file = tempfile::NamedTempFile::new().expect("a temporary file");
    file.write_all(text.as_bytes()).expect("writes");
    file
}

async fn load(url: &str, text: &str) -> Ran {
    let file = catalog(text);
    let path = file.path().to_str().expect("text").to_owned();
    let mut ran = pygmy(url, &["load", &path]).await;
    ran.error = ran.error.replace(&path, "FILE");
    ran
}

#[tokio::test]
async fn load_creates_missing_items() {
    let mock = Mock::start(|seen| match seen.line.as_str() {
        "PUT /v1/items/2" => {
            MockReply::problem(412, "version_mismatch", Some("not_applied"), false)
        }
        _ => MockReply::json(201, item(1, "T", 40)),
    })
    .await;
    let ran = load(
        &mock.url,
        "ItemNumber,Title,Topic,Cost,Stock\n1,\"A, and B\",Misc,9.99,4\n2,C,Misc,20,0\n3, D \
         ,Misc,0.5,1\n",
    )
    .await;
    assert_eq!(
        (ran.exit, ran.out.as_str()),
        (Exit::Ok, "2 items created, 1 already exist"),
        "{}",
        ran.error
    );
    let mut seen = mock.seen();
    seen.sort_by(|a, b| a.line.cmp(&b.line));
    assert!(seen.iter().all(|request| request.headers["if-none-match"] == "*"));
    assert_eq!(
        seen[0].body,
        json!({"title": "A, and B", "topic": "Misc", "price_cents": 999, "stock": 4})
    );
    assert_eq!(seen[2].body, json!({"title": "D", "topic": "Misc", "price_cents": 50, "stock": 1}));
}

#[tokio::test]
async fn invalid_catalog_sends_no_write() {
    let mock = Mock::start(|_| MockReply::json(201, item(1, "T", 40))).await;
    let head = "ItemNumber,Title,Topic,Cost,Stock";
    for (text, words) in [
        (
            format!(
                "{head}\n1,A,Misc,9.999,4\n1,B,Misc,1,1\n2,C,Misc,1,1\n2,D,Misc,1,1\n3,,Misc,1,1\n"
            ),
            "no item was loaded:\n\
             FILE: line 2: Cost: \"9.999\" can mean 9999 or 9.999, and the other numbers do not \
             show which; set --decimal to point or comma\n\
             FILE: line 5: item 2 is not unique\n\
             FILE: line 6: Title: must be 1 to 1000 bytes without control characters, but is empty",
        ),
        (
            format!("{head}\n1,A,Misc,9.99\n"),
            "no item was loaded:\nFILE: line 2: has 4 fields instead of 5",
        ),
        (
            format!("{head}\n1,A,Misc,9.99,-4\n"),
            "no item was loaded:\nFILE: line 2: Stock: \"-4\" is less than 0",
        ),
        (
            "Number,Title,Topic,Cost,Stock\n1,A,Misc,9.99,4\n".to_owned(),
            "no item was loaded:\nFILE: The column \"sku\" is missing, and may be \"Number\". \
             Check and add --map 'Number=sku'; an empty field leaves a column out. These columns \
             are clear: Title as title, Topic as topic, Cost as price, Stock as stock.",
        ),
        (
            "ItemNumber,Cost\n1,9.99\n".to_owned(),
            "no item was loaded:\nFILE: new items need the columns Title, Topic and Cost; pygmy \
             import changes existing items without them",
        ),
        (
            format!("{head}\n1,A,Misc,1,1\n2,\"Oak\nchair\",Misc,1,1\n"),
            "no item was loaded:\nFILE: line 3: Title: continues over 2 lines; a quote may be \
             missing, or remove the line breaks",
        ),
        (
            format!("{head}\n"),
            "FILE: has no rows; write ItemNumber,Title,Topic,Cost,Stock on the first line, and an \
             item on each further line",
        ),
    ] {
        let ran = load(&mock.url, &text).await;
        assert_eq!((ran.exit, ran.error.as_str()), (Exit::Usage, words), "{text}");
    }
    assert!(mock.seen().is_empty());
    let ran = pygmy(&mock.url, &["load", "/nowhere.csv"]).await;
    assert_eq!(ran.exit, Exit::Usage);
    assert!(ran.error.starts_with("cannot read /nowhere.csv: No such file"), "{}", ran.error);
}

#[tokio::test]
async fn interrupted_load_reports_progress() {
    let mock = Mock::start(|seen| match seen.line.as_str() {
        "PUT /v1/items/2" => MockReply::problem(507, "disk_full", Some("not_applied"), false),
        _ => MockReply::json(201, item(1, "T", 40)),
    })
    .await;
    let rows: String = (1..=3).map(|id| format!("{id},A,Misc,1,1\n")).collect();
    let ran = load(&mock.url, &format!("ItemNumber,Title,Topic,Cost,Stock\n{rows}")).await;
    assert_eq!(ran.exit, Exit::Unavailable);
    assert!(
        ran.error.contains("loaded 2 of 3 items (2 created,")
            && ran.error.contains("Load the file again"),
        "{}",
        ran.error
    );
}

#[tokio::test]
async fn load_accepts_files_of_spreadsheets() {
    let mock = Mock::start(|_| MockReply::json(201, item(1, "T", 40))).await;
    let ran = load(&mock.url, "Nr;Name;Kategorie;Preis;SKU\r\n7;Tee;Drinks;9,50 €;T-7\r\n").await;
    assert_eq!(ran.exit, Exit::Usage, "the number has no known name");
    let file = catalog("Nr;Name;Kategorie;Preis;SKU;Notiz\r\n7;Tee;Drinks;9,50 €;T-7;x\r\n");
    let path = file.path().to_str().expect("text");
    let ran = pygmy(&mock.url, &["load", path, "--map", "Nr=id", "--map", "Notiz="]).await;
    assert_eq!(ran.exit, Exit::Ok, "{}", ran.error);
    assert_eq!(ran.error, "These columns were left out: Notiz.");
    assert_eq!(
        mock.seen()[0].body,
        json!({"title": "Tee", "topic": "Drinks", "price_cents": 950, "sku": "T-7"})
    );
}
