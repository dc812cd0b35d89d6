"""Calls to the nodes: finds the leader, and sends the same bytes again until one answers (docs/reference/protocol.md#retries)."""
import itertools
import json
import math
import random
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from typing import Any

import grpc
from google.protobuf.message import DecodeError

from ._clock import Clock
from ._errors import CountersignError, require
from ._forms import FEATURE_LEVEL_MAX
from ._freshness import Freshness, UpstreamBehind
from ._members import Members
from .v1.config_pb2 import WatchResponse
from .v1.envelope_pb2 import Refusal

#: A node that hangs refuses nothing, so another one is tried after this long.
_ATTEMPT_SECONDS = 5
#: Nodes report progress on a watch every 3 seconds.
_SILENCE_SECONDS = 10
#: A watch then moves on, so that one node cannot hide the other members for long.
_STAY_SECONDS = 300
#: The name of such a node may lead to another machine by now.
_OUT_OF_SERVICE = {'UNREACHABLE', 'NODE_ISOLATED', 'NO_QUORUM', 'NODE_STOPPING', 'NODE_STARTING'}
#: Another node, or the same one a little later, may answer.
_PASSING = _OUT_OF_SERVICE | {'NOT_LEADER', 'UNKNOWN_OUTCOME', 'BUSY', 'RATE_LIMITED', 'SLOW_WATCHER', 'NOT_CERTIFIED'}
_OPTIONS = (
    ('grpc.primary_user_agent', f'countersign-level/{FEATURE_LEVEL_MAX}'),
    ('grpc.max_receive_message_length', 64 * 2**20),
    ('grpc.max_reconnect_backoff_ms', 1000),
    # So that a new channel is a new connection, and not the dead one of another channel.
    ('grpc.use_local_subchannel_pool', 1),
)


class Nodes:
    def __init__(self, addresses: Sequence[str], ca: bytes, cluster_id: str, timeout: float, metadata: Callable[[], Any]):
        require(addresses and not isinstance(addresses, str), 'INPUT_INVALID', 'Give a list of node addresses.')
        self.members = Members(addresses, ca, cluster_id, self.ask)
        self.clock = Clock()
        self._timeout = timeout
        self._metadata = metadata
        self._leader = addresses[0]
        self._lock = threading.Lock()
        #: By address, each with the time at which it was opened.
        self._channels: dict[str, tuple[grpc.Channel, float]] = {}
        self._streams: set[Any] = set()
        #: By prefix, of watches that ended with an error, as after a restore. The next one logs the recovery.
        self._ended: dict[str, Freshness] = {}
        self._closed = threading.Event()

    def close(self) -> None:
        with self._lock:
            self._closed.set()
            for stream in self._streams:
                stream.cancel()
            for channel, _ in self._channels.values():
                channel.close()

    def call(self, method: str, request: Any, response_class: Any, within: float | None = None) -> Any:
        """Raises the refusal of a node. When the time is over, raises the last failure with `is_passing` true.

        `within` replaces the timeout. One node then gets half of it, so that another is tried if it hangs.
        """
        attempt_seconds = _ATTEMPT_SECONDS if within is None else within / 2
        data, deadline = request.SerializeToString(), time.monotonic() + (within or self._timeout)
        address, others = self._leader, self.members.in_turn()
        has_no_effect, stays = True, False
        for attempt in itertools.count():
            try:
                seconds = min(attempt_seconds, deadline - time.monotonic())
                metadata = self._metadata()
                answer = self._channel(address).unary_unary(f'/countersign.v1.{method}')(data, timeout=seconds, metadata=metadata)
                self._leader = address
                self.members.refresh(address)
                return response_class.FromString(answer)
            except grpc.RpcError as failure:
                error, pause = _error_of(failure, address), _pause(attempt)
                if error.code in _OUT_OF_SERVICE:
                    self.members.refresh(address, error)
                    self._retire(address)
                else:
                    # A refusal is an answer too. The node that names the leader may be the only known one that is left.
                    self.members.refresh(address)
                has_no_effect = has_no_effect and error.code in ('NOT_LEADER', 'RATE_LIMITED')
                if has_no_effect and error.details.get('retryAfterMs', 0) > 1000 * max(0, deadline - time.monotonic()):
                    raise _FinalRefusal(error.code, error.message, error.details) from None
                if not self._prepare_retry(error) or time.monotonic() + pause >= deadline:
                    raise error from None
                # The next token suits this node's clock, and perhaps no other's.
                stays = error.code == 'TOKEN_REFUSED' and not stays
                address = address if stays else _trailer(failure, 'countersign-leader') or next(others)
                self._closed.wait(pause)

    def ask(self, address: str, node_id: str, method: str, request: Any, response_class: Any) -> Any:
        """Calls one node once. With `node_id`, its certificate must name that id. No read token goes to it."""
        def send(channel: grpc.Channel) -> Any:
            rpc = channel.unary_unary(f'/countersign.v1.{method}', response_deserializer=response_class.FromString)
            return rpc(request.SerializeToString(), timeout=_ATTEMPT_SECONDS)

        require(not self._closed.is_set(), 'CANCELLED', 'The client is closed.')
        try:
            if node_id or address not in self.members.known:
                with self._connect(address, node_id) as channel:
                    return send(channel)
            return send(self._channel(address))
        except grpc.RpcError as failure:
            error = _error_of(failure, address)
        except ValueError:
            error = CountersignError('CANCELLED', 'The client is closed.')
        if error.code in _OUT_OF_SERVICE:
            self._retire(address)
        raise error

    def watch(self, request: Callable[[], Any]) -> Iterator[Any]:
        """The messages of one node after another, until the client is closed. Asks `request` again for each node.

        Gives up only if no node has ever answered within the timeout: then an address or the CA is likely wrong.
        """
        deadline, failures, prefix = time.monotonic() + self._timeout, 0, request().prefix
        freshness = self._ended.pop(prefix, None) or Freshness(_SILENCE_SECONDS)
        freshness.progressed(is_caught_up=False)
        others, again = self.members.in_turn(), ''
        while True:
            address, has_stayed, again = again or next(others), bool(again), ''
            try:
                for response in self._watch_at(address, request(), freshness):
                    self.members.refresh(address, at_once=deadline < math.inf)
                    deadline = math.inf
                    yield response
                    if not response.HasField('started') and not response.progress.stale:
                        failures = 0
                        freshness.progressed(is_caught_up=response.HasField('progress'))
            except CountersignError as error:
                if self._closed.is_set():
                    return
                if not self._prepare_retry(error) or time.monotonic() >= deadline:
                    self._ended[prefix] = freshness
                    raise
                if error.code == 'TOKEN_REFUSED' and not has_stayed:
                    again = address
                    continue
                freshness.failed(address, error, self.members.known)
                self.members.refresh(address, error)
                self._closed.wait(_pause(failures))
                failures += 1

    def _prepare_retry(self, error: CountersignError) -> bool:
        """Says whether another attempt may succeed, if need be with a read token that has the server's time."""
        return is_passing(error) or (error.code == 'TOKEN_REFUSED' and self.clock.follow(error))

    def _watch_at(self, address: str, request: Any, freshness: Freshness) -> Iterator[Any]:
        """Returns when it is time to move on, and raises if the node fails."""
        leave_at = time.monotonic() + _STAY_SECONDS
        try:
            with closing(self._stream_of(address, request, freshness.patience)) as stream:
                for response in map(WatchResponse.FromString, stream):
                    yield response
                    known = self.members.known
                    if response.progress.stale:
                        behind = UpstreamBehind(response.progress.stale, f'{address} is itself behind.')
                        if len(known) > 1:
                            raise behind
                        freshness.failed(address, behind, known)
                    if address not in known or time.monotonic() >= leave_at:
                        return
        except grpc.RpcError as failure:
            raise _error_of(failure, address) from None
        raise CountersignError('UNREACHABLE', f'{address} ended the stream.')

    def _stream_of(self, address: str, request: Any, patience: Callable[[], float]) -> Iterator[bytes]:
        with self._connect(address) as channel:
            with self._lock:
                if self._closed.is_set():
                    return
                rpc = channel.unary_stream('/countersign.v1.Config/Watch')
                stream = rpc(request.SerializeToString(), metadata=self._metadata())
                self._streams.add(stream)
            try:
                while (data := _next_or_cancel(stream, patience())) is not None:
                    yield data
            finally:
                with self._lock:
                    self._streams.discard(stream)

    def _channel(self, address: str) -> grpc.Channel:
        with self._lock:
            require(not self._closed.is_set(), 'CANCELLED', 'The client is closed.')
            if address not in self._channels:
                self._channels[address] = (self._connect(address), time.monotonic())
            return self._channels[address][0]

    def _retire(self, failed: str) -> None:
        """The next call looks the name up again, and takes the current CA. The channels of former members go too."""
        with self._lock:
            for address, (channel, opened_at) in [*self._channels.items()]:
                # However many calls fail, a node gets one new connection a second.
                if (address == failed or address not in self.members.known) and time.monotonic() - opened_at >= 1:
                    del self._channels[address]
                    # Other threads may still wait for an answer on it.
                    _after(_ATTEMPT_SECONDS, channel.close)

    def _connect(self, address: str, node_id: str = '') -> grpc.Channel:
        name = [('grpc.ssl_target_name_override', f'{node_id}.node')] if node_id else []
        return grpc.secure_channel(address, grpc.ssl_channel_credentials(self.members.ca), [*_OPTIONS, *name])


class _FinalRefusal(CountersignError):
    """No attempt took effect, and the node asks to wait longer than the timeout, as for a key without budget."""


def is_passing(error: CountersignError) -> bool:
    return isinstance(error, UpstreamBehind) or (error.code in _PASSING and not isinstance(error, _FinalRefusal))


def _after(seconds: float, act: Callable[[], Any]) -> threading.Timer:
    timer = threading.Timer(seconds, act)
    timer.daemon = True
    timer.start()
    return timer


def _next_or_cancel(stream: Any, seconds: float) -> bytes | None:
    """Only the time spent waiting counts as silence, not the time that the caller takes for a message."""
    timer = _after(seconds, stream.cancel)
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
