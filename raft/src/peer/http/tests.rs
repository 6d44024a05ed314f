//! When the transport opens connections, against a listener that counts them.

use std::{
    net::SocketAddr,
    sync::atomic::{AtomicUsize, Ordering},
};

use pygmy_storage::disk::Level;
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::TcpListener,
};

use super::{backoff::Failure, *};
use crate::credentials::SecretProof;

const TIMEOUT: Duration = Duration::from_secs(30);
const UPGRADED: &str = "HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\n\r\n";

fn header(target: NodeId) -> CallHeader {
    let proof = SecretProof::new("shop", "secret");
    CallHeader { cluster: None, from: 1, target, proof, level: Level::FIRST }
}

/// Listens on loopback, and gives each connection this reply. Returns the port and their number.
async fn listen(reply: &'static str) -> (u16, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (port, count) = (listener.local_addr().unwrap().port(), Arc::new(AtomicUsize::new(0)));
    let counted = Arc::clone(&count);
    tokio::spawn(async move {
        let mut open = Vec::new();
        while let Ok((stream, _)) = listener.accept().await {
            counted.fetch_add(1, Ordering::Relaxed);
            let mut lines = BufReader::new(stream).lines();
            while lines.next_line().await.unwrap().is_some_and(|line| !line.is_empty()) {}
            lines.get_mut().write_all(reply.as_bytes()).await.unwrap();
            open.push(lines);
        }
    });
    (port, count)
}

#[tokio::test]
async fn two_members_at_one_address_keep_connections() {
    let (port, count) = listen(UPGRADED).await;
    let (transport, address) = (HttpTransport::new().unwrap(), format!("127.0.0.1:{port}"));
    for target in [2, 3].repeat(10) {
        transport.reach(&address, &header(target), TIMEOUT).await.unwrap();
    }
    assert_eq!(count.load(Ordering::Relaxed), 2);
}

#[tokio::test]
async fn failed_attempts_to_connect_back_off() {
    let (port, count) = listen("HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n").await;
    let (transport, address) = (HttpTransport::new().unwrap(), format!("127.0.0.1:{port}"));
    let began = Instant::now();
    while count.load(Ordering::Relaxed) < 7 {
        let error = transport.reach(&address, &header(2), TIMEOUT).await.unwrap_err();
        assert!(error.to_string().contains("is this a peer listener?"), "{error}");
    }
    assert!(began.elapsed() >= Duration::from_millis(5 + 10 + 20 + 40 + 80 + 100));
}

#[tokio::test(start_paused = true)]
async fn pause_ends_long_before_election_timeout() {
    let error = CallError::Unreachable { address: "node2:1".into(), detail: String::new() };
    let fail =
        |before: Option<Failure>, _| Some(Failure::new(header(2), error.clone(), before.as_ref()));
    let failure = (0..100).fold(None, fail).unwrap();
    assert_eq!(failure.repeat(&header(2)), Some(error));
    assert_eq!(failure.repeat(&header(3)), None);
    tokio::time::advance(Duration::from_millis(100)).await;
    assert_eq!(failure.repeat(&header(2)), None);
}

#[tokio::test]
async fn slow_lookup_delays_only_first_connection() {
    let (port, count) = listen(UPGRADED).await;
    let (answer, answers) = std::sync::mpsc::channel();
    let answers = Mutex::new(answers);
    let resolver =
        Resolver::with_lookup(move |_| answers.lock().recv().map_err(std::io::Error::other)?);
    let transport = HttpTransport::with_resolver(resolver).unwrap();
    let address = format!("node2.test:{port}");
    let error = transport.call(&address, header(2), Vec::new(), CONNECT_TIMEOUT).await.unwrap_err();
    assert!(error.to_string().contains("DNS lookup of node2.test"), "{error}");
    answer.send(Ok(vec![SocketAddr::from(([127, 0, 0, 1], 0))])).unwrap();
    // No further lookup gets an answer.
    for target in [2, 3] {
        transport.reach(&address, &header(target), TIMEOUT).await.unwrap();
    }
    assert_eq!(count.load(Ordering::Relaxed), 2);
}
