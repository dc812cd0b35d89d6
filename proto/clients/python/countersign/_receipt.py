"""Verifies a receipt offline, by the steps of docs/reference/receipts.md. It follows src/core/audit/receipt/."""
import base64
import hashlib
import json
import re
from collections.abc import Collection
from dataclasses import dataclass
from typing import Any

from . import _forms as forms
from ._canonical import canonical_json
from ._envelope import Envelope, digest
from ._errors import CountersignError, require
from ._keys import is_device_bound, is_signed_by
from ._lineage import check_lineage
from ._log import Proof, map_holds
from ._past_state import PastState, member
from ._quorum import granted_paths, has_quorum, minimum_approvals
from ._shapes import list_of, number, record
from ._values import DELETED, Sealed, open_parts, writes_of

_RECEIPT_BYTES_MAX = 32 * 2**20
_RECEIPT_DEPTH_MAX = 48
_STRING_OR_SPACE = re.compile(rb'("[^"\\]*(?:\\.[^"\\]*)*"?)|[ \t\r\n]+', re.DOTALL)
_USE_THE_VERIFIER = 'Use `countersign audit verify`.'


@dataclass(frozen=True)
class Rollback:
    index: int
    at: int
    #: Paths with the values that they got back.
    writes: dict[str, Any]
    #: It is the end of a temporary change.
    is_end: bool = False


@dataclass(frozen=True)
class StandingApproval:
    """The standing approval that a change has used."""

    name: str
    #: The change that approved it, and the people who approved that change.
    change_id: str
    approvers: list[str]
    #: When it expires, in milliseconds since the Unix epoch.
    until: int


@dataclass(frozen=True)
class Temporary:
    """How long a change lasts is signed. The two log times are the word of the nodes."""

    lasts_ms: int
    #: When it is due to end. None if the nodes had not fixed that yet.
    until: int | None
    #: When it ended, or was replaced by an extension.
    ended_at: int | None


@dataclass(frozen=True)
class UndoingChange:
    """A change of kind `rollback`, with the log index and log time of its activation. Its own receipt has the values."""

    change_id: str
    index: int
    at: int


@dataclass(frozen=True)
class VerifiedChange:
    """What a valid receipt proves. It does not prove that the values are still current."""

    change_id: str
    title: str
    author: str
    #: Empty for a choice under a standing approval.
    approvers: list[str]
    #: Log index of the activation: the `mod_revision` of what it wrote.
    index: int
    #: Log time of the activation, in milliseconds since the Unix epoch.
    at: int
    #: Paths with their values: JSON, Sealed or DELETED.
    writes: dict[str, Any]
    #: The whole signed body (docs/reference/signing.md#message-bodies). Its `kind` tells an emergency.
    proposal: dict[str, Any]
    #: Of an emergency. Empty until enough people have ratified it.
    ratified_by: list[str]
    #: None unless the receipt shows that the earlier values returned, by a rollback or an end that was signed with the change.
    rollback: Rollback | None
    #: None unless the receipt shows that another change has rolled it back.
    undone_by: UndoingChange | None = None
    #: `genesis` if approved changes prove its people, keys, groups and rules. `nodes` if these rest on the nodes' word.
    keys_from: str = 'nodes'
    standing: StandingApproval | None = None
    temporary: Temporary | None = None


def verify_receipt(receipt: bytes, cluster_id: str, *, require_lineage: bool = False, refuse_standing: bool = False) -> VerifiedChange:
    """Raises PROOF_MALFORMED, PROOF_INVALID or PROOF_UNDECIDED at the first step that fails.

    All trust comes from `cluster_id`. Compute it with `cluster_id_of` from a genesis.json that you trust.
    `require_lineage` refuses a receipt whose keys rest on the word of the nodes. For a cluster that was founded at
    feature level 11 or later, that is always refused. `refuse_standing` refuses the use of a standing approval, and a
    rollback to the value of one. Only a lineage shows that, so it requires one too.
    """
    return verify_across_restores(receipt, cluster_id, (), require_lineage or refuse_standing, refuse_standing)


def verify_across_restores(
    receipt: bytes, cluster_id: str, restores: Collection[str], require_lineage: bool = False, refuse_standing: bool = False,
) -> VerifiedChange:
    """Also takes a receipt from after a named restore, without its lineage. That is enough to learn of a node."""
    file = _decode(receipt)
    proof, origin, _ = _check_log(file, cluster_id, restores)
    proposal, writes = _check_content(file, origin, cluster_id)
    facts = file['leaf']['body']
    past = _check_state(file['state'], proof, facts['index'])
    _check_signatures(file, proposal, past)
    rules = _check_rules(file, proposal, past)
    ratified_by = _ratified_by(proposal, past)
    rollback, undone_by, restored = None, None, {}
    change = past.change(proposal['changeId'])
    if 'takenBack' in file:
        granted = granted_paths(rules, proposal, file['genesis']['featureLevel'])
        undoing, restored = _check_rollback(file['takenBack'], proof, facts, proposal, granted, past)
        is_end = 'lasts' in proposal and _has_ended(change)
        rollback = Rollback(undoing['index'], undoing['at'], {path: _value_of(each) for path, each in restored.items()}, is_end)
    elif change.get('state') == 'ROLLED_BACK':
        undone_by = _undone_by(proposal['changeId'], past)
    keys_from, standing = _check_lineage(file, cluster_id, restored, ratified_by, refuse_standing)
    advice = 'Get a receipt that proves them: `client.receipt(change_id, lineage=True)`.'
    _known(keys_from == 'genesis' or not require_lineage, f'The keys rest on the word of the nodes. {advice}')
    return VerifiedChange(
        change_id=proposal['changeId'],
        title=proposal['title'],
        author=proposal['person'],
        approvers=[each['person'] for each in facts['counted']],
        index=facts['index'],
        at=facts['at'],
        writes=writes,
        proposal=proposal,
        ratified_by=ratified_by,
        rollback=rollback,
        undone_by=undone_by,
        keys_from=keys_from,
        standing=standing,
        temporary=_temporary(proposal['lasts'], change) if 'lasts' in proposal else None,
    )


def _decode(receipt: bytes) -> dict[str, Any]:
    """Canonical JSON, but for white space."""
    require(len(receipt) <= _RECEIPT_BYTES_MAX, 'PROOF_MALFORMED', 'The receipt is larger than 32 MiB.')
    dense = b''.join(filter(None, _STRING_OR_SPACE.split(receipt)))
    file = forms.decode(dense, lambda _: True, _RECEIPT_DEPTH_MAX)
    is_other_proof = member(file, 'format') in ('countersign.promise.v1', 'countersign.stood.v1')
    _known(not is_other_proof, f'This client cannot verify promises, or values from before a restore. {_USE_THE_VERIFIER}')
    require(forms.receipt(file), 'PROOF_MALFORMED', 'The file is not a receipt.')
    return file


def _named_restore(envelope: dict[str, Any], restores: Collection[str]) -> Any:
    """The name of a restore is the digest of its document, so it vouches for all of it."""
    try:
        body = base64.b64decode(envelope['payload'])
    except (KeyError, TypeError, ValueError):
        body = b''
    is_named = digest('recover', body) in {name.removeprefix('drill:') for name in restores}
    _known(is_named, f'This client cannot verify receipts of a restored cluster. {_USE_THE_VERIFIER}')
    return json.loads(body)


def proven_nodes(receipt: bytes, cluster_id: str, restores: Collection[str]) -> dict[str, Any]:
    """The documents of the nodes that have certified a receipt, by id."""
    return {node['id']: node for node in _check_log(_decode(receipt), cluster_id, restores)[2]}


def _check_log(file: dict[str, Any], cluster_id: str, restores: Collection[str]) -> tuple[Proof, str, list[Any]]:
    """The proof of the leaf, the origin of its log, and the nodes of today."""
    proof = Proof.parse(file['proof'])
    genesis = file['genesis']
    _valid(digest('genesis', canonical_json(genesis)) == cluster_id, 'The receipt belongs to another cluster.')
    _known(forms.genesis(genesis), f'This version cannot read the genesis of the cluster. {_USE_THE_VERIFIER}')
    origin, first_nodes = f"{genesis['name']}/{cluster_id}", genesis['nodes']
    if 'epoch' in file:
        restore = _named_restore(file['epoch'], restores)
        origin, first_nodes = f"{origin}/epoch/{restore['epoch']}", restore['nodes']
    nodes = _follow_members(file['members'], first_nodes, origin, cluster_id)
    proof.check(file['leaf'], origin, nodes, nodes)
    return proof, origin, nodes


def _follow_members(steps: list[Any], founders: list[Any], origin: str, cluster_id: str) -> list[Any]:
    """The nodes of today. A majority of the previous nodes has cosigned each change of them."""
    nodes, before, last = {node['id']: node for node in founders}, founders, -1
    for step, following in zip(steps, [*steps[1:], None]):
        proof = Proof.parse(step['proof'])
        for op in _ops_of_step(step, nodes, origin, cluster_id):
            folder, _, name = op['path'].rpartition('/')
            if folder == '/sys/nodes' and op['action'] == 'delete':
                nodes.pop(name, None)
            elif folder == '/sys/nodes':
                _known(forms.node(op.get('value')) and op['value']['id'] == name, f'This version cannot read the node {name}.')
                nodes[name] = op['value']
        after = [nodes[name] for name in sorted(nodes)]
        # A node that has just come may lead. What counts is who has cosigned.
        proof.check(step['leaf'], origin, before + after, before)
        _valid(proof.index > last, 'The changes of the nodes are out of order.')
        last = proof.index
        # A leaf names the nodes after its whole entry, which may have activated the next step as well.
        if step['leaf']['body'].get('nodes') == hashlib.sha256(canonical_json(after)).hexdigest():
            before = after
        else:
            _known(member(following, 'leaf', 'ri') == step['leaf']['ri'], 'A change of the nodes is not in the receipt.')
    return before


def _ops_of_step(step: dict[str, Any], nodes: dict[str, Any], origin: str, cluster_id: str) -> list[Any]:
    """An approved change, or a replacement by the autopilot: that removes a voter, and promotes a learner."""
    if step['leaf'].get('type') != 'replaced':
        return _check_content(step, origin, cluster_id)[0]['ops']
    # The leaf has the fields of an activation, and names the change that set the autopilot.
    proposal, _ = _check_content({**step, 'leaf': {**step['leaf'], 'type': 'activated'}}, origin, cluster_id)
    paths = [each['path'] for each in step['leaf']['body']['written'] if each['path'].startswith('/sys/nodes/')]
    named = [nodes.get(path[len('/sys/nodes/'):], {}) for path in paths]
    is_allowed = any(op['action'] == 'put' and op['path'] == '/sys/cluster/autopilot' for op in proposal['ops'])
    is_replacement = [node.get('role') for node in named] == ['voter', 'learner']
    _valid(is_allowed and is_replacement, 'No approved autopilot could make this replacement.')
    return [{'action': 'delete', 'path': paths[0]}, {'action': 'put', 'path': paths[1], 'value': {**named[1], 'role': 'voter'}}]


def _check_content(activation: dict[str, Any], origin: str, cluster_id: str) -> tuple[dict[str, Any], dict[str, Any]]:
    """The proposal that the leaf names, and what it writes."""
    leaf, revision = activation['leaf'], Envelope.from_dsse(activation['revision'])
    _valid(forms.activation_leaf(leaf) and leaf['origin'] == origin, 'The leaf is not an activation in this log.')
    facts = leaf['body']
    _valid(revision.digest == facts['contentDigest'], 'The proposal does not match the fingerprint in the leaf.')
    proposal = _body(revision, 'propose')
    is_this = _agree(proposal, facts, 'changeId', 'revision') and proposal['clusterId'] == cluster_id
    _valid(is_this, 'The leaf and the proposal are for different changes.')
    _valid(('standing' in proposal) == ('standing' in facts), 'The leaf and the proposal disagree about a standing approval.')
    parts = open_parts(map(base64.b64decode, activation['parts']))
    named = {op['detached']['digest'] for op in proposal['ops'] if 'detached' in op}
    _valid(len(parts) == len(activation['parts']) and parts.keys() <= named, 'A detached part does not belong to the proposal.')
    writes = writes_of(proposal['ops'], parts) or {}
    _known(writes, 'A detached value is not in the receipt.')
    return proposal, writes


def _check_state(state: dict[str, Any], proof: Proof, index: int) -> PastState:
    leaf = state['leaf']
    is_in_log = leaf.get('origin') == proof.origin and proof.includes(leaf, state['index'], state['path'])
    _valid(is_in_log and forms.hex32(leaf.get('post')), 'The leaf with the state root is not in the log.')
    _valid(state['index'] >= proof.index, 'The records are older than the activation.')
    nodes = map(base64.b64decode, state['nodes'])
    _valid(map_holds(bytes.fromhex(leaf['post']), nodes, state['records']), 'A record is not in the state of the cluster.')
    return PastState(state['records'], index)


def _check_signatures(file: dict[str, Any], proposal: dict[str, Any], past: PastState) -> None:
    facts, change = file['leaf']['body'], past.change(proposal['changeId'])
    authors = {*change['authorSet'], proposal['person'], proposal.get('sponsor')} - {None}
    authors |= {past.person(author).get('sponsor') for author in authors}
    _check_signer(Envelope.from_dsse(file['revision']), proposal['person'], past)
    revoked_at = past.key_times(proposal['keyId']).get('revokedAt', change['openedAt'])
    _valid(revoked_at >= change['openedAt'], 'The key of the author was revoked before the change was proposed.')

    approvals = {each.digest: each for each in map(Envelope.from_dsse, file['approvals'])}
    _valid(len(approvals) == len(file['approvals']) <= len(facts['counted']), 'The receipt holds an approval that was not counted.')
    cool_off_ms = forms.duration_ms(file['genesis']['coolOff'])
    for counted in facts['counted']:
        name = counted['person']
        _known(counted['messageDigest'] in approvals, f'The approval of {name} is not in the receipt.')
        envelope = approvals[counted['messageDigest']]
        approval = _body(envelope, 'approve')
        _valid(
            _agree(approval, counted, 'person', 'keyId')
            and _agree(approval, proposal, 'clusterId', 'changeId', 'revision')
            and _agree(approval, facts, 'contentDigest')
            and _agree(approval, file['leaf'], 'rulesDigest')
            # Where no rule asks for the risk, the report that was shown decides nothing.
            and (facts['tier'] == 'none' or _agree(approval, facts, 'riskDigest')),
            f'{name} approved something else.',
        )
        key, times, person = _check_signer(envelope, name, past), past.key_times(envelope.key_id), past.person(name)
        _valid((person['kind'], person['status']) == ('human', 'active'), f'{name} was not an active human.')
        _valid(name not in authors, f'{name} is an author or sponsor of the change.')
        _valid(key['status'] == 'active' and 'approve' in key['uses'], f'The key of {name} could not approve.')
        _valid('acknowledgedAt' in times and times['acknowledgedAt'] <= facts['at'], f'The key of {name} was still pending.')
        _valid('registeredAt' in times and times['registeredAt'] + cool_off_ms <= change['openedAt'], f'The key of {name} was too new.')


def _check_signer(envelope: Envelope, person: str, past: PastState) -> dict[str, Any]:
    """Returns the document of the key."""
    key = past.key(envelope.key_id)
    _valid(key['person'] == person, f"{person} signed with a key of {key['person']}.")
    _valid(is_signed_by(key, envelope.signed_bytes, envelope.signature), f'The signature of {person} is not valid.')
    return key


def _check_rules(file: dict[str, Any], proposal: dict[str, Any], past: PastState) -> list[dict[str, Any]]:
    _valid(digest('rules', canonical_json(file['rules'])) == file['leaf']['rulesDigest'], 'The rules do not match the leaf.')
    _known(forms.rules(file['rules']), f'This version cannot read the rules of the change. {_USE_THE_VERIFIER}')
    rules = [each['rule'] for each in file['rules']]
    facts = file['leaf']['body']
    if 'standing' in proposal and not facts['counted']:
        _valid((facts['tier'], facts['riskDigest']) == ('none', 'none'), 'The leaf gives a choice a risk tier.')
        return rules
    if any('keys' in rule for rule in rules):
        keys = (past.key(each['keyId']) for each in facts['counted'])
        _valid(all(map(is_device_bound, keys)), 'The rules require device-bound keys, and an approver used another.')
    tier = _check_tier(file, rules, past)
    # The quorum of a use depends on its standing approval, which is in the lineage.
    if 'standing' in proposal:
        return rules
    approvers = {each['person'] for each in facts['counted']}
    minimum = minimum_approvals(file['genesis']['floor'], proposal, past.person(proposal['person'])['kind'] == 'human')
    _valid(has_quorum(rules, tier, approvers, past.members, minimum), 'The change lacks required approvals.')
    return rules


def _check_tier(file: dict[str, Any], rules: list[dict[str, Any]], past: PastState) -> str:
    """The risk tier at which the rules apply."""
    facts = file['leaf']['body']
    tier, is_asked = facts['tier'], any('risk' in rule for rule in rules)
    if not is_asked or facts['riskDigest'] == 'none':
        # If no analyser reported in time, the highest tier applies.
        _valid((tier, facts['riskDigest']) == ('high' if is_asked else 'none', 'none'), 'The risk tier does not match the rules.')
        return 'high' if is_asked else 'low'
    _known('risk' in file, 'The risk report is not in the receipt.')
    envelope = Envelope.from_dsse(file['risk'])
    _valid(envelope.digest == facts['riskDigest'], 'The risk report does not match the leaf.')
    report = _body(envelope, 'risk')
    _valid(_agree(report, facts, 'changeId', 'contentDigest'), 'The risk report is for another change.')
    # No report can ask for more than the highest tier, so that needs no analyser.
    if tier != 'high':
        _valid(report['tier'] == tier, 'The risk report names another tier.')
        _valid('analyse' in _check_signer(envelope, report['person'], past)['uses'], 'No analyser has signed the risk report.')
    return tier


def _ratified_by(proposal: dict[str, Any], past: PastState) -> list[str]:
    by = member(past.change(proposal['changeId']), 'review', 'ratified', 'by')
    is_ratified = proposal['kind'] == 'emergency' and list_of(record({'person': forms.name}, is_open=True), 1)(by)
    return [each['person'] for each in by] if is_ratified else []


def _check_rollback(
    placed: dict[str, Any], proof: Proof, facts: dict[str, Any], proposal: dict[str, Any], granted: set[str], past: PastState,
) -> tuple[dict[str, Any], dict[str, Any]]:
    """The facts of the rollback, and the contents that it wrote, by path."""
    leaf = placed['leaf']
    _valid(proof.includes(leaf, placed['index'], placed['path']), 'The leaf of the rollback is not in the log.')
    is_this = forms.rollback_leaf(leaf) and leaf['origin'] == proof.origin and _agree(leaf['body'], facts, 'changeId', 'contentDigest')
    _valid(is_this, 'The leaf is not a rollback of this change.')
    rollback = leaf['body']
    is_unratified = proposal['kind'] == 'emergency' and not rollback['counted']
    _valid(is_unratified or granted, 'The approvals did not include a rollback.')
    base = {each['path']: each['modRevision'] for each in proposal['base']}
    planned = {op['path']: op for op in proposal.get('rollback', {}).get('ops', ())}
    restored = {}
    listed: Any = rollback
    if 'unlisted' in rollback:
        # The leaf had no room for the paths, and the rollback's record has them.
        listed = past.activation(past.change(facts['changeId']).get('takenBack'))
        is_listed = forms.rollback_record(listed) and _agree(listed, rollback, 'changeId', 'index')
        _known(is_listed, 'The paths of the rollback are not in the receipt.')
    for path in (each['path'] for each in listed['written']):
        _valid(path in base, 'The rollback wrote a path that the change did not write.')
        _valid(is_unratified or path in granted, f'The approvals did not include a rollback of {path}.')
        # The value is older than the base if that was an unfinished rollout, or a temporary change that is over.
        is_own = path in planned or past.skips(path, rollback['index']) or (is_unratified and past.has_write(path, rollback['index']))
        content = past.content(path, rollback['index'] if is_own else base[path])
        _valid(path not in planned or _is_written_by(planned[path], content), f'{path} got another value than the change names.')
        restored[path] = content
    return rollback, restored


def _value_of(content: dict[str, Any]) -> Any:
    return Sealed(content['ciphertext'], content['keyReference']) if content['kind'] == 'sealed' else content.get('value', DELETED)


def _undone_by(change_id: str, past: PastState) -> UndoingChange:
    """For a change whose record says ROLLED_BACK, in a receipt without the leaf of a rollback."""
    other: Any = past.activation(past.change(change_id).get('takenBack'))
    _known(other and other['changeId'] != change_id, 'The change was rolled back, and its rollback is not in the receipt.')
    return UndoingChange(other['changeId'], other['index'], other['at'])


def _has_ended(change: dict[str, Any]) -> bool:
    """Whether the earlier values returned because the change ended, and not by a rollback."""
    return member(change, 'closed', 'reason', 'code') == 'ENDED'


def _temporary(lasts: str, change: dict[str, Any]) -> Temporary:
    until = member(change, 'end', 'until')
    ended_at = member(change, 'end', 'over', 'at') if 'closed' not in change or _has_ended(change) else None
    return Temporary(forms.duration_ms(lasts), until if number(until) else None, ended_at if number(ended_at) else None)


def _check_lineage(
    file: dict[str, Any], cluster_id: str, restored: dict[str, Any], ratified_by: list[str], refuse_standing: bool,
) -> tuple[str, StandingApproval | None]:
    """Where the keys come from, and the standing approval that the change used."""
    # Nothing but the lineage checks the quorum of a use.
    is_use = 'standing' in file['leaf']['body']
    if 'epoch' in file and not is_use:
        return 'nodes', None
    try:
        used = check_lineage(file, cluster_id, restored, ratified_by, refuse_standing)
    except CountersignError:
        if is_use or 'lineage' in file or file['genesis']['featureLevel'] >= forms.LEVEL_OF_LINEAGE:
            raise
        return 'nodes', None
    if used is None:
        return 'genesis', None
    return 'genesis', StandingApproval(used.name, used.change_id, [each['person'] for each in used.approvals], used.document['until'])


def _is_written_by(op: dict[str, Any], content: dict[str, Any]) -> bool:
    if 'value' in op:
        return content['kind'] == 'value' and canonical_json(op['value']) == canonical_json(content['value'])
    if 'sealed' in op:
        return op['sealed']['ciphertext'] == content.get('ciphertext')
    if 'detached' in op:
        return op['detached']['digest'] == content.get('digest')
    return content['kind'] == 'deleted'


def _body(envelope: Envelope, word: str) -> dict[str, Any]:
    body = forms.body_of(envelope, word)
    _known(body, f'This version cannot read a message of type {word} in the receipt. {_USE_THE_VERIFIER}')
    return body


def _agree(one: dict[str, Any], other: dict[str, Any], *fields: str) -> bool:
    return all(one[field] == other[field] for field in fields)


def _valid(holds: object, message: str) -> None:
    require(holds, 'PROOF_INVALID', message)


def _known(holds: object, message: str) -> None:
    require(holds, 'PROOF_UNDECIDED', message)
