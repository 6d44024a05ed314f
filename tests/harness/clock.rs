//! A wall clock that a test can set, also while the processes that read it are running.

use std::{
    fs::File,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    time::Duration,
};

use jiff::Timestamp;

/// The wall clock of the processes that are started with it: the system's clock plus an offset. The
/// rate and the monotonic clock stay the same.
#[derive(Debug)]
pub(crate) struct Clock {
    path: PathBuf,
    /// The offset in milliseconds: eight bytes that the processes have mapped.
    file: File,
}

impl Clock {
    /// A clock that agrees with the system's. Its offset is in a new file at `path`.
    pub(crate) fn new(path: &Path) -> Self {
        let file = File::options().read(true).write(true).create_new(true).open(path).unwrap();
        let clock = Self { path: path.to_owned(), file };
        clock.write_offset_ms(0);
        clock
    }

    /// Sets the clock to `time`. It continues from there.
    pub(crate) fn set(&self, time: Timestamp) {
        self.write_offset_ms(time.as_millisecond() - Timestamp::now().as_millisecond());
    }

    /// Moves the clock forward.
    pub(crate) fn advance(&self, by: Duration) {
        self.write_offset_ms(self.offset_ms() + i64::try_from(by.as_millis()).unwrap());
    }

    /// The current time.
    pub(crate) fn now(&self) -> Timestamp {
        let now_ms = Timestamp::now().as_millisecond() + self.offset_ms();
        Timestamp::from_millisecond(now_ms).unwrap()
    }

    /// The file with the offset.
    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    fn offset_ms(&self) -> i64 {
        let mut bytes = [0; 8];
        self.file.read_exact_at(&mut bytes, 0).unwrap();
        i64::from_ne_bytes(bytes)
    }

    fn write_offset_ms(&self, offset_ms: i64) {
        self.file.write_all_at(&offset_ms.to_ne_bytes(), 0).unwrap();
    }
}
