//! openraft's network interface over a [`Transport`].

pub(crate) mod snapshot;

use std::{future::Future, sync::Arc, time::Duration};

use futures_util::{
    Stream, StreamExt,
    future::BoxFuture,
    stream::{self, BoxStream},
};
use openraft::{
    OptionalSend, RaftNetworkFactory, RaftNetworkV2,
    errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable},
    network::{RPCOption, RPCTypes},
    raft::{
        AppendEntriesRequest, AppendError, SnapshotResponse, TransferLeaderRequest,
        TransferLeaderResponse, VoteRequest, VoteResponse,
    },
    type_config::TypeConfigExt,
};

use self::snapshot::SnapshotTransfers;
use super::{
    CallError, Transport,
    call::{call, unexpected},
    catch_up::CatchUp,
    commit_index::{SentCommitIndex, delay_empty_appends},
    match_index::MatchIndexes,
    quorum::QuorumContact,
    wire::{PeerRequest, PeerResponse},
};
use crate::{
    credentials::Credentials,
    environment::Environment,
    log_throttle::LogThrottle,
    member::{Member, NodeId},
    sabotage,
    snapshot_file::SnapshotFile,
    types::{
        TypeConfig,
        alias::{Snapshot, Vote},
    },
};

/// The shortest timeout of an append with entries. After a timeout openraft sends the same entries
/// again, which helps neither a busy disk nor a slow link.
const APPEND_TIMEOUT: Duration = Duration::from_secs(2);
/// The most appends in flight to one member. More would only be smaller: entries that queue up
/// meanwhile form one larger batch.
const APPENDS_IN_FLIGHT_MAX: usize = 2;

/// Creates the network clients that openraft asks for.
pub struct PeerNetworkFactory<E: Environment, T> {
    transport: T,
    credentials: Arc<Credentials>,
    commit_index: SentCommitIndex,
    match_indexes: MatchIndexes,
    quorum: Arc<QuorumContact<E>>,
    refusals: Arc<LogThrottle<E>>,
    snapshots: Arc<SnapshotTransfers<E>>,
}

impl<E: Environment, T: Transport> PeerNetworkFactory<E, T> {
    /// Calls over a transport, with a node's credentials. `commit_index` releases delayed appends;
    /// heartbeats carry `quorum`.
    pub(crate) fn new(
        transport: T,
        credentials: Arc<Credentials>,
        commit_index: SentCommitIndex,
        match_indexes: MatchIndexes,
        quorum: Arc<QuorumContact<E>>,
        refusals: Arc<LogThrottle<E>>,
    ) -> Self {
        let snapshots = Arc::default();
        Self { transport, credentials, commit_index, match_indexes, quorum, refusals, snapshots }
    }

    /// The state of the snapshot transfers of all clients.
    pub(crate) fn snapshots(&self) -> Arc<SnapshotTransfers<E>> {
        self.snapshots.clone()
    }
}

impl<E: Environment, T: Transport> RaftNetworkFactory<TypeConfig<E>> for PeerNetworkFactory<E, T> {
    type Network = PeerNetwork<E, T>;

    async fn new_client(&mut self, target: NodeId, node: &Arc<Member>) -> Self::Network {
        PeerNetwork {
            transport: self.transport.clone(),
            credentials: self.credentials.clone(),
            target,
            address: node.peer.clone(),
            commit_index: self.commit_index.clone(),
            match_indexes: self.match_indexes.clone(),
            quorum: self.quorum.clone(),
            is_for_heartbeats: false,
            refusals: self.refusals.clone(),
            snapshots: self.snapshots.clone(),
            append_order: tokio::sync::Mutex::new(None),
        }
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, node: &Arc<Member>) -> Self::Network {
        let client = self.new_client(target, node).await;
        PeerNetwork { is_for_heartbeats: true, ..client }
    }
}

/// The network client for one member.
pub struct PeerNetwork<E: Environment, T> {
    transport: T,
    credentials: Arc<Credentials>,
    target: NodeId,
    address: String,
    is_for_heartbeats: bool,
    commit_index: SentCommitIndex,
    match_indexes: MatchIndexes,
    /// The quorum's last acknowledgement of this leader. Only heartbeats carry it.
    quorum: Arc<QuorumContact<E>>,
    refusals: Arc<LogThrottle<E>>,
    snapshots: Arc<SnapshotTransfers<E>>,
    /// Every append takes this lock before it is sent, so that appends keep their order. While the
    /// member catches up, an append holds the lock until the pause after it is over, and the lock
    /// holds the state of the catch-up.
    append_order: tokio::sync::Mutex<Option<CatchUp<E>>>,
}

impl<E: Environment, T: Transport> PeerNetwork<E, T> {
    async fn call(
        &self,
        request: PeerRequest<E>,
        timeout: Duration,
    ) -> Result<PeerResponse<E>, CallError> {
        let Self { transport, credentials, target, address, .. } = self;
        call(transport, credentials, *target, address, &request, timeout).await
    }

    fn unexpected(&self) -> CallError {
        unexpected(&self.address)
    }

    async fn append(
        &self,
        rpc: AppendEntriesRequest<TypeConfig<E>>,
        timeout: Duration,
    ) -> AppendResult<E> {
        // A late heartbeat is not repeated: the next one is due soon.
        let timeout = if self.is_for_heartbeats { timeout } else { timeout.max(APPEND_TIMEOUT) };
        self.commit_index.record_sent(rpc.leader_commit);
        let sent = self.match_indexes.sending(self.target, &rpc);
        let quorum = self.is_for_heartbeats.then_some(&self.quorum);
        let quorum_age = quorum.and_then(|quorum| quorum.age_for(self.target));
        let reply_time = quorum.and_then(|quorum| quorum.replace_reply_time(self.target, None));
        let (vote, sent_at) = (rpc.vote, TypeConfig::<E>::now());
        let prev = rpc.prev_log_id;
        let last = rpc.entries.last().map(|entry| entry.log_id).or(prev);
        let request = PeerRequest::Append(rpc, quorum_age, reply_time);
        let result = match self.call(request, timeout).await {
            Ok(PeerResponse::Append(response, reply_time)) => {
                if let Some(quorum) = quorum {
                    quorum.replace_reply_time(self.target, reply_time);
                }
                match self.match_indexes.detects_loss(&sent, response) {
                    true => Err(self.lost_entries()),
                    false => response.to_result(prev, last).ok_or_else(|| self.unexpected()),
                }
            }
            Ok(_) => Err(self.unexpected()),
            Err(error) => Err(error),
        };
        if !matches!(result, Ok(Err(AppendError::HigherVote(_))) | Err(_)) {
            let sent_at = match sabotage::active(sabotage::TRUST_LATE_REPLIES) {
                true => TypeConfig::<E>::now(),
                false => sent_at,
            };
            self.quorum.record_accepted(self.target, vote, sent_at);
        }
        result.map_err(|e| self.rpc_error(RPCTypes::AppendEntries, e))
    }

    /// Sends one of several pipelined appends. Also says whether the next one can follow it. Boxed:
    /// the compiler cannot prove it `Send` within openraft's stream otherwise.
    fn pipelined_append(
        &self,
        rpc: AppendEntriesRequest<TypeConfig<E>>,
        timeout: Duration,
    ) -> BoxFuture<'_, (AppendResult<E>, bool)> {
        Box::pin(async move {
            let last = rpc.entries.last().map(|entry| entry.log_id).or(rpc.prev_log_id);
            let mut append_order = self.append_order.lock().await;
            let result =
                if let Some((catch_up, step)) = CatchUp::next_step(append_order.take(), &rpc) {
                    *append_order = Some(catch_up);
                    let began = TypeConfig::<E>::now();
                    let result = self.append(rpc, timeout).await;
                    TypeConfig::<E>::sleep(step.pause(TypeConfig::<E>::now() - began)).await;
                    drop(append_order);
                    result
                } else {
                    drop(append_order);
                    self.append(rpc, timeout).await
                };
            match result {
                Ok(result) => {
                    let continues = result == Ok(last);
                    (Ok(result), continues)
                }
                Err(error) => {
                    if matches!(error, RPCError::Timeout(_)) && !self.is_for_heartbeats {
                        self.quorum.keep_silent().await;
                    }
                    (Err(error), false)
                }
            }
        })
    }

    /// Refuses the vote of a member that has lost log entries.
    fn check_voter(
        &self,
        response: VoteResponse<TypeConfig<E>>,
    ) -> Result<VoteResponse<TypeConfig<E>>, CallError> {
        match self.match_indexes.proves_loss(self.target, response.last_log_id) {
            true => Err(self.lost_entries()),
            false => Ok(response),
        }
    }

    fn lost_entries(&self) -> CallError {
        let detail = "it has lost entries that it acknowledged".to_owned();
        CallError::Unreachable { address: self.address.clone(), detail }
    }

    /// The error for an append that reached the member before the one that it follows.
    fn out_of_order(&self) -> RPCError<TypeConfig<E>> {
        let detail = "an append overtook the previous one".to_owned();
        let error = CallError::Broken { address: self.address.clone(), detail };
        self.rpc_error(RPCTypes::AppendEntries, error)
    }

    /// Converts an error for openraft, which backs off from an unreachable member and retries
    /// another one at once.
    fn rpc_error(&self, kind: RPCTypes, error: CallError) -> RPCError<TypeConfig<E>> {
        match &error {
            CallError::Timeout { waited, .. } => RPCError::Timeout(Timeout {
                action: kind,
                id: self.credentials.node_id(),
                target: self.target,
                timeout: *waited,
            }),
            CallError::Unreachable { .. } | CallError::Refused { .. } => {
                if let CallError::Refused { .. } = &error
                    && let Some(suppressed) = self.refusals.due(&error.to_string())
                {
                    tracing::warn!(%error, suppressed, "a peer call was refused");
                }
                RPCError::Unreachable(Unreachable::new(&error))
            }
            CallError::Broken { .. } => RPCError::Network(NetworkError::new(&error)),
        }
    }
}

/// The timeout of a call. openraft logs a call as late at its hard limit, so this is slightly
/// shorter. It is longer than the soft limit of three quarters, so that the configured times cover
/// a longer round trip.
fn call_timeout(option: &RPCOption) -> Duration {
    option.hard_ttl() * 19 / 20
}

/// The results of pipelined appends.
type AppendResults<'s, E> = BoxStream<'s, AppendResult<E>>;
type AppendResult<E> = Result<openraft::raft::AppendResult<TypeConfig<E>>, RPCError<TypeConfig<E>>>;

impl<E: Environment, T: Transport> RaftNetworkV2<TypeConfig<E>> for PeerNetwork<E, T> {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig<E>>,
        option: RPCOption,
    ) -> AppendResult<E> {
        self.append(rpc, call_timeout(&option)).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<AppendResults<'s, E>, RPCError<TypeConfig<E>>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig<E>>> + OptionalSend + Unpin + 'static,
    {
        let (network, timeout): (&'s Self, _) = (self, call_timeout(&option));
        // Several appends are in flight, and their results keep the order. openraft does not need a
        // result for each: one that confirms a position also confirms all before it.
        let sent = delay_empty_appends(input, self.commit_index.release_signal(self.target))
            .map(move |rpc| network.pipelined_append(rpc, timeout))
            .buffered(APPENDS_IN_FLIGHT_MAX);
        let results = stream::unfold(Some((Box::pin(sent), None)), move |state| async move {
            let (mut sent, confirmed) = state?;
            let (result, continues) = sent.next().await?;
            // A transport should deliver calls in order. If an append overtakes another, the member
            // refuses it as a conflict. Reported as a conflict, openraft would assume that the
            // member lost its log. Reported as a failed call, openraft sends it again.
            let result = match result {
                Ok(Err(AppendError::Conflict { log_id, .. })) if Some(log_id) <= confirmed => {
                    Err(network.out_of_order())
                }
                other => other,
            };
            let confirmed = match &result {
                Ok(Ok(matching)) => confirmed.max(*matching),
                Ok(Err(_)) | Err(_) => confirmed,
            };
            // Appends behind a failed one are refused or sent again, so their results do not
            // matter.
            Some((result, continues.then_some((sent, confirmed))))
        });
        let results: AppendResults<'s, E> = Box::pin(results);
        Box::pin(std::future::ready(Ok(results)))
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig<E>>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig<E>>, RPCError<TypeConfig<E>>> {
        let result = match self.call(PeerRequest::Vote(rpc), call_timeout(&option)).await {
            Ok(PeerResponse::Vote(response)) => self.check_voter(response),
            Ok(_) => Err(self.unexpected()),
            Err(error) => Err(error),
        };
        result.map_err(|e| self.rpc_error(RPCTypes::Vote, e))
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig<E>>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig<E>>, RPCError<TypeConfig<E>>> {
        let result = match self.call(PeerRequest::PreVote(rpc), call_timeout(&option)).await {
            Ok(PeerResponse::Vote(response)) => self.check_voter(response),
            Ok(_) => Err(self.unexpected()),
            Err(error) => Err(error),
        };
        result.map_err(|e| self.rpc_error(RPCTypes::Vote, e))
    }

    async fn transfer_leader(
        &mut self,
        rpc: TransferLeaderRequest<TypeConfig<E>>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig<E>>, RPCError<TypeConfig<E>>> {
        let result = match self.call(PeerRequest::TransferLeader(rpc), call_timeout(&option)).await
        {
            Ok(PeerResponse::TransferLeader(response)) => Ok(response),
            Ok(_) => Err(self.unexpected()),
            Err(error) => Err(error),
        };
        result.map_err(|e| self.rpc_error(RPCTypes::TransferLeader, e))
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig<E>>, StreamingError<TypeConfig<E>>> {
        self.transfer_snapshot(vote, snapshot, cancel).await
    }
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, sync::Mutex};

    use pygmy_storage::disk::Level;

    use super::*;
    use crate::{
        credentials::{CallHeader, SecretProof},
        environment::Tokio,
        peer::commit_index::tests::append,
        types::alias::LogId,
    };

    /// Delivers nothing, and records the newest commit index that the node had recorded before each
    /// call.
    #[derive(Clone)]
    struct RecordingTransport(SentCommitIndex, Arc<Mutex<Vec<Option<LogId>>>>);

    impl Transport for RecordingTransport {
        async fn call(
            &self,
            address: &str,
            _: CallHeader,
            _: Vec<u8>,
            _: Duration,
        ) -> Result<Vec<u8>, CallError> {
            self.1.lock().unwrap().push(self.0.newest_sent());
            Err(CallError::Unreachable { address: address.to_owned(), detail: "a test".to_owned() })
        }
    }

    #[tokio::test]
    async fn commit_index_is_recorded_before_it_is_sent() {
        let recorded = Arc::new(Mutex::new(Vec::new()));
        let transport = RecordingTransport(SentCommitIndex::default(), recorded.clone());
        let commit_index = transport.0.clone();
        let credentials =
            Credentials::new(1, None, SecretProof::new("test", "secret"), Level::LATEST);
        let mut factory = PeerNetworkFactory::<Tokio, _>::new(
            transport,
            credentials,
            commit_index,
            MatchIndexes::default(),
            Arc::default(),
            Arc::default(),
        );
        let member = Arc::new(Member {
            name: "two".to_owned(),
            api: String::new(),
            peer: String::new(),
            roles: BTreeSet::new(),
        });
        let (mut entries, mut heartbeats) =
            (factory.new_client(2, &member).await, factory.new_heartbeat_client(2, &member).await);
        let option = || RPCOption::new(Duration::from_secs(1));
        entries.append_entries(append(8, 9, 8), option()).await.unwrap_err();
        heartbeats.append_entries(append(9, 9, 9), option()).await.unwrap_err();
        // An append that was created earlier, with a lower commit index.
        entries.append_entries(append(7, 8, 7), option()).await.unwrap_err();
        let recorded: Vec<_> =
            recorded.lock().unwrap().iter().map(|id| id.unwrap().index).collect();
        assert_eq!(recorded, [8, 9, 9]);
    }
}
