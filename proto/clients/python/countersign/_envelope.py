"""Signed messages (DSSE), their digests, and the keys that sign them (docs/reference/signing.md)."""
import base64
import codecs
import hashlib
import os
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from cryptography.exceptions import InvalidTag, UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.scrypt import Scrypt

from ._canonical import VALUE_DEPTH_MAX, canonical_json
from ._errors import CountersignError, require
from ._key_file_access import is_private


def payload_type(word: str) -> str:
    return f'application/vnd.countersign.{word}.v1+json'


def pae(type_: str, body: bytes) -> bytes:
    """The bytes that are signed and hashed."""
    return b'DSSEv1 %d %s %d %s' % (len(type_.encode()), type_.encode(), len(body), body)


def digest(word: str, body: bytes) -> str:
    return hashlib.sha256(pae(payload_type(word), body)).hexdigest()


def cluster_id_of(genesis: bytes) -> str:
    """The id of the cluster that this genesis.json founded."""
    return digest('genesis', genesis.removeprefix(b'\xef\xbb\xbf').strip())


def detached_part(value: Any) -> bytes:
    """A value that travels beside the envelope. The salt keeps a short one from being guessed from its digest."""
    return canonical_json({'salt': os.urandom(16).hex(), 'value': value}, VALUE_DEPTH_MAX + 1)


@dataclass(frozen=True)
class Envelope:
    payload_type: str
    body: bytes
    signature: bytes
    key_id: str

    @classmethod
    def from_dsse(cls, dsse: dict[str, Any]) -> 'Envelope':
        """From the JSON form, once that has been checked."""
        [signature] = dsse['signatures']
        return cls(dsse['payloadType'], base64.b64decode(dsse['payload']), base64.b64decode(signature['sig']), signature['keyid'])

    @property
    def signed_bytes(self) -> bytes:
        return pae(self.payload_type, self.body)

    @property
    def digest(self) -> str:
        return hashlib.sha256(self.signed_bytes).hexdigest()

    def to_json(self) -> bytes:
        return canonical_json({
            'payload': base64.b64encode(self.body).decode(),
            'payloadType': self.payload_type,
            'signatures': [{'keyid': self.key_id, 'sig': base64.b64encode(self.signature).decode()}],
        })


class Signer:
    """A person with one of their Ed25519 keys."""

    def __init__(self, person: str, key: Ed25519PrivateKey):
        require(isinstance(key, Ed25519PrivateKey), 'KEY_FILE', f'The key of {person} is not an Ed25519 key.')
        spki = key.public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
        self.person = person
        self.key_id = hashlib.sha256(spki).hexdigest()
        self._key = key

    @classmethod
    def from_file(cls, person: str, path: str | os.PathLike[str], passphrase: str | None = None) -> 'Signer':
        """Reads a file of `countersign key new`, or an Ed25519 key of `ssh-keygen`. Raises KEY_FILE."""
        try:
            require(is_private(path), 'KEY_FILE', f'Other users can access {path}. Run `chmod 600` on it.')
            return cls(person, _open_key(_plain_lines(Path(path).read_bytes()), None if passphrase is None else passphrase.encode()))
        except InvalidTag:
            raise CountersignError('KEY_FILE', f'The passphrase does not open {path}.') from None
        except (OSError, TypeError, ValueError, UnsupportedAlgorithm) as error:
            raise CountersignError('KEY_FILE', f'{path} cannot be read as a private key: {error}') from None

    def _sign(self, word: str, fields: dict[str, Any]) -> Envelope:
        body = canonical_json({**fields, 'v': 1, 'person': self.person, 'keyId': self.key_id})
        return Envelope(payload_type(word), body, self._key.sign(pae(payload_type(word), body)), self.key_id)


def _plain_lines(data: bytes) -> bytes:
    """Undoes what editors and PowerShell do to a key: UTF-16, a byte order mark, other line ends, indentation."""
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    lines = data.decode('utf-16' if is_utf16 else 'utf-8-sig', 'replace').splitlines()
    return ''.join(f'{line.strip()}\n' for line in lines if line.strip()).encode()


def _open_key(pem: bytes, passphrase: bytes | None) -> Any:
    """PKCS#8, OpenSSH, or the sealed format of docs/reference/signing.md#key-files."""
    ssh = re.search(rb'-----BEGIN OPENSSH PRIVATE KEY-----([^-]*)-----END', pem)
    if ssh is not None:
        return _open_ssh_key(pem, base64.b64decode(ssh[1]), passphrase)
    sealed = re.search(rb'-----BEGIN COUNTERSIGN SEALED KEY-----([^-]*)-----END', pem)
    if sealed is None:
        return _open_pem_key(pem, passphrase)
    if passphrase is None:
        raise ValueError('it needs a passphrase.')
    data = base64.b64decode(sealed[1])
    head, nonce, ciphertext = data[:23], data[23:35], data[35:]
    # The bounds keep a file from taking all memory.
    if not (head[:4] == b'CSK1' and ciphertext and 14 <= head[4] <= 20 and head[5] == 8 and 1 <= head[6] <= 4):
        raise ValueError('it is damaged.')
    secret = Scrypt(salt=head[7:], length=32, n=2 ** head[4], r=head[5], p=head[6]).derive(passphrase)
    return serialization.load_der_private_key(AESGCM(secret).decrypt(nonce, ciphertext, head), None)


def _open_pem_key(pem: bytes, passphrase: bytes | None) -> Any:
    if b'PRIVATE KEY-----' not in pem:
        raise ValueError(_why_no_key(pem))
    try:
        return serialization.load_pem_private_key(pem, passphrase)
    except ValueError:
        # The library's message is a list of OpenSSL's error codes.
        if b'ENCRYPTED' in pem:
            raise InvalidTag from None
        raise ValueError('it is damaged.') from None


def _why_no_key(text: bytes) -> str:
    if not text:
        return 'it is empty.'
    if b'PuTTY-User-Key-File' in text:
        return 'it is in the format of PuTTY. In PuTTYgen, choose Conversions, then Export OpenSSH key.'
    if re.search(rb'PUBLIC KEY|(ssh|ecdsa)-\S+ AAAA', text):
        return 'it is a public key. Use the file without `.pub`.'
    return 'it is neither PKCS#8 in PEM nor an OpenSSH key.'


def _open_ssh_key(pem: bytes, data: bytes, passphrase: bytes | None) -> Any:
    """Reads the open header first (PROTOCOL.key of OpenSSH), because the library's errors differ between its versions."""
    cipher, rest = _ssh_string(data.removeprefix(b'openssh-key-v1\0'))
    _, rest = _ssh_string(rest)  # The key derivation function.
    _, rest = _ssh_string(rest)  # Its options. The number of keys follows.
    kind, public = _ssh_string(_ssh_string(rest[4:])[0])
    if kind.startswith(b'sk-'):
        raise ValueError('its secret is on a security key, which this client cannot use. Sign with the command line.')
    if kind != b'ssh-ed25519':
        raise ValueError('it is not an Ed25519 key. Make one with `ssh-keygen -t ed25519`.')
    key = serialization.load_ssh_private_key(pem, None) if cipher == b'none' else _decrypt_ssh_key(pem, cipher, passphrase)
    # The secret has no checksum, so one changed character would silently give another key.
    if key.public_key().public_bytes(serialization.Encoding.Raw, serialization.PublicFormat.Raw) != _ssh_string(public)[0]:
        raise ValueError('it is damaged.')
    return key


def _decrypt_ssh_key(pem: bytes, cipher: bytes, passphrase: bytes | None) -> Any:
    if not cipher.startswith(b'aes256-'):
        raise ValueError('its cipher is not supported. Change it with `ssh-keygen -p -Z aes256-ctr -f FILE`.')
    if not passphrase:
        raise ValueError('it needs a passphrase.')
    try:
        return serialization.load_ssh_private_key(pem, passphrase)
    except ValueError as error:
        if 'checksum' in str(error):
            raise InvalidTag from None
        raise


def _ssh_string(data: bytes) -> tuple[bytes, bytes]:
    """Splits off a string that follows its length."""
    end = 4 + int.from_bytes(data[:4], 'big')
    if len(data) < end:
        raise ValueError('it is damaged.')
    return data[4:end], data[end:]
