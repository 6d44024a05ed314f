//! Free ports on loopback, each handed out once.

use std::{
    collections::BTreeSet,
    fs,
    net::{Ipv4Addr, TcpListener},
    sync::{Mutex, PoisonError},
};

/// Ports below this belong to other programs.
const PORT_MIN: u16 = 10_000;

/// The ports that this process has handed out. Tests run in parallel, and a stopped node keeps its
/// port.
static ALLOCATED: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());

/// A port on loopback without a listener. It is below the kernel's range of ephemeral ports, so no
/// outgoing connection takes it either.
pub(crate) fn free_port() -> u16 {
    let first_ephemeral = fs::read_to_string("/proc/sys/net/ipv4/ip_local_port_range")
        .ok()
        .and_then(|range| range.split_whitespace().next()?.parse::<u16>().ok())
        .unwrap_or(32_768);
    let port_max = if first_ephemeral > PORT_MIN + 1_000 { first_ephemeral } else { u16::MAX };
    let mut allocated = ALLOCATED.lock().unwrap_or_else(PoisonError::into_inner);
    for _ in 0..10_000 {
        let port = rand::random_range(PORT_MIN..port_max);
        if !allocated.contains(&port) && TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok() {
            allocated.insert(port);
            return port;
        }
    }
    panic!("no port is free on 127.0.0.1");
}
