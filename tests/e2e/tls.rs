//! TLS for clients, from the facade to the nodes, and between members.

use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    sync::Arc,
};

use jiff::{SignedDuration, Timestamp};
use pygmy::client::{Trust, tls};
use pygmy_harness::{
    DEADLINE,
    clock::Clock,
    cluster::{CATALOG, Cluster, Spec},
    load::Buyers,
    preload::Preload,
    process::{pygmy, pygmy_ok, pygmy_with},
    until,
};
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType,
    ExtendedKeyUsagePurpose::{self, ClientAuth, ServerAuth},
    IsCa, KeyPair, date_time_ymd,
};
use reqwest::{Certificate, Client, Identity, Version};
use serde_json::json;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    task::LocalSet,
    time::timeout,
};
use tokio_rustls::TlsConnector;

pub(crate) async fn start_buyers(cluster: &Cluster) -> Buyers {
    pygmy_ok(&["stock", "1", "--delta=1000000", "--url", &cluster.facade("")]).await;
    Buyers::start(3, &[cluster.facade("")], &[1])
}

pub(crate) async fn expect_no_failures(cluster: &Cluster, buyers: Buyers) {
    let outcomes = buyers.stop().await;
    let failed = (outcomes.not_applied.take(), outcomes.unknown.take());
    assert!(failed.0.is_empty() && failed.1.is_empty(), "{failed:?}");
    outcomes.check(&cluster.http, &cluster.facade("")).await;
}

/// The directory of `pygmy certs`.
pub(crate) struct Authority(PathBuf);

impl Authority {
    pub(crate) async fn new(cluster: &Cluster, name: &str) -> Self {
        let authority = Self(cluster.directory().join(name));
        pygmy_ok(&["certs", "init", "--dir", &authority.file("")]).await;
        authority
    }

    pub(crate) fn file(&self, name: &str) -> String {
        self.0.join(name).display().to_string()
    }

    pub(crate) async fn issue(&self, name: &str, flags: &[&str]) {
        let line = ["certs", "issue", name, "--host", "127.0.0.1", "--dir", &self.file("")];
        pygmy_ok(&[&line, flags].concat()).await;
    }

    /// Runs a subcommand at the `https://` form of a URL.
    pub(crate) async fn run(&self, url: &str, args: &[&str]) -> String {
        pygmy_ok(&[args, &["--url", &https(url), "--ca-file", &self.file("ca.pem")]].concat()).await
    }

    pub(crate) fn client(&self) -> reqwest::ClientBuilder {
        let ca = Certificate::from_pem(&fs::read(self.file("ca.pem")).unwrap()).unwrap();
        Client::builder().no_proxy().timeout(DEADLINE).tls_certs_only([ca])
    }

    fn identity(&self, name: &str) -> Identity {
        let parts =
            ["pem", "key"].map(|end| fs::read(self.file(&format!("{name}.{end}"))).unwrap());
        Identity::from_pem(&parts.concat()).unwrap()
    }

    fn keys(&self, name: &str) -> String {
        format!("tls_cert_file = '{0}.pem'\ntls_key_file = '{0}.key'\n", self.file(name))
    }
}

pub(crate) fn https(url: &str) -> String {
    url.replace("http://", "https://")
}

/// Replaces a text in the configuration of a process.
pub(crate) fn edit(cluster: &Cluster, name: &str, old: &str, new: &str) {
    let text = fs::read_to_string(cluster.config(name)).unwrap();
    assert!(text.contains(old), "{old} is missing in {text}");
    fs::write(cluster.config(name), text.replace(old, new)).unwrap();
}

pub(crate) fn add(cluster: &Cluster, name: &str, section: &str, keys: &str) {
    edit(cluster, name, &format!("[{section}]\n"), &format!("[{section}]\n{keys}\n"));
}

/// Configures TLS for all connections.
pub(crate) async fn secure(cluster: &Cluster) -> Authority {
    let ca = Authority::new(cluster, "certs").await;
    let file = ca.file("ca.pem");
    for name in &cluster.names() {
        ca.issue(name, &[]).await;
        add(cluster, name, "api", &ca.keys(name));
        add(cluster, name, "peer", &format!("{}tls_ca_file = '{file}'", ca.keys(name)));
    }
    ca.issue("facade", &["--facade"]).await;
    add(cluster, "facade", "facade", &format!("{}nodes_ca_file = '{file}'", ca.keys("facade")));
    ca
}

/// Starts a cluster with TLS for all connections, and loads the catalog.
pub(crate) async fn start(spec: Spec) -> (Cluster, Authority) {
    let mut cluster = Cluster::prepare(spec);
    let ca = secure(&cluster).await;
    cluster.start_all();
    ca.run(&cluster.facade(""), &["wait"]).await;
    ca.run(&cluster.facade(""), &["load", CATALOG]).await;
    (cluster, ca)
}

/// Runs a subcommand that must fail with an exit code and a reason.
pub(crate) async fn fails(args: &[&str], code: i32, reason: &str) {
    let output = pygmy(args).await;
    let has_reason = String::from_utf8_lossy(&output.stderr).contains(reason);
    assert!(has_reason && output.status.code() == Some(code), "{reason}: {args:?}: {output:?}");
}

pub(crate) fn mode(path: impl AsRef<Path>) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

fn in_days(days: i64) -> Timestamp {
    Timestamp::now() + SignedDuration::from_hours(24 * days)
}

#[tokio::test]
async fn commands_and_browsers_work_over_tls() {
    let (mut cluster, ca) = start(Spec::three()).await;
    let (url, backup) = (cluster.facade(""), ca.file("store.backup"));
    let bench = ["bench", "--direct", "--seconds=1", "--warmup=0", "--items=5", "--clients=2"];
    for args in [&["import", CATALOG][..], &["export"], &["backup", &backup], &["verify"]] {
        ca.run(&url, args).await;
    }
    assert_eq!((mode(backup), mode(cluster.data("node1"))), (0o600, 0o700));
    let (store, authority) = (https(&url), ca.file("ca.pem"));
    let bench =
        [&bench[..], &["--mix=get-stale", "--url", &store, "--ca-file", &authority]].concat();
    // A busy machine can stall for the measured second.
    let ended = async || Some(pygmy(&bench).await).filter(|output| output.status.code() != Some(3));
    let output = until("a measurement ends without a stall", ended).await;
    assert!(output.status.success(), "{output:?}");

    for (client, version) in
        [(ca.client(), Version::HTTP_2), (ca.client().http1_only(), Version::HTTP_11)]
    {
        let client = client.build().unwrap();
        for store in [https(&url), https(&cluster.node("node2", ""))] {
            // The empty order is refused after the check of its origin.
            for (origin, is_refused) in [(&*store, false), ("https://other.example", true)] {
                let request = client.post(format!("{store}/v1/orders")).header("origin", origin);
                let reply = request.json(&json!({})).send().await.unwrap();
                assert_eq!((reply.version(), reply.status() == 403), (version, is_refused));
            }
        }
    }
    let client = ca.client().http1_only().build().unwrap();
    let frames = client.get(https(&cluster.node("node2", pygmy_http::frames::PATH)));
    let frames = frames.header("connection", "upgrade");
    let reply = frames.header("upgrade", pygmy_http::frames::PROTOCOL).send().await;
    assert_eq!(reply.unwrap().status(), 101);

    let nodes: Vec<_> = cluster.names().iter().map(|name| cluster.node(name, "")).collect();
    cluster.kill("node1");
    ca.run(&nodes.join(","), &["buy", "1"]).await;
    ca.run(&url, &["buy", "2"]).await;
}

#[tokio::test]
async fn peer_port_accepts_only_certificates_of_members() {
    let (cluster, ca) = start(Spec::one()).await;
    let foreign = Authority::new(&cluster, "foreign").await;
    foreign.issue("node1", &[]).await;
    let url = format!("https://{}/peer", cluster.member("node1").peer);
    for (client, reason) in [
        (ca.client(), "needs the certificate of a member"),
        (ca.client().identity(ca.identity("facade")), "refused our certificate"),
        (ca.client().identity(foreign.identity("node1")), "does not trust the authority"),
    ] {
        let error = client.build().unwrap().get(&url).send().await.unwrap_err();
        // The alert can arrive before hyper has taken the request, and is then lost.
        assert!(tls::explain(&error).is_none_or(|text| text.contains(reason)), "{error:?}");
        // Only the first failure is logged. The node logs after its alert, so the next handshake
        // could overtake it.
        cluster.await_log("node1", 0, "needs the certificate of a member").await;
    }
    // The certificate does not replace the secret.
    let member = ca.client().identity(ca.identity("node1")).build().unwrap();
    assert_eq!(member.get(&url).send().await.unwrap().status(), 401);
}

/// Writes a certificate that `pygmy certs` would not issue, followed by its issuer, which is valid
/// until a year. Returns the issuer.
fn issue_unusual(
    ca: &Authority,
    name: &str,
    usages: &[ExtendedKeyUsagePurpose],
    year: i32,
) -> String {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.not_after = date_time_ymd(year, 1, 1);
    let issuer = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
    let (mut params, key) = (CertificateParams::default(), KeyPair::generate().unwrap());
    params.extended_key_usages = usages.to_vec();
    let chain = params.signed_by(&key, &issuer).unwrap().pem() + &issuer.pem();
    fs::write(ca.file(&format!("{name}.pem")), chain).unwrap();
    fs::write(ca.file(&format!("{name}.key")), key.serialize_pem()).unwrap();
    issuer.pem()
}

#[tokio::test]
async fn peer_port_requires_both_usages() {
    let mut cluster = Cluster::prepare(Spec::one());
    let ca = secure(&cluster).await;
    let authorities = [
        fs::read_to_string(ca.file("ca.pem")).unwrap(),
        issue_unusual(&ca, "client", &[ClientAuth], 3000),
        issue_unusual(&ca, "both", &[ClientAuth, ServerAuth], 3000),
    ];
    let clients = ["client", "both"].map(|name| ca.client().identity(ca.identity(name)));
    let [client, both] = clients.map(|client| client.build().unwrap());
    fs::write(ca.file("ca.pem"), authorities.concat()).unwrap();
    cluster.start_node("node1");
    let url = format!("https://{}/peer", cluster.member("node1").peer);
    until("the peer port answers", async || both.get(&url).send().await.ok()).await;
    client.get(&url).send().await.unwrap_err();
}

#[tokio::test]
async fn expired_intermediate_is_refused() {
    let cluster = Cluster::prepare(Spec::one());
    let (ca, config) = (secure(&cluster).await, cluster.config("facade"));
    let check = ["facade", "--check", "--config", config.to_str().unwrap()];
    issue_unusual(&ca, "facade", &[ServerAuth], 3000);
    pygmy_ok(&check).await;
    issue_unusual(&ca, "facade", &[ServerAuth], 2001);
    fails(&check, 2, "its intermediate is invalid: the certificate expired at 2001").await;
}

#[tokio::test]
async fn clients_explain_failed_handshakes() {
    let (mut cluster, ca) = start(Spec::one()).await;
    let foreign = Authority::new(&cluster, "foreign").await.file("ca.pem");
    let (plain, own) = (cluster.facade(""), ca.file("ca.pem"));
    let url = https(&plain);
    for (url, ca, code, reason) in [
        (&plain, &String::new(), 2, "This port uses TLS"),
        (&plain, &own, 2, "http:// is not encrypted"),
        (&url, &foreign, 3, "not signed by a trusted authority"),
        (&url.replace("127.0.0.1", "localhost"), &own, 3, "not valid for localhost"),
        (&url, &ca.file("ca.key"), 2, "no complete certificate"),
        // The processes of all tests run without authorities of the system.
        (&url, &String::new(), 2, "authorities of this system cannot be loaded"),
    ] {
        fails(&["topics", "--url", url, "--ca-file", ca], code, reason).await;
    }

    let (clock, mut later) = (Clock::new(&cluster.directory().join("clock")), Preload::default());
    clock.set(in_days(400));
    later.set_clock(clock.path());
    let output = pygmy_with(&["topics", "--url", &url, "--ca-file", &own], &later).await;
    assert!(String::from_utf8_lossy(&output.stderr).contains("has expired"), "{output:?}");

    cluster.kill("facade");
    edit(&cluster, "facade", &own, &foreign);
    edit(&cluster, "facade", &ca.keys("facade"), "");
    cluster.start_facade();
    cluster.await_log("facade", 0, "not signed by a trusted authority").await;
    fails(&["topics", "--url", &url, "--ca-file", &own], 3, "does not use TLS").await;
}

#[tokio::test]
async fn check_explains_unusable_certificates() {
    let cluster = Cluster::prepare(Spec::one());
    let ca = secure(&cluster).await;
    Authority::new(&cluster, "foreign").await.issue("node1", &[]).await;
    pygmy_ok(&["certs", "issue", "far", "--host=far.example", "--dir", &ca.file("")]).await;
    let config = cluster.config("node1");
    let check = ["serve", "--check", "--config", config.to_str().unwrap()];
    for (cert, key, reason) in [
        ("node1.pem", "facade.key", "the key does not belong to"),
        ("node1.pem", "node1.pem", "has no private key"),
        ("missing.pem", "node1.key", "No such file"),
        ("facade.pem", "facade.key", "not issued for this use"),
        ("far.pem", "far.key", "not valid for 127.0.0.1"),
        ("../foreign/node1.pem", "../foreign/node1.key", "not signed by a trusted authority"),
    ] {
        let cert = format!("--set=peer.tls_cert_file={}", ca.file(cert));
        let key = format!("--set=peer.tls_key_file={}", ca.file(key));
        fails(&[&check[..], &[&cert, &key]].concat(), 2, reason).await;
    }
    fails(&[&check[..], &["--set=peer.tls_ca_file="]].concat(), 2, "tls_ca_file: is missing").await;
    // `--check` opens no socket.
    let public = [&check[..], &["--set=peer.listen=192.0.2.1:9101"]].concat();
    pygmy_ok(&public).await;
    fails(&[&public[..], &["--set=peer.tls_optional=true"]].concat(), 2, "insecure").await;
}

#[tokio::test]
async fn keys_are_private_and_not_overwritten() {
    let cluster = Cluster::prepare(Spec::one());
    let ca = secure(&cluster).await;
    let (dir, keys) = (ca.file(""), [ca.file("ca.key"), ca.file("node1.key")]);
    let read = || keys.each_ref().map(|key| fs::read(key).unwrap());
    let before = read();
    fails(&["certs", "init", "--dir", &dir], 1, "already exists").await;
    fails(&["certs", "issue", "node1", "--host=a", "--dir", &dir], 1, "--force").await;
    fails(&["certs", "issue", "ca", "--host=a", "--force", "--dir", &dir], 2, "another name").await;
    fails(&["certs", "issue", "b", "--host=a:1", "--dir", &dir], 2, "without scheme and port")
        .await;
    assert!(read() == before);
    assert_eq!(keys.map(mode), [0o600; 2]);
}

#[tokio::test]
async fn expiry_is_announced_and_stops_a_start() {
    let mut cluster = Cluster::prepare(Spec::one());
    let ca = secure(&cluster).await;
    cluster.set_clocks(in_days(350));
    cluster.start_all();
    cluster.await_log("facade", 0, "facade.tls_cert_file expires at").await;
    let url = cluster.node("node1", "");
    ca.run(&url, &["wait"]).await;
    assert!(ca.run(&url, &["cluster", "status"]).await.contains("peer.tls_cert_file expires at"));
    cluster.kill("node1");
    cluster.clock("node1").set(in_days(370));
    cluster.start_node("node1");
    assert_eq!(cluster.await_end("node1").await.code(), Some(2));
    assert!(cluster.log("node1").contains("the certificate expired at"));
}

#[tokio::test]
async fn handshakes_count_against_limits() {
    let mut cluster = Cluster::prepare(Spec::one());
    let ca = secure(&cluster).await;
    add(&cluster, "node1", "api", "max_connections = 2\nheader_timeout_ms = 600000");
    add(&cluster, "facade", "facade", "header_timeout_ms = 200");
    let unfinished = async |url: &str| {
        let address = url.trim_start_matches("http://");
        let mut tcp = until("it listens", async || TcpStream::connect(address).await.ok()).await;
        tcp.write_all(&[22, 3, 1]).await.unwrap();
        tcp
    };
    cluster.start_node("node1");
    let url = cluster.node("node1", "");
    let _held = [unfinished(&url).await, unfinished(&url).await];
    let client = ca.client().build().unwrap();
    let get = async |path: &str| {
        until("a reply", async || client.get(https(&url) + path).send().await.ok()).await
    };
    assert!(get("/v1/items").await.text().await.unwrap().contains("connection limit"));
    assert_eq!(get("/livez").await.status(), 200);
    assert!(cluster.stop("node1").await.success());
    assert!(!cluster.log("node1").contains("requests in flight"));

    cluster.start_facade();
    let mut slow = unfinished(&cluster.facade("")).await;
    assert!(timeout(DEADLINE, slow.read_u8()).await.unwrap().is_err());
}

/// TLS buffers the later requests, while the socket has nothing to read.
#[tokio::test]
async fn pipelined_requests_are_all_answered() {
    let (cluster, ca) = start(Spec::one()).await;
    let address = &cluster.member("node1").api;
    let config = Trust::from_file(ca.file("ca.pem")).unwrap().client_config().unwrap();
    let (name, tcp) = (tls::server_name(address), TcpStream::connect(address).await);
    let stream = TlsConnector::from(Arc::new(config)).connect(name.unwrap(), tcp.unwrap());
    let mut stream = stream.await.unwrap();
    let head = "GET /livez HTTP/1.1\r\nhost: x\r\n";
    let requests = format!("{head}\r\n").repeat(399) + head + "connection: close\r\n\r\n";
    stream.write_all(requests.as_bytes()).await.unwrap();
    let mut replies = String::new();
    timeout(DEADLINE, stream.read_to_string(&mut replies)).await.unwrap().unwrap();
    assert_eq!(replies.matches("200 OK").count(), 400);
}

#[tokio::test]
async fn running_cluster_turns_tls_on() {
    let test = async {
        let mut cluster = Cluster::start(Spec::three()).await;
        let buyers = start_buyers(&cluster).await;
        let ca = secure(&cluster).await;
        for name in &cluster.names() {
            add(&cluster, name, "api", "tls_optional = true");
        }
        for optional in ["--set=peer.tls_optional=true", "--set=peer.tls_optional=false"] {
            for name in &cluster.names() {
                cluster.stop(name).await;
                cluster.start_node_with(name, &[optional]);
                ca.run(&cluster.node(name, ""), &["wait"]).await;
                buyers.await_confirmed(10).await;
            }
        }
        expect_no_failures(&cluster, buyers).await;
        let (url, ca) = (cluster.facade(""), ca.file("ca.pem"));
        pygmy_ok(&["verify", "--url", &url, "--ca-file", &ca, "--member-scheme=https"]).await;
    };
    LocalSet::new().run_until(test).await;
}
