//! Reads that may wait for the disk or take long, moved off the threads that serve requests.

use std::sync::Arc;

use pygmy_http::{
    offload::{self, Threads},
    problem::{ApiError, Code},
    request_id,
};
use pygmy_raft::read_view::ReadViews;
use pygmy_storage::{Error, packed::read_for, query::View};
use tokio::task::JoinError;

/// Runs a read that may wait for the disk.
pub(super) async fn read_blocking<T: Send + 'static>(
    read: impl FnOnce() -> pygmy_storage::Result<T> + Send + 'static,
) -> Result<T, ApiError> {
    read_on(&offload::DISK, read).await
}

/// Runs a search of the history that no index serves.
pub(super) async fn scan<T: Send + 'static>(
    read: impl FnOnce() -> pygmy_storage::Result<T> + Send + 'static,
) -> Result<T, ApiError> {
    read_on(&offload::SCAN, read).await
}

/// The read ends with its request.
async fn read_on<T: Send + 'static>(
    threads: &'static Threads,
    read: impl FnOnce() -> pygmy_storage::Result<T> + Send + 'static,
) -> Result<T, ApiError> {
    let request = Arc::new(());
    let own = Arc::downgrade(&request);
    threads.run(move || read_in_place(|| read_for(own, read))).await.map_err(interrupted)?
}

/// Runs work on the sums of sales. Each gets a view that is at least as new as the one before.
/// It outlasts its request, because the next one would have to update the same sums.
pub(super) async fn sum_sales<T: Send + 'static>(
    views: Arc<ReadViews>,
    work: impl FnOnce(Arc<View>) -> pygmy_storage::Result<T> + Send + 'static,
) -> Result<T, ApiError> {
    let run = move || read_in_place(|| work(views.view()));
    offload::SALES.run(run).await.map_err(interrupted)?
}

/// Runs long work on data in memory.
pub(super) async fn compute<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, ApiError> {
    offload::CPU.run(work).await.map_err(interrupted)
}

fn interrupted(error: JoinError) -> ApiError {
    tracing::error!(%error, request = request_id::text(), "a read was interrupted");
    let detail = "This node is shutting down. Send the request to another node.";
    ApiError::new(Code::ShuttingDown, detail)
}

/// Runs a read on the current thread. For data in memory only.
pub(super) fn read_in_place<T>(
    read: impl FnOnce() -> pygmy_storage::Result<T>,
) -> Result<T, ApiError> {
    read().map_err(|error| {
        if !matches!(error, Error::Abandoned) {
            tracing::error!(%error, request = request_id::text(), "a read of stored data failed");
        }
        let detail = "This replica cannot read its stored data. Send the request to another node.";
        ApiError::new(Code::Internal, detail)
    })
}
