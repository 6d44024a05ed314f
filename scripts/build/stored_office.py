"""The records of feature level 17, for scripts/build/store-level.py."""

from stored_branches import BranchFacts
from stored_facts import hours_ago, units


class OfficeFacts(BranchFacts):
    """Adds losses, minimums, named orders, moved texts and full counts, with an item of its own."""

    def book(self, place: str, item: int) -> None:
        super().book(place, item)
        own = 700 + item
        self.create_after_sale(place, own)
        self.receive_for_order(place, own)
        self.write_off(place, own)
        self.end_hold(place, own)
        self.move_text(own, item + 4)
        self.count_whole_van(place, own)
        self.reads += [f"/v1/items/{own}/availability", f"/v1/items/{own}/ledger?limit=1000"]

    def create_after_sale(self, place: str, item: int) -> None:
        sold = [*units(item, 1, shipped=1, location="main"), {"sku": "GIFT-1", "quantity": 1}]
        self.write(f"PUT /v1/channel-orders/{place}:new", {"revision": 1, "lines": sold})
        bowl = {"title": "Bowl", "topic": "T", "price_cents": 5, "sku": f"S-{item}"}
        self.write(f"PUT /v1/items/{item}", bowl, 201)
        # The leader books the sale in the background.
        while self.get(f"/v1/orders?unknown_sku=S-{item}")["orders"]:
            pass
        self.write("DELETE /v1/unknown-skus?sku=GIFT-*", None)

    def receive_for_order(self, place: str, item: int) -> None:
        self.write("POST /v1/deliveries", {"reference": f"B-{place}", "lines": units(item, 9)})
        order = {"reference": f"PO-B-{place}", "location": place, "lines": units(item, 50)}
        self.write("POST /v1/deliveries", {**order, "expected": True})
        note = {**order, "reference": f"N-{place}", "order": order["reference"]}
        self.write("POST /v1/deliveries", note)
        self.write("POST /v1/minimums", {"location": place, "lines": units(item, 60)})
        self.reads.append(f"/v1/deliveries?reference=PO-B-{place}")

    def write_off(self, place: str, item: int) -> None:
        post = f"POST /v1/items/{item}/stock"
        for reason in ("sent_back", "given_away", "stolen"):
            loss = {"delta": -3, "reason": reason, "location": place, "note": "from the window"}
            index = self.write(post, loss)["version"]
        self.write(post, {"undo": index, "reason": "stolen", "delta": -1})
        self.write(post, {"delta": -1, "reason": "stolen"}, 409)

    def end_hold(self, place: str, item: int) -> None:
        put = f"PUT /v1/channel-orders/{place}:declined"
        self.write(put, {"revision": 1, "lines": units(item, 1)})
        self.write(f"{put}/hold", {"revision": 2, "lines": units(item, 2)})
        self.write(put, {"revision": 3, "lines": [], "end_hold": True})
        self.write(f"{put}/hold", {"revision": 2, "lines": units(item, 2)}, 409)
        self.write(put, {"revision": 1, "lines": units(item, 1)})

    def move_text(self, item: int, owner: int) -> None:
        codes = {"codes": [f"400{owner}"]}
        self.write(f"POST /v1/items/{item}/codes", codes, 409)
        self.write(f"POST /v1/items/{item}/codes?take=true", codes)

    def count_whole_van(self, place: str, item: int) -> None:
        count = {"reference": f"whole-{place}", "location": f"{place}-van", "full": True}
        self.send("POST /v1/counts", {**count, "lines": units(item, 2)}, {})
        late = {"reference": f"V-{place}", "location": f"{place}-van", "happened_at": hours_ago(1)}
        self.write("POST /v1/deliveries", {**late, "lines": units(2, 3)})

    def finish(self) -> dict[str, object]:
        """Also leaves a time zone, and the token of a branch's phone that has used its link."""
        self.write("PUT /v1/policy/time-zone", {"time_zone": "Europe/Berlin"})
        phone = {"name": "phone", "branch": True, "location": "main"}
        link = self.send("POST /v1/tokens", {**phone, "sign_in_url": "https://a.example"}, {}, 201)
        self.send("POST /v1/sign-in", None, {"Authorization": f"Bearer {link['secret']}"})
        self.reads += ["/v1/policy/time-zone", "/v1/losses?from=2018-01-01"]
        documents = super().finish()
        for write in self.writes.values():
            # A repeated hold or report gets the present stock.
            if "/v1/channel-orders/" in write["request"]:
                write["reply"].pop("stock", None)
        return documents
