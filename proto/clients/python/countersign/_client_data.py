"""The client data of a passkey's signature, in its two forms (docs/reference/signing.md#passkeys-and-security-keys).

The module `json` is not used, because JSON parsers disagree about duplicate names and escapes.
"""
import base64
import re

_SPACE = rb'[ \t\r\n]*'
_CHAR = rb'[ !#-\[\]-~]'
_SCALAR = rb'"(?:%s|\\/)*"|true|false|null' % _CHAR


def _member(value: bytes) -> bytes:
    return rb'"(%s*)"%s:%s(%s)%s' % (_CHAR, _SPACE, _SPACE, value, _SPACE)


def _object(value: bytes) -> bytes:
    return rb'\{%s(?:%s(?:,%s%s)*)?\}' % (_SPACE, _member(value), _SPACE, _member(value))


_VALUE = _SCALAR + b'|' + _object(_SCALAR)
_WHOLE = re.compile(_SPACE + _object(_VALUE) + _SPACE)
_MEMBER = re.compile(_member(_VALUE))


def is_from(origin: str, digest: bytes, client_data: bytes) -> bool:
    """Whether it is that of an assertion for this digest, made on this origin and not in a frame."""
    challenge, page = b'"%s"' % base64.urlsafe_b64encode(digest)[:-1], b'"%s"' % origin.encode()
    head = b'{"type":"webauthn.get","challenge":%s,"origin":%s' % (challenge, page)
    not_framed = head + b',"crossOrigin":false'
    if client_data in (head + b'}', not_framed + b'}') or client_data.startswith(not_framed + b','):
        return True
    members = _members(client_data) if _WHOLE.fullmatch(client_data) else None
    return (
        members is not None
        and [members.get(name) for name in (b'type', b'challenge', b'origin')] == [b'"webauthn.get"', challenge, page]
        and members.get(b'crossOrigin', b'false') == b'false'
        and b'topOrigin' not in members
    )


def _members(well_formed: bytes) -> dict[bytes, bytes] | None:
    """The values as JSON text without escapes. None if a name occurs twice in one object."""
    members: dict[bytes, bytes] = {}
    for found in _MEMBER.finditer(well_formed):
        name, value = found[1], found[2]
        if name in members or (value.startswith(b'{') and _members(value) is None):
            return None
        members[name] = value.replace(b'\\/', b'/')
    return members
