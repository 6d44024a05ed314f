//! Starts tasks in boxes. tokio generates tens of kilobytes of code for each type of task, and most
//! tasks start too seldom to gain from that.

use std::any::Any;

use futures_util::{FutureExt, future::BoxFuture};
use tokio::{
    runtime::Handle,
    task::{JoinError, JoinHandle},
};

/// [`tokio::spawn`].
pub fn spawn<T: Send + 'static>(task: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    tokio::spawn(task.boxed())
}

/// [`tokio::task::spawn_blocking`]: the work starts at once, and outlives the returned future.
pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> BoxFuture<'static, Result<T, JoinError>> {
    spawn_blocking_on(&Handle::current(), work)
}

/// The same with the threads of another runtime.
pub fn spawn_blocking_on<T: Send + 'static>(
    runtime: &Handle,
    work: impl FnOnce() -> T + Send + 'static,
) -> BoxFuture<'static, Result<T, JoinError>> {
    let work: Box<dyn FnOnce() -> Box<dyn Any + Send> + Send> = Box::new(|| Box::new(work()));
    let task = runtime.spawn_blocking(work);
    Box::pin(async { Ok(*task.await?.downcast().expect("it is the result of this work")) })
}
