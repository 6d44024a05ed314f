//! A connection to Valkey, and a write that two of the three servers have synced.

use std::net::Ipv4Addr;

use anyhow::{Context, Result, ensure};
use redis::{
    AsyncConnectionConfig, Cmd, InfoDict, RedisConnectionInfo, aio::MultiplexedConnection,
};
use tokio::{net::TcpStream, task::AbortHandle};

use crate::credentials::Credentials;

/// The primary and this many replicas have synced a write before it is confirmed.
const SYNCED_REPLICAS: u32 = 1;
/// The server waits without a limit, because the client has a timeout.
const NO_TIMEOUT: u32 = 0;

/// A connection with the task that drives it.
pub(super) struct Connection {
    pub(super) client: MultiplexedConnection,
    driver: AbortHandle,
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.driver.abort();
    }
}

impl Connection {
    pub(super) async fn open(port: u16, credentials: &Credentials) -> Result<Self> {
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
        let stream = credentials.start_tls(stream).await?;
        let login = RedisConnectionInfo::default().set_password(&credentials.password);
        let config = AsyncConnectionConfig::new().set_response_timeout(None);
        let (client, driver) =
            MultiplexedConnection::new_with_config(&login, stream, config).await?;
        Ok(Self { client, driver: tokio::task::spawn_local(driver).abort_handle() })
    }

    /// A field of the reply to `INFO`.
    pub(super) async fn info(&mut self, field: &str) -> Result<String> {
        let info: InfoDict = redis::cmd("INFO").query_async(&mut self.client).await?;
        info.get(field).with_context(|| format!("the reply to INFO has no field {field}"))
    }

    /// Sends a call and waits until its writes are synced, in one round trip.
    ///
    /// `WAITAOF` asks the replicas once, and they answer before they sync. Unless another client
    /// asks again, their next answer comes up to a second later. So a lone client asks twice:
    /// after a `WAIT`, the question of `WAITAOF` arrives when the replica has synced.
    pub(super) async fn write(&mut self, call: Cmd, is_alone: bool) -> Result<()> {
        let mut pipeline = redis::pipe();
        pipeline.add_command(call).ignore();
        if is_alone {
            pipeline.cmd("WAIT").arg(SYNCED_REPLICAS).arg(NO_TIMEOUT).ignore();
        }
        pipeline.cmd("WAITAOF").arg(1).arg(SYNCED_REPLICAS).arg(NO_TIMEOUT);
        let ((primary, replicas),): ((u32, u32),) = pipeline.query_async(&mut self.client).await?;
        ensure!(
            primary == 1 && replicas >= SYNCED_REPLICAS,
            "only {primary} primary and {replicas} replicas have synced the write"
        );
        Ok(())
    }
}
