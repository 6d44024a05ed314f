//! The end of a token's life.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use pygmy_storage::model::Token;

/// The end of its present secret, which may be that of a link.
pub(crate) fn end_ms(token: &Token) -> Option<u64> {
    token.expires_ms.into_iter().chain(token.link_until_ms).min()
}

pub(crate) fn has_expired(token: &Token) -> bool {
    end_ms(token).is_some_and(|ms| SystemTime::now() >= UNIX_EPOCH + Duration::from_millis(ms))
}

/// Whether the expiry of a token needs a warning. One that lives for less than 14 days is meant to
/// expire.
pub(crate) fn is_long_lived(token: &Token) -> bool {
    const LIFE_MIN_MS: u64 = 14 * 86_400_000;
    token.expires_ms.is_some_and(|end_ms| end_ms.saturating_sub(token.created_ms) >= LIFE_MIN_MS)
}
