//! A wall clock that a test can set, also while the processes that read it are running.

use std::{
    path::Path,
    sync::atomic::{AtomicI64, Ordering::Relaxed},
    time::Duration,
};

use jiff::Timestamp;

use crate::preload::Values;

/// The wall clock of the processes that are started with it: the system's clock plus an offset. The
/// rate and the monotonic clock stay the same.
#[derive(Debug)]
pub struct Clock {
    offset_ms: AtomicI64,
    slept_ms: AtomicI64,
    /// The same values, for the processes.
    mapped: Values,
}

impl Clock {
    /// A clock that agrees with the system's. Its offset is in a new file at `path`.
    pub fn new(path: &Path) -> Self {
        Self {
            offset_ms: AtomicI64::new(0),
            slept_ms: AtomicI64::new(0),
            mapped: Values::new(path.to_owned(), 2).unwrap(),
        }
    }

    /// Sets the clock to `time`. It continues from there.
    pub fn set(&self, time: Timestamp) {
        self.write_offset_ms(time.as_millisecond() - self.awake_ms());
    }

    /// Moves the clock forward.
    pub fn advance(&self, by: Duration) {
        self.write_offset_ms(self.offset_ms.load(Relaxed) + i64::try_from(by.as_millis()).unwrap());
    }

    /// Moves the wall clock and the boot clock forward, as the sleep of a machine does.
    pub fn sleep(&self, time: Duration) {
        let ms = i64::try_from(time.as_millis()).unwrap();
        self.mapped.set(1, self.slept_ms.fetch_add(ms, Relaxed) + ms).unwrap();
    }

    /// The system's clock plus all sleep.
    fn awake_ms(&self) -> i64 {
        Timestamp::now().as_millisecond() + self.slept_ms.load(Relaxed)
    }

    /// The current time.
    pub fn now(&self) -> Timestamp {
        let now_ms = self.awake_ms() + self.offset_ms.load(Relaxed);
        Timestamp::from_millisecond(now_ms).unwrap()
    }

    /// The file with the offset.
    pub fn path(&self) -> &Path {
        &self.mapped.path
    }

    fn write_offset_ms(&self, offset_ms: i64) {
        self.offset_ms.store(offset_ms, Relaxed);
        self.mapped.set(0, offset_ms).unwrap();
    }
}
