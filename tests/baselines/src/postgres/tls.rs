//! TLS for the connections of PostgreSQL, which begins with a request in plain text.

use std::{io, net::Ipv4Addr};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use tokio_rustls::client::TlsStream;

use crate::credentials::Credentials;

/// The message `SSLRequest` of the protocol: its length and its code.
const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 4, 210, 22, 47];

pub(super) async fn connect(
    credentials: &Credentials,
    port: u16,
) -> io::Result<TlsStream<TcpStream>> {
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    stream.write_all(&SSL_REQUEST).await?;
    match stream.read_u8().await? {
        b'S' => credentials.start_tls(stream).await,
        _ => Err(io::Error::other("the server refuses TLS")),
    }
}
