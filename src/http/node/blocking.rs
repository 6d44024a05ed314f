//! Reads that may wait for the disk or take long, moved off the threads that serve requests.

use crate::http::{
    problem::{ApiError, Code},
    request_id,
};

/// Runs a read on a blocking thread.
pub(super) async fn read_blocking<T: Send + 'static>(
    read: impl FnOnce() -> pygmy_storage::Result<T> + Send + 'static,
) -> Result<T, ApiError> {
    match tokio::task::spawn_blocking(move || read_in_place(read)).await {
        Ok(read) => read,
        Err(error) => {
            tracing::error!(%error, request = request_id::text(), "a read was interrupted");
            let detail = "This node is shutting down. Send the request to another node.";
            Err(ApiError::new(Code::ShuttingDown, detail))
        }
    }
}

/// Runs a read on the current thread. For data in memory only.
pub(super) fn read_in_place<T>(
    read: impl FnOnce() -> pygmy_storage::Result<T>,
) -> Result<T, ApiError> {
    read().map_err(|error| {
        tracing::error!(%error, request = request_id::text(), "a read of stored data failed");
        let detail = "This replica cannot read its stored data. Send the request to another node.";
        ApiError::new(Code::Internal, detail)
    })
}
