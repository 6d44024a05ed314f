//! `pygmy import` and `pygmy export`

use std::{fs, os::unix::fs::PermissionsExt};

use super::*;

#[tokio::test]
async fn import_sends_length_and_shows_report() {
    let mock = Mock::start(|_| {
        MockReply::json(
            200,
            json!({
                "dry_run": true, "rows": 3, "created": 1, "replaced": 0, "unchanged": 2,
                "refused": 0, "problems": [], "problems_left_out": 0, "stock_kept": 2,
                "repeated": 1, "repeated_items": ["7"], "notes": ["Only the sheet A was read."],
                "preview": [{"id": 7, "title": "Tee", "topic": "Drinks", "price_cents": 950}],
                "source": "table", "fields_without_column": ["stock", "sku"],
                "columns": [{"name": "Nr", "field": "id"}, {"name": "Notiz"}],
                "changes": [{
                    "line": 2, "id": 7, "title": "Tee", "field": "price_cents", "old": 1234,
                    "new": 950,
                }],
                "changes_left_out": 4,
            }),
        )
    })
    .await;
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(b"Nr;Name\n7;Tee\n").unwrap();
    let path = file.path().to_str().unwrap();
    let line = [
        "import",
        path,
        "--dry-run",
        "--map",
        "Nr=id",
        "--map",
        "Name=title",
        "--decimal",
        "comma",
    ];
    let ran = pygmy(&mock.url, &line).await;
    assert_eq!(ran.exit, Exit::Ok, "{}", ran.error);
    assert!(ran.out.starts_with("3 rows: 1 would be created"), "{}", ran.out);
    assert!(ran.out.contains("Tee") && ran.out.contains("9.50"), "{}", ran.out);
    assert!(ran.out.contains("12.34") && ran.out.ends_with("and 4 more changes"), "{}", ran.out);
    assert!(!ran.error.contains("--stock set"), "{}", ran.error);
    for words in [
        "Source: table\n  id from Nr\n  no column for stock, sku\n",
        "Only the sheet A was read.",
        "The stock of 2 items differs",
        "row has: 1 (7)",
    ] {
        assert!(ran.error.contains(words), "{words}: {}", ran.error);
    }
    let seen = mock.seen();
    let target = "POST /v1/import?dry_run=true&map=Nr%3Did%2CName%3Dtitle&decimal=comma";
    assert_eq!(seen[0].line, target);
    assert_eq!(seen[0].headers["content-length"], "14");
}

#[tokio::test]
async fn interrupted_import_names_stored_rows() {
    let mock = Mock::start(|_| MockReply::problem(413, "too_large", Some("unknown"), false)).await;
    let file = tempfile::NamedTempFile::new().unwrap();
    let ran = pygmy(&mock.url, &["import", file.path().to_str().unwrap()]).await;
    assert_eq!(ran.exit, Exit::Unknown);
    let advice = "this is too_large. If the cause can be removed, then run the command again";
    assert!(ran.error.starts_with(advice), "{}", ran.error);
}

#[tokio::test]
async fn export_replaces_file_once_it_is_complete() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("items.csv");
    let path = file.to_str().unwrap();
    fs::write(&file, "old").unwrap();
    let mock = Mock::start(|_| MockReply::problem(503, "overloaded", None, true)).await;
    let ran = pygmy(&mock.url, &["export", "-o", path]).await;
    assert_eq!(ran.exit, Exit::Unavailable, "{}", ran.error);
    assert_eq!(fs::read_to_string(&file).unwrap(), "old");

    fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).unwrap();
    let link = directory.path().join("link.csv");
    std::os::unix::fs::symlink(&file, &link).unwrap();
    let mock = Mock::start(|_| MockReply::text(200, "id,title\n")).await;
    let ran = pygmy(&mock.url, &["export", "-o", link.to_str().unwrap()]).await;
    assert_eq!(ran.exit, Exit::Ok, "{}", ran.error);
    assert_eq!(fs::read_to_string(&file).unwrap(), "id,title\n");
    assert!(link.is_symlink());
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o640);
    assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 2, "a temporary file is left");
}

#[tokio::test]
async fn export_has_format_of_its_name() {
    let mock = Mock::start(|_| MockReply::text(200, "")).await;
    let directory = tempfile::tempdir().unwrap();
    for (name, more, query) in [
        ("a.json", &[][..], "what=items&format=ndjson"),
        ("a.CSV", &[][..], "what=items&format=csv"),
        ("a.xlsx", &["--format", "csv"][..], "what=items&format=csv"),
        ("a.csv", &["--for", "spreadsheet"][..], "what=items&for=spreadsheet&decimal=point"),
    ] {
        let path = directory.path().join(name);
        let line = [&["export", "-o", path.to_str().unwrap()][..], more].concat();
        let ran = pygmy(&mock.url, &line).await;
        assert_eq!(ran.exit, Exit::Ok, "{name}: {}", ran.error);
        let seen = mock.seen();
        assert_eq!(seen.last().unwrap().line, format!("GET /v1/export?{query}"), "{name}");
    }
    let requests = mock.seen().len();
    let path = directory.path().join("b.xlsx");
    let ran = pygmy(&mock.url, &["export", "-o", path.to_str().unwrap()]).await;
    assert_eq!(ran.exit, Exit::Usage);
    assert!(ran.error.contains("no export has the ending .xlsx"), "{}", ran.error);
    let ran = pygmy(&mock.url, &["export", "--decimal", "comma"]).await;
    assert_eq!(ran.exit, Exit::Usage);
    assert!(ran.error.contains("--for spreadsheet"), "{}", ran.error);
    assert_eq!(mock.seen().len(), requests);
}
