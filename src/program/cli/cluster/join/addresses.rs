//! The addresses of a new machine, where the operator names none.

use std::net::{ToSocketAddrs, UdpSocket};

use crate::cli::CommandError;

pub(super) const API_PORT: u16 = 8101;
pub(super) const PEER_PORT: u16 = 9101;
pub(super) const FACADE_PORT: u16 = 8080;
/// An address for documentation (RFC 5737), which only the default route matches.
const ANYWHERE: &str = "192.0.2.1:9";

/// The named host, or the IP address from which this machine reaches the members, or else any other
/// machine.
pub(super) fn host(
    named: Option<&str>,
    members: Option<&[String]>,
) -> Result<String, CommandError> {
    let anywhere = [ANYWHERE.to_owned()];
    let targets = members.unwrap_or(&anywhere).iter();
    let mut targets = targets.filter_map(|target| target.to_socket_addrs().ok()).flatten();
    // Connecting a UDP socket looks up the route, and sends nothing.
    let routed = || {
        targets.find_map(|target| {
            let socket =
                UdpSocket::bind(if target.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" }).ok()?;
            socket.connect(target).ok()?;
            Some(socket.local_addr().ok()?.ip().to_string())
        })
    };
    named.map(str::to_owned).or_else(routed).ok_or_else(|| {
        let target = members.map_or("other machines".to_owned(), |all| all.join(", "));
        CommandError::usage(format!(
            "cannot find the address of this machine: it has no route to {target}; name it with \
             --address"
        ))
    })
}

/// The named address, or the host with its usual port.
pub(super) fn or_default(
    named: Option<&String>,
    host: impl FnOnce() -> Result<String, CommandError>,
    port: u16,
) -> Result<String, CommandError> {
    let with_port = |host: String| match host.contains(':') {
        true => format!("[{host}]:{port}"),
        false => format!("{host}:{port}"),
    };
    named.cloned().map_or_else(|| host().map(with_port), Ok)
}

/// The names in the certificates of a machine with these addresses.
pub(super) fn hosts<'a>(
    addresses: impl IntoIterator<Item = &'a String>,
    further: &[String],
) -> Vec<String> {
    let hosts = addresses.into_iter().filter_map(|address| address.rsplit_once(':'));
    let mut hosts: Vec<_> = hosts.map(|(host, _)| host.trim_matches(['[', ']']).into()).collect();
    hosts.extend_from_slice(further);
    hosts.sort();
    hosts.dedup();
    hosts
}
