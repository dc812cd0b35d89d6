"""Canonical JSON (RFC 8785 over I-JSON) and base64: each value has exactly one spelling."""
import base64
import json
from decimal import Decimal
from json.encoder import encode_basestring
from typing import Any

from ._errors import CountersignError

SAFE_INTEGER_MAX = 2**53 - 1
VALUE_DEPTH_MAX = 32
DOCUMENT_DEPTH_MAX = 64


def canonical_json(value: Any, depth_max: int = DOCUMENT_DEPTH_MAX) -> bytes:
    """The bytes that the nodes would write for this value. Raises VALUE_NOT_CANONICAL."""
    try:
        return _text(value, depth_max).encode()
    except UnicodeEncodeError:
        raise _not_json('A string has a lone surrogate.') from None


def decode_canonical(data: bytes, depth_max: int = DOCUMENT_DEPTH_MAX) -> Any:
    """Raises ValueError unless encoding the value again gives the same bytes.

    json.loads alone keeps the last of two equal names, and takes NaN.
    """
    try:
        value = json.loads(data.decode())
        if canonical_json(value, depth_max) == data:
            return value
    except (CountersignError, RecursionError):
        pass
    raise ValueError('not canonical JSON')


def decode_base64(text: Any) -> bytes | None:
    """None for what decoders forgive: white space, missing padding, loose last bits."""
    try:
        data = base64.b64decode(text)
    except (TypeError, ValueError):
        return None
    return data if base64.b64encode(data).decode() == text else None


def _text(value: Any, depth_left: int) -> str:
    if isinstance(value, str):
        return encode_basestring(value)
    if value is None or isinstance(value, bool):
        return json.dumps(value)
    if isinstance(value, (int, float)):
        return _number(value)
    if depth_left == 0:
        raise _not_json('Lists and dicts are nested too deep.')
    if isinstance(value, (list, tuple)):
        return '[' + ','.join([_text(each, depth_left - 1) for each in value]) + ']'
    if not isinstance(value, dict):
        raise _not_json(f'A {type(value).__name__} is not JSON.')
    if not all(isinstance(name, str) for name in value):
        raise _not_json('The keys of a dict must be strings.')
    names = sorted(value) if ''.join(value).isascii() else sorted(value, key=lambda name: name.encode('utf-16-be'))
    return '{' + ','.join([f'{encode_basestring(name)}:{_text(value[name], depth_left - 1)}' for name in names]) + '}'


def _number(number: float) -> str:
    """As ECMAScript writes it. repr has the same digits, but changes to an exponent sooner, and pads that."""
    if not abs(number) <= SAFE_INTEGER_MAX:
        raise _not_json('A number is beyond 2^53-1, or not finite. Write it as a string.')
    if number == int(number):
        return str(int(number))
    digits = repr(float(number))
    return digits.replace('e-0', 'e-') if abs(number) < 1e-6 else format(Decimal(digits), 'f')


def _not_json(message: str) -> CountersignError:
    return CountersignError('VALUE_NOT_CANONICAL', message)
