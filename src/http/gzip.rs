//! gzip (RFC 9110, section 8.4.1.3): compressed replies and compressed request bodies.
//!
//! Only long JSON replies are compressed. Short ones, which are nearly all, would gain less than a
//! network packet and cost CPU time. Replies of the legacy API do not change.
//!
//! The `ETag` of a compressed reply is weak, because its bytes are not those of the plain one. It
//! still names the version, and conditional requests accept it.

use std::io::{self, Write};

use axum::{
    BoxError,
    body::{Body, BodyDataStream, Bytes, HttpBody},
    response::{IntoResponse, Response},
};
use flate2::{
    Compression,
    write::{GzEncoder, MultiGzDecoder},
};
use futures_util::{StreamExt, stream};
use http::{
    HeaderMap, HeaderValue,
    header::{CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, ETAG, VARY},
};

use crate::{
    endpoints::paths,
    offload,
    problem::{ApiError, Code},
};

/// The shortest and the longest reply that is compressed, in bytes. A facade streams longer ones.
const BYTES_MIN: u64 = 4 << 10;
const BYTES_MAX: u64 = 1 << 20;

/// Longer replies are compressed on a blocking thread: the others on this thread would wait for
/// some milliseconds.
const INLINE_BYTES_MAX: usize = 32 << 10;

/// The part of a request body that is unpacked in one step. It can grow a thousandfold.
const STEP_BYTES: usize = 1 << 10;

/// Whether a path has compressed replies.
pub fn is_offered(path: &str) -> bool {
    path.starts_with("/v1/") || path == paths::OPENAPI
}

/// Whether a reply is compressed for clients that accept it.
pub fn is_compressible(response: &Response) -> bool {
    is_long(response.body()) && is_plain_json(response.headers())
}

/// Compresses such a reply, or tells caches that other clients may get it compressed.
pub async fn compress(response: Response, is_accepted: bool) -> Response {
    let (mut head, body) = response.into_parts();
    if !is_accepted {
        add_vary(&mut head.headers);
        return Response::from_parts(head, body);
    }
    // The body is in memory, so reading it neither waits nor fails.
    let Ok(bytes) = axum::body::to_bytes(body, usize::MAX).await else {
        return ApiError::new(Code::Internal, "The reply could not be encoded.").into_response();
    };
    let packed = match bytes.len() > INLINE_BYTES_MAX {
        false => Ok(pack(&bytes)),
        true => {
            let bytes = bytes.clone();
            offload::CPU.run(move || Bytes::from_owner(Packed::new(bytes))).await
        }
    };
    // If the compression has failed, the plain reply is still valid.
    let Ok(packed) = packed else { return Response::from_parts(head, bytes.into()) };
    mark_packed(&mut head.headers);
    Response::from_parts(head, packed.into())
}

/// A compressed reply. It keeps the plain one, which a node counts until it is dropped.
struct Packed {
    bytes: Bytes,
    _plain: Bytes,
}

impl Packed {
    fn new(plain: Bytes) -> Self {
        Self { bytes: pack(&plain), _plain: plain }
    }
}

impl AsRef<[u8]> for Packed {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// Whether a body has a length for which compression is useful.
fn is_long(body: &impl HttpBody) -> bool {
    body.size_hint().exact().is_some_and(|bytes| (BYTES_MIN..=BYTES_MAX).contains(&bytes))
}

fn is_plain_json(headers: &HeaderMap) -> bool {
    let kind = headers.get(CONTENT_TYPE).map_or(&b""[..], HeaderValue::as_bytes);
    let is_json = [&b"application/json"[..], b"application/problem+json"]
        .iter()
        .any(|json| kind.starts_with(json));
    is_json && !headers.contains_key(CONTENT_ENCODING)
}

/// The compressed bytes.
pub fn pack(bytes: &[u8]) -> Bytes {
    let mut encoder = GzEncoder::new(Vec::with_capacity(bytes.len() / 4), Compression::fast());
    let packed = encoder.write_all(bytes).and_then(|()| encoder.finish());
    packed.expect("a Vec accepts every write").into()
}

/// Changes the headers of a reply to those of its compressed form.
pub fn mark_packed(headers: &mut HeaderMap) {
    headers.remove(CONTENT_LENGTH);
    headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    add_vary(headers);
    let tag = headers.get(ETAG).filter(|tag| tag.as_bytes().starts_with(b"\""));
    let weak = tag.map(|tag| HeaderValue::from_bytes(&[&b"W/"[..], tag.as_bytes()].concat()));
    if let Some(Ok(weak)) = weak {
        headers.insert(ETAG, weak);
    }
}

/// Tells caches that the reply depends on `Accept-Encoding`. A facade gets replies that say so
/// already.
fn add_vary(headers: &mut HeaderMap) {
    let name = "accept-encoding";
    if !headers.get_all(VARY).iter().any(|value| value == name) {
        headers.append(VARY, HeaderValue::from_static(name));
    }
}

/// Whether the body of a request is compressed.
///
/// Errors: another encoding than gzip.
pub fn is_packed(headers: &HeaderMap) -> Result<bool, ApiError> {
    let Some(encoding) = headers.get(CONTENT_ENCODING) else { return Ok(false) };
    let encoding = encoding.to_str().unwrap_or_default().trim();
    if encoding.is_empty() || encoding.eq_ignore_ascii_case("identity") {
        return Ok(false);
    }
    if ["gzip", "x-gzip"].iter().any(|gzip| encoding.eq_ignore_ascii_case(gzip)) {
        return Ok(true);
    }
    let detail = format!(
        "The Content-Encoding is {encoding:?}. Send the body without compression, or compressed \
         with gzip."
    );
    Err(ApiError::new(Code::UnsupportedMediaType, detail))
}

/// The body of a request without its compression. Limits apply to the unpacked bytes. Not for
/// imports: `pygmy-table` unpacks files itself, also those without a `Content-Encoding`.
///
/// Errors: another encoding than gzip.
pub fn unpack(headers: &HeaderMap, body: Body) -> Result<Body, ApiError> {
    if body.is_end_stream() || !is_packed(headers)? {
        return Ok(body);
    }
    let unpacker = Unpacker {
        chunks: body.into_data_stream(),
        packed: Bytes::new(),
        decoder: MultiGzDecoder::new(Vec::new()),
        is_ended: false,
    };
    Ok(Body::from_stream(stream::try_unfold(unpacker, Unpacker::next)))
}

/// Unpacks a body step by step, in bounded memory.
struct Unpacker {
    chunks: BodyDataStream,
    /// The rest of the current chunk.
    packed: Bytes,
    decoder: MultiGzDecoder<Vec<u8>>,
    is_ended: bool,
}

impl Unpacker {
    async fn next(mut self) -> Result<Option<(Bytes, Self)>, BoxError> {
        while !self.is_ended {
            let step = self.packed.split_to(self.packed.len().min(STEP_BYTES));
            if !step.is_empty() {
                self.decoder.write_all(&step).map_err(|_| invalid())?;
            } else if let Some(chunk) = self.chunks.next().await {
                self.packed = chunk?;
                continue;
            } else {
                self.decoder.try_finish().map_err(|_| invalid())?;
                self.is_ended = true;
            }
            let unpacked = std::mem::take(self.decoder.get_mut());
            if !unpacked.is_empty() {
                return Ok(Some((unpacked.into(), self)));
            }
        }
        Ok(None)
    }
}

fn invalid() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "it is not valid gzip, or incomplete")
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use axum::body::to_bytes;
    use flate2::read::GzDecoder;
    use http::header::ACCEPT_ENCODING;

    use super::*;

    fn reply(kind: &'static str, bytes: usize) -> Response {
        let mut response = Response::new(Body::from("a".repeat(bytes)));
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(kind));
        headers.insert(ETAG, HeaderValue::from_static("\"7\""));
        headers.insert(VARY, HeaderValue::from_static("origin"));
        response
    }

    #[tokio::test]
    async fn long_json_is_compressed_if_accepted() {
        for bytes in [4096, 100_000, 1 << 20] {
            let (head, body) = compress(reply("application/json", bytes), true).await.into_parts();
            assert_eq!(head.headers[CONTENT_ENCODING], "gzip");
            assert_eq!(head.headers[ETAG], "W/\"7\"");
            let vary: Vec<_> = head.headers.get_all(VARY).iter().collect();
            assert_eq!(vary, ["origin", "accept-encoding"]);
            let (packed, mut text) = (to_bytes(body, usize::MAX).await.unwrap(), String::new());
            GzDecoder::new(&packed[..]).read_to_string(&mut text).unwrap();
            assert_eq!(text, "a".repeat(bytes));
            assert!(packed.len() < bytes / 10, "{} of {bytes}", packed.len());
        }
    }

    #[tokio::test]
    async fn other_replies_stay_plain() {
        for (kind, bytes, is_accepted, has_vary) in [
            ("application/json", 4095, true, false),
            ("application/json", (1 << 20) + 1, true, false),
            ("text/csv", 10_000, true, false),
            ("application/json", 10_000, false, true),
        ] {
            let mut response = reply(kind, bytes);
            assert_eq!(is_compressible(&response), has_vary);
            if has_vary {
                response = compress(response, is_accepted).await;
            }
            let headers = response.headers();
            assert!(!headers.contains_key(CONTENT_ENCODING), "{kind} {bytes}");
            assert_eq!(headers[ETAG], "\"7\"");
            assert_eq!(headers.get_all(VARY).iter().count(), 1 + usize::from(has_vary));
            assert_eq!(response.body().size_hint().exact(), Some(bytes as u64));
        }
    }

    #[test]
    fn legacy_replies_are_not_compressed() {
        let accepted = |path, encodings| {
            let encodings = HeaderValue::from_static(encodings);
            let headers = HeaderMap::from_iter([(ACCEPT_ENCODING, encodings)]);
            is_offered(path).then(|| crate::event_stream::takes_gzip(&headers))
        };
        assert_eq!(accepted("/v1/items", "gzip, deflate"), Some(true));
        assert_eq!(accepted("/openapi.json", "gzip"), Some(true));
        assert_eq!(accepted("/v1/items", "br"), Some(false));
        assert_eq!(accepted("/search/Misc/", "gzip"), None);
    }

    async fn unpacked(encoding: &'static str, body: Vec<u8>) -> Result<Bytes, String> {
        let encoding = (CONTENT_ENCODING, HeaderValue::from_static(encoding));
        let body = unpack(&HeaderMap::from_iter([encoding]), body.into());
        let body = body.map_err(|error| error.to_string())?;
        to_bytes(body, 10_000_000).await.map_err(|error| error.to_string())
    }

    #[tokio::test]
    async fn request_body_is_unpacked() {
        let text: Vec<u8> = (0..1_000_000_u32).flat_map(u32::to_le_bytes).collect();
        let packed = pack(&text).to_vec();
        for encoding in ["gzip", "GZIP", "x-gzip"] {
            assert_eq!(unpacked(encoding, packed.clone()).await.unwrap(), text);
        }
        // Several members are one text, as for `gunzip`.
        let twice = [&pack(b"one ")[..], &pack(b"two")].concat();
        assert_eq!(unpacked("gzip", twice).await.unwrap(), "one two");
        assert_eq!(unpacked("identity", b"{}".to_vec()).await.unwrap(), "{}");
        assert_eq!(unpacked("gzip", Vec::new()).await.unwrap(), "");
        for damaged in [packed[..packed.len() - 9].to_vec(), b"{\"lines\": []}".to_vec()] {
            let error = unpacked("gzip", damaged).await.unwrap_err();
            assert!(error.contains("not valid gzip"), "{error}");
        }
        assert!(unpacked("br", packed).await.unwrap_err().contains("\"br\""));
    }
}
