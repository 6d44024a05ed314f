//! `pygmy verify`: every member checks its replica, then the replicas are compared.
//!
//! Each member derives its state a second time and reports state hashes. This module compares the
//! hashes at indexes that several members report. A member that does not reply, or that cannot be
//! compared, fails the verification.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use futures_util::future::join_all;
use pygmy_storage::state::HASH_RING_INTERVAL;
use serde::Serialize;

use crate::{
    api::{Member, VerificationReport},
    cli::{CommandError, CommandOutput, Exit, args::Verify, text::show},
    client::{
        Client, ClientError, Timeouts,
        request::{self, GetCluster},
    },
};

/// Maximum number of rounds. Another round is needed if the members have no index in common, for
/// example under load shortly after their start.
const ROUNDS_MAX: usize = 5;
/// Pause between rounds.
const PAUSE: Duration = Duration::from_millis(300);
/// Number of digits of a hash in the table.
const HASH_DIGITS: usize = 16;
/// Maximum age of a common index, in entries before the newest index of the slowest member. It is
/// twice the distance between the hashes that a replica keeps. An older index does not verify the
/// entries after it.
const COMMON_AGE_MAX: u64 = 2 * HASH_RING_INTERVAL;

/// The result of the verification.
#[derive(Debug, Serialize)]
struct Report {
    ok: bool,
    /// The newest index at which all members were compared.
    compared_at: Option<u64>,
    members: Vec<MemberReport>,
    /// Descriptions of the problems.
    problems: Vec<String>,
}

#[derive(Debug, Serialize)]
struct MemberReport {
    name: String,
    api: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    verification: Option<VerificationReport>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

pub(in crate::cli) async fn verify(args: Verify) -> Result<CommandOutput, CommandError> {
    let store = args.reading.remote.client_with(&args.scheme)?;
    let cluster = store.execute(GetCluster::new()).await?;
    let (cluster_id, mut members) = (cluster.cluster_id, cluster.members);
    // A member that rejoined is also listed under its old id until it becomes a voter.
    let mut seen = BTreeSet::new();
    members.retain(|member| seen.insert((member.name.clone(), member.api.clone())));
    let limit = Duration::from_secs(args.member_timeout);
    let timeouts = Timeouts { attempt: limit, total: limit, ..Timeouts::default() };
    let scheme = args.scheme.or(store.scheme());
    let trust = if scheme == "https" { store.trust().clone() } else { Default::default() };
    let client_of = |member: &Member| {
        Client::with_trust(&format!("{scheme}://{}", member.api), timeouts.clone(), trust.clone())
            .map(|client| client.with_token(store.token().cloned()))
    };
    let mut rounds = 1;
    let report = loop {
        let reports =
            join_all(members.iter().map(|member| ask(&cluster_id, member, client_of(member))))
                .await;
        let report = compare(reports);
        // Only a missing common index needs another round. Any other problem is a result.
        let all_answered = report.members.iter().all(|member| member.verification.is_some());
        if report.compared_at.is_some() || !all_answered || rounds == ROUNDS_MAX {
            break report;
        }
        rounds += 1;
        tokio::time::sleep(PAUSE).await;
    };
    let exit = if report.ok { Exit::Ok } else { Exit::No };
    if args.reading.json {
        return Ok(CommandOutput::json(&report, exit));
    }
    Ok(CommandOutput { text: format_report(&report), note: uncompared(&report), exit })
}

async fn ask(
    cluster_id: &str,
    member: &Member,
    client: Result<Client, ClientError>,
) -> MemberReport {
    let (verification, error) = match verification(cluster_id, client).await {
        Ok(verification) => (Some(verification), None),
        Err(error) => (None, Some(error)),
    };
    MemberReport { name: member.name.clone(), api: member.api.clone(), verification, error }
}

async fn verification(
    cluster_id: &str,
    client: Result<Client, ClientError>,
) -> Result<VerificationReport, String> {
    let client = client.map_err(|error| error.to_string())?;
    // First, because the verification of a node of another cluster may never finish.
    let found =
        client.execute(GetCluster::new()).await.map_err(|error| error.to_string())?.cluster_id;
    if found != cluster_id {
        return Err(format!("it belongs to cluster {found}, the others to cluster {cluster_id}"));
    }
    client.execute(request::Verify::new()).await.map_err(|error| error.to_string())
}

/// Compares the replicas.
fn compare(members: Vec<MemberReport>) -> Report {
    let mut problems = Vec::new();
    let mut hashes: BTreeMap<u64, BTreeMap<&str, BTreeSet<&str>>> = BTreeMap::new();
    let mut clusters: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for member in &members {
        let Some(found) = &member.verification else {
            let error = member.error.as_deref().unwrap_or("no reply");
            problems.push(format!("{} is not verified: {error}", member.name));
            continue;
        };
        if found.node != member.name {
            problems.push(format!("{} answers at {} as {}", member.name, member.api, found.node));
        }
        clusters.entry(&found.cluster_id).or_default().insert(&member.name);
        let failed: Vec<_> = found.checks.iter().filter(|check| !check.ok).collect();
        for check in &failed {
            problems.push(format!("{}: {}: {}", member.name, check.name, check.detail));
        }
        if !found.ok && failed.is_empty() || found.checks.is_empty() {
            problems.push(format!("{}: the checks are incomplete", member.name));
        }
        let ring = found.hash_ring.iter().map(|at| (at.index, at.hash.as_str()));
        for (index, hash) in ring.chain([(found.index, found.state_hash.as_str())]) {
            hashes.entry(index).or_default().entry(hash).or_default().insert(&member.name);
        }
    }
    if clusters.len() > 1 {
        let sides = in_groups(&clusters, |id| id);
        problems.push(format!("the members belong to different clusters: {sides}"));
    }
    for (index, found) in &hashes {
        if found.len() > 1 {
            let sides = in_groups(found, short);
            problems.push(format!("the replicas differ at index {index}: {sides}"));
        }
    }
    let is_complete = |found: &BTreeMap<&str, BTreeSet<&str>>| {
        found.values().flatten().collect::<BTreeSet<_>>().len() == members.len()
    };
    let newest = |member: &MemberReport| member.verification.as_ref().map(|found| found.index);
    let slowest = members.iter().filter_map(newest).min().unwrap_or(0);
    let compared_at = hashes
        .iter()
        .rev()
        .find(|(_, found)| is_complete(found))
        .map(|(index, _)| *index)
        .filter(|index| index + COMMON_AGE_MAX >= slowest);
    if members.is_empty() {
        problems.push("the cluster names no members".into());
    } else if compared_at.is_none() && members.iter().all(|member| member.verification.is_some()) {
        problems.push(
            "the replicas cannot be compared, as they have no recent index in common; verify again"
                .into(),
        );
    }
    Report { ok: problems.is_empty(), compared_at, members, problems }
}

/// Groups members by their values: `x on a, b; y on c`.
fn in_groups(groups: &BTreeMap<&str, BTreeSet<&str>>, shown: fn(&str) -> &str) -> String {
    let group = |(value, names): (&&str, &BTreeSet<&str>)| {
        let names = names.iter().copied().collect::<Vec<_>>().join(", ");
        format!("{} on {names}", shown(value))
    };
    groups.iter().map(group).collect::<Vec<_>>().join("; ")
}

fn format_report(report: &Report) -> String {
    let row = |member: &MemberReport| {
        let found = member.verification.as_ref();
        let of = |show: fn(&VerificationReport) -> String| found.map_or_else(|| "-".into(), show);
        vec![
            member.name.clone(),
            member.api.clone(),
            of(|found| found.index.to_string()),
            of(|found| short(&found.state_hash).to_owned()),
            of(|found| {
                let passed = found.checks.iter().filter(|check| check.ok).count();
                format!("{passed} of {}", found.checks.len())
            }),
            match found {
                Some(found) if found.ok => "ok".into(),
                Some(_) => "FAILED".into(),
                None => "NOT VERIFIED".into(),
            },
        ]
    };
    let table = show::table(
        &["member", "api", "#index", "state hash", "#checks passed", "result"],
        report.members.iter().map(row),
    );
    let verdict = match (report.ok, report.compared_at) {
        (true, Some(index)) => {
            format!("All {} replicas are sound and equal at index {index}.", report.members.len())
        }
        _ => format!("NOT verified:\n  {}", report.problems.join("\n  ")),
    };
    format!("{table}\n{verdict}")
}

/// While the store sells, the members share only an earlier index.
fn uncompared(report: &Report) -> Option<String> {
    let verified = report.members.iter().filter_map(|member| member.verification.as_ref());
    let later = verified.map(|found| found.index).min()? - report.compared_at?;
    (later > 0).then(|| {
        format!(
            "Writes went on, so the {later} later entries are checked on each member, but not \
             compared. The members compare these by themselves, and warn if they differ."
        )
    })
}

fn short(hash: &str) -> &str {
    hash.get(..HASH_DIGITS).unwrap_or(hash)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::{Check, HashAt};

    fn member(name: &str, index: u64, hash: &str, ring: &[(u64, &str)]) -> MemberReport {
        let mut verification = VerificationReport::default();
        verification.node = name.into();
        verification.index = index;
        verification.ok = true;
        verification.state_hash = hash.into();
        verification.hash_ring = ring
            .iter()
            .map(|(index, hash)| HashAt { index: *index, hash: (*hash).into() })
            .collect();
        verification.checks =
            vec![Check { name: "ledger".into(), ok: true, detail: "7 items".into() }];
        verification.cluster_id = "c1".into();
        MemberReport {
            name: name.into(),
            api: "h:1".into(),
            verification: Some(verification),
            error: None,
        }
    }

    #[test]
    fn replicas_are_compared_at_common_index() {
        let report = compare(vec![
            member("a", 30, "x30", &[(10, "x10"), (20, "x20")]),
            member("b", 25, "x25", &[(10, "x10"), (20, "x20")]),
            member("c", 20, "x20", &[(10, "x10")]),
        ]);
        assert_eq!((report.ok, report.compared_at), (true, Some(20)), "{report:?}");
        assert!(
            format_report(&report).ends_with("All 3 replicas are sound and equal at index 20.")
        );
    }

    #[test]
    fn entries_after_common_index_are_named() {
        let ring = [(0, "x0")];
        let selling = compare(vec![member("a", 248, "x", &ring), member("b", 249, "y", &ring)]);
        assert!(uncompared(&selling).unwrap().contains("the 248 later entries"));
        let idle = compare(vec![member("a", 248, "x", &ring), member("b", 248, "x", &ring)]);
        assert_eq!(uncompared(&idle), None);
    }

    #[test]
    fn earlier_difference_is_detected() {
        let report = compare(vec![
            member("a", 20, "x20", &[(10, "x10")]),
            member("b", 20, "x20", &[(10, "y10")]),
            member("c", 20, "x20", &[]),
        ]);
        assert!(!report.ok);
        assert_eq!(report.problems, ["the replicas differ at index 10: x10 on a; y10 on b"]);
    }

    #[test]
    fn foreign_member_fails_verification() {
        let mut foreign = member("b", 20, "x20", &[]);
        foreign.verification.as_mut().expect("was set").cluster_id = "c2".into();
        let report = compare(vec![member("a", 20, "x20", &[]), foreign]);
        assert_eq!(report.problems, ["the members belong to different clusters: c1 on a; c2 on b"]);
    }

    #[test]
    fn common_index_must_be_recent() {
        let ring = [(1024, "x")];
        let at =
            |index| compare(vec![member("a", index, "a", &ring), member("b", 9999, "b", &ring)]);
        assert_eq!(at(1024 + COMMON_AGE_MAX).compared_at, Some(1024));
        let report = at(1025 + COMMON_AGE_MAX);
        assert_eq!((report.ok, report.compared_at), (false, None), "{report:?}");
    }

    #[test]
    fn incomplete_verification_fails() {
        let silent = || MemberReport {
            name: "c".into(),
            api: "h:2".into(),
            verification: None,
            error: Some("Connection refused".into()),
        };
        let report = compare(vec![member("a", 5, "x", &[]), member("b", 5, "x", &[]), silent()]);
        assert_eq!(report.problems, ["c is not verified: Connection refused"]);

        let report = compare(vec![member("a", 5, "x", &[]), member("b", 6, "y", &[])]);
        assert_eq!(report.compared_at, None);
        assert!(report.problems[0].contains("no recent index in common"), "{report:?}");

        let mut unchecked = member("a", 5, "x", &[]);
        unchecked.verification.as_mut().expect("was set").checks.clear();
        assert_eq!(compare(vec![unchecked]).problems, ["a: the checks are incomplete"]);

        let mut failed = member("a", 5, "x", &[]);
        let found = failed.verification.as_mut().expect("was set");
        found.ok = false;
        found.checks[0].ok = false;
        found.checks[0].detail = "item 3: 4 sold, 3 in the ledger".into();
        assert_eq!(compare(vec![failed]).problems, ["a: ledger: item 3: 4 sold, 3 in the ledger"]);

        assert!(!compare(Vec::new()).ok);
        assert!(
            !compare(vec![member("a", 5, "x", &[(5, "y")])]).ok,
            "two hashes of one replica differ at the same index"
        );
        let mut other = member("a", 5, "x", &[]);
        other.name = "b".into();
        assert!(!compare(vec![other]).ok, "another node replies at the member's address");
    }
}
