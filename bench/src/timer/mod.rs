//! The timer of an open loop: a precise one on Linux, the runtime's on other systems.

#[cfg(any(test, not(target_os = "linux")))]
mod portable;
#[cfg(target_os = "linux")]
mod timerfd;

#[cfg(not(target_os = "linux"))]
pub(crate) use portable::Timer;
#[cfg(target_os = "linux")]
pub(crate) use timerfd::Timer;
