"""Calls to the nodes: finds the leader, and sends the same bytes again until one answers (docs/protocol.md#retries)."""
import itertools
import json
import logging
import random
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import grpc
from google.protobuf.message import DecodeError

from ._errors import CountersignError, require
from .v1.envelope_pb2 import Refusal

_log = logging.getLogger('countersign')

#: A node that hangs refuses nothing, so another one is tried after this long.
_ATTEMPT_SECONDS = 5
#: Nodes report progress on a watch every 3 seconds.
_SILENCE_SECONDS = 10
#: Another node, or the same one a little later, may answer.
_PASSING = {
    'UNREACHABLE', 'NOT_LEADER', 'NODE_ISOLATED', 'NO_QUORUM', 'UNKNOWN_OUTCOME', 'NODE_STOPPING', 'NODE_STARTING',
    'BUSY', 'RATE_LIMITED', 'SLOW_WATCHER', 'NOT_CERTIFIED',
}
_OPTIONS = (
    ('grpc.max_receive_message_length', 64 * 2**20),
    ('grpc.max_reconnect_backoff_ms', 1000),
    # So that a new channel is a new connection, and not the dead one of another channel.
    ('grpc.use_local_subchannel_pool', 1),
)


class Nodes:
    def __init__(self, addresses: Sequence[str], ca: bytes, timeout: float, metadata: Callable[[], Any]):
        require(addresses and not isinstance(addresses, str), 'INPUT_INVALID', 'Give a list of node addresses.')
        self._addresses = list(addresses)
        self._credentials = grpc.ssl_channel_credentials(ca)
        self._timeout = timeout
        self._metadata = metadata
        self._leader = self._addresses[0]
        self._lock = threading.Lock()
        self._channels: dict[str, grpc.Channel] = {}
        self._streams: set[Any] = set()
        self._closed = threading.Event()

    def close(self) -> None:
        with self._lock:
            self._closed.set()
            for stream in self._streams:
                stream.cancel()
            for channel in self._channels.values():
                channel.close()

    def call(self, method: str, request: Any, response_class: Any, within: float | None = None) -> Any:
        """Raises the refusal of a node. When the time is over, raises the last failure with `is_passing` true.

        `within` replaces the timeout. One node then gets half of it, so that another is tried if it hangs.
        """
        attempt_seconds = _ATTEMPT_SECONDS if within is None else within / 2
        data, deadline = request.SerializeToString(), time.monotonic() + (within or self._timeout)
        address, others = self._leader, self._in_turn()
        has_no_effect = True
        for attempt in itertools.count():
            try:
                seconds = min(attempt_seconds, deadline - time.monotonic())
                with self._lock:
                    require(not self._closed.is_set(), 'CANCELLED', 'The client is closed.')
                    if address not in self._channels:
                        self._channels[address] = self._connect(address)
                    rpc = self._channels[address].unary_unary(f'/countersign.v1.{method}')
                answer = rpc(data, timeout=seconds, metadata=self._metadata())
                self._leader = address
                return response_class.FromString(answer)
            except grpc.RpcError as failure:
                error, pause = _error_of(failure, address), _pause(attempt)
                has_no_effect = has_no_effect and error.code in ('NOT_LEADER', 'RATE_LIMITED')
                if has_no_effect and error.details.get('retryAfterMs', 0) > 1000 * max(0, deadline - time.monotonic()):
                    raise _FinalRefusal(error.code, error.message, error.details) from None
                if not is_passing(error) or time.monotonic() + pause >= deadline:
                    raise error from None
                address = _trailer(failure, 'countersign-leader') or next(others)
                self._closed.wait(pause)

    def stream(self, method: str, request: Callable[[], Any], response_class: Any) -> Iterator[Any]:
        """The messages of one node after another, until the client is closed. Asks `request` again for each node.

        Gives up only if no node has ever answered within the timeout: then an address or the CA is likely wrong.
        """
        deadline, failures = time.monotonic() + self._timeout, 0
        for address in self._in_turn():
            try:
                for data in self._stream_of(address, method, request()):
                    deadline, failures = float('inf'), 0
                    yield response_class.FromString(data)
                error = CountersignError('UNREACHABLE', f'{address} ended the stream.')
            except grpc.RpcError as failure:
                error = _error_of(failure, address)
            if self._closed.is_set():
                return
            if not is_passing(error) or time.monotonic() >= deadline:
                raise error
            _log.warning('The watch resumes on another node: %s', error)
            self._closed.wait(_pause(failures))
            failures += 1

    def _stream_of(self, address: str, method: str, request: Any) -> Iterator[bytes]:
        with self._connect(address) as channel:
            with self._lock:
                if self._closed.is_set():
                    return
                rpc = channel.unary_stream(f'/countersign.v1.{method}')
                stream = rpc(request.SerializeToString(), metadata=self._metadata())
                self._streams.add(stream)
            try:
                while (data := _next_or_cancel(stream)) is not None:
                    yield data
            finally:
                with self._lock:
                    self._streams.discard(stream)

    def _connect(self, address: str) -> grpc.Channel:
        return grpc.secure_channel(address, self._credentials, _OPTIONS)

    def _in_turn(self) -> Iterator[str]:
        return itertools.cycle(random.sample(self._addresses, len(self._addresses)))


class _FinalRefusal(CountersignError):
    """No attempt took effect, and the node asks to wait longer than the timeout, as for a key without budget."""


def is_passing(error: CountersignError) -> bool:
    return error.code in _PASSING and not isinstance(error, _FinalRefusal)


def _next_or_cancel(stream: Any) -> bytes | None:
    """Only the time spent waiting counts as silence, not the time that the caller takes for a message."""
    timer = threading.Timer(_SILENCE_SECONDS, stream.cancel)
    timer.daemon = True
    timer.start()
    try:
        return next(stream, None)
    finally:
        timer.cancel()


def _pause(failures: int) -> float:
    """Seconds. The first failures only find the leader."""
    return random.uniform(0.5, 1) * 0.005 * 2 ** min(failures, 8)


def _trailer(failure: Any, name: str) -> Any:
    return dict(failure.trailing_metadata() or ()).get(name)


def _error_of(failure: Any, address: str) -> CountersignError:
    try:
        refusal = Refusal.FromString(_trailer(failure, 'countersign-refusal-bin') or b'')
        if refusal.code:
            return CountersignError(refusal.code, refusal.message, json.loads(refusal.details_json or '{}'))
    except (DecodeError, ValueError):
        pass
    if failure.code() == grpc.StatusCode.RESOURCE_EXHAUSTED:
        return CountersignError('TOO_LARGE', f'{address}: {failure.details()}')
    if failure.code() == grpc.StatusCode.UNIMPLEMENTED:
        return CountersignError('MALFORMED_REQUEST', f'{address} does not support this call.')
    return CountersignError('UNREACHABLE', f'{address} did not answer. Check the addresses and the CA: {failure.details()}')
