"""The errors of a call, one for each thing that the caller can do next."""

from typing import Any, ClassVar, NotRequired, TypedDict, cast

from .types import LineProblem, Problem, WriteOutcome

KEY_FORGOTTEN = "idempotency_key_forgotten"


class PendingWrite(TypedDict):
    """A write that any process can send or retry, as JSON. It has no address and no token."""

    method: str
    path: str
    body: Any
    if_version: int | None
    key: str
    since: int
    """A log index from before the first attempt."""
    cluster: NotRequired[str | None]
    """The only cluster that may apply the write."""


class PygmyError(Exception):
    """The error of a call. `outcome` holds for all attempts of a write."""

    outcome: ClassVar[WriteOutcome] = "not_applied"
    problem: Problem | None
    """The problem document of the last attempt, if it had one."""

    # `args` has all arguments, so that pickle can carry an error to another process.
    def __init__(self, message: str, problem: Problem | None = None) -> None:
        super().__init__(message, problem)
        self.problem = problem

    def __str__(self) -> str:
        return str(self.args[0])

    @property
    def code(self) -> str | None:
        """The code of the problem."""
        return self.problem["code"] if self.problem else None


class Unavailable(PygmyError):
    """The store was unreachable or could not reply until the deadline. Nothing was changed."""


class UnexpectedReply(PygmyError):
    """The reply to a read is not one of a store."""


class ResultLost(PygmyError):
    """The write was applied, but the store cannot show its result. Read the object."""

    outcome = "applied"


class OutcomeUnknown(PygmyError):
    """The write may have been applied, or may yet be. Store `pending`, and pass it to `resume`."""

    outcome = "unknown"

    def __init__(
        self, message: str, problem: Problem | None = None, pending: PendingWrite | None = None
    ) -> None:
        """Only a test leaves out `pending`. It then gets a write that `resume` does not send."""
        super().__init__(message, problem)
        if pending is None:
            pending = PendingWrite(method="", path="", body=None, if_version=None, key="", since=0)
        self.args = (message, problem, pending)
        self.pending = pending

    @property
    def is_key_forgotten(self) -> bool:
        """Whether no retry can settle the write, as after a restore. Look for its reference."""
        return self.code == KEY_FORGOTTEN


class Refused(PygmyError):
    """The store refused the request. No attempt took effect, and none will."""

    problem: Problem

    def __init__(
        self, message: str, problem: Problem | None = None, *, sku: str | None = None
    ) -> None:
        """A test needs no problem: `OutOfStock("sold out", sku="LAMP")` has a code and a line."""
        if problem is None:
            codes = (code for code, kind in _REFUSALS.items() if isinstance(self, kind))
            problem = own_problem(400, next(codes, "refused"), "Refused", message)
        if sku is not None:
            problem = {**problem, "line": 0, "item": 0, "sku": sku}
        super().__init__(message, problem)

    @property
    def sku(self) -> str | None:
        """The first SKU for which a hold is refused, as the call has written it."""
        return self.problem.get("sku")

    @property
    def lines(self) -> list[LineProblem]:
        """Each refused line of an order or a reservation. The class is that of the first one."""
        is_about_line = "line" in self.problem and "item" in self.problem
        first = [cast(LineProblem, self.problem)] if is_about_line else []
        return self.problem.get("lines") or first


class OutOfStock(Refused):
    """Fewer units are available than a line requests."""


class PriceChanged(Refused):
    """The price is not the `expected_price_cents` of a line."""


class NotForSale(Refused):
    """The item of a line is not active."""


class CustomerLimitExceeded(Refused):
    """The customer would have more units of an item than its `customer_limit`."""


class NotFound(Refused):
    """The item, order, reservation or route does not exist."""


class WrongState(Refused):
    """The state forbids the request: for example, the reservation has expired."""


class RefundRequired(Refused):
    """The reservation has expired and its units are gone, so the shop must refund the payment."""


class RevisionConflict(Refused):
    """A channel order has this revision already, with other lines."""


class ReferenceTaken(Refused):
    """This unique reference is booked already. For a sale, the problem has its `order`.

    For a channel order, another order has the reference, and the call is not booked.
    """


class ReferenceReused(Refused):
    """Another fact or order has this unique reference, so this one is not booked."""


class VersionMismatch(Refused):
    """The object has another version than `if_version`."""


class Invalid(Refused):
    """The request is malformed, or a value is out of range."""


class KeyReused(Refused):
    """The idempotency key belongs to another request."""


class Unauthenticated(Refused):
    """The token is missing, unknown or expired."""


class Forbidden(Refused):
    """The token lacks the scope."""


class HistoryGone(Refused):
    """The position in the feed is pruned, or is from before a restore. Read the state again."""


_REFUSALS: dict[str, type[Refused]] = {
    "customer_limit_exceeded": CustomerLimitExceeded,
    "forbidden": Forbidden,
    "history_gone": HistoryGone,
    "idempotency_key_reused": KeyReused,
    "invalid": Invalid,
    "malformed": Invalid,
    "not_for_sale": NotForSale,
    "not_found": NotFound,
    "out_of_stock": OutOfStock,
    "price_changed": PriceChanged,
    "reference_reused": ReferenceReused,
    "reference_taken": ReferenceTaken,
    "refund_required": RefundRequired,
    "revision_conflict": RevisionConflict,
    "unauthenticated": Unauthenticated,
    "version_mismatch": VersionMismatch,
    "wrong_state": WrongState,
}


def refusal(problem: Problem) -> Refused:
    """Returns the error of the class that belongs to the code."""
    return _REFUSALS.get(problem["code"], Refused)(problem["detail"], problem)


def own_problem(status: int, code: str, title: str, detail: str) -> Problem:
    """Returns a refusal by this client, in the form of one by the store."""
    return {
        "type": f"about:blank#{code}",
        "title": title,
        "status": status,
        "detail": detail,
        "code": code,
        "outcome": "not_applied",
        "retryable": False,
    }
