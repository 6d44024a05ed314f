//! Which requests a store that requires no tokens answers without one.
//!
//! Such a store relies on its address being private. Two things publish it without its operator's
//! knowledge: a proxy, and a web page whose DNS server points the page's name at this machine (DNS
//! rebinding). The server that the client connects to decides. A facade therefore forwards no
//! header of a proxy, and a node leaves the check of the name to the facade.

use http::{
    HeaderMap, HeaderName, HeaderValue, Uri,
    header::{HOST, VIA},
    uri::Authority,
};

use crate::{
    echo::FACADE_VIA,
    origin::Origins,
    problem::{ApiError, Code},
};

/// The longest part of a foreign name that an error repeats, in characters.
const SHOWN_CHARS_MAX: usize = 200;

/// Refuses a request without a token that has passed a proxy, unless the server is `insecure`, or
/// that names another host than this server.
pub fn check(
    origins: &Origins,
    insecure: bool,
    uri: &Uri,
    headers: &HeaderMap,
) -> Result<(), ApiError> {
    if !insecure && let Some(header) = proxy_header(headers) {
        let detail = format!(
            "The request has passed a proxy (header {header}), which may publish this store, so it \
             needs a token. Send one as `Authorization: Bearer TOKEN`. If the proxy has a login of \
             its own, set insecure = true in the server's configuration."
        );
        return Err(ApiError::new(Code::Unauthenticated, detail));
    }
    let host = host(uri, headers);
    // No script of a web page can send `Via`, or leave out the host.
    if host.is_empty() || origins.is_own_host(host) || headers.get_all(VIA).iter().any(is_facade) {
        return Ok(());
    }
    let host: String = host.chars().take(SHOWN_CHARS_MAX).collect();
    let detail = format!(
        "This server does not know {host:?} as one of its names, so the request needs a token. \
         Send one as `Authorization: Bearer TOKEN`, or add the name to allowed_hosts in the \
         server's configuration."
    );
    Err(ApiError::new(Code::Unauthenticated, detail))
}

/// The first header which shows that a request has passed a proxy. A facade is none.
pub fn proxy_header(headers: &HeaderMap) -> Option<&HeaderName> {
    let is_of_proxy = |(name, value): &(&HeaderName, &HeaderValue)| match **name == VIA {
        true => !is_facade(value),
        false => is_forwarding_header(name),
    };
    headers.iter().find(is_of_proxy).map(|(name, _)| name)
}

/// Whether proxies describe their client's request in this header.
pub fn is_forwarding_header(name: &HeaderName) -> bool {
    matches!(name.as_str(), "forwarded" | "x-real-ip") || name.as_str().starts_with("x-forwarded-")
}

/// Whether all hops of a `Via` header are facades.
pub fn is_facade(via: &HeaderValue) -> bool {
    let mut hops = via.as_bytes().split(|byte| *byte == b',');
    hops.all(|hop| hop.trim_ascii().starts_with(FACADE_VIA.as_bytes()))
}

/// The host and port that a request names. HTTP/2 and the absolute form have them in the URI.
fn host<'a>(uri: &'a Uri, headers: &'a HeaderMap) -> &'a str {
    let in_header = || headers.get(HOST).map(|host| host.to_str().unwrap_or("(not ASCII)"));
    uri.authority().map(Authority::as_str).or_else(in_header).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn accepts(insecure: bool, uri: &str, headers: &[(&'static str, &str)]) -> bool {
        let origins = Origins::new(Vec::new(), ["node1.internal:8101", "pygmy"]);
        let header = |(name, value): &(&'static str, &str)| {
            (HeaderName::from_static(name), value.parse().unwrap())
        };
        let headers = headers.iter().map(header).collect();
        check(&origins, insecure, &uri.parse().unwrap(), &headers).is_ok()
    }

    #[test]
    fn only_own_names_are_answered() {
        let own = ["10.0.0.5", "[::1]:80", "LocalHost:8080", "node1.internal", "pygmy:8080"];
        let foreign = ["news.example", "127.0.0.1.news.example", "pygmy.news.example:8080"];
        for insecure in [false, true] {
            for host in own {
                assert!(accepts(insecure, "/", &[("host", host)]), "{host}");
                assert!(accepts(insecure, &format!("http://{host}/"), &[]), "{host}");
            }
            for host in foreign {
                assert!(!accepts(insecure, "/", &[("host", host)]), "{host}");
                assert!(!accepts(insecure, &format!("http://{host}/"), &[]), "{host}");
            }
        }
    }

    #[test]
    fn proxy_is_answered_only_if_insecure() {
        let facade = ("via", "1.1 pygmy-facade-1");
        for header in [
            ("forwarded", "for=192.0.2.1"),
            ("x-forwarded-for", "192.0.2.1"),
            ("x-forwarded-proto", "https"),
            ("x-real-ip", "192.0.2.1"),
            ("via", "1.1 Caddy"),
            ("via", "1.1 pygmy-facade-1, 1.1 Caddy"),
        ] {
            assert!(!accepts(false, "/", &[header]), "{header:?}");
            assert!(!accepts(false, "/", &[header, facade]), "{header:?}");
            assert!(accepts(true, "/", &[header]), "{header:?}");
        }
        assert!(accepts(false, "/", &[facade, ("host", "seed.internal")]));
    }
}
