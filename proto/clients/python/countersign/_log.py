"""Proofs of the audit log: checkpoints with their signatures, leaves in a tree, records in a state (docs/reference/audit-formats.md)."""
import base64
import hashlib
import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from ._canonical import canonical_json, decode_base64
from ._ed25519 import ed25519_key, verify_ed25519
from ._errors import require

_NUMBER = '(0|[1-9][0-9]{0,15})'
_HASH = '[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]='
_SIGNATURE_LINE = r'— ([^\s+\x00-\x1f]+) ([A-Za-z0-9+/=]+)\n'
# Nodes write neither an `extra` line nor extensions of a checkpoint.
_PROOF = re.compile(
    rf'c2sp\.org/tlog-proof@v1\nindex {_NUMBER}\n((?:{_HASH}\n){{0,64}})\n'
    rf'(([^\x00-\x1f]+)\n{_NUMBER}\n({_HASH})\n)\n((?:{_SIGNATURE_LINE}){{1,100}})'
)
_PROOF_BYTES_MAX = 2**20
_LOG_KEY, _COSIGNER_KEY = b'\x01', b'\x04'


@dataclass(frozen=True)
class Proof:
    """C2SP tlog-proof: the place of a leaf, and the signed checkpoint that it leads to."""

    index: int
    path: list[str]
    text: bytes
    origin: str
    size: int
    root: bytes
    #: The name of a key, and its id followed by the signature.
    signatures: list[tuple[str, bytes]]

    @classmethod
    def parse(cls, file: str) -> 'Proof':
        found = _PROOF.fullmatch(file) if len(file.encode()) <= _PROOF_BYTES_MAX else None
        require(found, 'PROOF_MALFORMED', 'The proof in the receipt is malformed.')
        assert found is not None
        index, path, text, origin, size, root, lines = found.groups()[:7]
        signatures = [(name, decode_base64(data) or b'') for name, data in re.findall(_SIGNATURE_LINE, lines)]
        require(all(len(data) > 4 for _, data in signatures), 'PROOF_MALFORMED', 'A signature of the checkpoint is malformed.')
        return cls(int(index), path.split(), text.encode(), origin, int(size), base64.b64decode(root), signatures)

    def check(self, leaf: Any, origin: str, leaders: Iterable[dict[str, Any]], nodes: Iterable[dict[str, Any]]) -> None:
        """One of `leaders` has signed the tree, a majority of the voters in `nodes` has cosigned it, and it has the leaf."""
        require(self.origin == origin, 'PROOF_INVALID', 'The checkpoint belongs to another cluster.')
        voters = [node for node in nodes if node['role'] == 'voter']
        signed = sum(self._is_signed(origin, _LOG_KEY, node['logKey']) for node in leaders)
        cosigned = sum(self._is_signed(f"{origin}/node/{node['id']}", _COSIGNER_KEY, node['cosignerKey']) for node in voters)
        require(self.includes(leaf, self.index, self.path), 'PROOF_INVALID', 'The leaf is not in the log.')
        require(signed, 'PROOF_UNDECIDED', 'No known node has signed the checkpoint.')
        require(cosigned > len(voters) // 2, 'PROOF_UNDECIDED', f'Only {cosigned} of {len(voters)} nodes have cosigned the checkpoint.')

    def includes(self, leaf: Any, index: int, path: list[str]) -> bool:
        """RFC 9162, 2.1.3.2."""
        node, last = _sha256(b'\x00', canonical_json(leaf)), self.size - 1
        if index > last:
            return False
        for sibling in map(base64.b64decode, path):
            if last == 0:
                return False
            if index % 2 == 1 or index == last:
                node = _sha256(b'\x01', sibling, node)
                while index % 2 == 0 and index != 0:
                    index, last = index >> 1, last >> 1
            else:
                node = _sha256(b'\x01', node, sibling)
            index, last = index >> 1, last >> 1
        return last == 0 and node == self.root

    def _is_signed(self, name: str, key_type: bytes, spki: str) -> bool:
        """One bad signature of a known key spoils the checkpoint, also beside good ones."""
        key = ed25519_key(spki) or b''
        key_id = _sha256(name.encode(), b'\n', key_type, key)[:4]
        own = [data[4:] for by, data in self.signatures if (by, data[:4]) == (name, key_id)]
        for signature in own:
            message, seconds = self.text, 0
            if key_type == _COSIGNER_KEY:
                seconds, signature = int.from_bytes(signature[:8], 'big'), signature[8:]
                message = b'cosignature/v1\ntime %d\n%s' % (seconds, self.text)
            is_valid = seconds < 2**63 and verify_ed25519(key, message, signature)
            require(is_valid, 'PROOF_INVALID', f'The signature of {name} on the checkpoint is not valid.')
        return bool(own)


def map_holds(root: bytes, nodes: Iterable[bytes], records: dict[str, Any]) -> bool:
    """Whether the state map with this root has all the records. `nodes` are those on the ways to them."""
    by_hash = {_sha256(b'\x11', node): node for node in nodes if len(node) == 2 + 32 * _bitmap(node).bit_count()}
    return all(_holds(root, by_hash, key.encode(), canonical_json(value)) for key, value in records.items())


def _holds(at: bytes, nodes: dict[bytes, bytes], key: bytes, value: bytes) -> bool:
    position = _sha256(key)
    leaf = _sha256(b'\x10', position, _sha256(len(key).to_bytes(4, 'big'), len(value).to_bytes(4, 'big'), key, value))
    for digit in position.hex():
        if at == leaf:
            break
        node, child = nodes.get(at, b''), 1 << int(digit, 16)
        if not _bitmap(node) & child:
            return False
        start = 2 + 32 * (_bitmap(node) & (child - 1)).bit_count()
        at = node[start:start + 32]
    return at == leaf


def _bitmap(node: bytes) -> int:
    return int.from_bytes(node[:2], 'big')


def _sha256(*parts: bytes) -> bytes:
    return hashlib.sha256(b''.join(parts)).digest()
