//! A string that never appears in logs or messages.

use std::fmt;

/// Minimum length of a secret. 16 random characters cannot be guessed.
pub(super) const SECRET_BYTES_MIN: usize = 16;

/// A secret whose `Debug` output hides the value.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    /// Wraps a string.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// 256 random bits from the operating system, in hexadecimal.
    pub fn random() -> Self {
        use rand::TryRng;
        let mut bytes = [0_u8; 32];
        rand::rngs::SysRng
            .try_fill_bytes(&mut bytes)
            .expect("the random generator of the operating system is initialized");
        Self(bytes.iter().map(|byte| format!("{byte:02x}")).collect())
    }

    /// The value, for comparing and sending, never for a message.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(not shown)")
    }
}
