//! The S3 server of the tests. rclone serves the directories of its root as buckets, and checks
//! signatures.

use std::{net::TcpStream, path::PathBuf};

use axum::{Router, body::Bytes, response::IntoResponse};
use http::{HeaderMap, Method, StatusCode, Uri};
use pygmy_harness::{cluster::Cluster, ports::free_port, preload::Preload, skipped, until};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;
use tokio::{
    net::TcpListener,
    process::{Child, Command},
};

pub(crate) struct S3Server {
    process: Child,
    root: TempDir,
    pub(crate) endpoint: String,
}

impl S3Server {
    /// `None` if the test must be skipped.
    pub(crate) async fn start(test: &str) -> Option<Self> {
        let help = Command::new("rclone").args(["serve", "s3", "--help"]).output().await;
        if !help.is_ok_and(|help| String::from_utf8_lossy(&help.stdout).contains("--auth-key")) {
            skipped::report(test, "it needs rclone 1.65 or newer");
            return None;
        }
        Some(Self::serve(TempDir::new().unwrap()).await)
    }

    /// The same buckets at another address. rclone keeps a CPU busy after an aborted upload.
    pub(crate) async fn restarted(self) -> Self {
        Self::serve(self.root).await
    }

    async fn serve(root: TempDir) -> Self {
        let address = format!("127.0.0.1:{}", free_port());
        let mut server = Command::new("rclone");
        // Tests change its files. With a cache time of 0, a timer for each directory would fire
        // without a pause, and requests would hang.
        server.args(["serve", "s3", "-q", "--dir-cache-time=10ms", "--addr", &address]);
        server.arg("--auth-key=shopbackup,only-for-tests").arg(root.path()).kill_on_drop(true);
        let process = server.spawn().unwrap();
        until("rclone listens", async || TcpStream::connect(&address).ok()).await;
        Self { process, root, endpoint: format!("http://{address}") }
    }

    /// Makes it hang, with its connections open.
    pub(crate) fn pause(&self) {
        let pid = Pid::from_raw(self.process.id().unwrap().cast_signed()).unwrap();
        kill_process(pid, Signal::STOP).unwrap();
    }

    /// Starts a server in front of this one, and returns its address. `intercept` can answer a
    /// request in its place.
    pub(crate) async fn proxy(
        &self,
        intercept: impl Fn(&Method, &Uri) -> Option<(StatusCode, &'static str)>
        + Clone
        + Send
        + Sync
        + 'static,
    ) -> String {
        let endpoint = self.endpoint.clone();
        let client = reqwest::Client::builder().no_proxy().tls_certs_only([]).build().unwrap();
        let forward = async move |method: Method, uri: Uri, headers: HeaderMap, body: Bytes| {
            if let Some(reply) = intercept(&method, &uri) {
                return reply.into_response();
            }
            let request = client.request(method, format!("{endpoint}{uri}")).headers(headers);
            let reply = request.body(body).send().await.unwrap();
            (reply.status(), reply.headers().clone(), reply.bytes().await.unwrap()).into_response()
        };
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = format!("http://{}", listener.local_addr().unwrap());
        drop(tokio::spawn(axum::serve(listener, Router::new().fallback(forward)).into_future()));
        address
    }

    /// The directory of a bucket, or of a folder in one.
    pub(crate) fn directory(&self, path: &str) -> PathBuf {
        self.root.path().join(path)
    }

    fn variables(&self) -> [(&'static str, &str); 5] {
        [
            ("AWS_ENDPOINT", &self.endpoint),
            ("AWS_ALLOW_HTTP", "true"),
            ("AWS_ACCESS_KEY_ID", "shopbackup"),
            ("AWS_SECRET_ACCESS_KEY", "only-for-tests"),
            ("NO_PROXY", "127.0.0.1,.test"),
        ]
    }

    /// For the processes of a cluster that start from now on.
    pub(crate) fn configure(&self, cluster: &mut Cluster) {
        self.variables().iter().for_each(|(name, value)| cluster.set_variable(name, value));
    }

    /// For a command.
    pub(crate) fn environment(&self) -> Preload {
        let mut environment = Preload::default();
        self.variables().iter().for_each(|(name, value)| environment.set_variable(name, value));
        environment
    }
}
