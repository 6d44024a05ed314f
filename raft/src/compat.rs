//! Earlier names of methods, which programs reach through `pygmy::http::node::Node`.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use pygmy_storage::query::search::Index;

use crate::{
    environment::Environment, member::NodeId, node::Node, peer::Transport, read_view::ReadViews,
};

impl<E: Environment, T: Transport> Node<E, T> {
    /// The earlier name of [`Node::transfer_leadership`].
    #[deprecated(note = "use `transfer_leadership`")]
    pub async fn hand_over(&self) {
        self.transfer_leadership().await;
    }

    /// The earlier name of [`Node::peer_disconnected`].
    #[deprecated(note = "use `peer_disconnected`")]
    pub fn hung_up(self: Arc<Self>, caller: NodeId) -> BoxFuture<'static, ()> {
        self.peer_disconnected(caller)
    }

    /// The earlier name of [`Node::maintain_search_index`].
    #[deprecated(note = "use `maintain_search_index`")]
    pub fn keep_index(self: &Arc<Self>) -> impl Future<Output = ()> + Send + use<E, T> {
        self.maintain_search_index()
    }

    /// The earlier name of [`Node::read_views`].
    #[deprecated(note = "use `read_views`")]
    pub fn published(&self) -> &Arc<ReadViews> {
        self.read_views()
    }
}

impl ReadViews {
    /// The earlier name of [`ReadViews::wait_past`].
    #[deprecated(note = "use `wait_past`")]
    pub async fn beyond(&self, index: u64) {
        self.wait_past(index).await;
    }

    /// The earlier name of [`ReadViews::search_index`].
    #[deprecated(note = "use `search_index`")]
    pub fn index(&self) -> Option<Arc<Index>> {
        self.search_index()
    }
}
