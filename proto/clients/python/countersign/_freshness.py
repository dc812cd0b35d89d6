"""Says when a watch has lost the cluster, and when it has it again."""
import logging
import re
import time
from collections.abc import Iterable

from ._errors import CountersignError

# Both are warnings, because Python prints those even if nobody has set up logging.
_log = logging.getLogger('countersign')

#: gRPC tells a bad certificate from a dead node only in its text.
_BAD_CERTIFICATE = re.compile('Ssl handshake failed|CERTIFICATE_VERIFY_FAILED|not in peer certificate|Hostname Verification')


class UpstreamBehind(CountersignError):
    """The node or edge answers, but says that it is stale itself."""


class Freshness:
    """A watch is stale once every address has failed since its last progress, or after `seconds` without any."""

    def __init__(self, seconds: float):
        self._seconds = seconds
        self._progress_at = time.monotonic()
        self._failed: set[str] = set()
        self._said: set[str] = set()

    def patience(self) -> float:
        """Seconds to wait for the next message. A node that hangs must not delay the warning."""
        return self._seconds if self._said else max(1, self._progress_at + self._seconds - time.monotonic())

    def progressed(self, *, is_caught_up: bool) -> None:
        self._progress_at = time.monotonic()
        self._failed.clear()
        if is_caught_up and self._said:
            self._said.clear()
            _log.warning('Following the cluster again.')

    def failed(self, address: str, error: CountersignError, addresses: Iterable[str]) -> None:
        self._failed.add(address)
        if not self._said and not self._failed.issuperset(addresses) and time.monotonic() - self._progress_at < self._seconds:
            _log.warning('The watch resumes on another node: %s', error)
            return
        code, step = _advice_for(error)
        if code not in self._said:
            self._said.add(code)
            _log.warning('Cannot follow the cluster. %s. %s (%s)', error.message.rstrip('.'), step, code)


def _advice_for(error: CountersignError) -> tuple[str, str]:
    if isinstance(error, UpstreamBehind):
        return error.code, 'Its log says what to do.'
    if _BAD_CERTIFICATE.search(error.message):
        return 'CERTIFICATE_MISFIT', 'Give this program the current ca.pem, or renew the certificate of the node.'
    return error.code, 'Run `countersign status`. If the nodes were replaced or restored, give this program the current cluster.json.'
