//! `pygmy up` and its siblings, outside the source tree.

use std::{
    fs,
    net::TcpListener,
    process::{Command, Output},
};

use pygmy_harness::{
    cluster::{Cluster, Spec},
    ports::free_port,
    process::{Process, pygmy, pygmy_ok, successful},
    single::Single,
    until,
};

/// A directory whose profile has free ports. Dropping it stops its processes.
struct Local(Cluster);

impl Local {
    fn new() -> Self {
        let mut spec = Spec::three();
        let names = spec.members.iter().map(|(name, _)| *name);
        spec.data_dirs = names.map(|name| (name, format!("run/{name}/data").into())).collect();
        let cluster = Cluster::prepare(spec);
        let profile = cluster.directory().join("config/cluster");
        fs::create_dir_all(&profile).unwrap();
        for name in ["node1", "node2", "node3", "facade"] {
            fs::copy(cluster.config(name), profile.join(format!("{name}.toml"))).unwrap();
        }
        Self(cluster)
    }

    fn run(&self, args: &[&str]) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_pygmy"));
        command.env_clear().args(args).arg("--dir").arg(self.0.directory()).output().unwrap()
    }

    fn ok(&self, args: &[&str], expected: &str) -> String {
        let output = successful(args, self.run(args));
        assert!(output.contains(expected), "{output}");
        output
    }

    fn fails(&self, args: &[&str], expected: &str) {
        let output = self.run(args);
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && error.contains(expected), "{error}");
    }
}

impl Drop for Local {
    fn drop(&mut self) {
        self.run(&["down"]);
    }
}

#[tokio::test]
async fn cluster_survives_kill_and_keeps_its_data_until_it_is_deleted() {
    let local = Local::new();
    let url = local.0.facade("");
    local.ok(&["up", "--example"], "7 items created");
    let screen = local.0.directory().join("screen");
    let _watch = Process::start(["cluster", "status", "--watch", "--url", &url], &screen);
    let shown = async |text: &str| {
        until(text, async || pygmy_harness::process::output(&screen).contains(text).then_some(()))
            .await
    };
    shown(" ok ").await;
    local.ok(&["kill", "node2"], "start node2 --dir");
    shown("Down: node2").await;
    pygmy_ok(&["buy", "5", "--url", &url]).await;
    assert!(String::from_utf8(local.run(&["status"]).stdout).unwrap().contains("not running"));
    local.ok(&["start", "node2"], "is ready");
    let restock = local.0.http.request(reqwest::Method::POST, &local.0.node("node2", "/restock/"));
    assert_eq!(restock.send().await.unwrap().status(), 200, "the example is a book store");
    local.fails(&["kill", "node7"], "node1 node2 node3 facade");
    local.fails(&["up", "--profile", "seed"], "Stop it first");
    local.ok(&["down"], "stopping node3");
    local.ok(&["up"], "The store is at");
    pygmy_ok(&["order", "1", "--url", &url]).await;
    let pid_file = local.0.directory().join("run/node1/pid");
    let pid = fs::read(&pid_file).unwrap();
    fs::remove_file(&pid_file).unwrap();
    let refused = local.run(&["down", "--delete"]);
    fs::write(&pid_file, pid).unwrap();
    assert!(String::from_utf8_lossy(&refused.stderr).contains("nothing was deleted"));
    local.ok(&["down", "--delete"], "deleted");
    assert!(!local.0.directory().join("run/node1").exists());
}

#[test]
fn up_suggests_only_what_works() {
    let local = Local::new();
    let output = local.run(&["up"]);
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    assert!(!successful(&["up"], output).contains(" buy "));
    local.ok(&["up", "--example"], " buy 5; ");
}

#[tokio::test]
async fn up_starts_restored_store() {
    let local = Local::new();
    let path = |name| local.0.directory().join(name).display().to_string();
    let (url, backup) = (local.0.facade(""), path("store.backup"));
    local.fails(&["up", "--restore", &backup], "store.backup");
    local.ok(&["up", "--example"], "7 items created");
    pygmy_ok(&["buy", "5", "--url", &url]).await;
    pygmy_ok(&["backup", &backup, "--url", &url]).await;
    local.ok(&["down"], "stopping node3");
    local.fails(&["up", "--restore", &backup], "it has a store");

    local.ok(&["down", "--delete"], "deleted");
    // An address in use refuses the restore itself, so that the command can be repeated.
    let taken = TcpListener::bind(&local.0.member("node3").peer).unwrap();
    local.fails(&["up", "--restore", &backup], "another program uses");
    drop(taken);
    let output =
        local.ok(&["up", "--restore", &backup, "--skip-orders", "100"], "1 orders, 7 items");
    assert!(!output.contains("pygmy buy "), "{output}");
    pygmy_ok(&["order", "1", "--url", &url]).await;
    pygmy_ok(&["buy", "5", "--url", &url]).await;
    pygmy_ok(&["order", "102", "--url", &url]).await;

    // This command has another working directory than the nodes.
    local.ok(&["down", "--delete"], "stopping node3");
    pygmy_ok(&["restore", "--config", &path("config/cluster/node2.toml"), &backup]).await;
    local.ok(&["up"], "The store is at");
    pygmy_ok(&["order", "1", "--url", &url]).await;
}

#[tokio::test]
async fn failed_start_after_restore_advises_plain_up() {
    let (local, source) = (Local::new(), Single::prepare());
    let backup = local.0.directory().join("store.backup").display().to_string();
    let _source = source.start().await;
    pygmy_ok(&["backup", &backup, "--url", &source.url]).await;
    let file = local.0.directory().join("config/cluster/facade.toml");
    let valid = fs::read_to_string(&file).unwrap();
    fs::write(&file, format!("{valid}\nmistyped = 1\n")).unwrap();
    local.fails(&["up", "--restore", &backup], "The data is restored, so leave out --restore");
    fs::write(&file, valid).unwrap();
    local.fails(&["up", "--example", "--skip-orders", "5"], "cannot be used with");
    local.ok(&["up"], "The store is at");
}

#[tokio::test]
async fn up_starts_restored_store_with_tokens() {
    let local = Local::new();
    let path = |name| local.0.directory().join(name).display().to_string();
    let (node, backup, token) =
        (format!("http://{}", local.0.member("node1").api), path("store.backup"), path("token"));
    local.ok(&["up", "--example"], "7 items created");
    fs::write(
        &token,
        pygmy_ok(&["token", "create", "ops", "--scope", "admin", "--url", &node]).await,
    )
    .unwrap();
    for args in [&["cluster", "settings", "--set", "require_token=true"][..], &["backup", &backup]]
    {
        pygmy_ok(&[args, &["--url", &node, "--token-file", &token]].concat()).await;
    }
    local.ok(&["down", "--delete"], "deleted");
    local.ok(&["up", "--restore", &backup], "The store is at");
    local.ok(&["status"], "leader");
    pygmy_ok(&["buy", "5", "--url", &local.0.facade(""), "--token-file", &token]).await;
}

#[test]
fn failed_start_names_its_cause() {
    let local = Local::new();
    local.fails(&["up", "--catalog", "missing.csv"], "missing.csv");
    let config = local.0.directory().join("config/cluster/node3.toml");
    let text = fs::read_to_string(&config).unwrap();
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let taken = taken.local_addr().unwrap().to_string();
    fs::write(&config, text.replace(&local.0.member("node3").peer, &taken)).unwrap();
    local.fails(&["up"], &format!("another program uses {taken}"));
    local.ok(&["status"], "nothing is running");
    fs::write(&config, text + "[raft]\nmisspelt = 1").unwrap();
    local.fails(&["up"], "misspelt");
}

#[test]
fn process_with_reused_pid_is_not_stopped() {
    let local = Local::new();
    let mut other =
        Command::new("sleep").arg("60").current_dir(local.0.directory()).spawn().unwrap();
    let run = local.0.directory().join("run/node1");
    fs::create_dir_all(&run).unwrap();
    fs::write(run.join("pid"), other.id().to_string()).unwrap();
    local.ok(&["down"], &format!("nothing was running in {}", local.0.directory().display()));
    assert!(other.try_wait().unwrap().is_none());
    other.kill().unwrap();
    other.wait().unwrap();
}

#[tokio::test]
async fn demo_is_booked_once_and_offers_one_lamp() {
    let local = Local::new();
    local.ok(&["up", "--demo"], "sales of two weeks");
    // After the restart, the first attempt takes a closed connection.
    let read = async |path: &str| {
        until(path, async || local.0.http.try_get(&local.0.facade(path)).await).await.json()
    };
    let rows = async |path: &str, name: &str| read(path).await[name].as_array().unwrap().clone();
    let items = rows("/v1/items", "items").await;
    assert!(items.iter().all(|item| item["codes"][0].is_string()), "{items:?}");
    assert_eq!(items[0]["available"], 1, "{}", items[0]);
    assert_eq!(rows("/v1/items?below_zero=true", "items").await.len(), 0);
    assert_eq!(rows("/v1/orders?unknown_sku=*", "orders").await.len(), 1);
    assert_eq!(rows("/v1/deliveries?open=true", "papers").await.len(), 1);
    assert_eq!(rows("/v1/channels", "channels").await.len(), 3);
    assert!(rows("/v1/sales?by=day", "rows").await.len() >= 14);
    let (url, token) = (local.0.facade(""), local.0.directory().join("web.token"));
    let as_web = ["items", "--url", &url, "--token-file", token.to_str().unwrap()];
    pygmy_ok(&as_web).await;

    pygmy_ok(&[
        "receive",
        "--expected",
        "--undo",
        "--reference",
        "PO-1042",
        "--yes",
        "--url",
        &local.0.facade(""),
    ])
    .await;
    let items = rows("/v1/items", "items").await;
    local.ok(&["down"], "stopping node3");
    local.ok(&["status"], "up --demo");
    fs::remove_file(&token).unwrap();
    assert!(!local.ok(&["up", "--demo"], "web.token").contains("booking"));
    assert_eq!(rows("/v1/items", "items").await, items);
    pygmy_ok(&as_web).await;
    pygmy_ok(&["buy", "sku:LAMP-BRASS", "--url", &url]).await;
    assert!(!local.ok(&["up", "--demo"], "/ui/").contains("brass lamp"));
}

#[tokio::test]
async fn office_writes_off_and_reads_todays_losses() {
    let local = Local::new();
    local.ok(&["up", "--demo"], "sales of two weeks");
    let url = local.0.facade("");
    let printed = async |line: &str| {
        let output = pygmy(&Vec::from_iter(line.split(' ').chain(["--url", &url]))).await;
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    let loss = "stock sku:MUG-BLUE --delta -2 --reason damaged";
    for (line, words) in [
        (loss, "with the --location at which"),
        (&format!("{loss} --location town"), "MUG-BLUE"),
        ("losses --from yesterday --time-zone UTC --json", r#""location":"town","write_offs":1"#),
        ("losses --to yesterday --time-zone UTC --json", r#""rows":[]"#),
        ("items --reorder --location town", "pygmy minimum"),
    ] {
        let text = printed(line).await;
        assert!(text.contains(words), "{line}: {text}");
    }
}

#[test]
fn node_without_data_joins_again() {
    let local = Local::new();
    local.ok(&["up", "--example"], "7 items created");
    local.ok(&["kill", "node2"], "killed");
    fs::remove_dir_all(local.0.directory().join("run/node2/data")).unwrap();
    local.ok(&["start", "node2", "--join"], "is ready");
}

#[test]
fn demo_refuses_directory_of_another_store() {
    let local = Local::new();
    local.ok(&["up", "--example"], "7 items created");
    local.fails(&["up", "--demo"], "has the data of another store");
}

/// Without `--dir`, the demo lies below the other cluster, whose data must survive its deletion.
#[test]
fn commands_address_cluster_started_last() {
    let local = Local::new();
    let root = local.0.directory();
    let profile = root.join("run/demo/config/cluster");
    fs::create_dir_all(&profile).unwrap();
    for file in fs::read_dir(root.join("config/cluster")).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), profile.join(file.file_name())).unwrap();
    }
    let run = |args: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_pygmy"));
        command.env_clear().current_dir(root).args(args).output().unwrap()
    };
    let ok = |args: &[&str]| successful(args, run(args));
    ok(&["up", "--example"]);
    assert!(String::from_utf8_lossy(&run(&["up", "--demo"]).stderr).contains("Stop it first"));
    ok(&["down"]);
    let outputs = [&["up", "--demo"][..], &["up"], &["kill", "node1"], &["down"]].map(run);
    assert_eq!(outputs.map(|output| output.status.success()), [true, false, true, true]);
    assert!(!run(&["up", "--catalog", "missing.csv"]).status.success());
    assert!(ok(&["down", "--delete"]).contains("deleted run/demo/run/node1"));
    ok(&["down", "--delete"]);
    assert!(ok(&["up"]).contains(" buy 5; "));

    // A restore after the demo goes into the other cluster, all of whose nodes must then start.
    ok(&["backup", "store.backup", "--url", &local.0.facade("")]);
    for line in ["down", "up --demo", "down"] {
        ok(&Vec::from_iter(line.split(' ')));
    }
    let refusal = run(&["up", "--restore", "store.backup"]).stderr;
    assert!(String::from_utf8_lossy(&refusal).contains("down --dir \".\" --delete"));
    ok(&["down", "--dir", ".", "--delete"]);
    assert!(ok(&["up", "--restore", "store.backup"]).contains(" 7 items"));
}

#[tokio::test]
async fn store_takes_and_remembers_another_port() {
    let (local, port) = (Local::new(), free_port().to_string());
    let _other_program = TcpListener::bind(local.0.facade("").replace("http://", "")).unwrap();
    local.fails(&["up"], "pygmy up --port");
    let url = format!("http://127.0.0.1:{port}");
    local.ok(&["up", "--example", "--port", &port], &format!("export PYGMY_URL={url}"));
    local.fails(&["up", "--port", &free_port().to_string()], "Stop it first");
    local.ok(&["kill", "facade"], "killed facade");
    local.ok(&["up"], &format!("The store is at {url}"));
    pygmy_ok(&["buy", "5", "--url", &url]).await;
}
