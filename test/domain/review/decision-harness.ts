/** One change for each decision that carol can make, and a check that she was shown every field that she signs. */
import { bodyForms } from '../../../src/core/approval/bodies/decode-body.js'
import { listLeafFields, type FormCheck } from '../../../src/core/approval/forms/shape.js'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import type { TimeText } from '../../../src/domain/wording/index.js'
import type { ChangeAction } from '../../../src/domain/changes/index.js'
import {
  decodeDetached,
  payloadWord,
  shortCode,
  type Envelope,
} from '../../../src/core/signing/index.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { breakGlass, emergency } from '../../support/state-machine/emergencies.js'
import { group, minute, person, type ProposeFields } from '../../support/state-machine/harness.js'

const humans = ['alice', 'bob', 'carol', 'dave']

export function decisionHarness() {
  const harness = new AuditHarness(
    {
      humans,
      people: [...humans.map((id) => person(id)), person('analyser', { kind: 'service' })],
      groups: [group('oncall', ['alice', 'bob']), group('leads', humans)],
      prod: {
        bake: { for: '15m' },
        rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
      },
      policies: [{ name: 'break-glass', document: breakGlass }],
    },
    featureLevelMax,
  )
  harness.tick(minute)
  const made = (name: string, approvers: readonly string[], more: Partial<ProposeFields> = {}) => {
    const changeId = Buffer.from(name.padEnd(16, '-')).toString('hex')
    harness.propose({ by: 'alice', set: { [`/prod/${name}`]: 1 }, changeId, ...more })
    for (const by of approvers) harness.approve(by, changeId)
    return changeId
  }
  const reported = made('approve', [])
  harness.revise(reported, { by: 'alice', set: { '/prod/approve': 2 } })
  harness.report('analyser', reported, 'medium')
  const stages = [
    { share: 10, bake: '5m' },
    { share: 100, bake: '5m' },
  ]
  const changes: Readonly<Record<Exclude<ChangeAction, 'waive'>, string>> = {
    approve: reported,
    reject: made('reject', []),
    revoke: made('revoke', ['carol']),
    ratify: made('ratify', ['bob'], emergency({ '/prod/ratify': 1 })),
    withdraw: made('withdraw', [], { by: 'carol' }),
    activate: made('activate', ['bob', 'carol'], { activate: 'manual' }),
    rollback: made('rollback', ['bob', 'dave']),
    pause: made('pause', ['bob', 'dave'], { stages }),
    resume: made('resume', ['bob', 'dave'], { stages }),
  }
  harness.tick(minute)
  harness.steer('pause', 'dave', changes.resume)
  return { harness, changes: Object.entries(changes) as [ChangeAction, string][] }
}

/** Two active changes that one person may roll back: one to the values before it, one by its own plan. */
export function withRollbacks(harness: AuditHarness) {
  const approvers = ['bob', 'dave']
  harness.carry(
    { by: 'alice', set: { '/prod/pool': 20, '/prod/limit': 20, '/prod/gone': 'here' } },
    approvers,
  )
  harness.tick(minute)
  harness.tick(20 * minute)
  const set = { '/prod/pool': 2, '/prod/gone': null, '/prod/added': true }
  const rollback = { plan: 'ops', ops: [{ action: 'put', path: '/prod/limit', value: 7 }] } as const
  const inverse = harness.carry({ by: 'alice', set }, approvers).changeId
  const planned = harness.carry(
    { by: 'alice', title: 'Lower the limit', set: { '/prod/limit': 2 }, rollback },
    approvers,
  ).changeId
  harness.tick(minute)
  return { inverse, planned }
}

export interface Sent {
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
}

const withoutEffect: Readonly<Record<string, string>> = {
  '.v': 'It has one value.',
  '.seq': 'It only keeps a message from being used twice. The nodes take no other than the next.',
  '.seen.size': 'It says what the signer had seen. It can only make a message invalid.',
  '.seen.root': 'It says what the signer had seen. It can only make a message invalid.',
}

/** Returns the fields of a message that `sheet` does not show. A field that is unknown here counts as not shown. */
export function notShown(
  sheet: string,
  { envelope, detached }: Sent,
  {
    harness,
    timeText,
    form,
  }: { readonly harness: AuditHarness; readonly timeText: TimeText; readonly form?: FormCheck },
): readonly string[] {
  const body = JSON.parse(new TextDecoder().decode(envelope.body)) as Record<string, unknown>
  const [comment] = detached.map(decodeDetached)
  const reports = harness.machine.reads.change(String(body['changeId']))?.reports
  const tierOf = (digest: string) =>
    reports?.find(({ messageDigest }) => messageDigest === digest)?.tier
  const isApproval = ['approve', 'ratify'].includes(String(body['decision']))
  // The text that must appear for each field. An empty text means that nothing has to.
  const textOf: Readonly<Record<string, (value: string) => string>> = {
    '.clusterId': (id) => id.slice(0, 8),
    '.person': (id) => `sign as ${id}`,
    '.keyId': (id) => `key ${id.slice(0, 8)}`,
    '.notAfter': (ms) => timeText(Number(ms)),
    '.audience': (name) => `audience ${name}`,
    '.changeId': (id) => id.slice(0, 8),
    '.revision': (number) => (number === '1' ? '' : `revision ${number}`),
    '.contentDigest': shortCode,
    '.decision': (word) => `${word} `,
    '.action': (word) => `${word} the rollout`,
    '.withoutReports': (stage) =>
      'withoutReports' in body ? `You sign that stage ${Number(stage) + 1} of` : '',
    // Only an approval stops counting when the rules or the report change.
    '.rulesDigest': (digest) => (isApproval ? digest.slice(0, 8) : ''),
    '.riskDigest': (digest) => (isApproval && digest !== 'none' ? (tierOf(digest) ?? '?') : ''),
    '.commentDigest': () => (comment?.kind === 'ok' ? (comment.value as string) : '?'),
  }
  const read = sheet.replace(/\s+/g, ' ').toLowerCase()
  return listLeafFields(form ?? bodyForms[payloadWord(envelope.type)!]!)
    .map(([field]) => field)
    .filter((field) => {
      if (field in withoutEffect) return false
      const text = textOf[field]?.(String(body[field.slice(1)]))
      return text === undefined || !read.includes(text.toLowerCase())
    })
}
