//! Ends a long read whose result is no longer wanted. Each read of a chunk asks first.

use std::{cell::RefCell, sync::Weak};

use crate::{Error, Result};

thread_local! {
    /// It lives as long as the request for which this thread reads.
    static REQUEST: RefCell<Option<Weak<()>>> = const { RefCell::new(None) };
}

/// Runs a read, which fails with [`Error::Abandoned`] at its next chunk once `request` is dropped.
pub fn read_for<T>(request: Weak<()>, read: impl FnOnce() -> T) -> T {
    /// Also ends the request of a read that panics.
    struct End;
    impl Drop for End {
        fn drop(&mut self) {
            REQUEST.set(None);
        }
    }
    REQUEST.set(Some(request));
    let _end = End;
    read()
}

pub(super) fn check() -> Result<()> {
    match REQUEST.with_borrow(|request| request.as_ref().is_some_and(|it| it.strong_count() == 0)) {
        true => Err(Error::Abandoned),
        false => Ok(()),
    }
}
