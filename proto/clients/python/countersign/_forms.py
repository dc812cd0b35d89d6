"""The forms of signed bodies and documents, as strict as in src/core/approval/.

An unknown field is refused: it may change what a message means, so nothing with one is approved or called valid.
"""
import re
from typing import Any

from ._canonical import DOCUMENT_DEPTH_MAX, SAFE_INTEGER_MAX, decode_canonical
from ._ed25519 import ed25519_key
from ._envelope import Envelope, payload_type
from ._keys import key_id_of
from ._shapes import (
    Form, any_value, base64_of, either, integer, list_of, matching, one_of, record, rises, set_of, text, unique_list_of,
)

FEATURE_LEVEL_MAX = 19
#: A cluster that was founded at this level has never made a receipt without its lineage.
LEVEL_OF_LINEAGE = 11
#: In a cluster that was founded at this level or later, a rule grants a rollback only for the paths that it matches.
LEVEL_OF_AUTHORITIES = 15
EPOCH_PATH = '/sys/cluster/epoch'
STANDING_FOLDER = '/sys/standing/'
_BODY_BYTES_MAX = 40 * 1024
_PROPOSAL_BYTES_MAX = 768 * 1024
_OPS_MAX = 2500


def decode(data: bytes, form: Form, depth_max: int = DOCUMENT_DEPTH_MAX) -> Any:
    """The value of canonical JSON of this form, else None."""
    try:
        value = decode_canonical(data, depth_max)
    except ValueError:
        return None
    return value if form(value) else None


def _is_within_limits(proposal: Any, size: int) -> bool:
    """Only a change of settings may be large."""
    ops = proposal['ops']
    if any(op['path'].startswith('/sys/') for op in ops):
        return len(ops) <= 256 and size <= _BODY_BYTES_MAX
    return sum('detached' in op for op in [*ops, *proposal.get('rollback', {}).get('ops', ())]) <= 512


def body_of(envelope: Envelope, word: str) -> Any:
    """The body of a well-formed message of this type, else None. Says nothing about the signature."""
    bytes_max = _PROPOSAL_BYTES_MAX if word == 'propose' else _BODY_BYTES_MAX
    if envelope.payload_type != payload_type(word) or len(envelope.body) > bytes_max:
        return None
    body = decode(envelope.body, _bodies[word])
    if body is not None and word == 'propose' and not _is_within_limits(body, len(envelope.body)):
        return None
    return body if body is not None and body['keyId'] == envelope.key_id else None


_ID = '[a-z0-9][a-z0-9-]{0,62}'
_CHARACTER = '[A-Za-z0-9._~-]'
_DURATION = '(?=.)' + ''.join(f'(?:(0|[1-9][0-9]{{0,4}}){unit})?' for unit in 'dhms')

name = matching(_ID)
hex16 = matching('[0-9a-f]{32}')
hex32 = matching('[0-9a-f]{64}')
hex32_or_none = either(hex32, one_of('none'))
duration = matching(_DURATION)
account = matching(rf'{_ID}:[!-@\[-~]+', 128)
path = matching(rf'(/(?!\.\.?(/|\Z)){_CHARACTER}{{1,128}}){{1,32}}', 512)
_starred_segment = matching(rf'{_CHARACTER}*\*{_CHARACTER}*', 128)
_url = matching(r"https://[a-z0-9][a-z0-9.-]*(:[0-9]{1,5})?([/?#][A-Za-z0-9_.~:/?#\[\]@!$&'()*+,;=%-]*)?", 500)


def _ticket(value: Any) -> bool:
    return _url(value) and re.search(r'/(\.|%2[eE]){1,2}([/?#]|\Z)', value) is None


def glob(value: Any) -> bool:
    if not isinstance(value, str) or not value.startswith('/') or len(value) > 512:
        return False
    segments = value.split('/')[1:]
    are_segments = all(each == '**' or _starred_segment(each) or path(f'/{each}') for each in segments)
    return are_segments and len(segments) <= 32 and segments.count('**') <= 2


def duration_ms(written: str) -> int:
    counts = re.findall(f'^{_DURATION}', written)[0]
    return sum(int(count or 0) * ms for count, ms in zip(counts, (86_400_000, 3_600_000, 60_000, 1000)))


def lifetime(value: Any) -> bool:
    return duration(value) and 0 < duration_ms(value) <= duration_ms('90d')


_SYSTEM_KINDS = {
    'policy': f'(policies|services|signals|readers|standing|federation)/{_ID}',
    'identity': f'(people|groups)/{_ID}|keys/[0-9a-f]{{64}}',
    'freeze': f'freezes/{_ID}',
    'schema': f'schemas/{_ID}',
    'node': f'nodes/{_ID}|cluster/(featureLevel|auditFrom|cosignQuorum|automation|autopilot|isolated|clock'
    '|noiseAcknowledged)',
}


def kind_of(written: str) -> str | None:
    """The kind of a change that writes this path. None for a path under /sys/ that belongs to nothing."""
    if written != '/sys' and not written.startswith('/sys/'):
        return 'config'
    return next((kind for kind, rest in _SYSTEM_KINDS.items() if re.fullmatch(f'/sys/({rest})', written)), None)


# Signed bodies (docs/reference/signing.md#message-bodies)

part = record({'salt': hex16, 'value': any_value})

_put = {'action': one_of('put'), 'path': path}
_ops = set_of(either(
    record({**_put, 'value': any_value, 'schemaId?': name}),
    record({**_put, 'detached': record({'digest': hex32, 'size': integer(1, 2**20)}), 'schemaId?': name}),
    record({**_put, 'sealed': record({'ciphertext': base64_of(), 'keyReference': text(1, 200)})}),
    record({'action': one_of('delete'), 'path': path}),
), 1, _OPS_MAX, by='path')
_revision = record({'path': path, 'modRevision': integer()})
_stage = either(
    record({'share': integer(1, 100), 'bake': duration}),
    record({'labels': list_of(record({'name': text(1, 64), 'value': text(0, 64)}), 1, 8), 'bake': duration}),
)
_head = {
    'v': integer(1, 1), 'clusterId': hex32, 'person': name, 'keyId': hex32, 'notAfter': integer(),
    'changeId': hex16, 'revision': integer(1),
}
_decision = {
    **_head,
    'contentDigest': hex32,
    'rulesDigest': hex32,
    'riskDigest': hex32_or_none,
    'seq': integer(0, SAFE_INTEGER_MAX - 1),
    'seen': record({'size': integer(), 'root': hex32}),
    'commentDigest?': hex32,
}


def _reaches_all(stages: list[dict[str, Any]]) -> bool:
    return stages[-1].get('share') == 100 and rises([each['share'] for each in stages if 'share' in each])


def _is_consistent(body: dict[str, Any]) -> bool:
    """What no field of a proposal can say alone."""
    kind, paths = body['kind'], [op['path'] for op in body['ops']]
    # The change that writes a service under /sys/people/ may write its document too.
    services = {each.replace('people', 'services', 1) for each in paths if each.startswith('/sys/people/')}
    kinds = {kind_of(each) for each in paths if each not in services}
    rollback_paths = {op['path'] for op in body.get('rollback', {}).get('ops', ())}
    return all((
        None not in kinds if kind == 'rollback' else kinds == {'config' if kind == 'emergency' else kind},
        (body['revision'] > 1) == ('previousDigest' in body),
        (kind == 'rollback') == ('target' in body),
        kind != 'emergency' or ('rationaleDigest' in body and not rollback_paths),
        body['changeId'] not in body.get('dependsOn', ()),
        paths == [each['path'] for each in body['base']],
        rollback_paths <= set(paths),
        'stages' not in body or kind == 'config',
        'stages' not in body or _reaches_all(body['stages']),
        'origin' not in body or (
            kind in ('config', 'rollback') and not rollback_paths
            and any(each['path'] == f"/sys/federation/{body['origin']['from']}" for each in body.get('asserts', ()))
        ),
    ))


def _standing_fits(body: dict[str, Any]) -> bool:
    """A standing approval needs an ordinary change of its own, and a use is a plain change of settings."""
    plan = body.get('rollback', {}).get('ops', [])
    puts_one = any(op['action'] == 'put' and op['path'].startswith(STANDING_FOLDER) for op in body['ops'] + plan)
    if puts_one and (body['kind'] != 'policy' or len(body['ops']) > 1 or plan):
        return False
    return 'standing' not in body or (body['kind'] == 'config' and body.keys().isdisjoint({'rollback', 'origin'}))


def _end_fits(body: dict[str, Any]) -> bool:
    """A temporary change writes only what can go back, and outlasts its stages."""
    return 'lasts' not in body or all((
        body['kind'] not in ('node', 'rollback'),
        'ops' not in body.get('rollback', {}),
        'origin' not in body,
        not any(op['path'].startswith(('/sys/people/', '/sys/keys/', STANDING_FOLDER)) for op in body['ops']),
        duration_ms(body['lasts']) > sum(duration_ms(each['bake']) for each in body.get('stages', [])[:-1]),
    ))


_request_summary = record({'total': integer(1), 'errors': integer(), 'typicalMs?': integer()})
_origin = record({
    'from': name, 'changeId': hex16, 'contentDigest': hex32, 'stood': duration, 'proofDigest': hex32,
    'secrets?': set_of(path, 1, 256),
    'report?': record({
        'replicas?': record({'reached': integer(), 'applied': integer(), 'failed': integer()}),
        'requests?': _request_summary, 'requestsBefore?': _request_summary, 'leftOut?': set_of(path, 1, 16),
    }),
})

_bodies = {
    'propose': record({
        **_head,
        'previousDigest?': hex32,
        'kind': one_of('config', 'policy', 'identity', 'schema', 'node', 'freeze', 'rollback', 'emergency'),
        'target?': record({'changeId': hex16, 'contentDigest': hex32}),
        'title': text(1, 200),
        'ops': _ops,
        'base': set_of(_revision, 1, _OPS_MAX, by='path'),
        'asserts?': set_of(_revision, 1, 256, by='path'),
        'deploy?': record({'repository': text(1, 200), 'from': text(0, 64), 'to': text(1, 64), 'artifact?': hex32}),
        'stages?': list_of(_stage, 1, 8),
        'dependsOn?': set_of(hex16, 1, 64),
        'schedule?': record({'notBefore': integer()}),
        'activate?': one_of('auto', 'manual'),
        'open?': duration,
        'use?': duration,
        'rollback?': record(
            {'plan': one_of('inverse', 'ops', 'none'), 'ops?': _ops, 'triggers?': set_of(name, 1, 32), 'until?': duration},
            lambda rollback: (rollback['plan'] == 'ops') == ('ops' in rollback),
        ),
        'rationaleDigest?': hex32,
        'origin?': _origin,
        'ticket?': _ticket,
        'standing?': name,
        'lasts?': lifetime,
        'sponsor?': name,
        'requestedBy?': set_of(account, 1, 4),
        'provenance?': record({'model': text(1, 200), 'promptDigest': text(1, 200), 'tool': text(1, 200)}),
    }, _is_consistent, _standing_fits, _end_fits),
    'approve': record({**_decision, 'decision': one_of('approve')}),
    'ratify': record({**_decision, 'decision': one_of('ratify')}),
    'risk': record({
        **_head, 'contentDigest': hex32, 'basedOn': integer(), 'tier': one_of('low', 'medium', 'high'),
        'reportDigest': hex32,
    }),
}

# Rules (docs/guides/policies.md)

_names = unique_list_of(name, 1, 32)
_lines = unique_list_of(record({'count': integer(1, 16), 'group': name}), 1, 8, by='group')
_offset = matching(r'[+-](0[0-9]|1[0-4]):[0-5][0-9]', 6)
_clock_change = matching(r'(mon|tue|wed|thu|fri|sat|sun)>=(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]Z', 17)
_zone = record({
    'name': matching(r'[A-Za-z][A-Za-z0-9/_+-]*', 64), 'winter': _offset, 'summer': _offset, 'from': _clock_change, 'to': _clock_change,
})
_window = record(
    {'days': unique_list_of(one_of('mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'), 1, 7), 'from': duration, 'to': duration, 'zone?': _zone},
    lambda window: duration_ms(window['from']) < duration_ms(window['to']) <= duration_ms('24h'),
)
_tier = record({'need?': _lines, 'stages?': list_of(_stage, 2, 8)}, bool)


def _is_prefix(value: Any) -> bool:
    return isinstance(value, str) and value.endswith('/') and bool(path(value[:-1])) and not value.startswith('/sys/')


_promotion = record(
    {'from': _is_prefix, 'to': _is_prefix, 'stood': duration, 'except?': unique_list_of(glob, 1, 32)},
    lambda one: (
        not one['from'].startswith(one['to'])
        and not one['to'].startswith(one['from'])
        and all(excepted.startswith(one['to']) for excepted in one.get('except', []))
    ),
)


def _fits_its_kind(rule: dict[str, Any]) -> bool:
    is_only_system = all(each == '/sys' or each.startswith('/sys/') for each in rule['paths'])
    plans = [each['stages'] for each in (rule, *rule.get('risk', {}).values()) if 'stages' in each]
    if not all(map(_reaches_all, plans)):
        return False
    if (plans or 'checks' in rule or 'promote' in rule) and (rule.get('kind', 'ordinary') != 'ordinary' or is_only_system):
        return False
    if rule.get('kind') != 'emergency':
        return rule.keys().isdisjoint({'ttl', 'ratify'})
    return (
        {'propose', 'need', 'ttl', 'ratify'} <= rule.keys()
        and rule.keys().isdisjoint({'open', 'use', 'risk', 'windows', 'weakeningDelay', 'origins'})
        and rule['propose'].get('agents') != 'sponsored'
    )


_rule = {
    'id': name,
    'kind?': one_of('ordinary', 'rollback', 'emergency'),
    'paths': unique_list_of(glob, 1, 32),
    'propose?': record({'groups': _names, 'agents?': one_of('never', 'sponsored')}),
    'need?': _lines,
    'veto?': _lines,
    'keys?': one_of('device-bound'),
    'checks?': unique_list_of(record({'name': name, 'by': unique_list_of(name, 1, 4)}), 1, 8, by='name'),
    'distinct?': one_of('rule', 'global'),
    'risk?': record({'medium?': _tier, 'high?': _tier}, bool),
    'windows?': list_of(_window, 1, 16),
    'open?': duration,
    'use?': duration,
    'weakeningDelay?': duration,
    'bake?': record({
        'for': duration, 'watch?': _names, 'overlap?': one_of('allow'),
        'reports?': record({'from': _names, 'relays?': _names, 'applied?': integer(1, 100)}),
    }),
    'stages?': list_of(_stage, 2, 8),
    'promote?': _promotion,
    'secrets?': one_of('sealed'),
    'notSecret?': unique_list_of(glob, 1, 32),
    'ticket?': either(one_of('required'), unique_list_of(_ticket, 1, 8)),
    'notify?': unique_list_of(name, 1, 8),
    'rollback?': either(record({'plan': one_of('none')}), record({'plan': one_of('inverse'), 'by': _lines, 'freeze?': duration})),
    'ttl?': duration,
    'ratify?': record({'need': _lines, 'within': duration, 'else': one_of('inverse')}),
    'origins?': list_of(record({'from': name, 'stood': duration, 'need': _lines}), 1, 8),
}
#: Without their notes, as they are signed.
rules = list_of(record({'policy': text(), 'rule': record(_rule, _fits_its_kind)}), 0)

# Documents under /sys/

policy = record({
    'format': integer(1, 1),
    'rules': unique_list_of(record({**_rule, 'note?': matching('(?s).*', 1000)}, _fits_its_kind), 1, 64, by='id'),
})

person = record(
    {
        'id': name,
        'kind': one_of('human', 'agent', 'service'),
        'displayName': text(0, 100),
        'status': one_of('active', 'suspended', 'removed'),
        'sponsor?': name,
        'node?': name,
        'scope?': set_of(glob, 1, 64),
        'quota?': record({'open': integer(0, 1000), 'perDay': integer(0, 100_000)}),
        'accounts?': set_of(account, 1, 16),
    },
    lambda one: 'sponsor' in one if one['kind'] == 'agent' else one.keys().isdisjoint({'sponsor', 'quota'}),
    lambda one: one['kind'] != 'human' or 'scope' not in one,
    lambda one: one['kind'] == 'service' or 'node' not in one,
    lambda one: one['kind'] == 'human' or 'accounts' not in one,
)

key = record(
    {
        'keyId': hex32,
        'person': name,
        'algorithm': text(),
        'authenticator?': any_value,
        'publicKey': base64_of(),
        'uses': set_of(one_of('propose', 'approve', 'detect', 'analyse', 'check', 'report'), 1, 4),
        'proof?': any_value,
        'status': one_of('active', 'revoked'),
    },
    any_value,
    lambda one: key_id_of(one) == one['keyId'],
)

group = record({'name': name, 'purpose': text(0, 200), 'members': set_of(name, 0, 1000)})


def _node_key(value: Any) -> bool:
    return ed25519_key(value) is not None


node = record(
    {
        'id': name,
        'owner': text(0, 100),
        'address': matching(r'(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9][A-Za-z0-9.-]*):[1-9][0-9]{0,4}', 255),
        'role': one_of('voter', 'learner'),
        'incarnation': hex16,
        'nodeKey': _node_key,
        'logKey': _node_key,
        'cosignerKey': _node_key,
    },
    lambda one: int(one['address'].rpartition(':')[2]) <= 65535,
    lambda one: len({one['nodeKey'], one['logKey'], one['cosignerKey']}) == 3,
)

#: What the verifier reads of it. The caller trusts the whole by its hash.
genesis = record({
    'format': integer(1, 1),
    'name': matching(rf'{_ID}(\.{_ID})*', 253),
    'featureLevel': integer(1, FEATURE_LEVEL_MAX),
    'coolOff': duration,
    'people': list_of(person, 1),
    # The whole form of a key is checked when the key is used, because that is slow.
    'keys': list_of(record({'keyId': hex32, 'person': name, 'status': text()}, is_open=True), 1),
    'groups': list_of(group, 0),
    'policies': list_of(record({'name': name, 'document': policy}), 1),
    'schemas': list_of(record({'name': name, 'document': any_value}), 0),
    'floor': record({'config': integer(2, 16), 'sys': integer(2, 16), 'lowRisk': set_of(glob, 0, 32), 'lowRiskPipelines?': one_of('allow')}),
    'nodes': set_of(record(
        {'id': name, 'role': one_of('voter', 'learner'), 'logKey': _node_key, 'cosignerKey': _node_key}, is_open=True,
    ), 1, 64, by='id'),
}, is_open=True)

# Receipts (docs/reference/audit-formats.md#files)


def _leaf(type_: Form, body: dict[str, Form]) -> Form:
    return record({
        'v': integer(1, 1), 'origin': text(1), 'ri': integer(), 'rt': integer(), 'k': integer(), 'n': integer(1),
        'type': type_, 'ts': integer(), 'actor': text(1), 'subj': text(1), 'subjSeq': integer(1),
        'cmdHash': hex32_or_none, 'sigs': list_of(record({'keyId': hex32, 'sig': _signature}), 0),
        'rulesDigest': hex32_or_none, 'post': hex32,
        'body': record({
            'changeId': hex16, 'contentDigest': hex32, 'index': integer(), 'at': integer(), **body,
        }, lambda facts: 'digest' not in facts, is_open=True),
    }, lambda leaf: leaf['k'] < leaf['n'])


_signature = either(base64_of(64, 64), base64_of(104, 1603))
_object = record({}, is_open=True)
_envelope = record({
    'payload': base64_of(), 'payloadType': text(),
    'signatures': list_of(record({'keyid': hex32, 'sig': _signature}), 1, 1),
})
_activation = {'leaf': _object, 'proof': text(), 'revision': _envelope, 'parts': list_of(base64_of(), 0)}
_placed_leaf = {'leaf': _object, 'index': integer(), 'path': list_of(base64_of(32, 32), 0, 64)}
_steps = list_of(either(
    record({
        'revision': _envelope, 'approvals': list_of(_envelope, 0), 'risk?': _envelope, 'reached?': list_of(text(), 0),
        'parts?': list_of(base64_of(), 0),
    }),
    record({'rollback': text(), 'paths': list_of(text(), 0)}),
), 0)
_salts = record({}, lambda salts: all(map(text(), salts.values())), is_open=True)

activation_leaf = _leaf(one_of('activated'), {
    'revision': integer(1), 'riskDigest': hex32_or_none, 'tier': one_of('none', 'low', 'medium', 'high'),
    'counted': list_of(record({'person': name, 'keyId': hex32, 'messageDigest': hex32}, is_open=True), 0),
    'written': list_of(record({'path': text(), 'modRevision': integer()}, is_open=True), 0),
})
rollback_leaf = _leaf(one_of('rolled_back'), {
    'counted': list_of(_object, 0), 'written': list_of(record({'path': text()}, is_open=True), 0),
})
receipt = record({
    'format': one_of('countersign.receipt.v1'),
    **_activation,
    'approvals': list_of(_envelope, 0),
    'rules': list_of(_object, 0),
    'risk?': _envelope,
    'state': record({**_placed_leaf, 'records': _object, 'nodes': list_of(base64_of(), 0)}),
    'takenBack?': record(_placed_leaf),
    'genesis': _object,
    'epoch?': _object,
    'members': list_of(record(_activation), 0),
    'lineage?': record({
        'before': _steps, 'after': _steps, 'ratifications': list_of(_envelope, 0), 'reached?': list_of(text(), 0), 'salts': _salts,
    }),
})

stored_content = either(
    record({'kind': one_of('deleted')}),
    record({'kind': one_of('value'), 'value': any_value}),
    record({'kind': one_of('detached'), 'digest': hex32, 'size': integer(), 'value': any_value}),
    record({'kind': one_of('sealed'), 'ciphertext': text(), 'keyReference': text()}),
)
key_times = record({'registeredAt?': integer(), 'acknowledgedAt?': integer(), 'revokedAt?': integer()}, is_open=True)
activation_record = record({'changeId': hex16, 'index': integer(), 'at': integer()}, is_open=True)
rollback_record = record({'written': list_of(record({'path': text()}, is_open=True), 0)}, is_open=True)
change_record = record({'openedAt': integer(), 'authorSet': list_of(name, 0)}, is_open=True)
