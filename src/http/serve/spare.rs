//! A reserve of file descriptors, so that a connection can be accepted when none is left.

use std::{fs::File, io::Error};

use rustix::io::Errno;

/// The size of the reserve: the health checks that can be served concurrently without any other
/// descriptor.
const SPARE_FILES: usize = 8;

/// Whether the process or the system is short of file descriptors or memory. That is temporary and
/// no fault of the listener.
pub(super) fn is_shortage(error: &Error) -> bool {
    let shortages = [Errno::MFILE, Errno::NFILE, Errno::NOBUFS, Errno::NOMEM];
    Errno::from_io_error(error).is_some_and(|errno| shortages.contains(&errno))
}

/// The reserve. It is full except during a shortage.
#[derive(Debug, Default)]
pub(super) struct SpareFiles(Vec<File>);

impl SpareFiles {
    /// Fills the reserve. Returns whether it is full, which means that there is no shortage.
    pub(super) fn fill(&mut self) -> bool {
        while self.0.len() < SPARE_FILES {
            match File::open("/dev/null") {
                Ok(file) => self.0.push(file),
                Err(_) => return false,
            }
        }
        true
    }

    /// Frees a descriptor for the next connection, if one is left.
    pub(super) fn release(&mut self) -> bool {
        self.0.pop().is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shortage_differs_from_broken_listener() {
        for errno in [Errno::MFILE, Errno::NFILE, Errno::NOBUFS, Errno::NOMEM] {
            assert!(is_shortage(&errno.into()), "{errno}");
        }
        for errno in [Errno::BADF, Errno::INVAL, Errno::CONNABORTED] {
            assert!(!is_shortage(&errno.into()), "{errno}");
        }
    }

    #[test]
    fn released_files_are_replaced() {
        let mut spare = SpareFiles::default();
        assert!(!spare.release());
        assert!(spare.fill() && spare.release() && spare.fill());
        assert_eq!(spare.0.len(), SPARE_FILES);
    }
}
