//! Live feeds of changes, streamed from one replica to the client.
//!
//! A feed is never continued on another replica. It ends instead, and the client resumes it with
//! `Last-Event-ID`: to join two feeds, the facade would have to parse the events.

use std::{convert::Infallible, sync::Arc, time::Duration};

use axum::body::{Body, BodyDataStream};
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use tokio::{sync::watch, time::sleep};

use crate::{Core, invalidation::is_healthy, replica::Replica};

/// The interval at which the replica's health is checked while its feed is silent.
const HEALTH_INTERVAL: Duration = Duration::from_secs(1);

/// Streams a feed until it ends, the replica is unhealthy, or the facade shuts down.
pub(super) fn stream_events(core: &Arc<Core>, replica: Arc<Replica>, body: Body) -> Body {
    let stopping = core.stopping.subscribe();
    let chunks = body.into_data_stream();
    let feed = ProxiedFeed { core: Arc::clone(core), stopping, replica, chunks };
    Body::from_stream(stream::unfold(feed, |mut feed| async {
        let chunk = feed.next().await?;
        Some((Ok::<_, Infallible>(chunk), feed))
    }))
}

struct ProxiedFeed {
    core: Arc<Core>,
    stopping: watch::Receiver<bool>,
    replica: Arc<Replica>,
    chunks: BodyDataStream,
}

impl ProxiedFeed {
    async fn next(&mut self) -> Option<Bytes> {
        loop {
            tokio::select! {
                chunk = self.chunks.next() => {
                    let address = &self.replica.address;
                    return chunk?
                        .inspect_err(|error| tracing::debug!(address, %error, "feed aborted"))
                        .ok();
                }
                _ = self.stopping.wait_for(|stopping| *stopping) => return None,
                () = sleep(HEALTH_INTERVAL) => {
                    if !is_healthy(&self.core, &self.replica) {
                        return None;
                    }
                }
            }
        }
    }
}
