//! The headers of requests and replies for server-sent events, from the client's crate.

pub use pygmy_client::event_stream::*;
