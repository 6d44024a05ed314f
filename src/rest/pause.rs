//! Stops an import after a pause of the process.
//!
//! Facades and clients give an import up when its node is paused. The node still finds the file in
//! its socket when it resumes, and the rows would overwrite whatever was written meanwhile.

use std::{
    future::poll_fn,
    pin::pin,
    sync::Once,
    task::Poll,
    time::{Duration, Instant},
};

use parking_lot::{Mutex, MutexGuard};
use pygmy_http::problem::{ApiError, Code};

/// The shortest pause that counts. Facades and clients wait longer before they give up.
const PAUSE_MIN: Duration = Duration::from_millis(2500);

/// An import that begins within this time after a pause may have waited in its socket.
const BACKLOG: Duration = Duration::from_secs(2);

const TICK: Duration = Duration::from_millis(250);

#[derive(Debug, Clone, Copy)]
struct Ticks {
    last: Option<Instant>,
    /// The end of the last pause.
    resumed: Option<Instant>,
}

/// A pause is one of the whole process.
static TICKS: Mutex<Ticks> = Mutex::new(Ticks { last: None, resumed: None });

/// The ticks, after one more. A caller that runs first after a pause detects it itself.
fn tick() -> MutexGuard<'static, Ticks> {
    let (mut ticks, now) = (TICKS.lock(), Instant::now());
    if ticks.last.replace(now).is_some_and(|last| now - last >= PAUSE_MIN) {
        ticks.resumed = Some(now);
    }
    ticks
}

/// Starts the thread that ticks, once. A task would take a busy runtime for a pause.
pub(crate) fn watch_pauses() {
    static STARTED: Once = Once::new();
    STARTED.call_once(|| {
        let run = || loop {
            drop(tick());
            std::thread::sleep(TICK);
        };
        std::thread::Builder::new().name("pauses".to_owned()).spawn(run).expect("a thread starts");
    });
}

/// The error for an import that began at this time, if its sender may have given it up.
pub(crate) fn check(began: Instant) -> Result<(), ApiError> {
    if tick().resumed.is_none_or(|resumed| resumed + BACKLOG <= began) {
        return Ok(());
    }
    Err(ApiError::new(Code::Recovering, "This node was paused, and has stopped the import."))
}

/// Runs a write, but polls it no more after a pause.
pub(crate) async fn unless_paused<T>(
    began: Instant,
    write: impl Future<Output = T>,
) -> Result<T, ApiError> {
    let mut write = pin!(write);
    poll_fn(|cx| match check(began) {
        Ok(()) => write.as_mut().poll(cx).map(Ok),
        Err(error) => Poll::Ready(Err(error)),
    })
    .await
}
