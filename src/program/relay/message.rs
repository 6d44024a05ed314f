//! The messages. Fields of a change that this version does not know are passed on.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

#[derive(Serialize, Deserialize)]
pub(super) struct Change {
    pub(super) index: u64,
    pub(super) kind: String,
    #[serde(flatten)]
    rest: Map<String, Value>,
}

impl Change {
    /// The number of the item, if this is a change of one.
    pub(super) fn item(&self) -> Option<u64> {
        self.rest.get("id").filter(|_| self.kind == "item")?.as_u64()
    }
}

#[derive(Serialize, Deserialize)]
pub(super) struct Item {
    pub(super) id: u64,
    #[serde(flatten)]
    rest: Map<String, Value>,
}

pub(super) struct Message {
    pub(super) id: String,
    pub(super) body: String,
}

impl Message {
    /// `number` counts the changes of one kind at one log index, so the id does not depend on the
    /// kinds that a receiver wants. A restored store reuses log indexes, but has a new cluster id.
    pub(super) fn new(cluster_id: &str, change: &Change, number: u64, item: Option<&Item>) -> Self {
        let Change { index, kind, rest } = change;
        let event = ["event", "what"].into_iter().find_map(|key| rest.get(key)?.as_str());
        let mut body = json!({
            "type": format!("{kind}.{}", event.unwrap_or("changed")),
            "timestamp": format!("{:.3}", Timestamp::now()),
            "cluster_id": cluster_id,
            "data": change,
        });
        if change.item().is_some() {
            body["item"] = json!(item);
        }
        Self { id: format!("msg_{cluster_id}_{index}_{kind}_{number}"), body: body.to_string() }
    }

    /// Each call has a new id, because a retry has the stock of its own time.
    pub(super) fn of_stock(cluster_id: &str, items: &[impl Serialize]) -> Self {
        let body = json!({
            "type": "stock",
            "timestamp": format!("{:.3}", Timestamp::now()),
            "cluster_id": cluster_id,
            "items": items,
        });
        Self { id: format!("msg_stock_{:032x}", rand::random::<u128>()), body: body.to_string() }
    }
}
