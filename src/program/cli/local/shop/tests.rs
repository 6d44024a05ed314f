//! Sessions of the menu: input and output.

use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use serde_json::json;

use super::*;
use crate::client::{
    Timeouts,
    mock::{Mock, MockReply, item, order},
};

/// A writer whose output can be read later.
#[derive(Clone, Default)]
struct Shared(Arc<Mutex<Vec<u8>>>);

impl Write for Shared {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().expect("not poisoned").write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The output of a session with this input.
async fn visit(url: &str, input: &str) -> String {
    let timeouts =
        Timeouts { total: Duration::from_millis(100), ..Timeouts::within(Duration::from_secs(5)) };
    let client = Client::with_timeouts(url, timeouts).expect("a valid address");
    let output = Shared::default();
    let pipe = Pipe::new(io::Cursor::new(input.to_owned()), output.clone());
    let shop = Shop::new(client, Handle::current(), pipe, output.clone());
    tokio::task::spawn_blocking(|| shop.visit()).await.expect("does not panic").expect("ends well");
    let bytes = output.0.lock().expect("not poisoned").clone();
    String::from_utf8(bytes).expect("text")
}

async fn store() -> Mock {
    Mock::start(|seen| match seen.line.as_str() {
        "GET /v1/topics" => {
            let topics =
                ["DistributedSystems", "Misc"].map(|topic| json!({"topic": topic, "items": 2}));
            MockReply::json(200, json!({"topics": topics}))
        }
        "GET /v1/items?topic=Misc&limit=1000" => {
            let items = [item(6, "Why theory classes are so hard", 1), item(10, "Another", 1)];
            MockReply::json(200, json!({"items": items, "next_cursor": null}))
        }
        "GET /v1/items?q=theory" => {
            let items = [item(6, "Why theory classes are so hard", 1)];
            MockReply::json(200, json!({"items": items, "next_cursor": null}))
        }
        line if line.starts_with("GET /v1/items?q=") => {
            MockReply::json(200, json!({"items": [], "next_cursor": null}))
        }
        "GET /lookup/5/" => MockReply::json(
            200,
            json!({"ItemNumber": "5", "Title": "How to finish Project 3 on time",
                   "Topic": "DistributedSystems",
                   "Cost": "9.99", "Stock": "4", "Time": "Wed, 24 Apr 2019 22:43:09 GMT"}),
        ),
        line if line.starts_with("GET /lookup/") => MockReply::json(200, json!({})),
        "POST /v1/orders" => match seen.body["lines"][0]["item"].as_u64() {
            Some(2) => MockReply::json(201, order(12, 2)),
            Some(7) => MockReply::problem(409, "out_of_stock", Some("not_applied"), false),
            _ => MockReply::problem(404, "not_found", Some("not_applied"), false),
        },
        other => panic!("{other}"),
    })
    .await
}

#[tokio::test]
async fn session_shows_menu_and_replies() {
    let mock = store().await;
    let seen = visit(&mock.url, "2\n5\nb\n1\nMisc\n2\ntheory\nb\nq\n").await;
    let expected = "\
Welcome to Pygmy.com, the world's smallest book store!

Please select one of the following indices:
 1. Search for a topic
 2. Lookup a title with its item number
 3. Buy a title
If you wish to leave press q
> 2
Please enter an item number you wish to lookup:
If you wish to go to the main menu press b
> 5
Cost : 9.99
ItemNumber : 5
Stock : 4
Time : Wed, 24 Apr 2019 22:43:09 GMT
Title : How to finish Project 3 on time
Topic : DistributedSystems
Please enter an item number you wish to lookup:
If you wish to go to the main menu press b
> b

Please select one of the following indices:
 1. Search for a topic
 2. Lookup a title with its item number
 3. Buy a title
If you wish to leave press q
> 1
Please enter a topic you wish to search for, its number, or words of a title:
 1. DistributedSystems
 2. Misc
If you wish to go to the main menu press b
> Misc
     6  Why theory classes are so hard
    10  Another
Please enter a topic you wish to search for, its number, or words of a title:
 1. DistributedSystems
 2. Misc
If you wish to go to the main menu press b
> 2
     6  Why theory classes are so hard
    10  Another
Please enter a topic you wish to search for, its number, or words of a title:
 1. DistributedSystems
 2. Misc
If you wish to go to the main menu press b
> theory
     6  Why theory classes are so hard
Please enter a topic you wish to search for, its number, or words of a title:
 1. DistributedSystems
 2. Misc
If you wish to go to the main menu press b
> b

Please select one of the following indices:
 1. Search for a topic
 2. Lookup a title with its item number
 3. Buy a title
If you wish to leave press q
> q
Thank you for your visit.
";
    assert_eq!(seen, expected);
}

#[tokio::test]
async fn number_of_unlisted_topic_is_word() {
    let mock = Mock::start(|seen| match seen.line.as_str() {
        "GET /v1/topics" => {
            let topic = |number: u32| json!({"topic": format!("Topic {number}"), "items": 1});
            MockReply::json(200, json!({"topics": (1..=25).map(topic).collect::<Vec<_>>()}))
        }
        "GET /v1/items?q=22" => {
            let items = [item(6, "Catch-22 \u{202e}", 1)];
            MockReply::json(200, json!({"items": items, "next_cursor": "i6"}))
        }
        other => panic!("{other}"),
    })
    .await;
    let seen = visit(&mock.url, "1\n22\nq\n").await;
    for line in [
        "    and 5 more topics",
        "     6  Catch-22 \\u{202e}",
        "There are more titles; another word finds fewer.",
    ] {
        assert!(seen.lines().any(|seen| seen == line), "{line:?} is not in\n{seen}");
    }
}

#[tokio::test]
async fn refusals_are_explained() {
    let mock = store().await;
    let seen = visit(&mock.url, "3\n2\n7\n8\nfive\nb\n1\nNothing\nb\n2\n99\n").await;
    for line in [
        "Bought RPCs for Dummies for 19.99. Your order number is 12.",
        "Sorry, item 7 is sold out. Nothing was bought.",
        "There is no item 8. Nothing was bought.",
        "\"five\" is not an item number; please enter digits, such as 5.",
        "There are no titles with \"Nothing\".",
        "There is no item 99.",
    ] {
        assert!(seen.lines().any(|seen| seen == line), "{line:?} is not in\n{seen}");
    }
    assert!(
        seen.ends_with("> \nThank you for your visit.\n"),
        "the end of the input ends the session:\n{seen}"
    );
}

#[tokio::test]
async fn unreachable_store_is_explained() {
    let mock =
        Mock::start(|_| MockReply::problem(503, "no_leader", Some("not_applied"), true)).await;
    let seen = visit(&mock.url, "1\n3\n2\nb\n9\n").await;
    for line in [
        "The store cannot be reached right now. Please try again in a moment. (this is no_leader \
         (no_leader))",
        "The store cannot be reached right now, so nothing was bought. Please try again in a \
         moment. (this is no_leader (no_leader))",
        "\"9\" is not on the menu; please press 1, 2, 3 or q.",
    ] {
        assert!(seen.lines().any(|seen| seen == line), "{line:?} is not in\n{seen}");
    }
}

#[tokio::test]
async fn unknown_outcome_is_retried_with_same_key() {
    let calls = AtomicUsize::new(0);
    let healthy = Arc::new(Mutex::new(false));
    let switch = healthy.clone();
    let mock = Mock::start(move |_| {
        calls.fetch_add(1, Ordering::Relaxed);
        if *switch.lock().expect("not poisoned") {
            MockReply::json(201, order(12, 2))
        } else {
            MockReply::problem(504, "timeout", Some("unknown"), true)
        }
    })
    .await;
    let seen = visit(&mock.url, "3\n2\nb\nb\n").await;
    assert!(seen.contains("The store did not confirm whether it placed your order."), "{seen}");
    let key = mock.seen()[0].headers["idempotency-key"].clone();
    assert!(seen.contains(&format!("pygmy buy 2 --key {key}")), "{seen}");

    let before = mock.seen().len();
    let input = RecoverOnEmptyLine { lines: vec!["", "2", "3"], healthy };
    let output = Shared::default();
    let timeouts =
        Timeouts { total: Duration::from_millis(100), ..Timeouts::within(Duration::from_secs(5)) };
    let client = Client::with_timeouts(&mock.url, timeouts).expect("valid");
    let shop = Shop::new(client, Handle::current(), input, output.clone());
    tokio::task::spawn_blocking(|| shop.visit()).await.expect("does not panic").expect("ends well");
    let seen = String::from_utf8(output.0.lock().expect("not poisoned").clone()).expect("text");
    assert!(seen.contains("Bought RPCs for Dummies for 19.99. Your order number is 12."), "{seen}");
    let keys: Vec<_> = mock.seen()[before..]
        .iter()
        .map(|request| request.headers["idempotency-key"].clone())
        .collect();
    assert!(keys.len() >= 2 && keys.iter().all(|key| *key == keys[0]), "{keys:?}");
}

/// Returns its lines from the last to the first. The store recovers before the empty line.
struct RecoverOnEmptyLine {
    lines: Vec<&'static str>,
    healthy: Arc<Mutex<bool>>,
}

impl Input for RecoverOnEmptyLine {
    fn line(&mut self, _: &str) -> io::Result<Option<String>> {
        let line = self.lines.pop();
        if line == Some("") {
            *self.healthy.lock().expect("not poisoned") = true;
        }
        Ok(line.map(str::to_owned))
    }
}

#[test]
fn pipe_truncates_long_lines() {
    let input = format!("{}\nnext\r\nlast", "x".repeat(10_000));
    let mut shown = Vec::new();
    let mut pipe = Pipe::new(io::Cursor::new(input), &mut shown);
    assert_eq!(pipe.line("> ").expect("reads").map(|line| line.len()), Some(4096));
    assert_eq!(pipe.line("> ").expect("reads").as_deref(), Some("next"));
    assert_eq!(pipe.line("> ").expect("reads").as_deref(), Some("last"));
    assert_eq!(pipe.line("> ").expect("reads"), None);
    assert!(shown.ends_with(b"> next\n> last\n> \n"));
}
