"""Keeps the addresses and the CA current while the client is used. An idle client does nothing."""
import itertools
import random
import threading
import time
from collections.abc import Iterator, Sequence

from ._errors import CountersignError
from ._folder import Folder
from ._learn import Ask, learn, members_at

_ASK_SECONDS = 5
_ASK_SECONDS_WHILE_FAILING = 1
_BACKOFF_SECONDS_MAX = 60


class Members:
    def __init__(self, addresses: Sequence[str], ca: bytes, cluster_id: str, ask: Ask):
        #: Node ids by address. It is replaced and never edited, so reading it needs no lock.
        self.known = dict.fromkeys(addresses, '')
        self.ca = ca
        self._cluster_id, self._ask = cluster_id, ask
        self._folder: Folder | None = None
        self._lock = threading.Lock()
        self._turns = self.in_turn()
        self._asked_at = time.monotonic()
        self._has_failed = False
        self._asking: threading.Thread | None = None
        self._to_ask: list[str] = []
        #: By address: the differing members that it named last, the pause after that, and the end of the pause.
        self._differences: dict[str, tuple[dict[str, str], float, float]] = {}

    def follow(self, folder: Folder) -> None:
        self._folder, self.known = folder, folder.nodes

    def in_turn(self) -> Iterator[str]:
        """The addresses one after another, for ever. Clients start at different ones."""
        for turn in itertools.count(random.randrange(2**16)):
            addresses = sorted(self.known)
            yield addresses[turn % len(addresses)]

    def refresh(self, address: str, failure: CountersignError | None = None, *, at_once: bool = False) -> None:
        """Takes the outcome of a call or a watch, and asks for the members if that is due. It waits for no node."""
        with self._lock:
            # A removed node still proves its successors, but may be stopped in a moment. And the question after a
            # failure may have gone to a node that is gone, so the first one that answers is asked too.
            is_urgent = at_once or (_says_removed(failure) if failure else self._has_failed)
            self._has_failed = failure is not None
            if not is_urgent and time.monotonic() - self._asked_at < (_ASK_SECONDS_WHILE_FAILING if failure else _ASK_SECONDS):
                return
            self._asked_at = time.monotonic()
            self._reread()
            if address not in self.known or (failure and not is_urgent):
                address = next(self._turns)
            if self._asking is None or not self._asking.is_alive():
                self._to_ask = [address]
                self._asking = threading.Thread(target=self._ask_all, name='countersign-members', daemon=True)
                self._asking.start()
            elif is_urgent and address not in self._to_ask:
                self._to_ask.append(address)

    def _ask_all(self) -> None:
        while True:
            with self._lock:
                if not self._to_ask:
                    self._asking = None
                    return
                address = self._to_ask.pop(0)
            self._compare(address)

    def _reread(self) -> None:
        before = self._folder
        if before is None:
            return
        now = self._folder = before.reread()
        self.ca = now.ca
        if now.restores != before.restores:
            # A restore ends all earlier nodes, also the learned ones.
            self.known = now.nodes
        elif now.nodes != before.nodes:
            self.known = {address: each for address, each in self.known.items() if address not in before.nodes} | now.nodes

    def _compare(self, address: str) -> None:
        known, said = self.known, members_at(self._ask, address)
        if not said or {at: node_id for node_id, at in said.items()} == known:
            return
        last, pause, due = self._differences.get(address, ({}, 0, 0))
        if said == last and time.monotonic() < due:
            return
        learned = learn(self._ask, self._cluster_id, known, self._folder.restores if self._folder else ())
        pause = min(2 * pause, _BACKOFF_SECONDS_MAX) if said == last else 1
        self._differences[address] = (said, pause, time.monotonic() + pause)
        with self._lock:
            # The folder may have named other nodes meanwhile.
            if self.known is known:
                self.known = learned


def _says_removed(failure: CountersignError) -> bool:
    return failure.code == 'NODE_ISOLATED' and failure.details.get('removed') is True
