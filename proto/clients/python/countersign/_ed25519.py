"""Ed25519 by the rules of the nodes, which are stricter than OpenSSL's (docs/reference/signing.md#signatures-and-keys)."""
from functools import lru_cache

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from ._canonical import decode_base64

_P = 2**255 - 19
_L = 2**252 + 27742317777372353535851937790883648493
_Y_OF_ORDER_8 = 0x05FC536D880238B13933C6D305ACDFD5F098EFF289F4C345B027B2C28F95E826
_SMALL_ORDER_Y = {0, 1, _P - 1, _Y_OF_ORDER_8, _P - _Y_OF_ORDER_8}
_ED25519_SPKI_PREFIX = bytes.fromhex('302a300506032b6570032100')


def verify_ed25519(key: bytes, message: bytes, signature: bytes) -> bool:
    if len(key) != 32 or len(signature) != 64 or int.from_bytes(signature[32:], 'little') >= _L:
        return False
    if not _is_sound(key) or not _is_sound(signature[:32]):
        return False
    try:
        Ed25519PublicKey.from_public_bytes(key).verify(signature, message)
    except InvalidSignature:
        return False
    return True


def ed25519_key(spki_base64: str) -> bytes | None:
    """The 32 bytes of a public key, or None if the nodes would not register it."""
    spki = decode_base64(spki_base64) or b''
    key = spki[len(_ED25519_SPKI_PREFIX):]
    return key if spki.startswith(_ED25519_SPKI_PREFIX) and is_prime_order(key) else None


@lru_cache(maxsize=256)
def is_prime_order(point: bytes) -> bool:
    """Whether L times the point is the neutral element, by the ladder of RFC 7748 section 5.

    `cryptography` has no such check. A y that is not on the curve lands on its twist, which has no point of order L.
    """
    if len(point) != 32 or not _is_sound(point):
        return False
    y = _y(point)
    u = (1 + y) * pow(1 - y, -1, _P) % _P
    low, high = (1, 0), (u, 1)
    for bit in bin(_L)[2:]:
        if bit == '1':
            high, low = _ladder_step(high, low, u)
        else:
            low, high = _ladder_step(low, high, u)
    return low[1] == 0


def _ladder_step(p: tuple[int, int], q: tuple[int, int], u: int) -> tuple[tuple[int, int], tuple[int, int]]:
    """2p and p + q, as (x, z). `u` is the difference of the two."""
    a, b = p[0] + p[1], p[0] - p[1]
    aa, bb = a * a % _P, b * b % _P
    da, cb = (q[0] - q[1]) * a % _P, (q[0] + q[1]) * b % _P
    e = aa - bb
    return (aa * bb % _P, e * (aa + 121665 * e) % _P), ((da + cb) ** 2 % _P, u * (da - cb) ** 2 % _P)


def _is_sound(point: bytes) -> bool:
    return _y(point) < _P and _y(point) not in _SMALL_ORDER_Y


def _y(point: bytes) -> int:
    return int.from_bytes(point, 'little') & (2**255 - 1)
