"""The methods of both clients, except those of `_shop`.

The fields of a body or a query are keyword arguments.
"""

import re
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Any, Literal, NotRequired, TypedDict, Unpack

from . import types as t
from ._binding import Listing, Operation, Pages
from ._core import Call, Steps
from ._errors import PendingWrite, Refused, own_problem, refusal
from ._requests import Requests
from ._values import listed_sku, required, to_path, to_text, with_query

# The store replies to a request for changes after this time if there is none.
FEED_WAIT_MS = 5000
FEED_LIMIT = 1000


class Position(TypedDict):
    """A position in the change feed, as JSON. It is valid only in its cluster."""

    cluster: str
    after: int


class FeedPage(TypedDict):
    """Changes, and the position after them. Store their effect and the position in one step."""

    changes: list[t.Change]
    position: Position


class TransferFields(TypedDict):
    """A `Transfer` without `from`, which cannot be a keyword argument."""

    to: str
    lines: list[t.StockSheetLine]
    reference: NotRequired[str | None]
    unique_reference: NotRequired[bool | None]
    already_moved: NotRequired[bool]
    happened_at: NotRequired[str | datetime | None]
    replace: NotRequired[bool]
    undo: NotRequired[bool]


class Operations(Requests):
    """A write takes its idempotency `key`, or generates one. `if_version` sets `If-Match`."""

    @property
    def session_index(self) -> int:
        """The newest log index of all replies. Reads with `session` consistency reflect it."""
        return self._core.session_index

    def advance_session(self, index: int) -> None:
        """Makes session reads include the writes of the client with this `session_index`."""
        self._core.note_session(index)

    @Operation
    def request(
        self,
        method: Literal["GET", "POST", "PUT", "PATCH", "DELETE"],
        path: str,
        *,
        query: Mapping[str, object] | None = None,
        body: Mapping[str, object] | None = None,
        key: str | None = None,
        if_version: int | None = None,
    ) -> Steps[Any]:
        """Sends JSON to any route below `/v1/`, with the same retries as the other methods."""
        if method == "GET":
            return self._read(path, query or {})
        return self._write(method, with_query(path, query or {}), body, key, if_version)

    @Operation
    def prepare(
        self,
        method: Literal["POST", "PUT", "PATCH", "DELETE"],
        path: str,
        *,
        query: Mapping[str, object] | None = None,
        body: Mapping[str, object] | None = None,
        key: str | None = None,
        if_version: int | None = None,
    ) -> Steps[PendingWrite]:
        """Returns a write of `request` without sending it. Store it, and pass it to `resume`."""
        call = Call(method, with_query(path, query or {}), body, key, if_version)
        return self._core.prepare(call)

    @Operation
    def resume(self, pending: PendingWrite) -> Steps[Any]:
        """Sends the write of `prepare` or of an `OutcomeUnknown`, and returns its reply.

        Any process may do so. The write is not applied twice even if the store has forgotten its
        key, and a store that was restored since then refuses it.
        """
        key, since, cluster = pending["key"], pending["since"], pending.get("cluster")
        is_dated = isinstance(since, int) and (cluster is None or re.fullmatch("[!-~]+", cluster))
        if not isinstance(key, str) or not is_dated or pending["method"] == "GET":
            raise ValueError("cannot resume the write: pass `pending` of an error, or of `prepare`")
        call = Call(pending["method"], pending["path"], pending["body"], key, pending["if_version"])
        return (yield from self._core.call(call, (since, cluster))).document

    @Operation
    def get_item(self, item: int, /) -> Steps[t.Item]:
        """Reads an item."""
        return self._read(to_path("items", item), {})

    @Operation
    def get_items(self, ids: Iterable[int], /) -> Steps[list[t.Item]]:
        """Reads the items of a cart at one log index, in this order, without the unknown ones."""
        return self._read_items("ids", (to_text("an item", item) for item in ids))

    @Operation
    def get_items_by_sku(self, skus: Iterable[str], /) -> Steps[list[t.Item]]:
        """Does the same as `get_items` for SKUs."""
        return self._read_items("skus", (listed_sku(to_text("a SKU", sku)) for sku in skus))

    @Listing
    def list_items(self, **query: Unpack[t.ListItemsParametersQuery]) -> Pages[t.Item]:
        """Iterates over the matching items. `limit` is the size of a page."""
        return self._pages("/v1/items", "items", query)

    @Operation
    def create_item(self, *, key: str | None = None, **body: Unpack[t.NewItem]) -> Steps[t.Item]:
        """Creates an item with a new number."""
        return self._write("POST", "/v1/items", body, key)

    @Operation
    def patch_item(
        self,
        item: int,
        /,
        *,
        key: str | None = None,
        if_version: int | None = None,
        **body: Unpack[t.PatchItem],
    ) -> Steps[t.Item]:
        """Changes the given fields of an item."""
        return self._write("PATCH", to_path("items", item), body, key, if_version)

    @Operation
    def patch_item_by_sku(
        self,
        present_sku: str,
        /,
        *,
        key: str | None = None,
        if_version: int | None = None,
        **body: Unpack[t.PatchItem],
    ) -> Steps[t.Item]:
        """Does the same as `patch_item` for the item with this SKU."""
        return self._write("PATCH", to_path("skus", present_sku), body, key, if_version)

    @Operation
    def add_item_codes(
        self, item: int, /, *, key: str | None = None, **body: Unpack[t.ItemCodes]
    ) -> Steps[t.Item]:
        """Gives an item further barcodes, or numbers of its suppliers."""
        return self._write("POST", to_path("items", item, "codes"), body, key)

    @Operation
    def change_stock(
        self,
        item: int,
        /,
        *,
        key: str | None = None,
        if_version: int | None = None,
        **body: Unpack[t.ChangeStock],
    ) -> Steps[t.Item]:
        """Adds units, or sets their number."""
        return self._write("POST", to_path("items", item, "stock"), body, key, if_version)

    @Operation
    def book_delivery(
        self, *, key: str | None = None, dry_run: bool = False, **body: Unpack[t.StockSheet]
    ) -> Steps[t.StockReport]:
        """Adds the units of all lines, or of none. Each item is booked once for the `reference`."""
        return self._write("POST", with_query("/v1/deliveries", {"dry_run": dry_run}), body, key)

    @Operation
    def book_count(
        self, *, key: str | None = None, dry_run: bool = False, **body: Unpack[t.StockSheet]
    ) -> Steps[t.StockReport]:
        """Sets the units on hand, and keeps the movements after `happened_at`."""
        return self._write("POST", with_query("/v1/counts", {"dry_run": dry_run}), body, key)

    @Operation
    def book_transfer(
        self,
        *,
        from_: str,
        key: str | None = None,
        dry_run: bool = False,
        **body: Unpack[TransferFields],
    ) -> Steps[t.StockReport]:
        """Moves the units of all lines, or of none. `from_` is the field `from`."""
        path = with_query("/v1/transfers", {"dry_run": dry_run})
        return self._write("POST", path, {"from": from_, **body}, key)

    @Operation
    def set_safety_stocks(
        self, *, key: str | None = None, dry_run: bool = False, **body: Unpack[t.StockSheet]
    ) -> Steps[t.StockReport]:
        """Sets the units that a location keeps out of `available`."""
        path = with_query("/v1/safety-stocks", {"dry_run": dry_run})
        return self._write("POST", path, body, key)

    @Listing
    def list_deliveries(
        self, **query: Unpack[t.ListDeliveriesParametersQuery]
    ) -> Pages[t.StockPaper]:
        """Iterates over the deliveries, those with the newest change first."""
        return self._pages("/v1/deliveries", "papers", query)

    @Listing
    def list_counts(self, **query: Unpack[t.ListCountsParametersQuery]) -> Pages[t.StockPaper]:
        """Iterates over the counts, those with the newest change first."""
        return self._pages("/v1/counts", "papers", query)

    @Listing
    def list_transfers(
        self, **query: Unpack[t.ListTransfersParametersQuery]
    ) -> Pages[t.StockPaper]:
        """Iterates over the transfers, those with the newest change first."""
        return self._pages("/v1/transfers", "papers", query)

    @Listing
    def list_channels(self) -> Pages[t.ChannelStatus]:
        """Iterates over the tokens that sell, with their last report and their faults."""
        return self._pages("/v1/channels", "channels", {})

    @Listing
    def list_locations(self) -> Pages[t.Location]:
        """Iterates over `main`, and then over the other locations by name."""
        return self._pages("/v1/locations", "locations", {})

    @Operation
    def put_location(
        self, name: str, /, *, key: str | None = None, **body: Unpack[t.PutLocation]
    ) -> Steps[t.Location]:
        """Creates or replaces a location."""
        return self._write("PUT", to_path("locations", name), body, key)

    @Operation
    def delete_location(self, name: str, /, *, key: str | None = None) -> Steps[None]:
        """Removes a location. That is refused while it holds goods, or a token has it."""
        return self._write("DELETE", to_path("locations", name), None, key)

    @Operation
    def reserve(
        self, *, key: str | None = None, **body: Unpack[t.NewReservation]
    ) -> Steps[t.Reservation]:
        """Holds units for a limited time."""
        return self._write("POST", "/v1/reservations", body, key)

    @Operation
    def replace_lines(
        self,
        reservation: int,
        /,
        *,
        key: str | None = None,
        if_version: int | None = None,
        **body: Unpack[t.ReservationLines],
    ) -> Steps[t.Reservation]:
        """Replaces the lines of a reservation in one step. A refusal keeps the old ones."""
        path = to_path("reservations", reservation, "lines")
        return self._write("PUT", path, body, key, if_version)

    @Operation
    def extend(
        self,
        reservation: int,
        /,
        *,
        key: str | None = None,
        if_version: int | None = None,
        **body: Unpack[t.ExtendReservation],
    ) -> Steps[t.Reservation]:
        """Lets a reservation expire `ttl_seconds` from now."""
        path = to_path("reservations", reservation, "extend")
        return self._write("POST", path, body, key, if_version)

    @Operation
    def confirm(
        self,
        reservation: int,
        /,
        *,
        key: str | None = None,
        if_version: int | None = None,
        **body: Unpack[t.ConfirmReservation],
    ) -> Steps[t.Order]:
        """Sells the units of a reservation."""
        path = to_path("reservations", reservation, "confirm")
        return self._write("POST", path, body, key, if_version)

    @Operation
    def release(
        self, reservation: int, /, *, key: str | None = None, if_version: int | None = None
    ) -> Steps[t.Reservation]:
        """Ends a reservation, so that its units can be sold again."""
        return self._write("DELETE", to_path("reservations", reservation), None, key, if_version)

    @Operation
    def get_reservation(self, reservation: int, /) -> Steps[t.Reservation]:
        """Reads a reservation."""
        return self._read(to_path("reservations", reservation), {})

    @Listing
    def list_reservations(
        self, **query: Unpack[t.ListReservationsParametersQuery]
    ) -> Pages[t.Reservation]:
        """Iterates over the matching reservations."""
        return self._pages("/v1/reservations", "reservations", query)

    @Operation
    def place_order(self, *, key: str | None = None, **body: Unpack[t.NewOrder]) -> Steps[t.Order]:
        """Sells all lines, or none."""
        return self._write("POST", "/v1/orders", body, key)

    @Operation
    def edit_order(
        self,
        order: int,
        /,
        *,
        key: str | None = None,
        if_version: int | None = None,
        **body: Unpack[t.EditOrder],
    ) -> Steps[t.Order]:
        """Adds units to an order and removes unshipped ones, all or nothing."""
        return self._write("POST", to_path("orders", order, "edit"), body, key, if_version)

    @Operation
    def ship(
        self,
        order: int,
        /,
        *,
        key: str | None = None,
        if_version: int | None = None,
        **body: Unpack[t.ShipOrder],
    ) -> Steps[t.Order]:
        """Ships the given lines of an order, or all that are left."""
        return self._write("POST", to_path("orders", order, "ship"), body, key, if_version)

    @Operation
    def unship(
        self,
        order: int,
        /,
        *,
        key: str | None = None,
        if_version: int | None = None,
        **body: Unpack[t.UnshipOrder],
    ) -> Steps[t.Order]:
        """Takes a shipment back. Its units are on the shelf again, and belong to the order."""
        return self._write("POST", to_path("orders", order, "unship"), body, key, if_version)

    @Operation
    def cancel_order(
        self,
        order: int,
        /,
        *,
        key: str | None = None,
        if_version: int | None = None,
        **body: Unpack[t.CancelOrder],
    ) -> Steps[t.Order]:
        """Cancels an order, or the units in `lines`, and frees the unshipped units."""
        return self._write("POST", to_path("orders", order, "cancel"), body, key, if_version)

    @Operation
    def return_order(
        self,
        order: int,
        /,
        *,
        key: str | None = None,
        if_version: int | None = None,
        **body: Unpack[t.ReturnOrder],
    ) -> Steps[t.Order]:
        """Takes back units of an order, or refunds an amount."""
        return self._write("POST", to_path("orders", order, "return"), body, key, if_version)

    @Operation
    def return_without_order(
        self, *, key: str | None = None, **body: Unpack[t.NewReturn]
    ) -> Steps[t.Order]:
        """Takes back goods without a receipt, as an order whose units are all returned."""
        return self._write("POST", "/v1/returns", body, key)

    @Operation
    def refund_order(
        self,
        order: int,
        /,
        *,
        key: str | None = None,
        if_version: int | None = None,
        **body: Unpack[t.RefundOrder],
    ) -> Steps[t.Order]:
        """Refunds lines, the shipping or an amount, and moves no goods."""
        return self._write("POST", to_path("orders", order, "refund"), body, key, if_version)

    @Operation
    def get_order(self, order: int, /) -> Steps[t.Order]:
        """Reads an order."""
        return self._read(to_path("orders", order), {})

    @Listing
    def list_orders(
        self, *, from_: str | datetime | None = None, **query: Unpack[t.ListOrdersParametersQuery]
    ) -> Pages[t.Order]:
        """Iterates over the matching orders. `from_` is the parameter `from`."""
        return self._pages("/v1/orders", "orders", {"from": from_, **query})

    @Listing
    def list_orders_of(
        self,
        name: str,
        /,
        *,
        from_: str | datetime | None = None,
        **query: Unpack[t.ListOrdersParametersQuery],
    ) -> Pages[t.Order]:
        """Iterates over the orders of the customer with this name. A missing name is an error."""
        customer = required("the customer", name)
        return self._pages("/v1/orders", "orders", {"from": from_, **query, "customer": customer})

    @Listing
    def list_journal(
        self, *, from_: str | datetime | None = None, **query: Unpack[t.ListJournalParametersQuery]
    ) -> Pages[t.JournalRow]:
        """Iterates over sales and refunds. `from_` is the parameter `from`."""
        return self._pages("/v1/journal", "rows", {"from": from_, **query})

    @Listing
    def list_sales(
        self, *, from_: str | datetime | None = None, **query: Unpack[t.GetSalesParametersQuery]
    ) -> Pages[t.SalesRow]:
        """Iterates over units and money of a period, `by` item, channel, location or day."""
        return self._pages("/v1/sales", "rows", {"from": from_, **query})

    @Operation
    def get_sales(
        self, *, from_: str | datetime | None = None, **query: Unpack[t.GetSalesParametersQuery]
    ) -> Steps[t.SalesReport]:
        """Reads one page of `list_sales`, with the `totals` of all pages."""
        return self._read("/v1/sales", {"from": from_, **query})

    @Operation
    def position(self) -> Steps[Position]:
        """Returns the present end of the change feed."""
        # All kinds end at the same position, and a narrow token may ask only for this one.
        return (yield from self._read_changes(None, ("item",), 0, None))["position"]

    @Listing
    def follow(
        self,
        position: Position | None = None,
        *,
        kinds: Iterable[str] = (),
        location: str | None = None,
    ) -> Pages[FeedPage]:
        """Iterates without end over the changes after a position, or over those from now on.

        Each change comes once, also after a fail-over. A page without changes moves the position.
        Raises `HistoryGone` if the position is pruned, or the store was restored.
        """
        wanted, wait_ms = list(kinds), 0

        def next_page() -> Steps[list[FeedPage] | None]:
            nonlocal position, wait_ms
            page = yield from self._read_changes(position, wanted, wait_ms, location)
            has_moved = page["position"] != position
            if wait_ms and not has_moved:
                # A replica that is cut off has no changes either.
                yield from self._core.leave_if_cut_off()
            position, wait_ms = page["position"].copy(), FEED_WAIT_MS
            return [page] if has_moved else []

        return next_page

    def _read_changes(
        self, position: Position | None, kinds: Iterable[str], wait_ms: int, location: str | None
    ) -> Steps[FeedPage]:
        query: dict[str, object] = {"limit": FEED_LIMIT, "wait_ms": wait_ms}
        if position:
            query["after"] = required("`after` of the position", position["after"])
        if listed := ",".join(kinds):
            query["kinds"] = listed
        if location is not None:
            query["location"] = location
        path = with_query("/v1/changes", query)
        detail = "The store was restored or replaced, so the position of this feed is not valid."
        restored = own_problem(410, "history_gone", "History gone", detail)
        try:
            reply = yield from self._core.call(Call("GET", path, wait_s=wait_ms / 1000))
        except Refused as error:
            if error.code == "index_ahead":
                raise refusal(restored) from error
            raise
        cluster, page = reply.headers.get("pygmy-cluster-id", ""), reply.document or {}
        if position and position["cluster"] != cluster:
            raise refusal(restored)
        reached = Position(cluster=cluster, after=page["next_after"])
        return FeedPage(changes=page["changes"], position=reached)

    def _read_items(self, parameter: str, names: Iterable[object]) -> Steps[list[t.Item]]:
        # The store ignores an empty parameter, and would list all items.
        if not (listed := ",".join(map(str, names))):
            return []
        page: t.ItemPage = yield from self._read("/v1/items", {parameter: listed})
        return page["items"]

    def _pages(self, path: str, rows: str, query: Mapping[str, object]) -> Pages[Any]:
        following: Mapping[str, object] | None = query

        def next_page() -> Steps[list[Any] | None]:
            nonlocal following
            if following is None:
                return None
            page = yield from self._read(path, following)
            cursor = page.get("next_cursor")
            following = None if cursor is None else {**query, "cursor": cursor}
            return list(page[rows])

        return next_page
