//! The file with the private key of the archive, in the format of `age-keygen`.

use std::{
    fs::File,
    io::{BufReader, Write},
    path::Path,
};

use age::{IdentityFile, secrecy::ExposeSecret};

use crate::{
    cli::{CommandError, no},
    partial_file::{Partial, cannot},
};

/// The public keys of a key file, which is created if it is missing.
pub(super) fn provide(file: &Path) -> Result<Vec<String>, CommandError> {
    if !file.exists() {
        create(file)?;
    }
    read(file)
}

/// The public keys of an existing key file.
pub(super) fn read(file: &Path) -> Result<Vec<String>, CommandError> {
    let read = || {
        let mut recipients = Vec::new();
        let keys = IdentityFile::from_buffer(BufReader::new(File::open(file)?))?;
        keys.write_recipients_file(&mut recipients)?;
        anyhow::Ok(String::from_utf8(recipients)?.lines().map(str::to_owned).collect())
    };
    read().map_err(|error| {
        no(format!(
            "cannot read {} as a key file of age-keygen: {error}; name a new file with --key",
            file.display()
        ))
    })
}

#[expect(deprecated, reason = "the age of Debian 12 reads no post-quantum key")]
fn create(file: &Path) -> Result<(), CommandError> {
    let key = age::x25519::Identity::generate();
    let mut partial = Partial::create_private(file, "key")?;
    let (public, secret) = (key.to_public(), key.to_string());
    let written = writeln!(partial.out, "# public key: {public}\n{}", secret.expose_secret());
    written.map_err(|error| cannot("write", file, &error))?;
    Ok(partial.commit()?)
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt};

    use super::*;

    #[test]
    fn key_file_is_private_and_never_replaced() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("key.txt");
        let first = provide(&file).unwrap();
        assert!(first.len() == 1 && first[0].starts_with("age1"), "{first:?}");
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(provide(&file).unwrap(), first);

        fs::write(&file, "notes").unwrap();
        assert!(provide(&file).unwrap_err().message.contains("name a new file"));
        assert_eq!(fs::read_to_string(&file).unwrap(), "notes");
    }
}
