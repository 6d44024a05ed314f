//! The cluster that requests are sent to.
//!
//! Each request to a member names the cluster ([`header::CLUSTER_ID`]), and a member of another one
//! refuses it: after a restore from a backup, an address can belong to another cluster before the
//! next poll. A client that names a cluster gets replies from that one only.

use std::sync::atomic::Ordering;

use http::HeaderValue;
use pygmy_client::api::header;
use pygmy_http::problem::{ApiError, Code};
use tokio::time::{Instant, timeout_at};

use crate::{Core, health::TOKEN_REFUSED, upstream::UpstreamRequest, view::ClusterView};

impl Core {
    /// Names the cluster in a request to a member. Errors: see [`Core::check_cluster`].
    pub(super) async fn name_cluster(
        &self,
        request: &mut UpstreamRequest,
        deadline: Instant,
    ) -> Result<(), ApiError> {
        let own = self.check_cluster(request.cluster.as_ref(), deadline).await?;
        request.headers.insert(header::CLUSTER_ID, own);
        Ok(())
    }

    /// [`Core::cluster`], and an error if a request names another one. The code is that of a node.
    pub(super) async fn check_cluster(
        &self,
        named: Option<&HeaderValue>,
        deadline: Instant,
    ) -> Result<HeaderValue, ApiError> {
        let own = self.cluster(deadline).await?;
        if is_meant(named, &own) {
            return Ok(own);
        }
        let detail = format!(
            "The request is for another cluster: this facade uses cluster {}. Send it to a server \
             of the cluster that Pygmy-Cluster-Id names.",
            own.to_str().unwrap_or_default()
        );
        Err(ApiError::new(Code::NoLeader, detail))
    }

    /// Whether a request names no cluster, or the current one.
    pub(super) fn is_own_cluster(&self, named: Option<&HeaderValue>) -> bool {
        named.is_none()
            || self.members.view().cluster_header.clone().is_some_and(|own| is_meant(named, &own))
    }

    /// The cluster id as the header value that each request to a member carries. Waits until a
    /// cluster is chosen.
    ///
    /// Errors: the seeds belong to several clusters, or none of them replies by the deadline.
    async fn cluster(&self, deadline: Instant) -> Result<HeaderValue, ApiError> {
        if let Some(id) = self.members.view().cluster_header.clone() {
            return Ok(id);
        }
        let mut views = self.members.watch();
        let decided = views.wait_for(|view| view.cluster_id.is_some() || !view.conflict.is_empty());
        // After a timeout the view is read, too: it tells the reason.
        let _ = Box::pin(timeout_at(deadline, decided)).await;
        let view = self.members.view();
        view.cluster_header.clone().ok_or_else(|| self.no_cluster(&view))
    }

    /// The error without a cluster: why none is chosen, and what the operator can do.
    pub(super) fn no_cluster(&self, view: &ClusterView) -> ApiError {
        let clusters = describe_conflict(view);
        if clusters.is_empty() && self.loop_detected.load(Ordering::Relaxed) {
            return loop_error();
        }
        let detail = match &self.settings.cluster_id {
            _ if clusters.is_empty() && self.own_token_is_refused() => TOKEN_REFUSED.to_owned(),
            _ if clusters.is_empty() => "No member of a cluster has replied to this facade. Check \
                                         facade.seeds and the members."
                .to_owned(),
            None => format!(
                "The seeds of this facade belong to several clusters: {clusters}. It uses none of \
                 them, so that no order goes to the wrong one. Stop the members of all but one, or \
                 set facade.cluster_id to the right one and restart the facade."
            ),
            Some(pinned) => format!(
                "This facade uses only the cluster {pinned} (facade.cluster_id), and its seeds \
                 belong to another: {clusters}. Start the members of that cluster, or change \
                 facade.cluster_id and restart the facade."
            ),
        };
        ApiError::new(Code::NoLeader, detail)
    }
}

fn is_meant(named: Option<&HeaderValue>, own: &HeaderValue) -> bool {
    named.is_none_or(|named| named.as_bytes().eq_ignore_ascii_case(own.as_bytes()))
}

/// The error if a seed is the address of the facade itself.
pub(super) fn loop_error() -> ApiError {
    let detail = "A request returned to this facade: one of its seeds is its own address. Remove \
                  that address from facade.seeds.";
    ApiError::new(Code::Internal, detail)
}

/// The clusters among which none is chosen, with their addresses.
pub(super) fn describe_conflict(view: &ClusterView) -> String {
    let clusters = view.conflict.iter();
    let named = clusters.map(|(id, addresses)| format!("{id} at {}", addresses.join(", ")));
    named.collect::<Vec<_>>().join("; ")
}
