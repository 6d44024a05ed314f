//! Splits the bytes of a connection into frames.
//!
//! One read usually brings many frames. They are taken from its buffer without a copy, a timer or
//! a further call of the connection.

use std::io;

use bytes::{Buf, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt};

use super::BUFFER_BYTES;

/// With less space than this for further frames, the buffer is replaced.
const SPACE_BYTES_MIN: usize = 8 << 10;

/// The receiving half of a connection.
pub(super) struct FrameReader<R> {
    input: R,
    buffer: BytesMut,
    /// The bytes of a frame before its body.
    head_bytes: usize,
    body_bytes_max: usize,
}

impl<R: AsyncRead + Unpin> FrameReader<R> {
    pub(super) fn new(input: R, head_bytes: usize, body_bytes_max: usize) -> Self {
        Self { input, buffer: BytesMut::new(), head_bytes, body_bytes_max }
    }

    /// The number of the next frame and the rest of that frame, if all of it has arrived.
    pub(super) fn take(&mut self) -> io::Result<Option<(u64, BytesMut)>> {
        let bytes = self.frame_bytes()?;
        if self.buffer.len() < bytes {
            return Ok(None);
        }
        let mut frame = self.buffer.split_to(bytes);
        if bytes > BUFFER_BYTES {
            // Otherwise the connection would keep the memory of its longest frame.
            self.buffer = BytesMut::from(&self.buffer[..]);
        }
        frame.advance(size_of::<u32>());
        Ok(Some((frame.get_u64_le(), frame)))
    }

    /// Waits for more bytes, after [`take`](Self::take) has found no frame. Cancel safe.
    pub(super) async fn fill(&mut self) -> io::Result<()> {
        let bytes = self.frame_bytes()?;
        if !self.buffer.try_reclaim(bytes.max(SPACE_BYTES_MIN) - self.buffer.len()) {
            let mut next = BytesMut::with_capacity(bytes.max(BUFFER_BYTES));
            next.extend_from_slice(&self.buffer);
            self.buffer = next;
        }
        match self.input.read_buf(&mut self.buffer).await? {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            _ => Ok(()),
        }
    }

    /// Whether a part of the body of the next frame has arrived.
    pub(super) fn is_within_body(&self) -> bool {
        self.buffer.len() > self.head_bytes
    }

    /// The length of the next frame, or of its head while the length has not arrived.
    fn frame_bytes(&self) -> io::Result<usize> {
        let bytes = self.buffer.first_chunk().map_or(0, |four| u32::from_le_bytes(*four) as usize);
        if bytes > self.body_bytes_max {
            return Err(io::Error::other(format!("a frame of {bytes} bytes exceeds the limit")));
        }
        Ok(self.head_bytes + bytes)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;

    use super::{
        super::{CALL_HEAD_BYTES, head},
        *,
    };

    fn call(number: u64, body: &[u8]) -> Vec<u8> {
        [&head(number, 0, body, usize::MAX).unwrap()[..CALL_HEAD_BYTES], body].concat()
    }

    #[tokio::test]
    async fn frames_survive_any_division_into_reads() {
        let lengths = [0, 1, 40_000, 40_000, 5, 3 * BUFFER_BYTES, 7];
        let bodies: Vec<_> =
            (1u8..).zip(lengths).map(|(byte, length)| vec![byte; length]).collect();
        for read_bytes in [3, 1000, 1 << 20] {
            let (mut near, far) = tokio::io::duplex(read_bytes);
            let write = async {
                for (number, body) in (0..).zip(&bodies) {
                    near.write_all(&call(number, body)).await.unwrap();
                }
            };
            let (mut reader, mut frames) =
                (FrameReader::new(far, CALL_HEAD_BYTES, 1 << 20), vec![]);
            let read = async {
                while frames.len() < bodies.len() {
                    match reader.take().unwrap() {
                        Some(frame) => frames.push(frame),
                        None => reader.fill().await.unwrap(),
                    }
                }
            };
            tokio::join!(write, read);
            let frames = frames.into_iter().map(|(number, body)| (number, body.to_vec()));
            assert!(frames.eq((0..).zip(bodies.clone())));
        }
    }

    #[tokio::test]
    async fn memory_of_long_frame_is_not_kept() {
        let bytes = call(0, &vec![0; 3 * BUFFER_BYTES]);
        let mut reader = FrameReader::new(&bytes[..], CALL_HEAD_BYTES, 1 << 20);
        while reader.take().unwrap().is_none() {
            reader.fill().await.unwrap();
        }
        assert!(!reader.buffer.try_reclaim(BUFFER_BYTES + 1));
    }
}
