"""What the rules of a change require (docs/reference/approval-model.md#when-an-approval-counts)."""
import re
from collections.abc import Callable
from typing import Any

from ._forms import LEVEL_OF_AUTHORITIES, duration_ms, kind_of

_TIERS_UP_TO = {'low': (), 'medium': ('medium',), 'high': ('medium', 'high')}


def has_quorum(
    rules: list[dict[str, Any]], tier: str, approvers: set[str], members: Callable[[str], list[str]], minimum: int,
) -> bool:
    """Different people fill the lines of each rule, and at least `minimum` of the approvers are in a required group."""
    seats = [[approvers.intersection(members(group)) for group in _groups(rule, tier)] for rule in rules]
    together = [seat for own in seats for seat in own]
    if any(rule.get('distinct') == 'global' for rule in rules):
        seats = [together]
    return all(map(_can_fill, seats)) and len(set().union(*together)) >= minimum


def has_quorum_of_form(
    rules: list[dict[str, Any]], tier: str, approvers: set[str], members: Callable[[str], list[str]], minimum: int,
) -> bool:
    """One person of a required group is enough for the use of a form, unless its risk tier asks for further approvals."""
    if any(len(_groups(rule, tier)) > len(_groups(rule, 'low')) for rule in rules):
        return has_quorum(rules, tier, approvers, members, minimum)
    return any(approvers.intersection(members(group)) for rule in rules for group in _groups(rule, tier))


def seat_groups(rules: list[dict[str, Any]]) -> set[str]:
    """The groups whose approval counts at some tier."""
    return {group for rule in rules for group in _groups(rule, 'high')}


def minimum_approvals(floor: dict[str, Any], proposal: dict[str, Any], is_by_human: bool) -> int:
    paths = [op['path'] for op in proposal['ops']]
    if proposal['kind'] == 'emergency':
        return 1
    if any(kind_of(path) != 'config' for path in paths):
        return floor['sys']
    is_low_risk = all(any(matches(glob, path) for glob in floor['lowRisk']) for path in paths)
    return 1 if is_low_risk and is_by_human else floor['config']


def granted_paths(rules: list[dict[str, Any]], proposal: dict[str, Any], founding_level: int) -> set[str]:
    """The paths whose rollback was approved with the change. A rule that matches no path can forbid one, but not grant it."""
    paths = {op['path'] for op in proposal['ops']}
    # A temporary change is signed with the return of the earlier values.
    if 'lasts' in proposal:
        return paths
    matched = [rule for rule in rules if any(covers(rule['paths'], path) for path in paths)]
    if not _covers_rollback(rules, proposal) or not _covers_rollback(matched, proposal):
        return set()
    if founding_level < LEVEL_OF_AUTHORITIES:
        return paths
    return {path for path in paths if any('rollback' in rule and covers(rule['paths'], path) for rule in matched)}


def _covers_rollback(rules: list[dict[str, Any]], proposal: dict[str, Any]) -> bool:
    """Whether the approvals of a change also approved its rollback (docs/reference/approval-features.md#rollback)."""
    own = proposal.get('rollback', {})
    bakes = [rule['bake']['for'] for rule in rules if 'bake' in rule]
    bakes += [stage['bake'] for stage in proposal.get('stages', [])[-1:]]
    return (
        {rule['rollback']['plan'] for rule in rules if 'rollback' in rule} == {'inverse'}
        and any(map(duration_ms, bakes))
        and own.get('plan') != 'none'
        and ('until' not in own or duration_ms(own['until']) > 0)
    )


def _groups(rule: dict[str, Any], tier: str) -> list[str]:
    """The group of each required approval. For each group the largest count of all tiers up to this one applies."""
    risk = rule.get('risk', {})
    counts: dict[str, int] = {}
    for level in (rule, *(risk[name] for name in _TIERS_UP_TO[tier] if name in risk)):
        for line in level.get('need', ()):
            counts[line['group']] = max(counts.get(line['group'], 0), line['count'])
    return [group for group, count in counts.items() for _ in range(count)]


def _can_fill(seats: list[set[str]]) -> bool:
    """A bipartite matching: somebody who is in two groups is moved to where they are needed."""
    seat_of: dict[str, int] = {}

    def fill(seat: int, tried: set[str]) -> bool:
        for person in seats[seat]:
            if person not in tried:
                tried.add(person)
                if person not in seat_of or fill(seat_of[person], tried):
                    seat_of[person] = seat
                    return True
        return False

    return all(fill(seat, set()) for seat in range(len(seats)))


def matches(glob: str, path: str) -> bool:
    segments = glob.split('/')[1:]
    pattern = ''.join('(/[^/]+)*' if each == '**' else '/' + re.escape(each).replace(r'\*', '[^/]*') for each in segments)
    return re.fullmatch(pattern, path) is not None


def covers(globs: list[str], path: str) -> bool:
    return any(matches(glob, path) for glob in globs)
