//! The public items of the internal crates, under their released paths.
//!
//! Each item is named, because the crates also share items that must stay free to change.

pub mod facade {
    //! The facade: one address for the whole store.

    pub use pygmy_facade::{Facade, Settings};
}

pub mod shop {
    //! The interactive shop of `pygmy shop`.

    pub use crate::cli::local::shop::{Input, Pipe, Shop, Terminal};
}

pub mod http {
    //! The HTTP server that nodes and facades share, and the handlers of a node.

    pub mod app {
        //! The interface between a listener and its application: one call for each request.

        pub use pygmy_http::app::{Answer, App};
    }

    pub mod event_stream {
        //! The headers of requests and replies for server-sent events, from the client's crate.

        pub use pygmy_http::event_stream::{
            CONTENT_TYPE_EVENTS, LAST_EVENT_ID, is_wanted, takes_gzip,
        };
    }

    pub mod frames {
        //! Requests and replies as frames: how a facade forwards short ones, which are nearly all.

        pub use pygmy_http::frames::{
            Frames, PATH, PROTOCOL, REPLY_BODY_MAX, REPLY_BYTES_MAX, REQUEST_BODY_MAX,
            WRITE_BODY_MAX, decode_reply, decode_request, encode_reply, encode_request,
            with_frames,
        };
    }

    pub mod host {
        //! Validation of the `Host` header (RFC 9112, section 3.2), which hyper leaves to its user.

        pub use pygmy_http::host::check;
    }

    pub mod legacy_removed {
        //! Removed endpoints of the legacy API, for nodes and facades.

        pub use pygmy_http::legacy_removed::{buy_switched_off, buy_unavailable, replaced};
    }

    pub mod node {
        //! The REST interface of a node.

        pub use pygmy_rest::{Node, Settings, app};
        #[doc(hidden)]
        pub use pygmy_rest::{ParsedItems, parse_items, write_items};
    }

    pub mod origin {
        //! Cross-origin requests: which web pages may change something here, and CORS.

        pub use pygmy_http::origin::{DECIDED_BY, EXPOSED, Origins};
    }

    pub mod problem {
        //! All errors of the HTTP interface: one enum of codes, one table, one document (RFC 9457).

        pub use pygmy_http::problem::{
            ApiError, CONTENT_TYPE_PROBLEM, Code, no_route, wrong_method,
        };
    }

    pub mod rate_limit {
        //! Rate limits: a token bucket for each client.

        pub use pygmy_http::rate_limit::{Counted, RateLimit, Settings};
    }

    pub mod request_id {
        //! The id of a request: from the client or random, and the same in the reply and in each
        //! log line.

        pub use pygmy_http::request_id::{RequestId, around, current, text};
    }

    pub mod serve {
        //! The accept loop of each listener, its limits and its graceful stop.

        pub use pygmy_http::serve::{Limits, serve};
    }

    pub mod unread {
        //! Request bodies that the handler did not read to the end.

        pub use pygmy_http::unread::around;
    }

    /// The former name of [`legacy_removed`].
    #[deprecated(note = "use `http::legacy_removed`")]
    pub mod seed_gone {
        pub use super::legacy_removed::{buy_switched_off, buy_unavailable, replaced};
    }
}
