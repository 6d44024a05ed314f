//! Free ports on loopback, each handed out once, also among programs that run side by side.

use std::{
    fs, io,
    net::{Ipv4Addr, UdpSocket},
    ops::Range,
    sync::{Mutex, PoisonError},
};

use anyhow::{Context, Result};
use tokio::net::TcpSocket;

/// Ports below this belong to other programs.
const PORT_MIN: u16 = 10_000;
/// A process reserves this many ports at a time.
const BLOCK_PORTS: u16 = 32;
/// The members in stored data have these ports, and tests redirect all connections to them.
const STORED_PORTS: Range<u16> = 27_100..27_120;
const ATTEMPTS_MAX: usize = 1_000;

/// The reserved blocks of this process, and the ports that are left in the last one. A stopped node
/// keeps its port, so a listener is no reservation: a UDP socket on a block's first port is.
static RESERVED: Mutex<(Vec<UdpSocket>, Range<u16>)> = Mutex::new((Vec::new(), 0..0));

/// Ports without a listener. They are below the kernel's range for outgoing connections, because
/// any connection could take such a port while its node is stopped.
pub fn free_ports(count: usize) -> Result<Vec<u16>> {
    let mut reserved = RESERVED.lock().unwrap_or_else(PoisonError::into_inner);
    let (blocks, left) = &mut *reserved;
    let mut ports = Vec::with_capacity(count);
    while ports.len() < count {
        match left.find(is_free) {
            Some(port) => ports.push(port),
            None => {
                let (socket, first) = reserve_block().context("no port is free on 127.0.0.1")?;
                blocks.push(socket);
                *left = first..first + BLOCK_PORTS;
            }
        }
    }
    Ok(ports)
}

/// One of [`free_ports`].
pub fn free_port() -> u16 {
    free_ports(1).unwrap()[0]
}

fn is_free(port: &u16) -> bool {
    !STORED_PORTS.contains(port) && probe(*port).is_ok()
}

/// It does not listen. If another thread starts a process, that has a copy of the socket for a
/// moment, and a listener would keep the port from its user.
fn probe(port: u16) -> io::Result<TcpSocket> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    socket.bind((Ipv4Addr::LOCALHOST, port).into())?;
    Ok(socket)
}

fn reserve_block() -> Option<(UdpSocket, u16)> {
    let first_outgoing = fs::read_to_string("/proc/sys/net/ipv4/ip_local_port_range")
        .ok()
        .and_then(|range| range.split_whitespace().next()?.parse::<u16>().ok())
        .unwrap_or(32_768);
    let port_max = if first_outgoing > PORT_MIN + 4_000 { first_outgoing } else { u16::MAX };
    (0..ATTEMPTS_MAX).find_map(|_| {
        let block = rand::random_range(0..(port_max - PORT_MIN) / BLOCK_PORTS);
        let first = PORT_MIN + block * BLOCK_PORTS;
        Some((UdpSocket::bind((Ipv4Addr::LOCALHOST, first)).ok()?, first))
    })
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, net::TcpListener};

    use super::*;

    #[test]
    fn ports_of_stored_members_are_not_handed_out() {
        assert!(![27_101, 27_103, 27_111, 27_113].iter().any(is_free));
    }

    #[test]
    fn copy_of_probe_blocks_no_listener() {
        let port = free_port();
        let _copy = probe(port).unwrap();
        let _listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).unwrap();
        assert!(!is_free(&port));
    }

    #[test]
    fn ports_are_distinct_and_reserved() {
        let ports = [free_ports(100).unwrap(), free_ports(100).unwrap()].concat();
        assert_eq!(ports.iter().collect::<BTreeSet<_>>().len(), 200);
        for port in ports {
            let first = port - (port - PORT_MIN) % BLOCK_PORTS;
            assert!(UdpSocket::bind((Ipv4Addr::LOCALHOST, first)).is_err(), "{port}");
        }
    }
}
