//! The key of a subcommand that writes, and the advice for its retry.

use std::cell::Cell;

use crate::{
    cli::{
        CommandError, CommandOutput, Exit, NOTHING_CHANGED,
        args::{Reading, Writing},
    },
    client::{
        Client, ClientError, Pending,
        attempts::KEY_FORGOTTEN,
        request::{Request, RequestError},
    },
};

tokio::task_local! {
    /// Whether the running command has `--key`.
    static HAS_KEY: Cell<bool>;
}

/// Runs a command. Many commands read before they write. If such a read fails, an earlier run with
/// the same `--key` may still have been applied.
pub(in crate::cli) async fn around<T>(
    command: impl Future<Output = Result<T, CommandError>>,
) -> Result<T, CommandError> {
    let checked = async {
        match command.await {
            Err(CommandError { message, exit: Exit::Unavailable }) if HAS_KEY.with(Cell::get) => {
                let cause = message.replace(NOTHING_CHANGED, "");
                let message =
                    format!("an earlier run with this key may have been applied: {cause}");
                Err(CommandError { message, exit: Exit::Unknown })
            }
            result => result,
        }
    };
    HAS_KEY.scope(Cell::new(false), checked).await
}

pub(in crate::cli) async fn prepare(args: Reading) -> Result<CommandOutput, CommandError> {
    let pending = args.remote.client()?.prepare(&Client::new_key()).await?;
    Ok(match args.json {
        true => CommandOutput::json(&pending, Exit::Ok),
        false => CommandOutput::ok(flags(&pending)),
    })
}

/// The flags that make a command a retry of this write.
pub(in crate::cli) fn flags(Pending { key, since, cluster, .. }: &Pending) -> String {
    let cluster = cluster.as_ref().map(|id| format!("@{id}")).unwrap_or_default();
    format!("--key {key} --since {since}{cluster}")
}

/// The flags for a retry after an unknown outcome.
pub(in crate::cli) fn retry_flags(client: &Client, key: &str) -> String {
    client.pending(key).map_or_else(|| format!("--key {key}"), |pending| flags(&pending))
}

/// A client and the key of its write.
pub(in crate::cli) struct PendingWrite {
    pub(in crate::cli) client: Client,
    pub(in crate::cli) key: String,
}

impl PendingWrite {
    pub(in crate::cli) fn new(args: &Writing) -> Result<Self, CommandError> {
        let client = args.reading.remote.client()?;
        // Only tests run a command outside of `around`.
        let _ = HAS_KEY.try_with(|has_key| has_key.set(args.key.is_some()));
        let key = args.key.clone().unwrap_or_else(|| client.unused_key());
        if let Some((since, cluster)) = args.since.clone() {
            let mut pending = Pending::default();
            (pending.key, pending.since, pending.cluster) = (key.clone(), since, cluster);
            client.set_pending(pending);
        }
        Ok(Self { client, key })
    }

    /// Sends the write with its key.
    pub(in crate::cli) async fn send<R: Request>(
        &self,
        request: R,
    ) -> Result<R::Reply, RequestError> {
        self.client.execute(request.with_key(&self.key)).await
    }

    /// Sends the write with its key, and [finishes](Self::finish) it.
    pub(in crate::cli) async fn execute<R: Request>(
        &self,
        request: R,
    ) -> Result<R::Reply, CommandError> {
        self.finish(self.send(request).await)
    }

    /// Like [`send`](Self::send), if the changed object has this version.
    pub(in crate::cli) async fn send_if<R: Request>(
        &self,
        version: Option<u64>,
        request: R,
    ) -> Result<R::Reply, RequestError> {
        match version {
            Some(version) => self.send(request.if_version(version)).await,
            None => self.send(request).await,
        }
    }

    /// Like [`execute`](Self::execute), if the changed object has this version.
    pub(in crate::cli) async fn execute_if<R: Request>(
        &self,
        version: Option<u64>,
        request: R,
    ) -> Result<R::Reply, CommandError> {
        self.finish(self.send_if(version, request).await)
    }

    /// The result of the call. An unknown outcome comes with the flags of a safe retry.
    pub(in crate::cli) fn finish<T>(
        &self,
        result: Result<T, impl Into<ClientError>>,
    ) -> Result<T, CommandError> {
        result.map_err(|error| {
            let error = error.into();
            let flags = retry_flags(&self.client, &self.key);
            let is_forgotten = error.problem().is_some_and(|problem| problem.code == KEY_FORGOTTEN);
            let run = match error.problem().is_none_or(|problem| problem.retryable) {
                true => "Run the same command",
                false => "If the cause can be removed, then run the command",
            };
            let message = error.to_string();
            let error = CommandError::from(error);
            let message = match error.exit {
                Exit::Unknown if is_forgotten => message,
                Exit::Unknown => {
                    format!("{}. {run} again with {flags}", message.trim_end_matches('.'))
                }
                _ => return error,
            };
            CommandError { message, ..error }
        })
    }
}
