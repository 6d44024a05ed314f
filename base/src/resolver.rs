//! Resolves the host names of members, so that slow DNS delays only the first connection to a name.
//!
//! A lookup runs on its own thread and outlives its callers, whose timeouts are those of a
//! heartbeat or a connection. Each name has one lookup in flight at most. Until that succeeds,
//! callers get the last addresses without waiting (serve-stale, as in RFC 8767). A member that has
//! moved is therefore reached by the first attempt after the lookup.

use std::{
    collections::HashMap,
    fmt, io,
    net::{IpAddr, SocketAddr, ToSocketAddrs},
    sync::Arc,
    time::Duration,
};

use parking_lot::Mutex;
use tokio::{sync::watch, time::Instant};

/// The longest wait for the first addresses of a name. glibc waits 5 s for each silent name server
/// and each search domain.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(30);
/// The shortest time between the starts of two lookups of a name.
const REFRESH_INTERVAL: Duration = Duration::from_millis(500);
/// A lookup that takes longer is logged.
const SLOW_LOOKUP: Duration = Duration::from_secs(1);
/// The most names, and so the most threads. The name with the oldest lookup is evicted.
const NAMES_MAX: usize = 256;

/// A blocking lookup. The ports of its addresses are 0.
type Lookup = dyn Fn(&str) -> io::Result<Vec<SocketAddr>> + Send + Sync;

/// A cache of the system's resolver. Clones share it.
#[derive(Clone)]
pub struct Resolver {
    lookup: Arc<Lookup>,
    names: Arc<Mutex<HashMap<String, Name>>>,
}

struct Name {
    /// When the last lookup started.
    started: Instant,
    state: watch::Sender<State>,
}

#[derive(Default)]
struct State {
    /// From the last lookup that succeeded.
    addresses: Vec<SocketAddr>,
    /// Why the last lookup failed.
    error: Option<String>,
    was_slow: bool,
    is_in_flight: bool,
}

impl Default for Resolver {
    fn default() -> Self {
        Self::with_lookup(|host| Ok((host, 0).to_socket_addrs()?.collect()))
    }
}

impl fmt::Debug for Resolver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Resolver")
    }
}

impl Resolver {
    /// A resolver that asks `lookup` in place of the system.
    pub fn with_lookup(
        lookup: impl Fn(&str) -> io::Result<Vec<SocketAddr>> + Send + Sync + 'static,
    ) -> Self {
        Self { lookup: Arc::new(lookup), names: Arc::default() }
    }

    /// The addresses of a host, with the port 0. Waits only if no lookup of it has succeeded yet.
    pub async fn resolve(&self, host: &str) -> io::Result<Vec<SocketAddr>> {
        if let Ok(ip) = host.parse::<IpAddr>() {
            return Ok(vec![SocketAddr::new(ip, 0)]);
        }
        let mut state = self.refresh(host).map_err(|cause| failed(host, cause))?;
        let known = state.wait_for(|state| !state.addresses.is_empty() || !state.is_in_flight);
        match tokio::time::timeout(LOOKUP_TIMEOUT, known).await {
            Ok(Ok(state)) if !state.addresses.is_empty() => Ok(state.addresses.clone()),
            Ok(Ok(state)) => Err(failed(host, state.error.as_deref().unwrap_or_default())),
            Ok(Err(_)) | Err(_) => {
                Err(failed(host, format!("no answer within {LOOKUP_TIMEOUT:?}")))
            }
        }
    }

    /// The socket addresses of `host:port`.
    pub async fn resolve_address(&self, address: &str) -> io::Result<Vec<SocketAddr>> {
        if let Ok(literal) = address.parse() {
            return Ok(vec![literal]);
        }
        let (host, port) = split(address).ok_or_else(|| io::Error::other("it is not host:port"))?;
        let mut addresses = self.resolve(host).await?;
        addresses.iter_mut().for_each(|address| address.set_port(port));
        Ok(addresses)
    }

    /// Waits until a lookup of the name in `host:port` has ended, now or earlier. A call to the
    /// address reports a failure.
    pub async fn await_first_lookup(&self, address: &str) {
        let name = split(address).filter(|_| address.parse::<SocketAddr>().is_err());
        let Some(Ok(mut state)) = name.map(|(host, _)| self.refresh(host)) else { return };
        let ended = state.wait_for(|state| !state.addresses.is_empty() || state.error.is_some());
        drop(tokio::time::timeout(LOOKUP_TIMEOUT, ended).await);
    }

    /// Describes the lookup that connections to `host:port` are waiting for, if there is one.
    pub fn pending(&self, address: &str) -> Option<String> {
        let (host, _) = split(address)?;
        let names = self.names.lock();
        let name = names.get(&host.to_ascii_lowercase())?;
        let state = name.state.borrow();
        (state.is_in_flight && state.addresses.is_empty())
            .then(|| format!("the DNS lookup of {host} has no answer yet"))
    }

    /// Starts a lookup unless one is in flight or has just started, and returns the name's state.
    fn refresh(&self, host: &str) -> Result<watch::Receiver<State>, &'static str> {
        let host = host.to_ascii_lowercase();
        let is_idle = |name: &Name| !name.state.borrow().is_in_flight;
        let mut names = self.names.lock();
        match names.get(&host) {
            Some(name) if !is_idle(name) || name.started.elapsed() < REFRESH_INTERVAL => {
                return Ok(name.state.subscribe());
            }
            None if names.len() >= NAMES_MAX => {
                let idle = names.iter().filter(|(_, name)| is_idle(name));
                let oldest =
                    idle.min_by_key(|(_, name)| name.started).map(|(host, _)| host.clone());
                names.remove(&oldest.ok_or("too many lookups are in flight")?);
            }
            Some(_) | None => {}
        }
        let state = names.remove(&host).map(|name| name.state).unwrap_or_default();
        self.start_lookup(&host, &state);
        let receiver = state.subscribe();
        names.insert(host, Name { started: Instant::now(), state });
        Ok(receiver)
    }

    /// Not on a blocking thread of the runtime, because its shutdown would wait for the lookup.
    fn start_lookup(&self, host: &str, state: &watch::Sender<State>) {
        state.send_modify(|state| state.is_in_flight = true);
        let (lookup, name, shared) = (Arc::clone(&self.lookup), host.to_owned(), state.clone());
        let started = std::thread::Builder::new().name("pygmy-dns".to_owned()).spawn(move || {
            let began = Instant::now();
            let found = lookup(&name);
            finish(&name, &shared, found, began.elapsed());
        });
        if let Err(error) = started {
            finish(host, state, Err(error), Duration::ZERO);
        }
    }
}

/// Publishes the result of a lookup. Logs the first of a series of failed or slow ones.
fn finish(
    host: &str,
    state: &watch::Sender<State>,
    found: io::Result<Vec<SocketAddr>>,
    took: Duration,
) {
    let (had_failed, was_slow, has_addresses) = {
        let state = state.borrow();
        (state.error.is_some(), state.was_slow, !state.addresses.is_empty())
    };
    let found = found.and_then(|addresses| match addresses.is_empty() {
        true => Err(io::Error::other("the name has no address")),
        false => Ok(addresses),
    });
    let (is_slow, took_ms) = (took > SLOW_LOOKUP, took.as_millis());
    match &found {
        Err(_) if had_failed => {}
        Err(error) if has_addresses => {
            tracing::warn!(host, %error, "DNS lookup failed; using the last addresses");
        }
        Err(error) => tracing::warn!(host, %error, "DNS lookup failed"),
        Ok(_) if is_slow && !was_slow => {
            tracing::warn!(host, took_ms, "DNS lookup is slow; check the name servers");
        }
        Ok(_) => {}
    }
    state.send_modify(|state| {
        state.error = found.map(|found| state.addresses = found).err().map(|e| e.to_string());
        (state.was_slow, state.is_in_flight) = (is_slow, false);
    });
}

fn split(address: &str) -> Option<(&str, u16)> {
    let (host, port) = address.rsplit_once(':')?;
    Some((host, port.parse().ok()?))
}

fn failed(host: &str, cause: impl fmt::Display) -> io::Error {
    io::Error::other(format!("the DNS lookup of {host} failed: {cause}"))
}

impl reqwest::dns::Resolve for Resolver {
    fn resolve(&self, name: reqwest::dns::Name) -> reqwest::dns::Resolving {
        let resolver = self.clone();
        Box::pin(async move {
            let addresses = Self::resolve(&resolver, name.as_str()).await?;
            Ok(Box::new(addresses.into_iter()) as reqwest::dns::Addrs)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use futures_util::FutureExt;

    use super::*;

    /// A resolver whose lookups wait for the test to send their results.
    fn scripted() -> (Resolver, mpsc::Sender<io::Result<Vec<SocketAddr>>>) {
        let (answer, answers) = mpsc::channel();
        let answers = Mutex::new(answers);
        let lookup = move |_: &str| answers.lock().recv().map_err(io::Error::other)?;
        (Resolver::with_lookup(lookup), answer)
    }

    fn at(last: u8) -> Vec<SocketAddr> {
        vec![SocketAddr::from(([127, 0, 0, last], 0))]
    }

    /// Waits for the end of the lookup in flight, and lets the next one start.
    async fn settle(resolver: &Resolver, host: &str) {
        let mut state = resolver.names.lock()[host].state.subscribe();
        state.wait_for(|state| !state.is_in_flight).await.unwrap();
        tokio::time::advance(REFRESH_INTERVAL).await;
    }

    #[tokio::test(start_paused = true)]
    async fn last_addresses_are_used_until_lookup_succeeds() {
        let (resolver, answer) = scripted();
        let now = || resolver.resolve("Node1").now_or_never().map(Result::unwrap);
        assert_eq!(now(), None, "the lookup outlives this caller");
        for (result, expected) in [(Ok(at(1)), 1), (Err(io::Error::other("no")), 1), (Ok(at(2)), 2)]
        {
            answer.send(result).unwrap();
            settle(&resolver, "node1").await;
            for _ in 0..3 {
                assert_eq!(now(), Some(at(expected)));
                tokio::time::advance(REFRESH_INTERVAL).await;
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_first_lookup_is_awaited() {
        let (resolver, answer) = scripted();
        let has_ended = |address| resolver.await_first_lookup(address).now_or_never().is_some();
        assert!(has_ended("[::1]:1") && !has_ended("node1:1"));
        answer.send(Err(io::Error::other("no"))).unwrap();
        settle(&resolver, "node1").await;
        assert!(has_ended("node1:1"));
        assert!(resolver.pending("node1:1").is_some(), "the next lookup is in flight");
    }

    #[tokio::test(start_paused = true)]
    async fn name_has_one_lookup_in_flight() {
        let (resolver, _answer) = scripted();
        for _ in 0..3 {
            let error = resolver.resolve("node1").await.unwrap_err().to_string();
            assert_eq!(error, "the DNS lookup of node1 failed: no answer within 30s");
        }
        // The resolver, and the thread of the lookup.
        assert_eq!(Arc::strong_count(&resolver.lookup), 2);
    }

    #[tokio::test]
    async fn number_of_names_is_bounded() {
        let resolver = Resolver::with_lookup(|_| Ok(at(1)));
        for number in 0..NAMES_MAX + 10 {
            assert_eq!(resolver.resolve(&format!("node{number}")).await.unwrap(), at(1));
        }
        assert_eq!(resolver.names.lock().len(), NAMES_MAX);
    }
}
