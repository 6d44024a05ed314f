//! Access tokens: scopes, revocation and the audit log.

use std::{collections::BTreeSet, fs, io};

use futures_util::stream;
use pygmy_harness::{
    DEADLINE,
    cluster::{CATALOG, Cluster, SLOW_ELECTIONS, Spec},
    http::Http,
    process::{pygmy, pygmy_ok},
    single::Single,
    until,
};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::TcpStream,
    sync::mpsc,
};

use super::tls::add;

const SCOPES: [&str; 4] = ["read", "order", "stock", "admin"];

/// Each operation of the OpenAPI document, by the scope that it needs.
const ROUTES: [(&str, &str); 5] = [
    (
        "none",
        "GET /livez, GET /readyz, GET /clusterz, GET /alertz, GET /openapi.json, GET /docs, \
         GET /docs/{file}, GET /ui/, GET /ui/{file}, GET /llms.txt",
    ),
    (
        "read",
        "GET /, GET /search/{topic}/, GET /lookup/{n}/, GET /heartbeat/, GET /metrics, \
         GET /v1/items, GET /v1/items/{id}, GET /v1/items/{id}/ledger, GET /v1/items/{id}/prices, \
         GET /v1/items/{id}/availability, \
         GET /v1/topics, GET /v1/orders, GET /v1/orders/{id}, GET /v1/reservations, \
         GET /v1/reservations/{id}, GET /v1/changes, GET /v1/export, GET /v1/cluster, \
         GET /v1/metrics/requests, GET /v1/metrics/orders, GET /v1/policy, \
         GET /v1/policy/currency, GET /v1/policy/stock, GET /v1/journal, GET /v1/journal/days, \
         GET /v1/policy/time-zone, \
         GET /v1/policy/money, GET /v1/identity, GET /v1/sales, GET /v1/locations, \
         GET /v1/channel-orders/{reference}, GET /v1/deliveries, GET /v1/counts, \
         GET /v1/transfers, GET /v1/channels, GET /v1/stock, GET /v1/channel-orders, \
         GET /v1/losses, GET /v1/open-orders, GET /v1/orders/{id}/parcels",
    ),
    (
        "order",
        "GET /buy/{n}/, POST /v1/orders, POST /v1/orders/batch, PATCH /v1/orders/{id}, \
         POST /v1/orders/{id}/cancel, POST /v1/orders/{id}/return, POST /v1/reservations, \
         DELETE /v1/reservations/{id}, POST /v1/reservations/{id}/confirm, \
         POST /v1/reservations/{id}/extend, PUT /v1/reservations/{id}/lines, \
         POST /v1/orders/{id}/ship, POST /v1/orders/{id}/unship, POST /v1/orders/{id}/refund, \
         POST /v1/returns, POST /v1/orders/{id}/edit, PUT /v1/channel-orders/{reference}, \
         PUT /v1/channel-orders/{reference}/hold",
    ),
    (
        "stock",
        "POST /restock/, DELETE /invalidate/{n}/, POST /v1/items, PUT /v1/items/{id}, \
         PATCH /v1/items/{id}, DELETE /v1/items/{id}, POST /v1/items/{id}/stock, \
         POST /v1/skus/{sku}/stock, PATCH /v1/skus/{sku}, POST /v1/import, \
         DELETE /v1/items/{id}/withheld, POST /v1/items/batch, \
         DELETE /v1/unknown-skus, POST /v1/items/{id}/codes, \
         POST /v1/deliveries, POST /v1/counts, POST /v1/transfers, POST /v1/safety-stocks, \
         POST /v1/minimums",
    ),
    (
        "admin",
        "GET /v1/backup, GET /v1/verify, GET /v1/tokens, POST /v1/tokens, \
         DELETE /v1/tokens/{name}, POST /v1/customers/erase, PUT /v1/policy, \
         PUT /v1/policy/currency, POST /v1/cluster/members, POST /v1/cluster/maintenance, \
         POST /v1/orders/import, GET /v1/cluster/settings, PATCH /v1/cluster/settings, \
         GET /v1/cluster/machines, POST /v1/cluster/join-tokens, POST /v1/cluster/secret, \
         DELETE /v1/cluster/join-tokens/{name}, PUT /v1/locations/{name}, \
         DELETE /v1/locations/{name}, POST /v1/sign-in, \
         POST /v1/cluster/level, GET /v1/cluster/purge, POST /v1/cluster/purge, \
         PUT /v1/policy/time-zone, \
         PUT /v1/policy/stock, PUT /v1/policy/money, POST /v1/orders/{id}/erase",
    ),
];

const CATALOG_ROUTES: &str = "GET /, GET /search/{topic}/, GET /lookup/{n}/, GET /v1/items, \
    GET /v1/items/{id}, GET /v1/items/{id}/prices, GET /v1/topics, GET /v1/policy/currency, \
    GET /v1/policy/money, GET /v1/policy/stock, GET /v1/policy/time-zone, GET /v1/locations, \
    GET /v1/items/{id}/availability, GET /v1/stock";

const CLERK_ROUTES: &str = "POST /v1/items/{id}/codes, POST /v1/items/{id}/stock, \
    POST /v1/skus/{sku}/stock, GET /v1/deliveries, POST /v1/deliveries, GET /v1/counts, \
    POST /v1/counts, GET /v1/transfers, POST /v1/transfers, GET /v1/reservations, \
    POST /v1/reservations, GET /v1/reservations/{id}, DELETE /v1/reservations/{id}, \
    POST /v1/reservations/{id}/extend";

/// The operations that each narrow scope allows, besides `GET /v1/identity`.
const NARROW: [(&str, &[&str]); 7] = [
    ("clerk", &[CATALOG_ROUTES, CLERK_ROUTES]),
    (
        "branch",
        &[
            CATALOG_ROUTES,
            CLERK_ROUTES,
            "GET /v1/items/{id}/ledger, GET /v1/losses, GET /v1/sales, GET /v1/open-orders, \
             GET /v1/orders, GET /v1/orders/{id}, GET /v1/orders/{id}/parcels, \
             POST /v1/orders/{id}/ship, POST /v1/orders/{id}/unship",
        ],
    ),
    (
        "channel",
        &[
            CATALOG_ROUTES,
            "GET /v1/orders, POST /v1/orders, POST /v1/orders/batch, GET /v1/orders/{id}, \
             PATCH /v1/orders/{id}, POST /v1/orders/{id}/cancel, POST /v1/orders/{id}/return, \
             POST /v1/orders/{id}/ship, POST /v1/orders/{id}/unship, POST /v1/orders/{id}/refund, \
             POST /v1/orders/{id}/edit, GET /v1/channel-orders/{reference}, \
             PUT /v1/channel-orders/{reference}, PUT /v1/channel-orders/{reference}/hold, \
             POST /v1/returns, GET /v1/reservations, POST /v1/reservations, \
             GET /v1/reservations/{id}, DELETE /v1/reservations/{id}, \
             POST /v1/reservations/{id}/confirm, POST /v1/reservations/{id}/extend, \
             PUT /v1/reservations/{id}/lines, GET /v1/channel-orders, GET /v1/open-orders, \
             GET /v1/orders/{id}/parcels",
        ],
    ),
    ("catalog", &[CATALOG_ROUTES]),
    (
        "checkout",
        &[
            CATALOG_ROUTES,
            "POST /v1/orders, POST /v1/reservations, DELETE /v1/reservations/{id}, \
             POST /v1/reservations/{id}/confirm, POST /v1/reservations/{id}/extend, \
             PUT /v1/reservations/{id}/lines",
        ],
    ),
    (
        "monitoring",
        &[
            "GET /metrics, GET /v1/cluster, GET /heartbeat/",
            "GET /v1/metrics/requests, GET /v1/metrics/orders",
        ],
    ),
    ("backup", &["GET /v1/backup", "GET /v1/cluster, GET /v1/cluster/settings"]),
];

fn file(cluster: &Cluster, token: &str) -> String {
    cluster.directory().join(format!("{token}.token")).to_str().unwrap().to_owned()
}

fn secret(cluster: &Cluster, token: &str) -> String {
    fs::read_to_string(file(cluster, token)).unwrap().trim().to_owned()
}

fn client(cluster: &Cluster, token: &str) -> Http {
    cluster.http.with_token(&secret(cluster, token))
}

async fn as_admin(cluster: &Cluster, args: &[&str]) -> String {
    let (url, token) = (cluster.facade(""), file(cluster, "admin"));
    pygmy_ok(&[args, &["--url", &url, "--token-file", &token]].concat()).await
}

/// A cluster that requires tokens, with one named after each scope.
async fn start(spec: Spec) -> Cluster {
    let mut cluster = Cluster::prepare(spec.with_node_sections(SLOW_ELECTIONS));
    cluster.set_variable("PYGMY_LOG_FILTER", "warn,openraft=error");
    cluster.set_variable("PYGMY_API_REQUIRE_TOKEN", "true");
    cluster.names().iter().for_each(|name| cluster.start_node(name));
    cluster.await_serving().await;
    let config = cluster.config("node1");
    for scope in SCOPES {
        let config = config.to_str().unwrap();
        let token =
            pygmy_ok(&["token", "create", scope, "--scope", scope, "--config", config]).await;
        fs::write(file(&cluster, scope), token).unwrap();
    }
    cluster.set_variable("PYGMY_FACADE_TOKEN_FILE", &file(&cluster, "read"));
    cluster.start_facade();
    pygmy_ok(&["wait", "--url", &cluster.facade("")]).await;
    as_admin(&cluster, &["load", CATALOG]).await;
    cluster
}

#[tokio::test]
async fn each_route_needs_its_scope() {
    let cluster = start(Spec::one()).await;
    let document = cluster.http.get(&cluster.facade("/openapi.json")).await.json();
    let documented = document["paths"].as_object().unwrap().iter().flat_map(|(path, item)| {
        item.as_object().unwrap().keys().map(move |m| format!("{} {path}", m.to_uppercase()))
    });
    let routes = ROUTES.iter().flat_map(|(scope, all)| all.split(", ").map(move |r| (*scope, r)));
    let listed: BTreeSet<_> = routes.clone().map(|(_, route)| route.to_owned()).collect();
    assert_eq!(listed, documented.collect());

    let mut clients = SCOPES.map(|scope| (scope, client(&cluster, scope))).to_vec();
    for (scope, _) in NARROW {
        let is_staff = ["clerk", "branch"].contains(&scope);
        let place = if is_staff { "--location=main" } else { "--channel=town" };
        let token = as_admin(&cluster, &["token", "create", scope, "--scope", scope, place]).await;
        clients.push((scope, cluster.http.with_token(&token)));
    }
    clients.push(("invalid", cluster.http.clone()));
    clients.push(("invalid", cluster.http.with_token("pygmy_wrong")));
    clients.push(("invalid", cluster.http.with_token(&format!("cluster_{:064}", 0))));
    for (needed, route) in routes {
        let (method, path) = route.split_once(' ').unwrap();
        let parts = path.split('/').map(|part| if part.starts_with('{') { "1" } else { part });
        let path = parts.collect::<Vec<_>>().join("/");
        for (scope, http) in &clients {
            let narrow = NARROW.iter().find(|(name, _)| name == scope).map(|(_, routes)| {
                let mut routes = routes.iter().flat_map(|all| all.split(", "));
                route == "GET /v1/identity" || routes.any(|allowed| allowed == route)
            });
            let expected = match (needed, *scope) {
                ("none", _) => None,
                _ if narrow.is_some() => (narrow == Some(false)).then_some(403),
                (_, "invalid") => Some(401),
                ("read", _) | (_, "admin") => None,
                _ => (needed != *scope).then_some(403),
            };
            for url in [cluster.node("node1", &path), cluster.facade(&path)] {
                let reply = http.send(method.parse().unwrap(), &url, None, None).await.unwrap();
                let refusal = Some(reply.status).filter(|status| [401, 403].contains(status));
                assert_eq!(refusal, expected, "{scope}: {method} {url}: {}", reply.body);
            }
        }
    }
    for (scope, http) in &clients {
        let upgrade = async |url: String, protocol: &str| {
            let request = http.request(Method::GET, &url).header("connection", "upgrade");
            request.header("upgrade", protocol).send().await.unwrap().status()
        };
        let frames = upgrade(cluster.node("node1", "/frames"), "pygmy-frames/1").await;
        assert_eq!(frames, if *scope == "invalid" { 401 } else { 101 });
        // No token opens the route of the members.
        let link = format!("http://{}/peer", cluster.member("node1").peer);
        assert_eq!(upgrade(link, "pygmy-peer/1").await, 401, "{scope}");
    }
}

#[tokio::test]
async fn revocation_reaches_members_cache_and_feeds() {
    let mut cluster = start(Spec::three()).await;
    let token = as_admin(&cluster, &["token", "create", "web", "--scope", "order"]).await;
    let web = cluster.http.with_token(&token);
    let mut urls: Vec<_> = cluster.names().iter().map(|n| cluster.node(n, "/lookup/1/")).collect();
    urls.push(cluster.facade("/lookup/1/"));
    for url in &urls {
        assert_eq!(web.get(url).await.status, 200, "a new token is valid at once");
    }
    until("a cache hit", async || {
        (web.get(&urls[3]).await.header("x-cache") == "HIT").then_some(())
    })
    .await;
    assert_eq!(cluster.http.get(&urls[3]).await.header("www-authenticate"), "Bearer");
    let feed = web.request(Method::GET, &cluster.facade("/v1/changes")).timeout(DEADLINE);
    let mut feed = feed.header("accept", "text/event-stream").send().await.unwrap();
    assert_eq!(feed.status(), 200);

    as_admin(&cluster, &["token", "revoke", "web"]).await;
    as_admin(&cluster, &["buy", "2"]).await;
    while let Ok(Some(events)) = feed.chunk().await {
        assert!(!String::from_utf8_lossy(&events).contains("order"), "{events:?}");
    }
    for url in &urls {
        until(url, async || (web.get(url).await.status == 401).then_some(())).await;
    }
    as_admin(&cluster, &["verify"]).await;
    let (url, admin) = (cluster.facade(""), file(&cluster, "admin"));
    let bench = ["bench", "--direct", "--items=1", "--clients=1", "--seconds=1"];
    let bench = [&bench[..], &["--url", &url, "--token-file", &admin]].concat();
    // A busy machine can stall for the measured second.
    until("a measurement succeeds", async || pygmy(&bench).await.status.success().then_some(()))
        .await;

    // A known token reads the facade's metrics while all members are down.
    cluster.names().iter().for_each(|name| cluster.kill(name));
    let ready = cluster.facade("/readyz");
    until(&ready, async || (cluster.http.get(&ready).await.status == 503).then_some(())).await;
    assert_eq!(client(&cluster, "admin").get(&cluster.facade("/metrics")).await.status, 200);
    cluster.start_all();
    cluster.await_serving().await;
    let listed = as_admin(&cluster, &["token", "list"]).await;
    assert!(listed.contains("stock") && !listed.contains("web"), "{listed}");
}

/// Opens an import of the items from `first` on, revokes its token when rows are stored, and sends
/// one more row.
async fn revoke_during_import(cluster: &Cluster, base: &str, first: u64) {
    let token = as_admin(cluster, &["token", "create", "feed", "--scope", "stock"]).await;
    let (sender, chunks) = mpsc::channel::<io::Result<String>>(2);
    let chunks = stream::unfold(chunks, async |mut chunks| Some((chunks.recv().await?, chunks)));
    let request =
        cluster.http.with_token(&token).request(Method::POST, &format!("{base}/v1/import"));
    let request = request.header("content-type", "text/csv").timeout(DEADLINE);
    let reply = tokio::spawn(request.body(reqwest::Body::wrap_stream(chunks)).send());
    // One group of entries, and the first row of the next.
    let rows: String =
        (first..=first + 2000).map(|id| format!("{id},Title,Topic,1995\n")).collect();
    sender.send(Ok(format!("id,title,topic,price_cents\n{rows}"))).await.unwrap();
    let admin = client(cluster, "admin");
    let item = async |id: u64| admin.get(&cluster.node("node1", &format!("/v1/items/{id}"))).await;
    until("rows are stored", async || (item(first + 1999).await.status == 200).then_some(())).await;

    as_admin(cluster, &["token", "revoke", "feed"]).await;
    sender.send(Ok(format!("{first},Title,Topic,1\n"))).await.unwrap();
    drop(sender);
    let reply = reply.await.unwrap().unwrap();
    assert_eq!(reply.status(), 401, "{base}");
    let problem: Value = reply.json().await.unwrap();
    assert!(problem["detail"].as_str().unwrap().contains("are stored: 2000 in all"), "{problem}");
    assert_eq!(item(first).await.json()["price_cents"], 1995);
    assert_eq!(item(first + 2000).await.status, 404);
}

/// Sends the headers of a change of an item, revokes its token when the server asks for the body,
/// and sends that.
async fn revoke_before_body(cluster: &Cluster, base: &str) {
    let token = as_admin(cluster, &["token", "create", "slow", "--scope", "stock"]).await;
    let (address, body) = (base.trim_start_matches("http://"), r#"{"price_cents":1}"#);
    let head = format!(
        "PATCH /v1/items/1 HTTP/1.1\r\nhost: {address}\r\nauthorization: Bearer {}\r\n\
         content-type: application/json\r\ncontent-length: {}\r\nexpect: 100-continue\r\n\r\n",
        token.trim(),
        body.len()
    );
    let mut lines = BufReader::new(TcpStream::connect(address).await.unwrap()).lines();
    lines.get_mut().write_all(head.as_bytes()).await.unwrap();
    assert_eq!(lines.next_line().await.unwrap().unwrap(), "HTTP/1.1 100 Continue");
    lines.next_line().await.unwrap();
    as_admin(cluster, &["token", "revoke", "slow"]).await;
    let (slow, url) = (cluster.http.with_token(&token), format!("{base}/v1/items/1"));
    until("the token is refused", async || (slow.get(&url).await.status == 401).then_some(()))
        .await;
    lines.get_mut().write_all(body.as_bytes()).await.unwrap();
    assert_eq!(lines.next_line().await.unwrap().unwrap(), "HTTP/1.1 401 Unauthorized", "{base}");
}

#[tokio::test]
async fn revocation_ends_open_import() {
    let cluster = start(Spec::one()).await;
    revoke_during_import(&cluster, &cluster.node("node1", ""), 10_000).await;
    revoke_during_import(&cluster, &cluster.facade(""), 20_000).await;
}

#[tokio::test]
async fn revocation_refuses_late_body() {
    let cluster = start(Spec::one()).await;
    revoke_before_body(&cluster, &cluster.node("node1", "")).await;
}

#[tokio::test]
async fn revocation_holds_if_only_facade_requires_tokens() {
    let mut cluster = start(Spec::one().with_facade_settings("deadline_ms = 60000")).await;
    cluster.kill("node1");
    cluster.set_variable("PYGMY_API_REQUIRE_TOKEN", "false");
    cluster.start_node("node1");
    cluster.await_serving().await;
    revoke_during_import(&cluster, &cluster.facade(""), 10_000).await;
    revoke_before_body(&cluster, &cluster.facade("")).await;
}

#[tokio::test]
async fn audit_log_names_tokens_and_no_secrets() {
    let cluster = start(Spec::one()).await;
    let (url, on) = (cluster.facade(""), json!({ "on": true }));
    let admin = file(&cluster, "admin");
    let erase =
        ["erase-customer", "lovelace", "--name-only", "--url", &url, "--token-file", &admin];
    assert_eq!(pygmy(&erase).await.status.code(), Some(1), "no order has this customer");
    let maintenance = cluster.node("node1", "/v1/cluster/maintenance");
    let refused = client(&cluster, "stock").post(&maintenance, &on, None).await;
    assert_eq!(refused.json()["outcome"], "not_applied");
    as_admin(&cluster, &["maintenance", "on"]).await;
    let config = cluster.config("node1");
    let through_facade = ["token", "list", "--config", config.to_str().unwrap(), "--url", &url];
    for args in [&["items", "--url", &url][..], &through_facade] {
        let output = pygmy(args).await;
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains("--token-file"), "{output:?}");
    }
    as_admin(&cluster, &["maintenance", "off"]).await;
    as_admin(&cluster, &["patch-item", "1", "--title", "Cheap"]).await;
    as_admin(&cluster, &["import", CATALOG]).await;
    let (read, export) = (client(&cluster, "read"), cluster.facade("/v1/export?what=orders"));
    assert_eq!(read.get(&export).await.status, 200);
    assert_eq!(read.post(&cluster.facade("/v1/orders"), &on, None).await.status, 403);
    let log = cluster.log("node1") + &cluster.log("facade");
    for line in [
        r#"token="(cluster secret)" method=POST path="/v1/tokens" status=201"#,
        r#"token="admin" method=POST path="/v1/customers/erase" status=200"#,
        r#"token="stock" method=POST path="/v1/cluster/maintenance" status=403"#,
        r#"path="/v1/cluster/maintenance" status=200 body="{\"on\":true}""#,
        r#"token="admin" method=POST path="/v1/import" status=200 body="" action="imported items"#,
        r#"token="admin" method=PATCH path="/v1/items/1" status=200 body="{\"title\":\"Cheap\"}""#,
        r#"action="exported orders" address="127.0.0.1" forwarded_for="127.0.0.1""#,
        r#"token="read" method=POST path="/v1/orders" status=403 body="" address="127.0.0.1""#,
        r#"request method=GET path="/v1/items" status=401"#,
    ] {
        assert!(log.contains(line), "{line}: {log}");
    }
    assert!(!log.contains("lovelace"));
    assert!(SCOPES.iter().all(|scope| !log.contains(&secret(&cluster, scope))));
}

/// Nothing is written while the tokens live, so log time stands still.
#[tokio::test]
async fn expired_token_opens_neither_member_feed_nor_cache() {
    let mut cluster = start(Spec::one()).await;
    let create = async |cluster: &Cluster, name| {
        let line = ["token", "create", name, "--scope", "read", "--expires-in", "4s"];
        cluster.http.with_token(&as_admin(cluster, &line).await)
    };
    let short = create(&cluster, "short").await;
    let feed = short.request(Method::GET, &cluster.node("node1", "/v1/changes")).timeout(DEADLINE);
    let mut feed = feed.header("accept", "text/event-stream").send().await.unwrap();
    assert_eq!(feed.status(), 200);
    let url = cluster.node("node1", "/v1/items/1");
    until(&url, async || (short.get(&url).await.status == 401).then_some(())).await;
    as_admin(&cluster, &["buy", "2"]).await;
    while let Ok(Some(events)) = feed.chunk().await {
        assert!(!String::from_utf8_lossy(&events).contains("order"), "{events:?}");
    }

    let (cached, url) = (create(&cluster, "cached").await, cluster.facade("/metrics"));
    assert_eq!(cached.get(&url).await.status, 200);
    cluster.kill("node1");
    until(&url, async || (cached.get(&url).await.status == 401).then_some(())).await;
}

#[tokio::test]
async fn facade_names_refused_token_and_loads_another() {
    let cluster = start(Spec::one()).await;
    let token = as_admin(&cluster, &["token", "create", "next", "--scope", "read"]).await;
    as_admin(&cluster, &["token", "revoke", "read"]).await;
    let (ready, metrics) = (cluster.facade("/readyz"), cluster.facade("/metrics"));
    let is_named = async || cluster.http.get(&ready).await.body.contains("facade.token_file");
    until("the cause is named", async || is_named().await.then_some(())).await;
    let metrics = client(&cluster, "admin").get(&metrics).await.body;
    assert!(metrics.contains("pygmy_facade_token_refused 1"), "{metrics}");
    fs::write(file(&cluster, "read"), token).unwrap();
    until(&ready, async || (cluster.http.get(&ready).await.status == 200).then_some(())).await;
}

#[tokio::test]
async fn cluster_setting_closes_members_and_facade() {
    let mut cluster = Cluster::prepare(Spec::three());
    add(&cluster, "node1", "api", "require_token = true");
    cluster.start_all();
    cluster.await_serving().await;
    let open = cluster.node("node2", "");
    let token = pygmy_ok(&["token", "create", "admin", "--scope", "admin", "--url", &open]).await;
    fs::write(file(&cluster, "admin"), token).unwrap();
    let warning = "node3 answers clients without a token, although node1 requires one";
    until(warning, async || {
        cluster.http.get(&format!("{open}/v1/cluster")).await.body.contains(warning).then_some(())
    })
    .await;
    // From here on no file requires tokens.
    cluster.kill("node1");
    let metrics = cluster.facade("/metrics");
    until(&metrics, async || (cluster.http.get(&metrics).await.status == 200).then_some(())).await;
    let feed = cluster.http.request(Method::GET, &format!("{open}/v1/changes")).timeout(DEADLINE);
    let switch = ["cluster", "settings", "--set", "require_token=true", "--url", &open];
    assert_eq!(pygmy(&switch).await.status.code(), Some(1), "it would lock this client out");
    let mut feed = feed.header("accept", "text/event-stream").send().await.unwrap();
    let admin = file(&cluster, "admin");
    pygmy_ok(&[&switch[..], &["--token-file", &admin]].concat()).await;

    for url in [cluster.node("node3", "/metrics"), metrics, cluster.facade("/lookup/1/")] {
        until(&url, async || (cluster.http.get(&url).await.status == 401).then_some(())).await;
    }
    let frames = cluster.http.request(Method::GET, &format!("{open}/frames"));
    let frames = frames.header("connection", "upgrade").header("upgrade", "pygmy-frames/1");
    assert_eq!(frames.send().await.unwrap().status(), 401);
    pygmy_ok(&["load", CATALOG, "--url", &open, "--token-file", &admin]).await;
    while let Ok(Some(events)) = feed.chunk().await {
        assert!(!String::from_utf8_lossy(&events).contains("item"), "{events:?}");
    }
}

#[tokio::test]
async fn selling_token_among_branches_needs_location() {
    let node = Single::prepare();
    let _process = node.start().await;
    let run = async |line: &str| {
        let words: Vec<_> = line.split(' ').chain(["--url", &node.url]).collect();
        pygmy(&words).await
    };
    for line in [
        "token create old --scope channel --channel town",
        "policy set commit_until_shipped=true",
        "location set town",
        "token create till --scope channel --channel town --location town",
        "token create web --scope shop --location any",
        "token create cart --scope checkout",
        "token create ops --scope admin",
    ] {
        assert!(run(line).await.status.success(), "{line}");
    }
    for scope in ["channel --channel town", "shop", "order"] {
        let refused = run(&format!("token create new --scope {scope}")).await;
        assert!(String::from_utf8_lossy(&refused.stderr).contains("--location any"), "{refused:?}");
    }
    let listed: Value = serde_json::from_slice(&run("channels --json").await.stdout).unwrap();
    let rows = listed["channels"].as_array().unwrap().iter();
    let shown: Vec<_> = rows.map(|row| format!("{} {}", row["token"], row["location"])).collect();
    assert_eq!(shown, [r#""old" "any""#, r#""till" "town""#, r#""web" "any""#]);
}
