//! The runtime's timer, for systems without timerfd.

use std::{io, time::Instant};

/// A timer that rounds up to milliseconds. The latencies of an open loop include that delay.
#[derive(Debug)]
pub(crate) struct Timer;

impl Timer {
    pub(crate) fn new() -> io::Result<Self> {
        Ok(Self)
    }

    /// Waits until a time.
    pub(crate) async fn until(&self, at: Instant) -> io::Result<()> {
        if at > Instant::now() {
            tokio::time::sleep_until(at.into()).await;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test]
    async fn timer_is_never_early() {
        let timer = Timer::new().unwrap();
        for micros in [0, 300, 5_000] {
            let at = Instant::now() + Duration::from_micros(micros);
            timer.until(at).await.unwrap();
            assert!(Instant::now() >= at);
        }
    }
}
