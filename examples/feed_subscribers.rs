//! Opens many live change feeds on a node, to measure how they affect writes.
//!
//! `cargo run --release --example feed_subscribers -- 127.0.0.1:8101 1000 kinds=order`
//!
//! Reads the feeds until standard input ends. Then it prints the number of received bytes and of
//! feeds that ended early. It does not parse the changes, because it shares the machine with the
//! store.

use std::{
    io::Read as _,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use anyhow::{Context, ensure};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    sync::oneshot,
};

/// Totals of all subscribers.
#[derive(Debug, Default)]
struct Totals {
    bytes: AtomicU64,
    reads: AtomicU64,
    ended: AtomicU64,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let mut args = std::env::args().skip(1);
    let address = args.next().context("the first argument is the address of a node")?;
    let count: usize =
        args.next().context("the second argument is the number of subscribers")?.parse()?;
    let query = args.next().unwrap_or_default();
    let totals = Arc::new(Totals::default());
    for _ in 0..count {
        let stream = open(&address, &query).await?;
        tokio::spawn(subscribe(stream, Arc::clone(&totals)));
    }
    println!("{count} subscribers");
    let (end, ended) = oneshot::channel();
    std::thread::spawn(move || {
        let mut rest = Vec::new();
        let read = std::io::stdin().read_to_end(&mut rest);
        // The receiver may be dropped if the program already ends.
        let _ = end.send(read);
    });
    ended.await??;
    let of = |number: &AtomicU64| number.load(Ordering::Relaxed);
    println!(
        "{} bytes in {} reads, {} feeds ended early",
        of(&totals.bytes),
        of(&totals.reads),
        of(&totals.ended)
    );
    Ok(())
}

async fn open(address: &str, query: &str) -> anyhow::Result<TcpStream> {
    let mut stream = TcpStream::connect(address).await?;
    let request = format!(
        "GET /v1/changes?{query} HTTP/1.1\r\nhost: {address}\r\naccept: text/event-stream\r\n\
         accept-encoding: gzip\r\n\r\n"
    );
    stream.write_all(request.as_bytes()).await?;
    let mut head = [0; 4096];
    let read = stream.read(&mut head).await?;
    let head = String::from_utf8_lossy(&head[..read]);
    ensure!(head.starts_with("HTTP/1.1 200 "), "no feed: {head}");
    Ok(stream)
}

async fn subscribe(mut stream: TcpStream, totals: Arc<Totals>) {
    let mut buffer = vec![0; 64 << 10];
    while let Ok(read) = stream.read(&mut buffer).await {
        if read == 0 {
            break;
        }
        totals.bytes.fetch_add(read as u64, Ordering::Relaxed);
        totals.reads.fetch_add(1, Ordering::Relaxed);
    }
    totals.ended.fetch_add(1, Ordering::Relaxed);
}
