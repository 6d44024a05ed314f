//! Unpacks the stored data of a release.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
};

use jiff::Timestamp;
use serde_json::Value;

/// The stored data of a release.
pub(crate) struct Archive {
    file: &'static str,
    /// The time directly after the last write.
    time: &'static str,
    /// The API and peer port of each member, as the data records them.
    ports: [(u16, u16); 3],
}

/// Written by commit e829025, with format version 1.
pub(crate) const V0_1_0: Archive = Archive {
    file: "v0.1.0.tar.zst",
    time: "2026-12-18T03:01:00Z",
    ports: [(27101, 27111), (27102, 27112), (27103, 27113)],
};

/// An unpacked archive.
pub(crate) struct Release {
    directory: PathBuf,
    pub(crate) time: Timestamp,
    pub(crate) ports: [(u16, u16); 3],
}

impl Archive {
    /// Unpacks all files into the directory of a cluster.
    pub(crate) fn unpack(&self, directory: &Path) -> Release {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(self.file);
        let bytes = zstd::Decoder::new(File::open(path).unwrap()).unwrap();
        tar::Archive::new(bytes).unpack(directory).unwrap();
        let time = self.time.parse().unwrap();
        Release { directory: directory.to_owned(), time, ports: self.ports }
    }
}

impl Release {
    pub(crate) fn backup(&self) -> PathBuf {
        self.directory.join("store.backup")
    }

    /// A document in `expected/`.
    pub(crate) fn expected(&self, name: &str) -> Value {
        let path = self.directory.join("expected").join(name).with_extension("json");
        serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
    }
}
