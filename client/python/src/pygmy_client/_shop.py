"""The methods of a shop that keeps its own orders, and shares its stock."""

import json
from collections.abc import Callable, Iterable, Iterator
from typing import Any, TypeVar, Unpack
from urllib.parse import quote_plus

from . import types as t
from ._binding import Listing, Operation, Pages
from ._core import Steps
from ._deadline import deadline_of_call
from ._requests import Requests
from ._values import listed_sku, to_path, to_plain, to_text

T = TypeVar("T")

PAGE_LIMIT = 1000
STOCK_SKUS_MAX = 200
BATCH_ITEMS_MAX = 1000
# By default, nginx takes 8 KiB in the first line of a request.
QUERY_BYTES_MAX = 6000
# By default, a server takes 256 KiB in a body.
BATCH_BYTES_MAX = 250_000


class ShopOperations(Requests):
    """`timeout_s` is the time limit of one call, in place of that of the client."""

    @Operation
    def get_stock(
        self, skus: Iterable[str], /, *, timeout_s: float | None = 2
    ) -> Steps[dict[str, t.StockLine]]:
        """Reads what a hold would get of each SKU, also of an unknown one.

        Any replica answers, also without a majority, unless the client has a `consistency`.
        """
        if isinstance(skus, str):
            raise ValueError(f"the SKUs are the one string {skus!r}; pass a list of them")
        deadline = deadline_of_call(timeout_s)
        texts = dict.fromkeys(to_text("a SKU", sku) for sku in skus)
        lines: dict[str, t.StockLine] = {}
        for batch in _batches(texts, STOCK_SKUS_MAX, QUERY_BYTES_MAX, _bytes_in_query):
            # A list of one empty SKU would look like an empty list.
            query = {"skus": ",".join(map(listed_sku, batch)) or " "}
            stock: t.Stock = yield from self._read("/v1/stock", query, deadline)
            lines.update(zip(batch, stock["items"], strict=True))
        return lines

    @Listing
    def stock_changes(self, since: str | None = None) -> Pages[t.Stock]:
        """Iterates over the pages of stock that has changed, or without `since` over all stock.

        There is at least one page. Store its `next_since` with its lines, and pass it next time.
        """
        return self._pages_since("/v1/stock", since)

    @Operation
    def hold_channel_order(
        self,
        reference: str,
        /,
        *,
        key: str | None = None,
        timeout_s: float | None = None,
        **body: Unpack[t.ChannelHold],
    ) -> Steps[t.ChannelHoldResult]:
        """Holds what another system's order lacks of these totals. Empty lines release the hold."""
        path = to_path("channel-orders", reference, "hold")
        return self._write("PUT", path, body, key, deadline=deadline_of_call(timeout_s))

    @Operation
    def report_channel_order(
        self,
        reference: str,
        /,
        *,
        key: str | None = None,
        timeout_s: float | None = None,
        **body: Unpack[t.ChannelReportFields],
    ) -> Steps[t.ChannelOrder]:
        """Books the present state of another system's order.

        The `status` of the reply is `booked`, `booked_in_part` or `superseded`.
        """
        path = to_path("channel-orders", reference)
        return self._write("PUT", path, body, key, deadline=deadline_of_call(timeout_s))

    @Operation
    def get_channel_order(self, reference: str, /) -> Steps[t.ChannelOrder]:
        """Reads the booked state of another system's order."""
        return self._read(to_path("channel-orders", reference), {})

    @Listing
    def channel_order_changes(self, since: str | None = None) -> Pages[t.ChannelOrderPage]:
        """Does the same as `stock_changes` for the orders of the token's channel."""
        return self._pages_since("/v1/channel-orders", since)

    @Operation
    def create_items(self, items: Iterable[t.NewItem], /) -> Steps[list[t.ItemResult]]:
        """Creates each item unless one has its `sku`, and returns a result for each.

        A long list takes several requests. After an error, repeat the whole call.
        """
        results: list[t.ItemResult] = []
        plain = to_plain(list(items))
        for batch in _batches(plain, BATCH_ITEMS_MAX, BATCH_BYTES_MAX, _bytes_in_body):
            reply = yield from self._write("POST", "/v1/items/batch", {"items": batch}, None)
            results += reply["results"]
        return results

    def _pages_since(self, path: str, since: str | None) -> Pages[Any]:
        has_more = True

        def next_page() -> Steps[list[Any] | None]:
            nonlocal since, has_more
            if not has_more:
                return None
            position = {"since": since} if since else {}
            page = yield from self._read(path, {**position, "limit": PAGE_LIMIT})
            since, has_more = page["next_since"], page.get("has_more", False)
            return [page]

        return next_page


def _batches(
    values: Iterable[T], count_max: int, bytes_max: int, bytes_of: Callable[[T], int]
) -> Iterator[list[T]]:
    """Splits values into lists within both limits. A value that is too large goes alone."""
    batch: list[T] = []
    total = 0
    for value in values:
        size = bytes_of(value)
        if batch and (len(batch) == count_max or total + size > bytes_max):
            yield batch
            batch, total = [], 0
        batch.append(value)
        total += size
    if batch:
        yield batch


def _bytes_in_query(sku: str) -> int:
    return len(quote_plus(f"{listed_sku(sku)},"))


def _bytes_in_body(item: object) -> int:
    return len(json.dumps(item))
