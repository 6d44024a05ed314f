//! Each request, reply and refusal, in each of its forms.

use std::collections::BTreeSet;

use bytes::Bytes;
use openraft::raft::{
    AppendEntriesRequest, SnapshotResponse, TransferLeaderError, TransferLeaderRequest,
    VoteRequest, VoteResponse,
};
use pygmy_raft::{
    archive::Progress,
    disk_state::DiskState,
    environment::Tokio,
    member::ClusterId,
    member_change::{Action, ChangeError, Control, MemberChange},
    network::{
        OldVersion, Refusal,
        wire::{
            Announcement, AppendResponse, HelloReply, LeaderStatus, MemberStatus, MembershipError,
            NameInUse, PeerRequest, PeerResponse, Reminder, ReplyTime, SnapshotChunk,
        },
    },
    proposal::{DiskFull, LevelTooLow, NotLeader, Proposed, Reply, WriteError},
    types::alias::SnapshotMeta,
};
use pygmy_storage::{
    disk::{Level, Record, codec},
    model::{Applied, Command, KeyClaim, KeyHash, Outcome},
};
use serde::{Serialize, de::DeserializeOwned};

use super::{
    expect_golden, line,
    samples::{candidate_vote, entries, leader_vote, log_id, member, stored_membership},
};

const CLUSTER: ClusterId = ClusterId(*b"0123456789abcdef");
const REPLY_TIME: ReplyTime = ReplyTime { process: u64::MAX, since_start_ms: 1_000 };

#[test]
fn requests_have_golden_bytes() {
    expect_messages("requests.txt", &requests());
}

#[test]
fn responses_have_golden_bytes() {
    expect_messages("responses.txt", &responses());
}

#[test]
fn refusals_have_golden_bytes() {
    let old_version = OldVersion { cluster: 7, caller: 1, version: "0.4.0".into() };
    let refusals = [
        ("wrong-secret", Refusal::WrongSecret),
        ("wrong-cluster", Refusal::WrongCluster { ours: "a".into(), theirs: "b".into() }),
        ("wrong-target", Refusal::WrongTarget { target: 1, there: 2 }),
        ("no-cluster", Refusal::NoCluster),
        ("malformed", Refusal::Malformed("why".into())),
        ("stopped", Refusal::Stopped("why".into())),
        ("old-version", Refusal::OldVersion(old_version)),
        ("disk-full", Refusal::DiskFull(DiskFull { members: "n1".into() })),
        ("lost-entries", Refusal::LostEntries(5)),
    ];
    expect_messages("refusals.txt", &refusals);
}

/// Checks the bytes for a reader of each level, that they decode to a message with the same bytes,
/// and that no variant lacks a message.
fn expect_messages<T: Serialize + DeserializeOwned>(file: &str, messages: &[(&str, T)]) {
    let mut lines = Vec::new();
    let mut variants = BTreeSet::new();
    for (name, message) in messages {
        for reader in (1..=Level::LATEST.number()).map(Level::new) {
            let Some(sealed) = codec::seal_for(reader, message) else { continue };
            let decoded: T = codec::unseal(&sealed, name).unwrap();
            let (level, body) = codec::unseal_body(&sealed, name).unwrap();
            let again = codec::seal(&decoded);
            let oldest = codec::seal_for(Level::new(again[0]), message).unwrap();
            assert_eq!(again, oldest, "{name} in form {level}");
            variants.insert(body[0]);
            lines.push(line(name, &Record { level, bytes: body.to_vec() }));
        }
    }
    lines.dedup();
    expect_golden(file, &lines);

    let uncovered = (0..).find(|variant| !variants.contains(variant)).unwrap();
    let error = codec::decode::<T>(&[uncovered], "it").err().map(|error| error.to_string());
    let is_unknown = error.is_some_and(|error| error.contains("expected variant index"));
    assert!(is_unknown, "{file} has no message of variant {uncovered}");
}

fn requests() -> Vec<(&'static str, PeerRequest<Tokio>)> {
    use PeerRequest as R;
    let mut reminder = Reminder::default();
    (reminder.durable_index, reminder.membership_index) = (Some(5), 6);
    let append = AppendEntriesRequest {
        vote: leader_vote(),
        prev_log_id: Some(log_id(70_000)),
        entries: entries(),
        leader_commit: Some(log_id(69_999)),
    };
    let heartbeat = AppendEntriesRequest {
        vote: leader_vote(),
        prev_log_id: None,
        entries: Vec::new(),
        leader_commit: None,
    };
    let vote = VoteRequest::new(candidate_vote(), Some(log_id(5)));
    let for_transfer = VoteRequest { leadership_transfer_from: Some(leader_vote()), ..vote };
    let transfer = |last| R::TransferLeader(TransferLeaderRequest::new(leader_vote(), 4, last));
    let chunk = |meta, last| {
        let data = Bytes::from_static(b"chunk");
        R::Snapshot(SnapshotChunk { vote: leader_vote(), meta, transfer: 5, offset: 6, data, last })
    };
    let meta = SnapshotMeta { last_log_id: Some(log_id(10)), last_membership: stored_membership() };
    let claim = KeyClaim::of(KeyHash([1; 16]), [2; 16]);
    let proposed = [None, Some(claim), Some(KeyClaim { since: Some(3), ..claim })]
        .map(|key| Proposed { key, command: Command::Tick, author: Default::default() });
    let change = |action| R::Change(MemberChange { action, member: "n1".into(), force: true });
    vec![
        ("append", R::Append(append, None, None)),
        ("heartbeat", R::Append(heartbeat, Some(20), Some(REPLY_TIME))),
        ("vote", R::Vote(vote)),
        ("vote-for-transfer", R::Vote(for_transfer)),
        ("pre-vote", R::PreVote(VoteRequest::new(candidate_vote(), None))),
        ("transfer", transfer(Some(log_id(5)))),
        ("transfer-without-log", transfer(None)),
        ("snapshot", chunk(meta, true)),
        ("snapshot-empty", chunk(SnapshotMeta::default(), false)),
        ("read-index", R::ReadIndex(leader_vote())),
        ("get-vote", R::GetVote),
        ("propose", R::Propose(proposed.into())),
        ("status", R::Status),
        ("hello", R::Hello),
        ("adopt", R::Adopt(CLUSTER)),
        ("join", R::Join(member(5))),
        ("promote", R::Promote),
        ("change-remove", change(Action::Remove)),
        ("change-promote", change(Action::Promote)),
        ("change-demote", change(Action::Demote)),
        ("change-transfer", change(Action::Transfer)),
        ("change-control", change(Action::Control(Control::Restart))),
        ("moved", R::Moved(Announcement { api: "a:1".into(), peer: "p:1".into(), process: 8 })),
        ("get-process", R::GetProcess(())),
        ("control-drain", R::Control(Control::Drain)),
        ("control-resume", R::Control(Control::Resume)),
        ("control-restart", R::Control(Control::Restart)),
        ("remind", R::Remind(reminder)),
    ]
}

fn responses() -> Vec<(&'static str, PeerResponse<Tokio>)> {
    use AppendResponse::{Conflict, HigherVote, PartialSuccess, Success};
    use PeerResponse as R;
    let changed =
        TransferLeaderError::VoteChanged { expected: leader_vote(), actual: candidate_vote() };
    let unflushed = TransferLeaderError::LogNotFlushed { expected: Some(log_id(5)), actual: None };
    let not_leader = || NotLeader { leader: Some((2, member(2))) };
    let applied = Applied { index: 5, replayed: true, outcome: Outcome::Restocked(6) };
    let results = vec![
        Ok(Reply::from(applied)),
        Err(WriteError::NoLeader),
        Err(WriteError::NotLeader(not_leader())),
        Err(WriteError::LeadershipLost),
        Err(WriteError::Timeout),
        Err(WriteError::Overloaded),
        Err(WriteError::ShuttingDown),
    ];
    let level_too_low = WriteError::LevelTooLow(LevelTooLow { needed: 3, cluster: 2 });
    let disk_full = WriteError::DiskFull(DiskFull { members: "n1".into() });
    let name_in_use = NameInUse { name: "n1".into(), peer: "p:1".into() };
    let copied = HelloReply {
        steady_clock_ms: Some(15),
        membership_index: 16,
        has_copied_state: true,
        confirmed_index: Some(17),
        ..hello(DiskState::Low, [true, false])
    };
    let vote = |last, granted| R::Vote(VoteResponse::new(candidate_vote(), last, granted));
    vec![
        ("append", R::Append(Success, Some(REPLY_TIME))),
        ("append-partial", R::Append(PartialSuccess(Some(log_id(5))), None)),
        ("append-nothing", R::Append(PartialSuccess(None), None)),
        ("append-conflict", R::Append(Conflict, None)),
        ("append-higher-vote", R::Append(HigherVote(candidate_vote()), None)),
        ("vote-granted", vote(None, true)),
        ("vote-refused", vote(Some(log_id(5)), false)),
        ("transfer", R::TransferLeader(Ok(()))),
        ("transfer-vote-changed", R::TransferLeader(Err(changed))),
        ("transfer-not-flushed", R::TransferLeader(Err(unflushed))),
        ("snapshot-more", R::SnapshotMore),
        ("snapshot-done", R::SnapshotDone(SnapshotResponse { vote: leader_vote() })),
        ("snapshot-restart", R::SnapshotRestart),
        ("get-vote", R::GetVote(Some(leader_vote()))),
        ("get-vote-none", R::GetVote(None)),
        ("read-index", R::ReadIndex(Ok(5))),
        ("read-index-not-leader", R::ReadIndex(Err(not_leader()))),
        ("propose", R::Propose(results)),
        ("propose-level-too-low", R::Propose(vec![Err(level_too_low)])),
        ("propose-disk-full", R::Propose(vec![Err(disk_full)])),
        ("status", R::Status(Ok(status()))),
        ("status-no-leader", R::Status(Err(NotLeader { leader: None }))),
        ("hello", R::Hello(hello(DiskState::Low, [true, false]))),
        ("hello-disk-full", R::Hello(hello(DiskState::Full, [false, true]))),
        ("hello-copied", R::Hello(copied)),
        ("adopt", R::Adopt(CLUSTER)),
        ("join", R::Join(Ok((CLUSTER, 5)))),
        ("join-not-leader", R::Join(Err(MembershipError::NotLeader(not_leader())))),
        ("join-name-in-use", R::Join(Err(MembershipError::NameInUse(name_in_use)))),
        ("promote", R::Promote(Ok(()))),
        ("promote-failed", R::Promote(Err(MembershipError::Failed("why".into())))),
        ("change", R::Change(Ok(()))),
        ("change-no-member", R::Change(Err(ChangeError::NoSuchMember("why".into())))),
        ("change-refused", R::Change(Err(ChangeError::Refused("why".into())))),
        ("change-needs-force", R::Change(Err(ChangeError::NeedsForce("why".into())))),
        ("change-timeout", R::Change(Err(ChangeError::Write(WriteError::Timeout)))),
        ("moved", R::Moved(Ok(()))),
        ("moved-refused", R::Moved(Err("why".into()))),
        ("get-process", R::GetProcess(8)),
        ("control", R::Control(Ok(()))),
        ("control-refused", R::Control(Err("why".into()))),
        ("remind", R::Remind(())),
    ]
}

fn status() -> LeaderStatus {
    let member = MemberStatus {
        id: 1,
        member: member(1),
        voter: false,
        last_heard_ms: Some(4),
        matched_index: Some(5),
        version: Some("0.4.0".into()),
        has_lost_entries: true,
    };
    LeaderStatus {
        leader: 2,
        term: 300,
        last_index: 6,
        members: vec![member],
        available_level: 7,
        membership_committed: true,
        warnings: vec!["warning".into()],
    }
}

fn hello(disk: DiskState, [is_joining, is_damaged]: [bool; 2]) -> HelloReply {
    let mut progress = Progress::default();
    (progress.next, progress.restorable, progress.lag_ms) = (12, Some((11, 13)), 14);
    HelloReply {
        name: "n1".into(),
        node_id: 1,
        cluster: Some(CLUSTER),
        formed: true,
        applied_index: Some(2),
        version: "0.4.0".into(),
        level: 7,
        clock_ms: 1_700_000_000_000,
        disk,
        durable_index: Some(3),
        durable_index_of_caller: Some(4),
        drained: true,
        backup_age_s: Some(5),
        durable_indexes: vec![(6, 8)],
        state_hashes: vec![(9, u128::MAX - 1)],
        warnings: vec!["warning".into()],
        is_joining,
        is_damaged,
        exclusion: Some("why".into()),
        finished_purge: Some(10),
        purge_step: Some("step".into()),
        archive: Some(progress),
        has_archive_fault: false,
        steady_clock_ms: None,
        membership_index: 0,
        has_copied_state: false,
        confirmed_index: None,
    }
}
