"""The people, keys, groups, policies and standing approvals that follow from genesis and the steps of a lineage so far."""
from dataclasses import dataclass
from typing import Any

from . import _forms as forms
from ._canonical import canonical_json
from ._errors import require
from ._standing import is_standing_approval

_PEOPLE, _KEYS, _GROUPS, _POLICIES = '/sys/people/', '/sys/keys/', '/sys/groups/', '/sys/policies/'
#: By folder: the form of its documents, and the field that has the name.
_GOVERNING = {
    _PEOPLE: (forms.person, 'id'), _KEYS: (forms.key, 'keyId'), _GROUPS: (forms.group, 'name'), _POLICIES: (forms.policy, None),
}
#: People and keys are never deleted. By folder: the field that never changes, and the status that is final.
_FINAL = {_PEOPLE: ('kind', 'removed'), _KEYS: ('person', 'revoked')}


def is_governing(path: str) -> bool:
    """Whether the document at this path decides whose approval counts."""
    return path.startswith(tuple(_GOVERNING))


def proven(holds: object, message: str) -> None:
    require(holds, 'PROOF_UNDECIDED', message)


@dataclass(frozen=True)
class SignedStanding:
    """A standing approval with its verified approvals, and the risk tier that they were given for."""

    name: str
    change_id: str
    document: dict[str, Any]
    approvals: list[dict[str, Any]]
    tier: str


class LineageState:
    """An unknown person or key reads as an empty document. What cannot follow raises PROOF_UNDECIDED."""

    def __init__(self, genesis: dict[str, Any]):
        self._founded = {
            **{_PEOPLE + each['id']: each for each in genesis['people']},
            **{_KEYS + each['keyId']: each for each in genesis['keys']},
            **{_GROUPS + each['name']: each for each in genesis['groups']},
            **{_POLICIES + each['name']: each['document'] for each in genesis['policies']},
            **{f"/sys/schemas/{each['name']}": each['document'] for each in genesis['schemas']},
            **{f"/sys/nodes/{each['id']}": each for each in genesis['nodes']},
            '/sys/cluster/featureLevel': genesis['featureLevel'],
        }
        if genesis.get('readers') == 'members':
            self._founded['/sys/readers/private'] = {'paths': ['/**'], 'people': [], 'groups': [], 'members': True}
            if 'login' in genesis:
                self._founded['/sys/readers/private']['login'] = genesis['login']
        self._documents = dict(self._founded)
        #: By path: the change that wrote it last, unless that was rolled back.
        self._writers: dict[str, str] = {}
        #: By path: the highest base revision that a step has named.
        self._bases: dict[str, int] = {}
        self._signed: set[bytes] = set()
        #: By path: the values that a step of a flag can be made from. No pre-approved change has written them.
        self._flags: dict[str, list[Any]] = {}
        #: By change: the ops of its rollback, by path. None if its rules allow none.
        self._undo: dict[str, dict[str, Any] | None] = {}
        #: By change: the other paths that its rollback would delete, because it has created them.
        self._created: dict[str, set[str]] = {}
        self._temporary: set[str] = set()
        self._standing: dict[str, SignedStanding] = {}

    def person(self, name: str) -> dict[str, Any]:
        return self._documents.get(_PEOPLE + name, {})

    def key(self, key_id: str) -> dict[str, Any]:
        return self._documents.get(_KEYS + key_id, {})

    def members(self, group: str) -> list[str]:
        return self._documents.get(_GROUPS + group, {}).get('members', [])

    def policies(self) -> dict[str, Any]:
        return {path.removeprefix(_POLICIES): each for path, each in self._documents.items() if path.startswith(_POLICIES)}

    def standing(self, name: str) -> SignedStanding:
        proven(name in self._standing, f'No approved change has the standing approval {name}.')
        return self._standing[name]

    def was_signed(self, op: dict[str, Any]) -> bool:
        """Whether genesis, a step, or the granted rollback plan of a step has this content for the path."""
        path, text = op['path'], _text_of(op)
        return text in self._signed or (path in self._founded and text == _text_of(_op_at(path, self._founded)))

    def flags_at(self, path: str) -> list[Any]:
        return self._flags.get(path, [])

    def take_change(self, proposal: dict[str, Any], granted: set[str], parts: dict[str, Any]) -> None:
        """Applies a change that has its quorum. `granted` has the paths whose rollback its rules allow."""
        change_id = proposal['changeId']
        proven(change_id not in self._undo, 'The change is there twice.')
        undo = []
        for op, base in zip(proposal['ops'], proposal['base']):
            path, named = op['path'], base['modRevision']
            if not is_governing(path):
                continue
            # The signed base orders the changes of a path, so no node can replay an older one after a newer one.
            last = self._bases.get(path, 0)
            proven(named > last if named else path not in self._documents, f'The change is out of order at {path}.')
            # Rules for rollbacks may ask for other people than those who govern, so a rollback brings nothing new.
            stood_before = self.was_signed(op) or (op['action'] == 'delete' and path not in self._founded)
            proven(proposal['kind'] != 'rollback' or stood_before, f'The rollback writes what never stood at {path}.')
            undo.append(_op_at(path, self._documents))
            self._write(op)
            self._writers[path], self._bases[path] = change_id, max(last, named)
        plan = proposal.get('rollback', {}).get('ops', [])
        for ops in (proposal['ops'], [op for op in plan if op['path'] in granted]):
            self._signed.update(map(_text_of, ops))
            for path, value in ({} if 'standing' in proposal else opened_values(ops, parts)).items():
                self._flags.setdefault(path, []).append(value)
        if 'lasts' in proposal:
            self._temporary.add(change_id)
        if 'lasts' in proposal or 'stages' in proposal or proposal['kind'] == 'emergency':
            # Undoing a later change may skip such a one, and then deletes what it created.
            self._signed.update(_text_of(_op_at(each['path'], {})) for each in proposal['base'] if each['modRevision'] == 0)
        self._undo[change_id] = {op['path']: op for op in plan or undo if op['path'] in granted} if granted else None
        created = {each['path'] for each in proposal['base'] if each['modRevision'] == 0 and not is_governing(each['path'])}
        self._created[change_id] = set() if plan else created & granted

    def take_standing(self, proposal: dict[str, Any], approvals: list[dict[str, Any]], tier: str) -> None:
        """Their order needs no proof: nodes that would replay an older version could as well omit the newer one."""
        for op in proposal['ops']:
            if op['path'].startswith(forms.STANDING_FOLDER):
                name = op['path'].removeprefix(forms.STANDING_FOLDER)
                self._standing.pop(name, None)
                if is_standing_approval(op.get('value')):
                    self._standing[name] = SignedStanding(name, proposal['changeId'], op['value'], approvals, tier)

    def take_rollback(self, change_id: str, paths: list[str]) -> None:
        undo: Any = self._undo.get(change_id)
        proven(undo is not None, 'No earlier step allows this rollback.')
        for path in paths:
            # A choice may have lain over the path. Then the deletion follows when that is undone.
            if path in self._created[change_id]:
                self._signed.add(_text_of(_op_at(path, {})))
                continue
            # A temporary change also ends if it was extended, or overwritten by a change that was undone.
            may_write = self._writers.pop(path, None) == change_id or change_id in self._temporary
            proven(path in undo and may_write, 'The rollback writes a path that it cannot write.')
            self._write(undo[path])

    def _write(self, op: dict[str, Any]) -> None:
        path = op['path']
        name = path.rpartition('/')[2]
        folder = path.removesuffix(name)
        if op['action'] == 'delete':
            proven(folder not in _FINAL, f'{path} cannot be deleted.')
            self._documents.pop(path, None)
            return
        form, name_field = _GOVERNING[folder]
        document = op.get('value')
        proven(form(document) and (name_field is None or document[name_field] == name), f'This version cannot read {path}.')
        if folder in _FINAL:
            (field, final), before = _FINAL[folder], self._documents.get(path, document)
            may_follow = before[field] == document[field] and (before['status'] != final or document['status'] == final)
            proven(may_follow, f'{path} changes what is final.')
        self._documents[path] = document


def opened_values(ops: list[dict[str, Any]], parts: dict[str, Any]) -> dict[str, Any]:
    """By path. It leaves out deletions, secrets, and the detached values that are not among the parts."""
    detached = {op['path']: parts[op['detached']['digest']] for op in ops if 'detached' in op and op['detached']['digest'] in parts}
    return {**detached, **{op['path']: op['value'] for op in ops if 'value' in op}}


def _op_at(path: str, documents: dict[str, Any]) -> dict[str, Any]:
    """The op that writes what stands there."""
    return {'action': 'put', 'path': path, 'value': documents[path]} if path in documents else {'action': 'delete', 'path': path}


def _text_of(op: dict[str, Any]) -> bytes:
    content = {field: op[field] for field in ('value', 'sealed') if field in op}
    return canonical_json([op['path'], op['detached']['digest'] if 'detached' in op else content])
