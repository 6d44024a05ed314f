//! Members with latency between them, on real connections.

use std::{
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::{Duration, Instant},
};

use pygmy_raft::node::{Freshness, Timing};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{
        TcpListener, TcpStream,
        tcp::{OwnedReadHalf, OwnedWriteHalf},
    },
    sync::mpsc,
};

use super::harness::{Cluster, DEADLINE, own_address};

/// Proxies that add latency, and the number of connections through them.
#[derive(Debug, Clone)]
pub(crate) struct Latency {
    pub(crate) round_trip: Duration,
    connections: Arc<AtomicU32>,
}

impl Latency {
    fn new(round_trip: Duration) -> Self {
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

/// The configured times are the defaults, which are much shorter than the round trip.
#[tokio::test(flavor = "multi_thread")]
async fn cluster_with_latency_keeps_leader_and_connections() {
    let latency = Latency::new(Duration::from_millis(200));
    let cluster = Cluster::with_latency(3, Some(latency.clone())).await;
    for id in cluster.ids() {
        cluster.adjust(id, |settings| {
            settings.timing = Timing {
                heartbeat: Duration::from_millis(50),
                election_min: Duration::from_millis(150),
                election_max: Duration::from_millis(300),
            };
        });
    }
    cluster.start_all().await;
    cluster.put_item(1000).await;
    let leader = cluster.leader().await;
    let term = cluster.node(leader).status().term;
    let connections = latency.connections.load(Ordering::Relaxed);

    let mut times = Vec::new();
    for number in 0..20 {
        let began = Instant::now();
        cluster.buy(leader, &format!("far-{number}"), DEADLINE).await.unwrap();
        times.push(began.elapsed());
        if number % 5 == 0 {
            let reader = cluster.others(leader)[number / 5 % 2];
            let view = cluster.read(reader, Freshness::Linearizable, DEADLINE).await.unwrap();
            assert_eq!(view.state.order_count(), number as u64 + 1);
        }
    }
    times.sort();
    let median = times[times.len() / 2];
    assert!(median < latency.round_trip * 2, "an order takes {times:?}");
    assert_eq!(cluster.leader().await, leader);
    assert_eq!(cluster.node(leader).status().term, term);
    assert_eq!(latency.connections.load(Ordering::Relaxed), connections);
}
