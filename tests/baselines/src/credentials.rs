//! The certificate and the password of another store.

use std::{
    fs, io,
    net::{IpAddr, Ipv4Addr},
    os::unix::fs::{PermissionsExt, chown},
    path::Path,
    sync::Arc,
};

use anyhow::{Context, Result};
use pygmy_client::Trust;
use tokio::net::TcpStream;
use tokio_rustls::{TlsConnector, client::TlsStream};

use crate::process::User;

/// The names of the files that [`Credentials::create`] writes.
pub(crate) const CERTIFICATE: &str = "server.crt";
pub(crate) const KEY: &str = "server.key";

/// The trust in one self-signed certificate for all servers of a store, and their password.
#[derive(Clone)]
pub(crate) struct Credentials {
    connector: TlsConnector,
    pub(crate) password: String,
}

impl Credentials {
    /// Writes a new key and its certificate into a directory.
    pub(crate) fn create(directory: &Path, owner: Option<&User>) -> Result<Self> {
        let made = rcgen::generate_simple_self_signed([Ipv4Addr::LOCALHOST.to_string()])?;
        let certificate = made.cert.pem();
        write_private(&directory.join(CERTIFICATE), &certificate, owner)?;
        write_private(&directory.join(KEY), &made.signing_key.serialize_pem(), owner)?;
        let config = Trust::from_pem(certificate.as_bytes())?.client_config();
        Ok(Self {
            connector: Arc::new(config.map_err(anyhow::Error::msg)?).into(),
            password: format!("{:032x}", rand::random::<u128>()),
        })
    }

    pub(crate) async fn start_tls(&self, stream: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        stream.set_nodelay(true)?;
        self.connector.connect(IpAddr::from(Ipv4Addr::LOCALHOST).into(), stream).await
    }
}

/// Writes a file that only its owner may read. `None` is the current account.
pub(crate) fn write_private(file: &Path, text: &str, owner: Option<&User>) -> Result<()> {
    fs::write(file, text).with_context(|| format!("cannot write {}", file.display()))?;
    fs::set_permissions(file, fs::Permissions::from_mode(0o600))?;
    Ok(chown(file, owner.map(|user| user.id), owner.map(|user| user.group))?)
}
