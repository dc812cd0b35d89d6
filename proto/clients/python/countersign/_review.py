"""A change as an approver sees it, read from the signed bytes and not from what a node says about them."""
from dataclasses import dataclass
from typing import Any

from . import _forms as forms
from ._canonical import canonical_json
from ._envelope import Envelope, digest
from ._errors import require
from ._shapes import list_of, record
from ._values import open_parts, writes_of

_has_rules = list_of(record({'rule': record({}, is_open=True)}, is_open=True), 0)
_UPDATE = 'Update this client, or use `countersign show`.'


@dataclass(frozen=True)
class Review:
    """One revision of a change with its rules and its risk. An approval covers exactly these three.

    Other people wrote its texts. Escape them before you print them, for example with `repr`.
    """

    change_id: str
    revision: int
    title: str
    author: str
    reason: str | None
    #: Paths with their new values: JSON, Sealed or DELETED.
    writes: dict[str, Any]
    #: What a rollback writes, if the author has named that.
    rollback_writes: dict[str, Any]
    #: The whole signed body, with `deploy`, `stages`, `schedule`, `lasts`, `standing` and so on (docs/reference/signing.md#message-bodies).
    proposal: dict[str, Any]
    rules: list[dict[str, Any]]
    #: The tier: low, medium or high. None while there is no report. Show people `rating` of `risk_report`
    #: instead, and "unknown" for a low tier without one.
    risk: str | None
    #: The findings (docs/reference/risk.md).
    risk_report: Any
    content_digest: str
    rules_digest: str
    risk_digest: str
    #: These two are the node's word. `rejections` has people with their reasons.
    state: str
    rejections: dict[str, Any]


def review_of(change: Any, cluster_id: str, change_id: str) -> Review:
    require(change.revisions, 'CONTENT_MISMATCH', 'The node sent a change without a proposal.')
    message = change.revisions[-1].message
    envelope = _envelope(message)
    proposal = forms.body_of(envelope, 'propose')
    require(proposal, 'CONTENT_MISMATCH', f'This version cannot read the proposal. {_UPDATE}')
    require(proposal['clusterId'] == cluster_id, 'WRONG_CLUSTER', 'The proposal was signed for another cluster.')
    is_this = proposal['changeId'] == change_id and envelope.digest == change.summary.content_digest
    require(is_this, 'CONTENT_MISMATCH', 'The node sent another proposal than it names.')
    parts = open_parts(message.detached)
    writes: Any = writes_of(proposal['ops'], parts)
    rollback_writes: Any = writes_of(proposal.get('rollback', {}).get('ops', ()), parts)
    require(None not in (writes, rollback_writes), 'CONTENT_MISMATCH', 'A detached value is missing, so it cannot be reviewed.')
    reason = parts.get(proposal.get('rationaleDigest'))

    rules = forms.decode(change.rules_json, _has_rules)
    for each in rules or ():
        each['rule'].pop('note', None)
    require(forms.rules(rules), 'RULES_CHANGED', f'This version cannot read the rules. {_UPDATE}')
    rules_digest = digest('rules', canonical_json(rules))
    require(rules_digest == change.rules_digest, 'RULES_CHANGED', 'The node sent other rules than it names.')

    risk, risk_report, risk_digest = _risk(change, envelope.digest)
    latest = {each.person: each for each in change.decisions if each.revision == proposal['revision']}
    return Review(
        change_id=change_id,
        revision=proposal['revision'],
        title=proposal['title'],
        author=proposal['person'],
        reason=reason if isinstance(reason, str) else None,
        writes=writes,
        rollback_writes=rollback_writes,
        proposal=proposal,
        rules=rules,
        risk=risk,
        risk_report=risk_report,
        content_digest=envelope.digest,
        rules_digest=rules_digest,
        risk_digest=risk_digest,
        state=change.summary.state,
        rejections={
            person: next(iter(open_parts(each.message.detached).values()), None)
            for person, each in latest.items() if each.decision == 'reject'
        },
    )


def _risk(change: Any, content_digest: str) -> tuple[str | None, Any, str]:
    """The tier, the findings and the digest of the report that counts."""
    if change.risk_digest == 'none':
        return None, None, 'none'
    message: Any = next((each.message for each in change.reports if _envelope(each.message).digest == change.risk_digest), None)
    report = None if message is None else forms.body_of(_envelope(message), 'risk')
    require(report and report['contentDigest'] == content_digest, 'RISK_CHANGED', 'The node did not send the risk report that it names.')
    return report['tier'], open_parts(message.detached).get(report['reportDigest']), _envelope(message).digest


def _envelope(message: Any) -> Envelope:
    signed = message.envelope
    return Envelope(signed.payload_type, signed.body, signed.signature, signed.key_id)
