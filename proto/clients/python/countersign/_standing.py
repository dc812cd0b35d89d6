"""The form of a standing approval, and what it covers (docs/reference/standing-rules.md). It follows src/core/approval/rules/standing.ts."""
from collections.abc import Callable
from typing import Any

from . import _forms as forms
from ._canonical import SAFE_INTEGER_MAX, canonical_json
from ._flag_steps import is_step
from ._past_state import member
from ._quorum import covers
from ._rules import is_active_human
from ._shapes import either, integer, list_of, matching, number, one_of, record, set_of, text

_DEPLOYMENTS = '/deployments/'
_PATHS_MAX = 64

_whole_number = integer(-SAFE_INTEGER_MAX)
#: int() alone also takes '02', '-0', '1_0' and the digits of other scripts.
_whole_number_text = matching('0|-?[1-9][0-9]{0,15}')
#: Without '/', ':' and '@', what follows a prefix cannot name another repository.
_tag = matching('[A-Za-z0-9._-]{1,128}')
_replacing_path = matching('/sys/replaces/[0-9a-f]{32}')


def _ordinary_path(path: Any) -> bool:
    return forms.path(path) and forms.kind_of(path) == 'config' and not path.endswith('/~layout') and path.find('/~sealed/') <= 0


def _setting_path(path: Any) -> bool:
    return _ordinary_path(path) and not path.startswith(_DEPLOYMENTS)


def _holds_no_secret(value: Any) -> bool:
    if not isinstance(value, dict):
        return not isinstance(value, list) or all(map(_holds_no_secret, value))
    looks_sealed = {'ciphertext', 'keyReference'} <= value.keys()
    is_placeholder = len(value) == 1 and isinstance(value.get('~sealed'), str)
    return not looks_sealed and not is_placeholder and all(map(_holds_no_secret, value.values()))


_listed = record(
    {'path': _setting_path, 'values': list_of(_holds_no_secret, 1, 32)},
    lambda one: len(set(map(canonical_json, one['values']))) == len(one['values']),
)
_range = record(
    {'path': _setting_path, 'min': number, 'max': number, 'type': one_of('integer', 'number', 'text')},
    lambda one: one['min'] <= one['max'],
    lambda one: one['type'] == 'number' or (_whole_number(one['min']) and _whole_number(one['max'])),
)
_steps = record(
    {'path': _setting_path, 'variant': text(0, 128), 'percents': list_of(lambda each: number(each) and 0 <= each <= 100, 1, 32)},
    lambda one: len(set(one['percents'])) == len(one['percents']),
)
is_standing_approval = record(
    {
        'people': set_of(forms.name, 0, 32),
        'groups': set_of(forms.name, 0, 32),
        'until': integer(),
        'perDay': integer(1, 1000),
        'stages': one_of('required', 'none'),
        'lasts?': forms.lifetime,
        'choices?': list_of(either(set_of(either(_listed, _range), 1, _PATHS_MAX, by='path'), list_of(_steps, 1, 1)), 1, _PATHS_MAX),
        'forms?': list_of(record({'path': _ordinary_path, 'prefix': text(0, 400)}), 1, _PATHS_MAX),
    },
    lambda one: bool(one['people'] or one['groups']),
    lambda one: ('choices' in one) != ('forms' in one),
    lambda one: sum(map(len, one.get('choices', ()))) <= _PATHS_MAX,
    lambda one: 'forms' not in one or (not one['groups'] and one['stages'] == 'required'),
)


def admits_user(
    approval: dict[str, Any], use: dict[str, Any], person: Callable[[str], dict[str, Any]], members: Callable[[str], list[str]],
) -> bool:
    """A group admits only its humans. An agent must be named, and its scope and sponsor still bind it."""
    name = use['person']
    author, is_named = person(name), name in approval['people']
    if author.get('kind') == 'agent':
        is_in_scope = all(covers(author.get('scope', ()), op['path']) for op in use['ops'])
        return is_named and is_in_scope and author['status'] == 'active' and is_active_human(person(author['sponsor']))
    is_member = any(name in members(group) for group in approval['groups'])
    return (is_named or is_member) and is_active_human(author) and 'choices' in approval


def covers_terms(approval: dict[str, Any], use: dict[str, Any]) -> bool:
    """A use ends within the approved time, and a choice is a new change that takes effect at once."""
    if 'lasts' in approval and ('lasts' not in use or forms.duration_ms(use['lasts']) > forms.duration_ms(approval['lasts'])):
        return False
    return 'forms' in approval or all((
        approval['stages'] == 'required' or 'stages' not in use,
        use.keys().isdisjoint({'schedule', 'dependsOn'}),
        not any(_replacing_path(each['path']) for each in use.get('asserts', ())),
        use.get('activate') != 'manual',
        use['revision'] == 1,
    ))


def covers_step(approval: dict[str, Any], ops: list[dict[str, Any]], written: dict[str, Any], bases: list[Any]) -> bool:
    """The only op writes a listed share of one of these flags. `written` has the known values of the ops, by path."""
    steps = [one for choice in approval.get('choices', ()) for one in choice if 'percents' in one and one['path'] in written]
    return len(ops) == 1 and any(is_step(one, bases, written[one['path']]) for one in steps)


def covers_ops(approval: dict[str, Any], ops: list[dict[str, Any]]) -> bool:
    """The ops are one whole choice, or each of them fits a form."""
    if not all('value' in op for op in ops):
        return False
    if 'forms' in approval:
        return all(any(_fits_form(form, op) for form in approval['forms']) for op in ops)
    return any(len(choice) == len(ops) and all(map(_is_chosen, choice, ops)) for choice in approval['choices'])


def _is_chosen(allowed: dict[str, Any], op: dict[str, Any]) -> bool:
    value = op['value']
    if op['path'] != allowed['path'] or 'percents' in allowed:
        return False
    if 'values' in allowed:
        # Not ==, for which True is 1.
        return canonical_json(value) in map(canonical_json, allowed['values'])
    has_type = {'integer': _whole_number, 'number': number, 'text': _whole_number_text}[allowed['type']]
    return has_type(value) and allowed['min'] <= (int(value) if isinstance(value, str) else value) <= allowed['max']


def _fits_form(form: dict[str, Any], op: dict[str, Any]) -> bool:
    path, prefix = form['path'], form['prefix']
    if not path.startswith(_DEPLOYMENTS):
        return op['path'] == path and _tag(_after(prefix, op['value']))
    artifact = member(op['value'], 'artifact')
    return forms.hex32(_after(f'{path}/sha256-', op['path'])) and (artifact == prefix or _tag(_after(f'{prefix}:', artifact)))


def _after(prefix: str, value: Any) -> str | None:
    return value[len(prefix):] if isinstance(value, str) and value.startswith(prefix) else None
