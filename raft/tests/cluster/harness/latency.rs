//! Proxies that delay the bytes between members.

use std::{
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::{Duration, Instant},
};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{
        TcpListener, TcpStream,
        tcp::{OwnedReadHalf, OwnedWriteHalf},
    },
    sync::mpsc,
};

use super::own_address;

/// Proxies that add latency, and the number of connections through them.
#[derive(Debug, Clone)]
pub(crate) struct Latency {
    pub(crate) round_trip: Duration,
    pub(crate) connections: Arc<AtomicU32>,
}

impl Latency {
    pub(crate) fn new(round_trip: Duration) -> Self {
        Self { round_trip, connections: Arc::default() }
    }

    /// Starts a proxy in front of a listener, and returns its address.
    pub(crate) async fn proxy(&self, listener: SocketAddr) -> SocketAddr {
        let proxy = TcpListener::bind(own_address()).await.unwrap();
        let address = proxy.local_addr().unwrap();
        let Self { round_trip, connections } = self.clone();
        tokio::spawn(async move {
            while let Ok((client, _)) = proxy.accept().await {
                connections.fetch_add(1, Ordering::Relaxed);
                tokio::spawn(async move {
                    // The TCP handshake.
                    tokio::time::sleep(round_trip).await;
                    let Ok(server) = TcpStream::connect(listener).await else { return };
                    client.set_nodelay(true).unwrap();
                    server.set_nodelay(true).unwrap();
                    let (from_client, to_client) = client.into_split();
                    let (from_server, to_server) = server.into_split();
                    let delay = round_trip / 2;
                    tokio::join!(
                        copy_delayed(from_client, to_server, delay),
                        copy_delayed(from_server, to_client, delay)
                    );
                });
            }
        });
        address
    }
}

async fn copy_delayed(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, delay: Duration) {
    let (sender, mut sent) = mpsc::unbounded_channel();
    let read = async move {
        loop {
            let mut bytes = Vec::with_capacity(64 << 10);
            match from.read_buf(&mut bytes).await {
                Ok(1..) if sender.send((Instant::now() + delay, bytes)).is_ok() => {}
                Ok(_) | Err(_) => return,
            }
        }
    };
    let write = async move {
        while let Some((at, bytes)) = sent.recv().await {
            tokio::time::sleep_until(at.into()).await;
            if to.write_all(&bytes).await.is_err() {
                return;
            }
        }
    };
    tokio::join!(read, write);
}
