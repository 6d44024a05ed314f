# Generated from the OpenAPI document by `make client-types`. Do not edit.

from __future__ import annotations

from datetime import datetime
from typing import Any, Literal, NotRequired, TypeAlias, TypedDict


class Advice(TypedDict):
    """A part of a message, which a program can replace with its own words or with a button."""

    code: str
    """A stable name. Later versions may add names."""
    text: str
    """As it stands in the message."""


class ArchiveStatus(TypedDict):
    """How far the archive of the log reaches, as the leader has reported it."""

    lag_ms: int
    """The writes of at most this many milliseconds are missing in the archive."""
    restorable_index: NotRequired[int | None]
    """The log index of that write."""
    restorable_time: NotRequired[str | None]
    """The time of the newest write that a restore can reach; null before the first base backup."""


class Bought(TypedDict):
    """`GET /buy/{n}/`: the item after the sale. Empty if the item does not exist."""

    Cost: NotRequired[str | None]
    """The price in whole units: `12` or `12.50`."""
    ItemNumber: NotRequired[str | None]
    Result: NotRequired[str | None]
    """`1`: sold. `0`: not sold, because the item is sold out or the store is unavailable."""
    Stock: NotRequired[str | None]
    Time: NotRequired[str | None]
    """An HTTP date."""
    Title: NotRequired[str | None]
    Topic: NotRequired[str | None]


class Change(TypedDict):
    """A change of an item, an order, a reservation or the policy."""

    actor: NotRequired[str | None]
    """The token that has written it."""
    channel: NotRequired[str | None]
    """The sales channel."""
    event: NotRequired[str | None]
    """What has happened, such as `sold`, `shipped` or `returned`. Later versions may add names. Missing for changes from before feature level 8."""
    former_sku: NotRequired[str | None]
    """The SKU that the item has lost, if this change has deleted it or replaced its SKU."""
    id: int
    """The item, order or reservation number; 0 for the policy."""
    index: int
    """Log index of the change."""
    kind: str
    """`item`, `order`, `reservation` or `policy`."""
    location: NotRequired[str | None]
    """Where it has happened, if known."""
    what: str
    """`created`, `changed`, `deleted`, `cancelled`, `confirmed`, `released` or `expired`."""


class ChangePage(TypedDict):
    """`GET /v1/changes`."""

    changes: list[Change]
    """The changes, in log order."""
    next_after: int
    """The `after` of the next request."""


class ChangeStock(TypedDict):
    """`POST /v1/items/{id}/stock`: `delta`, `set` or `undo`."""

    delta: NotRequired[int | None]
    """Units to add, or to remove if negative."""
    happened_at: NotRequired[str | datetime | None]
    """When it has happened, RFC 3339 with an offset; by default now."""
    location: NotRequired[str | None]
    """Where it has happened; by default at the token's location."""
    new_goods: NotRequired[bool | None]
    """As in a delivery or a count."""
    note: NotRequired[str | None]
    """A remark for the ledger, such as the cause of a loss. At most 200 bytes in UTF-8."""
    reason: str
    """`received`, `count`, `returned` or `correction`; for a loss `damaged`, `stolen`, `sent_back` (to the supplier) or `given_away`."""
    reference: NotRequired[str | None]
    """The caller's own reference, kept in the ledger. At most 200 bytes in UTF-8."""
    set: NotRequired[int | None]
    """The units on hand, including those that are sold and not shipped. Also named `on_hand`."""
    undo: NotRequired[int | None]
    """The `index` of a write-off in the item's ledger, which is taken back as of its time and location. It needs that write-off's `reason`. With it, `delta` is what that write-off should have been, and the only other field is `note`."""
    unique_reference: NotRequired[bool | None]
    """Unless it is `false`, the item gets only one change with this `reason` and `reference`."""


class ChannelHoldLine(TypedDict):
    """The wanted units of a SKU. Lines of one SKU add up."""

    backorder: NotRequired[bool | None]
    """Whether missing units are back-ordered, up to the item's `backorder_limit` if it has one. Without it, only that limit allows them."""
    quantity: int
    """Units."""
    sku: str
    """The SKU. At most 200 bytes in UTF-8."""


class ChannelOrderLine(TypedDict):
    """The booked units of an item."""

    item: int
    """The item number."""
    quantity: int
    """Sold units."""
    restocked: int
    """Shipped units that are on the shelf again."""
    shipped: int
    """Units that have left the shelf."""
    sku: str
    """The reported SKU."""
    waiting: int
    """Unshipped units that wait for stock."""


class ChannelRefusal(TypedDict):
    """The requests of a token that were refused with one code."""

    code: str
    """The `code` of the problem, or `late_booking` for a waiting sale that cannot be booked."""
    count: int
    """The number of requests since `first_at`."""
    detail: str
    """The beginning of the newest one's `detail`."""
    first_at: str
    """The time of the first one after a day without any, RFC 3339 UTC."""
    last_at: str
    """The time of the newest one, RFC 3339 UTC."""


class ChannelReportLine(TypedDict):
    """The units of a SKU. Its lines add up, and their sums have `restocked` ≤ `shipped` ≤ `quantity`."""

    happened_at: NotRequired[str | datetime | None]
    """When all shipped and restocked units of this line have moved, RFC 3339 with an offset."""
    location: NotRequired[str | None]
    """Where all shipped and restocked units of this line have moved."""
    quantity: int
    """Sold units, with the shipped and returned ones, and without the cancelled ones."""
    restocked: NotRequired[int]
    """Shipped units that are on the shelf again."""
    shipped: NotRequired[int]
    """Units that have left the shelf, even if they have come back."""
    sku: str
    """The SKU. At most 200 bytes in UTF-8."""


class Check(TypedDict):
    """One check of a `Verification`."""

    detail: str
    """The checked number of records, or the differences."""
    name: str
    """The name of the check."""
    ok: bool
    """Whether it passed."""


class ClusterSettings(TypedDict):
    """`GET /v1/cluster/settings`. Each member follows them, also one that joins later."""

    archive_to: NotRequired[str | None]
    """The target of the log archive: an absolute directory or `s3://BUCKET/FOLDER`."""
    backup_interval_s: NotRequired[int]
    """Seconds between scheduled backups."""
    backup_to: NotRequired[str | None]
    """The target of scheduled backups: an absolute directory or `s3://BUCKET/FOLDER`."""
    channel_silence_days: NotRequired[int]
    """Days after which a token that no longer reports sales is a warning."""
    encrypt_to: NotRequired[list[str]]
    """The age recipients that can decrypt backups and archive; empty for no encryption."""
    encryption_declined: NotRequired[bool]
    """Whether the operator has declined encryption, by setting an empty `encrypt_to`."""
    keep_days: NotRequired[int]
    """Days for which backups and archive are kept."""
    preferred_leaders: NotRequired[list[str]]
    """The names of the members that should lead; empty if all are equal."""
    require_backup: NotRequired[bool]
    """Whether a store without archive and scheduled backups is a warning."""
    require_token: NotRequired[bool]
    """Whether each member requires tokens, whatever its file says."""


class ClusterSettingsPatch(TypedDict):
    """`PATCH /v1/cluster/settings`, and its reply. A missing field keeps its value."""

    archive_to: NotRequired[str | None]
    """The target of the log archive; null ends it. At most 1024 bytes in UTF-8."""
    backup_interval_s: NotRequired[int]
    """Seconds between scheduled backups."""
    backup_to: NotRequired[str | None]
    """The target of scheduled backups; null ends them. At most 1024 bytes in UTF-8."""
    channel_silence_days: NotRequired[int]
    """Days after which a token that no longer reports sales is a warning."""
    encrypt_to: NotRequired[list[str]]
    """The age recipients, each like `age1...`. An empty list declines encryption. A target needs one of the two, in this request or an earlier one."""
    keep_days: NotRequired[int]
    """Days for which backups and archive are kept."""
    preferred_leaders: NotRequired[list[str]]
    """The names of the members that should lead. An empty list makes all equal."""
    require_backup: NotRequired[bool]
    """False declines backups, so that a store without any is no warning."""
    require_token: NotRequired[bool]
    """Whether each member requires tokens. Switching it on needs a token with the scope `admin`."""


class ConfirmedLine(TypedDict):
    """The amounts for a line of a `Confirm`."""

    discount_cents: NotRequired[int | None]
    """Discount on all units of the line together, in cents."""
    item: NotRequired[int | None]
    """The item number. One of `item`, `sku` and `line` names the line."""
    line: NotRequired[int | None]
    """The position of the line, from 0. Needed if its item is in several lines."""
    sku: NotRequired[str | None]
    """The SKU that the line shows. At most 200 bytes in UTF-8."""
    tax_cents: NotRequired[int | None]
    """Tax on all units of the line together, in cents. It is a part of `tax_cents` of the order."""
    total_cents: NotRequired[int | None]
    """In place of `discount_cents`: the total of the line."""
    unit_price_cents: NotRequired[int | None]
    """The price of a unit that the customer pays, in cents. Without it, that of the reservation."""


Consistency: TypeAlias = Literal['linearizable', 'session', 'stale']
"""The consistency level of a read."""


class CreatedToken(TypedDict):
    """The reply to a `CreateToken`."""

    link: NotRequired[str | None]
    """With `sign_in_url`: the link that signs one device in, within 24 hours."""
    name: str
    """Its name."""
    qr_code: NotRequired[list[str]]
    """That link as a QR code: a text for each row, with `1` for a dark square and `0` for a light one. Draw it with a light margin of four squares."""
    secret: str
    """The value for `Authorization: Bearer`. The store cannot show it again."""


class DismissedSales(TypedDict):
    """`DELETE /v1/unknown-skus`."""

    orders: int
    """The number of orders whose sales of these SKUs no longer wait."""


class EraseCustomer(TypedDict):
    """`POST /v1/customers/erase`: removes a customer's personal data from orders and reservations."""

    cursor: NotRequired[str | None]
    """The `next_cursor` of the previous reply."""
    customer: str
    """The customer, exactly as in the orders. This field is always erased. At most 200 bytes in UTF-8."""
    metadata: NotRequired[bool]
    """`false`: keep the metadata."""
    reasons: NotRequired[bool]
    """`false`: keep the reasons of cancellations, returns and refunds."""
    reference: NotRequired[bool]
    """`false`: keep the references."""
    unshipped: NotRequired[bool]
    """`true`: also erase an order that is still to be shipped, or a held reservation."""


class EraseOrder(TypedDict):
    """`POST /v1/orders/{id}/erase`: removes the personal data from an order and its reservation. The customer is always erased."""

    metadata: NotRequired[bool]
    """`false`: keep the metadata."""
    reasons: NotRequired[bool]
    """`false`: keep the reasons of its cancellation, returns and refunds."""
    reference: NotRequired[bool]
    """`false`: keep its reference, and those of its shipments, returns and refunds."""
    unshipped: NotRequired[bool]
    """`true`: erase it even if it is still to be shipped."""


class ErasedCustomer(TypedDict):
    """The reply to an `EraseCustomer` or an `EraseOrder`."""

    next_cursor: NotRequired[str | None]
    """The `cursor` of the next request; null if nothing is left."""
    orders: int
    """Number of changed orders."""
    reservations: int
    """Number of changed reservations."""


class ExtendReservation(TypedDict):
    """`POST /v1/reservations/{id}/extend`."""

    ttl_seconds: NotRequired[int]
    """Seconds from now on until it expires. The policy sets the maximum."""


class FeatureLevel(TypedDict):
    """`POST /v1/cluster/level`, and its reply."""

    level: NotRequired[int | None]
    """The level to raise the cluster to; if left out, the highest that the replying member supports. In the reply, the level in force."""


class FieldError(TypedDict):
    """A wrong field, parameter or header of a request."""

    detail: str
    """What is wrong with it."""
    pointer: str
    """RFC 6901 JSON pointer into the body, or the name of a parameter or header."""


class FieldLimit(TypedDict):
    """The range of a number, or of the bytes of a text."""

    max: int
    """Inclusive."""
    min: int
    """Inclusive."""
    pointer: str
    """As in `errors`."""


Flags: TypeAlias = dict[str, int]
"""`GET /heartbeat/`: by name of a member, 1 if it is up and 0 if not."""


class Found(TypedDict):
    """`GET /search/{topic}/`: item numbers by title."""

    items: dict[str, str]


class HashAt(TypedDict):
    """The state hash at an index."""

    hash: str
    """The state hash there, as hex."""
    index: int
    """The log index."""


class Health(TypedDict):
    """The reply to a health check."""

    checks: NotRequired[dict[str, Any]]
    """The result of each check. Present with `verbose`, and always on a facade."""
    status: str


class IgnoredReports(TypedDict):
    """The reports of a token that had an outdated revision."""

    count: int
    """Their number since the last day without any."""
    last_at: str
    """The time of the newest one, RFC 3339 UTC."""


class ImportChange(TypedDict):
    """A field of an existing item that an import would change."""

    field: str
    """The field, such as `price_cents`, `title` or `active`."""
    id: NotRequired[int | None]
    """The number of the item."""
    line: int
    """The line of the file on which the row begins, from 1."""
    new: Any
    """Its value after the import."""
    old: Any
    """Its present value; null if the item has none."""
    sku: NotRequired[str | None]
    """The present SKU of the item."""
    title: str
    """The present title of the item."""


class ImportColumn(TypedDict):
    """A column of an imported table."""

    field: NotRequired[str | None]
    """The field that it feeds, named as `map` takes it. Missing if it feeds none. In the file of another shop, several columns can feed one field."""
    name: str
    """Its text in the header, up to 200 characters."""


class Invalidated(TypedDict):
    """`DELETE /invalidate/{n}/`."""

    invalidated: bool


class ItemCodes(TypedDict):
    """`POST /v1/items/{id}/codes`."""

    codes: list[str]
    """Barcodes or numbers of suppliers, each of 1 to 64 bytes and without `|`."""


class ItemLocation(TypedDict):
    """The units of an item at a location."""

    available: NotRequired[int | None]
    """Units that a reservation or an order with this `pickup_location` can have now."""
    bound: NotRequired[int]
    """Reserved and unshipped units that are bound to it. Missing if there are none."""
    location: str
    """The name of the location."""
    minimum: NotRequired[int]
    """The units that it should have available. Missing without a minimum."""
    on_hand: int
    """Units on its shelf."""
    pooled: bool
    """Whether reservations and orders may take these units."""
    refill: NotRequired[int]
    """In a listing with `refill_from`: the units that it should send. Missing if there are none."""
    safety_stock: NotRequired[int]
    """Units that it keeps out of `available`. Missing if there are none."""
    unbooked: NotRequired[int]
    """Units that have left although the books did not have them. Missing if there are none."""


ItemResultStatus: TypeAlias = Literal['created', 'exists', 'refused']
"""`created`; `exists`: an item has this SKU already, and was not changed; `refused`: see `detail`."""


class JournalDay(TypedDict):
    """The sums of one day in one currency."""

    amount_cents: int
    """The sum of all rows, in cents."""
    currency: NotRequired[str | None]
    """The currency, an ISO 4217 code. Missing if the store had none."""
    currency_decimals: NotRequired[int | None]
    """The decimals of its amounts. Missing if they are 2."""
    date: str
    """The date in the requested time zone, like `2026-12-18`."""
    refunds: int
    """The number of returns, refunds and cancellations."""
    refunds_cents: int
    """Their sum, in cents: 0 or negative."""
    sales: int
    """The number of sales."""
    sales_cents: int
    """Their sum, in cents."""
    tax_cents: int
    """The tax in it, in cents."""


class JournalDays(TypedDict):
    """`GET /v1/journal/days`."""

    days: list[JournalDay]
    """The days with rows, oldest first. All sums of a day are on one page."""
    next_cursor: NotRequired[str | None]
    """The `cursor` of the next page; null on the last."""


class JournalRow(TypedDict):
    """A payment or a refund. It never changes."""

    actor: NotRequired[str | None]
    """The token that has written it."""
    amount_cents: int
    """The amount that the shop gets, in cents; negative if it pays it back."""
    at: str
    """Log time, RFC 3339 UTC."""
    channel: NotRequired[str | None]
    """The sales channel."""
    currency: NotRequired[str | None]
    """The currency, an ISO 4217 code. Missing if the store had none."""
    currency_decimals: NotRequired[int | None]
    """The decimals of its amounts. Missing if they are 2."""
    happened_at: NotRequired[str | None]
    """When it has happened, RFC 3339 UTC, if the request says so."""
    id: str
    """Its identity, such as `sale-17` or `return-17-2`."""
    index: int
    """Log index: the `Pygmy-Index` of the write."""
    kind: str
    """`sale`, `return`, `refund` (without goods) or `cancellation`."""
    location: NotRequired[str | None]
    """Where it has happened, if known."""
    order: int
    """The order number."""
    tax_cents: int
    """The tax in it, in cents, with the same sign."""


class LedgerRow(TypedDict):
    """A change of an item's stock."""

    actor: NotRequired[str | None]
    """The token that has written it."""
    at: str
    """Log time of the change, RFC 3339 UTC."""
    channel: NotRequired[str | None]
    """The sales channel."""
    counted: NotRequired[int | None]
    """For a count: the units that it has found."""
    delta: int
    """Added units; removed ones if negative."""
    happened_at: NotRequired[str | None]
    """When it has happened, RFC 3339 UTC, if the request says so."""
    index: int
    """Log index of the change."""
    location: NotRequired[str | None]
    """Where it has happened, if known."""
    note: NotRequired[str | None]
    """The remark in the request that changed the stock."""
    order: NotRequired[int | None]
    """The order that has caused it."""
    other_location: NotRequired[str | None]
    """For a transfer: the location at its other end."""
    reason: str
    """`sold`, `cancelled`, `received`, `count`, `damaged`, `stolen`, `sent_back`, `given_away`, `returned`, `correction`, `restock`, `deleted` or `transfer`. With `location` also `shipped`, `unshipped` and `committed`."""
    reference: NotRequired[str | None]
    """The reference in the request that changed the stock, or that of the order."""
    reservation: NotRequired[int | None]
    """`sold`: the reservation that was confirmed."""


class LeftOutOrders(TypedDict):
    """The orders of a token whose unknown SKUs are booked only if their reports are sent again."""

    count: int
    """Their number since the last week without any."""
    first_order: int
    """The lowest number of these orders."""
    last_at: str
    """The time of the newest one's report, RFC 3339 UTC."""
    last_order: int
    """The highest number of these orders."""


class LineProblem(TypedDict):
    """A refused line of an order or a reservation."""

    available: NotRequired[int | None]
    """`out_of_stock`: available units. `customer_limit_exceeded`: those left for the customer."""
    code: str
    """`out_of_stock`, `price_changed`, `not_for_sale`, `customer_limit_exceeded` or `not_found`. Later versions may add names."""
    item: int
    """Its item."""
    line: int
    """The line, from 0."""
    price_cents: NotRequired[int | None]
    """`price_changed`: the current price of the item, in cents."""
    requested: NotRequired[int | None]
    """`out_of_stock`, `customer_limit_exceeded`: requested units, of all lines with this item together."""
    sku: NotRequired[str | None]
    """For a hold: its SKU, as the request has written it."""


class Location(TypedDict):
    """A place at which goods lie."""

    name: str
    """Its name."""
    pending: NotRequired[bool]
    """`true` until its last change of `pooled` has reached all items."""
    pooled: bool
    """Whether reservations and orders may take its goods."""
    title: NotRequired[str | None]
    """Its name for people, and in the files of other systems."""
    withhold_found: NotRequired[bool]
    """`true` if `new_goods` is `false` there by default."""


class Locations(TypedDict):
    """`GET /v1/locations`."""

    locations: list[Location]
    """`main`, and then the others by name."""


class Lookup(TypedDict):
    """`GET /lookup/{n}/`. Empty if the item does not exist."""

    Cost: NotRequired[str | None]
    """The price in whole units: `12` or `12.50`."""
    ItemNumber: NotRequired[str | None]
    Stock: NotRequired[str | None]
    Time: NotRequired[str | None]
    """An HTTP date."""
    Title: NotRequired[str | None]
    Topic: NotRequired[str | None]


class LossRow(TypedDict):
    """The losses with one reason at one location."""

    location: str
    """The location."""
    reason: str
    """`damaged`, `stolen`, `sent_back` or `given_away`."""
    units: int
    """Their units."""
    write_offs: int
    """The number of its write-offs, without those that were taken back."""


class Losses(TypedDict):
    """`GET /v1/losses`."""

    rows: list[LossRow]
    """By reason, and then by location."""


MachineRole: TypeAlias = Literal['member', 'facade']
"""What a machine is in its cluster."""


class Maintenance(TypedDict):
    """`POST /v1/cluster/maintenance`, and its reply."""

    on: bool
    """Whether writes are refused."""


class Member(TypedDict):
    """A member of a `Cluster`."""

    api: str
    """Address of the REST API, `host:port`."""
    applied_index: NotRequired[int | None]
    """The newest log index that it has, as far as the leader knows."""
    id: int
    """The Raft node id. A member that has lost its disk rejoins with a new id."""
    kind: str
    """`voter` or `learner`."""
    lag: NotRequired[int | None]
    """Entries that it lags behind the leader's log."""
    last_heard_ms: NotRequired[int | None]
    """Milliseconds since the leader last heard from it; null if it never did or there is no leader."""
    name: str
    """The member's name."""
    peer: str
    """Address for other members, `host:port`."""
    roles: list[str]
    """`catalog`, `order`: the requests that the facade sends to it."""
    up: bool
    """Whether the leader has heard from it within the failure window."""
    version: NotRequired[str | None]
    """The version of its program, if known."""


MemberAction: TypeAlias = Literal[
    'remove', 'promote', 'demote', 'transfer', 'drain', 'resume', 'restart'
]
"""A change of a member."""


class MemberChange(TypedDict):
    """`POST /v1/cluster/members`."""

    action: MemberAction
    """The change."""
    force: NotRequired[bool]
    """Accept an even number of voters, a member that lags behind, or a role without a member. A membership without a quorum is always refused."""
    member: str
    """The name of the member, or its id. At most 64 bytes in UTF-8."""


class MemberHealth(TypedDict):
    """A member, as the answering member measures it every second. All values are null if it is down or did not reply to the last call."""

    backup_age_s: NotRequired[int | None]
    """The age of its newest scheduled backup in seconds; null if it has none."""
    clock_offset_ms: NotRequired[int | None]
    """How far its clock is ahead of the members' median, in milliseconds."""
    disk: NotRequired[str | None]
    """The space on its disk: `ok`, `low` or `full`."""
    drained: NotRequired[bool | None]
    """Whether an operator has drained or is restarting it."""
    id: int
    """The Raft node id."""
    round_trip_us: NotRequired[int | None]
    """The duration of a call to it, in microseconds; null for the answering member itself."""


class MemberPurge(TypedDict):
    """The progress of one member in a `PurgeStatus`."""

    finished_index: NotRequired[int | None]
    """The log index of the newest purge that it has finished; null if it has finished none, or does not answer."""
    id: int
    """Its node id."""
    name: str
    """Its name."""
    step: NotRequired[str | None]
    """The step of its running purge, or why that is postponed. The text is for people."""
    up: bool
    """Whether it is running and takes part in the cluster."""


Metadata: TypeAlias = dict[str, str]
"""The shop's own strings by key: 4096 bytes at most, all keys and values together."""


MetadataPatch: TypeAlias = dict[str, str | None]
"""Changes of the metadata: null removes a key, others keep their values."""


class MoneyPolicy(TypedDict):
    """
    `GET` and `PUT /v1/policy/money`: the currency with its decimals.

    They are no field of `StoreCurrency`, because released programs refuse unknown fields in it.
    """

    currency: str | None
    """An ISO 4217 code such as `EUR`; null for none."""
    decimals: NotRequired[int | None]
    """The decimals of all amounts: 0, 2 or 3. With 3, `price_cents` 1250 means 1.250. Missing means 2, which is possible only for a currency that usually has two."""


NarrowScope: TypeAlias = Literal['catalog', 'checkout', 'monitoring', 'backup']
"""A permission for single routes, without `read`."""


class NewItem(TypedDict):
    """`POST /v1/items`."""

    active: NotRequired[bool | None]
    """`false`: new orders and reservations are refused."""
    backorder_limit: NotRequired[int | None]
    """Units that may be sold beyond the stock; none if left out."""
    codes: NotRequired[list[str] | None]
    """Its barcodes, and the numbers of its suppliers."""
    customer_limit: NotRequired[int | None]
    """The most units that one customer may have in orders and reservations; 0 for no limit."""
    metadata: NotRequired[Metadata | None]
    price_cents: int
    """Price in cents."""
    reorder_point: NotRequired[int | None]
    """It is to be reordered at this many available units, or fewer."""
    requires_shipping: NotRequired[bool | None]
    """Whether sold units need a shipment. Without it, that follows `track_stock`."""
    sku: NotRequired[str | None]
    """The shop's own stock keeping unit, unique among items. At most 200 bytes in UTF-8."""
    stock: NotRequired[int | None]
    """The units on hand now. Without it, the item has none, and loses the units that channel orders have reported for its SKU."""
    stock_at: NotRequired[dict[str, int]]
    """In place of `stock`: units by location."""
    title: str
    """The title. At most 1000 bytes in UTF-8."""
    topic: str
    """The topic it is listed under. At most 200 bytes in UTF-8."""
    track_stock: NotRequired[bool | None]
    """`false`: orders take no units of it, as for postage and downloads."""


class NewItemBatch(TypedDict):
    """`POST /v1/items/batch`."""

    items: list[NewItem]
    """The items, each with a `sku`."""


class NewJoinToken(TypedDict):
    """`POST /v1/cluster/join-tokens`."""

    role: MachineRole
    """What a machine becomes with it."""
    secret_hash: str
    """The BLAKE3 hash of a random secret, in hexadecimal. The caller keeps the secret."""
    ttl_seconds: int
    """The time until it expires."""
    uses: int
    """The number of machines that can join with it."""


class NewOrderLine(TypedDict):
    """One line of a `NewOrder`. Either `item` or `sku` names the item."""

    discount_cents: NotRequired[int | None]
    """Discount on all units of the line together, in cents. Only for orders."""
    expected_price_cents: NotRequired[int | None]
    """Refuse the order if the item's price is not this one."""
    item: NotRequired[int | None]
    """The item number. Required without `sku`."""
    quantity: int
    """Units, at least 1."""
    sku: NotRequired[str | None]
    """In place of `item`: the SKU that the item has when the order is placed. At most 200 bytes in UTF-8."""
    tax_cents: NotRequired[int | None]
    """Tax on all units of the line together, in cents. It is a part of `tax_cents` of the order."""
    total_cents: NotRequired[int | None]
    """In place of `discount_cents`: the total of the line."""
    unit_price_cents: NotRequired[int | None]
    """The price of a unit that the customer pays, in cents. Without it, that of the catalog. Only for orders: a reservation gets its amounts when it is confirmed."""


class NewReservation(TypedDict):
    """`POST /v1/reservations`."""

    channel: NotRequired[str | None]
    """The sales channel; without it, that of the token."""
    customer: NotRequired[str | None]
    """The customer. At most 200 bytes in UTF-8."""
    lines: list[NewOrderLine]
    """The reserved items; all lines are reserved, or none."""
    metadata: NotRequired[Metadata | None]
    pickup_location: NotRequired[str | None]
    """Binds all units to this location, where the customer gets them; without it, to the pool."""
    reference: NotRequired[str | None]
    """The caller's own reference. At most 200 bytes in UTF-8."""
    separate_lines: NotRequired[bool]
    """`true`: lines of the same item stay apart, each with its own amounts. Otherwise they are merged."""
    ttl_seconds: NotRequired[int]
    """Seconds until it expires. The policy sets the maximum, but a bound one may last 14 days."""


class OpenOrderGroup(TypedDict):
    """The open orders of one channel that wait for the same work at one location."""

    channel: NotRequired[str | None]
    """Their channel; missing without one."""
    fulfillment: str
    """`to_ship`, `to_collect` or `waiting`, as in the filter `fulfillment`."""
    fulfillment_location: str
    """Where they are collected or shipped."""
    oldest_at: str
    """The time of the sale of the first one, RFC 3339 UTC."""
    orders: int
    """Their number."""


class OpenOrders(TypedDict):
    """`GET /v1/open-orders`."""

    groups: list[OpenOrderGroup]
    """By work, then by location, then by channel."""


class OrderAddition(TypedDict):
    """What an edit has added to an order. The order's own amounts include it."""

    actor: NotRequired[str | None]
    """The token that has written it."""
    at: str
    """Log time of the edit, RFC 3339 UTC."""
    index: int
    """Log index of the edit. The refund for its removed units has the same."""
    lines: list[int]
    """The positions of its lines in the order."""
    reference: NotRequired[str | None]
    """The caller's own reference."""
    tax_cents: int
    """The tax in that amount, in cents."""
    total_cents: int
    """What the customer pays for it, in cents."""


class OrderLine(TypedDict):
    """
    One line of an order or a reservation.

    If the shop gave amounts, `total_cents` is `quantity` × `unit_price_cents` − `discount_cents`. A number of units is missing if it is 0.
    """

    backordered: NotRequired[int | None]
    """Units that wait for stock."""
    cancelled: NotRequired[int | None]
    """Units that were cancelled by themselves, not with the order."""
    catalog_price_cents: NotRequired[int | None]
    """The price of one unit in the catalog at the time of the sale, in cents. Like `discount_cents` and `total_cents`, missing if the shop gave no amounts for the order."""
    discount_cents: NotRequired[int | None]
    """Discount on all units of the line together, in cents."""
    item: int
    """The item number."""
    quantity: int
    """Units."""
    requires_shipping: NotRequired[bool | None]
    """That of the item at the time of the sale. Missing if it was the same as `track_stock`."""
    returned: NotRequired[int | None]
    """Units that the customer has returned."""
    shipped: NotRequired[int | None]
    """Units in shipments."""
    short: NotRequired[int | None]
    """In a reservation: the `backordered` units that it had on the shelf, and has lost to a count or to a sale elsewhere."""
    sku: NotRequired[str | None]
    """The SKU at the time of the sale. Missing if the item had none."""
    tax_cents: NotRequired[int | None]
    """The tax on the line, in cents. Missing if the shop gave none."""
    title: str
    """The title at the time of the sale."""
    to_ship: NotRequired[int | None]
    """Units that still need a shipment, including `backordered` ones."""
    total_cents: NotRequired[int | None]
    """The total of the line, in cents."""
    unit_price_cents: int
    """The price of one unit that the customer pays, in cents."""


OrderResultStatus: TypeAlias = Literal['placed', 'refused', 'not_applied']
"""The status of an `OrderResult`."""


class OrderReturnLine(TypedDict):
    """Returned units of an item in an `OrderReturn`."""

    item: int
    """The item number."""
    line: NotRequired[int | None]
    """The position of the line in the order, from 0. Missing if the item has one line."""
    quantity: int
    """Units."""
    restocked: NotRequired[bool | None]
    """`false` if the units were to go back to the stock, but the item was deleted or has none."""


class OrderSample(TypedDict):
    """The orders of one interval."""

    at: str
    """The end of the interval, RFC 3339 UTC."""
    per_second: float
    """Placed orders a second."""


class OrderShipmentLine(TypedDict):
    """Units of a line in a shipment or a refund."""

    item: int
    """The item number."""
    line: int
    """The position of the line in the order, from 0."""
    quantity: int
    """Units."""


class ParcelLine(TypedDict):
    """The units of one item in a parcel."""

    item: int
    """The item number."""
    quantity: int
    """Its units."""


class PastNamesake(TypedDict):
    """Another sale with the number of a `PastOrder`, or for a credit note another credit note."""

    amount_cents: int
    """Its total, or the first refund of the credit note, in cents. If the store has another amount at that time, it may have booked the two orders as one, and refuses both."""
    at: str
    """Its time, RFC 3339."""


class PastOrderLine(TypedDict):
    """A line of a `PastOrder`. It needs one of `item`, `sku` and `title`. Its item need not exist."""

    catalog_price_cents: NotRequired[int | None]
    """The price of one unit in the catalog of that time, in cents."""
    discount_cents: NotRequired[int]
    """Discount on all units of the line together, in cents."""
    item: NotRequired[int | None]
    """The item number. The item with the `sku` has precedence. Without both it is 0."""
    quantity: int
    """Units."""
    sku: NotRequired[str | None]
    """The SKU at the time of the sale."""
    tax_cents: NotRequired[int | None]
    """Tax on all units of the line together, in cents."""
    title: NotRequired[str | None]
    """The title at the time of the sale; by default the present one, or else the SKU."""
    unit_price_cents: int
    """The price of one unit that the customer paid, in cents."""


class PastOrderProblem(TypedDict):
    """The reason why an order was not imported."""

    detail: str
    """What is wrong with it."""
    pointer: str
    """The RFC 6901 JSON pointer into the order; empty for all of it."""
    position: int
    """The position of the order in the request, from 0."""


class PastOrderSums(TypedDict):
    """The amounts of imported orders in one currency."""

    currency: NotRequired[str | None]
    """An ISO 4217 code. Missing if neither the orders nor the store have one."""
    currency_decimals: NotRequired[int | None]
    """The decimals of its amounts. Missing if they are 2."""
    refunded_cents: int
    """What returns, refunds and cancellations gave back, in cents."""
    refunded_tax_cents: int
    """The tax in that, in cents."""
    sales_cents: int
    """What the customers paid, in cents."""
    sales_tax_cents: int
    """The tax in that, in cents."""


class PastOrdersReport(TypedDict):
    """The result of `POST /v1/orders/import`."""

    completed: NotRequired[int]
    """The new orders that are credit notes with further refunds of an order that the store had. Missing without any."""
    created: int
    """New orders."""
    dry_run: bool
    """Whether this was a dry run, which changes nothing."""
    existing: int
    """Orders that the store had already."""
    first_order: NotRequired[int | None]
    """The number of the first new order; the others follow without gaps. Missing without any."""
    problems: list[PastOrderProblem]
    """The reasons of the first 100 of them, by position."""
    refused: int
    """Refused orders."""
    sums: NotRequired[list[PastOrderSums] | None]
    """What the new orders add to the journal, by currency."""


class PastReturnLine(TypedDict):
    """Returned units in a `PastRefund`."""

    line: int
    """The position of the line in the order, from 0."""
    quantity: int
    """Units."""


class PatchItem(TypedDict):
    """`PATCH /v1/items/{id}`. Fields that are left out keep their values; null removes an optional one."""

    active: NotRequired[bool | None]
    """`false`: new orders and reservations are refused."""
    backorder_limit: NotRequired[int | None]
    """The new number of units that may be sold beyond the stock; null or 0 allows none."""
    codes: NotRequired[list[str] | None]
    """All of its barcodes and numbers of suppliers; null or an empty list removes them."""
    customer_limit: NotRequired[int | None]
    """The most units that one customer may have in orders and reservations; null or 0 removes the limit and its counts."""
    id: NotRequired[int | None]
    """The item number, as in the path. Can be left out."""
    metadata: NotRequired[MetadataPatch | None]
    on_hand: NotRequired[int | None]
    """Another name for `stock`. If an item is sent back with both, the changed one counts."""
    price_cents: NotRequired[int]
    """The new price in cents."""
    reorder_point: NotRequired[int | None]
    """It is to be reordered at this many available units, or fewer; null removes that."""
    requires_shipping: NotRequired[bool | None]
    """Whether sold units need a shipment; null: as `track_stock`."""
    sku: NotRequired[str | None]
    """The new SKU; null removes it. At most 200 bytes in UTF-8."""
    stock: NotRequired[int]
    """The units on hand. Needs `version` or `If-Match`: otherwise it would undo the sales since the item was read. `POST /v1/items/{id}/stock` adds and removes units."""
    title: NotRequired[str]
    """The new title. At most 1000 bytes in UTF-8."""
    topic: NotRequired[str]
    """The new topic. At most 200 bytes in UTF-8."""
    track_stock: NotRequired[bool | None]
    """`false`: orders take no units of it, as for postage and downloads."""
    version: NotRequired[int | None]
    """The version that was read: the item is changed only if it still has it. A version in `If-Match` has precedence."""


class PatchOrder(TypedDict):
    """`PATCH /v1/orders/{id}`: a merge patch (RFC 7396). Fields that are missing keep their values."""

    customer: NotRequired[str | None]
    """The corrected customer; null removes it. At most 200 bytes in UTF-8."""
    label: NotRequired[str | None]
    """The shop's own label, for example its state of the order; null removes it. At most 40 bytes in UTF-8."""
    metadata: NotRequired[MetadataPatch | None]
    pickup_location: NotRequired[str | None]
    """Moves the unshipped units to this location, or with null to the pool, if they are available there."""
    reference: NotRequired[str | None]
    """The corrected reference; null removes it. At most 200 bytes in UTF-8."""


class Policy(TypedDict):
    """`GET` and `PUT /v1/policy`: the replicated settings. All members use them, whatever their configurations say. A `PUT` replaces all of them. Their version is the ETag."""

    change_history: int
    """Changes that are retained for the change feed."""
    key_limit: int
    """The most idempotency keys that are stored."""
    key_retention_hours: int
    """Hours until an idempotency key expires, in log time."""
    price_history: int
    """Prices that are retained for an item."""
    reservation_history: int
    """Ended reservations that are retained."""
    reservation_limit: int
    """The most reservations that are held at the same time."""
    reservation_ttl_max_s: int
    """The longest time until a reservation expires, in seconds of log time."""
    restock_interval_s: NotRequired[int | None]
    """Seconds between restocks; without it, or with null, there are none."""
    restock_quantity: int
    """Stock of a sold-out item after a restock."""


class PreviewRow(TypedDict):
    """A row of an import as it would be stored."""

    active: NotRequired[bool | None]
    """Whether it is for sale."""
    backorder_limit: NotRequired[int | None]
    """Units that may be sold beyond the stock."""
    codes: NotRequired[list[str] | None]
    """Its barcodes, and the numbers of its suppliers."""
    customer_limit: NotRequired[int | None]
    """The most units for one customer; 0 for no limit."""
    id: NotRequired[int | None]
    """The item number. Without it, the row is for the item with its SKU, or for a new item."""
    metadata: NotRequired[Metadata | None]
    price_cents: NotRequired[int | None]
    """Price in cents. Missing if the file has no prices."""
    reorder_point: NotRequired[int | None]
    """It is to be reordered at this many available units, or fewer."""
    requires_shipping: NotRequired[bool | None]
    """Whether sold units need a shipment."""
    sku: NotRequired[str | None]
    """The shop's own stock keeping unit."""
    stock: NotRequired[int | None]
    """Units in stock."""
    title: NotRequired[str | None]
    """The title. Missing if the file has no titles: then the item keeps its own."""
    topic: NotRequired[str | None]
    """The topic it is listed under. Missing if the file has no topics."""
    track_stock: NotRequired[bool | None]
    """Whether orders take units of it."""


Price = TypedDict(
    'Price',
    {
        'from': str,
        'price_cents': int,
        'to': NotRequired[str | None],
    },
)


class Prices(TypedDict):
    """`GET /v1/items/{id}/prices`."""

    lowest_30_days_cents: NotRequired[int | None]
    """The lowest price of the last 30 days, with the one in force. Null if the retained prices reach back neither 30 days nor to the item's creation."""
    lowest_before_reduction_cents: NotRequired[int | None]
    """If the price in force is a reduction: the lowest price of the 30 days before it, which shops in the EU must show. Missing if it is no reduction, or if the retained prices do not reach back far enough."""
    prices: list[Price]
    """The retained prices, oldest first; the last one is in force."""


class PromisedUnits(TypedDict):
    """The units of one item that a reservation or an open order has."""

    id: int
    """The number of the reservation or the order."""
    reference: NotRequired[str | None]
    """Its reference."""
    units: int
    """The units."""


class Purge(TypedDict):
    """The reply to `POST /v1/cluster/purge`."""

    index: int
    """Its log index. It removes the data that was erased before this index."""


class PurgeStatus(TypedDict):
    """The reply to `GET /v1/cluster/purge`."""

    done: bool
    """Whether every member has finished that purge, and no later erasure waits. False if none was started."""
    erasure_waits: NotRequired[bool]
    """Whether data was erased after its start, and waits for the next purge."""
    index: NotRequired[int | None]
    """The log index of the newest purge; null if none was started."""
    members: list[MemberPurge]
    """All members, by id."""


class PutItem(TypedDict):
    """`PUT /v1/items/{id}`."""

    active: NotRequired[bool | None]
    """`false`: new orders and reservations are refused. Without it, an item that is replaced keeps its own."""
    backorder_limit: NotRequired[int | None]
    """Units that may be sold beyond the stock; 0 allows none. Without it, or with null, an item that is replaced keeps its own."""
    codes: NotRequired[list[str] | None]
    """Its barcodes, and the numbers of its suppliers. Without it, or with null, an item that is replaced keeps its own."""
    customer_limit: NotRequired[int | None]
    """The most units that one customer may have in orders and reservations; 0 for no limit. Without it, or with null, an item that is replaced keeps its own."""
    id: NotRequired[int | None]
    """The item number, as in the path. Can be left out."""
    metadata: NotRequired[Metadata | None]
    on_hand: NotRequired[int | None]
    """Another name for `stock`. If an item is sent back with both, the changed one counts."""
    price_cents: int
    """Price in cents."""
    reorder_point: NotRequired[int | None]
    """It is to be reordered at this many available units, or fewer. Without it, or with null, an item that is replaced keeps its own."""
    requires_shipping: NotRequired[bool | None]
    """Whether sold units need a shipment. Without it, an item that is replaced keeps its own."""
    sku: NotRequired[str | None]
    """The shop's own stock keeping unit, unique among items. Without it, or with null, an item that is replaced keeps its own; `PATCH` removes it. At most 200 bytes in UTF-8."""
    stock: NotRequired[int | None]
    """Units on hand. Without it, a new item has 0, and an item that is replaced keeps its own. Send it for an existing item only with `version`: otherwise it undoes the sales since the item was read."""
    title: str
    """The title. At most 1000 bytes in UTF-8."""
    topic: str
    """The topic it is listed under. At most 200 bytes in UTF-8."""
    track_stock: NotRequired[bool | None]
    """`false`: orders take no units of it, as for postage and downloads. Without it, an item that is replaced keeps its own."""
    version: NotRequired[int | None]
    """The version that was read: the item is changed only if it still has it. A version in `If-Match` has precedence."""


class PutLocation(TypedDict):
    """`PUT /v1/locations/{name}`."""

    pooled: bool
    """Whether reservations and orders may take its goods."""
    title: NotRequired[str | None]
    """Its name for people, and in the files of other systems. At most 200 bytes in UTF-8."""
    withhold_found: NotRequired[bool | None]
    """Whether `new_goods` is `false` by default. Unchanged if left out. Until a location gets it, it has that of `main`, which at first is `true`."""


ReportStatus: TypeAlias = Literal['booked', 'booked_in_part', 'superseded']
"""`booked`; `booked_in_part`: see `unknown_skus`, and the lines with `waiting` units; `superseded`: nothing was booked, because the store has a higher revision with other lines."""


class RequestSample(TypedDict):
    """The requests of one interval. Percentiles are estimated from a histogram, and null without requests."""

    at: str
    """The end of the interval, RFC 3339 UTC."""
    p50_ms: NotRequired[float | None]
    """The median latency in milliseconds."""
    p90_ms: NotRequired[float | None]
    """The 90th percentile."""
    p99_ms: NotRequired[float | None]
    """The 99th percentile."""
    per_second: float
    """Answered requests a second."""


class Reservation(TypedDict):
    """A reservation."""

    actor: NotRequired[str | None]
    """The token that has written it."""
    channel: NotRequired[str | None]
    """The sales channel."""
    created_at: str
    """Log time of the creation, RFC 3339 UTC."""
    currency: NotRequired[str | None]
    """The currency of its amounts; missing if the store had none."""
    currency_decimals: NotRequired[int | None]
    """The decimals of the amounts of this reservation. Missing if they are 2."""
    customer: NotRequired[str | None]
    """The customer."""
    ended_at: NotRequired[str | None]
    """Log time of its end, RFC 3339 UTC; missing while it is `held`."""
    expires_at: str
    """Log time at which it expires, RFC 3339 UTC."""
    id: int
    """The reservation number: from 1, in log order. Only a restore skips numbers."""
    in_hand: NotRequired[bool]
    """`true`: the customer has the goods in hand at a till. Missing otherwise."""
    index: int
    """Log index of the creation."""
    lines: list[OrderLine]
    """The reserved items, with their titles and prices at the time when the lines were set."""
    metadata: NotRequired[Metadata]
    """The shop's own strings by key. Missing if the reservation has none."""
    order: NotRequired[int | None]
    """`confirmed`: the order."""
    pickup_location: NotRequired[str | None]
    """The location to which its units are bound. Missing for the pool."""
    reference: NotRequired[str | None]
    """The caller's own reference."""
    status: str
    """`held`, `confirmed`, `released` or `expired`."""
    stock_only: NotRequired[bool]
    """`true`: it is the hold of a channel order. Missing otherwise."""
    total_cents: int
    """Sum of the lines, in cents."""
    version: NotRequired[int]
    """Log index of the last change; the reservation's ETag."""


class ReservationLines(TypedDict):
    """`PUT /v1/reservations/{id}/lines`."""

    lines: list[NewOrderLine]
    """All lines that the reservation is to have."""
    separate_lines: NotRequired[bool]
    """`true`: lines of the same item stay apart. Otherwise they are merged."""


class ReservationPage(TypedDict):
    """`GET /v1/reservations` with all fields of the reservations."""

    next_cursor: NotRequired[str | None]
    """The `cursor` of the next page; null on the last."""
    reservations: list[Reservation]
    """The rows."""


class Restocked(TypedDict):
    """`POST /restock/`."""

    Restocked: bool
    """Whether any item was restocked."""


class ReturnedLine(TypedDict):
    """Units of an order line, in a shipment, a return, a cancellation or a refund."""

    item: NotRequired[int | None]
    """The item number. One of `item`, `sku` and `line` names the line."""
    line: NotRequired[int | None]
    """The position of the line, from 0. Needed if its item is in several lines."""
    quantity: int
    """Units, at least 1."""
    sku: NotRequired[str | None]
    """The SKU that the line shows. At most 200 bytes in UTF-8."""


class RowProblem(TypedDict):
    """The problem of a refused row of an import."""

    detail: str
    """What is wrong with it."""
    line: int
    """The line of the file on which the row begins, from 1."""
    pointer: str
    """The column, or the RFC 6901 JSON pointer into the line; empty for the whole row."""


class SalesRow(TypedDict):
    """The sums of one group in one currency."""

    amount_cents: int
    """The sum of both, in cents."""
    available: NotRequired[int | None]
    """The units that can be sold now. Missing if the item is deleted or untracked."""
    channel: NotRequired[str | None]
    """By `channel`: the sales channel. Missing for orders without one."""
    currency: NotRequired[str | None]
    """The currency, an ISO 4217 code. Missing if the store had none."""
    currency_decimals: NotRequired[int | None]
    """The decimals of its amounts. Missing if they are 2."""
    date: NotRequired[str | None]
    """By `day`: the date in the requested time zone, like `2026-12-18`."""
    item: NotRequired[int | None]
    """By `item`: the item number. Missing for shipping, and for refunds that name no units."""
    location: NotRequired[str | None]
    """By `location`: the one that the units have left. Missing for units that wait for their shipment, and for orders without stock that name no location."""
    orders: NotRequired[int]
    """The orders that have sold these units, channel orders included. Missing if there are none, and in a row by `item`."""
    refunds_cents: int
    """What they have got back, in cents: 0 or negative."""
    reorder_point: NotRequired[int | None]
    """The item's reorder point."""
    returned: int
    """Returned and cancelled units."""
    sales_cents: int
    """What customers have paid, in cents."""
    sku: NotRequired[str | None]
    """The item's SKU."""
    sold: int
    """Sold units."""
    tax_cents: int
    """The tax in it, in cents."""
    title: NotRequired[str | None]
    """The item's title."""
    unpriced_returned: NotRequired[int]
    """The same for the returned units."""
    unpriced_sold: NotRequired[int]
    """Those of the sold units that are in channel orders, so that no amount includes them. Missing if there are none."""


Scope: TypeAlias = Literal['read', 'order', 'stock', 'admin']
"""A permission. Each one includes `read`, and `admin` includes all."""


SharedCode = TypedDict(
    'SharedCode',
    {
        'code': str,
        'means': int,
        'with': int,
    },
)


class ShipOrder(TypedDict):
    """`POST /v1/orders/{id}/ship`."""

    already_shipped: NotRequired[bool]
    """`true`: the parcel has left, so units that wait for stock are accepted, too."""
    happened_at: NotRequired[str | datetime | None]
    """When it has happened, RFC 3339 with an offset; by default now."""
    lines: NotRequired[list[ReturnedLine]]
    """The shipped units. Without lines, all that are not shipped yet."""
    location: NotRequired[str | None]
    """Where it has happened; by default at the token's location."""
    reference: NotRequired[str | None]
    """The caller's own reference, such as a tracking number. At most 200 bytes in UTF-8."""
    unique_reference: NotRequired[bool | None]
    """Unless it is `false`, the order gets only one change of this kind with this `reference`."""


class ShipmentOrigin(TypedDict):
    """The units of one item that a shipment has taken from a location."""

    item: int
    """The item number."""
    location: str
    """The location."""
    quantity: int
    """Its units."""


class StockLine(TypedDict):
    """What a new hold finds under a SKU."""

    available: int
    """The units that can be sold without a back-order. 0 if the item is inactive or not tracked."""
    backordered: int
    """The units that are promised beyond the stock."""
    held: int
    """The units in the holds of the caller's channel. `available` already lacks them."""
    item: NotRequired[int | None]
    """The number of its item. Missing if no item has this text."""
    max_quantity: int
    """The most units that a hold gets, with back-orders, and within the limit for each customer."""
    orderable: bool
    """Whether a hold gets one unit."""
    other_capitals: NotRequired[list[str]]
    """Without `item`: the texts of items that differ from this one only in their capitals. Such an item is most likely the same product, so use its text."""
    sku: str
    """The SKU of the request. In a list: the SKU, a code or a former SKU of an item."""
    tracked: bool
    """Whether the store counts the units of the item."""


class StockPaperLine(TypedDict):
    """The units of one item in a delivery, a transfer or a count."""

    difference: NotRequired[int | None]
    """By how much a count has changed the shelf."""
    expected: NotRequired[int]
    """The units that were expected. Missing if there are none."""
    happened_at: NotRequired[str | None]
    """The time of its first units, RFC 3339 UTC. Missing if none have arrived."""
    item: int
    """The item number."""
    location: str
    """The location, for a transfer its start."""
    quantity: int
    """The delivered, moved or counted units. For an expected line, those of all its deliveries."""
    sku: NotRequired[str | None]
    """The item's SKU."""
    title: str
    """The first 60 characters of its title."""
    to: NotRequired[str | None]
    """The end of a transfer."""


class StockPaperPart(TypedDict):
    """What one clerk or one file has added to an open count."""

    happened_at: str
    """The time of its first line, RFC 3339 UTC."""
    items: int
    """The number of its items."""
    location: str
    """The location of its count."""
    name: str
    """Its name."""
    units: int
    """Their units."""


class StockPolicy(TypedDict):
    """`/v1/policy/stock`: when sold units leave the shelf."""

    commit_until_shipped: bool
    """`true`, as in a new store: the units of new orders stay on hand, as `committed`, until they are shipped. `false`: they leave the shelf with the sale."""
    open_order_limit: NotRequired[int | None]
    """The most orders with unshipped units; 1,000,000 if left out."""


class StockReportLine(TypedDict):
    """The result for one item. A replayed reply has the same `difference`, but the present item."""

    available: int
    """The units that can be sold now."""
    committed: int
    """The sold and unshipped units now."""
    difference: int
    """The units that this request has added, or removed if negative."""
    incoming: NotRequired[int]
    """The units that the delivery's order still lacks. Missing if there are none."""
    item: int
    """The item number."""
    location: NotRequired[str | None]
    """The location, for a transfer its start. Missing in a store with only one."""
    on_hand: int
    """The units on hand at the location now."""
    quantity: int
    """The delivered or counted units."""
    sku: NotRequired[str | None]
    """The item's SKU."""
    status: str
    """`booked`; `already_booked` with this reference; or `before_count`, if a later count has seen these units. On request also `expected`; `collected` in a part; `uncounted`, if a full count sets it to 0; `recount`, if it has moved during the count and stays as it is; `released`, if a booked count now offers its units; or `attached`, if a booked delivery now counts for its `order`."""
    title: str
    """The first 60 characters of its title."""
    to_on_hand: NotRequired[int | None]
    """For a transfer: the units on hand at its end afterwards."""


class StockSheetLine(TypedDict):
    """Delivered or counted units of an item."""

    happened_at: NotRequired[str | datetime | None]
    """For a count: when this item was counted; without it, at the time of the request."""
    item: NotRequired[int | None]
    """The item number. Either `item` or `sku` names the item."""
    location: NotRequired[str | None]
    """The name or the title of its location; without it, that of the request."""
    optional: NotRequired[bool]
    """`true`: if the catalog lacks the item, the line is left out with a note."""
    quantity: int
    """The units."""
    row: NotRequired[int | None]
    """Its row in a file, which an error then names."""
    sku: NotRequired[str | None]
    """The item's SKU, or one of its codes. At most 200 bytes in UTF-8."""


class StoreCurrency(TypedDict):
    """
    `GET` and `PUT /v1/policy/currency`: the currency of all amounts in the store.

    It is no field of `Policy`, because released programs refuse a policy with unknown fields.
    """

    currency: str | None
    """An ISO 4217 code such as `EUR`; null for none."""


class StoreTimeZone(TypedDict):
    """`GET` and `PUT /v1/policy/time-zone`: the zone in which the days of the store begin."""

    time_zone: str | None
    """A name such as `Europe/Berlin`; null if the store has none, and its days begin in UTC."""


class Token(TypedDict):
    """A token without its secret."""

    branch: NotRequired[bool]
    """Whether it has the scope `branch`, for the goods and the orders of its location."""
    channel: NotRequired[str | None]
    """The channel of the reservations and orders that it makes."""
    channel_only: NotRequired[bool]
    """Whether it has the scope `channel`, for the sales of its channel only."""
    clerk: NotRequired[bool]
    """Whether it has the scope `clerk`, for the goods of its location."""
    created_at: str
    """The time of its creation, RFC 3339 UTC."""
    expires_at: NotRequired[str | None]
    """The time at which it expires, RFC 3339 UTC; missing for never."""
    link_expires_at: NotRequired[str | None]
    """While its link for signing in is unused: the end of that link, RFC 3339 UTC."""
    location: NotRequired[str | None]
    """The location of its facts that name none."""
    name: str
    """Its name."""
    narrow_scopes: NotRequired[list[NarrowScope]]
    """Its narrow scopes; missing without any."""
    scopes: list[Scope]
    """Its permissions, without the narrow ones."""
    shop: NotRequired[bool]
    """Whether it has the scope `shop`."""


class Tokens(TypedDict):
    """`GET /v1/tokens`."""

    tokens: list[Token]
    """All tokens, by name."""


class Topic(TypedDict):
    """A topic."""

    items: int
    """The number of its items."""
    topic: str
    """The name."""


class Topics(TypedDict):
    """`GET /v1/topics`."""

    topics: list[Topic]
    """The topics that have items, by name."""


Transfer = TypedDict(
    'Transfer',
    {
        'already_moved': NotRequired[bool],
        'from': str,
        'happened_at': NotRequired[str | datetime | None],
        'lines': list[StockSheetLine],
        'reference': NotRequired[str | None],
        'replace': NotRequired[bool],
        'to': str,
        'undo': NotRequired[bool],
        'unique_reference': NotRequired[bool | None],
    },
)


class UnknownSku(TypedDict):
    """A reported SKU that no item has."""

    case_of: NotRequired[int | None]
    """The item of which the text is the barcode of a case. Do not give it that code."""
    first_at: str
    """The time of the oldest of these orders, RFC 3339 UTC."""
    item: NotRequired[int | None]
    """The item that has the text by now. If its sales stay in this list, `refusals` says why."""
    orders: int
    """The number of its orders."""
    sku: str
    """The text in the reports."""
    units: int
    """Their sold units."""


class UnshipOrder(TypedDict):
    """`POST /v1/orders/{id}/unship`."""

    shipment: int
    """The `index` of one of the order's `shipments`."""


class Verification(TypedDict):
    """`GET /v1/verify`."""

    checks: list[Check]
    """The checks."""
    cluster_id: NotRequired[str]
    """The id of its cluster."""
    hash_ring: list[HashAt]
    """State hashes at fixed earlier indexes, newest last. They compare replicas at different indexes."""
    index: int
    """The log index of the checked state."""
    node: str
    """The member that checked itself."""
    ok: bool
    """Whether every check passed."""
    state_hash: str
    """The state hash at `index`, as hex. Equal on every replica at the same index."""


class WithholdingCount(TypedDict):
    """A count that withholds units of an item."""

    happened_at: str
    """Its time, RFC 3339."""
    location: str
    """The name of its location."""
    units: int
    """The units that it withholds."""
    with_earlier: NotRequired[bool]
    """Whether they include units of earlier counts there. Missing if not."""


WriteOutcome: TypeAlias = Literal['applied', 'not_applied', 'unknown']
"""Whether a write took effect."""


class ChannelReportFields(TypedDict):
    """The arguments of `report_channel_order`."""

    baseline: NotRequired[bool]
    """`true`: if this is the first report, its shipped and restocked units move no stock."""
    created_at: NotRequired[str | datetime | None]
    """When its own system first used the reference, RFC 3339 with an offset. If the stored order has another time, the call is refused with `reference_reused`."""
    customer: NotRequired[str | None]
    """The customer, if this is the first report; without it, that of the hold. At most 200 bytes in UTF-8."""
    end_hold: NotRequired[bool]
    """`true`: also free the units that the order still holds, as after a cancellation. That ends only a hold with a `revision` below that of this report."""
    happened_at: NotRequired[str | datetime | None]
    """When the units have moved, RFC 3339 with an offset; without it, now."""
    lines: list[ChannelReportLine]
    """All lines. A missing SKU has 0 units, also shipped ones."""
    location: NotRequired[str | None]
    """Where the units move that this report changes; without it, where the order is bound, or at the location of the token."""
    pickup_location: NotRequired[str | None]
    """Binds the unshipped units to this location, or with null to the pool. Without it, an open order stays where it is, and another one is bound like its hold."""
    reservation: NotRequired[int | None]
    """A bound reservation that has put units aside for this order. They are sold first. It is passed over if it has ended, or if the hold of another order counts on it."""
    revision: int | datetime
    """A number that rises with each change of the order. An older report changes nothing."""


class BackupParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class ListChangesParametersQuery(TypedDict):
    after: NotRequired[int]
    kinds: NotRequired[str]
    limit: NotRequired[int]
    ids: NotRequired[Literal['index', 'cluster']]
    wait_ms: NotRequired[int]
    actor: NotRequired[str]
    channel: NotRequired[str]
    location: NotRequired[str]


class ListChannelOrdersParametersQuery(TypedDict):
    since: NotRequired[str]
    limit: NotRequired[int]
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class GetChannelOrderParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class ListChannelsParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class GetMachinesParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class GetPurgeParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class GetClusterSettingsParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class ListCountsParametersQuery(TypedDict):
    reference: NotRequired[str]
    location: NotRequired[str]
    open: NotRequired[bool]
    orders: NotRequired[bool]
    q: NotRequired[str]
    limit: NotRequired[int]
    cursor: NotRequired[str]
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class BookCountParametersQuery(TypedDict):
    dry_run: NotRequired[bool]
    reference: NotRequired[str]
    happened_at: NotRequired[str | datetime]
    map: NotRequired[str]
    """At most 4096 bytes in UTF-8."""
    encoding: NotRequired[str]
    decimal: NotRequired[Literal['point', 'comma']]
    location: NotRequired[str]
    saved_at: NotRequired[str | datetime]
    part: NotRequired[str]
    full: NotRequired[bool]
    cursor: NotRequired[str]
    new_goods: NotRequired[bool]


class ListDeliveriesParametersQuery(TypedDict):
    reference: NotRequired[str]
    location: NotRequired[str]
    open: NotRequired[bool]
    orders: NotRequired[bool]
    q: NotRequired[str]
    limit: NotRequired[int]
    cursor: NotRequired[str]
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class BookDeliveryParametersQuery(TypedDict):
    dry_run: NotRequired[bool]
    reference: NotRequired[str]
    happened_at: NotRequired[str | datetime]
    map: NotRequired[str]
    """At most 4096 bytes in UTF-8."""
    encoding: NotRequired[str]
    decimal: NotRequired[Literal['point', 'comma']]
    location: NotRequired[str]
    replace: NotRequired[bool]
    expected: NotRequired[bool]
    order: NotRequired[str]
    new_goods: NotRequired[bool]


ExportParametersQuery = TypedDict(
    'ExportParametersQuery',
    {
        'format': NotRequired[Literal['csv', 'ndjson']],
        'what': NotRequired[
            Literal[
                'items', 'orders', 'journal', 'ledger', 'sales', 'stock', 'differences'
            ]
        ],
        'from': NotRequired[str | datetime],
        'to': NotRequired[str | datetime],
        'reference': NotRequired[str],
        'time_zone': NotRequired[str],
        'for': NotRequired[Literal['exchange', 'spreadsheet']],
        'decimal': NotRequired[Literal['point', 'comma']],
        'actor': NotRequired[str],
        'channel': NotRequired[str],
        'location': NotRequired[str],
        'by': NotRequired[str],
        'consistency': NotRequired[Consistency],
        'min_index': NotRequired[int],
        'max_staleness_ms': NotRequired[int],
    },
)


class ImportItemsParametersQuery(TypedDict):
    dry_run: NotRequired[bool]
    stock: NotRequired[Literal['new', 'set']]
    own_catalog: NotRequired[bool]
    unchanged_since: NotRequired[int]
    map: NotRequired[str]
    """At most 4096 bytes in UTF-8."""
    encoding: NotRequired[str]
    decimal: NotRequired[Literal['point', 'comma']]


class ListItemsParametersQuery(TypedDict):
    topic: NotRequired[str]
    sku: NotRequired[str]
    ids: NotRequired[str]
    skus: NotRequired[str]
    code: NotRequired[str]
    active: NotRequired[bool]
    q: NotRequired[str]
    """At most 200 bytes in UTF-8."""
    reorder: NotRequired[bool]
    below_zero: NotRequired[bool]
    shared_codes: NotRequired[bool]
    location: NotRequired[str]
    refill_from: NotRequired[str]
    in_stock: NotRequired[bool]
    available_below: NotRequired[int]
    sort: NotRequired[
        Literal[
            'id',
            '-id',
            'title',
            '-title',
            'price',
            '-price',
            'updated',
            '-updated',
            'available',
            '-available',
        ]
    ]
    limit: NotRequired[int]
    cursor: NotRequired[str]
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class CreateItemParametersQuery(TypedDict):
    take: NotRequired[bool]


class GetItemParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class PatchItemParametersQuery(TypedDict):
    take: NotRequired[bool]


class PutItemParametersQuery(TypedDict):
    take: NotRequired[bool]


class GetItemAvailabilityParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class AddItemCodesParametersQuery(TypedDict):
    take: NotRequired[bool]


class GetItemLedgerParametersQuery(TypedDict):
    sales: NotRequired[bool]
    actor: NotRequired[str]
    channel: NotRequired[str]
    location: NotRequired[str]
    limit: NotRequired[int]
    cursor: NotRequired[str]
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class GetItemPricesParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class DismissWithheldParametersQuery(TypedDict):
    location: NotRequired[str]
    happened_at: NotRequired[str | datetime]


ListJournalParametersQuery = TypedDict(
    'ListJournalParametersQuery',
    {
        'from': NotRequired[str | datetime],
        'to': NotRequired[str | datetime],
        'time_zone': NotRequired[str],
        'actor': NotRequired[str],
        'channel': NotRequired[str],
        'location': NotRequired[str],
        'limit': NotRequired[int],
        'cursor': NotRequired[str],
        'consistency': NotRequired[Consistency],
        'min_index': NotRequired[int],
        'max_staleness_ms': NotRequired[int],
    },
)


ListJournalDaysParametersQuery = TypedDict(
    'ListJournalDaysParametersQuery',
    {
        'from': NotRequired[str | datetime],
        'to': NotRequired[str | datetime],
        'time_zone': NotRequired[str],
        'actor': NotRequired[str],
        'channel': NotRequired[str],
        'location': NotRequired[str],
        'limit': NotRequired[int],
        'cursor': NotRequired[str],
        'consistency': NotRequired[Consistency],
        'min_index': NotRequired[int],
        'max_staleness_ms': NotRequired[int],
    },
)


class ListLocationsParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


GetLossesParametersQuery = TypedDict(
    'GetLossesParametersQuery',
    {
        'from': NotRequired[str | datetime],
        'to': NotRequired[str | datetime],
        'time_zone': NotRequired[str],
        'location': NotRequired[str],
        'consistency': NotRequired[Consistency],
        'min_index': NotRequired[int],
        'max_staleness_ms': NotRequired[int],
    },
)


class SetMinimumsParametersQuery(TypedDict):
    dry_run: NotRequired[bool]
    reference: NotRequired[str]
    happened_at: NotRequired[str | datetime]
    map: NotRequired[str]
    """At most 4096 bytes in UTF-8."""
    encoding: NotRequired[str]
    decimal: NotRequired[Literal['point', 'comma']]
    location: NotRequired[str]


class CountOpenOrdersParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


ListOrdersParametersQuery = TypedDict(
    'ListOrdersParametersQuery',
    {
        'id': NotRequired[int],
        'item': NotRequired[int],
        'sku': NotRequired[str],
        'fulfillment': NotRequired[
            Literal['ready', 'waiting', 'to_ship', 'to_collect', 'open']
        ],
        'fulfillment_location': NotRequired[str],
        'shop_number': NotRequired[str],
        'cancelled': NotRequired[bool],
        'pickup_location': NotRequired[str],
        'unknown_sku': NotRequired[str],
        'customer': NotRequired[str],
        'customer_contains': NotRequired[str],
        'reference': NotRequired[str],
        'status': NotRequired[Literal['placed', 'cancelled']],
        'label': NotRequired[str],
        'from': NotRequired[str | datetime],
        'to': NotRequired[str | datetime],
        'sold_from': NotRequired[str | datetime],
        'sold_to': NotRequired[str | datetime],
        'time_zone': NotRequired[str],
        'sort': NotRequired[Literal['id', '-id']],
        'actor': NotRequired[str],
        'channel': NotRequired[str],
        'location': NotRequired[str],
        'limit': NotRequired[int],
        'cursor': NotRequired[str],
        'consistency': NotRequired[Consistency],
        'min_index': NotRequired[int],
        'max_staleness_ms': NotRequired[int],
    },
)


class ImportOrdersParametersQuery(TypedDict):
    dry_run: NotRequired[bool]


class GetOrderParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class CancelOrderParametersQuery(TypedDict):
    dry_run: NotRequired[bool]


class EditOrderParametersQuery(TypedDict):
    dry_run: NotRequired[bool]


class GetOrderParcelsParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class RefundOrderParametersQuery(TypedDict):
    dry_run: NotRequired[bool]


class ReturnOrderParametersQuery(TypedDict):
    dry_run: NotRequired[bool]


class ShipOrderParametersQuery(TypedDict):
    dry_run: NotRequired[bool]


class GetPolicyParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class GetCurrencyParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class GetMoneyParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class GetStockPolicyParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class GetTimeZoneParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class ListReservationsParametersQuery(TypedDict):
    customer: NotRequired[str]
    reference: NotRequired[str]
    q: NotRequired[str]
    pickup_location: NotRequired[str]
    short: NotRequired[bool]
    status: NotRequired[Literal['held', 'confirmed', 'released', 'expired']]
    actor: NotRequired[str]
    channel: NotRequired[str]
    limit: NotRequired[int]
    cursor: NotRequired[str]
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class GetReservationParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class SetSafetyStocksParametersQuery(TypedDict):
    dry_run: NotRequired[bool]
    reference: NotRequired[str]
    happened_at: NotRequired[str | datetime]
    map: NotRequired[str]
    """At most 4096 bytes in UTF-8."""
    encoding: NotRequired[str]
    decimal: NotRequired[Literal['point', 'comma']]
    location: NotRequired[str]


GetSalesParametersQuery = TypedDict(
    'GetSalesParametersQuery',
    {
        'from': NotRequired[str | datetime],
        'to': NotRequired[str | datetime],
        'time_zone': NotRequired[str],
        'actor': NotRequired[str],
        'channel': NotRequired[str],
        'location': NotRequired[str],
        'by': NotRequired[str],
        'limit': NotRequired[int],
        'cursor': NotRequired[str],
        'consistency': NotRequired[Consistency],
        'min_index': NotRequired[int],
        'max_staleness_ms': NotRequired[int],
    },
)


class PatchItemOfSkuParametersQuery(TypedDict):
    take: NotRequired[bool]


class GetStockParametersQuery(TypedDict):
    skus: NotRequired[str]
    limit: NotRequired[int]
    since: NotRequired[str]
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class ListTokensParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class ListTopicsParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class ListTransfersParametersQuery(TypedDict):
    reference: NotRequired[str]
    location: NotRequired[str]
    open: NotRequired[bool]
    orders: NotRequired[bool]
    q: NotRequired[str]
    limit: NotRequired[int]
    cursor: NotRequired[str]
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


BookTransferParametersQuery = TypedDict(
    'BookTransferParametersQuery',
    {
        'dry_run': NotRequired[bool],
        'reference': NotRequired[str],
        'happened_at': NotRequired[str | datetime],
        'map': NotRequired[str],
        'encoding': NotRequired[str],
        'decimal': NotRequired[Literal['point', 'comma']],
        'from': NotRequired[str],
        'to': NotRequired[str],
        'already_moved': NotRequired[bool],
        'replace': NotRequired[bool],
    },
)


class DismissUnknownSkusParametersQuery(TypedDict):
    sku: str
    token: NotRequired[str]


class VerifyParametersQuery(TypedDict):
    consistency: NotRequired[Consistency]
    min_index: NotRequired[int]
    max_staleness_ms: NotRequired[int]


class CancelOrder(TypedDict):
    """`POST /v1/orders/{id}/cancel`."""

    happened_at: NotRequired[str | datetime | None]
    """When it has happened, RFC 3339 with an offset; by default now."""
    lines: NotRequired[list[ReturnedLine]]
    """Only these unshipped units; the order stays placed. Without it, the whole order."""
    location: NotRequired[str | None]
    """Where it has happened; without it, at the location of the sale."""
    reason: NotRequired[str | None]
    """The reason; stored with the order. At most 200 bytes in UTF-8."""
    reference: NotRequired[str | None]
    """The caller's own reference. At most 200 bytes in UTF-8."""
    refund_cents: NotRequired[int | None]
    """The refunded amount, in cents. Without it, all that is left of the payment, or the share of the unshipped units if the customer keeps shipped ones."""
    tax_cents: NotRequired[int | None]
    """The tax in the refund, in cents. Without it, the share of the tax of the order."""
    unique_reference: NotRequired[bool | None]
    """Unless it is `false`, the order gets only one change of this kind with this `reference`."""


class ChannelHold(TypedDict):
    """`PUT /v1/channel-orders/{reference}/hold`."""

    created_at: NotRequired[str | datetime | None]
    """When its own system first used the reference, RFC 3339 with an offset. If the stored order has another time, the call is refused with `reference_reused`."""
    customer: NotRequired[str | None]
    """The customer, for the limits of items. At most 200 bytes in UTF-8."""
    in_hand: NotRequired[bool]
    """`true`: the customer has the goods at a till, even if the books of its shelf lack them. The hold is bound to `pickup_location`, or to the location of the token."""
    lines: list[ChannelHoldLine]
    """All units that the order is to have, including reported ones. Empty to release the hold."""
    pickup_location: NotRequired[str | None]
    """Binds the units to this location, or with null to the pool. Without it, they are bound like the reported order."""
    reservation: NotRequired[int | None]
    """A bound reservation that has put units aside for this order. They are sold first. It is passed over if it has ended, or if the hold of another order counts on it."""
    revision: NotRequired[int | datetime | None]
    """The order's present revision. Only a report with a higher one can end this hold. The hold is refused if the store has a higher one."""
    ttl_seconds: NotRequired[int | None]
    """Seconds until it expires; 900 if left out. The policy sets the maximum."""


class ChannelReport(TypedDict):
    """`PUT /v1/channel-orders/{reference}`: the present state of an order."""

    baseline: NotRequired[bool]
    """`true`: if this is the first report, its shipped and restocked units move no stock."""
    created_at: NotRequired[str | datetime | None]
    """When its own system first used the reference, RFC 3339 with an offset. If the stored order has another time, the call is refused with `reference_reused`."""
    customer: NotRequired[str | None]
    """The customer, if this is the first report; without it, that of the hold. At most 200 bytes in UTF-8."""
    end_hold: NotRequired[bool]
    """`true`: also free the units that the order still holds, as after a cancellation. That ends only a hold with a `revision` below that of this report."""
    happened_at: NotRequired[str | datetime | None]
    """When the units have moved, RFC 3339 with an offset; without it, now."""
    lines: list[ChannelReportLine]
    """All lines. A missing SKU has 0 units, also shipped ones."""
    location: NotRequired[str | None]
    """Where the units move that this report changes; without it, where the order is bound, or at the location of the token."""
    pickup_location: NotRequired[str | None]
    """Binds the unshipped units to this location, or with null to the pool. Without it, an open order stays where it is, and another one is bound like its hold."""
    reservation: NotRequired[int | None]
    """A bound reservation that has put units aside for this order. They are sold first. It is passed over if it has ended, or if the hold of another order counts on it."""
    revision: int
    """A number that rises with each change of the order. An older report changes nothing."""


class ChannelStatus(TypedDict):
    """What the store has heard from one token."""

    channel: NotRequired[str | None]
    """The token's channel. Missing if it has none."""
    ignored_reports: NotRequired[IgnoredReports | None]
    last_report_at: NotRequired[str | None]
    """The time of its last accepted report or order, RFC 3339 UTC, up to 10 s too early. Missing if it has sent none."""
    left_out: NotRequired[LeftOutOrders | None]
    location: NotRequired[str | None]
    """The token's location."""
    refusals: list[ChannelRefusal]
    """Its refused requests of the last 7 days by their code, the newest first."""
    token: NotRequired[str | None]
    """The token's name. Missing for the reports without a token."""
    token_ended: NotRequired[bool]
    """`true` if the token is revoked or has expired."""
    unknown_orders: int
    """The number of its orders whose sales wait for an item with their SKU."""
    unknown_skus: list[UnknownSku]
    """The first 100 of these SKUs, those with the most orders first."""


class Cluster(TypedDict):
    """`GET /v1/cluster`."""

    archive: NotRequired[ArchiveStatus]
    """The archive of the log. Missing without one."""
    available_level: int
    """The highest level that every member supports, as far as the leader knows. Above `level` until the leader raises it."""
    cluster_id: str
    """The cluster's id, generated at bootstrap."""
    health: NotRequired[list[MemberHealth]]
    """The measurements of each member."""
    leader: NotRequired[str | None]
    """Name of the leader, if one is known."""
    level: int
    """The feature level in force: the features that members may use."""
    maintenance: NotRequired[bool]
    """Whether maintenance is on, as far as the answering member has applied the log."""
    members: list[Member]
    """All members."""
    term: int
    """The Raft term."""
    warnings: NotRequired[list[str]]
    """Conditions that need an operator: another cluster of the same name, a member that has lost log entries, addresses that the cluster does not know."""


class ConfirmReservation(TypedDict):
    """`POST /v1/reservations/{id}/confirm`: the amounts that the shop charges. Without them, the customer pays the prices of the reservation."""

    after_expiry: NotRequired[bool]
    """`true`: sell it even if it has expired, if a new order could get its units. Otherwise the refusal is `refund_required`."""
    customer: NotRequired[str | None]
    """The customer of the order. Without it, that of the reservation. At most 200 bytes in UTF-8."""
    discount_cents: NotRequired[int | None]
    """Discount on the whole order, in cents."""
    expected_total_cents: NotRequired[int | None]
    """Refuse the confirmation if the total is not this one."""
    lines: NotRequired[list[ConfirmedLine]]
    """The lines with amounts of their own. The others keep the prices of the reservation."""
    metadata: NotRequired[Metadata | None]
    reference: NotRequired[str | None]
    """The reference of the order, such as that of the payment. Without it, that of the reservation. At most 200 bytes in UTF-8."""
    shipping_cents: NotRequired[int | None]
    """Shipping, in cents."""
    tax_cents: NotRequired[int | None]
    """Tax, in cents. If lines have one, their sum and the tax on shipping; by default their sum."""
    tax_included: NotRequired[bool | None]
    """`true`: the prices include the tax, so it is not added to the total."""
    unique_reference: NotRequired[bool]
    """`true`: refuse it with `reference_taken` if any order has this `reference`."""


class CreateToken(TypedDict):
    """`POST /v1/tokens`."""

    branch: NotRequired[bool]
    """Whether it has the scope `branch`, for the goods and the orders of its location."""
    channel: NotRequired[str | None]
    """The channel of the reservations and orders that it makes."""
    channel_only: NotRequired[bool]
    """Whether it has the scope `channel`, for the sales of its channel only."""
    clerk: NotRequired[bool]
    """Whether it has the scope `clerk`, for the goods of its location."""
    location: NotRequired[str | None]
    """The location of its facts that name none, or `any` for no location. In a store with several locations, a token with the scope `order`, `channel` or `shop` needs one of the two."""
    name: str
    """A unique name, which the audit log shows: letters, digits, `-` and `_`."""
    narrow_scopes: NotRequired[list[NarrowScope]]
    """Its narrow scopes."""
    scopes: NotRequired[list[Scope]]
    """Its permissions. It needs one here or in `narrow_scopes`."""
    shop: NotRequired[bool]
    """Whether it has the scope `shop`."""
    sign_in_url: NotRequired[str | None]
    """The address under which a device reaches the web pages, such as `https://stock.example`. With it, the reply has a link that signs one device in, and its secret allows nothing else."""
    ttl_seconds: NotRequired[int | None]
    """Seconds until it expires; without it, never."""


class Deduction(TypedDict):
    """Units of an item that are not available."""

    count_at: NotRequired[list[str]]
    """The locations whose counts end this deduction."""
    kind: str
    """`reserved`, `committed`, `unpooled`, `safety_stock`, `unbooked` or `withheld`."""
    location: NotRequired[str | None]
    """Their location. Missing for the promises of the pool, and for withheld units."""
    orders: NotRequired[list[PromisedUnits]]
    """The newest 20 orders that have the units. Only for the scope `read`."""
    reservations: NotRequired[list[PromisedUnits]]
    """The newest 20 reservations that hold the units. Only for the scope `read`."""
    step: NotRequired[str | None]
    """The step that ends this deduction, for people. Missing if customers have the units."""
    text: str
    """What these units are, for people, such as `reserved at town`."""
    units: int
    """The units."""


class EditOrder(TypedDict):
    """
    `POST /v1/orders/{id}/edit`.

    Without amounts of their own, added lines cost what the removed units did, as far as they are worth the same in the catalog. The rest has the prices of the catalog. Without any tax, they have the rate of the removed units, or else that of the order.
    """

    add: NotRequired[list[NewOrderLine]]
    """Each becomes a further line of the order."""
    already_sold: NotRequired[bool]
    """`true`: the added units are sold already, so they are never refused for stock."""
    discount_cents: NotRequired[int | None]
    """Discount on the addition, in cents."""
    reason: NotRequired[str | None]
    """Why the units are removed. At most 200 bytes in UTF-8."""
    reference: NotRequired[str | None]
    """The caller's own reference of this edit. At most 200 bytes in UTF-8."""
    refund_cents: NotRequired[int | None]
    """The refund for the removed units, in cents. Without it, their share of the payment."""
    refund_tax_cents: NotRequired[int | None]
    """The tax in that refund, in cents."""
    remove: NotRequired[list[ReturnedLine]]
    """Unshipped units, which are cancelled and refunded."""
    reservation: NotRequired[int | None]
    """A reservation whose units the added lines take first, if it is still held."""
    shipping_cents: NotRequired[int | None]
    """Further shipping, in cents. It needs no added lines."""
    tax_cents: NotRequired[int | None]
    """Tax on the addition, in cents. The order's `tax_included` applies to it."""
    unique_reference: NotRequired[bool | None]
    """Unless it is `false`, the order gets only one edit with this `reference`."""


class Identity(TypedDict):
    """`GET /v1/identity`: the client, as the store sees it."""

    branch: NotRequired[bool]
    """Whether it has the scope `branch`, for the goods and the orders of its location."""
    channel: NotRequired[str | None]
    """The channel of the reservations and orders that it makes."""
    channel_only: NotRequired[bool]
    """Whether it has the scope `channel`, for the sales of its channel only."""
    clerk: NotRequired[bool]
    """Whether it has the scope `clerk`, for the goods of its location."""
    expires_at: NotRequired[str | None]
    """The time at which it expires, RFC 3339 UTC; missing for never."""
    location: NotRequired[str | None]
    """The location of its facts that name none."""
    name: NotRequired[str | None]
    """The name of its token; null if it has no valid one, and the store requires none."""
    narrow_scopes: NotRequired[list[NarrowScope]]
    """The narrow scopes that its other scopes do not include; missing without any."""
    scopes: list[Scope]
    """All scopes that it has, also the included ones, without the narrow ones."""
    shop: NotRequired[bool]
    """Whether it has the scope `shop`."""
    sign_in: NotRequired[bool]
    """Whether the secret is that of a link, which allows only `POST /v1/sign-in`."""


class Import(TypedDict):
    """The result of `POST /v1/import`."""

    advice: NotRequired[list[Advice]]
    """Those of the `notes` that say what to do."""
    changes: NotRequired[list[ImportChange]]
    """In a dry run: up to 100 changes of existing items. The largest changes of prices are first, and the other fields follow by line."""
    changes_left_out: NotRequired[int]
    """Changes that `changes` leaves out."""
    columns: NotRequired[list[ImportColumn]]
    """The columns of a table, in its order."""
    created: int
    """Created items."""
    currency_decimals: NotRequired[int | None]
    """The decimals with which amounts were read. Missing if they are 2."""
    dry_run: bool
    """Whether this was a dry run, which changes nothing."""
    fields_without_column: NotRequired[list[str]]
    """The fields that no column of a table feeds, named as `map` takes them."""
    notes: NotRequired[list[str]]
    """How the file was read, as far as that was no matter of course: the columns, lines and sheets that were left out."""
    preview: NotRequired[list[PreviewRow]]
    """In a dry run: the first valid rows, as they would be stored."""
    problems: list[RowProblem]
    """The problems of refused rows, by line."""
    problems_left_out: int
    """Refused rows that `problems` leaves out."""
    refused: int
    """Refused rows; the others were imported."""
    repeated: NotRequired[int]
    """Rows for an item that an earlier row of the file is for, too. Those that contradict the earlier row are also in `refused`."""
    repeated_items: NotRequired[list[str]]
    """The numbers or SKUs of the first `repeated` rows."""
    replaced: int
    """Replaced items that differ from before."""
    rows: int
    """Rows of the file, without the header line and empty lines."""
    source: NotRequired[str | None]
    """The program whose file this is, by its header: `pygmy`, `legacy`, `shopify`, `shopify_inventory`, `woocommerce`, `magento`, `square`, `lightspeed`, `loyverse`, `wix`, `etsy`, `ebay`, `vendure`, or `table` for any other. Later versions may add names."""
    stock_kept: NotRequired[int]
    """Rows whose stock differs from that of the item, which was left as it is. `stock=set` takes it from the file."""
    unchanged: int
    """Rows that equal the present item."""


class Item(TypedDict):
    """An item."""

    active: NotRequired[bool | None]
    """`false` if the item is not for sale. Missing otherwise."""
    advice: NotRequired[list[Advice]]
    """Only in the reply to a change of stock: warnings like `doubled` or `short_reservations`."""
    available: int
    """Units on hand that can be sold now. Without `locations`, `stock - reserved - committed - withheld`, but at least 0."""
    backorder_limit: NotRequired[int]
    """Units that may be sold beyond the stock. Missing if there are none."""
    backordered: NotRequired[int]
    """Units sold or reserved beyond the stock: the next ones to be received are theirs. Missing if there are none."""
    codes: NotRequired[list[str]]
    """Its barcodes, and the numbers of its suppliers. Missing if it has none."""
    committed: NotRequired[int | None]
    """Sold units that have not left the shelf, or have not arrived on it."""
    created_at: str
    """When the item was created: log time, RFC 3339 UTC."""
    customer_limit: NotRequired[int]
    """The most units that one customer may have in orders and reservations. Missing if there is no limit."""
    former_skus: NotRequired[list[str]]
    """Its last four SKUs, which still name it, oldest first. Missing if it has had none."""
    id: int
    """The item number."""
    incoming: NotRequired[int]
    """Units of expected deliveries that have not arrived. Missing if there are none."""
    locations: NotRequired[list[ItemLocation]]
    """Its units by location. Missing if all are at `main`, and none is bound or a safety stock."""
    metadata: NotRequired[Metadata]
    """The shop's own strings by key. Missing if the item has none."""
    on_hand: NotRequired[int | None]
    """The same as `stock`."""
    price_cents: int
    """Price in cents."""
    reorder_point: NotRequired[int | None]
    """It is to be reordered at this many available units, or fewer."""
    requires_shipping: NotRequired[bool | None]
    """Whether sold units need a shipment. Missing if that follows `track_stock`."""
    reserved: int
    """Units held by reservations."""
    shared_codes: NotRequired[list[SharedCode]]
    """Only in a listing: its texts that another item has, too. Missing if there are none."""
    sku: NotRequired[str | None]
    """The shop's own stock keeping unit, unique among items. Missing if the item has none."""
    stock: int
    """Units on hand, including reserved and committed ones."""
    title: str
    """The title."""
    topic: str
    """The topic it is listed under."""
    track_stock: NotRequired[bool | None]
    """`false` if orders take no units of it, as for postage and downloads. Missing otherwise."""
    unbooked: NotRequired[int]
    """The units by which its shelves are below zero. They lower `available`. Missing if there are none."""
    updated_at: str
    """When the item last changed: log time, RFC 3339 UTC."""
    version: int
    """Log index of the last change; the item's ETag."""
    withheld: NotRequired[int]
    """Units that a shelf lacked before its count, and that may be missing on another shelf. They lower `available`. Missing if there are none."""
    withheld_by: NotRequired[list[WithholdingCount]]
    """The counts that have found those units, oldest first. Missing if there are none."""


class ItemPage(TypedDict):
    """`GET /v1/items` with all fields of the items."""

    items: list[Item]
    """The rows."""
    next_cursor: NotRequired[str | None]
    """The `cursor` of the next page; null on the last."""


class ItemResult(TypedDict):
    """What has become of one item of a batch."""

    detail: NotRequired[str | None]
    """Why it was refused."""
    item: NotRequired[int | None]
    """The number of the new item, or of the one that has the SKU. With `refused`: of the one that has it in other capitals."""
    sku: str
    """Its SKU in the request."""
    status: ItemResultStatus
    """Whether the store has the item now."""


class JoinToken(TypedDict):
    """A join token without its secret."""

    expires_at: str
    """The time of its expiry, RFC 3339 UTC."""
    id: str
    """The first eight digits of the hash of its secret."""
    role: MachineRole
    """What a machine becomes with it."""
    uses_left: int
    """The number of machines that can still join with it."""


class JournalPage(TypedDict):
    """`GET /v1/journal`."""

    next_cursor: NotRequired[str | None]
    """The `cursor` of the next page; null on the last."""
    rows: list[JournalRow]
    """The rows, oldest first."""


class LedgerPage(TypedDict):
    """`GET /v1/items/{id}/ledger`."""

    next_cursor: NotRequired[str | None]
    """The `cursor` of the next page; null on the last."""
    rows: list[LedgerRow]
    """The rows, newest first."""


class Machine(TypedDict):
    """One of `Machines`."""

    has_secret: NotRequired[bool | None]
    """Whether it has the newest state of the cluster secret; null for a facade."""
    hosts: NotRequired[list[str]]
    """Its host names and IP addresses; missing for a member that has not started yet."""
    joined: bool
    """Whether it has completed its join."""
    name: str
    """Its name."""
    role: MachineRole
    """What it is."""
    token: str
    """The name of its access token."""


class Machines(TypedDict):
    """`GET /v1/cluster/machines`, and the reply to each change of them."""

    authority: str
    """The fingerprint of the authority: the BLAKE3 hash of its certificate, in hexadecimal."""
    join_tokens: list[JoinToken]
    """The join tokens that can be used, oldest first."""
    machines: list[Machine]
    """All machines, by name."""
    rotating: bool
    """Whether a rotation is requested or running."""
    rotations: int
    """The number of completed rotations of the cluster secret."""


class NewBatchOrder(TypedDict):
    """One order of a `NewOrderBatch`."""

    already_sold: NotRequired[bool]
    """As in a single order; not in an atomic batch."""
    channel: NotRequired[str | None]
    """The sales channel; without it, that of the token."""
    customer: NotRequired[str | None]
    """The customer. At most 200 bytes in UTF-8."""
    discount_cents: NotRequired[int | None]
    """Discount on the whole order, in cents."""
    expected_total_cents: NotRequired[int | None]
    """Refuse the order if its total is not this one."""
    handed_over: NotRequired[bool]
    """As in a single order."""
    happened_at: NotRequired[str | datetime | None]
    """With `already_sold`: the time of the sale, RFC 3339 with an offset."""
    idempotency_key: NotRequired[str | None]
    """The idempotency key: under it this order is placed at most once, alone or in any batch. Either all orders of a batch have one, or none; then the request may have one in its header. At most 255 bytes in UTF-8."""
    lines: list[NewOrderLine]
    """The ordered items; all lines are sold, or none."""
    location: NotRequired[str | None]
    """With `handed_over`: the location of the goods; without it, that of the token."""
    metadata: NotRequired[Metadata | None]
    pickup_location: NotRequired[str | None]
    """Binds all units to this location, where the customer gets them; without it, to the pool."""
    reference: NotRequired[str | None]
    """The caller's own reference. At most 200 bytes in UTF-8."""
    separate_lines: NotRequired[bool]
    """As in a single order."""
    shipping_cents: NotRequired[int | None]
    """Shipping, in cents."""
    tax_cents: NotRequired[int | None]
    """Tax, in cents."""
    tax_included: NotRequired[bool | None]
    """`true`: the prices include the tax, so it is not added to the total."""
    unique_reference: NotRequired[bool | None]
    """As in a single order; not in an atomic batch."""


class NewOrder(TypedDict):
    """
    `POST /v1/orders`.

    The amounts are those that the shop charges. The total of a line is `quantity` × `unit_price_cents` − `discount_cents`. The total of the order is the sum of its lines − `discount_cents` + `shipping_cents` + `tax_cents`, unless `tax_included` is true.
    """

    already_sold: NotRequired[bool]
    """`true`: the sale has happened, as at a marketplace. It is never refused for stock, and takes units from reservations if it must."""
    channel: NotRequired[str | None]
    """The sales channel; without it, that of the token."""
    customer: NotRequired[str | None]
    """The customer. At most 200 bytes in UTF-8."""
    discount_cents: NotRequired[int | None]
    """Discount on the whole order, in cents."""
    expected_total_cents: NotRequired[int | None]
    """Refuse the order if its total is not this one."""
    handed_over: NotRequired[bool]
    """With `already_sold`: the customer has the goods, as at a till. It also takes units from unshipped orders, and needs no shipment."""
    happened_at: NotRequired[str | datetime | None]
    """With `already_sold`: the time of the sale, RFC 3339 with an offset."""
    lines: list[NewOrderLine]
    """The ordered items; all lines are sold, or none."""
    location: NotRequired[str | None]
    """With `handed_over`: the location of the goods; without it, that of the token."""
    metadata: NotRequired[Metadata | None]
    pickup_location: NotRequired[str | None]
    """Binds all units to this location, where the customer gets them; without it, to the pool."""
    reference: NotRequired[str | None]
    """The caller's own reference. At most 200 bytes in UTF-8."""
    separate_lines: NotRequired[bool]
    """`true`: lines of the same item stay apart, each with its own amounts. Otherwise they are merged."""
    shipping_cents: NotRequired[int | None]
    """Shipping, in cents."""
    tax_cents: NotRequired[int | None]
    """Tax, in cents. If lines have one, their sum and the tax on shipping; by default their sum."""
    tax_included: NotRequired[bool | None]
    """`true`: the prices include the tax, so it is not added to the total."""
    unique_reference: NotRequired[bool | None]
    """Whether it is refused if an order has this `reference`; by default only with `already_sold`."""


class NewOrderBatch(TypedDict):
    """`POST /v1/orders/batch` with all fields of the orders."""

    atomic: NotRequired[bool]
    """Whether all orders are placed or none. Otherwise each is placed or refused by itself."""
    orders: list[NewBatchOrder]
    """The orders."""


class NewReturn(TypedDict):
    """`POST /v1/returns`: goods that come back without a known sale."""

    channel: NotRequired[str | None]
    """The sales channel; without it, that of the token."""
    happened_at: NotRequired[str | datetime | None]
    """When it has happened, RFC 3339 with an offset; by default now."""
    lines: list[ReturnedLine]
    """The returned units, each by `item` or `sku`."""
    location: NotRequired[str | None]
    """Where it has happened; by default at the token's location."""
    reference: NotRequired[str | None]
    """The caller's own reference. At most 200 bytes in UTF-8."""
    refund_cents: int
    """The refunded amount, in cents."""
    restock: bool
    """`true`: the units go back to the stock."""
    tax_cents: NotRequired[int | None]
    """The tax in it, in cents; 0 if left out."""
    unique_reference: NotRequired[bool | None]
    """Unless it is `false`, only one such return is booked with this `reference`."""


class OrderHistory(TypedDict):
    """The orders of the whole store in the last hour."""

    samples: list[OrderSample]
    """One sample for each 5 seconds in which the replica was up to date, oldest first."""


class OrderParcel(TypedDict):
    """The units of a channel order that have left a location at one time, or have arrived there."""

    at: str
    """The time, RFC 3339 UTC."""
    lines: list[ParcelLine]
    """Its items."""
    location: str
    """The location."""


class OrderParcels(TypedDict):
    """`GET /v1/orders/{id}/parcels`."""

    returned: list[OrderParcel]
    """What is back in the stock, oldest first."""
    shipped: list[OrderParcel]
    """What has left, oldest first. Units that were reported without their own time share the time at which the last of them were reported."""


class OrderReturn(TypedDict):
    """A return of units of an order, or a refund without any."""

    actor: NotRequired[str | None]
    """The token that has written it."""
    cancelled_lines: NotRequired[list[OrderShipmentLine]]
    """The unshipped units that were cancelled with this refund. Missing without any."""
    happened_at: NotRequired[str | None]
    """When it has happened, RFC 3339 UTC, if the request says so."""
    id: NotRequired[str]
    """Its `id` in the journal."""
    index: NotRequired[int]
    """Log index of the return: the `Pygmy-Index` of its reply."""
    lines: list[OrderReturnLine]
    """The returned items."""
    location: NotRequired[str | None]
    """Where it has happened, if known."""
    reason: NotRequired[str | None]
    """The reason, if the request had one."""
    reference: NotRequired[str | None]
    """The reference, if the request had one."""
    refund_cents: int
    """The refunded amount, in cents."""
    refunded_lines: NotRequired[list[OrderShipmentLine]]
    """The units that it pays back without moving them. Missing without any."""
    restock: bool
    """Whether the units went back to the stock."""
    returned_at: str
    """Log time of the return, RFC 3339 UTC."""
    shipping: NotRequired[bool]
    """`true`: it pays back the shipping. Missing otherwise."""
    tax_cents: NotRequired[int | None]
    """The tax in the refund, in cents. Missing if the order has no tax."""


class OrderShipment(TypedDict):
    """Units of an order that left the shelf together."""

    actor: NotRequired[str | None]
    """The token that has written it."""
    happened_at: NotRequired[str | None]
    """When it has happened, RFC 3339 UTC, if the request says so."""
    index: int
    """Log index of the shipment: the `Pygmy-Index` of its reply."""
    lines: list[OrderShipmentLine]
    """The shipped units."""
    location: NotRequired[str | None]
    """Where it has happened, if known."""
    origins: NotRequired[list[ShipmentOrigin]]
    """Without a `location`: the units that have left other locations than `main`."""
    reference: NotRequired[str | None]
    """The reference, if the request had one."""
    shipped_at: str
    """Log time of the shipment, RFC 3339 UTC."""
    taken_back_at: NotRequired[str | None]
    """In `shipments_taken_back`: the log time of that, RFC 3339 UTC."""


class PastRefund(TypedDict):
    """A return, a refund without goods, or the cancellation of a `PastOrder`."""

    at: str
    """Its time, RFC 3339."""
    cancels: NotRequired[bool]
    """`true`: it is the cancellation, which has no lines."""
    lines: NotRequired[list[PastReturnLine]]
    """The returned units."""
    reason: NotRequired[str | None]
    """The reason."""
    refund_cents: NotRequired[int | None]
    """The refunded amount, in cents; by default the share of the returned units, and for the cancellation all that is left."""
    tax_cents: NotRequired[int | None]
    """The tax in that amount, in cents."""


class RefundOrder(TypedDict):
    """`POST /v1/orders/{id}/refund`."""

    happened_at: NotRequired[str | datetime | None]
    """When it has happened, RFC 3339 with an offset; by default now."""
    lines: NotRequired[list[ReturnedLine]]
    """The units that are paid back. They stay where they are."""
    location: NotRequired[str | None]
    """Where it has happened; without it, at the location of the sale."""
    reason: NotRequired[str | None]
    """The reason; stored with the order. At most 200 bytes in UTF-8."""
    reference: NotRequired[str | None]
    """The caller's own reference. At most 200 bytes in UTF-8."""
    refund_cents: NotRequired[int | None]
    """The refunded amount, in cents. Without it, all that is unrefunded of `lines` and `shipping`."""
    shipping: NotRequired[bool]
    """`true`: the shipping is paid back."""
    tax_cents: NotRequired[int | None]
    """The tax in the refund, in cents. Without it, that of `lines` and `shipping`."""
    unique_reference: NotRequired[bool | None]
    """Unless it is `false`, the order gets only one change of this kind with this `reference`."""


class RequestHistory(TypedDict):
    """The requests to one node or facade in the last hour."""

    samples: list[RequestSample]
    """One sample for each 5 seconds, oldest first."""


class ReturnOrder(TypedDict):
    """`POST /v1/orders/{id}/return`."""

    happened_at: NotRequired[str | datetime | None]
    """When it has happened, RFC 3339 with an offset; by default now."""
    lines: NotRequired[list[ReturnedLine]]
    """The returned units. Without lines it is a refund alone, which needs `refund_cents`."""
    location: NotRequired[str | None]
    """Where it has happened; by default at the token's location."""
    reason: NotRequired[str | None]
    """The reason; stored with the order. At most 200 bytes in UTF-8."""
    reference: NotRequired[str | None]
    """The caller's own reference. At most 200 bytes in UTF-8."""
    refund_cents: NotRequired[int | None]
    """The refunded amount, in cents. Without it, the returned share of what the customer paid for the goods."""
    restock: NotRequired[bool | None]
    """Required with `lines`. `true`: the units go back to the stock. `false`: they are written off as damaged."""
    tax_cents: NotRequired[int | None]
    """The tax in the refund, in cents. Without it, the share of the tax of the order."""
    unique_reference: NotRequired[bool | None]
    """Unless it is `false`, the order gets only one change of this kind with this `reference`."""


class SalesReport(TypedDict):
    """`GET /v1/sales`."""

    channel_orders: NotRequired[int]
    """The channel orders that have sold units, of all pages. Missing if there are none."""
    next_cursor: NotRequired[str | None]
    """The `cursor` of the next page; null on the last."""
    rows: list[SalesRow]
    """The rows: by date, and then those with the most sold units first."""
    totals: list[SalesRow]
    """The sums of all pages, for each currency."""


class Stock(TypedDict):
    """The stock under some SKUs at one log index."""

    cluster_id: str
    """The cluster in which the index is valid. A restore changes it."""
    has_more: NotRequired[bool]
    """Whether further pages follow. Ask again at once with `next_since`."""
    index: int
    """The log index of these numbers. Of two answers from one cluster, keep that with the higher."""
    items: list[StockLine]
    """One line for each SKU."""
    next_since: NotRequired[str | None]
    """For the list of changes: the `since` of the next request. Store it with the lines."""
    restored: NotRequired[bool]
    """`true`: the store was restored or replaced after `since`, so this is the first page of the whole list. Report your orders again."""


class StockPaper(TypedDict):
    """All that one reference has delivered, moved or counted."""

    deliveries: NotRequired[list[str]]
    """The deliveries that have named this order."""
    elsewhere: NotRequired[list[str]]
    """If it is undone only at the requested `location`: the locations at which it is booked."""
    found: NotRequired[int]
    """The units that a count has found beyond the books. Missing if there are none."""
    happened_at: NotRequired[str | None]
    """The time of its first line, RFC 3339 UTC. Missing if nothing has arrived yet."""
    incoming: NotRequired[int]
    """The units of an expected delivery that have not arrived. Missing if there are none."""
    is_order: NotRequired[bool]
    """Whether it was entered as goods on order, and has booked no units under its own reference."""
    items: int
    """The number of its items."""
    lines: NotRequired[list[StockPaperLine]]
    """If the request names the `reference`: its first 10,000 lines."""
    locations: list[str]
    """Where it has happened; for a transfer, its starts."""
    missing: NotRequired[int]
    """The units that a count has missed. Missing if there are none."""
    order: NotRequired[str | None]
    """The order that this delivery has named."""
    parts: NotRequired[list[StockPaperPart]]
    """The parts of an open count, oldest first."""
    recount: NotRequired[list[StockPaperLine]]
    """If the request names the `reference` of a count: the first 10,000 shelves that it has left as they were, and that were not counted since. Their `quantity` is that of the books."""
    reference: str
    """The reference."""
    status: str
    """`booked`; `undone`; `expected`, while units are incoming; `open`, while a count collects parts; or `booking`, if such a count is booked in part."""
    to: NotRequired[list[str]]
    """The ends of a transfer."""
    units: int
    """The units that were delivered, moved or counted."""


class StockPaperPage(TypedDict):
    """`GET /v1/deliveries`, `GET /v1/transfers` and `GET /v1/counts`."""

    next_cursor: NotRequired[str | None]
    """The `cursor` of the next page; null on the last."""
    papers: list[StockPaper]
    """The rows. A page can have fewer than its limit, and still have a next one."""


class StockReport(TypedDict):
    """What a delivery or a count has changed, or would change."""

    advice: NotRequired[list[Advice]]
    """The `notes` that need a decision: `doubled`, if another location may have the units, and `open_order`, if there are `open_orders`."""
    columns: list[ImportColumn]
    """For a file: its columns, and what they were taken for."""
    dry_run: bool
    """Whether nothing was changed."""
    lines: list[StockReportLine]
    """One for each item and location, by item number."""
    next_cursor: NotRequired[str | None]
    """With `finish` or `full`: more items are left. Send the request again with this `cursor`."""
    notes: list[str]
    """How a file was read, and warnings."""
    open_orders: NotRequired[list[str]]
    """For a delivery: the open orders that lack some of its items, although it counts for no order of these items. At most 10."""
    ready_count: int
    """The number of orders that have got their last units."""
    ready_orders: list[int]
    """The first 100 of them."""
    uncounted: NotRequired[list[str]]
    """The SKUs of the first 100 of them."""
    uncounted_count: NotRequired[int | None]
    """For a count without `full`: the number of items that the books have at its locations, and that it has left out. A replayed reply has the present ones."""
    waiting_count: int
    """The number of orders that have lost units, and now wait."""
    waiting_orders: list[int]
    """The first 100 of them."""


class StockSheet(TypedDict):
    """`POST /v1/deliveries`, `POST /v1/counts` and `POST /v1/safety-stocks`."""

    cursor: NotRequired[str | None]
    """With `finish` or `full`: the `next_cursor` of the last reply."""
    expected: NotRequired[bool]
    """For a delivery: the units are on order. They are `incoming`, and not for sale."""
    finish: NotRequired[bool]
    """For a count: adds up its parts, and books them."""
    full: NotRequired[bool]
    """For a count: also sets the items of its location to 0 that it has not counted."""
    happened_at: NotRequired[str | datetime | None]
    """When it has happened, RFC 3339 with an offset; by default now."""
    lines: list[StockSheetLine]
    """The units. Lines of one item and location add up. Only `undo`, `finish` and `full` need none."""
    location: NotRequired[str | None]
    """Where it has happened; by default at the token's location."""
    new_goods: NotRequired[bool | None]
    """`true`: no books have its further units yet. `false`, the default unless the location has switched `withhold_found` off: units that a count finds are withheld, and a delivery that the books seem to have is refused. A count that is sent again with `true` releases its units."""
    order: NotRequired[str | None]
    """For a delivery: the reference of the expected delivery that it fulfils. A delivery that is booked already can be sent again with it. At most 200 bytes in UTF-8."""
    part: NotRequired[str | None]
    """For a count: the name of a part, which waits for `finish`. It replaces a part of this name. At most 200 bytes in UTF-8."""
    reference: NotRequired[str | None]
    """The number of the delivery note, or a name for the count. Dry runs and safety stocks need none. At most 200 bytes in UTF-8."""
    replace: NotRequired[bool]
    """For a delivery: the lines replace all that the reference has, at the time of the original."""
    saved_at: NotRequired[str | datetime | None]
    """For a count without `happened_at`: when its file was saved. It counts as of that time. An item gets `recount` if a delivery, return or transfer without a time was booked since."""
    undo: NotRequired[bool]
    """Takes a delivery back, closes an expected one, or discards an open count or its `part`."""
    unique_reference: NotRequired[bool | None]
    """Unless it is `false`, each item is booked once for the reference."""


class Availability(TypedDict):
    """`GET /v1/items/{id}/availability`."""

    available: int
    """The rest, or 0 if the deductions exceed `on_hand`."""
    deductions: list[Deduction]
    """The units that are subtracted from them."""
    item: int
    """The item number."""
    on_hand: int
    """The units on all shelves."""


class ChannelHoldResult(TypedDict):
    """The reply to a hold."""

    reference: str
    """The order's reference."""
    reservation: NotRequired[Reservation | None]
    stock: NotRequired[Stock | None]


class ChannelList(TypedDict):
    """`GET /v1/channels`."""

    channels: list[ChannelStatus]
    """A row for each token that has a channel or has reported channel orders, sorted by channel."""
    unknown_skus_full: NotRequired[bool]
    """`true` if so many sales wait for their SKUs that each channel has only its own room for further ones. A row then has `left_out` if that is full, too."""


class ChannelOrder(TypedDict):
    """A channel order, as its newest report has left it."""

    created_at: NotRequired[str | None]
    """The reported `created_at`, RFC 3339 UTC. Missing if no report has had one."""
    lines: list[ChannelOrderLine]
    """One line for each booked item. That of a removed item has 0 units."""
    order: int
    """Its number among all orders."""
    pickup_location: NotRequired[str | None]
    """The location to which its units are bound. Missing for the pool."""
    reference: str
    """The order's reference."""
    revision: int
    """The highest reported revision."""
    status: NotRequired[ReportStatus | None]
    stock: NotRequired[Stock | None]
    unknown_skus: list[str]
    """The reported SKUs that no item has. Nothing is booked for them."""


class ChannelOrderPage(TypedDict):
    """`GET /v1/channel-orders`."""

    cluster_id: str
    """The cluster in which the index is valid. A restore changes it."""
    has_more: NotRequired[bool]
    """Whether further pages follow. Ask again at once with `next_since`."""
    index: int
    """The log index of these orders."""
    next_since: str
    """The `since` of the next request."""
    orders: list[ChannelOrder]
    """The orders, by their number. A page can be empty although further ones follow."""
    restored: NotRequired[bool]
    """`true`: the store was restored or replaced after `since`, so this is the first page of the whole list. Report your orders again."""


class ItemBatchResult(TypedDict):
    """The reply to a batch of items."""

    results: list[ItemResult]
    """One result for each item, in the order of the request."""


class Order(TypedDict):
    """
    An order.

    If the shop gave amounts, `total_cents` is what the customer pays: the sum of the lines' totals − `discount_cents` + `shipping_cents` + `tax_cents`, unless `tax_included` is true.
    """

    actor: NotRequired[str | None]
    """The token that has written it."""
    additions: NotRequired[list[OrderAddition]]
    """What edits have added, oldest first. Missing without any."""
    already_sold: NotRequired[bool]
    """`true`: it had happened elsewhere when it was reported. Missing otherwise."""
    cancel_actor: NotRequired[str | None]
    """The name of the token that has cancelled it."""
    cancel_happened_at: NotRequired[str | None]
    """When it was cancelled, RFC 3339 UTC, if the request says so."""
    cancel_reason: NotRequired[str | None]
    """`cancelled`: the reason, if the request had one."""
    cancel_reference: NotRequired[str | None]
    """The caller's own reference of the cancellation."""
    cancel_refund_cents: NotRequired[int | None]
    """`cancelled`: the amount that the cancellation has refunded, in cents."""
    cancel_tax_cents: NotRequired[int | None]
    """`cancelled`: the tax in that amount, in cents. Missing if the order has no tax."""
    cancelled_at: NotRequired[str | None]
    """`cancelled`: log time of the cancellation, RFC 3339 UTC."""
    catalog_total_cents: NotRequired[int | None]
    """The total at the prices of the catalog, in cents. Like `discount_cents`, `shipping_cents`, `tax_cents` and `tax_included`, missing if the shop gave no amounts: then it equals `total_cents`."""
    channel: NotRequired[str | None]
    """The sales channel."""
    currency: NotRequired[str | None]
    """The currency of the store at the time of the sale, an ISO 4217 code. Missing if it had none."""
    currency_decimals: NotRequired[int | None]
    """The decimals of the amounts of this order. Missing if they are 2."""
    customer: NotRequired[str | None]
    """The customer."""
    discount_cents: NotRequired[int | None]
    """Discount on the whole order, in cents."""
    fulfillment: NotRequired[str | None]
    """`waiting`: some units wait for stock. `ready`: all unshipped units are on the shelf. `shipped`: its shipments have all units. Missing if it is cancelled, or its units left the shelf without shipments."""
    happened_at: NotRequired[str | None]
    """When it has happened, RFC 3339 UTC, if the request says so."""
    id: int
    """The order number: from 1, in log order. Only a restore skips numbers."""
    imported: NotRequired[bool]
    """`true`: it is from the time before the store, and has moved no stock. Missing otherwise."""
    index: int
    """Log index of the sale."""
    label: NotRequired[str | None]
    """The shop's own label. Missing if the order has none."""
    lines: list[OrderLine]
    """The sold items."""
    location: NotRequired[str | None]
    """Where it has happened, if known."""
    metadata: NotRequired[Metadata]
    """The shop's own strings by key. Missing if the order has none."""
    pickup_location: NotRequired[str | None]
    """The location to which its units are bound. Missing for the pool."""
    placed_at: str
    """Log time of the sale, or its own time if it was imported; RFC 3339 UTC."""
    reference: NotRequired[str | None]
    """The caller's own reference."""
    refunded_cents: NotRequired[int | None]
    """The sum of the refunds in `returns`, in cents. Missing without any."""
    reservation: NotRequired[int | None]
    """The reservation that was confirmed with this order."""
    returns: NotRequired[list[OrderReturn]]
    """The returns and the refunds without goods, oldest first. Missing without any."""
    shipments: NotRequired[list[OrderShipment]]
    """The shipments, oldest first. Missing without any."""
    shipments_taken_back: NotRequired[list[OrderShipment]]
    """The shipments that were taken back, oldest first. Missing without any."""
    shipping_cents: NotRequired[int | None]
    """Shipping, in cents."""
    status: str
    """`placed` or `cancelled`."""
    stock_only: NotRequired[bool]
    """`true`: it is a channel order, whose units only its reports change. Missing otherwise."""
    tax_cents: NotRequired[int | None]
    """Tax, in cents."""
    tax_included: NotRequired[bool | None]
    """Whether the prices include the tax."""
    total_cents: int
    """The total that the customer pays, in cents."""
    unknown_skus: NotRequired[list[str]]
    """For a channel order: the reported SKUs that no item has. Nothing is booked for them. Missing if there are none."""
    version: NotRequired[int]
    """Log index of the last change; the order's ETag."""


class OrderPage(TypedDict):
    """`GET /v1/orders` with all fields of the orders."""

    next_cursor: NotRequired[str | None]
    """The `cursor` of the next page; null on the last."""
    orders: list[Order]
    """The rows."""


class PastOrder(TypedDict):
    """An order from the time before the store. Its values have the limits and rules of a new order."""

    channel: NotRequired[str | None]
    """Its sales channel; by default that of the token."""
    credit_note: NotRequired[bool]
    """`true`: it refunds a sale that the store does not have. Its total must be 0, and its refunds may have any amount."""
    currency: NotRequired[str | None]
    """An ISO 4217 code; by default the currency of the store, with its decimals."""
    currency_decimals: NotRequired[int | None]
    """The decimals of the amounts in `currency`: 0, 2 or 3. Optional if the currency has two."""
    customer: NotRequired[str | None]
    """The customer."""
    date_alone: NotRequired[str | None]
    """The start of its day, if an earlier import may have read the date without the time. An equal order that was imported with this time is this one."""
    discount_cents: NotRequired[int | None]
    """Discount on the whole order, in cents."""
    expected_total_cents: NotRequired[int | None]
    """Refuse the order if its total is not this one."""
    exported_index: NotRequired[int | None]
    """Its `index`, if it is from an export. Then only the same second is the same order, and the store that has exported it recognizes it."""
    label: NotRequired[str | None]
    """The shop's own label."""
    lines: list[PastOrderLine]
    """The lines. They stay apart."""
    location: NotRequired[str | None]
    """The name of the location at which it was sold."""
    metadata: NotRequired[dict[str, str]]
    """The shop's own strings by key."""
    misread_at: NotRequired[str | datetime | None]
    """Another reading of that time, with day and month exchanged. The order is refused if it was imported with this one."""
    namesakes: NotRequired[list[PastNamesake]]
    """Up to 8 other orders of the source with this number, and a time near `placed_at` or `misread_at`. The store does not take this order for one of them."""
    number: str
    """Its number in the source. The store recognizes its sale and each of its refunds by this number, their times and their contents. Only a hash is stored; use `reference` to find it."""
    placed_at: str | datetime
    """The time of the sale, RFC 3339."""
    reference: NotRequired[str | None]
    """The caller's own reference."""
    refunds: NotRequired[list[PastRefund]]
    """Its returns and refunds, and its cancellation."""
    shipping_cents: NotRequired[int | None]
    """Shipping, in cents."""
    tax_cents: NotRequired[int | None]
    """Tax, in cents; by default the sum of the taxes of the lines."""
    tax_included: NotRequired[bool | None]
    """`true`: the prices include the tax, so it is not added to the total."""


class PastOrders(TypedDict):
    """`POST /v1/orders/import`."""

    numbers_repeat: NotRequired[bool]
    """`true`: the source uses its numbers again, as a till that counts from 1 each day. Then an order is imported although the store has a similar one with its number at another time."""
    orders: list[PastOrder]
    """The orders. Each is imported or refused by itself."""


class Problem(TypedDict):
    """An error."""

    advice: NotRequired[list[Advice]]
    """The parts of `detail` that say what to do."""
    available: NotRequired[int | None]
    """`out_of_stock`: available units. `customer_limit_exceeded`: those left for the customer."""
    code: str
    """The stable name that programs compare. Later versions may add names. Those of this version: `malformed`, `index_ahead`, `unauthenticated`, `forbidden`, `cross_origin`, `not_found`, `method_not_allowed`, `not_acceptable`, `too_large`, `unsupported_media_type`, `headers_too_large`, `out_of_stock`, `wrong_state`, `price_changed`, `sku_taken`, `not_for_sale`, `customer_limit_exceeded`, `reference_taken`, `refund_required`, `revision_conflict`, `reference_reused`, `replaced`, `history_gone`, `version_mismatch`, `idempotency_key_reused`, `idempotency_key_forgotten`, `invalid`, `rate_limited`, `no_leader`, `leadership_lost`, `overloaded`, `too_stale`, `shutting_down`, `maintenance`, `recovering`, `needs_operator`, `timeout`, `disk_full`, `internal`."""
    columns: NotRequired[list[ImportColumn]]
    """`malformed`, for an import whose header is unclear: the columns of the table, with the fields that are certain."""
    current_version: NotRequired[int | None]
    """`version_mismatch`: the present version of the object."""
    detail: str
    """What went wrong with this request, and what to do next."""
    errors: NotRequired[list[FieldError]]
    """`malformed`, `invalid`: every wrong field, parameter or header."""
    instance: NotRequired[str | None]
    """The request's id."""
    item: NotRequired[int | None]
    """The item that is short, unknown or has another price. `sku_taken`: the item that has the SKU."""
    limits: NotRequired[list[FieldLimit]]
    """`invalid`: the allowed range of fields that are outside it."""
    line: NotRequired[int | None]
    """The order line (from 0) that is refused. Of several ones, the first."""
    lines: NotRequired[list[LineProblem]]
    """Every refused line of an order or a reservation, if there are several. The problem itself has the fields of the first one."""
    oldest_after: NotRequired[int | None]
    """`history_gone`: the smallest accepted value of `after`."""
    order: NotRequired[Order | None]
    outcome: NotRequired[WriteOutcome | None]
    price_cents: NotRequired[int | None]
    """`price_changed`: the current price of the item, in cents."""
    requested: NotRequired[int | None]
    """`out_of_stock`, `customer_limit_exceeded`: requested units."""
    retryable: bool
    """Whether the same request may succeed later."""
    sku: NotRequired[str | None]
    """For a hold: the SKU of the refused line, as the request has written it."""
    state: NotRequired[str | None]
    """`wrong_state`: the status of the order or of the reservation."""
    status: int
    """The HTTP status."""
    title: str
    """The kind of problem, for people."""
    type: str
    """`about:blank#<code>`: a stable name of the kind of problem."""


class OrderResult(TypedDict):
    """The result of one order of a batch, with all fields of the order."""

    order: NotRequired[Order | None]
    problem: NotRequired[Problem | None]
    replayed: bool
    """Whether this repeats the result of an earlier request with the same key."""
    status: OrderResultStatus
    """Whether the order was placed."""


class OrderBatch(TypedDict):
    """The results of a `NewOrderBatch`, with all fields of the orders."""

    results: list[OrderResult]
    """One result for each order, in the same order."""
