//! TLS for the connections of PostgreSQL, with one self-signed certificate for all servers.

use std::{
    fs, io,
    net::Ipv4Addr,
    os::unix::fs::{PermissionsExt, chown},
    path::Path,
    sync::Arc,
};

use anyhow::{Context, Result};
use pygmy_client::Trust;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use tokio_rustls::{TlsConnector, client::TlsStream};

use crate::process::User;

/// The message `SSLRequest` of the protocol: its length and its code.
const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 4, 210, 22, 47];
/// Refuses connections without TLS, also those of the standbys.
const ACCESS: &str = "hostssl all,replication all 127.0.0.1/32 trust\n";
/// The default of `ssl_cert_file`.
pub(super) const CERTIFICATE: &str = "server.crt";

/// Writes key, certificate and access rules into the data directory of a server.
pub(super) fn set_up(home: &Path, user: Option<&User>) -> Result<TlsConnector> {
    let made = rcgen::generate_simple_self_signed([Ipv4Addr::LOCALHOST.to_string()])?;
    let (certificate, key) = (made.cert.pem(), made.signing_key.serialize_pem());
    for (name, text) in
        [(CERTIFICATE, &*certificate), ("server.key", &key), ("pg_hba.conf", ACCESS)]
    {
        let file = home.join(name);
        fs::write(&file, text).with_context(|| format!("cannot write {}", file.display()))?;
        fs::set_permissions(&file, fs::Permissions::from_mode(0o600))?;
        chown(&file, user.map(|user| user.id), user.map(|user| user.group))?;
    }
    let config = Trust::from_pem(certificate.as_bytes())?.client_config();
    Ok(Arc::new(config.map_err(anyhow::Error::msg)?).into())
}

pub(super) async fn connect(tls: &TlsConnector, port: u16) -> io::Result<TlsStream<TcpStream>> {
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    stream.set_nodelay(true)?;
    stream.write_all(&SSL_REQUEST).await?;
    match stream.read_u8().await? {
        b'S' => tls.connect(std::net::IpAddr::from(Ipv4Addr::LOCALHOST).into(), stream).await,
        _ => Err(io::Error::other("the server refuses TLS")),
    }
}
