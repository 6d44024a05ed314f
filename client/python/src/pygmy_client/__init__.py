"""A client of Pygmy's REST API: `Client` blocks, and `AsyncClient` is for asyncio.

`pygmy_client.types` has the bodies of requests and replies.
"""

from ._client import AsyncClient, Client
from ._errors import (
    CustomerLimitExceeded,
    Forbidden,
    HistoryGone,
    Invalid,
    KeyReused,
    NotForSale,
    NotFound,
    OutcomeUnknown,
    OutOfStock,
    PendingWrite,
    PriceChanged,
    PygmyError,
    ReferenceReused,
    ReferenceTaken,
    RefundRequired,
    Refused,
    ResultLost,
    RevisionConflict,
    Unauthenticated,
    Unavailable,
    UnexpectedReply,
    VersionMismatch,
    WrongState,
)
from ._operations import FeedPage, Position

__all__ = [
    "AsyncClient",
    "Client",
    "CustomerLimitExceeded",
    "FeedPage",
    "Forbidden",
    "HistoryGone",
    "Invalid",
    "KeyReused",
    "NotForSale",
    "NotFound",
    "OutOfStock",
    "OutcomeUnknown",
    "PendingWrite",
    "Position",
    "PriceChanged",
    "PygmyError",
    "ReferenceReused",
    "ReferenceTaken",
    "RefundRequired",
    "Refused",
    "ResultLost",
    "RevisionConflict",
    "Unauthenticated",
    "Unavailable",
    "UnexpectedReply",
    "VersionMismatch",
    "WrongState",
]
