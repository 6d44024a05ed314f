//! The server side of peer calls: accepts connections over HTTP and answers the calls on them.

use std::sync::Arc;

use axum::{
    Router,
    extract::{Request, State},
    http::{
        HeaderMap, HeaderValue, StatusCode,
        header::{CONNECTION, UPGRADE},
    },
    response::{IntoResponse, Response},
    routing::get,
};
use futures_util::FutureExt;
use hyper::upgrade::OnUpgrade;
use hyper_util::rt::TokioIo;
use pygmy_storage::disk::Level;

use crate::{
    credentials::{CallHeader, SecretProof},
    environment::Tokio,
    member::ClusterId,
    node::Node,
    peer::{
        Refusal, Transport,
        http::{CLUSTER, FROM, LEVEL, PATH, PROOF, PROTOCOL, TARGET},
        link::{self, Limits, Writes},
        wire::BODY_BYTES_MAX,
    },
};

/// The limits of a peer's connection.
const LIMITS: Limits = Limits {
    calls_max: 1024,
    call_bytes_max: BODY_BYTES_MAX,
    answer_bytes_max: BODY_BYTES_MAX,
    writes: Writes::Immediate,
};

/// The peer listener's routes.
pub fn router<T: Transport>(node: Arc<Node<Tokio, T>>) -> Router {
    Router::new().route(PATH, get(open::<T>)).with_state(node)
}

/// Upgrades a connection, and answers its calls until it ends.
async fn open<T: Transport>(
    State(node): State<Arc<Node<Tokio, T>>>,
    mut request: Request,
) -> Response {
    let header = read_header(request.headers()).ok_or(Refusal::WrongSecret);
    let header = match header.and_then(|header| node.check_secret(&header).map(|()| header)) {
        Ok(header) => header,
        Err(refusal) => {
            return (StatusCode::UNAUTHORIZED, refusal.seal(Level::FIRST)).into_response();
        }
    };
    let asked = request.headers().get(UPGRADE).is_some_and(|protocol| protocol == PROTOCOL);
    let upgrade = request.extensions_mut().remove::<OnUpgrade>();
    let Some(upgrade) = upgrade.filter(|_| asked) else {
        let wanted = [(UPGRADE, PROTOCOL), (CONNECTION, "upgrade")];
        return (StatusCode::UPGRADE_REQUIRED, wanted).into_response();
    };
    let (node, caller) = (Arc::downgrade(&node), header.from);
    tokio::spawn(async move {
        match upgrade.await {
            Ok(stream) => {
                let answer = |body| {
                    let answer = node.upgrade()?.handle_peer(header.clone(), body);
                    let level = header.level;
                    let sealed = async move { answer.await.map_err(|refusal| refusal.seal(level)) };
                    Some(sealed.boxed())
                };
                // A stopping member has transferred leadership before, so calls that are cut off do
                // no harm.
                let ending = std::future::pending();
                link::serve(TokioIo::new(stream), LIMITS, ending, answer).await;
                if let Some(node) = node.upgrade() {
                    node.peer_disconnected(caller).await;
                }
            }
            Err(error) => tracing::debug!(%error, "a peer's connection could not be upgraded"),
        }
    });
    let mut response = StatusCode::SWITCHING_PROTOCOLS.into_response();
    response.headers_mut().insert(CONNECTION, HeaderValue::from_static("upgrade"));
    response.headers_mut().insert(UPGRADE, HeaderValue::from_static(PROTOCOL));
    response
}

fn read_header(headers: &HeaderMap) -> Option<CallHeader> {
    let text = |name: &str| headers.get(name)?.to_str().ok();
    let level = match text(LEVEL) {
        Some(level) => Level::new(level.parse().ok()?).max(Level::FIRST),
        None => Level::FIRST,
    };
    let cluster = match text(CLUSTER) {
        Some(cluster) => Some(ClusterId::parse(cluster)?),
        None => None,
    };
    Some(CallHeader {
        cluster,
        from: text(FROM)?.parse().ok()?,
        target: text(TARGET)?.parse().ok()?,
        proof: SecretProof::from_hex(text(PROOF)?)?,
        level,
    })
}
