//! The encryption of backups and segments with age, and the decoding of age and gzip.

use std::{
    io::{self, BufRead, BufReader, Read, Write},
    path::PathBuf,
};

use age::{DecryptError, Decryptor, Encryptor, IdentityFile};
use anyhow::{Context, anyhow};
use flate2::bufread::MultiGzDecoder;
use pygmy_rest::cluster_settings::Recipient;

use super::names::ENCRYPTED;

const AGE_MAGIC: &[u8] = b"age-encryption.org/";
const GZIP_MAGIC: &[u8] = &[0x1f, 0x8b];
const BUFFER_BYTES: usize = 64 << 10;

/// The public keys that files are encrypted to. Without any, files are written as they are.
#[derive(Clone, Default)]
pub(crate) struct Recipients(Vec<Recipient>);

impl Recipients {
    pub(crate) fn parse(keys: &[String]) -> anyhow::Result<Self> {
        let parse = |key: &String| {
            Recipient::parse(key).ok_or_else(|| anyhow!("{key} is no age recipient"))
        };
        keys.iter().map(parse).collect::<Result<_, _>>().map(Self)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The end of the names of their files.
    pub(crate) fn suffix(&self) -> &'static str {
        if self.0.is_empty() { "" } else { ENCRYPTED }
    }

    /// Encrypts all that `write` writes.
    pub(crate) fn encrypt(
        &self,
        out: &mut dyn Write,
        write: impl FnOnce(&mut dyn Write) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        if self.0.is_empty() {
            return write(out);
        }
        let keys = self.0.iter().map(|one| &*one.key as &dyn age::Recipient);
        let mut encrypted = Encryptor::with_recipients(keys)?.wrap_output(out)?;
        write(&mut encrypted)?;
        encrypted.finish()?;
        Ok(())
    }
}

/// The remedy for a lost key.
pub(crate) const KEY_LOST: &str = "If the key is lost, the earlier backups are unreadable, so give \
    a running store a new key at once: `age-keygen -o new.txt` (from the package age), and `pygmy \
    cluster settings --set encrypt_to=$(age-keygen -y new.txt)`";

/// No given key decrypts a file.
#[derive(Debug, thiserror::Error)]
pub(crate) enum KeyError {
    #[error("it is encrypted; pass the file of its private key with --identity. {KEY_LOST}")]
    Missing,
    #[error(
        "it is encrypted to other keys; pass the matching private key with --identity. {KEY_LOST}"
    )]
    Wrong,
}

/// The private keys that files are decrypted with.
#[derive(Default)]
pub(crate) struct Identities(Vec<Box<dyn age::Identity + Send + Sync>>);

impl Identities {
    /// Reads files as `age-keygen` writes them.
    pub(crate) fn read(files: &[PathBuf]) -> anyhow::Result<Self> {
        let mut all = Vec::new();
        for file in files {
            let read = || {
                let keys = IdentityFile::from_buffer(BufReader::new(std::fs::File::open(file)?))?;
                anyhow::Ok(keys.into_identities()?)
            };
            let failed = || format!("cannot read {} as a key file of age-keygen", file.display());
            all.extend(read().with_context(failed)?);
        }
        Ok(Self(all))
    }

    /// The content of a file, which may be compressed with gzip and then encrypted.
    pub(crate) fn decode<'a>(&self, file: impl Read + 'a) -> anyhow::Result<Box<dyn BufRead + 'a>> {
        let (is_encrypted, mut input) = starts_with(Box::new(buffered(file)), AGE_MAGIC)?;
        if is_encrypted {
            let keys = self.0.iter().map(|key| &**key as &dyn age::Identity);
            input = match Decryptor::new_buffered(input).and_then(|file| file.decrypt(keys)) {
                Ok(decrypted) => Box::new(buffered(decrypted)),
                Err(DecryptError::NoMatchingKeys) if self.0.is_empty() => Err(KeyError::Missing)?,
                Err(DecryptError::NoMatchingKeys) => Err(KeyError::Wrong)?,
                Err(error) => Err(anyhow!("it is truncated or damaged ({error})"))?,
            };
        }
        Ok(match starts_with(input, GZIP_MAGIC).context("it is truncated or damaged")? {
            (true, input) => Box::new(buffered(MultiGzDecoder::new(input))),
            (false, input) => input,
        })
    }
}

fn buffered<R: Read>(input: R) -> BufReader<R> {
    BufReader::with_capacity(BUFFER_BYTES, input)
}

/// Compares the first bytes, and returns the whole input.
fn starts_with<'a>(
    mut input: Box<dyn BufRead + 'a>,
    magic: &[u8],
) -> io::Result<(bool, Box<dyn BufRead + 'a>)> {
    let mut start = Vec::new();
    input.by_ref().take(magic.len() as u64).read_to_end(&mut start)?;
    Ok((start == magic, Box::new(io::Cursor::new(start).chain(input))))
}
