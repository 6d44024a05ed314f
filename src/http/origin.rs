//! Cross-origin requests: which web pages may change something here, and CORS.
//!
//! A browser sends requests for each page that is open in it, also to addresses that only this
//! machine can reach. So a request that changes something is refused unless it comes from a page of
//! this server, from an allowed origin, or from a program that is no browser. The server that the
//! client connects to decides: a facade removes [`DECIDED_BY`] from the requests that it forwards.
//!
//! The rules, in this order:
//!
//! 1. `Sec-Fetch-Site: same-origin` and `none` (typed by the user) are accepted. Browsers send this
//!    header only over TLS and to loopback, where DNS rebinding does not work.
//! 2. An origin that the configuration allows is accepted. It is in `Origin`, or else in `Referer`.
//! 3. Any other `Sec-Fetch-Site` is refused.
//! 4. An origin that equals the request's own address is accepted, if no attacker can own the
//!    address: an IP address, `localhost`, or a name from the configuration. Any other name may
//!    have been pointed at this machine by the page's own DNS server (DNS rebinding).
//! 5. Any other origin is refused, and so is a browser that names none, because a page can suppress
//!    `Referer`. It cannot suppress `Accept-Language`. Together with the `User-Agent` of all
//!    browsers, that header identifies one.
//! 6. All other requests come from programs and are accepted.

use std::{
    net::{Ipv4Addr, Ipv6Addr},
    sync::Arc,
};

use axum::{
    extract::Request,
    response::{IntoResponse, Response},
};
use http::{
    HeaderMap, HeaderName, HeaderValue, Method, StatusCode, Uri,
    header::{
        ACCEPT_LANGUAGE, ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS,
        ACCESS_CONTROL_ALLOW_ORIGIN, ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE,
        ACCESS_CONTROL_REQUEST_HEADERS, ACCESS_CONTROL_REQUEST_METHOD, HOST, ORIGIN, REFERER,
        USER_AGENT, VARY,
    },
};
use pygmy_client::api::WriteOutcome;

use crate::{
    is_write,
    problem::{ApiError, Code},
};

/// The relation between the page that sent a request and the server (Fetch Metadata).
const SEC_FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");

/// The headers that distinguish the request of a web page from that of a program.
pub static DECIDED_BY: [HeaderName; 4] = [SEC_FETCH_SITE, ORIGIN, REFERER, ACCEPT_LANGUAGE];

/// The methods that scripts of an allowed origin may use.
const METHODS: HeaderValue = HeaderValue::from_static("GET, HEAD, POST, PUT, PATCH, DELETE");

/// The headers that they may read, besides those that CORS always exposes.
pub const EXPOSED: &str = "age, allow, etag, idempotency-key, idempotent-replayed, location, \
                           pygmy-code, pygmy-index, pygmy-node, pygmy-outcome, pygmy-staleness-ms, \
                           ratelimit, ratelimit-policy, retry-after, x-cache, x-request-id, \
                           pygmy-cluster-id, pygmy-recorded, pygmy-retry-since, pygmy-echo, \
                           preference-applied";

/// The time that a browser may cache the reply to a preflight, in seconds.
const PREFLIGHT_AGE_S: u64 = 600;

/// The longest part of a foreign origin that an error repeats, in characters.
const SHOWN_CHARS_MAX: usize = 200;

/// Which web pages may use this server. Cheap to clone.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Origins(Arc<Shared>);

#[derive(Debug, Default, PartialEq, Eq)]
struct Shared {
    /// Origins, in the form that browsers send.
    allowed: Vec<String>,
    /// Host names that no attacker owns, in lower case.
    own_names: Vec<String>,
}

/// The host and port of an origin or a `Host` header.
#[derive(Debug, Clone, Copy)]
struct Authority<'a> {
    host: &'a str,
    port: Option<u16>,
}

impl Origins {
    /// Allows these origins (`https://shop.example`). `addresses` (`host:port`) are those of the
    /// server and others from the configuration: no attacker owns their names.
    pub fn new<'a>(allowed: Vec<String>, addresses: impl IntoIterator<Item = &'a str>) -> Self {
        let name = |address: &str| Authority::parse(address).host.to_ascii_lowercase();
        let named = allowed.iter().filter_map(|origin| Some(name(origin.split_once("://")?.1)));
        let own_names = named.chain(addresses.into_iter().map(name)).collect();
        Self(Arc::new(Shared { allowed, own_names }))
    }

    /// Answers preflights, refuses forbidden requests, and leaves all others to `answer`.
    pub async fn around<F: Future<Output = Response>>(
        &self,
        request: Request,
        answer: impl FnOnce(Request) -> F,
    ) -> Response {
        let origin = self.allowed_origin(request.headers());
        let mut response = match self.own_reply(&request, origin.is_some()) {
            Some(response) => response,
            None => answer(request).await,
        };
        self.add_headers(origin, &mut response);
        response
    }

    /// The reply to a preflight of an allowed origin, or to a forbidden request.
    pub(crate) fn own_reply(&self, request: &Request, is_allowed: bool) -> Option<Response> {
        if is_allowed && is_preflight(request) {
            return Some(preflight(request.headers()));
        }
        self.check(request).err().map(IntoResponse::into_response)
    }

    /// Lets the allowed origin of a request read its reply.
    pub(crate) fn add_headers(&self, origin: Option<HeaderValue>, response: &mut Response) {
        if self.0.allowed.is_empty() {
            return;
        }
        let headers = response.headers_mut();
        headers.append(VARY, HeaderValue::from_static("origin"));
        if let Some(origin) = origin {
            headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin);
            headers.insert(ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static(EXPOSED));
        }
    }

    /// The `Origin` of a request, if the configuration allows it.
    pub(crate) fn allowed_origin(&self, headers: &HeaderMap) -> Option<HeaderValue> {
        if self.0.allowed.is_empty() {
            return None;
        }
        let origin = headers.get(ORIGIN)?;
        self.allows(origin.to_str().ok()?).then(|| origin.clone())
    }

    fn allows(&self, origin: &str) -> bool {
        self.0.allowed.iter().any(|allowed| allowed == origin)
    }

    /// Refuses a request that would change something and comes from a page that is not allowed to.
    fn check(&self, request: &Request) -> Result<(), ApiError> {
        if !is_write(request.method(), request.uri().path()) {
            return Ok(());
        }
        let headers = request.headers();
        let text = |name| headers.get(name).map(|value| value.to_str().unwrap_or_default());
        let site = text(SEC_FETCH_SITE);
        if matches!(site, Some("same-origin" | "none")) {
            return Ok(());
        }
        let origin = text(ORIGIN).or_else(|| text(REFERER).map(origin_of));
        let is_allowed = match origin {
            Some(origin) if self.allows(origin) => true,
            _ if site.is_some() => false,
            Some(origin) => self.is_own(origin, request.uri(), headers),
            None => !is_browser(headers),
        };
        if is_allowed { Ok(()) } else { Err(refusal(origin)) }
    }

    /// Whether an origin is this server, under an address that no attacker can own.
    fn is_own(&self, origin: &str, uri: &Uri, headers: &HeaderMap) -> bool {
        let Some((scheme, page)) = origin.split_once("://") else { return false };
        let host = headers.get(HOST).and_then(|value| value.to_str().ok());
        // HTTP/2 requests and those in absolute form have the host in their URI.
        let Some(host) = uri.authority().map(http::uri::Authority::as_str).or(host) else {
            return false;
        };
        let (page, host) = (Authority::parse(page), Authority::parse(host));
        let port = |authority: Authority<'_>| {
            authority.port.unwrap_or(if scheme == "https" { 443 } else { 80 })
        };
        page.host.eq_ignore_ascii_case(host.host)
            && port(page) == port(host)
            && self.knows(host.host)
    }

    /// Whether the host of `host:port` is a name of this server.
    pub(crate) fn is_own_host(&self, authority: &str) -> bool {
        self.knows(Authority::parse(authority).host)
    }

    fn knows(&self, host: &str) -> bool {
        let address = host.strip_prefix('[').and_then(|host| host.strip_suffix(']'));
        let last_label = host.rsplit('.').next().unwrap_or(host);
        host.parse::<Ipv4Addr>().is_ok()
            || address.is_some_and(|address| address.parse::<Ipv6Addr>().is_ok())
            // Browsers resolve these to loopback, without DNS.
            || last_label.eq_ignore_ascii_case("localhost")
            || self.0.own_names.iter().any(|name| name.eq_ignore_ascii_case(host))
    }
}

impl<'a> Authority<'a> {
    fn parse(text: &'a str) -> Self {
        match text.rsplit_once(':') {
            Some((host, port)) if !port.ends_with(']') => Self { host, port: port.parse().ok() },
            _ => Self { host: text, port: None },
        }
    }
}

/// The origin of a URL: the part before its path.
fn origin_of(address: &str) -> &str {
    let begin = address.find("://").map_or(0, |at| at + 3);
    let length = address[begin..].find(['/', '?', '#']).unwrap_or(address.len() - begin);
    &address[..begin + length]
}

/// Whether a request without an origin comes from a browser. Some programs send one of these
/// headers, but not both.
fn is_browser(headers: &HeaderMap) -> bool {
    headers.contains_key(ACCEPT_LANGUAGE)
        && headers.get(USER_AGENT).is_some_and(|agent| agent.as_bytes().starts_with(b"Mozilla/"))
}

fn is_preflight(request: &Request) -> bool {
    *request.method() == Method::OPTIONS
        && request.headers().contains_key(ACCESS_CONTROL_REQUEST_METHOD)
}

fn preflight(asked: &HeaderMap) -> Response {
    let mut response = StatusCode::NO_CONTENT.into_response();
    let headers = response.headers_mut();
    headers.insert(ACCESS_CONTROL_ALLOW_METHODS, METHODS);
    // Only the handlers know the headers that they read, so an allowed origin may send any.
    if let Some(names) = asked.get(ACCESS_CONTROL_REQUEST_HEADERS) {
        headers.insert(ACCESS_CONTROL_ALLOW_HEADERS, names.clone());
    }
    headers.insert(ACCESS_CONTROL_MAX_AGE, HeaderValue::from(PREFLIGHT_AGE_S));
    response
}

fn refusal(origin: Option<&str>) -> ApiError {
    let detail = match origin {
        Some(origin) => {
            let origin: String = origin.chars().take(SHOWN_CHARS_MAX).collect();
            format!(
                "Web pages of {origin:?} are not allowed to change anything here. Nothing was \
                 changed. To allow them, add the origin to allowed_origins in the server's \
                 configuration."
            )
        }
        None => "A browser sent this request without its origin, so any web page may have caused \
                 it. Nothing was changed. Send it from a page of this server, or from a program."
            .to_owned(),
    };
    ApiError::new(Code::CrossOrigin, detail).outcome(WriteOutcome::NotApplied)
}

#[cfg(test)]
mod tests {
    use axum::body::Body;

    use super::*;

    const SHOP: &str = "https://shop.example";

    fn origins() -> Origins {
        Origins::new(vec![SHOP.to_owned()], ["node1.internal:8101", "[::1]:8102"])
    }

    fn request(method: &str, path: &str, headers: &[(&str, &str)]) -> Request {
        let request = Request::builder().method(method).uri(path);
        let request =
            headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
        request.body(Body::empty()).unwrap()
    }

    fn accepts(headers: &[(&str, &str)]) -> bool {
        let check = |method, path| origins().check(&request(method, path, headers));
        let (buy, order) = (check("GET", "/buy/5/"), check("POST", "/v1/orders"));
        assert_eq!(buy, order, "{headers:?}");
        assert_eq!(check("GET", "/v1/orders"), Ok(()), "reads are not checked: {headers:?}");
        match order {
            Ok(()) => true,
            Err(error) => {
                assert_eq!(error.code(), Code::CrossOrigin);
                assert_eq!(error.write_outcome(), Some(WriteOutcome::NotApplied));
                false
            }
        }
    }

    #[test]
    fn programs_are_accepted_under_any_host() {
        for headers in [
            &[][..],
            &[("host", "pygmy.example"), ("user-agent", "python-requests/2.22.0")],
            &[("host", "pygmy.example"), ("user-agent", "Mozilla/5.0 (Windows NT) PowerShell/7")],
            // Node's fetch.
            &[("host", "x"), ("accept-language", "*"), ("sec-fetch-mode", "cors")],
        ] {
            assert!(accepts(headers), "{headers:?}");
        }
    }

    #[test]
    fn sec_fetch_site_takes_precedence() {
        let shop = ("origin", SHOP);
        for (site, own, named) in [
            ("same-origin", true, true),
            ("none", true, true),
            ("same-site", false, true),
            ("cross-site", false, true),
            ("", false, true),
            ("unheard-of", false, true),
        ] {
            let site = ("sec-fetch-site", site);
            assert_eq!(accepts(&[site, ("host", "localhost:8080")]), own, "{site:?}");
            assert_eq!(accepts(&[site, shop]), named, "{site:?}");
            let local = [site, ("host", "localhost:1"), ("origin", "http://localhost:1")];
            assert_eq!(accepts(&local), own, "{site:?}");
        }
    }

    #[test]
    fn own_pages_are_accepted_under_trusted_hosts() {
        for (host, origin, is_own) in [
            ("127.0.0.1:8080", "http://127.0.0.1:8080", true),
            ("10.0.0.5", "http://10.0.0.5", true),
            ("10.0.0.5:443", "https://10.0.0.5", true),
            ("[::1]:8080", "http://[::1]:8080", true),
            ("[::1]", "http://[::1]", true),
            ("localhost:8080", "http://localhost:8080", true),
            ("LocalHost:8080", "http://localhost:8080", true),
            ("shop.localhost", "http://shop.localhost", true),
            ("node1.internal:8101", "http://node1.internal:8101", true),
            // The host of an allowed origin, on another port.
            ("shop.example:8080", "http://shop.example:8080", true),
            // DNS rebinding.
            ("evil.example:8080", "http://evil.example:8080", false),
            ("127.0.0.1.evil.example", "http://127.0.0.1.evil.example", false),
            ("notlocalhost", "http://notlocalhost", false),
            // Foreign pages.
            ("127.0.0.1:8080", "http://127.0.0.1:3000", false),
            ("127.0.0.1:8080", "http://127.0.0.1", false),
            ("127.0.0.1:8080", "http://evil.example:8080", false),
            ("127.0.0.1:8080", "null", false),
            ("127.0.0.1:8080", "", false),
        ] {
            let host = ("host", host);
            assert_eq!(accepts(&[host, ("origin", origin)]), is_own, "{host:?} {origin}");
            let page = format!("{origin}/docs?a#b");
            assert_eq!(accepts(&[host, ("referer", &page)]), is_own, "{host:?} {page}");
        }
        assert!(
            !accepts(&[("origin", "http://127.0.0.1:8080")]),
            "there is no host to compare with"
        );
        assert!(!accepts(&[("origin", "https://shop.example.evil.example")]));
        assert!(accepts(&[("referer", "https://shop.example/cart?item=5")]));
    }

    #[test]
    fn browser_without_origin_is_refused() {
        let agent = ("user-agent", "Mozilla/5.0 (X11; Linux x86_64) Firefox/130.0");
        assert!(!accepts(&[("host", "10.0.0.5:8080"), agent, ("accept-language", "en")]));
        assert!(!accepts(&[("host", "evil.example"), agent, ("accept-language", "")]));
    }

    #[test]
    fn http2_authority_is_the_host() {
        let own = [("origin", "http://127.0.0.1:8080")];
        let check = |uri| origins().check(&request("POST", uri, &own));
        assert!(check("http://127.0.0.1:8080/v1/orders").is_ok());
        assert!(check("http://127.0.0.1:8081/v1/orders").is_err());
    }

    async fn answered(origins: &Origins, request: Request) -> Response {
        origins.around(request, async |_| StatusCode::IM_A_TEAPOT.into_response()).await
    }

    #[tokio::test]
    async fn allowed_origin_and_its_preflight_are_accepted() {
        let asks = |origin| {
            let asks = [
                ("origin", origin),
                ("access-control-request-method", "PUT"),
                ("access-control-request-headers", "content-type,idempotency-key"),
            ];
            request("OPTIONS", "/v1/items/5", &asks)
        };
        let response = answered(&origins(), asks(SHOP)).await;
        assert_eq!(response.status(), 204);
        let headers = response.headers();
        assert_eq!(headers[ACCESS_CONTROL_ALLOW_ORIGIN], SHOP);
        assert_eq!(headers[ACCESS_CONTROL_ALLOW_HEADERS], "content-type,idempotency-key");
        assert!(headers[ACCESS_CONTROL_ALLOW_METHODS].to_str().unwrap().contains("PUT"));
        assert_eq!(headers[VARY], "origin");

        let response = answered(&origins(), request("GET", "/", &[("origin", SHOP)])).await;
        assert_eq!(response.status(), 418);
        assert_eq!(response.headers()[ACCESS_CONTROL_ALLOW_ORIGIN], SHOP);
        assert_eq!(response.headers()[ACCESS_CONTROL_EXPOSE_HEADERS], EXPOSED);

        let foreign = answered(&origins(), asks("https://evil.example")).await;
        assert_eq!(foreign.status(), 418, "the handler refuses the method");
        assert!(!foreign.headers().contains_key(ACCESS_CONTROL_ALLOW_ORIGIN));
        assert_eq!(foreign.headers()[VARY], "origin", "the reply depends on the origin");
    }

    #[tokio::test]
    async fn cors_is_off_by_default() {
        let response =
            answered(&Origins::default(), request("GET", "/", &[("origin", SHOP)])).await;
        assert!(response.headers().is_empty(), "{response:?}");
    }
}
