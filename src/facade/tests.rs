//! Decisions of the facade that need no members, and the outcomes of writes.

mod every_write;
mod mocked;
mod network;
mod outcomes;
mod writes;

use axum::body::{Body, to_bytes};
use http::Request;
use pygmy_client::api::ProblemDetails;
use pygmy_http::endpoints::operations;

pub(super) use self::network::Network;
use crate::{
    route::{Invalidates, LegacyEndpoint, Role, Write},
    *,
};

/// The operations come from the endpoint table, so they include each new one.
#[tokio::test]
async fn foreign_page_changes_nothing_on_any_route() {
    let facade = Facade::start(Settings::default(), None);
    let mut refused = 0;
    for (method, path) in operations() {
        for path in [path.clone(), format!("/{path}")] {
            let request = Request::builder().method(&method).uri(&path);
            let request = request.header("sec-fetch-site", "cross-site").body(Body::empty());
            let request = request.expect("the request is valid");
            let route = classified(&method, request.uri());
            if !matches!(route, Route::Write(_) | Route::Legacy(LegacyEndpoint::Invalidate(_))) {
                continue;
            }
            let response = facade.app().answer(request).await;
            let body = to_bytes(response.into_body(), 10_000).await.expect("the body is complete");
            let problem: ProblemDetails =
                serde_json::from_slice(&body).expect("the body is a problem");
            assert_eq!(problem.code, Code::CrossOrigin.as_str(), "{method} {path}");
            assert_eq!(problem.outcome, Some(WriteOutcome::NotApplied), "{method} {path}");
            refused += 1;
        }
    }
    assert!(refused >= 2 * 17, "only {refused} requests were refused");
}

fn route(method: Method, path: &str) -> Route {
    classified(&method, &path.parse().unwrap())
}

fn read(path: &str) -> route::Read {
    match route(Method::GET, path) {
        Route::Read(read) => read,
        other => panic!("{path} is {other:?}"),
    }
}

fn write(method: Method, path: &str) -> Write {
    match route(method, path) {
        Route::Write(write) => write,
        other => panic!("{path} is {other:?}"),
    }
}

/// A page adds up all rows of its papers, and a count can have 100,000.
#[test]
fn lists_of_papers_may_take_long() {
    assert!(["/v1/counts", "/v1/deliveries", "/v1/transfers"].iter().all(|path| read(path).long));
}

#[test]
fn reads_have_the_role_of_their_data() {
    for path in ["/search/Misc/", "/lookup/5", "/v1/items", "/v1/items/5", "/v1/topics"] {
        assert_eq!(read(path).role, Some(Role::Catalog), "{path}");
    }
    assert_eq!(read("/v1/changes?after=3").role, Some(Role::Catalog));
    // The ledger also lists sales, and the lowest price rises with time alone: no change of the
    // item announces either, so they are not cached.
    for path in ["/v1/items/5/ledger?limit=3", "/v1/items/5/prices"] {
        assert_eq!((read(path).role, read(path).scope), (Some(Role::Catalog), None), "{path}");
    }
    for path in ["/v1/orders/5", "/v1/reservations/5", "/v1/reservations?status=held"] {
        assert_eq!(read(path).role, Some(Role::Order), "{path}");
    }
    for path in ["/", "/openapi.json", "/v1/cluster", "/clusterz", "/v1/ordersx"] {
        assert_eq!(read(path).role, None, "{path}");
    }
}

#[test]
fn sale_is_never_classified_as_read() {
    for path in ["/buy/5", "/buy/5/", "/buy/5?consistency=stale", "//buy/5"] {
        let invalidates = Invalidates::Item(5);
        let buy = Write { invalidates, keyed: true, legacy_buy: true, import: false };
        assert_eq!(write(Method::GET, path), buy, "{path}");
    }
    for method in [Method::HEAD, Method::POST, Method::OPTIONS] {
        assert_eq!(route(method, "/buy/5"), Route::Legacy(LegacyEndpoint::BuyWithoutGet));
    }
    for path in ["/search/../buy/5", "/search/%2E%2e/buy/5", "/./buy/5", "/x\\..\\buy/5"] {
        if let Ok(uri) = path.parse() {
            assert_eq!(classified(&Method::GET, &uri), Route::BadPath, "{path}");
        }
    }
    assert_eq!(route(Method::OPTIONS, "*"), Route::BadPath);
}

#[test]
fn writes_are_classified_by_path() {
    for (method, path) in [
        (Method::POST, "/v1/orders"),
        (Method::POST, "/v1/orders/batch"),
        (Method::PATCH, "/v1/orders/7"),
        (Method::POST, "/v1/orders/7/cancel"),
        (Method::POST, "/v1/orders/7/return"),
        (Method::POST, "/v1/reservations"),
        (Method::DELETE, "/v1/reservations/7"),
        (Method::POST, "/v1/reservations/7/confirm"),
    ] {
        let write = write(method, path);
        assert_eq!((write.invalidates, write.keyed), (Invalidates::OrderedItems, true), "{path}");
    }
    for (method, path) in [
        (Method::PUT, "/v1/items/7"),
        (Method::POST, "/v1/items/7/stock"),
        (Method::PATCH, "/v1/items/7"),
        (Method::DELETE, "/v1/items/7"),
    ] {
        assert_eq!(write(method, path).invalidates, Invalidates::Item(7), "{path}");
    }
    assert_eq!(write(Method::POST, "/v1/items").invalidates, Invalidates::ShownItem);
    for (method, path) in [
        (Method::PUT, "/v1/policy"),
        (Method::PUT, "/v1/policy/currency"),
        (Method::POST, "/v1/reservations/7/extend"),
        (Method::POST, "/v1/customers/erase"),
        (Method::POST, "/v1/cluster/maintenance"),
    ] {
        let write = write(method, path);
        assert_eq!((write.invalidates, write.keyed), (Invalidates::Nothing, true), "{path}");
    }
    assert_eq!(write(Method::POST, "/restock/").invalidates, Invalidates::Everything);
    assert!(!write(Method::POST, "/v1/cluster/members").keyed);
    assert!(write(Method::POST, "/v1/import").import);
    assert!(!write(Method::PUT, "/v1/import").import);
}

#[test]
fn some_requests_are_not_forwarded() {
    let legacy = |method, path| match route(method, path) {
        Route::Legacy(endpoint) => endpoint,
        other => panic!("{path} is {other:?}"),
    };
    assert_eq!(legacy(Method::GET, "/heartbeat/"), LegacyEndpoint::Heartbeat);
    assert_eq!(legacy(Method::PUT, "/heartbeat/"), LegacyEndpoint::Removed);
    assert_eq!(legacy(Method::GET, "/sync"), LegacyEndpoint::Removed);
    assert_eq!(legacy(Method::DELETE, "/invalidate/5/"), LegacyEndpoint::Invalidate(Some(5)));
    assert_eq!(route(Method::GET, "/readyz?verbose"), Route::Readyz);
    assert_eq!(route(Method::GET, "/ui/main.js"), Route::Ui);
    assert_eq!(route(Method::GET, "/v1/metrics/requests"), Route::RequestHistory);
    assert_eq!(route(Method::from_bytes(b"BREW").unwrap(), "/"), Route::UnknownMethod);
}

fn classified(method: &Method, uri: &http::Uri) -> Route {
    classify(method, uri, pygmy_http::endpoints::find(method, uri.path()))
}
