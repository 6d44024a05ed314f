//! The key of a subcommand that writes, and the advice for its retry.

use super::{CommandError, Exit, args::Writing};
use crate::client::{Client, ClientError, attempts::KEY_FORGOTTEN};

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

    /// The result of the call. An unknown outcome comes with the flags of a safe retry.
    pub(super) fn finish<T>(&self, result: Result<T, ClientError>) -> Result<T, CommandError> {
        result.map_err(|error| {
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
