"""The time of reports and read tokens, which ignores jumps of this machine's clock (docs/reference/processes.md#clocks)."""
import time

from ._errors import CountersignError

#: Servers take a report that is this far from their own time.
_SKEW_MS_MAX = 60_000


class Clock:
    def __init__(self) -> None:
        self._origin_ns = time.time_ns() - time.monotonic_ns()
        self._correction_ms = 0

    def now_ms(self) -> int:
        return self._steady_ms() + self._correction_ms

    def follow(self, refusal: CountersignError) -> bool:
        """Takes the server's time from a refusal, and says whether it could.

        It never goes beyond both of its own clocks, or a lying server could collect signatures that become valid later.
        """
        server_ms = refusal.details.get('serverTimeMs')
        steady_ms = self._steady_ms()
        latest_ms = max(steady_ms, time.time_ns() // 1_000_000)
        if not isinstance(server_ms, (int, float)) or not 0 < server_ms <= latest_ms + _SKEW_MS_MAX:
            return False
        self._correction_ms = min(round(server_ms), latest_ms) - steady_ms
        return True

    def _steady_ms(self) -> int:
        return (self._origin_ns + time.monotonic_ns()) // 1_000_000
