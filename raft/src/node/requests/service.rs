//! Serves the calls of peers.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use openraft::{OptionalSend, errors::RaftError};
use pygmy_storage::disk::{Level, codec};

use crate::{
    credentials::{CallHeader, SecretProof},
    environment::Environment,
    node::{Node, leadership::cluster_events::LeaderExit},
    peer::{
        OLDER_THAN_SERVED, OldVersion, Refusal, Transport,
        wire::{AppendResponse, PeerRequest, PeerResponse},
    },
    types::TypeConfig,
};

/// The timeout of a forwarded write on the leader. Longer than that of the node that forwarded it.
const PROPOSE_TIMEOUT: Duration = Duration::from_secs(30);

impl<E: Environment, T: Transport> Node<E, T> {
    /// Answers a call of a peer: checks the header, then decodes and serves the body.
    pub fn handle_peer(
        self: Arc<Self>,
        header: CallHeader,
        body: Bytes,
    ) -> BoxFuture<'static, Result<Vec<u8>, Refusal>> {
        // Boxed and owned: the compiler cannot prove the nested futures `Send` otherwise.
        Box::pin(async move { self.handle(header, body).await })
    }

    async fn handle(self: &Arc<Self>, header: CallHeader, body: Bytes) -> Result<Vec<u8>, Refusal> {
        self.check_header(&header)?;
        let what = "a peer's request";
        let request: PeerRequest<E> = codec::unseal_body(&body, what)
            .and_then(|(level, body)| {
                self.settings.level.allow(level.number(), what)?;
                codec::decode_form(level, body, what)
            })
            .map_err(|e| Refusal::Malformed(e.to_string()))?;
        self.check_level(&header, &request)?;
        let among_members = header.target == self.id()
            && header.cluster.is_some()
            && self.credentials.cluster().is_some();
        let response = self.answer(&header, among_members, request).await?;
        // A caller that cannot decode the reply reports a broken connection: the outcome of its
        // request stays unknown.
        let sealed = codec::seal_for(header.level, &response);
        Ok(sealed.unwrap_or_else(|| codec::seal(&response)))
    }

    /// Refuses a caller whose version is from before [`Level::SERVED`], or does not support the
    /// cluster's feature level. Only `Hello` is answered, so that the caller can report the reason.
    fn check_level(&self, header: &CallHeader, request: &PeerRequest<E>) -> Result<(), Refusal> {
        let cluster = self.level();
        if header.level >= cluster.max(Level::SERVED) || matches!(request, PeerRequest::Hello) {
            return Ok(());
        }
        let version = self.settings.version.clone();
        let refusal = if cluster < Level::SERVED {
            // The only refusal that all versions know, and whose text they show.
            let name = self.name();
            Refusal::Malformed(format!("{name} runs version {version}, and {OLDER_THAN_SERVED}"))
        } else {
            let caller = header.level.number();
            Refusal::OldVersion(OldVersion { cluster: cluster.number(), caller, version })
        };
        self.log_refusal(header, &refusal);
        Err(refusal)
    }

    fn log_refusal(&self, header: &CallHeader, refusal: &Refusal) {
        if let Some(suppressed) = self.refusals.due(&format!("{} {refusal}", header.from)) {
            tracing::warn!(from = header.from, suppressed, "refused a peer call: {refusal}");
        }
    }

    /// Whether this is the proof of the cluster's secret, or of another accepted one.
    pub fn accepts_proof(&self, proof: SecretProof) -> bool {
        self.credentials.accepts(proof)
    }

    /// Replaces the secret that this node proves in its calls, and the further ones that it
    /// accepts. Each call is checked, so this also applies to open connections.
    pub fn set_secrets<'a>(&self, sent: &str, accepted: impl IntoIterator<Item = &'a str>) {
        let proof = |secret: &str| SecretProof::new(&self.settings.cluster_name, secret);
        self.credentials.set_proofs(proof(sent), accepted.into_iter().map(proof).collect());
    }

    /// Checks that a caller knows the cluster's secret.
    pub(crate) fn check_secret(&self, header: &CallHeader) -> Result<(), Refusal> {
        if self.accepts_proof(header.proof) {
            return Ok(());
        }
        self.log_refusal(header, &Refusal::WrongSecret);
        Err(Refusal::WrongSecret)
    }

    fn check_header(&self, header: &CallHeader) -> Result<(), Refusal> {
        self.check_secret(header)?;
        // Target 0 stands for any node at the address. Only requests that need no identity are
        // served then.
        if header.target != 0 && header.target != self.id() {
            return Err(Refusal::WrongTarget { target: header.target, there: self.id() });
        }
        match (header.cluster, self.credentials.cluster()) {
            (Some(ours), Some(theirs)) if ours != theirs => {
                self.warnings.note(format!(
                    "node {} of cluster {ours} calls this node, which belongs to cluster {theirs}: \
                     two clusters have the same name. Both continue; stop the wrong one",
                    header.from
                ));
                Err(Refusal::WrongCluster { ours: ours.to_string(), theirs: theirs.to_string() })
            }
            (Some(_) | None, Some(_) | None) => Ok(()),
        }
    }

    /// Applies the rule of [`admission`](crate::node::integrity::admission) to a request, and
    /// excludes this node if the request contradicts its committed entries.
    async fn check_admission(&self, request: &PeerRequest<E>) -> Result<(), Refusal> {
        let contradiction = match request {
            PeerRequest::Append(rpc, ..) => {
                let entries = rpc.entries.iter().map(|entry| entry.log_id);
                self.compare_entries(rpc.vote, rpc.prev_log_id.into_iter().chain(entries))
            }
            PeerRequest::Snapshot(chunk) => {
                self.compare_entries(chunk.vote, chunk.meta.last_log_id.into_iter())
            }
            PeerRequest::Vote(_)
            | PeerRequest::PreVote(_)
            | PeerRequest::TransferLeader(_)
            | PeerRequest::GetVote => None,
            // These promise nothing, or only a leader serves them.
            PeerRequest::ReadIndex(_)
            | PeerRequest::Propose(_)
            | PeerRequest::Status
            | PeerRequest::Hello
            | PeerRequest::Adopt(_)
            | PeerRequest::Join(_)
            | PeerRequest::Promote
            | PeerRequest::Change(_)
            | PeerRequest::Moved(_)
            | PeerRequest::GetProcess(())
            | PeerRequest::Control(_)
            | PeerRequest::Remind(_) => return Ok(()),
        };
        if let Some(cause) = contradiction {
            // Boxed, so that it does not enlarge the future of each append.
            Box::pin(self.exclude(&cause)).await;
        }
        self.admitted().await
    }

    /// Other calls are boxed, so that they do not enlarge the future of each append and read.
    async fn answer(
        self: &Arc<Self>,
        header: &CallHeader,
        among_members: bool,
        request: PeerRequest<E>,
    ) -> Result<PeerResponse<E>, Refusal> {
        match request {
            PeerRequest::Hello => return Ok(PeerResponse::Hello(self.hello(header.from))),
            PeerRequest::Adopt(cluster) => {
                return Box::pin(self.adopt(cluster)).await.map(PeerResponse::Adopt);
            }
            PeerRequest::Join(member) => {
                let added = Box::pin(self.add_learner(member)).await;
                return Ok(PeerResponse::Join(added));
            }
            // A node that belongs to no cluster can neither vote nor append: it may have lost votes
            // and entries with its disk.
            _ if !among_members => return Err(Refusal::NoCluster),
            _ => {}
        }
        self.check_admission(&request).await?;
        Ok(match request {
            // The Raft core may be waiting for the disk, and would queue all appends meanwhile.
            PeerRequest::Append(..) if self.health.disk().hangs() => {
                return Err(Refusal::Stopped("the disk does not complete writes".to_owned()));
            }
            PeerRequest::Append(rpc, ..)
                if self.health.disk().log_is_full() && !rpc.entries.is_empty() =>
            {
                return Err(Refusal::disk_full(self.name()));
            }
            PeerRequest::Append(rpc, quorum_age_ms, reply_time) => {
                let (vote, committed) = (rpc.vote, rpc.leader_commit);
                let result = self.raft.append_entries(rpc).await.map_err(stopped)?;
                let response = AppendResponse::of(&result);
                let sent_ms = self.earliest_sending_time(reply_time);
                if let (Some(age_ms), Some(sent_ms)) = (quorum_age_ms, sent_ms)
                    && !matches!(response, AppendResponse::HigherVote(_))
                {
                    self.heard_from_leader(vote, committed, sent_ms, age_ms);
                }
                PeerResponse::Append(response, quorum_age_ms.map(|_| self.reply_time()))
            }
            PeerRequest::Vote(rpc) | PeerRequest::PreVote(rpc)
                if self.match_indexes.proves_loss(header.from, rpc.last_log_id) =>
            {
                let synced = self.match_indexes.durable(header.from);
                return Err(Refusal::LostEntries(synced.unwrap_or_default()));
            }
            PeerRequest::Vote(mut rpc) => {
                self.name_transferring_leader(&mut rpc);
                PeerResponse::Vote(Box::pin(self.raft.vote(rpc)).await.map_err(stopped)?)
            }
            PeerRequest::PreVote(rpc) => {
                PeerResponse::Vote(Box::pin(self.raft.pre_vote(rpc)).await.map_err(stopped)?)
            }
            PeerRequest::TransferLeader(rpc)
                if *rpc.to_node_id() == self.id() && !self.may_campaign() =>
            {
                return Err(Refusal::Stopped("its new address is not confirmed yet".to_owned()));
            }
            PeerRequest::TransferLeader(rpc) => {
                self.record_leader_exit(
                    rpc.from_leader().leader_id.node_id,
                    LeaderExit::Transferred,
                );
                let result = Box::pin(self.raft.handle_transfer_leader(rpc)).await;
                PeerResponse::TransferLeader(result.map_err(|e| Refusal::Stopped(e.to_string()))?)
            }
            PeerRequest::Snapshot(chunk) => Box::pin(self.receive_snapshot(chunk)).await?,
            PeerRequest::GetVote => PeerResponse::GetVote(self.vote()),
            PeerRequest::ReadIndex(vote) => {
                PeerResponse::ReadIndex(self.read_index_for_peer(header.from, vote).await)
            }
            PeerRequest::Propose(all) => {
                PeerResponse::Propose(Box::pin(self.propose_many(&all, PROPOSE_TIMEOUT)).await)
            }
            PeerRequest::Status => PeerResponse::Status(Box::pin(self.acknowledged_status()).await),
            PeerRequest::Promote => {
                PeerResponse::Promote(Box::pin(self.promote(header.from)).await)
            }
            PeerRequest::Change(change) => {
                PeerResponse::Change(Box::pin(self.execute_change(&change)).await)
            }
            PeerRequest::Moved(new) => {
                PeerResponse::Moved(Box::pin(self.accept_move(header.from, new)).await)
            }
            PeerRequest::Control(control) => {
                PeerResponse::Control(Box::pin(self.execute_control(control)).await)
            }
            PeerRequest::Remind(reminder) => {
                self.record_reminder(reminder);
                PeerResponse::Remind(())
            }
            PeerRequest::GetProcess(()) => PeerResponse::GetProcess(self.process),
            PeerRequest::Hello | PeerRequest::Adopt(_) | PeerRequest::Join(_) => {
                return Err(Refusal::Malformed("answered above".to_owned()));
            }
        })
    }
}

fn stopped<E: Environment>(error: RaftError<TypeConfig<E>>) -> Refusal
where
    TypeConfig<E>: OptionalSend,
{
    Refusal::Stopped(error.to_string())
}
