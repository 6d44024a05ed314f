//! Subcommands for operators.

use super::*;

fn members(up: bool, leader: Option<&str>, apis: &[&str]) -> Value {
    let rows: Vec<_> = apis
        .iter()
        .enumerate()
        .map(|(place, api)| {
            let (name, id) = (format!("node{}", place + 1), place + 1);
            json!({
                "name": name, "id": id, "roles": ["catalog", "order"], "kind": "voter",
                "api": api, "peer": "127.0.0.1:9", "up": up || place == 0,
                "last_heard_ms": 12, "applied_index": 99, "lag": null, "version": null,
            })
        })
        .collect();
    json!({"cluster_id": "c-1", "leader": leader, "term": 3,
        "level": 17, "available_level": 17, "members": rows})
}

#[tokio::test]
async fn status_without_leader_exits_with_3() {
    let mock =
        Mock::start(|_| MockReply::json(200, members(true, Some("node2"), &["h:1", "h:2"]))).await;
    let ran = pygmy(&mock.url, &["cluster", "status"]).await;
    assert_eq!(ran.exit, Exit::Ok);
    let end = "cluster c-1, term 3, feature level 17";
    assert!(ran.out.contains("leader") && ran.out.ends_with(end), "{}", ran.out);

    let mock =
        Mock::start(|_| MockReply::json(200, members(false, None, &["h:1", "h:2", "h:3"]))).await;
    let ran = pygmy(&mock.url, &["cluster", "status"]).await;
    assert_eq!(ran.exit, Exit::Unavailable);
    assert!(ran.out.contains("DOWN"), "{}", ran.out);
    assert!(ran.error.contains("2 of 3 members are down"), "{}", ran.error);
    let ran = pygmy(&mock.url, &["cluster", "status", "--json"]).await;
    assert_eq!((ran.exit, ran.error.as_str()), (Exit::Unavailable, ""));

    let mock =
        Mock::start(|_| MockReply::json(200, members(true, None, &["h:1", "h:2", "h:3"]))).await;
    let ran = pygmy(&mock.url, &["cluster", "status"]).await;
    assert_eq!(ran.exit, Exit::Unavailable);
    assert!(ran.error.contains("A majority of the members is up"), "{}", ran.error);
}

#[tokio::test]
async fn restart_refuses_cluster_below_level_16() {
    let mock = Mock::start(|_| {
        let mut cluster = members(true, Some("node1"), &["h:1", "h:2", "h:3"]);
        cluster["level"] = json!(15);
        MockReply::json(200, cluster)
    })
    .await;
    let ran = pygmy(&mock.url, &["cluster", "restart"]).await;
    assert_eq!(ran.exit, Exit::No);
    assert!(ran.error.contains("upgrade all members to 0.7.0 first"), "{}", ran.error);
    assert!(mock.seen().iter().all(|request| !request.line.starts_with("POST")));
}

#[tokio::test]
async fn status_shows_down_members_and_maintenance() {
    let mock = Mock::start(|_| {
        let mut cluster = members(false, Some("node1"), &["h:1", "h:2"]);
        cluster["maintenance"] = json!(true);
        MockReply::json(200, cluster)
    })
    .await;
    let ran = pygmy(&mock.url, &["cluster", "status"]).await;
    assert_eq!(ran.exit, Exit::Ok);
    assert!(ran.error.contains("Down: node2"), "{}", ran.error);
    assert!(ran.error.contains("Maintenance is on"), "{}", ran.error);
}

#[tokio::test]
async fn status_tells_services_how_to_join() {
    for (warning, is_advised) in [("start node2 with `--join`", true), ("a disk is full", false)] {
        let mock = Mock::start(move |_| {
            let mut cluster = members(true, Some("node1"), &["h:1", "h:2"]);
            cluster["warnings"] = json!([warning]);
            MockReply::json(200, cluster)
        })
        .await;
        let ran = pygmy(&mock.url, &["cluster", "status"]).await;
        assert_eq!(ran.error.contains("`join = true`"), is_advised, "{}", ran.error);
    }
}

#[tokio::test]
async fn raise_level_finishes_upgrade() {
    let mock = Mock::start(|seen| match seen.line.as_str() {
        "GET /v1/cluster" => {
            let mut cluster = members(true, Some("node1"), &["h:1"]);
            cluster["level"] = json!(16);
            MockReply::json(200, cluster)
        }
        "POST /v1/cluster/level" if seen.body == json!({}) => {
            MockReply::json(200, json!({"level": 17}))
        }
        "POST /v1/cluster/level" => {
            MockReply::problem(409, "wrong_state", Some("not_applied"), false)
        }
        other => panic!("{other}"),
    })
    .await;
    let ran = pygmy(&mock.url, &["cluster", "status"]).await;
    assert!(
        ran.out.contains("feature level 16\nAll members support feature level 17"),
        "{}",
        ran.out
    );
    let ran = pygmy(&mock.url, &["cluster", "raise-level"]).await;
    assert_eq!((ran.exit, ran.out.as_str()), (Exit::Ok, "The cluster has feature level 17."));
    let ran = pygmy(&mock.url, &["cluster", "raise-level", "--to", "18"]).await;
    assert_eq!(
        (ran.exit, ran.error.contains("this is wrong_state")),
        (Exit::No, true),
        "{}",
        ran.error
    );
}

#[tokio::test]
async fn raise_level_names_unfinished_upgrade() {
    let mock = Mock::start(|_| MockReply::json(200, json!({"level": 16}))).await;
    let ran = pygmy(&mock.url, &["cluster", "raise-level"]).await;
    assert_eq!(ran.out, "The cluster has feature level 16.");
    assert!(ran.error.contains("Upgrade all members"), "{}", ran.error);
}

#[tokio::test]
async fn verify_compares_all_members() {
    let replica = |name: &'static str, hash: &'static str| {
        Mock::start(move |seen| match seen.line.as_str() {
            "GET /v1/cluster" => MockReply::json(200, members(true, Some("node1"), &[])),
            "GET /v1/verify" => MockReply::json(
                200,
                json!({"node": name, "index": 9, "ok": true, "state_hash": hash, "hash_ring": [],
                       "checks": [{"name": "ledger", "ok": true, "detail": "7 items"}]}),
            ),
            other => panic!("{other}"),
        })
    };
    let address = |mock: &Mock| mock.url.trim_start_matches("http://").to_owned();
    let (a, b, c) =
        (replica("node1", "aa").await, replica("node2", "aa").await, replica("node2", "bb").await);
    let status = |apis: Vec<String>| {
        let body =
            members(true, Some("node1"), &apis.iter().map(String::as_str).collect::<Vec<_>>());
        Mock::start(move |_| MockReply::json(200, body.clone()))
    };

    let front = status(vec![address(&a), address(&b)]).await;
    let ran = pygmy(&front.url, &["verify"]).await;
    assert_eq!(ran.exit, Exit::Ok, "{}", ran.out);
    assert!(ran.out.ends_with("All 2 replicas are sound and equal at index 9."), "{}", ran.out);

    // A member that rejoined is listed twice at first, but is one replica.
    let mut twice = members(true, Some("node1"), &[&address(&a), &address(&b)]);
    let mut learner = twice["members"][1].clone();
    learner["id"] = json!(4);
    twice["members"].as_array_mut().expect("a list").push(learner);
    let front = Mock::start(move |_| MockReply::json(200, twice.clone())).await;
    let ran = pygmy(&front.url, &["verify"]).await;
    assert_eq!(ran.exit, Exit::Ok, "{}", ran.out);

    let front = status(vec![address(&a), address(&c)]).await;
    let ran = pygmy(&front.url, &["verify"]).await;
    assert_eq!(ran.exit, Exit::No);
    assert!(
        ran.out.contains("the replicas differ at index 9: aa on node1; bb on node2"),
        "{}",
        ran.out
    );

    let front = status(vec![address(&a), mock::closed_address()]).await;
    let ran = pygmy(&front.url, &["verify", "--json", "--member-timeout", "1"]).await;
    assert_eq!(ran.exit, Exit::No);
    let report: Value = serde_json::from_str(&ran.out).expect("JSON");
    assert_eq!(report["ok"], false);
    assert!(
        report["members"][1]["error"].as_str().expect("an error").contains("refused"),
        "{report}"
    );
}

#[tokio::test]
async fn wait_returns_after_linearizable_read() {
    let mock = Mock::script(vec![
        MockReply::problem(503, "no_leader", None, true),
        MockReply::json(200, json!({"items": [], "next_cursor": null})),
    ])
    .await;
    let ran = pygmy(&mock.url, &["wait", "--quiet"]).await;
    assert_eq!((ran.exit, ran.out.as_str()), (Exit::Ok, ""), "{}", ran.error);
    assert_eq!(mock.seen()[0].headers["pygmy-consistency"], "linearizable");

    let mock = Mock::start(|_| MockReply::problem(503, "recovering", None, true)).await;
    for line in [
        &["wait", "--timeout", "1", "--quiet"][..],
        &["wait", "--ready", "--timeout", "1", "--quiet"],
    ] {
        let ran = pygmy(&mock.url, line).await;
        assert_eq!(ran.exit, Exit::Unavailable);
        assert!(
            ran.error.contains("did not answer within 1 s: this is recovering"),
            "{}",
            ran.error
        );
    }
}

#[tokio::test]
async fn check_flag_only_checks_configuration() {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("config/cluster");
    let run = async |line: Vec<String>| {
        let words = ["pygmy".to_owned()].into_iter().chain(line);
        execute(Cli::try_parse_from(words).expect("parses").command).await
    };
    let file = |name: &str| root.join(name).to_str().expect("text").to_owned();
    let flags = |text: &str| text.split(' ').map(str::to_owned).collect::<Vec<_>>();
    let line = |start: &str, path: String, end: &str| {
        let mut line = flags(start);
        line.push(path);
        line.extend(flags(end));
        line
    };
    let answer = run(line("serve --config", file("node1.toml"), "--check --data /tmp/x"))
        .await
        .expect("valid");
    assert_eq!(answer.text, "the configuration of node node1 is valid\nhighest feature level: 17");
    let answer = run(line("facade --config", file("facade.toml"), "--check")).await.expect("valid");
    assert_eq!(answer.text, "the configuration of facade facade is valid");
    assert!(run(flags("serve --single --check")).await.is_ok());
    let stop = run(line("serve --config", file("node1.toml"), "--check --set raft.heartbeat_ms=0"))
        .await
        .expect_err("refused");
    assert_eq!(stop.exit, Exit::Usage);
    assert_eq!(
        stop.message,
        "flag --set raft.heartbeat_ms: raft.heartbeat_ms: 0 must be a whole number from 1 to 60000 \
         (default 50)"
    );
}

#[tokio::test]
async fn policy_set_changes_named_settings_of_version() {
    let policy = json!({
        "key_retention_hours": 24, "key_limit": 1000, "restock_quantity": 50,
        "restock_interval_s": 30, "change_history": 1000, "price_history": 100,
        "reservation_limit": 100, "reservation_history": 100, "reservation_ttl_max_s": 60,
    });
    let shown = policy.clone();
    let mock = Mock::start(move |seen| match seen.line.as_str() {
        "GET /v1/policy" => MockReply::json(200, shown.clone()).with("etag", "W/\"41-gzip\""),
        "PUT /v1/policy" => MockReply::json(200, seen.body.clone()).with("etag", "\"42\""),
        "PUT /v1/policy/money" => MockReply::json(200, seen.body.clone()),
        "POST /v1/cluster/maintenance" => MockReply::json(200, seen.body.clone()),
        other => panic!("{other}"),
    })
    .await;
    let ran = pygmy(&mock.url, &["policy", "show"]).await;
    assert!(ran.out.contains("price_history") && ran.out.ends_with("version 41"), "{}", ran.out);
    let line = ["policy", "set", "price_history=7", "restock_interval_s=never", "--json"];
    let ran = pygmy(&mock.url, &line).await;
    let mut expected = policy;
    expected["price_history"] = json!(7);
    expected["restock_interval_s"] = json!(null);
    let mut shown = expected.clone();
    shown["commit_until_shipped"] = json!(false);
    shown["open_order_limit"] = json!(null);
    assert_eq!(serde_json::from_str::<Value>(&ran.out).unwrap(), shown);
    let sent = &mock.seen()[2];
    assert_eq!((&sent.body, sent.headers["if-match"].as_str()), (&expected, "\"41\""));
    let ran = pygmy(&mock.url, &["policy", "set", "currency=EUR"]).await;
    assert!(ran.out.contains("currency") && ran.out.contains("EUR"), "{}", ran.out);
    assert_eq!(mock.seen().last().expect("a request").body, json!({"currency": "EUR"}));
    pygmy(&mock.url, &["policy", "set", "currency=none"]).await;
    assert_eq!(mock.seen().last().expect("a request").body, json!({"currency": null}));
    for wrong in ["colour=1", "key_limit=never"] {
        assert_eq!(pygmy(&mock.url, &["policy", "set", wrong]).await.exit, Exit::Usage, "{wrong}");
    }
    for (word, on) in [("on", true), ("off", false)] {
        let ran = pygmy(&mock.url, &["maintenance", word, "--json"]).await;
        assert_eq!(serde_json::from_str::<Value>(&ran.out).unwrap(), json!({"on": on}));
    }
}

#[tokio::test]
async fn bench_fails_without_reachable_nodes() {
    let empty = json!({"cluster_id": "", "leader": null, "term": 0,
        "level": 17, "available_level": 17, "members": []});
    let mock = Mock::start(move |_| MockReply::json(200, empty.clone())).await;
    let ran = pygmy(&mock.url, &["bench", "--direct", "--seconds", "1"]).await;
    assert_eq!(ran.exit, Exit::Unavailable);
    assert!(ran.error.contains("no member is up"), "{}", ran.error);
}
