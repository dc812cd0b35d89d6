"""Learns from the known nodes which have joined, moved or left. One node's word changes nothing:

- A node is added if its approval is proven, and it answers with the CA's certificate for its id.
- An address is replaced in the same way, but only if the old one is silent.
- A node is dropped if it is silent, and half of the nodes, at least two, say that it is no member.
"""
import json
import re
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Any

from ._envelope import cluster_id_of
from ._errors import CountersignError
from ._past_state import member
from ._receipt import proven_nodes, verify_across_restores
from .v1 import audit_pb2, cluster_pb2, config_pb2, invitations_pb2

#: Bounds the work that one node's answer can cause.
_CLAIMS_MAX = 16
_ADDRESS = re.compile(r'([A-Za-z0-9._-]{1,253}|\[[0-9A-Fa-f:.]+\]):[0-9]{1,5}')

#: Calls one node once: (address, node id, method, request, response class). The certificate must name the node id, or
#: the address if the id is empty.
Ask = Callable[[str, str, str, Any, Any], Any]


@dataclass(frozen=True)
class _Answer:
    #: Shown by the certificate.
    node_id: str
    #: Addresses by node id.
    members: dict[str, str]

    @property
    def is_of_member(self) -> bool:
        """A node that knows of its own removal does not name itself."""
        return self.node_id in self.members


def members_at(ask: Ask, address: str, node_id: str = '') -> dict[str, str]:
    """Addresses by node id, as one node says. Empty if it does not answer."""
    request = invitations_pb2.GetFilesRequest(only_addresses=True)
    try:
        files = ask(address, node_id, 'Invitations/GetFiles', request, invitations_pb2.GetFilesResponse)
    except CountersignError:
        return {}
    return {each.id: each.client for each in files.members}


def learn(ask: Ask, cluster_id: str, known: Mapping[str, str], restores: Collection[str] = ()) -> dict[str, str]:
    """Takes and returns node ids by address. The id of a given address is empty until a node announces it."""
    answers = {address: answer for address, node_id in known.items() if (answer := _hear(ask, address, node_id))}
    for claimant, said in [*answers.items()]:
        heard = {each.node_id for each in answers.values()}
        claims = [(node_id, address) for node_id, address in said.members.items()
                  if node_id not in heard and address not in answers and known.get(address) != node_id]
        for node_id, address in claims[:_CLAIMS_MAX]:
            if answer := _meet(ask, cluster_id, restores, claimant, node_id, address):
                answers[address] = answer
    answering = {address: each.node_id for address, each in answers.items()}
    nodes = {address: node_id for address, node_id in known.items() if node_id not in answering.values()} | answering

    def is_denied(node_id: str) -> bool:
        denying = {each.node_id for each in answers.values() if each.is_of_member and node_id not in each.members}
        return node_id != '' and len(denying) >= max(2, len(nodes) / 2)

    return {address: node_id for address, node_id in nodes.items() if address in answers or not is_denied(node_id)}


def _hear(ask: Ask, address: str, node_id: str) -> _Answer | None:
    # No node announces the address of a proxy or an edge, so that stays the only way to the cluster.
    node_id = node_id or next((each for each, at in members_at(ask, address).items() if at == address), '')
    members = node_id and members_at(ask, address, node_id)
    return _Answer(node_id, members) if members else None


def _meet(ask: Ask, cluster_id: str, restores: Collection[str], claimant: str, node_id: str, address: str) -> _Answer | None:
    """The node that makes a claim must also prove it, so that no other one can hold the proof back."""
    try:
        incarnation = _ADDRESS.fullmatch(address) and member(_approved(ask, cluster_id, restores, claimant, node_id), 'incarnation')
        answer = incarnation and _hear(ask, address, node_id)
        if not answer or not answer.is_of_member:
            return None
        # The node of a drill has a certificate of the same CA, and may have the same id.
        status = ask(address, '', 'Cluster/Status', cluster_pb2.StatusRequest(), cluster_pb2.StatusResponse)
        return answer if status.incarnation == incarnation else None
    except CountersignError:
        return None


def _approved(ask: Ask, cluster_id: str, restores: Collection[str], claimant: str, node_id: str) -> Any:
    """The document of a node, if a receipt or genesis proves it."""
    path = f'/sys/nodes/{node_id}'
    entry = ask(claimant, '', 'Config/Get', config_pb2.GetEntryRequest(path=path, local=True), config_pb2.GetEntryResponse).entry
    if entry.change_id:
        request = audit_pb2.GetReceiptRequest(change_id=entry.change_id, local=True)
        receipt = ask(claimant, '', 'Audit/GetReceipt', request, audit_pb2.GetReceiptResponse).receipt
        change = verify_across_restores(receipt, cluster_id, restores)
        if entry.mod_revision > change.index and '/sys/cluster/autopilot' in change.writes:
            # The autopilot has promoted it, on behalf of this change.
            return proven_nodes(receipt, cluster_id, restores).get(node_id)
        return None if change.rollback or change.undone_by else change.writes.get(path)
    genesis = ask(claimant, '', 'Invitations/GetFiles', invitations_pb2.GetFilesRequest(), invitations_pb2.GetFilesResponse).genesis
    founders = json.loads(genesis)['nodes'] if cluster_id_of(genesis.encode()) == cluster_id else ()
    return next((each for each in founders if each['id'] == node_id), None)
