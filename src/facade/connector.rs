//! Opens connections to members. The configuration decides about TLS, not the scheme of a URI, so
//! that no request can leave it out.

use std::{
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use futures_util::future::BoxFuture;
use http::Uri;
use hyper_rustls::MaybeHttpsStream;
use hyper_util::{client::legacy::connect::HttpConnector, rt::TokioIo};
use pygmy_base::tls::PeerTls;
use pygmy_client::tls::server_name;
use pygmy_http::tls::Tls;
use tokio::{net::TcpStream, time::timeout};
use tokio_rustls::TlsConnector;
use tower::{BoxError, Service};

use crate::resolver::NameService;

#[derive(Clone)]
pub(super) struct Connector {
    pub(super) tcp: HttpConnector<NameService>,
    pub(super) tls: Option<Arc<Tls>>,
    pub(super) handshake_timeout: Duration,
}

impl Service<Uri> for Connector {
    type Response = MaybeHttpsStream<TokioIo<TcpStream>>;
    type Error = BoxError;
    type Future = BoxFuture<'static, Result<Self::Response, BoxError>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        self.tcp.poll_ready(cx).map_err(Into::into)
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let connecting = self.tcp.call(uri.clone());
        let (tls, limit) = (self.tls.clone(), self.handshake_timeout);
        Box::pin(async move {
            let tcp = connecting.await?;
            let Some(tls) = tls else { return Ok(MaybeHttpsStream::Http(tcp)) };
            let address = uri.authority().map_or("", |authority| authority.as_str());
            let name = server_name(address)?;
            let handshake = TlsConnector::from(tls.client()).connect(name, TokioIo::new(tcp));
            let stream = timeout(limit, handshake).await?;
            let stream = stream.inspect_err(|error| drop(tls.report(address, error)))?;
            Ok(MaybeHttpsStream::Https(TokioIo::new(stream)))
        })
    }
}
