//! Joins the chunks of a body.

use std::mem::take;

use bytes::Bytes;

/// The chunks so far. Most bodies are one chunk, which is not copied. Several chunks are copied,
/// because each would keep the whole read buffer of its connection in memory.
#[derive(Default)]
pub struct Chunks {
    only: Bytes,
    joined: Vec<u8>,
}

impl Chunks {
    pub fn byte_count(&self) -> usize {
        self.only.len() + self.joined.len()
    }

    pub fn push(&mut self, chunk: Bytes) {
        if self.byte_count() == 0 {
            self.only = chunk;
        } else {
            self.joined.extend_from_slice(&take(&mut self.only));
            self.joined.extend_from_slice(&chunk);
        }
    }

    pub fn into_bytes(self) -> Bytes {
        if self.joined.is_empty() { self.only } else { self.joined.into() }
    }
}
