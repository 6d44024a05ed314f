//! Tells systemd when the start of a server has succeeded; see sd_notify(3).
//!
//! A start has succeeded when all that depends on this machine alone has worked. It does not wait
//! for other machines, because the first member of a cluster starts before them. `/readyz` says
//! whether the server can answer requests.
//!
//! No stop is announced, because a restart in place must not look like one.

use std::{
    env,
    ffi::OsStr,
    io::{self, IsTerminal},
    os::{
        linux::net::SocketAddrExt,
        unix::net::{SocketAddr, UnixDatagram},
    },
};

use tokio::signal::unix::{SignalKind, signal};

/// Makes this process a server. From now on SIGHUP does not end it, unless it has a terminal.
pub(crate) fn attach() {
    if !io::stderr().is_terminal() {
        // The handler outlives its receiver. The server reports a failure when it installs its own.
        drop(signal(SignalKind::hangup()));
    }
}

/// Ends the start. `status` appears in `systemctl status`, and a later call replaces it.
pub(crate) fn report_started(status: &str) {
    if let Some(socket) = env::var_os("NOTIFY_SOCKET")
        && let Err(error) = notify(&socket, &format!("READY=1\nSTATUS={status}\n"))
    {
        tracing::warn!(%error, "cannot report the start to the socket in NOTIFY_SOCKET");
    }
}

/// The crate sd-notify takes no abstract names, which the managers of containers use.
fn notify(socket: &OsStr, message: &str) -> io::Result<usize> {
    let address = match socket.as_encoded_bytes() {
        [b'@', name @ ..] => SocketAddr::from_abstract_name(name),
        _ => SocketAddr::from_pathname(socket),
    };
    UnixDatagram::unbound()?.send_to_addr(message.as_bytes(), &address?)
}
