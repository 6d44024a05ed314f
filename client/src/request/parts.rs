//! A request without the address of a store.

use reqwest::{
    Method,
    header::{HeaderMap, HeaderValue, IF_MATCH, IF_NONE_MATCH},
};
use serde::{Serialize, de::DeserializeOwned};

use super::Request;
use crate::{
    Client, ClientError, Precondition, SourceFilter,
    api::{ProblemDetails, WriteOutcome, header},
    send::{Call, Reply},
};

/// A request whose reply is a `T`. Other crates cannot name this type, so they cannot implement
/// [`Request`].
#[derive(Debug)]
pub struct Parts<T> {
    pub(super) method: Method,
    pub(super) segments: Vec<String>,
    pub(super) query: Vec<(&'static str, String)>,
    pub(super) headers: HeaderMap,
    pub(super) body: Option<Vec<u8>>,
    pub(super) key: Option<String>,
    pub(super) kind: Kind,
    pub(super) decode: fn(&Reply) -> serde_json::Result<T>,
}

#[derive(Debug)]
pub(super) enum Kind {
    Read,
    DefaultRead,
    Write,
}

impl<T: DeserializeOwned> Parts<T> {
    /// A request for the path with these segments below `/v1`. Every method but `GET` is a write.
    pub(crate) fn new(method: Method, segments: &[&str]) -> Self {
        let segments = ["v1"].iter().chain(segments).map(|segment| (*segment).to_owned()).collect();
        let kind = if method == Method::GET { Kind::Read } else { Kind::Write };
        let (query, headers) = (Vec::new(), HeaderMap::new());
        Self { method, segments, query, headers, body: None, key: None, kind, decode: Reply::json }
    }

    /// A read of the legacy API, whose paths end with a slash.
    pub(crate) fn legacy(segments: &[&str]) -> Self {
        let segments = segments.iter().chain(&[""]).map(|segment| (*segment).to_owned()).collect();
        Self { segments, ..Self::new(Method::GET, &[]).default_consistency() }
    }
}

impl Parts<()> {
    pub(super) fn without_reply(self) -> Self {
        Self { decode: |_| Ok(()), ..self }
    }
}

impl<T> Parts<T> {
    pub(super) fn query(mut self, name: &'static str, value: Option<impl ToString>) -> Self {
        self.query.extend(value.map(|value| (name, value.to_string())));
        self
    }

    pub(super) fn source(self, SourceFilter { actor, channel, location }: &SourceFilter) -> Self {
        self.query("actor", actor.as_ref())
            .query("channel", channel.as_ref())
            .query("location", location.as_ref())
    }

    pub(crate) fn body(self, body: &impl Serialize) -> Self {
        let body = serde_json::to_vec(body).expect("the types of the API are JSON objects");
        Self { body: Some(body), ..self }
    }

    pub(crate) fn only_if(mut self, condition: Precondition) -> Self {
        let (name, tag) = match condition {
            Precondition::None => return self,
            Precondition::Absent => (IF_NONE_MATCH, "*".to_owned()),
            Precondition::Version(version) => (IF_MATCH, format!("\"{version}\"")),
        };
        self.headers.insert(name, HeaderValue::try_from(tag).expect("a tag is visible ASCII"));
        self
    }

    /// A read with the default consistency level of its endpoint, at least at the session's index.
    pub(super) fn default_consistency(self) -> Self {
        Self { kind: Kind::DefaultRead, ..self }
    }

    /// A write, whatever its method.
    pub(crate) fn writing(self) -> Self {
        Self { kind: Kind::Write, ..self }
    }

    /// Refuses a name that a URL would drop or change, because the request would then reach another
    /// object.
    pub(super) fn check_path(&self) -> Result<(), ClientError> {
        let is_lost = |name: &&String| {
            matches!(name.as_str(), "." | "..") || name.contains(['\t', '\n', '\r'])
        };
        let Some(name) = self.segments.iter().find(is_lost) else { return Ok(()) };
        let problem = ProblemDetails {
            kind: "about:blank#invalid".to_owned(),
            title: "Invalid value".to_owned(),
            status: 422,
            detail: format!(
                "{name:?} cannot be part of a path, because URLs drop tabs, line ends and the \
                 names . and .. without notice. The request was not sent. Use another name."
            ),
            code: "invalid".to_owned(),
            outcome: matches!(self.kind, Kind::Write).then_some(WriteOutcome::NotApplied),
            ..ProblemDetails::default()
        };
        Err(ClientError::Refused(Box::new(problem)))
    }

    pub(super) fn into_call(self, client: &Client) -> Call {
        let mut url = client.path(&self.segments.iter().map(String::as_str).collect::<Vec<_>>());
        for (name, value) in self.query {
            url.query_pairs_mut().append_pair(name, &value);
        }
        let (mut headers, mut key) = (self.headers, None);
        match (self.kind, client.session_index()) {
            (Kind::Read, _) => headers.extend(client.read_headers()),
            (Kind::DefaultRead, 0) => {}
            (Kind::DefaultRead, index) => headers.extend([(header::MIN_INDEX, index.into())]),
            (Kind::Write, _) => key = self.key.or_else(|| Some(client.unused_key())),
        }
        Call { method: self.method, url, headers, body: self.body, key }
    }
}

impl<T: DeserializeOwned> Request for Parts<T> {
    type Reply = T;

    fn into_parts(self) -> Self {
        self
    }
}
