//! What the steps around a handler need to know about a request, read once.
//!
//! A look-up in a `HeaderMap` hashes the name, and most of these headers are absent. One pass over
//! the few that a request has costs a fraction of that. The same holds for its route.

use http::{HeaderValue, Request};

use crate::{
    endpoints::{self, Found},
    event_stream,
    origin::DECIDED_BY,
    outcome::{Date, KeyHeaders, KeyMaker, WriteRequest},
    prefer,
    request_id::RequestId,
};

/// The route and the headers of a request as it has arrived. Of a repeated header with a single
/// value, the first one counts.
pub struct RequestHead {
    pub found: Found,
    pub is_write: bool,
    /// `Pygmy-Cluster-Id`.
    pub cluster: Option<HeaderValue>,
    /// `Pygmy-Since-Cluster`.
    pub since_cluster: Option<HeaderValue>,
    pub has_accept: bool,
    pub has_accept_encoding: bool,
    pub has_if_match: bool,
    pub has_via: bool,
    pub takes_gzip: bool,
    pub wants_events: bool,
    pub(crate) has_echo: bool,
    /// Whether it has one of the headers by which a web page is recognized.
    pub(crate) may_be_of_page: bool,
    pub(crate) prefers_minimal: bool,
    /// The client's id, if it is valid.
    pub(crate) id: Option<RequestId>,
    key: Option<HeaderValue>,
    /// The date that a write names. An invalid one is left to its handler, which refuses it.
    date: Option<Date>,
}

impl RequestHead {
    pub fn of<B>(request: &Request<B>) -> Self {
        let (method, path, headers) = (request.method(), request.uri().path(), request.headers());
        let mut head = Self {
            found: endpoints::find(method, path),
            is_write: crate::is_write(method, path),
            cluster: None,
            since_cluster: None,
            has_accept: false,
            has_accept_encoding: false,
            has_if_match: false,
            has_via: false,
            takes_gzip: false,
            wants_events: false,
            has_echo: false,
            may_be_of_page: false,
            prefers_minimal: false,
            id: None,
            key: None,
            date: None,
        };
        let (mut id, mut keys, mut has_preferences) = (None, KeyHeaders::default(), false);
        for (name, value) in headers {
            let keep_first = |first: &mut Option<HeaderValue>| {
                first.get_or_insert_with(|| value.clone());
            };
            match name.as_str() {
                "accept" => head.has_accept = true,
                "accept-encoding" => head.has_accept_encoding = true,
                "if-match" => head.has_if_match = true,
                "prefer" => has_preferences = true,
                "pygmy-cluster-id" => keep_first(&mut head.cluster),
                "pygmy-echo" => head.has_echo = true,
                "pygmy-since-cluster" => keep_first(&mut head.since_cluster),
                "via" => head.has_via = true,
                "x-request-id" => id = id.or(Some(value)),
                other => {
                    head.may_be_of_page |= DECIDED_BY.contains(name);
                    keys.note(other, value);
                }
            }
        }
        head.takes_gzip = head.has_accept_encoding && event_stream::takes_gzip(headers);
        head.wants_events = head.has_accept && event_stream::is_wanted(headers);
        head.id = id.and_then(RequestId::from_client);
        if head.is_write {
            head.prefers_minimal = has_preferences && prefer::is_minimal(headers);
            (head.key, head.date) = (keys.key().cloned(), keys.assumed_date());
        }
        head
    }

    /// See [`WriteRequest::begin`]. `None` for a read.
    pub(crate) fn begin_write<B>(
        &self,
        request: &mut Request<B>,
        keys: (Option<KeyMaker>, u64),
    ) -> Option<WriteRequest> {
        self.is_write.then(|| WriteRequest::begin(request, (self.key.as_ref(), self.date), keys))
    }
}
