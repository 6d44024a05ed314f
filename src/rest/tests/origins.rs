//! Requests from web pages of other origins, for every route.

use pygmy_client::api::{ProblemDetails, WriteOutcome};
use pygmy_http::{
    endpoints::operations,
    is_write,
    origin::{EXPOSED, Origins},
    problem::Code,
};

use crate::{
    Settings,
    fixtures::store::{Store, TestRequest, buy, get, request, settings},
};

const SHOP: &str = "https://shop.example";

/// The headers that browsers send for a page of another origin: on localhost and over TLS, on
/// other addresses, and for a page that suppresses its address.
const FOREIGN: [&[(&str, &str)]; 4] = [
    &[("sec-fetch-site", "cross-site")],
    &[("origin", "http://evil.example"), ("host", "127.0.0.1:8080")],
    &[("referer", "http://evil.example:8080/"), ("host", "evil.example:8080")],
    &[("user-agent", "Mozilla/5.0 (X11)"), ("accept-language", "en"), ("host", "10.0.0.5:8080")],
];

fn with(request: TestRequest, headers: &[(&str, &str)]) -> TestRequest {
    headers.iter().fold(request, |request, (name, value)| request.header(name, *value))
}

/// The routes come from the endpoint table, so new ones are included. A GET route that changes the
/// state must be in `is_write`; otherwise this test detects the change.
#[tokio::test]
async fn foreign_page_changes_nothing_on_any_route() {
    let store = Store::start().await;
    let mut refused = 0;
    for (method, path) in operations() {
        for headers in FOREIGN {
            let before = store.position();
            let reply = store.send(with(request(method.as_str(), &path), headers)).await;
            assert_eq!(store.position(), before, "{method} {path} {headers:?}");
            if is_write(&method, &path) {
                reply.problem(Code::CrossOrigin, Some(WriteOutcome::NotApplied));
                refused += 1;
            }
        }
        // Requests of programs are not refused.
        let reply =
            store.send(request(method.as_str(), &path).header("host", "shop.example")).await;
        let problem = serde_json::from_slice::<ProblemDetails>(&reply.body).ok();
        let code = problem.map(|problem| problem.code);
        assert_ne!(code.as_deref(), Some(Code::CrossOrigin.as_str()), "{method} {path}");
    }
    assert!(refused >= 4 * 17, "only {refused} requests were refused");
}

#[tokio::test]
async fn own_page_and_allowed_origin_can_buy() {
    let own = [("origin", "http://127.0.0.1:8101"), ("host", "127.0.0.1:8101")];
    let origins = Origins::new(vec![SHOP.to_owned()], []);
    let store = Store::start_with(Settings { origins, ..settings() }).await;
    assert_eq!(store.send(with(buy(1, 1), &own)).await.status, 201);
    let shop = [("origin", SHOP), ("sec-fetch-site", "cross-site")];
    let sold = store.send(with(buy(1, 1), &shop)).await;
    assert_eq!((sold.status.as_u16(), sold.header("access-control-allow-origin")), (201, SHOP));
}

/// Its scripts can also read the change feed and errors.
#[tokio::test]
async fn allowed_origin_reads_every_reply() {
    let origins = Origins::new(vec![SHOP.to_owned()], []);
    let store = Store::start_with(Settings { origins, max_feeds: 0, ..settings() }).await;
    for request in [
        get("/v1/items/1"),
        get("/v1/items/99"),
        get("/nowhere"),
        get("/v1/items").header("accept", "text/csv"),
        get("/v1/changes").header("accept", "text/event-stream"),
    ] {
        let reply = store.send(request.header("origin", SHOP)).await;
        assert_eq!(reply.header("access-control-allow-origin"), SHOP, "{reply:?}");
        assert_eq!(reply.header("vary"), "origin", "{reply:?}");
        for name in reply.headers.keys().map(http::HeaderName::as_str) {
            let always =
                ["content-length", "content-type", "cache-control", "vary"].contains(&name);
            let exposed = EXPOSED.split(", ").any(|exposed| exposed == name);
            assert!(always || exposed || name.starts_with("access-control-"), "{name}");
        }
    }
}
