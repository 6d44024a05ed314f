//! The file with the offers that a receiver has confirmed. The last line of a key counts.
//!
//! Before a call, its keys are synced as unknown. So after any crash, the file has each key that
//! the receiver may have, and no offer that the receiver may have replaced.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{self, BufRead, BufReader, BufWriter, ErrorKind, Write},
    path::{Path, PathBuf},
};

use pygmy_base::task::spawn_blocking;

use super::offer::{Key, Offer};
use crate::partial_file::{Partial, cannot};

/// The file is compacted when it has doubled, and has grown by this number of lines.
const GROWTH_LINES_MIN: usize = 10_000;

/// `None` if it is unknown what the receiver has.
pub(super) type Offers = BTreeMap<Key, Option<Offer>>;

/// Only the process that has locked the directory may use it.
pub(crate) struct ConfirmedFile {
    path: PathBuf,
    lines_until_compaction: usize,
}

impl ConfirmedFile {
    pub(crate) fn new(directory: &Path, receiver: &str) -> Self {
        Self { path: directory.join(format!("stock-{receiver}.jsonl")), lines_until_compaction: 0 }
    }

    /// Makes all offers unknown, so that they are sent again.
    pub(crate) fn reset(&self) -> anyhow::Result<()> {
        if self.path.exists() {
            rewrite(&self.path, true)?;
        }
        Ok(())
    }

    /// Leaves one line for each key, and returns the content.
    pub(super) async fn compact(&mut self) -> anyhow::Result<Offers> {
        let path = self.path.clone();
        let offers = spawn_blocking(move || rewrite(&path, false)).await??;
        self.lines_until_compaction = offers.len().max(GROWTH_LINES_MIN);
        Ok(offers)
    }

    pub(super) async fn append(&mut self, offers: Offers) -> anyhow::Result<()> {
        if self.lines_until_compaction == 0 {
            self.compact().await?;
        }
        self.lines_until_compaction = self.lines_until_compaction.saturating_sub(offers.len());
        let path = self.path.clone();
        let written = spawn_blocking(move || {
            let file = File::options().append(true).open(path)?;
            write(&file, &offers)?;
            // A lost confirmation only repeats an offer.
            if offers.values().any(Option::is_none) { file.sync_data() } else { Ok(()) }
        });
        Ok(written.await?.map_err(|error| cannot("write", &self.path, &error))?)
    }
}

fn rewrite(path: &Path, is_reset: bool) -> anyhow::Result<Offers> {
    let offers = read(path, is_reset).map_err(|error| cannot("read", path, &error))?;
    let partial = Partial::create(path, "list of confirmed stock")?;
    partial.leave_to_service();
    write(&partial.out, &offers).map_err(|error| cannot("write", path, &error))?;
    partial.commit()?;
    Ok(offers)
}

fn read(path: &Path, is_reset: bool) -> io::Result<Offers> {
    let (mut offers, mut is_damaged) = (Offers::new(), false);
    let file = match File::open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(offers),
        file => file?,
    };
    for line in BufReader::new(file).split(b'\n') {
        match serde_json::from_slice::<(Key, Option<Offer>)>(&line?) {
            Ok((key, Some(offer))) if offer == Offer::DELETED => _ = offers.remove(&key),
            Ok((key, offer)) => _ = offers.insert(key, offer),
            Err(_) => is_damaged = true,
        }
    }
    if is_damaged {
        tracing::warn!(file = %path.display(), "a line is damaged, so all items are sent again");
    }
    if is_damaged || is_reset {
        offers.values_mut().for_each(|offer| *offer = None);
    }
    Ok(offers)
}

fn write(file: &File, offers: &Offers) -> io::Result<()> {
    let mut out = BufWriter::new(file);
    for line in offers {
        writeln!(out, "{}", serde_json::to_string(&line)?)?;
    }
    out.flush()
}
