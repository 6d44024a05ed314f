//! Validation of the `Host` header (RFC 9112, section 3.2), which hyper leaves to its user.

use http::{HeaderValue, Version, header::HOST, uri::Authority};
use pygmy_client::api::WriteOutcome;

use crate::{
    is_write,
    problem::{ApiError, Code},
};

/// Refuses a request whose `Host` header is missing, repeated or invalid.
pub fn check<B>(request: &http::Request<B>) -> Result<(), ApiError> {
    let mut hosts = request.headers().get_all(HOST).iter();
    let wrong = match (hosts.next(), hosts.next()) {
        (_, Some(_)) => "is repeated",
        (Some(host), None) if !is_host(host) => "is not a host and port",
        (None, None) if request.version() == Version::HTTP_11 => "is missing",
        (Some(_) | None, None) => return Ok(()),
    };
    let error = ApiError::new(Code::Malformed, format!("The Host header {wrong}."));
    let error = error.error("Host", wrong);
    Err(match is_write(request.method(), request.uri().path()) {
        true => error.outcome(WriteOutcome::NotApplied),
        false => error,
    })
}

/// It may be empty if the target of the request has no host.
fn is_host(host: &HeaderValue) -> bool {
    let bytes = host.as_bytes();
    bytes.is_empty() || (!bytes.contains(&b'@') && Authority::try_from(bytes).is_ok())
}

#[cfg(test)]
mod tests {
    use axum::extract::Request;

    use super::*;

    #[test]
    fn exactly_one_host_is_accepted() {
        let refused = |version: Version, hosts: &[&str]| {
            let request = Request::builder().version(version).uri("/v1/items");
            let request = hosts.iter().fold(request, |request, host| request.header(HOST, *host));
            check(&request.body(axum::body::Body::empty()).unwrap()).is_err()
        };
        let good = ["x", "127.0.0.1:8080", "[::1]:8080", "my_service:80", ""];
        let bad = ["a b", "a/b", "user@host", "[::1"];
        for version in [Version::HTTP_10, Version::HTTP_11] {
            assert!(good.iter().all(|host| !refused(version, &[host])), "{version:?}");
            assert!(bad.iter().all(|host| refused(version, &[host])), "{version:?}");
            assert!(refused(version, &["x", "x"]), "{version:?}");
        }
        assert!(refused(Version::HTTP_11, &[]));
        assert!(!refused(Version::HTTP_10, &[]) && !refused(Version::HTTP_2, &[]));
    }
}
