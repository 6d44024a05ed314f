//! `GET /v1/backup`: the whole state at one log index, streamed.
//!
//! A slow client occupies only a temporary file of its own: see [`pygmy_raft::node::Backup`].

use std::{sync::Arc, time::Duration};

use axum::{
    body::Body,
    extract::State,
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use futures_util::stream;
use http::{
    HeaderMap, HeaderValue,
    header::{CONTENT_DISPOSITION, CONTENT_TYPE},
};
use pygmy_client::api::Consistency;
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_raft::{environment::Tokio, node::Backup};
use tokio::time::Instant;

use crate::{blocking::read_in_place, extract::Params, node_api::Api, openapi};

/// The maximum duration of a download. It bounds how long the temporary file occupies the disk.
const DOWNLOAD_TIME_MAX: Duration = Duration::from_secs(6 * 3600);

/// `GET /v1/backup`
#[utoipa::path(
    get,
    path = paths::BACKUP,
    operation_id = "backup",
    tag = "files",
    summary = "Returns a backup of the whole store at one index",
    description = "For `pygmy restore`. It includes idempotency keys and reservations. The backup \
        is streamed while it is written, at a throttled rate that leaves CPU and disk to other \
        requests. It ends with a checksum: `pygmy backup --check` and `pygmy restore` refuse a \
        truncated or damaged file.",
    params(openapi::Read),
    responses(
        (status = 200, description = "The backup", content((String = "application/octet-stream"))),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn backup(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let Ok(permit) = Arc::clone(&api.backups).try_acquire_owned() else {
        let detail = "This node is at its limit of concurrent backups. Retry later.";
        return Err(ApiError::new(Code::Overloaded, detail));
    };
    let reply = api.read(freshness).await?;
    let backup = read_in_place(|| api.node.backup(&reply.view))?;
    let deadline = Instant::now() + DOWNLOAD_TIME_MAX;
    let chunks = stream::try_unfold((backup, permit), move |(backup, permit)| async move {
        let chunk = next(backup, deadline).await?;
        Ok::<_, std::io::Error>(chunk.map(|(chunk, backup)| (chunk, (backup, permit))))
    });
    let mut response = reply.with_headers(Body::from_stream(chunks).into_response());
    let name = format!("attachment; filename=\"pygmy-{}.backup\"", reply.view.index());
    let name = HeaderValue::from_str(&name).expect("an ASCII name");
    let kind = HeaderValue::from_static("application/octet-stream");
    response.headers_mut().insert(CONTENT_TYPE, kind);
    response.headers_mut().insert(CONTENT_DISPOSITION, name);
    Ok(response)
}

/// The next chunk. After an error the client sees a truncated reply, and the log has the reason.
async fn next(
    backup: Backup<Tokio>,
    deadline: Instant,
) -> std::io::Result<Option<(Bytes, Backup<Tokio>)>> {
    if Instant::now() >= deadline {
        tracing::warn!("a backup was aborted: the client reads too slowly");
        return Err(std::io::ErrorKind::TimedOut.into());
    }
    backup.next().await.map_err(|error| {
        tracing::error!(%error, "a backup was aborted");
        std::io::Error::other(error)
    })
}
