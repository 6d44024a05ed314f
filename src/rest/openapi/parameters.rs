//! Parameters that endpoints share, with the limits that `extract` checks.

use pygmy_client::api::{
    AMOUNT_MAX, Consistency, IDEMPOTENCY_KEY_BYTES_MAX, IMPORT_MAP_BYTES_MAX, PAGE_LIMIT_DEFAULT,
    PAGE_LIMIT_MAX,
};
use pygmy_storage::{
    model::{OrderStatus, ReservationStatus},
    query::search,
};
use pygmy_table::DecimalMark;
use serde_json::{Value, json};
use utoipa::{
    IntoParams,
    openapi::{
        Required,
        path::{Parameter, ParameterBuilder, ParameterIn},
        schema::{KnownFormat, Object, ObjectBuilder, SchemaFormat, Type},
    },
};

/// The maximum time that a request for a page of changes can wait for one.
pub(crate) const WAIT_MS_MAX: u64 = 10_000;

/// What can be exported. The first is the default.
pub(crate) const EXPORTS: [&str; 7] =
    ["items", "orders", "journal", "ledger", "sales", "stock", "differences"];

/// Declares types that stand for sets of parameters in `params(...)`.
macro_rules! parameters {
    ($($(#[$doc:meta])* $name:ident: $($parameter:expr),+;)+) => {$(
        $(#[$doc])*
        pub(crate) enum $name {}

        impl IntoParams for $name {
            fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<Parameter> {
                // Not generic, so that its code is not repeated for each operation.
                #[inline(never)]
                fn list() -> Vec<Parameter> {
                    vec![$($parameter),+]
                }
                list()
            }
        }
    )+};
}

parameters! {
    /// The filters by origin.
    Source:
        query("actor", "Only what the token with this name has written.", text()),
        query("channel", "Only what belongs to this sales channel.", text());
    /// The filter by place.
    Location:
        query("location", "Only what is at this location; in a ledger, its movements.", text());
    /// One of the counts that withhold units of an item.
    WhichCount:
        query(
            "location",
            "The `location` of the count, as in `withheld_by`.",
            text().pattern(Some("^[A-Za-z0-9_-]{1,64}$")),
        ),
        query("happened_at", "Its `happened_at`.", time());
    /// The location of a file's rows.
    SheetLocation: query("location", "For a file: the field `location`.", text());
    /// Whether the further units in a file are new.
    NewGoods: query("new_goods", "For a file: the field `new_goods`.", flag());
    /// A transfer in a file.
    Transfer:
        query("from", "For a file: the field `from`.", text()),
        query("to", "For a file: the field `to`.", text()),
        query("already_moved", "For a file: the field `already_moved`.", flag());
    /// A correction in a file.
    Replace: query("replace", "For a file: the field `replace`.", flag());
    /// An expected delivery in a file, or one that fulfils an order.
    Expected:
        query("expected", "For a file: the field `expected`.", flag()),
        query("order", "For a file: the field `order`.", text());
    /// A part of a count in a file, or a full count.
    Count:
        query("saved_at", "For a file: the field `saved_at`.", text()),
        query("part", "For a file: the field `part`.", text()),
        query("full", "For a file: the field `full`.", flag()),
        query("cursor", "For a file: the field `cursor`.", text());
    /// The filters of a list of deliveries, transfers or counts.
    Papers:
        query("reference", "Only the one with this reference, whatever its status.", text()),
        query("location", "Only what has happened at this location.", text()),
        query("open", "`true`: the expected deliveries, or the open counts.", flag());
    /// The rows of an item's ledger.
    Ledger: query("sales", "`false`: leave out the rows of sales.", flag());
    /// The rows of a report of sales.
    Groups:
        query(
            "by",
            "What sales are grouped by, separated by commas. Default: `item`.",
            text().pattern(Some("^(item|channel|location|day)(,(item|channel|location|day))*$")),
        );
    /// A delivery or a count in a file.
    Sheet:
        query("reference", "For a file: the field `reference`.", text()),
        query("happened_at", "For a file: the field `happened_at`.", time()),
        query(
            "map",
            "The columns of a file, as in `Code=sku,Found=quantity`.",
            text().max_length(Some(IMPORT_MAP_BYTES_MAX)),
        ),
        query("encoding", "The encoding of a file, such as `windows-1252`.", text()),
        query("decimal", "The mark before decimals.", text().enum_values(Some(DecimalMark::NAMES)));
    /// The freshness of a read. Default: linearizable.
    Read:
        query("consistency", LEVEL, level(Consistency::Linearizable)),
        query("min_index", MIN_INDEX, number(0, None)),
        query("max_staleness_ms", MAX_STALENESS, number(0, None)),
        header("Pygmy-Consistency", HEADER_FORM, level(Consistency::Linearizable)),
        header("Pygmy-Min-Index", HEADER_FORM, number(0, None)),
        header("Pygmy-Max-Staleness-Ms", HEADER_FORM, number(0, None));
    /// The freshness of a read. Default: stale.
    ReadStale:
        query("consistency", LEVEL, level(Consistency::Stale)),
        query("min_index", MIN_INDEX, number(0, None)),
        query("max_staleness_ms", MAX_STALENESS, number(0, None)),
        header("Pygmy-Consistency", HEADER_FORM, level(Consistency::Stale)),
        header("Pygmy-Min-Index", HEADER_FORM, number(0, None)),
        header("Pygmy-Max-Staleness-Ms", HEADER_FORM, number(0, None));
    /// A page of a listing.
    Page:
        limit(),
        query("cursor", "The `next_cursor` of the previous page.", text().min_length(Some(1)));
    /// The filters and the order of a list of items.
    Items:
        query("topic", "Only items with exactly this topic.", text()),
        query("sku", "Only the item with exactly this SKU.", text()),
        query(
            "ids",
            "The items with these numbers, separated by commas, in this order: up to 1,000 on one \
             page. Unknown ones are left out. Allows no other filter.",
            text().pattern(Some("^[0-9]+(,[0-9]+)*$")),
        ),
        query("skus", "Like `ids`, by SKU. Within a SKU, `,` is `%2C` and `%` is `%25`.", text()),
        query("code", "The item with this SKU, or else with this code. Like `ids`.", text()),
        query("active", "Only items that are for sale, or only the others.", flag()),
        query(
            "q",
            "Only items whose title, topic or SKU has words that begin with these, in any order. \
             Case and accents are ignored. Also the item with exactly this code.",
            text().min_length(Some(1)).max_length(Some(search::QUERY_BYTES_MAX)),
        ),
        query("reorder", "Only items at or below their reorder point, or only the others.", flag()),
        query(
            "below_zero",
            "Only items with a shelf below zero or with withheld units, or only the others.",
            flag(),
        ),
        query(
            "location",
            "Only items with units or a safety stock at this location. With `in_stock`, \
             `available_below` or `reorder`, these judge the units that are available there.",
            text(),
        ),
        query(
            "refill_from",
            "With `location`: only items that are sold out or low there, and that this location \
             can send; `*` for any. Their `locations` have the units as `refill`.",
            text(),
        ),
        query("in_stock", "Only items that have available units, or only those without.", flag()),
        query(
            "available_below",
            "Only items with fewer available units: those to be ordered again.",
            number(1, Some(AMOUNT_MAX)),
        ),
        query("sort", "The sort key. A leading `-` sorts in descending order.", sort());
    /// The filters of a list of orders.
    Orders:
        query("item", "Only orders with a line of this item.", number(0, None)),
        query("sku", "In place of `item`: the item that has this SKU now.", text()),
        query(
            "fulfillment",
            "Only orders that are ready, or only those that wait for stock. Without \
             `pickup_location`, the ready ones are those that are to be packed.",
            text().enum_values(Some(["ready", "waiting"])),
        ),
        query("pickup_location", "Only open orders that are bound to this location.", text()),
        query(
            "unknown_sku",
            "Only channel orders whose sales wait for an item with this SKU; `*` for any.",
            text(),
        ),
        query("customer", "Only orders with exactly this customer.", text()),
        query(
            "customer_contains",
            "Only orders whose customer contains each word of this text. Case and accents are \
             ignored. A request searches about 65,000 orders, so a page can be empty and still \
             have a `next_cursor`.",
            text().min_length(Some(1)),
        ),
        query("reference", "Only orders with exactly this reference.", text()),
        query(
            "status",
            "Only orders with this status.",
            text().enum_values(Some(OrderStatus::NAMES)),
        ),
        query("label", "Only orders with exactly this label.", text()),
        query("from", FROM, time()),
        query("to", TO, time()),
        query("time_zone", TIME_ZONE, text()),
        query(
            "sort",
            "`id`: the oldest orders first; `-id`: the newest first.",
            text().enum_values(Some(["id", "-id"])).default(Some(json!("id"))),
        );
    /// A period of the journal.
    Period:
        query("from", "Only rows from this time on. A date means its first moment.", time()),
        query("to", "Only rows before this time. A date means its first moment.", time()),
        query("time_zone", TIME_ZONE, text());
    /// The filters of a list of reservations.
    Reservations:
        query("customer", "Only reservations of exactly this customer.", text()),
        query("reference", "Only reservations with exactly this reference.", text()),
        query("pickup_location", "Only held reservations that are bound to this location.", text()),
        query("short", "Only reservations that have lost units, or only the others.", flag()),
        query(
            "status",
            "Only reservations with this status.",
            text().enum_values(Some(ReservationStatus::NAMES)),
        );
    /// A page of changes.
    Changes:
        query(
            "after",
            "The log index after which to begin. Default: the newest index of the replica.",
            number(0, None),
        ),
        query(
            "kinds",
            "Only changes of these kinds, separated by commas.",
            text().pattern(Some(KINDS)),
        ),
        limit(),
        query(
            "ids",
            "For a live feed. With `cluster`, the id of an event also names the cluster, so that \
             a restored store refuses to resume the feed.",
            text().enum_values(Some(["index", "cluster"])),
        ),
        query(
            "wait_ms",
            "If there is no change yet: the time to wait for one, in milliseconds.",
            number(0, Some(WAIT_MS_MAX)),
        );
    /// The dry run of a write.
    DryRun: query("dry_run", "`true`: report the effect, but change nothing.", flag());
    /// The options of an import.
    Import:
        query("dry_run", "`true`: report the effect of the file, but change nothing.", flag()),
        query(
            "stock",
            "`new`: use the stock in the file for new items only; `set`: for every item.",
            text().enum_values(Some(["new", "set"])).default(Some(json!("new"))),
        ),
        query(
            "own_catalog",
            "`true`: the file is no supplier's delivery. Without it, a table such as \
             `SKU,Name,Price,Qty` is refused if it changes a title or a price.",
            flag(),
        ),
        query(
            "unchanged_since",
            "With `stock=set`: the `Pygmy-Index` of a dry run. An item that was sold or changed \
             after it keeps its stock, and counts in `stock_kept`.",
            number(0, None),
        ),
        query(
            "map",
            "The fields of columns with names of their own, as `COLUMN=FIELD`, separated by \
             commas. An empty field leaves the column out. Fields are `id`, `title`, `topic`, \
             `price_cents`, `price`, `stock` and `sku`.",
            text().max_length(Some(IMPORT_MAP_BYTES_MAX)),
        ),
        query(
            "encoding",
            "The encoding of the text, such as `windows-1252`. Default: by its byte order mark or \
             its content.",
            text(),
        ),
        query(
            "decimal",
            "The mark before decimals. Default: as the numbers of the file show.",
            text().enum_values(Some(DecimalMark::NAMES)),
        );
    /// The options of an export.
    Export:
        query(
            "format",
            "The file format.",
            text().enum_values(Some(["csv", "ndjson"])).default(Some(json!("csv"))),
        ),
        query(
            "what",
            "The exported collection.",
            text()
                .enum_values(Some(EXPORTS))
                .default(Some(json!("items"))),
        ),
        query("from", "Only orders, or rows of journal or ledger, from this time on.", time()),
        query(
            "to",
            "Only orders, or rows of journal or ledger, before this time; the stock at this time.",
            time(),
        ),
        query("reference", "For `differences`: the reference of the count.", text()),
        query("time_zone", TIME_ZONE, text()),
        query(
            "for",
            "`exchange`: exact, to be imported again. `spreadsheet`: CSV with a byte order mark, \
             amounts in place of cents, and `'` before texts that a spreadsheet would change.",
            text().enum_values(Some(["exchange", "spreadsheet"])).default(Some(json!("exchange"))),
        ),
        query(
            "decimal",
            "For spreadsheets: the mark before decimals. With `comma`, semicolons separate the \
             cells.",
            text().enum_values(Some(DecimalMark::NAMES)).default(Some(json!("point"))),
        );
    /// The headers of every write.
    Write:
        header(
            "Idempotency-Key",
            "Makes retries safe: a repeated request with the same key is applied once only, and \
             the first reply is returned again. Use a new key for each attempt of the customer, \
             and the same key for each retry of your program.",
            text()
                .min_length(Some(1))
                .max_length(Some(IDEMPOTENCY_KEY_BYTES_MAX))
                .pattern(Some(r"^[\x21-\x7e]+$")),
        ),
        header(
            "Pygmy-Retry-Since",
            "On a retry after `unknown` or a lost reply: a `Pygmy-Index` from before the first \
             attempt. It needs that attempt's key. Then the write is not applied twice even if the \
             key is forgotten, and each refusal that is not recorded has the outcome `unknown`.",
            number(0, None),
        ),
        header(
            "Pygmy-Since",
            "On a first attempt: any recent `Pygmy-Index`. The request is refused if it is delayed \
             until later keys are forgotten.",
            number(0, None),
        ),
        header(
            "Pygmy-Timeout-Ms",
            "The time that the client waits for the reply, in milliseconds. The server replies \
             within this time, with an error if there is no outcome yet. Its own timeout applies \
             if that is shorter.",
            number(0, None),
        );
    /// Writes only if the object has one of the given versions.
    IfMatch:
        header(
            "If-Match",
            "`ETag`s: write only if the object still has one of these versions. `*`: write only if \
             it exists. Weak tags are accepted. Cannot be combined with `If-None-Match`.",
            text().pattern(Some(TAGS)),
        );
    /// Reads only if the object has one of the given versions.
    IfMatchRead:
        header("If-Match", "`ETag`s, or `*`: 412 if none matches.", text().pattern(Some(TAGS)));
    /// Writes only if the object does not exist.
    IfAbsent:
        header(
            "If-None-Match",
            "`*`: write only if the object does not exist. Cannot be combined with `If-Match`.",
            text().enum_values(Some(["*"])),
        );
    /// Reads only if the object has another version than the given ones.
    IfNoneMatch:
        header("If-None-Match", "`ETag`s, or `*`: 304 if one matches.", text());
    /// The parameters of a health check.
    Probe:
        query("verbose", "If present, also without a value: list each check.", text()),
        query("exclude", "Checks to ignore, separated by commas.", text());
}

const LEVEL: &str = "`linearizable`: the reply reflects every write that was confirmed before the \
                     request. `session`: it reflects at least `min_index`. `stale`: it reflects \
                     the state of the replica.";
const MIN_INDEX: &str =
    "With `session`: the lowest index to answer from, the `Pygmy-Index` of an earlier reply.";
const MAX_STALENESS: &str = "With `stale`: the maximum age of the state in milliseconds. The reply \
                             reflects every write that was confirmed earlier than that.";
/// One or more kinds of changes, separated by commas.
const KINDS: &str = "^(item|order|reservation|policy)(,(item|order|reservation|policy))*$";
/// `*`, or entity tags separated by commas.
const TAGS: &str = r#"^(\*|(W/)?"[\x21\x23-\x7e]+"([ \t]*,[ \t]*(W/)?"[\x21\x23-\x7e]+")*)$"#;
const FROM: &str = "Only orders placed at this time or later. A date means its first moment.";
const TO: &str = "Only orders placed before this time. A date means its first moment.";
const TIME_ZONE: &str =
    "The time zone of dates, such as `Europe/Berlin`. Default: that of the store.";
const HEADER_FORM: &str = "Alternative to the query parameter, which has precedence.";

fn query(name: &str, description: &str, schema: impl Into<Object>) -> Parameter {
    parameter(ParameterIn::Query, name, description, schema.into())
}

fn header(name: &str, description: &str, schema: impl Into<Object>) -> Parameter {
    parameter(ParameterIn::Header, name, description, schema.into())
}

fn parameter(place: ParameterIn, name: &str, description: &str, schema: Object) -> Parameter {
    ParameterBuilder::new()
        .name(name)
        .parameter_in(place)
        .required(Required::False)
        .description(Some(description))
        .schema(Some(schema))
        .build()
}

fn limit() -> Parameter {
    let rows = number(1, Some(PAGE_LIMIT_MAX as u64)).default(Some(json!(PAGE_LIMIT_DEFAULT)));
    query("limit", "The maximum number of rows on the page.", rows)
}

fn level(default: Consistency) -> ObjectBuilder {
    let levels = [Consistency::Linearizable, Consistency::Session, Consistency::Stale];
    text()
        .enum_values(Some(levels.map(Consistency::as_str)))
        .default(Some(Value::from(default.as_str())))
}

fn flag() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::Boolean)
}

fn sort() -> ObjectBuilder {
    let sorts = [
        "id",
        "-id",
        "title",
        "-title",
        "price",
        "-price",
        "updated",
        "-updated",
        "available",
        "-available",
    ];
    text().enum_values(Some(sorts)).default(Some(json!("id")))
}

fn time() -> ObjectBuilder {
    text().format(Some(SchemaFormat::KnownFormat(KnownFormat::DateTime)))
}

fn text() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String)
}

/// An unsigned 64-bit integer. Without `max`, `document::finish` adds the largest one.
fn number(min: usize, max: Option<u64>) -> ObjectBuilder {
    let max = max.and_then(|max| usize::try_from(max).ok());
    ObjectBuilder::new()
        .schema_type(Type::Integer)
        .format(Some(SchemaFormat::KnownFormat(KnownFormat::Int64)))
        .minimum(Some(min))
        .maximum(max)
}
