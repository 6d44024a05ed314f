//! The site of `docs/operating/proxy.md`, in a real nginx.

use std::{fs, process::Stdio};

use pygmy_harness::{
    cluster::{Cluster, Spec},
    ports::free_port,
    process::pygmy_ok,
    skipped, until,
};
use reqwest::Method;
use serde_json::json;
use tokio::process::{Child, Command};

use super::tls::secure;

const MANUAL: &str = include_str!("../../docs/operating/proxy.md");

/// The block of the manual that has a text.
fn block(text: &str) -> &'static str {
    let mut blocks = MANUAL.split("```nginx").skip(1).filter_map(|rest| rest.split("```").next());
    blocks.find(|block| block.contains(text)).unwrap()
}

/// Runs a site in front of the facade. Returns the process and its URL, unless nginx is missing.
async fn start_nginx(cluster: &Cluster, site: &str) -> Option<(Child, String)> {
    if Command::new("nginx").arg("-v").output().await.is_err() {
        skipped::report("nginx", "it is missing; `.ci/run tools` unpacks it");
        return None;
    }
    let (directory, address) = (cluster.directory(), format!("127.0.0.1:{}", free_port()));
    let facade = cluster.facade("").replace("http://", "");
    let site = site.replace("127.0.0.1:8000", &address).replace("127.0.0.1:8080", &facade);
    let temporary = ["client_body", "proxy", "fastcgi", "scgi", "uwsgi"];
    let temporary = temporary.map(|kind| format!("{kind}_temp_path {kind};")).concat();
    // One process, so that no worker outlives the test.
    let main = "daemon off; master_process off; pid nginx.pid; events {}";
    let file = directory.join("nginx.conf");
    fs::write(&file, format!("{main} http {{ access_log off; {temporary} {site} }}")).unwrap();
    let mut nginx = Command::new("nginx");
    nginx.args(["-e", "stderr", "-p"]).arg(directory).arg("-c").arg(&file).stdin(Stdio::null());
    let nginx = nginx.kill_on_drop(true).spawn().unwrap();
    let url = format!("http://{address}");
    until("the facade answers through nginx", async || {
        cluster.http.try_get(&format!("{url}/livez")).await.filter(|reply| reply.status == 200)
    })
    .await;
    Some((nginx, url))
}

/// The hosts of the certificate do not include the name of the facade.
#[tokio::test]
async fn nginx_verifies_facade_by_its_name() {
    let mut cluster = Cluster::prepare(Spec::one());
    let authority = secure(&cluster).await;
    authority.issue("facade", &["--facade", "--force", "--host", "shop.internal"]).await;
    let authority = authority.file("ca.pem");
    cluster.start_facade();
    let lines = block("proxy_ssl_verify").replace("/etc/pygmy/cluster-ca.pem", &authority);
    let site = block("upstream pygmy").replace("http://pygmy", "https://pygmy");
    let server = format!("\nserver {{{}", lines.replace("facade1", "facade"));
    start_nginx(&cluster, &site.replace("\nserver {", &server)).await;
}

#[tokio::test]
async fn feed_and_large_import_pass_nginx() {
    let cluster = Cluster::start(Spec::one()).await;
    let Some((_nginx, url)) = start_nginx(&cluster, block("upstream pygmy")).await else { return };
    let directory = cluster.directory();

    let (tokens, admin) = ("/v1/tokens", json!({ "name": "ops", "scopes": ["admin"] }));
    assert_eq!(cluster.http.post(&format!("{url}{tokens}"), &admin, None).await.status, 401);
    let created = cluster.http.post(&cluster.facade(tokens), &admin, None).await.json();
    let (secret, token_file) = (created["secret"].as_str().unwrap(), directory.join("ops.token"));
    fs::write(&token_file, secret).unwrap();
    let request = |method, url: &str| cluster.http.request(method, url).bearer_auth(secret);

    let feed = request(Method::GET, &format!("{url}/v1/changes"));
    let mut feed = feed.header("accept", "text/event-stream").send().await.unwrap();
    pygmy_ok(&["buy", "5", "--url", &url, "--token-file", token_file.to_str().unwrap()]).await;
    while !String::from_utf8_lossy(&feed.chunk().await.unwrap().unwrap()).contains("order") {}
    drop(feed);

    let ignored = "x".repeat(2000);
    let rows: String = (100..1100).map(|id| format!("{id},Title,Topic,5,{ignored}\n")).collect();
    let import = request(Method::POST, &format!("{url}/v1/import"));
    let body = format!("id,title,topic,price_cents,remark\n{rows}");
    let reply = import.header("content-type", "text/csv").body(body).send().await.unwrap();
    let report = reply.text().await.unwrap();
    assert!(report.contains(r#""created":1000"#), "{report}");

    let delivery = format!("{url}/v1/deliveries?dry_run=true");
    let delivery = request(Method::POST, &delivery);
    let body = format!(r#"{{"lines": [{{"item": 5, "quantity": 1}}]{}}}"#, " ".repeat(2_000_000));
    let reply = delivery.header("content-type", "application/json").body(body).send().await;
    assert_eq!(reply.unwrap().status(), 200);
}
