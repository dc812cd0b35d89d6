"""Proves a receipt a second time, without the word of any node (docs/reference/receipts.md#lineage).

It goes from genesis through the approved changes that brought the people, keys, groups and rules. Nodes can leave steps
out, so this does not show that a key was not revoked. It follows src/core/audit/receipt/check-lineage.ts.
"""
import base64
from typing import Any

from . import _forms as forms
from ._canonical import canonical_json
from ._envelope import Envelope, digest
from ._errors import CountersignError
from ._keys import is_device_bound, is_signed_by
from ._lineage_standing import check_covered, check_logged_use
from ._lineage_state import LineageState, SignedStanding, is_governing, proven
from ._quorum import granted_paths, has_quorum, has_quorum_of_form, minimum_approvals, seat_groups
from ._rules import admits_author, effective_rules, is_active_human, ratifying_rules
from ._values import open_parts

_EMPTY = {'before': [], 'after': [], 'ratifications': [], 'salts': {}}


def check_lineage(
    file: dict[str, Any], cluster_id: str, restored: dict[str, Any], ratified_by: list[str], refuse_standing: bool,
) -> SignedStanding | None:
    """For a receipt whose other steps hold. `restored` has the contents that its rollback wrote, by path.

    Returns the standing approval that the change used.
    A step that does not hold raises PROOF_INVALID. Where all hold and do not suffice, one may be missing: PROOF_UNDECIDED.
    """
    lineage = file.get('lineage', _EMPTY)
    verifier = _Verifier(file['genesis'], cluster_id)
    verifier.take_steps(lineage['before'], 1)
    named = [f"{each['policy']}/{each['rule']['id']}" for each in file['rules']]
    proposal = verifier.take_change({**file, 'reached': named})
    standing = verifier.check_use(proposal, file['leaf'], named) if 'standing' in proposal else None
    verifier.check_restored(proposal, restored, lineage['salts'])
    verifier.take_steps(lineage['after'], 1 + len(lineage['before']))
    if ratified_by:
        ratifiers = verifier.ratifiers(proposal, Envelope.from_dsse(file['revision']), lineage)
        proven(sorted(ratifiers) == sorted(ratified_by), 'Other people ratified the change than the nodes say.')
    if refuse_standing:
        proven(verifier.last_used is None, f'`refuse_standing` refuses values from the standing approval {verifier.last_used}.')
    return standing


class _Verifier:
    """Leaves out what depends on time, which is the word of the nodes."""

    def __init__(self, genesis: dict[str, Any], cluster_id: str):
        self._state = LineageState(genesis)
        self._floor = genesis['floor']
        self._founding_level = genesis['featureLevel']
        self._cluster_id = cluster_id
        #: The name of the standing approval of the latest use among the steps.
        self.last_used: str | None = None

    def take_steps(self, steps: list[dict[str, Any]], first: int) -> None:
        for number, step in enumerate(steps, first):
            try:
                if 'rollback' in step:
                    self._state.take_rollback(step['rollback'], step['paths'])
                else:
                    self.take_change(step)
            except CountersignError as error:
                raise CountersignError('PROOF_INVALID', f'Step {number} of the lineage does not hold. {error.message}') from None

    def take_change(self, step: dict[str, Any]) -> dict[str, Any]:
        """Returns the proposal."""
        state, revision = self._state, Envelope.from_dsse(step['revision'])
        proposal = forms.body_of(revision, 'propose')
        proven(proposal and proposal['clusterId'] == self._cluster_id, 'It is not a proposal of this cluster.')
        is_of_restore = any(each['path'] == forms.EPOCH_PATH and each['modRevision'] for each in proposal.get('asserts', ()))
        proven(not is_of_restore, 'The change was signed in a drill, or after a restore.')
        # A change from another cluster needs fewer people. The form of a proposal keeps the other kinds from these paths.
        governs = any(is_governing(op['path']) for op in proposal['ops'])
        proven(not governs or 'origin' not in proposal, 'A change from another cluster cannot write who governs.')
        self._signing_key(revision, proposal['person'])
        rules, rules_digest = self._rules(proposal, step.get('reached', []))
        parts = _parts_of(step, proposal)
        standing = state.standing(proposal['standing']) if 'standing' in proposal else None
        if standing:
            check_covered(standing, proposal, rules, state, self._floor, parts)
            self.last_used = standing.name
        else:
            # Nodes hold the keys of their detectors. As the author, one of those would spare them a person.
            is_admitted = admits_author(rules, proposal, state.person, state.members)
            proven(is_admitted, f"No approved policy lets {proposal['person']} propose this change.")
        approvals = self._decisions(step['approvals'], 'approve', proposal, revision, rules, rules_digest)
        minimum = minimum_approvals(self._floor, proposal, state.person(proposal['person'])['kind'] == 'human')
        tier = _tier_of(step, approvals)
        if standing and 'choices' in standing.document:
            proven(not approvals, 'A choice has no approvals of its own.')
        else:
            self._check_quorum(approvals, rules, tier, minimum, is_form=standing is not None)
        # A rollback brings nothing new, not by a plan of its own either.
        may_plan = proposal['kind'] != 'rollback' or 'ops' not in proposal.get('rollback', {})
        state.take_change(proposal, granted_paths(rules, proposal, self._founding_level) if may_plan else set(), parts)
        state.take_standing(proposal, approvals, tier)
        return proposal

    def check_use(self, proposal: dict[str, Any], leaf: dict[str, Any], reached: list[str]) -> SignedStanding:
        """For the use that was just taken. Returns its standing approval."""
        standing, (_, rules_digest) = self._state.standing(proposal['standing']), self._rules(proposal, reached)
        check_logged_use(standing, leaf, rules_digest)
        return standing

    def check_restored(self, proposal: dict[str, Any], restored: dict[str, Any], salts: dict[str, str]) -> None:
        """Nodes say that a change was rolled back, but they cannot make up the values that came back."""
        created = {each['path'] for each in proposal['base'] if each['modRevision'] == 0}
        for path, content in restored.items():
            # Detectors write freezes themselves, so a rollback may restore one that no person signed.
            if path.startswith('/sys/freezes/') or (content['kind'] == 'deleted' and path in created):
                continue
            op = _op_of(path, content, salts)
            proven(op and self._state.was_signed(op), f'No approved change has the value that the rollback wrote at {path}.')

    def ratifiers(self, proposal: dict[str, Any], revision: Envelope, lineage: dict[str, Any]) -> list[str]:
        binding, rules_digest = self._rules(proposal, lineage.get('reached', []))
        rules = ratifying_rules(binding, self._founding_level)
        decisions = self._decisions(lineage['ratifications'], 'ratify', proposal, revision, rules, rules_digest)
        self._check_quorum(decisions, rules, 'low', minimum_approvals(self._floor, {**proposal, 'kind': 'config'}, True))
        return [each['person'] for each in decisions]

    def _rules(self, proposal: dict[str, Any], reached: list[str]) -> tuple[list[dict[str, Any]], str]:
        effective = effective_rules(self._state.policies(), proposal, set(reached))
        return [each['rule'] for each in effective], digest('rules', canonical_json(effective))

    def _signing_key(self, envelope: Envelope, person: str) -> dict[str, Any]:
        key = self._state.key(envelope.key_id)
        proven(forms.key(key) and key['person'] == person, f'Neither genesis nor an approved change gives {person} this key.')
        proven(is_signed_by(key, envelope.signed_bytes, envelope.signature), f'The signature of {person} is not valid.')
        return key

    def _decisions(
        self, given: list[Any], word: str, proposal: dict[str, Any], revision: Envelope, rules: list[Any], rules_digest: str,
    ) -> list[dict[str, Any]]:
        """The bodies, if each of them counts."""
        state, decisions = self._state, []
        authors = {proposal['person'], proposal.get('sponsor', proposal['person'])}
        authors |= {state.person(author).get('sponsor') for author in authors}
        for envelope in map(Envelope.from_dsse, given):
            decision = forms.body_of(envelope, word)
            proven(decision, f'A message is not of type {word}, or this version cannot read it.')
            name = decision['person']
            is_this = all(decision[field] == proposal[field] for field in ('clusterId', 'changeId', 'revision'))
            proven(is_this and decision['contentDigest'] == revision.digest, f'{name} signed for another change.')
            key = self._signing_key(envelope, name)
            proven(decision['rulesDigest'] == rules_digest, f'{name} signed under rules that no approved policy has.')
            proven(is_active_human(state.person(name)), f'{name} is not an active human by the approved changes.')
            proven(name not in authors, f'{name} is an author or sponsor of the change.')
            proven(key['status'] == 'active' and 'approve' in key['uses'], f'The key of {name} could not approve.')
            proven(is_device_bound(key) or not any('keys' in rule for rule in rules), f'The key of {name} is not device-bound.')
            is_seated = any(name in state.members(group) for group in seat_groups(rules))
            proven(is_seated, f'No approved change puts {name} into a group that the rules ask for.')
            proven(all(each['person'] != name for each in decisions), f'{name} is counted twice.')
            decisions.append(decision)
        return decisions

    def _check_quorum(self, decisions: list[dict[str, Any]], rules: list[Any], tier: str, minimum: int, *, is_form: bool = False) -> None:
        people = {each['person'] for each in decisions}
        is_reached = has_quorum_of_form if is_form else has_quorum
        proven(is_reached(rules, tier, people, self._state.members, minimum), 'The quorum is not reached by the approved groups and rules.')


def _parts_of(step: dict[str, Any], proposal: dict[str, Any]) -> dict[str, Any]:
    """The detached values that the receipt has of this change, by digest."""
    given = [base64.b64decode(part) for part in step.get('parts', ())]
    ops = proposal['ops'] + proposal.get('rollback', {}).get('ops', [])
    parts, named = open_parts(given), {op['detached']['digest'] for op in ops if 'detached' in op}
    proven(len(parts) == len(set(given)) and parts.keys() <= named, 'A detached part does not belong to the change.')
    return parts


def _tier_of(step: dict[str, Any], approvals: list[dict[str, Any]]) -> str:
    """The tier of the report that every approver signed for, whoever made it. Without one the highest applies."""
    if 'risk' not in step:
        return 'high'
    envelope = Envelope.from_dsse(step['risk'])
    report = forms.body_of(envelope, 'risk')
    return report['tier'] if report and all(each['riskDigest'] == envelope.digest for each in approvals) else 'high'


def _op_of(path: str, content: dict[str, Any], salts: dict[str, str]) -> dict[str, Any] | None:
    """The op that wrote this content. None for a detached value that does not have its digest."""
    if content['kind'] == 'deleted':
        return {'path': path}
    if content['kind'] == 'value':
        return {'path': path, 'value': content['value']}
    if content['kind'] == 'sealed':
        return {'path': path, 'sealed': {field: content[field] for field in ('ciphertext', 'keyReference')}}
    part = {'salt': salts.get(content['digest']), 'value': content['value']}
    return {'path': path, 'detached': content} if digest('detached', canonical_json(part)) == content['digest'] else None
