//! What the requests to the store and to the receivers share.

use std::time::Duration;

use reqwest::{Client, ClientBuilder, Response, Url, redirect::Policy};
use rustls::RootCertStore;

use crate::client::{Failure, Trust, tls};

/// Shorter than the 5 s after which Apache and Node.js close an idle connection.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);

/// A client that connects only to the URL of a request: it uses no proxy and follows no redirect.
pub(super) fn client(urls: &[Url], trust: &Trust, timeout: Duration) -> anyhow::Result<Client> {
    Ok(builder(urls, trust, timeout)?.build()?)
}

fn builder(urls: &[Url], trust: &Trust, timeout: Duration) -> anyhow::Result<ClientBuilder> {
    // Loading the authorities of the system fails if it has none.
    let tls = match urls.iter().any(|url| url.scheme() == "https") {
        true => trust.client_config().map_err(|why| anyhow::anyhow!(with_key(&why)))?,
        false => tls::config_builder()
            .with_root_certificates(RootCertStore::empty())
            .with_no_client_auth(),
    };
    let builder = Client::builder()
        .tls_backend_preconfigured(tls)
        .no_proxy()
        .redirect(Policy::none())
        .timeout(timeout)
        // The addresses of a name share this time, so a silent one cannot take all of it.
        .connect_timeout(timeout)
        .pool_idle_timeout(IDLE_TIMEOUT)
        .user_agent(concat!("pygmy-relay/", env!("CARGO_PKG_VERSION")));
    Ok(builder)
}

/// The cause of an error, without the URL, which may have a secret.
pub(super) fn cause(error: reqwest::Error) -> String {
    with_key(&Failure::Transport(error.without_url()).to_string())
}

/// The advice of the client names a flag, for which a relay has a key.
fn with_key(message: &str) -> String {
    message.replace("--ca-file", "ca_file")
}

pub(super) async fn read_body(mut response: Response, bytes_max: usize) -> Result<Vec<u8>, String> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(cause)? {
        if body.len() + chunk.len() > bytes_max {
            return Err(format!("the reply is larger than {bytes_max} bytes"));
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}

#[cfg(test)]
mod tests {
    use tokio::{
        net::{TcpListener, TcpSocket, TcpStream},
        time,
    };

    use super::*;

    #[tokio::test]
    async fn silent_address_leaves_time_for_next() {
        // A listener with a full queue does not answer.
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let silent = socket.listen(0).unwrap();
        let working = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let addresses = [&silent, &working].map(|listener| listener.local_addr().unwrap());
        let _queued = TcpStream::connect(addresses[0]).await.unwrap();
        let builder = builder(&[], &Trust::default(), Duration::from_secs(600)).unwrap();
        let client = builder.resolve_to_addrs("localhost", &addresses).build().unwrap();
        time::pause();
        tokio::spawn(client.get("http://localhost/").send());
        time::sleep(Duration::from_millis(299_990)).await;
        time::resume();
        time::timeout(Duration::from_secs(60), working.accept()).await.unwrap().unwrap();
    }
}
