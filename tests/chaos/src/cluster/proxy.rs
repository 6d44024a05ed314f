//! TCP proxies between the members: one for each ordered pair. Faults cut or delay each direction
//! while connections are open. Those of a [`LossyFacade`](super::LossyFacade) lose answers.
//!
//! `LD_PRELOAD` redirects a node's connections to the proxies, see [`preload`](super::preload). So
//! the configuration and the membership contain the real addresses. Proxies need no root and can
//! cut a single direction. Network namespaces would need root and packet filters, and find nothing
//! more: in both cases a member only observes that bytes arrive late or never.
//!
//! A cut delays bytes and does not lose them, because TCP retransmits: old messages arrive after
//! the cut. When a process has exited, its proxies refuse connections as its kernel does, because
//! members take a refusal as proof of the exit.

use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use anyhow::{Context, Result};
use pygmy_harness::ports::free_ports;
use rand::RngExt;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    net::{TcpListener, TcpSocket, TcpStream},
    runtime::{Builder, Runtime},
    sync::{Notify, watch},
    time::sleep,
};

use super::config::Address;

/// The most bytes that a proxy forwards at once.
const BUFFER_BYTES: usize = 64 << 10;
/// The interval of checks whether a stopped member listens again.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// The time from the end of a connection to the check whether the member listens: an exiting
/// process closes its sockets one after the other.
const CHECK_DELAY: Duration = Duration::from_millis(5);

/// What a proxy does with its connections.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Relaying {
    /// Both directions work.
    #[default]
    Everything,
    /// Requests arrive. A connection is closed in place of its next answer.
    RequestsOnly,
    /// All connections are closed, also new ones.
    Nothing,
}

/// The faults of one direction between two processes.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Direction {
    /// The number of faults that cut it.
    cuts: u32,
    /// The minimum delay. The maximum is twice as long.
    delay_ms: u64,
    /// Only set in the direction of the replies.
    pub(super) relaying: Relaying,
}

impl Direction {
    fn is_open(&self) -> bool {
        self.cuts == 0
    }
}

/// The proxies of a cluster. They run in a separate thread, so that the load does not delay them.
#[derive(Debug)]
pub struct Proxies {
    /// By sender and receiver.
    directions: Vec<Vec<watch::Sender<Direction>>>,
    /// The value of `TEST_PORTS` for each node.
    redirects: Vec<String>,
    /// Taken when dropped.
    runtime: Option<Runtime>,
}

impl Drop for Proxies {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

impl Proxies {
    /// Starts a proxy for each ordered pair of members.
    pub(super) fn start(members: &[Address]) -> Result<Self> {
        let count = members.len();
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime = runtime.context("cannot start the thread of the proxies")?;
        let directions: Vec<Vec<watch::Sender<Direction>>> = (0..count)
            .map(|_| (0..count).map(|_| watch::Sender::new(Direction::default())).collect())
            .collect();
        let mut ports = free_ports(count * (count - 1))?.into_iter();
        let mut redirects = Vec::with_capacity(count);
        for (from, outgoing) in directions.iter().enumerate() {
            let mut pairs = Vec::with_capacity(count);
            for (to, member) in members.iter().enumerate().filter(|(to, _)| *to != from) {
                let port = ports.next().context("too few free ports")?;
                let proxy = Proxy::new(port, member.peer, &outgoing[to], &directions[to][from]);
                runtime.spawn(proxy.serve());
                pairs.push(format!("{}={port}", member.peer.port()));
            }
            redirects.push(pairs.join(","));
        }
        Ok(Self { directions, redirects, runtime: Some(runtime) })
    }

    /// The value of `TEST_PORTS` that redirects a node's connections to its proxies.
    pub(super) fn redirects(&self, node: usize) -> String {
        self.redirects[node].clone()
    }

    /// Cuts directions, each given as sender and receiver.
    pub fn cut(&self, directions: &[(usize, usize)]) {
        self.change(directions, |direction| direction.cuts += 1);
    }

    /// Undoes one [`Self::cut`].
    pub fn restore(&self, directions: &[(usize, usize)]) {
        self.change(directions, |direction| direction.cuts -= 1);
    }

    /// Delays everything sent in these directions by `delay_ms` to twice as much.
    pub fn delay(&self, directions: &[(usize, usize)], delay_ms: u64) {
        self.change(directions, |direction| direction.delay_ms = delay_ms);
    }

    /// Ends all cuts and delays.
    pub(super) fn reset(&self) {
        for direction in self.directions.iter().flatten() {
            direction.send_replace(Direction::default());
        }
    }

    fn change(&self, directions: &[(usize, usize)], change: impl Fn(&mut Direction)) {
        for (from, to) in directions {
            self.directions[*from][*to].send_modify(&change);
        }
    }
}

/// The proxy for the connections from one process to another.
#[derive(Clone)]
pub(super) struct Proxy {
    listen: SocketAddr,
    target: SocketAddr,
    /// From the caller to the target.
    requests: watch::Receiver<Direction>,
    /// From the target to the caller.
    replies: watch::Receiver<Direction>,
    /// Notified at the end of each connection: the target may have exited.
    ended: Arc<Notify>,
}

impl Proxy {
    pub(super) fn new(
        port: u16,
        target: SocketAddr,
        requests: &watch::Sender<Direction>,
        replies: &watch::Sender<Direction>,
    ) -> Self {
        let (requests, replies) = (requests.subscribe(), replies.subscribe());
        let listen = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        Self { listen, target, requests, replies, ended: Arc::default() }
    }

    pub(super) async fn serve(mut self) {
        loop {
            while !is_listening(self.target) {
                sleep(CHECK_INTERVAL).await;
            }
            match TcpListener::bind(self.listen).await {
                Ok(listener) => self.accept(listener).await,
                Err(_) => sleep(CHECK_INTERVAL).await,
            }
        }
    }

    /// Accepts connections until the target has exited.
    async fn accept(&mut self, listener: TcpListener) {
        loop {
            tokio::select! {
                accepted = listener.accept() => match accepted {
                    Ok((caller, _)) => drop(tokio::spawn(self.clone().relay(caller))),
                    Err(_) => sleep(CHECK_INTERVAL).await,
                },
                () = self.ended.notified() => {
                    sleep(CHECK_DELAY).await;
                    // The caller receives no refusal during a cut.
                    if self.until_open().await.is_err() || !is_listening(self.target) {
                        return;
                    }
                }
            }
        }
    }

    async fn relay(self, caller: TcpStream) {
        let (ended, mut replies) = (Arc::clone(&self.ended), self.replies.clone());
        tokio::select! {
            biased;
            _ = replies.wait_for(|replies| replies.relaying == Relaying::Nothing) => {}
            // An error closes both connections, and so the members detect it.
            _ = self.forward_both(caller) => {}
        }
        ended.notify_one();
    }

    /// Waits until packets can establish a connection.
    async fn until_open(&mut self) -> io::Result<()> {
        until_open(&mut self.requests).await?;
        until_open(&mut self.replies).await
    }

    async fn forward_both(mut self, caller: TcpStream) -> io::Result<()> {
        self.until_open().await?;
        let target = TcpStream::connect(self.target).await?;
        caller.set_nodelay(true)?;
        target.set_nodelay(true)?;
        let (from_caller, to_caller) = caller.into_split();
        let (from_target, to_target) = target.into_split();
        tokio::try_join!(
            forward(from_caller, to_target, self.requests),
            forward(from_target, to_caller, self.replies),
        )?;
        Ok(())
    }
}

/// Waits until no fault cuts the direction.
async fn until_open(direction: &mut watch::Receiver<Direction>) -> io::Result<()> {
    direction.wait_for(Direction::is_open).await.map(drop).map_err(io::Error::other)
}

/// Forwards bytes and their end. Bytes that arrive during a delay wait for the next one, so that a
/// slow link has jitter and limited throughput.
async fn forward(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    mut direction: watch::Receiver<Direction>,
) -> io::Result<()> {
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        let count = from.read(&mut buffer).await?;
        let Direction { delay_ms, relaying, .. } = *direction.borrow();
        if relaying != Relaying::Everything {
            return Err(io::ErrorKind::ConnectionAborted.into());
        }
        if delay_ms > 0 {
            let delay_ms = rand::rng().random_range(delay_ms..=delay_ms * 2);
            sleep(Duration::from_millis(delay_ms)).await;
        }
        until_open(&mut direction).await?;
        if count == 0 {
            return to.shutdown().await;
        }
        to.write_all(&buffer[..count]).await?;
    }
}

/// Whether a process listens on an address, without connecting to it. Sockets with `SO_REUSEADDR`
/// can share an address until one of them listens.
fn is_listening(address: SocketAddr) -> bool {
    let bind = || -> io::Result<()> {
        let socket = TcpSocket::new_v4()?;
        socket.set_reuseaddr(true)?;
        socket.bind(address)
    };
    bind().is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse)
}

#[cfg(test)]
mod tests {
    use tokio::time::timeout;

    use super::*;
    use crate::cluster::config::addresses;

    const SILENCE: Duration = Duration::from_millis(200);
    const TIMEOUT: Duration = Duration::from_secs(10);

    /// Connects as the first member to the second, which listens.
    async fn connect(proxies: &Proxies, listener: &TcpListener) -> (TcpStream, TcpStream) {
        let redirects = proxies.redirects(0);
        let port: u16 = redirects.split(['=', ',']).nth(1).unwrap().parse().unwrap();
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        let caller = loop {
            match TcpStream::connect(address).await {
                Ok(caller) => break caller,
                Err(_) => sleep(CHECK_DELAY).await,
            }
        };
        (caller, listener.accept().await.unwrap().0)
    }

    async fn expect_arrival(from: &mut TcpStream, to: &mut TcpStream) {
        from.write_u8(7).await.unwrap();
        assert_eq!(to.read_u8().await.unwrap(), 7);
    }

    #[tokio::test]
    async fn cut_delays_one_direction() {
        let members = addresses(3).unwrap();
        let proxies = Proxies::start(&members).unwrap();
        let listener = TcpListener::bind(members[1].peer).await.unwrap();
        let test = async {
            let (mut caller, mut target) = connect(&proxies, &listener).await;
            expect_arrival(&mut caller, &mut target).await;
            proxies.cut(&[(0, 1)]);
            caller.write_u8(8).await.unwrap();
            assert!(timeout(SILENCE, target.read_u8()).await.is_err());
            expect_arrival(&mut target, &mut caller).await;
            proxies.restore(&[(0, 1)]);
            assert_eq!(target.read_u8().await.unwrap(), 8);
        };
        timeout(TIMEOUT, test).await.unwrap();
    }

    #[tokio::test]
    async fn lost_answer_closes_connection() {
        let members = addresses(2).unwrap();
        let proxies = Proxies::start(&members).unwrap();
        let listener = TcpListener::bind(members[1].peer).await.unwrap();
        let test = async {
            let (mut caller, mut target) = connect(&proxies, &listener).await;
            let (mut idle, _idle_target) = connect(&proxies, &listener).await;
            proxies.change(&[(1, 0)], |replies| replies.relaying = Relaying::RequestsOnly);
            expect_arrival(&mut caller, &mut target).await;
            target.write_u8(8).await.unwrap();
            assert!(caller.read_u8().await.is_err());
            proxies.change(&[(1, 0)], |replies| replies.relaying = Relaying::Nothing);
            assert!(idle.read_u8().await.is_err());
        };
        timeout(TIMEOUT, test).await.unwrap();
    }

    #[tokio::test]
    async fn proxy_refuses_after_exit_of_target() {
        let members = addresses(3).unwrap();
        let proxies = Proxies::start(&members).unwrap();
        let listener = TcpListener::bind(members[1].peer).await.unwrap();
        let test = async {
            let (mut caller, target) = connect(&proxies, &listener).await;
            let address = caller.peer_addr().unwrap();
            drop((listener, target));
            assert_eq!(caller.read(&mut [0; 1]).await.unwrap(), 0);
            drop(caller);
            while TcpStream::connect(address).await.is_ok() {
                sleep(CHECK_DELAY).await;
            }
        };
        timeout(TIMEOUT, test).await.unwrap();
    }
}
