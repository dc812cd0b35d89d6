"""Keeps the addresses and the CA current while the client is used. An idle client does nothing."""
import itertools
import random
import threading
import time
from collections.abc import Iterator, Sequence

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
        self._asking: threading.Thread | None = None
        #: By address: the differing members that it named last, the pause after that, and the end of the pause.
        self._differences: dict[str, tuple[dict[str, str], float, float]] = {}

    def follow(self, folder: Folder) -> None:
        self._folder, self.known = folder, folder.nodes

    def in_turn(self) -> Iterator[str]:
        """The addresses one after another, for ever. Clients start at different ones."""
        for turn in itertools.count(random.randrange(2**16)):
            addresses = sorted(self.known)
            yield addresses[turn % len(addresses)]

    def refresh(self, answering: str | None, *, at_once: bool = False) -> None:
        """Call it with the address that has answered, or with None after a failure. It waits for no node."""
        with self._lock:
            if not at_once and time.monotonic() - self._asked_at < (_ASK_SECONDS if answering else _ASK_SECONDS_WHILE_FAILING):
                return
            self._asked_at = time.monotonic()
            self._reread()
            if self._asking is None or not self._asking.is_alive():
                address = answering if answering in self.known else next(self._turns)
                self._asking = threading.Thread(target=self._compare, args=(address,), name='countersign-members', daemon=True)
                self._asking.start()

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
