//! The lookups of a store's host names. With a silent name server each one takes 5 s, which is
//! longer than the timeouts of a connection.
//!
//! So a call waits for the first lookup before its timeouts begin. Each later connection looks the
//! name up again, but takes the last addresses if that is slow or fails.

use std::{
    io,
    net::{SocketAddr, ToSocketAddrs},
    sync::Arc,
    time::Duration,
};

use futures_util::{StreamExt, stream::FuturesUnordered};
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use tokio::{sync::watch, time::timeout};

/// A connection waits this long for newer addresses than the known ones.
const REFRESH_WAIT: Duration = Duration::from_millis(200);

/// The state of each host name. Clones share it.
#[derive(Debug, Clone)]
pub(super) struct Lookups {
    names: Arc<[Host]>,
    /// Whether the store also has an IP address, so that no call must wait.
    has_literal: bool,
}

#[derive(Debug, Clone)]
struct Host {
    name: String,
    state: watch::Sender<State>,
}

#[derive(Debug, Default)]
struct State {
    /// From the last lookup that succeeded.
    addresses: Vec<SocketAddr>,
    /// Why the last lookup failed.
    error: String,
    is_in_flight: bool,
}

impl Lookups {
    /// Takes the host name of each address, or `None` for an IP address.
    pub(super) fn new(hosts: &[Option<&str>]) -> Self {
        let host = |name: &&str| Host { name: (*name).to_owned(), state: watch::Sender::default() };
        Self {
            names: hosts.iter().flatten().map(host).collect(),
            has_literal: hosts.contains(&None),
        }
    }

    /// Waits until one name has addresses, or all lookups have failed. Returns a name if they take
    /// longer than `limit`.
    pub(super) async fn await_first(&self, limit: Duration) -> Result<(), &str> {
        if self.has_literal || self.names.iter().any(Host::is_known) {
            return Ok(());
        }
        let mut lookups: FuturesUnordered<_> = self.names.iter().map(Host::look_up).collect();
        let first = async {
            while lookups.next().await.is_some() && !self.names.iter().any(Host::is_known) {}
        };
        timeout(limit, first).await.map_err(|_| self.names[0].name.as_str())
    }
}

impl Host {
    fn is_known(&self) -> bool {
        !self.state.borrow().addresses.is_empty()
    }

    /// Starts a lookup unless one is in flight, and waits for its end. It has a thread of its own,
    /// because the shutdown of a runtime would wait for a blocking task.
    async fn look_up(&self) {
        if self.state.send_if_modified(|state| !std::mem::replace(&mut state.is_in_flight, true)) {
            let host = self.clone();
            let lookup =
                move || host.end((host.name.as_str(), 0).to_socket_addrs().map(Vec::from_iter));
            if let Err(error) = std::thread::Builder::new().name("pygmy-dns".into()).spawn(lookup) {
                self.end(Err(error));
            }
        }
        // This value has the sender, so the channel is open.
        drop(self.state.subscribe().wait_for(|state| !state.is_in_flight).await);
    }

    fn end(&self, found: io::Result<Vec<SocketAddr>>) {
        self.state.send_modify(|state| {
            state.is_in_flight = false;
            match found {
                Ok(addresses) => state.addresses = addresses,
                Err(error) => state.error = error.to_string(),
            }
        });
    }
}

impl Resolve for Lookups {
    fn resolve(&self, name: Name) -> Resolving {
        let host = self.names.iter().find(|host| host.name == name.as_str()).cloned();
        Box::pin(async move {
            let host = host.ok_or("the name is none of the store's")?;
            if host.is_known() {
                let _ = timeout(REFRESH_WAIT, host.look_up()).await;
            } else {
                host.look_up().await;
            }
            let state = host.state.borrow();
            match state.addresses.is_empty() {
                true => Err(state.error.clone().into()),
                false => Ok(Box::new(state.addresses.clone().into_iter()) as Addrs),
            }
        })
    }
}
