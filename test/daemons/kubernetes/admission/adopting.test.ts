// @integration
/** What eases the start in a full cluster: warnings in place of denials, shared targets, and exceptions. */
import t from 'tap'
import { approvalAnswer } from '../../../../src/daemons/kubernetes/admission/approval-answer.js'
import { decideOrWarn, imageFieldsOf } from '../../../../src/daemons/kubernetes/admission/decide.js'
import { readReview } from '../../../../src/daemons/kubernetes/admission/review.js'
import type { AdmissionState } from '../../../../src/daemons/kubernetes/admission/state.js'
import { hour } from '../../../support/state-machine/harness.js'
import { copyWith, type ImageState } from './given-copy.js'
import { digestOf, imageOf, pod, reviewBody } from './objects.js'

function ask(current: AdmissionState, object: object, request: object = {}) {
  const body = Buffer.from(JSON.stringify(reviewBody(object, request)))
  const review = readReview(body, (kind) => imageFieldsOf(kind, current))
  return decideOrWarn(review, current)
}

const image = imageOf(1)

await t.test('where the policy only warns, each denial becomes warnings', async (t) => {
  const current = copyWith(
    { warnOnly: ['sh*', 'tools'] },
    { 'prod/shop': { 1: 'approved', 2: 'revoked' } },
  )
  const initContainers = [{ name: 'first', image: 'nginx' }]
  t.match(ask(current, pod(imageOf(2), { initContainers })), {
    allowed: true,
    reason: 'warn-only',
    wouldDeny: 'revoked',
    message: /^$/,
    warnings: [
      'This would be denied, but /admission/default only warns here.',
      /^container web: .* was revoked[^\n]*$/,
      /^init container first: nginx has no digest[^\n]*$/,
    ],
    images: [{ reason: 'revoked' }, { reason: 'tag' }],
  })
  const task = { kind: { group: 'example.org', kind: 'Task' } }
  t.match(ask(current, {}, task), { allowed: true, wouldDeny: 'unknown-kind' })
  t.match(ask(current, pod(image), { namespace: 'tools' }), { wouldDeny: 'no-target' })
  t.match(ask(current, pod(image)), { reason: 'approved', wouldDeny: undefined })
  t.notOk(ask(current, pod(image), { namespace: 'bank' }).allowed, 'others are still denied')
  t.ok(ask(copyWith({ warnOnly: ['*'] }), pod(image), { namespace: 'bank' }).allowed)
  t.notOk(ask({ ...current, state: { kind: 'missing' } }, pod(image)).allowed)
})

await t.test(
  'an approval for a shared target counts unless something speaks against it',
  async (t) => {
    const sharedTargets = ['mesh', 'logs']
    const cases: readonly (readonly [
      own: ImageState,
      mesh: ImageState,
      logs: ImageState,
      reason: string,
    ])[] = [
      ['absent', 'absent', 'approved', 'approved'],
      ['absent', 'absent', 'absent', 'not-approved'],
      ['absent', 'malformed', 'absent', 'not-approved'],
      ['revoked', 'approved', 'approved', 'revoked'],
      ['malformed', 'approved', 'absent', 'not-approved'],
      ['restricted', 'approved', 'absent', 'restricted'],
      ['absent', 'approved', 'revoked', 'revoked'],
      ['absent', 'approved', 'restricted', 'restricted'],
      ['approved', 'revoked', 'restricted', 'approved'],
    ]
    for (const [own, mesh, logs, reason] of cases) {
      const held = { 'prod/shop': { 1: own }, mesh: { 1: mesh }, logs: { 1: logs } }
      t.equal(
        ask(copyWith({ sharedTargets }, held), pod(image)).reason,
        reason,
        `${own} ${mesh} ${logs}`,
      )
    }
    const held = { mesh: { 1: 'approved' } } as const
    const current = copyWith({ sharedTargets }, held)
    t.same(ask(current, pod(image), { namespace: 'bank' }).changes, ['change of mesh'])
    t.equal(ask(current, pod(image), { namespace: 'tools' }).reason, 'no-target')
    t.equal(
      ask(copyWith({}, held), pod(image)).reason,
      'not-approved',
      'only if the policy names it',
    )
  },
)

await t.test('a rollout controller hears "approved" only from a fresh copy', async (t) => {
  const held = {
    'prod/shop': { 1: 'approved', 2: 'revoked', 3: 'restricted', 4: 'malformed' },
    mesh: { 2: 'approved', 5: 'approved' },
  } as const
  const exceptions = [{ namespaces: ['*'], images: ['*'], reason: 'Moving' }]
  const states = (current: AdmissionState) =>
    [1, 2, 3, 4, 5, 6]
      .map((n) => approvalAnswer({ target: 'prod/shop', digest: digestOf(n) }, current).state)
      .join(' ')
  for (const fail of ['static', 'closed', 'open']) {
    const stale = { afterMinutes: 10, fail }
    const fresh = copyWith({ stale, exceptions, warnOnly: ['*'], sharedTargets: ['mesh'] }, held)
    t.equal(states(fresh), 'approved revoked waiting waiting approved waiting')
    const old = { ...fresh, ageMs: hour, isCutOff: true }
    t.equal(states(old), 'waiting revoked waiting waiting waiting waiting', fail)
  }
  t.notMatch(states({ ...copyWith({}, held), state: { kind: 'starting' } }), /approved|revoked/)
})

await t.test('no exception admits a revoked digest', async (t) => {
  const fields = {
    exceptions: [{ namespaces: ['*'], images: ['*'], reason: 'Moving' }],
    sharedTargets: ['mesh'],
    stale: { afterMinutes: 10, fail: 'closed' },
  }
  const current = copyWith(fields, { 'prod/shop': { 1: 'revoked' }, mesh: { 2: 'revoked' } })
  t.match(ask(current, pod(image)), {
    allowed: false,
    reason: 'revoked',
    message: 'An exception does not cover a revoked image.',
  })
  for (const name of ['[::1]:5000/shop@', 'shop:1@', '']) {
    t.equal(ask(current, pod(`${name}${digestOf(1)}`)).reason, 'revoked', `named ${name}`)
  }
  t.equal(ask({ ...current, ageMs: hour }, pod(image)).reason, 'revoked', 'with a stale copy')
  for (const namespace of ['shop', 'tools']) {
    t.equal(ask(current, pod(imageOf(2)), { namespace }).reason, 'revoked', `shared, ${namespace}`)
  }
  t.equal(ask(current, pod(image), { namespace: 'bank' }).reason, 'exception', 'another target')
  t.equal(ask(current, pod(imageOf(3))).reason, 'exception')
})
