//! Opportunistic batching: yields once so that other runnable tasks can enqueue, then drains the
//! queue.

/// Yields to the scheduler once, then takes items from `next` until it has none or `batch` has
/// `max`.
///
/// A task that enqueues is usually one of several that are ready to do so. Under load the yield
/// makes a batch several times as large. Without load no other task is runnable, so nothing waits.
pub async fn coalesce<T>(batch: &mut Vec<T>, max: usize, mut next: impl FnMut() -> Option<T>) {
    tokio::task::yield_now().await;
    while batch.len() < max
        && let Some(item) = next()
    {
        batch.push(item);
    }
}
