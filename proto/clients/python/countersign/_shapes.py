"""The parts that _forms.py is built from. A form is a function that says whether a JSON value has it."""
import re
from collections.abc import Callable
from typing import Any

from ._canonical import SAFE_INTEGER_MAX, VALUE_DEPTH_MAX, decode_base64

Form = Callable[[Any], bool]


def record(fields: dict[str, Form], *conditions: Form, is_open: bool = False) -> Form:
    """An object with these fields, and no others unless `is_open`. A name that ends in `?` is optional."""
    forms = {name.rstrip('?'): form for name, form in fields.items()}
    required = {name for name in fields if not name.endswith('?')}
    return lambda value: (
        isinstance(value, dict)
        and required <= value.keys()
        and all(forms[name](member) if name in forms else is_open for name, member in value.items())
        and all(holds(value) for holds in conditions)
    )


def list_of(form: Form, least: int, most: int = SAFE_INTEGER_MAX) -> Form:
    return lambda value: isinstance(value, list) and least <= len(value) <= most and all(map(form, value))


def unique_list_of(form: Form, least: int, most: int, by: str | None = None) -> Form:
    is_list = list_of(form, least, most)
    return lambda value: is_list(value) and len({each[by] if by else each for each in value}) == len(value)


def set_of(form: Form, least: int, most: int, by: str | None = None) -> Form:
    """Sorted, without duplicates."""
    is_list = list_of(form, least, most)
    return lambda value: is_list(value) and rises([each[by] if by else each for each in value])


def either(*forms: Form) -> Form:
    return lambda value: any(form(value) for form in forms)


def one_of(*words: str) -> Form:
    return lambda value: value in words


def integer(least: int = 0, most: int = SAFE_INTEGER_MAX) -> Form:
    # Not isinstance: True is an int.
    return lambda value: type(value) is int and least <= value <= most


def number(value: Any) -> bool:
    return type(value) in (int, float)


def text(least: int = 0, most: int = SAFE_INTEGER_MAX) -> Form:
    """Counted in bytes of UTF-8."""
    return lambda value: isinstance(value, str) and least <= len(value.encode()) <= most


def matching(pattern: str, most: int = SAFE_INTEGER_MAX) -> Form:
    compiled = re.compile(pattern)
    return lambda value: isinstance(value, str) and len(value) <= most and compiled.fullmatch(value) is not None


def base64_of(least: int = 0, most: int = SAFE_INTEGER_MAX) -> Form:
    return lambda value: (data := decode_base64(value)) is not None and least <= len(data) <= most


def any_value(value: Any, depth_left: int = VALUE_DEPTH_MAX) -> bool:
    if not isinstance(value, (list, dict)):
        return True
    members = value.values() if isinstance(value, dict) else value
    return depth_left > 0 and all(any_value(each, depth_left - 1) for each in members)


def rises(keys: list[Any]) -> bool:
    return all(a < b for a, b in zip(keys, keys[1:]))
