//! What the requests to the store and to the receivers share.

use std::time::Duration;

use reqwest::{Client, Response, Url, redirect::Policy};
use rustls::RootCertStore;

use crate::client::{Failure, Trust, tls};

/// Shorter than the 5 s after which Apache and Node.js close an idle connection.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);

/// A client that connects only to the URL of a request: it uses no proxy and follows no redirect.
pub(super) fn client(urls: &[Url], trust: &Trust, timeout: Duration) -> anyhow::Result<Client> {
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
        .pool_idle_timeout(IDLE_TIMEOUT)
        .user_agent(concat!("pygmy-relay/", env!("CARGO_PKG_VERSION")));
    Ok(builder.build()?)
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
