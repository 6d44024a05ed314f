//! Unpacks the stored data of a release.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
};

use jiff::Timestamp;
use pygmy_harness::cluster::Spec;
use serde_json::Value;

/// The stored data of a release.
pub(crate) struct Archive {
    file: &'static str,
    /// A time soon after the last write.
    time: &'static str,
    /// The API and peer port of each member, as the data records them.
    ports: &'static [(u16, u16)],
}

const ONE_MEMBER: &[(u16, u16)] = &[(27101, 27111)];
const THREE_MEMBERS: &[(u16, u16)] = &[(27101, 27111), (27102, 27112), (27103, 27113)];

/// The archives that have a backup, oldest first.
pub(crate) const RELEASES: [Archive; 14] = [
    // Written by commit e829025, with format version 1.
    Archive { file: "v0.1.0.tar.zst", time: "2026-12-18T03:01:00Z", ports: THREE_MEMBERS },
    // Written by commit 136c74c, at feature level 4.
    Archive { file: "v0.4.0.tar.zst", time: "2026-12-25T13:18:00Z", ports: THREE_MEMBERS },
    // Written by the commits a799f28 and b0cd254, before the forms of their levels were complete.
    Archive { file: "level-9-draft.tar.zst", time: "2026-12-29T06:00:00Z", ports: ONE_MEMBER },
    Archive { file: "level-10-draft.tar.zst", time: "2026-12-29T06:00:00Z", ports: ONE_MEMBER },
    // At feature level 11.
    Archive { file: "993a832.tar.zst", time: "2026-12-28T23:24:00Z", ports: THREE_MEMBERS },
    // Written by commit 5847949.
    Archive { file: "level-12.tar.zst", time: "2026-12-29T06:00:00Z", ports: ONE_MEMBER },
    // Written by commit 57f8a5b.
    Archive { file: "level-13.tar.zst", time: "2026-12-29T14:03:00Z", ports: ONE_MEMBER },
    // Written by the commit that added it.
    Archive { file: "level-14.tar.zst", time: "2026-12-30T01:50:00Z", ports: ONE_MEMBER },
    // Version 0.5.0, at feature level 14.
    Archive { file: "824ff40.tar.zst", time: "2026-12-31T03:11:00Z", ports: THREE_MEMBERS },
    // Version 0.6.0.
    Archive { file: "level-15.tar.zst", time: "2027-01-01T18:17:00Z", ports: ONE_MEMBER },
    // Version 0.6.0, with a shelf below zero and 2,500 channel orders.
    Archive { file: "bcdcb34.tar.zst", time: "2027-01-02T06:00:00Z", ports: THREE_MEMBERS },
    // Version 0.7.0.
    Archive { file: "level-16.tar.zst", time: "2027-01-04T20:03:00Z", ports: ONE_MEMBER },
    // Version 0.7.0, with an open count and an expected delivery.
    Archive { file: "fdaf3da.tar.zst", time: "2027-01-04T23:09:00Z", ports: THREE_MEMBERS },
    // Version 0.8.0.
    Archive { file: "level-17.tar.zst", time: "2027-01-10T15:55:00Z", ports: ONE_MEMBER },
];

/// The data of a single node at each feature level between those of the releases.
pub(crate) const LEVELS: [Archive; 8] = [
    // Written by the commits e8bc6bb and 112f638.
    Archive { file: "level-2.tar.zst", time: "2027-01-05T04:18:00Z", ports: ONE_MEMBER },
    Archive { file: "level-3.tar.zst", time: "2027-01-05T04:18:00Z", ports: ONE_MEMBER },
    // Written by the commits bf11195, eed1fc1, db3bb89, bc05a69, dee84b5 and ee07e3e.
    Archive::of_level("level-5.tar.zst"),
    Archive::of_level("level-6.tar.zst"),
    Archive::of_level("level-7.tar.zst"),
    Archive::of_level("level-8.tar.zst"),
    Archive::of_level("level-9.tar.zst"),
    Archive::of_level("level-10.tar.zst"),
];

/// Archives of the log: a base of the empty store, and segments with the commands of all levels up
/// to their own. Earlier releases have the same format.
pub(crate) const LOG_ARCHIVES: [Archive; 2] = [
    // Version 0.7.0.
    Archive { file: "archive-16.tar.zst", time: "2027-01-05T04:08:00Z", ports: ONE_MEMBER },
    // Version 0.8.0.
    Archive { file: "archive-17.tar.zst", time: "2027-01-10T15:55:00Z", ports: ONE_MEMBER },
];

/// An unpacked archive.
pub(crate) struct Release {
    /// The name of the archive, for messages.
    pub(crate) name: &'static str,
    directory: PathBuf,
    pub(crate) time: Timestamp,
    pub(crate) ports: &'static [(u16, u16)],
}

impl Archive {
    const fn of_level(file: &'static str) -> Self {
        Self { file, time: "2026-12-29T03:00:00Z", ports: ONE_MEMBER }
    }

    /// A cluster with the members of the archive.
    pub(crate) fn spec(&self) -> Spec {
        if self.ports.len() == 1 { Spec::one() } else { Spec::three() }
    }

    /// Unpacks all files into the directory of a cluster.
    pub(crate) fn unpack(&self, directory: &Path) -> Release {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(self.file);
        let bytes = zstd::Decoder::new(File::open(path).unwrap()).unwrap();
        tar::Archive::new(bytes).unpack(directory).unwrap();
        let time = self.time.parse().unwrap();
        Release { name: self.file, directory: directory.to_owned(), time, ports: self.ports }
    }
}

impl Release {
    pub(crate) fn backup(&self) -> PathBuf {
        self.directory.join("store.backup")
    }

    /// A document in `expected/` that every release has.
    pub(crate) fn expected(&self, name: &str) -> Value {
        self.expected_if_any(name).unwrap_or_else(|| panic!("{}: {name} is missing", self.name))
    }

    /// A document in `expected/`, unless the release is older than its feature.
    pub(crate) fn expected_if_any(&self, name: &str) -> Option<Value> {
        let path = self.directory.join("expected").join(name).with_extension("json");
        path.exists().then(|| serde_json::from_slice(&fs::read(path).unwrap()).unwrap())
    }

    /// The length of a list in `expected/`.
    pub(crate) fn count(&self, name: &str) -> usize {
        self.expected(name).as_array().unwrap().len()
    }
}
