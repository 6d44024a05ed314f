//! The status of the cluster and the verification of a node.

use axum::{Router, extract::State, http::StatusCode, response::Response, routing::get};
use pygmy_client::api::{ClusterStatus, HashAt, Member, VerificationReport};

use super::{NODES, Node, state::respond};

pub(super) fn router() -> Router<Node> {
    Router::new().route("/v1/cluster", get(status)).route("/v1/verify", get(verify))
}

async fn status(State(node): State<Node>) -> Response {
    let index = node.store.lock().unwrap().index;
    let member = |id: usize| Member {
        name: format!("node{id}"),
        id: id as u64,
        roles: Vec::new(),
        kind: "voter".into(),
        api: String::new(),
        peer: String::new(),
        up: true,
        last_heard_ms: None,
        applied_index: Some(index),
        lag: None,
        version: None,
    };
    let mut cluster = ClusterStatus::default();
    cluster.cluster_id = "fake".into();
    cluster.leader = Some("node1".into());
    cluster.term = 1;
    cluster.members = (1..=NODES).map(member).collect();
    respond(&node, StatusCode::OK, index, &cluster)
}

async fn verify(State(node): State<Node>) -> Response {
    let index = node.store.lock().unwrap().index;
    let mut verification = VerificationReport::default();
    verification.node = node.name.clone();
    verification.index = index;
    verification.ok = true;
    verification.state_hash = "0".into();
    verification.hash_ring = vec![HashAt { index: 1, hash: "1".into() }];
    respond(&node, StatusCode::OK, index, &verification)
}
