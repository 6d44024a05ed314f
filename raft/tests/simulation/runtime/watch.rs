//! A watch channel that wakes its receivers in a repeatable order.
//!
//! tokio's own channel wakes them in a random order that no seed controls. So it only holds the
//! value here, and the receivers wait for a [`Notify`].

use std::sync::Arc;

use openraft_rt::watch::{RecvError, SendError, Watch, WatchReceiver, WatchSender};
use tokio::sync::{Notify, watch};

/// The watch channels of the simulation.
pub(crate) struct OrderedWatch;

impl Watch for OrderedWatch {
    type Sender<T: Send + Sync> = Sender<T>;
    type Receiver<T: Send + Sync> = Receiver<T>;
    type Ref<'a, T: Send + 'a> = watch::Ref<'a, T>;

    fn channel<T: Send + Sync>(init: T) -> (Sender<T>, Receiver<T>) {
        let sender = Sender { value: watch::Sender::new(init), changes: Arc::default() };
        let receiver = sender.subscribe();
        (sender, receiver)
    }
}

/// The sending half.
pub(crate) struct Sender<T> {
    value: watch::Sender<T>,
    changes: Arc<Notify>,
}

impl<T: Send + Sync> WatchSender<OrderedWatch, T> for Sender<T> {
    fn send(&self, value: T) -> Result<(), SendError<T>> {
        self.value.send(value).map_err(|error| SendError(error.0))?;
        self.changes.notify_waiters();
        Ok(())
    }

    fn send_if_modified<F: FnOnce(&mut T) -> bool>(&self, modify: F) -> bool {
        let is_modified = self.value.send_if_modified(modify);
        if is_modified {
            self.changes.notify_waiters();
        }
        is_modified
    }

    fn borrow_watched(&self) -> watch::Ref<'_, T> {
        self.value.borrow()
    }

    fn subscribe(&self) -> Receiver<T> {
        Receiver { value: self.value.subscribe(), changes: self.changes.clone() }
    }
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        Self { value: self.value.clone(), changes: self.changes.clone() }
    }
}

impl<T> Drop for Sender<T> {
    /// The receivers run on this thread, so they find the channel closed when they wake.
    fn drop(&mut self) {
        self.changes.notify_waiters();
    }
}

/// The receiving half.
pub(crate) struct Receiver<T> {
    value: watch::Receiver<T>,
    changes: Arc<Notify>,
}

impl<T: Send + Sync> WatchReceiver<OrderedWatch, T> for Receiver<T> {
    async fn changed(&mut self) -> Result<(), RecvError> {
        while !self.value.borrow_and_update().has_changed() {
            // This fails if no sender is left.
            self.value.has_changed().map_err(|_| RecvError(()))?;
            self.changes.notified().await;
        }
        Ok(())
    }

    fn borrow_watched(&self) -> watch::Ref<'_, T> {
        self.value.borrow()
    }

    fn borrow_and_update(&mut self) -> watch::Ref<'_, T> {
        self.value.borrow_and_update()
    }
}

impl<T> Clone for Receiver<T> {
    fn clone(&self) -> Self {
        Self { value: self.value.clone(), changes: self.changes.clone() }
    }
}
