//! The log entry around a command, and its bytes.

use serde::{Deserialize, Serialize};

use super::{Command, KeyClaim, PastOrder};
use crate::{
    Result,
    disk::{Level, Since, codec, draft},
    model::{Author, LogTimeMs},
};

/// A command as a log entry stores it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proposal {
    /// The proposing leader's clock. The state machine uses the greater of this and its log time,
    /// so a clock that jumps back has no effect.
    pub stamp_ms: LogTimeMs,
    /// The idempotency key, if the client or the facade sent one.
    pub key: Option<KeyClaim>,
    /// The command.
    pub command: Command,
    /// The token that has sent it.
    #[serde(with = "Since::<15>")]
    pub author: Author,
}

impl Proposal {
    /// The bytes of a log entry.
    pub fn encode(&self) -> Vec<u8> {
        Self::encode_with(self.stamp_ms, self.key.as_ref(), &self.command, &self.author)
    }

    /// The least log time after its entry. Internal.
    pub fn end_ms(&self) -> LogTimeMs {
        match self.command {
            Command::SkipTime(to_ms) | Command::SkipDowntime(to_ms) => to_ms.max(self.stamp_ms),
            _ => self.stamp_ms,
        }
    }

    /// The bytes of a proposal with these fields.
    pub fn encode_parts(stamp_ms: LogTimeMs, key: Option<&KeyClaim>, command: &Command) -> Vec<u8> {
        Self::encode_with(stamp_ms, key, command, &Author::default())
    }

    /// Like [`encode_parts`](Self::encode_parts), with an author.
    pub fn encode_with(
        stamp_ms: LogTimeMs,
        key: Option<&KeyClaim>,
        command: &Command,
        author: &Author,
    ) -> Vec<u8> {
        struct Late<'a>(&'a Author);
        impl Serialize for Late<'_> {
            fn serialize<S: serde::Serializer>(
                &self,
                to: S,
            ) -> std::result::Result<S::Ok, S::Error> {
                Since::<15>::serialize(self.0, to)
            }
        }
        let mut bytes = Vec::new();
        // The fields in their order.
        let level = codec::encode_after(1, &(stamp_ms, key, command, Late(author)), &mut bytes);
        bytes[0] = level.number();
        bytes
    }

    /// Decodes the bytes of a log entry. They have no checksum: the log's records have one.
    pub fn decode(bytes: &[u8]) -> Result<Self> {
        let what = "a log entry";
        let Some((&version, body)) = bytes.split_first() else {
            return Err(crate::Error::corrupt(what, "it is empty"));
        };
        let level = Level::LATEST.allow(version, what)?;
        if version != 9 {
            return codec::decode_form(level, body, what);
        }
        let decoded: Result<Self> = codec::decode_form(level, body, what);
        if let Ok(Self { command: Command::ImportOrders(orders), .. }) = &decoded
            && orders.first().is_some_and(PastOrder::may_be_draft)
        {
            return draft::with(9, || codec::decode_form(level, body, what)).or(decoded);
        }
        decoded
    }
}
