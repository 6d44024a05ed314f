//! The bytes of requests and replies in frames.
//!
//! A request is `method | target | headers | body`, and a reply is `status | headers | body`. The
//! headers are their count, and then the name and the value of each. Texts and bodies begin with
//! their length. This is what bincode writes for such tuples, but serde takes three times the
//! instructions for it.

use axum::{body::Body, extract::Request};
use bytes::{Buf, BufMut, Bytes};
use http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, Uri};

/// The most headers of a request or reply, and the most bytes in them. A listener accepts fewer,
/// and a facade adds some.
pub(super) const HEADERS_MAX: usize = 128;
pub(super) const HEADER_BYTES_MAX: usize = 32 << 10;
/// Enough for the target and the headers of most frames.
const USUAL_HEAD_BYTES: usize = 384;
/// Room for the headers that the receiver adds.
const ADDED_HEADERS: usize = 2;

/// A number below these marks is one byte. A larger one follows its mark, little-endian.
const U16: u8 = 251;
const U32: u8 = 252;
const U64: u8 = 253;

/// Encodes a request as a frame. The header `last` replaces all others of its name.
pub fn encode_request(
    method: &Method,
    target: &str,
    headers: &HeaderMap,
    last: (&HeaderName, &HeaderValue),
    body: &[u8],
) -> Vec<u8> {
    let mut frame = Writer::for_body(body);
    frame.bytes(method.as_str().as_bytes());
    frame.bytes(target.as_bytes());
    frame.number(headers.len() - headers.get_all(last.0).iter().count() + 1);
    headers.iter().filter(|(name, _)| *name != last.0).for_each(|header| frame.header(header));
    frame.header(last);
    frame.bytes(body);
    frame.0
}

/// Decodes a request; `None` if the frame is invalid. Public for the fuzzer only.
pub fn decode_request(frame: &Bytes) -> Option<Request> {
    let mut reader = Reader { frame, rest: frame };
    let mut request = Request::new(Body::empty());
    *request.method_mut() = Method::from_bytes(reader.bytes()?).ok()?;
    let target = reader.shared().filter(|target| str::from_utf8(target).is_ok())?;
    *request.uri_mut() = Uri::from_maybe_shared(target).ok()?;
    *request.headers_mut() = reader.headers()?;
    let body = reader.body()?;
    if !body.is_empty() {
        *request.body_mut() = body.into();
    }
    Some(request)
}

/// Encodes a reply as a frame. Public for the fuzzer only.
pub fn encode_reply(status: StatusCode, headers: &HeaderMap, body: &[u8]) -> Vec<u8> {
    let mut frame = Writer::for_body(body);
    frame.number(status.as_u16().into());
    frame.number(headers.len());
    headers.iter().for_each(|header| frame.header(header));
    frame.bytes(body);
    frame.0
}

/// Decodes a reply; `None` if the frame is invalid.
pub fn decode_reply(frame: &Bytes) -> Option<(StatusCode, HeaderMap, Bytes)> {
    let mut reader = Reader { frame, rest: frame };
    let status = StatusCode::from_u16(reader.number()?.try_into().ok()?).ok()?;
    Some((status, reader.headers()?, reader.body()?))
}

struct Writer(Vec<u8>);

impl Writer {
    fn for_body(body: &[u8]) -> Self {
        Self(Vec::with_capacity(USUAL_HEAD_BYTES + body.len()))
    }

    #[inline]
    fn number(&mut self, number: usize) {
        let bytes = (number as u64).to_le_bytes();
        let (mark, length) = match number {
            0..251 => return self.0.push(bytes[0]),
            251..=0xffff => (U16, 2),
            0x1_0000..=0xffff_ffff => (U32, 4),
            _ => (U64, 8),
        };
        self.0.push(mark);
        self.0.put_slice(&bytes[..length]);
    }

    fn bytes(&mut self, bytes: &[u8]) {
        self.number(bytes.len());
        self.0.put_slice(bytes);
    }

    fn header(&mut self, (name, value): (&HeaderName, &HeaderValue)) {
        self.bytes(name.as_ref());
        self.bytes(value.as_bytes());
    }
}

struct Reader<'a> {
    frame: &'a Bytes,
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    #[inline]
    fn number(&mut self) -> Option<usize> {
        let length = match *self.rest.split_off_first()? {
            number @ 0..U16 => return Some(number.into()),
            U16 => 2,
            U32 => 4,
            U64 => 8,
            _ => return None,
        };
        self.rest.try_get_uint_le(length).ok()?.try_into().ok()
    }

    fn bytes(&mut self) -> Option<&'a [u8]> {
        let length = self.number()?;
        self.rest.split_off(..length)
    }

    /// Bytes that share the memory of the frame.
    fn shared(&mut self) -> Option<Bytes> {
        Some(self.frame.slice_ref(self.bytes()?))
    }

    fn headers(&mut self) -> Option<HeaderMap> {
        let count = self.number().filter(|count| *count <= HEADERS_MAX)?;
        let mut headers = HeaderMap::with_capacity(count + ADDED_HEADERS);
        let mut bytes_left = HEADER_BYTES_MAX;
        for _ in 0..count {
            let (name, value) = (self.bytes()?, self.shared()?);
            bytes_left = bytes_left.checked_sub(name.len() + value.len())?;
            headers.append(header_name(name)?, HeaderValue::from_maybe_shared(value).ok()?);
        }
        Some(headers)
    }

    /// The last field of the frame.
    fn body(mut self) -> Option<Bytes> {
        self.shared().filter(|_| self.rest.is_empty())
    }
}

/// The names that most frames have are neither checked nor copied.
fn header_name(name: &[u8]) -> Option<HeaderName> {
    macro_rules! common {
        ($($text:literal)*) => {$(
            if name == $text.as_bytes() {
                return Some(const { HeaderName::from_static($text) });
            }
        )*};
    }
    common!("authorization" "cache-control" "content-type" "etag" "idempotency-key" "location");
    common!("pygmy-cluster-id" "pygmy-index" "pygmy-key-made" "pygmy-node" "pygmy-since");
    common!("pygmy-items" "pygmy-since-cluster" "pygmy-timeout-ms" "via" "x-request-id");
    HeaderName::from_bytes(name).ok()
}

#[cfg(test)]
mod tests {
    use http::header::{ACCEPT, ETAG, VIA};
    use pygmy_storage::disk::codec::encode;

    use super::*;

    /// Earlier versions read and write frames with bincode.
    #[test]
    fn frames_have_the_bytes_of_bincode() {
        let lines = [("via", "a"), ("via", "b"), ("x-other", ""), ("etag", "\"1\"")];
        let header =
            |(name, value)| (HeaderName::from_static(name), HeaderValue::from_static(value));
        let headers = HeaderMap::from_iter(lines.map(header));
        for (status, length) in [(200_u16, 0), (250, 250), (251, 251), (409, 65_535), (999, 65_536)]
        {
            let (code, body) = (StatusCode::from_u16(status).unwrap(), vec![7_u8; length]);
            let reply = encode(&(status, &lines[..], &body));
            assert!(encode_reply(code, &headers, &body) == reply, "{length}");
            assert!(
                decode_reply(&reply.into()) == Some((code, headers.clone(), body.clone().into()))
            );

            let request = encode(&("PUT", "/a?b", &[lines[2], lines[3], ("via", "c")][..], &body));
            let last = (&VIA, &HeaderValue::from_static("c"));
            assert!(encode_request(&Method::PUT, "/a?b", &headers, last, &body) == request);
            assert_eq!(decode_request(&request.into()).unwrap().headers()[ETAG], "\"1\"");
        }
    }

    #[test]
    fn truncated_or_extended_frame_is_refused() {
        let last = (&ACCEPT, &HeaderValue::from_static("*/*"));
        let mut frame = encode_request(&Method::POST, "/", &HeaderMap::new(), last, &[1; 300]);
        let whole = frame.len();
        frame.push(0);
        let frame = Bytes::from(frame);
        for length in 0..=frame.len() {
            assert_eq!(decode_request(&frame.slice(..length)).is_some(), length == whole);
        }
    }
}
