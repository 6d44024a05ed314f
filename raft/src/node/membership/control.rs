//! Drains and restarts the process of a member, on request of the leader.
//!
//! Neither is in the log: both end with the process.

use pygmy_storage::disk::Level;
use std::{
    sync::{
        OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use futures_util::future::BoxFuture;

use crate::{
    environment::Environment,
    member_change::{ChangeError, Control, Observed},
    node::Node,
    peer::{
        Transport,
        call::call,
        wire::{PeerRequest, PeerResponse},
    },
    proposal::WriteError,
};

const CONTROL_TIMEOUT: Duration = Duration::from_secs(8);

/// Checks that the process can start again on data of this feature level, and returns the function
/// that begins the restart.
pub type PrepareRestart = fn(Level) -> BoxFuture<'static, Result<fn(), String>>;

#[derive(Default)]
pub(super) struct ControlState {
    drained: AtomicBool,
    restarting: AtomicBool,
    prepare_restart: OnceLock<PrepareRestart>,
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Whether an operator has drained or is restarting this node.
    pub fn is_drained(&self) -> bool {
        let ControlState { drained, restarting, .. } = &self.membership.control;
        drained.load(Ordering::Relaxed) || restarting.load(Ordering::Relaxed)
    }

    /// Lets operators restart this node. Only the first call has an effect.
    pub fn allow_restarts(&self, prepare: PrepareRestart) {
        self.membership.control.prepare_restart.get_or_init(|| prepare);
    }

    /// On the leader: sends a request to a member.
    pub(super) async fn send_control(
        &self,
        Observed { id, member, .. }: &Observed,
        control: Control,
    ) -> Result<(), ChangeError> {
        let (Self { transport, credentials, .. }, request) = (self, PeerRequest::Control(control));
        let result = if *id == self.id() {
            self.execute_control(control).await
        } else {
            let reply = call(transport, credentials, *id, &member.peer, &request, CONTROL_TIMEOUT);
            match reply.await {
                Ok(PeerResponse::<E>::Control(result)) => result,
                Err(error) if error.not_delivered() => Err(error.to_string()),
                Ok(_) | Err(_) => return Err(WriteError::Timeout.into()),
            }
        };
        result.map_err(ChangeError::Refused)?;
        self.record_drained(*id, control != Control::Resume);
        Ok(())
    }

    pub(in crate::node) async fn execute_control(&self, control: Control) -> Result<(), String> {
        let (name, state) = (self.name(), &self.membership.control);
        match control {
            Control::Drain => state.drained.store(true, Ordering::Relaxed),
            // A rolling restart relies on this: only the next process accepts the request.
            Control::Resume if state.restarting.load(Ordering::Relaxed) => {
                return Err(format!("{name} is restarting"));
            }
            Control::Resume if !self.has_recovered() => {
                return Err(format!("{name} is catching up"));
            }
            Control::Resume => state.drained.store(false, Ordering::Relaxed),
            Control::Restart => {
                let Some(prepare) = state.prepare_restart.get() else {
                    return Err(format!("{name} was not started by `pygmy serve`"));
                };
                if self.lacks_log_fallback() {
                    return Err(format!(
                        "{name} would not start again until it has repaired its log"
                    ));
                }
                let begin = prepare(self.level()).await;
                let begin = begin.map_err(|why| format!("{name} would not start again: {why}"))?;
                state.restarting.store(true, Ordering::Relaxed);
                begin();
            }
        }
        tracing::info!(?control, "executed a request of an operator");
        Ok(())
    }
}
