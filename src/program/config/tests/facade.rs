//! Configuration of a facade: the exact text of every error.

use super::*;

#[test]
fn facade_errors_name_file_line_and_key() {
    for (change, expected) in [
        (
            ("seeds = [\"127.0.0.1:8101\"]", "seeds = []"),
            "FILE:3: facade.seeds: must name 1 to 64 addresses, not 0",
        ),
        (("seeds = [\"127.0.0.1:8101\"]\n", ""), "FILE:1: facade.seeds: is missing"),
        (
            ("\"127.0.0.1:8101\"", "\"http://127.0.0.1:8101\""),
            "FILE:3: facade.seeds: \"http://127.0.0.1:8101\" is not a host and port such as \
             \"127.0.0.1:8101\"",
        ),
        (
            ("seeds", "cluster_id = \"shop\"\nseeds"),
            "FILE:3: facade.cluster_id: must be the 32 hexadecimal digits that `pygmy cluster \
             status` shows, not \"shop\"",
        ),
        (
            ("seeds", "cluster_id = 5\nseeds"),
            "FILE:3: facade.cluster_id: must be the 32 hexadecimal digits that `pygmy cluster \
             status` shows, not a whole number",
        ),
        (
            ("seeds", "deadline_ms = 0\nseeds"),
            "FILE:3: facade.deadline_ms: 0 must be a whole number from 1 to 600000 (default 10000)",
        ),
        (
            ("seeds", "deadline_ms = 500\nattempt_timeout_ms = 501\nseeds"),
            "FILE:4: facade.attempt_timeout_ms: 501 must not be more than facade.deadline_ms \
             (500), which bounds all attempts together",
        ),
        (
            ("seeds", "cache_ttl_s = 0\nseeds"),
            "FILE:3: facade.cache_ttl_s: 0 must be a whole number from 1 to 86400 (default 100)",
        ),
        (
            ("127.0.0.1:8080", "192.0.2.1:8080"),
            "FILE:2: facade.listen: 192.0.2.1:8080 can be reached from other machines, so it needs \
             facade.tls_cert_file and facade.token_file; or listen on 127.0.0.1, or set \
             facade.insecure = true",
        ),
        (
            ("[facade]", "[node]\n[facade]"),
            "FILE:1: node: unknown section; the sections are facade, log, credentials",
        ),
        (
            ("seeds", "seed = 1\nseeds"),
            "FILE:3: facade.seed: unknown key; the keys of facade are insecure, tls_cert_file, \
             tls_key_file, tls_optional, nodes_ca_file, name, token_file, listen, \
             seeds, cluster_id, deadline_ms, attempt_timeout_ms, cache_ttl_s, cache_entries, \
             max_in_flight, max_connections, body_limit_bytes, header_timeout_ms, \
             shutdown_delay_ms, legacy_get_buy, rate_limit_per_second, rate_limit_burst, \
             trusted_proxies, allowed_origins, allowed_hosts, max_feeds, batch_scheduling",
        ),
    ] {
        refused_facade(change, expected);
    }
}
