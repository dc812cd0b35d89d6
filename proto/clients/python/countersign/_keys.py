"""The registered keys of people: plain ones, passkeys and security keys (docs/reference/signing.md#passkeys-and-security-keys)."""
import base64
import hashlib
import re
from typing import Any

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.utils import encode_dss_signature
from cryptography.hazmat.primitives.hashes import SHA256

from ._canonical import canonical_json, decode_base64
from ._client_data import is_from
from ._ed25519 import ed25519_key, verify_ed25519
from ._envelope import digest, pae
from ._shapes import base64_of, matching, one_of, record, set_of, text

#: With the first byte of their signatures.
_KINDS = {'webauthn-es256': b'\x01', 'webauthn-ed25519': b'\x02', 'sk-ssh-ed25519': b'\x03', 'sk-ssh-es256': b'\x04'}
_PRESENT, _BACKUP_ELIGIBLE, _BACKED_UP, _ATTESTED, _EXTENSIONS = 0x01, 0x08, 0x10, 0x40, 0x80
_P256_SPKI_PREFIX = bytes.fromhex('3059301306072a8648ce3d020106082a8648ce3d030107034200')
_P256_ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551

_domain = matching(r'([a-z0-9-]+\.)*(?![0-9]+\Z)[a-z0-9-]+', 253)
_ssh_authenticator = record({'rpId': matching('ssh:[!-~]*', 253), 'deviceBound': one_of('yes', 'no')})
_passkey_authenticator = record(
    {'rpId': _domain, 'deviceBound': one_of('yes', 'no'), 'origins': set_of(text(), 1, 16), 'credentialId': base64_of(1, 1023)},
    lambda one: all(_is_origin_under(origin, one['rpId']) for origin in one['origins']),
)


def key_id_of(key: dict[str, Any]) -> str | None:
    """None if the nodes would not register this key. The id covers all that its signatures are checked against."""
    algorithm, spki = key['algorithm'], key['publicKey']
    if (_p256_key if algorithm.endswith('-es256') else ed25519_key)(spki) is None:
        return None
    if algorithm == 'ed25519':
        return None if 'authenticator' in key else hashlib.sha256(base64.b64decode(spki)).hexdigest()
    form = _passkey_authenticator if algorithm.startswith('webauthn-') else _ssh_authenticator
    if algorithm not in _KINDS or not form(key.get('authenticator')):
        return None
    return digest('key', canonical_json({name: key[name] for name in ('algorithm', 'authenticator', 'publicKey')}))


def is_device_bound(key: dict[str, Any]) -> bool:
    return key.get('authenticator', {}).get('deviceBound') == 'yes'


def is_signed_by(key: dict[str, Any], message: bytes, signature: bytes) -> bool:
    """`key` is one that has an id. A long message may be signed by its hash, because an ssh-agent takes no long ones."""
    if len(message) > 128 * 1024:
        short = pae('application/vnd.countersign.sha256', hashlib.sha256(message).hexdigest().encode())
        if is_signed_by(key, short, signature):
            return True
    if key['algorithm'] != 'ed25519':
        signed = _signed_by_authenticator(key, message, signature)
        if signed is None:
            return False
        message, signature = signed, signature[1:65]
    if key['algorithm'].endswith('-es256'):
        return _verify_p256(_p256_key(key['publicKey']), message, signature)
    return verify_ed25519(ed25519_key(key['publicKey']) or b'', message, signature)


def _signed_by_authenticator(key: dict[str, Any], message: bytes, signature: bytes) -> bytes | None:
    """What the core of the signature has to cover. None if the rest does not fit the key or the message.

    kind (1) | core (64) | n (2) | authenticator data (n) | client data
    """
    length = int.from_bytes(signature[65:67], 'big')
    data, client_data = signature[67:67 + length], signature[67 + length:]
    if signature[:1] != _KINDS[key['algorithm']] or not 37 <= length <= 512 or len(data) != length:
        return None
    flags, challenge = data[32], hashlib.sha256(message).digest()
    if (
        data[:32] != hashlib.sha256(key['authenticator']['rpId'].encode()).digest()
        or flags & (_PRESENT | _ATTESTED) != _PRESENT
        or bool(flags & _EXTENSIONS) != (length > 37)
        or flags & (_BACKED_UP | _BACKUP_ELIGIBLE) == _BACKED_UP
        or (flags & _BACKUP_ELIGIBLE and is_device_bound(key))
    ):
        return None
    if not key['algorithm'].startswith('webauthn-'):
        return data + challenge if length == 37 and not client_data else None
    is_own = len(client_data) <= 1024 and any(is_from(origin, challenge, client_data) for origin in key['authenticator']['origins'])
    return data + hashlib.sha256(client_data).digest() if is_own else None


def _is_origin_under(origin: str, domain: str) -> bool:
    found = re.fullmatch('(https?)://([^:]+)(?::([1-9][0-9]{0,4}))?', origin)
    if found is None:
        return False
    scheme, host, port = found[1], found[2], int(found[3] or 0)
    return (
        _domain(host) and f'.{host}'.endswith(f'.{domain}')
        and (scheme == 'https' or f'.{host}'.endswith('.localhost'))
        and port <= 65535 and port != (443 if scheme == 'https' else 80)
    )


def _p256_key(spki_base64: str) -> Any:
    spki = decode_base64(spki_base64) or b''
    if not spki.startswith(_P256_SPKI_PREFIX + b'\x04'):
        return None
    try:
        return ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), spki[len(_P256_SPKI_PREFIX):])
    except ValueError:
        return None


def _verify_p256(key: ec.EllipticCurvePublicKey, message: bytes, signature: bytes) -> bool:
    """Only with the lower of the two values of s, so that a signature has one form."""
    r, s = int.from_bytes(signature[:32], 'big'), int.from_bytes(signature[32:], 'big')
    try:
        key.verify(encode_dss_signature(r, s), message, ec.ECDSA(SHA256()))
    except InvalidSignature:
        return False
    return s <= _P256_ORDER // 2
