"""What a path can hold besides JSON, and what the ops of a proposal write."""
import enum
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from . import _forms as forms
from ._canonical import VALUE_DEPTH_MAX
from ._envelope import digest


@dataclass(frozen=True)
class Sealed:
    """An encrypted value (docs/guides/secrets.md). This client does not open it."""

    ciphertext: str
    key_reference: str


class _Deleted(enum.Enum):
    DELETED = 'DELETED'

    def __repr__(self) -> str:
        return self.name

    __str__ = __repr__


#: In place of a value: the path is deleted. None is JSON's null.
DELETED = _Deleted.DELETED


def open_parts(parts: Iterable[bytes]) -> dict[str, Any]:
    """The values of the well-formed detached parts, by the digest of their bytes."""
    opened = ((digest('detached', part), forms.decode(part, forms.part, VALUE_DEPTH_MAX + 1)) for part in parts)
    return {name: part['value'] for name, part in opened if part is not None}


def writes_of(ops: Iterable[dict[str, Any]], parts: Mapping[str, Any]) -> dict[str, Any] | None:
    """Paths with their new values, or None if a detached value is missing."""
    writes: dict[str, Any] = {}
    for op in ops:
        if op['action'] == 'delete':
            writes[op['path']] = DELETED
        elif 'sealed' in op:
            writes[op['path']] = Sealed(op['sealed']['ciphertext'], op['sealed']['keyReference'])
        elif 'value' in op:
            writes[op['path']] = op['value']
        elif op['detached']['digest'] in parts:
            writes[op['path']] = parts[op['detached']['digest']]
        else:
            return None
    return writes
