"""Checks a use against the standing approval that a lineage has proven. It follows src/core/audit/receipt/lineage-standing.ts.

Whether that was suspended, replaced or used up is the word of the nodes.
"""
from typing import Any

from ._keys import is_device_bound
from ._lineage_state import LineageState, SignedStanding, opened_values, proven
from ._quorum import covers, has_quorum
from ._rules import is_active_human
from ._standing import admits_user, covers_ops, covers_step, covers_terms


def check_covered(
    standing: SignedStanding, use: dict[str, Any], rules: list[dict[str, Any]], state: LineageState, floor: dict[str, Any],
    parts: dict[str, Any],
) -> None:
    """Checks all but the approval that a form needs."""
    name, document, author, paths = standing.name, standing.document, use['person'], [op['path'] for op in use['ops']]
    proven(admits_user(document, use, state.person, state.members), f'The standing approval {name} does not let {author} make this change.')
    is_step = covers_step(document, use['ops'], opened_values(use['ops'], parts), state.flags_at(paths[0]))
    proven(is_step or covers_ops(document, use['ops']), f'The standing approval {name} does not cover these values at exactly these paths.')
    proven(covers_terms(document, use), f'The standing approval {name} does not cover when this change begins or ends.')
    opened = [glob for rule in rules if 'propose' in rule for glob in rule['paths']]
    proven(all(covers(opened, path) for path in paths), 'No approved policy lets anybody propose this change.')
    if 'forms' in document:
        is_allowed = 'lowRiskPipelines' in floor and all(covers(floor['lowRisk'], path) for path in paths)
        proven(is_allowed, 'The genesis of the cluster allows no forms on these paths.')
    else:
        # A choice takes effect when it is signed, and has no other signature.
        proven(_may(state.key(use['keyId']), 'propose'), f'The key of {author} could not propose.')
    approvers = {each['person'] for each in standing.approvals if _still_counts(each, rules, state)}
    is_quorum = has_quorum(rules, standing.tier, approvers, state.members, max(floor['config'], floor['sys']))
    proven(is_quorum, f'The approvers of the standing approval {name} are no quorum for these paths.')


def check_logged_use(standing: SignedStanding, leaf: dict[str, Any], rules_digest: str) -> None:
    """The log must say of the use what the lineage proves."""
    facts = leaf['body']
    proven(facts['standing'] == standing.change_id, f'The log names another version of the standing approval {standing.name}.')
    proven(facts['at'] < standing.document['until'], f'The standing approval {standing.name} had expired.')
    # Nobody signs the rules of a choice, so the nodes could otherwise invent one that grants a rollback.
    proven(leaf['rulesDigest'] == rules_digest, 'The log names rules that no approved policy has.')


def _still_counts(approval: dict[str, Any], rules: list[dict[str, Any]], state: LineageState) -> bool:
    key = state.key(approval['keyId'])
    is_admitted = is_device_bound(key) or not any('keys' in rule for rule in rules)
    return is_admitted and _may(key, 'approve') and is_active_human(state.person(approval['person']))


def _may(key: dict[str, Any], use: str) -> bool:
    return key['status'] == 'active' and use in key['uses']
