//! Writes that outlive their process.

use crate::{
    Client, ClientError, Failure, is_key,
    request::{Request, RequestError},
    unsettled::Pending,
};

impl Client {
    /// Dates a write with a new key, so that it can be stored before its first attempt. Send it
    /// with [`Client::resume`]. Fails if the store has never replied to this client.
    pub async fn prepare(&self, key: &str) -> Result<Pending, ClientError> {
        if !is_key(key) {
            return Err(ClientError::Key);
        }
        self.check_cluster().await?;
        self.request_index().await;
        self.pending(key).or_else(|| self.unsettled.dated(key)).ok_or_else(|| {
            let last = Failure::Body("no reply with a log index".to_owned());
            ClientError::Unavailable { url: self.url().to_owned(), attempts: 1, waited_ms: 0, last }
        })
    }

    /// The write with this key, if this client has sent it and its outcome is unknown.
    pub fn pending(&self, key: &str) -> Option<Pending> {
        self.unsettled.get(key)
    }

    /// Sends a prepared write, or retries one, in any process. It is not applied twice even if the
    /// store has forgotten its key, and a store that was restored since then refuses it.
    pub async fn resume<R: Request>(
        &self,
        pending: &Pending,
        request: R,
    ) -> Result<R::Reply, RequestError> {
        self.set_pending(pending.clone());
        self.execute_dated(request.with_key(&pending.key), Some(pending)).await
    }

    /// Makes the next write with the key of `pending` a retry, as [`Client::resume`] does. For the
    /// writes that are functions of the client.
    pub fn set_pending(&self, pending: Pending) {
        self.unsettled.insert(pending);
    }

    /// The log index of [`Client::pending`].
    pub fn retry_since(&self, key: &str) -> Option<u64> {
        self.pending(key).map(|pending| pending.since)
    }

    /// [`Client::set_pending`] without a cluster, so a restored store may apply the write.
    pub fn set_retry_since(&self, key: &str, since: u64) {
        self.set_pending(Pending { key: key.to_owned(), since, cluster: None });
    }
}
