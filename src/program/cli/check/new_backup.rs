//! Writes a new backup while it arrives: checked, and encrypted to the keys of its store.

use std::{
    io::{self, BufReader, Read, Write},
    path::Path,
};

use anyhow::{Context, anyhow};
use pygmy_rest::registry;
use pygmy_storage::{
    Error,
    persist::snapshot::{self, Header},
};
use tokio::runtime::Handle;

use crate::{
    api::ClusterSettings,
    backup::{
        encoding::Recipients,
        stream::{COPIED_BYTES, CopyingReader},
    },
    client::{Client, request::GetClusterSettings},
    partial_file::cannot,
};

/// A complete backup.
pub(super) struct Written {
    /// `None` if it is from a later version than this program.
    pub(super) header: Option<Header>,
    pub(super) is_encrypted: bool,
}

/// Copies a backup to the file `name`. Blocks.
///
/// The first frame of a backup has the settings, so no quorum and no further scope is needed for
/// the keys. Only if that frame is of a later version, `store` is asked.
pub(super) fn write(
    mut input: impl Read,
    out: &mut dyn Write,
    name: &Path,
    store: Option<&Client>,
) -> anyhow::Result<Written> {
    let mut start = Vec::new();
    let (settings, is_later) =
        match snapshot::read_contents(&mut CopyingReader::new(&mut input, &mut start)) {
            Ok(contents) => {
                let (settings, _) = registry::get::<ClusterSettings>(&contents.registry)
                    .map_err(|error| anyhow!(error.to_problem().detail))?;
                (settings, false)
            }
            Err(error) => match (&error, store) {
                (Error::UnknownFormat { .. }, Some(store)) => (settings_of_later(store)?, true),
                _ => return Err(error.into()),
            },
        };
    let (recipients, mut header) = (Recipients::parse(&settings.encrypt_to)?, None);
    let copied = recipients.encrypt(out, |copy| {
        let whole = CopyingReader::new(start.as_slice().chain(input), copy);
        let mut whole = BufReader::with_capacity(COPIED_BYTES, whole);
        let checked = match is_later {
            true => snapshot::verify_checksum(&mut whole).map(|()| None),
            false => snapshot::verify(&mut whole).map(Some),
        };
        if let Some(error) = whole.into_inner().write_error {
            return Err(error.into());
        }
        header = checked?;
        Ok(())
    });
    copied.map_err(|error| match error.downcast_ref::<io::Error>() {
        Some(error) => cannot("write", name, error).into(),
        None => error,
    })?;
    Ok(Written { header, is_encrypted: !recipients.is_empty() })
}

fn settings_of_later(store: &Client) -> anyhow::Result<ClusterSettings> {
    Handle::current().block_on(store.execute(GetClusterSettings::new())).context(
        "the store is newer than this program, which cannot find out whether to encrypt the \
         backup; use the program of the store's version",
    )
}
