//! Connections that carry calls as frames: the server and the client.

use std::{
    future::{pending, ready},
    io::Cursor,
    sync::{Arc, Mutex, PoisonError},
};

use bytes::Bytes;
use futures_util::FutureExt;
use pygmy_raft::network::link::{Answer, Limits, Link, Writes, serve};
use tokio::io::{join, sink};

use crate::{block_on, split_case, with_case};

/// Small, so that the fuzzer finds frames over the limit.
const BODY_BYTES_MAX: usize = 1 << 10;
const LIMITS: Limits = Limits {
    calls_max: 4,
    call_bytes_max: BODY_BYTES_MAX,
    answer_bytes_max: BODY_BYTES_MAX,
    writes: Writes::Coalesced,
};
/// The bytes before the body of a call: the length of the body, and the number of the call.
const CALL_HEADER: usize = 12;
/// The same for an answer, which also has a kind.
const ANSWER_HEADER: usize = 13;
/// Calls of the client that wait for answers.
const CALLS: u64 = 4;
/// Kinds of answers.
const REPLY: u8 = 0;
const REFUSAL: u8 = 1;
const GOAWAY: u8 = 2;

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    vec![
        with_case(0, [call(0, b"one"), call(1, b""), call(2, &[7; 100])].concat()),
        with_case(
            1,
            [answer(1, REPLY, b"one"), answer(0, REFUSAL, b"no"), answer(9, REPLY, b"")].concat(),
        ),
        with_case(1, [answer(u64::MAX, GOAWAY, b""), answer(3, REPLY, b"last")].concat()),
    ]
}

fn call(number: u64, body: &[u8]) -> Vec<u8> {
    [&length(body)[..], &number.to_le_bytes(), body].concat()
}

fn answer(number: u64, kind: u8, body: &[u8]) -> Vec<u8> {
    [&length(body)[..], &number.to_le_bytes(), &[kind], body].concat()
}

fn length(body: &[u8]) -> [u8; 4] {
    u32::try_from(body.len()).expect("a short body").to_le_bytes()
}

pub(crate) fn run(input: &[u8]) -> bool {
    let Some((side, stream)) = split_case(input, 2) else { return false };
    match side {
        0 => block_on(serves_calls(stream)),
        _ => block_on(receives_answers(stream)),
    }
}

/// The server handles each complete frame as a call, in order, up to the first one over the limit.
async fn serves_calls(stream: &[u8]) -> bool {
    let handled = Arc::new(Mutex::new(Vec::new()));
    let record = Arc::clone(&handled);
    let echo = move |call: Bytes| {
        record.lock().unwrap_or_else(PoisonError::into_inner).push(call.to_vec());
        Some(ready(Ok(call.to_vec())).boxed())
    };
    serve(join(Cursor::new(stream.to_vec()), sink()), LIMITS, pending(), echo).await;
    let handled = handled.lock().unwrap_or_else(PoisonError::into_inner);
    let frames = frames::<CALL_HEADER>(stream);
    assert!(handled.iter().eq(frames.iter().map(|(_, body)| body)), "{handled:?} of {frames:?}");
    !handled.is_empty()
}

/// Each call gets the first answer with its number, or none if the connection closes before.
async fn receives_answers(stream: &[u8]) -> bool {
    let connection = join(Cursor::new(stream.to_vec()), sink());
    let link = Link::new(connection, BODY_BYTES_MAX, Writes::Immediate);
    let calls: Vec<_> = (0..CALLS)
        .map(|_| link.send(b"call".to_vec()).expect("the client has read nothing yet"))
        .collect();
    let mut answers = Vec::new();
    for call in calls {
        answers.push(match call.await {
            Some(Answer::Reply(body)) => Some((true, body)),
            Some(Answer::Refusal(body)) => Some((false, body)),
            None => None,
        });
    }
    let expected = expected_answers(stream);
    assert_eq!(answers, expected);
    answers.iter().any(Option::is_some)
}

/// For each call, whether the answer is a reply, and its body.
fn expected_answers(stream: &[u8]) -> Vec<Option<(bool, Vec<u8>)>> {
    let mut expected = vec![None; usize::try_from(CALLS).expect("a small number")];
    let mut has_goaway = false;
    for (header, body) in frames::<ANSWER_HEADER>(stream) {
        let number = u64::from_le_bytes(header[4..12].try_into().expect("eight bytes"));
        let kind = header[12];
        has_goaway |= kind == GOAWAY;
        let call = usize::try_from(number).ok().and_then(|number| expected.get_mut(number));
        if let Some(call) = call
            && call.is_none()
        {
            *call = Some((kind == REPLY, body));
        }
        // After GOAWAY, the client closes the connection when no call is pending.
        if has_goaway && expected.iter().all(Option::is_some) {
            break;
        }
    }
    expected
}

/// The headers and bodies of the complete frames, up to the first one over the limit.
fn frames<const HEADER: usize>(mut stream: &[u8]) -> Vec<([u8; HEADER], Vec<u8>)> {
    let mut frames = Vec::new();
    while let Some((header, rest)) = stream.split_first_chunk::<HEADER>() {
        let length = u32::from_le_bytes(header[..4].try_into().expect("four bytes"));
        let length = usize::try_from(length).expect("a pointer has at least 32 bits");
        if length > BODY_BYTES_MAX || rest.len() < length {
            break;
        }
        let (body, rest) = rest.split_at(length);
        frames.push((*header, body.to_vec()));
        stream = rest;
    }
    frames
}
