//! The page cache of the operating system, which hides damage of the disk until the next boot.

use std::fs::File;

/// Makes the next read of the first bytes of a file go to the disk. A page that also has later
/// bytes stays, so an append needs no read.
pub(super) fn evict(file: &File, bytes: u64) {
    // After a failure, the read gets the cached pages.
    let _ = rustix::fs::fadvise(file, 0, bytes.try_into().ok(), rustix::fs::Advice::DontNeed);
}
