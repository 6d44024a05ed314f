//! The query parameters and headers that endpoints share.

use pygmy_client::api::{IDEMPOTENCY_KEY_BYTES_MAX, PAGE_LIMIT_DEFAULT, PAGE_LIMIT_MAX};
use utoipa::{
    IntoParams,
    openapi::{
        path::{self, ParameterIn},
        schema::ObjectBuilder,
    },
};

use crate::query::{
    Choice, Custom, Kind, Number, Parameter, Switch, Text, choice, custom, describe, number,
    query_parameters, schema, switch, text, time,
};

query_parameters! {
    /// The filters by origin.
    pub(crate) Source {
        /// Only what the token with this name has written.
        ACTOR: Text = text("actor").form_field();
        /// Only what belongs to this sales channel.
        CHANNEL: Text = text("channel").form_field();
    }

    /// The filter by place.
    pub(crate) Location {
        /// Only what is at this location; in a ledger, its movements.
        LOCATION: Text = text("location").form_field();
    }

    /// A page of a listing.
    pub(crate) Page {
        /// The maximum number of rows on the page.
        LIMIT: Number =
            number("limit", 1..=PAGE_LIMIT_MAX as u64).or(PAGE_LIMIT_DEFAULT as u64).form_field();
        /// The `next_cursor` of the previous page.
        CURSOR: Text = text("cursor").with_schema(|| schema::text().min_length(Some(1)));
    }

    /// A period of the journal.
    pub(crate) Period {
        /// Only rows from this time on. A date means its first moment.
        FROM: Text = time("from");
        /// Only rows before this time. A date means its first moment.
        TO: Text = time("to");
        /// The time zone of dates, such as `Europe/Berlin`. Default: that of the store.
        TIME_ZONE: Text = text("time_zone").form_field();
    }

    /// The dry run of a write.
    pub(crate) DryRun {
        /// `true`: report the effect, but change nothing.
        DRY_RUN: Switch = switch("dry_run", false);
    }
}

/// The location to which orders or reservations are bound.
pub(crate) const PICKUP_LOCATION: Parameter<Text> = text("pickup_location").form_field();

// The freshness of a read. Each of these parameters can also be sent as a header.
pub(crate) const CONSISTENCY: Parameter<Choice> =
    choice("consistency", &["linearizable", "session", "stale"]);
pub(crate) const MIN_INDEX: Parameter<Custom<u64>> = any_number("min_index");
pub(crate) const MAX_STALENESS_MS: Parameter<Custom<u64>> = any_number("max_staleness_ms");

const fn any_number(name: &'static str) -> Parameter<Custom<u64>> {
    let parse = |text: &str| text.parse().map_err(|_| format!("{text:?} is not a number"));
    custom(name, parse, schema::any_number)
}

/// The parameters and headers for the freshness of a read with this default consistency.
fn freshness(default: &'static str) -> Vec<path::Parameter> {
    let consistency = CONSISTENCY.or(default);
    let alternative = "Alternative to the query parameter, which has precedence.";
    vec![
        consistency.describe(
            "`linearizable`: the reply reflects every write that was confirmed before the request. \
             `session`: it reflects at least `min_index`. `stale`: it reflects the state of the \
             replica.",
        ),
        MIN_INDEX.describe(
            "With `session`: the lowest index to answer from, the `Pygmy-Index` of an earlier \
             reply.",
        ),
        MAX_STALENESS_MS.describe(
            "With `stale`: the maximum age of the state in milliseconds. The reply reflects every \
             write that was confirmed earlier than that.",
        ),
        header("Pygmy-Consistency", alternative, consistency.kind.schema()),
        header("Pygmy-Min-Index", alternative, MIN_INDEX.kind.schema()),
        header("Pygmy-Max-Staleness-Ms", alternative, MAX_STALENESS_MS.kind.schema()),
    ]
}

/// The freshness of a read. Default: linearizable.
pub(crate) enum Read {}

impl IntoParams for Read {
    fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<path::Parameter> {
        freshness("linearizable")
    }
}

/// The freshness of a read. Default: stale.
pub(crate) enum ReadStale {}

impl IntoParams for ReadStale {
    fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<path::Parameter> {
        freshness("stale")
    }
}

/// Declares types that stand for sets of headers in `params(...)`.
macro_rules! headers {
    ($($(#[$doc:meta])* $name:ident: $($header:expr),+;)+) => {$(
        $(#[$doc])*
        pub(crate) enum $name {}

        impl IntoParams for $name {
            fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<path::Parameter> {
                // Not generic, so that its code is not repeated for each operation.
                #[inline(never)]
                fn list() -> Vec<path::Parameter> {
                    vec![$($header),+]
                }
                list()
            }
        }
    )+};
}

headers! {
    /// The headers of every write.
    Write:
        header(
            "Idempotency-Key",
            "Makes retries safe: a repeated request with the same key is applied once only, and \
             the first reply is returned again. Use a new key for each attempt of the customer, \
             and the same key for each retry of your program.",
            schema::text()
                .min_length(Some(1))
                .max_length(Some(IDEMPOTENCY_KEY_BYTES_MAX))
                .pattern(Some(r"^[\x21-\x7e]+$")),
        ),
        header(
            "Pygmy-Retry-Since",
            "On a retry after `unknown` or a lost reply: a `Pygmy-Index` from before the first \
             attempt. It needs that attempt's key. Then the write is not applied twice even if the \
             key is forgotten, and each refusal that is not recorded has the outcome `unknown`.",
            schema::any_number(),
        ),
        header(
            "Pygmy-Since",
            "On a first attempt: any recent `Pygmy-Index`. The request is refused if it is delayed \
             until later keys are forgotten.",
            schema::any_number(),
        ),
        header(
            "Pygmy-Timeout-Ms",
            "The time that the client waits for the reply, in milliseconds. The server replies \
             within this time, with an error if there is no outcome yet. Its own timeout applies \
             if that is shorter.",
            schema::any_number(),
        );
    /// Writes only if the object has one of the given versions.
    IfMatch:
        header(
            "If-Match",
            "`ETag`s: write only if the object still has one of these versions. `*`: write only if \
             it exists. Weak tags are accepted. Cannot be combined with `If-None-Match`.",
            schema::text().pattern(Some(TAGS)),
        );
    /// Reads only if the object has one of the given versions.
    IfMatchRead:
        header(
            "If-Match",
            "`ETag`s, or `*`: 412 if none matches.",
            schema::text().pattern(Some(TAGS)),
        );
    /// Writes only if the object does not exist.
    IfAbsent:
        header(
            "If-None-Match",
            "`*`: write only if the object does not exist. Cannot be combined with `If-Match`.",
            schema::text().enum_values(Some(["*"])),
        );
    /// Reads only if the object has another version than the given ones.
    IfNoneMatch:
        header("If-None-Match", "`ETag`s, or `*`: 304 if one matches.", schema::text());
}

/// `*`, or entity tags separated by commas.
const TAGS: &str = r#"^(\*|(W/)?"[\x21\x23-\x7e]+"([ \t]*,[ \t]*(W/)?"[\x21\x23-\x7e]+")*)$"#;

fn header(name: &str, description: &str, schema: ObjectBuilder) -> path::Parameter {
    describe(ParameterIn::Header, name, description, schema)
}
