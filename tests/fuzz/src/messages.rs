//! Messages between members, and the requests and replies that a facade sends as frames.

use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header::HeaderName};
use bytes::Bytes;
use futures_util::FutureExt;
use http_body_util::BodyExt;
use pygmy_http::frames::{decode_reply, decode_request, encode_reply, encode_request};
use pygmy_raft::{
    environment::Tokio,
    member::{ClusterId, Member, Role},
    network::{
        Refusal,
        wire::{MembershipError, PeerRequest, PeerResponse, SnapshotChunk},
    },
    proposal::{NotLeader, Proposed, Reply},
    types::alias::{LeaderId, LogId, SnapshotMeta, Vote},
};
use pygmy_storage::disk::{Level, codec};
use serde::{Serialize, de::DeserializeOwned};

use crate::{sample::Sample, split_case, with_case};

const KINDS: [fn(&[u8]) -> bool; 5] = [
    is_stable::<PeerRequest<Tokio>>,
    is_stable::<PeerResponse<Tokio>>,
    is_stable::<Refusal>,
    request,
    reply,
];

/// Each variant of the first three kinds. A line has a name, a level and hexadecimal bytes.
const GOLDEN: [&str; 3] = [
    include_str!("../../../raft/tests/golden/requests.txt"),
    include_str!("../../../raft/tests/golden/responses.txt"),
    include_str!("../../../raft/tests/golden/refusals.txt"),
];

/// The header that the facade replaces.
static REPLACED: HeaderName = HeaderName::from_static("x-replaced");
/// The most headers of a frame, and the most bytes in them.
const HEADERS_MAX: usize = 128;
const HEADER_BYTES_MAX: usize = 32 << 10;

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let Sample { entries, .. } = Sample::new();
    let vote = Vote::new(3, 1);
    let last_log_id = Some(LogId::new(LeaderId { term: 3, node_id: 1 }, 7));
    let member = Member {
        name: "node1".to_owned(),
        api: "127.0.0.1:8101".to_owned(),
        peer: "127.0.0.1:9101".to_owned(),
        roles: [Role::Catalog, Role::Order].into(),
    };
    let chunk = SnapshotChunk {
        vote,
        meta: SnapshotMeta { last_log_id, ..SnapshotMeta::default() },
        transfer: 5,
        offset: 0,
        data: Bytes::from_static(b"PYGMYSN1"),
        last: true,
    };
    let proposed = entries.iter().map(|(proposal, _)| Proposed {
        key: proposal.key,
        command: proposal.command.clone(),
        author: Default::default(),
    });
    let replies = entries.iter().map(|(_, applied)| Ok(Reply::from(applied.clone())));
    let not_leader = NotLeader { leader: Some((1, member.clone())) };
    let requests = [
        PeerRequest::<Tokio>::Propose(proposed.collect()),
        PeerRequest::Snapshot(chunk),
        PeerRequest::ReadIndex(vote),
        PeerRequest::Hello,
        PeerRequest::Join(member),
    ];
    let responses = [
        PeerResponse::<Tokio>::Propose(replies.collect()),
        PeerResponse::ReadIndex(Err(not_leader.clone())),
        PeerResponse::Join(Err(MembershipError::NotLeader(not_leader))),
        PeerResponse::Adopt(ClusterId([7; 16])),
    ];
    let mut headers = HeaderMap::new();
    headers.append("idempotency-key", HeaderValue::from_static("key"));
    headers.append("x-many", HeaderValue::from_static("one"));
    headers.append("x-many", HeaderValue::from_static("two"));
    let replaced = HeaderValue::from_static("new");
    let request =
        encode_request(&Method::POST, "/v1/orders?pretty", &headers, (&REPLACED, &replaced), b"{}");
    let mut seeds: Vec<_> = requests.iter().map(|request| seed(0, request)).collect();
    seeds.extend(responses.iter().map(|response| seed(1, response)));
    seeds.push(seed(2, &Refusal::NoCluster));
    seeds.push(with_case(3, request));
    seeds.push(with_case(4, encode_reply(StatusCode::CREATED, &headers, b"{}")));
    for (kind, file) in (0..).zip(GOLDEN) {
        seeds.extend(file.lines().map(|line| golden_seed(kind, line).expect("a golden line")));
    }
    seeds
}

fn golden_seed(kind: u8, line: &str) -> Option<Vec<u8>> {
    let (level, hex) = line.split_once(' ')?.1.split_once(' ')?;
    let byte = |at| u8::from_str_radix(hex.get(at..at + 2)?, 16).ok();
    let body: Vec<u8> = (0..hex.len()).step_by(2).map(byte).collect::<Option<_>>()?;
    Some(with_case(kind, with_case(level.parse().ok()?, body)))
}

/// The level and the body of a sealed message. [`is_stable`] adds the checksum again.
fn seed<T: Serialize>(kind: u8, message: &T) -> Vec<u8> {
    let sealed = codec::seal(message);
    with_case(kind, with_case(sealed[0], &sealed[codec::HEADER_BYTES..]))
}

pub(crate) fn run(input: &[u8]) -> bool {
    let Some((kind, rest)) = split_case(input, KINDS.len()) else { return false };
    KINDS[kind](rest)
}

/// Whether a message can be decoded. Then its encoding must be the same after another round trip.
fn is_stable<T: Serialize + DeserializeOwned>(rest: &[u8]) -> bool {
    let Some((&level, body)) = rest.split_first() else { return false };
    let decode = |sealed: &[u8]| codec::unseal::<T>(sealed, "a message");
    let Ok(message) = decode(&codec::seal_body(Level::new(level), body)) else { return false };
    let encoded = codec::seal(&message);
    // A message that names a feature level unknown to this build is refused.
    if let Ok(again) = decode(&encoded) {
        assert_eq!(codec::seal(&again), encoded);
    }
    true
}

fn request(frame: &[u8]) -> bool {
    let Some(request) = decode_request(&Bytes::copy_from_slice(frame)) else { return false };
    let (head, body) = request.into_parts();
    let body = body.collect().now_or_never().expect("the body is complete");
    let body = body.expect("the body is in memory").to_bytes();
    let replaced = HeaderValue::from_static("new");
    let mut headers = head.headers.clone();
    headers.insert(&REPLACED, replaced.clone());
    let header_bytes: usize =
        headers.iter().map(|(name, value)| name.as_str().len() + value.len()).sum();
    if headers.len() > HEADERS_MAX || header_bytes > HEADER_BYTES_MAX {
        return true;
    }
    let target = head.uri.to_string();
    let frame = encode_request(&head.method, &target, &head.headers, (&REPLACED, &replaced), &body);
    let again = decode_request(&frame.into()).expect("the frame is a request");
    let (again, again_body) = again.into_parts();
    assert_eq!((again.method, again.uri), (head.method, head.uri));
    assert_eq!(again.headers, headers);
    let again_body = again_body.collect().now_or_never().expect("the body is complete");
    assert_eq!(again_body.expect("the body is in memory").to_bytes(), body);
    true
}

fn reply(frame: &[u8]) -> bool {
    let Some(reply) = decode_reply(&Bytes::copy_from_slice(frame)) else { return false };
    let (status, headers, body) = &reply;
    let again = decode_reply(&encode_reply(*status, headers, body).into());
    assert_eq!(again.expect("the frame is a reply"), reply);
    true
}
