//! Runs subcommands against a mock of the store: requests, output and exit codes.

mod backup;
mod channels;
mod decimals;
mod facts;
mod files;
mod item_names;
mod load;
mod locations;
mod operate;
mod restore_prices;
mod shop;
mod stock_and_money;
mod stock_sheets;

use std::sync::atomic::{AtomicUsize, Ordering};

use clap::{Parser, ValueEnum};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::*;
use crate::client::mock::{self, MockReply, MockRequest, item, order};

/// The request by which a command learns the decimals.
const GET_MONEY: &str = "GET /v1/policy/money";

const GET_STOCK_POLICY: &str = "GET /v1/policy/stock";
const GET_TIME_ZONE: &str = "GET /v1/policy/time-zone";
const GET_LOCATIONS: &str = "GET /v1/locations";

/// The reply of a store without currency, shipments, time zone and locations to their reads.
fn plain_setting(line: &str) -> Option<MockReply> {
    let setting = match line {
        GET_MONEY => json!({"currency": null}),
        GET_STOCK_POLICY => json!({"commit_until_shipped": false}),
        GET_TIME_ZONE => json!({"time_zone": null}),
        GET_LOCATIONS => json!({"locations": []}),
        _ => return None,
    };
    Some(MockReply::json(200, setting))
}

/// A mock that answers the reads of [`plain_setting`] itself.
struct Mock {
    url: String,
    store: mock::Mock,
}

impl Mock {
    async fn start(answer: impl Fn(&MockRequest) -> MockReply + Send + Sync + 'static) -> Self {
        let answer =
            move |seen: &MockRequest| plain_setting(&seen.line).unwrap_or_else(|| answer(seen));
        let store = mock::Mock::start(answer).await;
        Self { url: store.url.clone(), store }
    }

    /// Sends these replies one after the other, and repeats the last one.
    async fn script(replies: Vec<MockReply>) -> Self {
        let sent = AtomicUsize::new(0);
        let next = move || sent.fetch_add(1, Ordering::Relaxed);
        Self::start(move |_| replies[next().min(replies.len() - 1)].clone()).await
    }

    /// The other requests.
    fn seen(&self) -> Vec<MockRequest> {
        self.store.seen().into_iter().filter(|seen| plain_setting(&seen.line).is_none()).collect()
    }
}

/// Output and exit code of a command line.
struct Ran {
    out: String,
    error: String,
    exit: Exit,
}

async fn pygmy(url: &str, line: &[&str]) -> Ran {
    let mut words = vec!["pygmy"];
    words.extend(line);
    words.extend(["--url", url]);
    let cli = Cli::try_parse_from(words).unwrap_or_else(|error| panic!("{error}"));
    match execute(cli.command).await {
        Ok(CommandOutput { text, note, exit }) => {
            Ran { out: text, error: note.unwrap_or_default(), exit }
        }
        Err(CommandError { message, exit }) => Ran { out: String::new(), error: message, exit },
    }
}

#[test]
fn every_command_has_example() {
    fn check(command: &clap::Command, path: &str) {
        let path = format!("{path} {}", command.get_name());
        if command.has_subcommands() {
            for sub in command.get_subcommands().filter(|sub| sub.get_name() != "help") {
                check(sub, &path);
            }
        } else {
            let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
            assert!(help.contains("Example"), "{path} has no example");
        }
    }
    Cli::command().debug_assert();
    check(&Cli::command(), "");
    let help = Cli::command().render_long_help().to_string();
    assert!(help.contains("Exit codes:"), "{help}");
}

#[test]
fn invalid_arguments_are_refused() {
    for line in [
        &["serve"][..],
        &["serve", "--single", "--config", "x"],
        &["serve", "--single", "--set", "heartbeat"],
        &["facade"],
        &["buy"],
        &["buy", "five"],
        &["buy", "5", "--quantity", "0"],
        &["buy", "5", "--key", "with space"],
        &["order-batch"],
        &["items", "--limit", "0"],
        &["items", "--limit", "1001"],
        &["orders", "--item", "five"],
        &["orders", "--status", "lost"],
        &["orders", "--from", "monday"],
        &["orders", "--to", "2025-01"],
        &["orders", "--to", "2025-02-30"],
        &["ledger"],
        &["items", "--sort", "stock"],
        &["stock", "5"],
        &["stock", "5", "--delta", "1", "--set", "2"],
        &["stock", "5", "--set", "2", "--reason", "theft"],
        &["put-item", "8", "--title", "T", "--topic", "T", "--price", "1,50"],
        &[
            "put-item",
            "8",
            "--title",
            "T",
            "--topic",
            "T",
            "--price",
            "1",
            "--create",
            "--if-version",
            "2",
        ],
        &["create-item", "--title", "T", "--topic", "T"],
        &["patch-item", "8"],
        &["patch-item", "8", "--price", "x"],
        &["delete-item"],
        &["policy"],
        &["policy", "set"],
        &["policy", "set", "price_history"],
        &["policy", "set", "price_history=many"],
        &["maintenance", "maybe"],
        &["backup"],
        &["backup", "--check", "--force", "x"],
        &["restore", "--single"],
        &["restore", "x"],
        &["restore", "--single", "--config", "y", "x"],
        &["wait", "--timeout", "0"],
        &["nonsense"],
    ] {
        let words = ["pygmy"].iter().chain(line);
        let error = Cli::try_parse_from(words).expect_err(&format!("{line:?} is refused"));
        assert_eq!(error.exit_code(), 2, "{line:?}");
    }
}

/// Without the flag, an address at which nothing listens is reported soon.
#[test]
fn given_timeout_applies_to_refused_connections() {
    for (line, is_given) in
        [(&["pygmy", "topics"][..], false), (&["pygmy", "topics", "--timeout", "15"], true)]
    {
        let Command::Topics(reading) = Cli::try_parse_from(line).unwrap().command else { panic!() };
        assert_eq!((reading.remote.given.timeout, reading.remote.timeout), (is_given, 15));
    }
}

#[test]
fn every_request_command_has_json_flag() {
    fn check(command: &clap::Command) {
        for sub in command.get_subcommands() {
            check(sub);
        }
        let has = |name: &str| command.get_arguments().any(|arg| arg.get_long() == Some(name));
        // `shop` is interactive, `wait` has only an exit code, and `export` has its own formats.
        if has("url") && !["shop", "wait", "export"].contains(&command.get_name()) {
            assert!(has("json"), "{} has no --json", command.get_name());
        }
    }
    check(&Cli::command());
}

#[test]
fn completions_contain_every_command() {
    let command = Cli::command();
    for shell in Shell::value_variants() {
        let script = completions(*shell).text;
        for sub in command.get_subcommands() {
            assert!(script.contains(sub.get_name()), "{shell}: {}", sub.get_name());
        }
        assert!(script.contains("quantity") && script.contains("member-timeout"), "{shell}");
    }
    assert_eq!(Shell::value_variants().len(), 5);
}

#[tokio::test]
async fn refusals_have_documented_exit_codes() {
    let not_applied = Some("not_applied");
    for (status, code, outcome, retryable, expected) in [
        (400, "malformed", not_applied, false, Exit::Usage),
        (401, "unauthenticated", not_applied, false, Exit::Usage),
        (403, "forbidden", not_applied, false, Exit::Usage),
        (403, "cross_origin", not_applied, false, Exit::Usage),
        (404, "not_found", not_applied, false, Exit::No),
        (409, "out_of_stock", not_applied, false, Exit::No),
        (409, "wrong_state", not_applied, false, Exit::No),
        (412, "version_mismatch", not_applied, false, Exit::No),
        (413, "too_large", not_applied, false, Exit::Usage),
        (422, "idempotency_key_reused", not_applied, false, Exit::Usage),
        (422, "invalid", not_applied, false, Exit::Usage),
        (429, "rate_limited", not_applied, true, Exit::Unavailable),
        (503, "no_leader", not_applied, true, Exit::Unavailable),
        (503, "maintenance", not_applied, true, Exit::Unavailable),
        (503, "leadership_lost", Some("unknown"), true, Exit::Unknown),
        (504, "timeout", Some("unknown"), true, Exit::Unknown),
        (507, "disk_full", not_applied, true, Exit::Unavailable),
        // Without an outcome in the reply, the outcome is unknown.
        (500, "internal", None, true, Exit::Unknown),
    ] {
        let mock = Mock::start(move |_| MockReply::problem(status, code, outcome, retryable)).await;
        let ran = pygmy(&mock.url, &["buy", "5", "--timeout", "1"]).await;
        assert_eq!(ran.exit, expected, "{code}: {}", ran.error);
        assert!(ran.error.contains(&format!("this is {code}")), "{}", ran.error);
    }
}

#[tokio::test]
async fn negative_replies_exit_with_1() {
    let mock = Mock::start(|seen| match seen.line.as_str() {
        "GET /search/Nothing/" => MockReply::json(200, json!({"items": {}})),
        "GET /v1/items?topic=Nothing&limit=1000" => {
            MockReply::json(200, json!({"items": [], "next_cursor": null}))
        }
        "GET /lookup/99/" => MockReply::json(200, json!({})),
        "POST /v1/orders" => MockReply::problem_with(
            409,
            "out_of_stock",
            Some("not_applied"),
            false,
            json!({"item": 5, "line": 0, "requested": 2, "available": 1}),
        ),
        "GET /v1/items?q=Nothing" => {
            MockReply::json(200, json!({"items": [], "next_cursor": null}))
        }
        "PUT /v1/items/8" => {
            MockReply::problem(412, "version_mismatch", Some("not_applied"), false)
        }
        _ => MockReply::problem(404, "not_found", None, false),
    })
    .await;
    let put = ["put-item", "8", "--title", "T", "--topic", "T", "--price", "1", "--create"];
    for (line, words) in [
        (
            &["search", "Nothing"][..],
            "There are no titles under \"Nothing\"; `pygmy topics` lists all topics.",
        ),
        (&["lookup", "99"], "There is no item 99; `pygmy items` lists all."),
        (
            &["order", "99"],
            "this is not_found `pygmy items`, `pygmy orders` and `pygmy reservations` list what \
             exists.",
        ),
        (&["buy", "5", "--quantity", "2"], "this is out_of_stock"),
        (&put, "this is version_mismatch"),
    ] {
        let ran = pygmy(&mock.url, line).await;
        assert_eq!(
            (ran.exit, ran.out.as_str(), ran.error.as_str()),
            (Exit::No, "", words),
            "{line:?}"
        );
    }
    let ran = pygmy(&mock.url, &["search", "Nothing", "--json"]).await;
    assert_eq!((ran.exit, ran.out.as_str()), (Exit::No, r#"{"items":{}}"#));
    let ran = pygmy(&mock.url, &["lookup", "99", "--json"]).await;
    assert_eq!((ran.exit, ran.out.as_str()), (Exit::No, "{}"));
}

#[tokio::test]
async fn errors_name_next_step() {
    let mock = Mock::start(|seen| match seen.line.as_str() {
        "POST /v1/orders" => MockReply::problem(504, "timeout", Some("unknown"), true),
        "DELETE /v1/items/5" => MockReply::problem_with(
            400,
            "malformed",
            Some("not_applied"),
            false,
            json!({"errors": [
                {"pointer": "/title", "detail": "is malformed"},
                {"pointer": "/topic", "detail": "is malformed"},
            ]}),
        ),
        "POST /v1/items/5/stock" => MockReply::problem_with(
            400,
            "malformed",
            Some("not_applied"),
            false,
            json!({"errors": [{"pointer": "/delta", "detail": "must not be 0"}]}),
        ),
        _ => MockReply::problem(503, "no_leader", Some("not_applied"), true),
    })
    .await;
    let ran = pygmy(&mock.url, &["buy", "5", "--key", "k-1", "--timeout", "1"]).await;
    assert_eq!(ran.exit, Exit::Unknown);
    assert!(ran.error.contains("may or may not"), "{}", ran.error);
    assert!(ran.error.ends_with("again with --key k-1 --since 0"), "{}", ran.error);

    let ran = pygmy(&mock.url, &["items", "--timeout", "1"]).await;
    assert_eq!(ran.exit, Exit::Unavailable);
    assert!(
        ran.error.contains("nothing was changed") && ran.error.contains("pygmy cluster status"),
        "{}",
        ran.error
    );

    let ran = pygmy(&mock.url, &["stock", "5", "--delta", "0"]).await;
    assert_eq!(ran.exit, Exit::Usage);
    assert_eq!(ran.error, "this is malformed\n  --delta: must not be 0");
    // The message has the first field already.
    let ran = pygmy(&mock.url, &["delete-item", "5"]).await;
    assert_eq!(ran.error, "this is malformed\n  /topic: is malformed");

    let ran = pygmy("ftp://elsewhere", &["items"]).await;
    assert_eq!(ran.exit, Exit::Usage);
    assert!(ran.error.contains("use one like http://127.0.0.1:8080"), "{}", ran.error);
}

#[tokio::test]
async fn truncated_export_names_cause() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let store = tokio::spawn(async move {
        let (mut stream, _) = listener.accept().await.unwrap();
        let mut request = [0; 1024];
        assert!(stream.read(&mut request).await.unwrap() > 0);
        let part = b"HTTP/1.1 200 OK\r\ncontent-length: 100\r\n\r\nid,title";
        stream.write_all(part).await.unwrap();
    });
    let file = tempfile::NamedTempFile::new().unwrap();
    let ran = pygmy(&url, &["export", "-o", file.path().to_str().unwrap()]).await;
    store.await.unwrap();
    assert_eq!(ran.exit, Exit::Unavailable);
    assert!(
        ran.error.contains("is incomplete: the connection to the store was closed"),
        "{}",
        ran.error
    );
    assert!(!ran.error.contains("did not answer"), "{}", ran.error);
}
