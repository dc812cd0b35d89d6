"""People, keys and groups as an activation found them, out of proven records of a later state."""
from typing import Any

from . import _forms as forms
from ._errors import require
from ._shapes import Form, integer

_is_revision = integer()


def member(value: Any, *names: str) -> Any:
    """value[a][b]..., or None if the way ends before."""
    for name in names:
        value = value.get(name) if isinstance(value, dict) else None
    return value


class PastState:
    """What is missing, or has an unknown form, raises PROOF_UNDECIDED."""

    def __init__(self, records: dict[str, Any], index: int):
        self._records = records
        self._index = index

    def person(self, name: str) -> dict[str, Any]:
        return self._document('/sys/people/', name, 'id', forms.person)

    def key(self, key_id: str) -> dict[str, Any]:
        return self._document('/sys/keys/', key_id, 'keyId', forms.key)

    def members(self, group: str) -> list[str]:
        return self._document('/sys/groups/', group, 'name', forms.group)['members']

    def key_times(self, key_id: str) -> dict[str, Any]:
        return _known(self._records.get(f'key/{key_id}'), forms.key_times, f'the key {key_id[:8]}')

    def change(self, change_id: str) -> dict[str, Any]:
        return _known(self._records.get(f'change/{change_id}'), forms.change_record, 'the change')

    def activation(self, row_id: Any) -> dict[str, Any] | None:
        found = self._records.get(f'activation/{row_id}') if isinstance(row_id, str) else None
        return found if forms.activation_record(found) else None

    def content(self, path: str, revision: int) -> dict[str, Any]:
        """What was written to the path at this revision."""
        if revision == 0:
            return {'kind': 'deleted'}
        return _known(member(self._write(path, revision), 'content'), forms.stored_content, path)

    def has_write(self, path: str, revision: int) -> bool:
        return self._write(path, revision) is not None

    def skips(self, path: str, revision: int) -> bool:
        """Whether this write of a rollback went back further than the base of its change."""
        write = self._write(path, revision)
        return isinstance(write, dict) and 'skips' in write

    def _document(self, folder: str, name: str, name_field: str, form: Form) -> dict[str, Any]:
        content = member(self._row(folder + name), 'content')
        document = member(content, 'value') if member(content, 'kind') == 'value' else None
        return _known(document, lambda one: form(one) and one[name_field] == name, folder + name)

    def _row(self, path: str) -> Any:
        entry = self._records.get(f'entry/{path}')
        if self._is_older(entry):
            return entry
        # It was written since: the first write from then on names the one before it.
        for key, write in self._records.items():
            if key.startswith(f'write/{path}@') and not self._is_older(write):
                before = self._write(path, _revision(write, 'previousModRevision'))
                if self._is_older(before):
                    return before
        return None

    def _write(self, path: str, revision: int) -> Any:
        return self._records.get(f'write/{path}@{revision:016}')

    def _is_older(self, row: Any) -> bool:
        return row is not None and _revision(row, 'modRevision') < self._index


def _revision(row: Any, field: str) -> int:
    return _known(member(row, field), _is_revision, 'a write')


def _known(value: Any, form: Form, what: str) -> Any:
    require(form(value), 'PROOF_UNDECIDED', f'The receipt has no record of {what} that this version can read.')
    return value
