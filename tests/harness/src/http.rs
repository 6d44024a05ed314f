//! A plain HTTP client: no retries, no redirects, and no check of the replies.

use std::{collections::BTreeMap, time::Duration};

use pygmy_client::api::header;
use reqwest::{Client, Method};
use serde_json::Value;

/// For one request, with its reply.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A complete reply.
#[derive(Debug, Clone)]
pub struct Reply {
    pub status: u16,
    pub headers: BTreeMap<String, String>,
    pub body: String,
}

impl Reply {
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_else(|e| panic!("{e}: {self:?}"))
    }

    /// The value of a header. Empty if it is missing.
    pub fn header(&self, name: impl AsRef<str>) -> &str {
        self.headers.get(name.as_ref()).map_or("", String::as_str)
    }

    /// The node that answered.
    pub fn node(&self) -> &str {
        self.header(header::NODE)
    }
}

/// A client. Its clones share connections.
#[derive(Debug, Clone)]
pub struct Http(Client, Option<String>);

impl Http {
    pub fn new() -> Self {
        let client = Client::builder()
            // By default an upload fails if a busy node reads nothing for 30 s, whatever its
            // timeout.
            .tcp_user_timeout(crate::DEADLINE)
            // Loads no authorities of the system.
            .tls_certs_only([])
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .timeout(TIMEOUT)
            .build();
        Self(client.unwrap(), None)
    }

    /// The same client with an access token.
    pub fn with_token(&self, token: &str) -> Self {
        Self(self.0.clone(), Some(token.trim().to_owned()))
    }

    /// A request for tests that need other headers, or the reply as a stream.
    pub fn request(&self, method: Method, url: &str) -> reqwest::RequestBuilder {
        let request = self.0.request(method, url);
        match &self.1 {
            Some(token) => request.bearer_auth(token),
            None => request,
        }
    }

    /// Sends a request and returns the reply, or the error if there was none.
    pub async fn send(
        &self,
        method: Method,
        url: &str,
        body: Option<&Value>,
        key: Option<&str>,
    ) -> Result<Reply, reqwest::Error> {
        let mut request = self.request(method, url);
        if let Some(body) = body {
            request = request.json(body);
        }
        if let Some(key) = key {
            request = request.header(header::IDEMPOTENCY_KEY, key);
        }
        let response = request.send().await?;
        let status = response.status().as_u16();
        let headers = response.headers().iter();
        let headers = headers
            .map(|(name, value)| (name.to_string(), value.to_str().unwrap_or("?").to_owned()))
            .collect();
        Ok(Reply { status, headers, body: response.text().await? })
    }

    /// Sends a GET request that must get a reply.
    pub async fn get(&self, url: &str) -> Reply {
        let reply = self.try_get(url).await;
        reply.unwrap_or_else(|| panic!("no reply to GET {url}"))
    }

    pub async fn try_get(&self, url: &str) -> Option<Reply> {
        self.send(Method::GET, url, None, None).await.ok()
    }

    /// Sends a POST request that must get a reply.
    pub async fn post(&self, url: &str, body: &Value, key: Option<&str>) -> Reply {
        let reply = self.send(Method::POST, url, Some(body), key).await;
        reply.unwrap_or_else(|error| panic!("no reply to POST {url}: {error:?}"))
    }
}
