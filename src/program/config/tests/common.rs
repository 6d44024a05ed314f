//! Keys that `[api]` and `[facade]` have in common: rate limits and allowed origins.

use super::*;

#[test]
fn rate_limit_keys_are_checked_together() {
    let at_node = |lines: &str| node(&NODE.replacen("[peer]", &format!("{lines}\n[peer]"), 1));
    let at_facade =
        |lines: &str| load(&format!("{FACADE}{lines}\n"), Sources::default(), FacadeConfig::load);
    for (lines, expected) in [
        ("rate_limit_per_second = 0\nrate_limit_burst = 0", None),
        ("trusted_proxies = [\"10.0.0.1\"]", None),
        ("rate_limit_per_second = 1", Some((1, 1, &[][..]))),
        (
            "rate_limit_per_second = 1000000\nrate_limit_burst = 1000000",
            Some((1_000_000, 1_000_000, &[])),
        ),
        ("rate_limit_per_second = 10\nrate_limit_burst = 3", Some((10, 3, &[]))),
        (
            "rate_limit_per_second = 10\n\
             trusted_proxies = [\"10.0.0.1\", \"10.1.0.0/16\", \"::1\"]",
            Some((10, 10, &["10.0.0.1/32", "10.1.0.0/16", "::1/128"])),
        ),
    ] {
        let read = at_node(lines).expect("loads").api.rate_limit;
        assert_eq!(at_facade(lines).expect("loads").facade.rate_limit, read, "{lines}");
        let read = read.as_ref().map(|limit| (limit.per_second.get(), limit.burst.get(), limit));
        let read = read.map(|(per_second, burst, limit)| {
            let networks = limit.trusted_proxies.iter().map(ToString::to_string);
            (per_second, burst, networks.collect::<Vec<_>>())
        });
        let expected = expected.map(|(per_second, burst, networks): (u32, u32, &[&str])| {
            (per_second, burst, networks.iter().map(|text| (*text).to_owned()).collect())
        });
        assert_eq!(read, expected, "{lines}");
    }
    let many = (0..65).map(|n| format!("\"10.0.0.{n}\"")).collect::<Vec<_>>().join(", ");
    let many = format!("trusted_proxies = [{many}]");
    for (lines, what) in [
        (
            "rate_limit_burst = 5",
            "rate_limit_burst: 5 has no effect while SECTION.rate_limit_per_second is 0",
        ),
        (
            "rate_limit_per_second = 1000001",
            "rate_limit_per_second: 1000001 must be a whole number from 0 to 1000000 (default 0)",
        ),
        (
            "rate_limit_per_second = -1",
            "rate_limit_per_second: -1 must be a whole number from 0 to 1000000 (default 0)",
        ),
        (
            "trusted_proxies = [\"proxy\"]",
            "trusted_proxies: \"proxy\" is not an address or a network such as \"10.0.0.7\" or \
             \"10.0.0.0/24\"",
        ),
        (
            "trusted_proxies = [\"10.0.0.7/24\"]",
            "trusted_proxies: 10.0.0.7/24 is not a network; write 10.0.0.0/24",
        ),
        ("trusted_proxies = 5", "trusted_proxies: must be an array of strings, not a whole number"),
        (&many, "trusted_proxies: must be at most 64, not 65"),
    ] {
        let of = |place: &str, section: &str| {
            format!("FILE:{place}: {section}.{}", what.replace("SECTION", section))
        };
        assert_eq!(at_node(lines).expect_err("refused"), of("6", "api"));
        assert_eq!(at_facade(lines).expect_err("refused"), of("4", "facade"));
    }
    let env = vec![
        ("PYGMY_API_RATE_LIMIT_PER_SECOND".into(), "5".into()),
        ("PYGMY_API_TRUSTED_PROXIES".into(), "10.0.0.1, 10.1.0.0/16".into()),
    ];
    let config = load(NODE, Sources { env, ..Sources::default() }, NodeConfig::load);
    let limit = config.expect("loads").api.rate_limit.expect("is on");
    assert_eq!((limit.per_second.get(), limit.trusted_proxies.len()), (5, 2));
}

#[test]
fn allowed_hosts_are_plain_names() {
    let at_node = |host: &str| {
        node(&NODE.replacen("[peer]", &format!("allowed_hosts = [{host:?}]\n[peer]"), 1))
    };
    assert_eq!(at_node("pygmy.internal").expect("loads").api.allowed_hosts, ["pygmy.internal"]);
    for wrong in ["*", "pygmy:8080", "http://pygmy"] {
        assert!(at_node(wrong).expect_err("refused").contains("is not a host name"), "{wrong}");
    }
}

#[test]
fn allowed_origins_match_header_format() {
    let at_node = |lines: &str| node(&NODE.replacen("[peer]", &format!("{lines}\n[peer]"), 1));
    let at_facade =
        |lines: &str| load(&format!("{FACADE}{lines}\n"), Sources::default(), FacadeConfig::load);
    assert!(at_node("").expect("loads").api.allowed_origins.is_empty(), "off by default");
    let good = ["https://shop.example", "http://10.0.0.7:3000", "http://[::1]", "app://local"];
    let line = format!("allowed_origins = {good:?}");
    assert_eq!(at_node(&line).expect("loads").api.allowed_origins, good);
    assert_eq!(at_facade(&line).expect("loads").facade.allowed_origins, good);
    let invalid = "is not an origin such as \"https://shop.example\" or \"http://10.0.0.7:3000\"";
    for (origin, what) in [
        ("*", invalid),
        ("null", invalid),
        ("", invalid),
        ("shop.example", invalid),
        ("https://*.shop.example", invalid),
        ("https://shop.example/cart", invalid),
        ("https://shop.example/", "is not an origin; write \"https://shop.example\""),
        (
            "https://Shop.example:443",
            "is not how browsers write it; write \"https://shop.example\"",
        ),
    ] {
        let line = format!("allowed_origins = [{origin:?}]");
        let refused =
            |place, section| format!("FILE:{place}: {section}.allowed_origins: {origin:?} {what}");
        assert_eq!(at_node(&line).expect_err("refused"), refused(6, "api"));
        assert_eq!(at_facade(&line).expect_err("refused"), refused(4, "facade"));
    }
    let slashes = format!("https://shop.example{}", "/".repeat(500_000));
    let refused = at_node(&format!("allowed_origins = [{slashes:?}]")).expect_err("refused");
    assert!(refused.ends_with("is not an origin; write \"https://shop.example\""));
    let many = vec!["https://shop.example"; 65];
    let refused = at_node(&format!("allowed_origins = {many:?}")).expect_err("refused");
    assert_eq!(refused, "FILE:6: api.allowed_origins: must be at most 64, not 65");
}
