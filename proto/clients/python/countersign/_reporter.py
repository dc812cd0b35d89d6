"""Tells the cluster what this unit has applied (docs/reference/unit-reports.md#when-a-stage-passes-and-when-it-fails)."""
import logging
import os
import re
import threading
import time
from collections.abc import Callable, Mapping
from typing import Any

from ._clock import Clock
from ._errors import CountersignError
from ._nodes import is_passing

_WHY_BYTES_MAX = 500
_ARTIFACT_LENGTH_MAX = 256


class Reporter:
    """Reports at once after each call, and as a heartbeat from a daemon thread. Only `close` waits for a node.

    Other people read `why`, so keep secrets out of it.
    """

    def __init__(self, send: Callable[[dict[str, Any], float], None], unit: Mapping[str, Any], revision: int, every: float,
                 is_unset: Callable[[], bool], clock: Clock | None = None):
        self._send, self._every, self._is_unset = send, every, is_unset
        self._source = os.urandom(16).hex()
        self._unit = {**unit, 'run': self._source}
        self._revision = revision
        self._refusal: dict[str, Any] | None = None
        self._failure: dict[str, Any] | None = None
        self._clock = clock or Clock()
        self._at = self._highest_at = 0
        self._is_refused = self._is_closed = False
        self._lock, self._wake = threading.Lock(), threading.Event()
        self._thread = threading.Thread(target=self._run, name='countersign-reporter', daemon=True)
        self._thread.start()

    def applied(self, revision: int) -> None:
        """The service runs with everything up to this revision. That ends a refusal."""
        with self._lock:
            self._revision, self._refusal = revision, None
        self._wake.set()

    def refused(self, revision: int, why: str) -> None:
        """The service keeps its last good values. The first refused revision stays the one to blame until `applied`."""
        if self._waits(why):
            return
        with self._lock:
            self._refusal = _problem('refused', self._refusal['revision'] if self._refusal else revision, why)
        self._wake.set()

    def failing(self, why: str) -> None:
        """The service is unhealthy, until `healthy`."""
        if self._waits(why):
            return
        with self._lock:
            self._failure = _problem('failing', self._failure['revision'] if self._failure else self._revision, why)
        self._wake.set()

    def healthy(self) -> None:
        with self._lock:
            self._failure = None
        self._wake.set()

    def close(self) -> None:
        """Reports that the unit has left. Call it only for an orderly end, and before the client's `close`."""
        self._is_closed = True
        self._wake.set()
        self._thread.join()

    def _waits(self, why: str) -> bool:
        """A stage may hold the first values back until it has selected this unit, so no change is to blame for their lack."""
        with self._lock:
            if self._revision != 0 or not self._is_unset():
                return False
            self._refusal = self._failure = None
        logging.getLogger('countersign').warning('Waiting for the first values to be set, and to reach this unit: %s', why)
        return True

    def _run(self) -> None:
        while True:
            self._wake.clear()
            has_left, due = self._is_closed, time.monotonic() + self._every
            try:
                self._report(has_left)
                self._is_refused = False
            except CountersignError as error:
                if error.code == 'CANCELLED':
                    return
                if not is_passing(error) and not self._is_refused:
                    self._is_refused = True
                    logging.getLogger('countersign').warning('The reports of this unit are refused: %s', error)
            if has_left:
                return
            self._wake.wait(max(0.0, due - time.monotonic()))

    def _report(self, has_left: bool, retries: int = 2) -> None:
        """One refusal corrects the time, and a second one the source."""
        try:
            self._send(self._body(has_left), max(1.0, self._every))
        except CountersignError as error:
            if retries and error.code == 'REPORT_UNTIMELY' and self._clock.follow(error):
                self._at = 0
            elif retries and error.code == 'REPORT_REPLAYED' and self._at < self._highest_at:
                # The server's clock has gone back too. The old source stays closed there.
                self._source, self._highest_at = os.urandom(16).hex(), 0
            else:
                raise
            self._report(has_left, retries - 1)

    def _body(self, has_left: bool) -> dict[str, Any]:
        with self._lock:
            unit, problem = {**self._unit, 'revision': self._revision}, self._refusal or self._failure
        if problem:
            unit['problem'] = problem
        if has_left:
            unit['presence'] = 'left'
        self._at = max(self._at + 1, self._clock.now_ms())
        self._highest_at = max(self._highest_at, self._at)
        return {'source': self._source, 'at': self._at, 'everyMs': round(self._every * 1000), 'units': [unit]}


def _problem(kind: str, revision: int, why: str) -> dict[str, Any]:
    return {'kind': kind, 'revision': revision, 'why': why.encode(errors='replace')[:_WHY_BYTES_MAX].decode(errors='ignore')}


def with_artifact(unit: Mapping[str, Any], artifact: str) -> Mapping[str, Any]:
    """No text can get the report refused: it is reduced to printable ASCII, and keeps its end."""
    text = re.sub('[^ -~]', '?', artifact.strip())[-_ARTIFACT_LENGTH_MAX:]
    return {**unit, 'artifact': text} if text else unit
