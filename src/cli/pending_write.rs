//! The key of a subcommand that writes, and the advice for its retry.

use super::{CommandError, Exit, args::Writing};
use crate::client::{
    Client, ClientError,
    attempts::KEY_FORGOTTEN,
    request::{Request, RequestError},
};

/// A client and the key of its write.
pub(super) struct PendingWrite {
    pub(super) client: Client,
    pub(super) key: String,
}

impl PendingWrite {
    pub(super) fn new(args: &Writing) -> Result<Self, CommandError> {
        let client = args.reading.remote.client()?;
        let key = args.key.clone().unwrap_or_else(Client::new_key);
        if let Some(since) = args.since {
            client.set_retry_since(&key, since);
        }
        Ok(Self { client, key })
    }

    /// Sends the write with its key.
    pub(super) async fn send<R: Request>(&self, request: R) -> Result<R::Reply, RequestError> {
        self.client.execute(request.with_key(&self.key)).await
    }

    /// Sends the write with its key, and [finishes](Self::finish) it.
    pub(super) async fn execute<R: Request>(&self, request: R) -> Result<R::Reply, CommandError> {
        self.finish(self.send(request).await)
    }

    /// Like [`execute`](Self::execute), if the changed object has this version.
    pub(super) async fn execute_if<R: Request>(
        &self,
        version: Option<u64>,
        request: R,
    ) -> Result<R::Reply, CommandError> {
        match version {
            Some(version) => self.execute(request.if_version(version)).await,
            None => self.execute(request).await,
        }
    }

    /// The result of the call. An unknown outcome comes with the flags of a safe retry.
    pub(super) fn finish<T>(
        &self,
        result: Result<T, impl Into<ClientError>>,
    ) -> Result<T, CommandError> {
        result.map_err(|error| {
            let error = error.into();
            let since = self.client.retry_since(&self.key);
            let is_forgotten = error.problem().is_some_and(|problem| problem.code == KEY_FORGOTTEN);
            let run = match error.problem().is_none_or(|problem| problem.retryable) {
                true => "Run the same command",
                false => "If the cause can be removed, then run the command",
            };
            let message = error.to_string();
            let error = CommandError::from(error);
            let message = match since {
                _ if error.exit != Exit::Unknown => return error,
                _ if is_forgotten => message,
                Some(since) => {
                    let (message, key) = (message.trim_end_matches('.'), &self.key);
                    format!("{message}. {run} again with --key {key} --since {since}")
                }
                None => format!("{} with --key {}", error.message, self.key),
            };
            CommandError { message, ..error }
        })
    }
}
