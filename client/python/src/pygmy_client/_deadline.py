"""The time limit of a call, and the part of it that one request gets."""

import math
import time

# A retry with less time would probably end with an unknown outcome.
ATTEMPT_MIN_S = 0.1


def check_timeout(timeout_s: float) -> None:
    """Refuses a limit that is no duration."""
    if not 0 < timeout_s < math.inf:
        raise ValueError(f"timeout_s is {timeout_s}; it must be a positive number")


class Deadline:
    """The end of a call.

    A limit that the caller has set for one call is too short to wait for a silent server. So it
    is rationed: a request leaves a part of it to the addresses that are still untried.
    """

    def __init__(self, timeout_s: float, *, is_rationed: bool) -> None:
        check_timeout(timeout_s)
        self.at = time.monotonic() + timeout_s
        self._is_rationed = is_rationed

    def within(self, seconds: float, parts: int = 1) -> float:
        """Shortens a timeout to the time that is left, or to one of its parts if it is rationed."""
        left = self.at - time.monotonic()
        return max(min(seconds, left / parts if self._is_rationed else left), ATTEMPT_MIN_S)


def deadline_of_call(timeout_s: float | None) -> Deadline | None:
    """Starts the limit that a caller has set for one call. Without one, the client's applies."""
    return None if timeout_s is None else Deadline(timeout_s, is_rationed=True)
