"""Which rules bind a change, and whom they admit as its author (docs/guides/policies.md). It follows src/core/approval/rules/."""
from collections.abc import Callable, Mapping
from typing import Any

from ._forms import LEVEL_OF_AUTHORITIES, duration_ms
from ._quorum import covers


def effective_rules(policies: Mapping[str, Any], proposal: dict[str, Any], reached: set[str]) -> list[dict[str, Any]]:
    """Entries of `policy` and `rule`, in the form and order that the rules digest covers.

    They are the rules that match a path, and those of the same kind that `reached` names. What a change reaches depends
    on old values, which a verifier does not have. The names need no proof: approvers sign the digest of the result.
    """
    def is_matched(rule: dict[str, Any]) -> bool:
        return any(covers(rule['paths'], op['path']) for op in proposal['ops'])

    def of_kind(kind: str) -> list[dict[str, Any]]:
        found = [
            {'policy': name, 'rule': _bound(rule, proposal.get('origin'))}
            for name in sorted(policies)
            for rule in sorted(policies[name]['rules'], key=lambda each: each['id'])
            if rule.get('kind', 'ordinary') == kind and (f"{name}/{rule['id']}" in reached or is_matched(rule))
        ]
        return found if any(is_matched(each['rule']) for each in found) else []

    if proposal['kind'] == 'emergency':
        return of_kind('emergency')
    return (of_kind('rollback') if proposal['kind'] == 'rollback' else []) or of_kind('ordinary')


def ratifying_rules(rules: list[dict[str, Any]], founding_level: int) -> list[dict[str, Any]]:
    """What the rules of an emergency require afterwards."""
    is_global = founding_level >= LEVEL_OF_AUTHORITIES and any(rule.get('distinct') == 'global' for rule in rules)
    distinct = 'global' if is_global else 'rule'
    return [
        {'need': rule['ratify']['need'], 'distinct': distinct, **({'keys': rule['keys']} if 'keys' in rule else {})}
        for rule in rules if 'ratify' in rule
    ]


def admits_author(
    rules: list[dict[str, Any]], proposal: dict[str, Any],
    person: Callable[[str], dict[str, Any]], members: Callable[[str], list[str]],
) -> bool:
    """Each path has a rule with `propose`, and every such rule admits the author."""
    author = person(proposal['person'])

    def admits(propose: dict[str, Any], path: str) -> bool:
        responsible = author
        if author['kind'] == 'agent':
            responsible = person(proposal.get('sponsor', ''))
            is_sponsored = propose.get('agents') == 'sponsored' and is_active_human(responsible)
            if not is_sponsored or not covers(author.get('scope', ()), path):
                return False
        # A service proposes only what another cluster has approved.
        if author['kind'] == 'service' and 'origin' not in proposal:
            return False
        return any(responsible['id'] in members(group) for group in propose['groups'])

    def is_open(path: str) -> bool:
        opening = [rule['propose'] for rule in rules if 'propose' in rule and covers(rule['paths'], path)]
        return bool(opening) and all(admits(propose, path) for propose in opening)

    return author.get('status') == 'active' and all(is_open(op['path']) for op in proposal['ops'])


def is_active_human(person: dict[str, Any]) -> bool:
    return (person.get('kind'), person.get('status')) == ('human', 'active')


def _bound(rule: dict[str, Any], origin: dict[str, Any] | None) -> dict[str, Any]:
    """The rule without its note. For a change from another cluster, the first fitting line of `origins` replaces `need`."""
    signed = {field: value for field, value in rule.items() if field != 'note'}
    # No other cluster has approved the secrets that somebody adds here.
    is_copy = origin is not None and 'secrets' not in origin
    for line in rule.get('origins', ()):
        if is_copy and line['from'] == origin['from'] and duration_ms(line['stood']) <= duration_ms(origin['stood']):
            return {**signed, 'need': line['need'], 'origins': [line]}
    return signed
