"""The records of feature level 16, for scripts/build/store-level.py."""

from stored_facts import Facts, hours_ago, units


class BranchFacts(Facts):
    """Adds pickups, the stockroom, withheld units and unknown SKUs, with four further items."""

    def book(self, place: str, item: int) -> None:
        super().book(place, item)
        self.keep_stockroom(place, item + 4)
        self.promise_in_branch(place, item + 5)
        self.sell_below_zero(place, item + 6)
        self.sell_unknown_sku(place, item + 7)
        self.reads += [f"/v1/items/{item + at}/ledger?location={place}" for at in range(4, 8)]

    def keep_stockroom(self, place: str, item: int) -> None:
        self.write(f"POST /v1/items/{item}/codes", {"codes": [f"400{item}"]})
        self.write(f"POST /v1/items/{item + 1}/codes", {"codes": [f"400{item}"]}, 409)
        order = {"reference": f"PO-{place}", "location": place}
        self.write("POST /v1/deliveries", {**order, "expected": True, "lines": units(item, 10)})
        self.write("POST /v1/deliveries", {**order, "lines": units(item, 60)})
        self.write("POST /v1/deliveries", {**order, "replace": True, "lines": units(item, 10)})
        transfer = {"from": "main", "to": place, "reference": f"T-{place}"}
        self.write("POST /v1/transfers", {**transfer, "lines": units(item, 2)})
        self.write("POST /v1/transfers", {**transfer, "undo": True, "lines": []})
        count = {"reference": f"C-{place}", "location": place}
        # The requests of a finished count are recognized by its reference, and not by a key.
        for part in ("aisle", "window"):
            self.send("POST /v1/counts", {**count, "part": part, "lines": units(item, 4)}, {})
        self.send("POST /v1/counts", {**count, "finish": True, "lines": []}, {})

    def promise_in_branch(self, place: str, item: int) -> None:
        note = {"reference": f"DN-{place}", "location": place, "lines": units(item, 3)}
        self.write("POST /v1/deliveries", note)
        put = f"PUT /v1/channel-orders/{place}:pickup"
        order = {"pickup_location": place, "created_at": hours_ago(3)}
        self.write(f"{put}/hold", {**order, "lines": units(item, 4)}, 409)
        self.write(f"{put}/hold", {**order, "lines": units(item, 2, backorder=False)})
        self.write(put, {**order, "revision": 1, "lines": units(item, 2)})
        self.write(put, {"created_at": hours_ago(1), "revision": 2, "lines": units(item, 1)}, 409)
        collected = units(item, 2, shipped=2, location=place, happened_at=hours_ago(0))
        self.write(put, {**order, "revision": 2, "lines": collected})

    def sell_below_zero(self, place: str, item: int) -> None:
        sold = units(item, 2, shipped=2, location=place)
        self.write(f"PUT /v1/channel-orders/{place}:beyond", {"revision": 1, "lines": sold})
        count = {"reference": f"zero-{place}", "location": place, "lines": units(item, 0)}
        self.write("POST /v1/counts", count)

    def sell_unknown_sku(self, place: str, item: int) -> None:
        sold = [{"sku": f"typo-{place}", "quantity": 1, "shipped": 1, "location": "main"}]
        self.write(f"PUT /v1/channel-orders/{place}:typo", {"revision": 1, "lines": sold})
        self.write(f"POST /v1/items/{item}/codes", {"codes": [f"typo-{place}"]})
        # The leader books the sale in the background.
        while self.get(f"/v1/orders?unknown_sku=typo-{place}")["orders"]:
            pass

    def finish(self) -> dict[str, object]:
        """Also leaves an order at a supplier, a count and a hold open."""
        self.send("PUT /v1/policy/stock", {"commit_until_shipped": True}, {})
        self.write("PUT /v1/locations/port", {"pooled": True, "withhold_found": True})
        vase = {"title": "Vase", "topic": "T", "price_cents": 5, "sku": "S-900"}
        self.write("POST /v1/items", {**vase, "stock_at": {"main": 5, "port": 3}}, 201)
        found = {"reference": "found", "location": "port", "lines": units(900, 4)}
        self.write("POST /v1/counts", {**found, "new_goods": True})
        self.write("POST /v1/deliveries", {**found, "location": "main"})
        self.write("POST /v1/deliveries", found, 409)
        paper = {"reference": "open", "location": "port", "lines": units(900, 7)}
        self.write("POST /v1/deliveries", {**paper, "expected": True})
        self.write("POST /v1/counts", {**paper, "part": "aisle"})
        aside = {"lines": units(900, 1), "pickup_location": "port", "ttl_seconds": 86400}
        self.write("POST /v1/reservations", aside, 201)
        self.token("create", "clerk", "--scope", "clerk", "--location", "port")
        self.token("create", "shop", "--scope", "shop", "--location", "main")
        self.reads += ["/v1/deliveries", "/v1/counts", "/v1/transfers", "/v1/orders?unknown_sku=*"]
        return super().finish()
