"""What a step of a flag must write. It follows src/core/approval/rules/flag-steps.ts."""
from typing import Any

from ._canonical import canonical_json

_ON_OFF = {'variants': {'on': True, 'off': False}, 'otherwise': 'off'}


def is_step(steps: dict[str, Any], bases: list[Any], value: Any) -> bool:
    """Whether the value is one of these approved flags with one of the listed shares."""
    rules = value.get('rules') if isinstance(value, dict) else value
    at = _share_rule(rules, steps['variant']) if isinstance(rules, list) else None
    # Not ==, for which True is 1.
    if at is None or canonical_json(rules[at]['percent']) not in map(canonical_json, steps['percents']):
        return False
    made = (_with_share(base, steps['variant'], rules[at]['percent']) for base in bases)
    return canonical_json(value) in map(canonical_json, made)


def _with_share(base: Any, variant: str, percent: float) -> Any:
    """None if the base is no flag with this variant. A list is the rules of a flag that is stored as a folder."""
    if isinstance(base, list):
        at = _share_rule(base, variant)
        if at is None:
            return [*base, {'percent': percent, 'variant': variant}]
        return [*base[:at], {**base[at], 'percent': percent}, *base[at + 1:]]
    flag = _ON_OFF if isinstance(base, bool) else base
    if not isinstance(flag, dict) or not isinstance(flag.get('variants'), dict) or variant not in flag['variants']:
        return None
    rules = flag.get('rules', [])
    return {**flag, 'rules': _with_share(rules, variant, percent)} if isinstance(rules, list) else None


def _share_rule(rules: list[Any], variant: str) -> int | None:
    """The position of the rule whose percentage a step sets."""
    shares = [at for at, rule in enumerate(rules) if isinstance(rule, dict) and rule.get('variant') == variant and 'percent' in rule]
    # Such a rule only keeps the order of the shares.
    shares = [at for at in shares if rules[at].get('match') != {'nobody': []}]
    general = [at for at in shares if rules[at].get('match', {}) in ({}, [])]
    return max(general or shares, default=None)
