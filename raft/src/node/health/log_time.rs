//! The time of the next entry: reads the [clock](super::clock), and announces its jumps in the log.

use std::time::Duration;

use futures_util::future::BoxFuture;
use openraft::type_config::TypeConfigExt;
use pygmy_storage::model::{Command, Proposal};

use super::clock::LogTime;
use crate::{
    environment::Environment,
    node::Node,
    peer::Transport,
    proposal::{EntryData, WriteError},
    types::TypeConfig,
};

impl<E: Environment, T: Transport> Node<E, T> {
    /// The time for an entry. `None` after a start or an isolation, until the members' clocks were
    /// compared.
    pub(in crate::node) fn log_time(&self) -> Option<LogTime> {
        self.health.clock.now(self.read_views.log_time_ms())
    }

    /// The best guess, also of an isolated node. `None` after the start.
    pub(in crate::node) fn log_time_ms(&self) -> Option<u64> {
        self.health.clock.estimate_ms(self.read_views.log_time_ms())
    }

    /// Commits an entry of the leader with a chosen time. `None` if its outcome is unknown.
    pub(in crate::node) fn write_at(
        &self,
        stamp_ms: u64,
        command: &Command,
    ) -> BoxFuture<'_, Option<()>> {
        let entry =
            Proposal::encode_parts(stamp_ms.max(self.read_views.log_time_ms()), None, command);
        Box::pin(async { self.raft.client_write(EntryData(entry.into())).await.ok().map(drop) })
    }

    /// Announces the time before this node's start, as far as it is before `until_ms`. `None` if
    /// the outcome is unknown.
    pub(in crate::node) async fn skip_downtime(&self, time: LogTime, until_ms: u64) -> Option<()> {
        let end_ms = time.downtime_end_ms.unwrap_or(0).min(until_ms);
        if end_ms <= self.read_views.log_time_ms() {
            return Some(());
        }
        self.write_at(0, &Command::SkipDowntime(end_ms)).await
    }

    /// The time for an entry, once the members' clocks were compared, and the log has the downtime
    /// and their last jump. Boxed, so that it does not enlarge the future of each write.
    pub(in crate::node) fn prepare_log_time(
        &self,
        deadline: Duration,
    ) -> BoxFuture<'_, Result<u64, WriteError>> {
        let prepared = async {
            self.health.clock.wait_until_set().await;
            let time @ LogTime { now_ms, before_jump_ms, .. } = self.log_time()?;
            self.skip_downtime(time, now_ms).await?;
            if before_jump_ms < now_ms {
                self.write_at(before_jump_ms, &Command::SkipTime(now_ms)).await?;
                if self.refusals.due("a jump of log time").is_some() {
                    let by_s = (now_ms - before_jump_ms) / 1000;
                    tracing::warn!(by_s, "log time has followed a jump of the clocks");
                }
            }
            Some(now_ms)
        };
        Box::pin(async move {
            let time_ms = TypeConfig::<E>::timeout(deadline, prepared).await;
            time_ms.ok().flatten().ok_or(WriteError::NoLeader)
        })
    }
}
