/** What a node makes of the reports of couriers, and of their silence. */
import t from 'tap'
import { composeReadToken } from '../../../../src/client/api/read-token.js'
import { Couriers } from '../../../../src/server/api/cluster-health/couriers.js'
import { LastingWarnings } from '../../../../src/server/api/cluster-health/warnings.js'
import type { PresentState } from '../../../../src/server/node/ports/index.js'
import { courierAudienceOf } from '../../../../src/wire/index.js'
import { FakeNode } from '../../../support/fake-admin-node.js'
import {
  documentOf,
  euHarness,
  follow,
  usHarness,
} from '../../../support/state-machine/federation.js'
import { minute, signerOf } from '../../../support/state-machine/harness.js'

function setup() {
  const us = usHarness({}, 19)
  follow(us, documentOf(euHarness()))
  const { clusterId, machine } = us
  const present: PresentState = {
    get: (...given) => machine.reads.get(...given),
    list: (...given) => machine.reads.list(...given),
    filterFor: (person) => machine.reads.filterFor(person),
    clusterId: () => clusterId,
    revision: () => 0,
  }
  let now = us.now
  const couriers = new Couriers({ present, wallMs: () => now })
  const warnings = new LastingWarnings()
  const status = { ...new FakeNode().status(), ready: true }
  function report(
    failure = '',
    { person = 'courier', source = 'eu', signed = failure } = {},
  ): void {
    const audience = courierAudienceOf({ source, failure: signed })
    const token = composeReadToken({ clusterId, person, signer: signerOf(person), audience }, now)
    couriers.report({ source, failure }, token)
  }
  /** Returns the warnings about couriers after this many minutes, in each of which `each` runs. */
  function after(minutes: number, each?: () => void): readonly string[] {
    for (let count = 0; count < minutes; count++) {
      now += minute
      each?.()
      warnings.update({ status, webhooks: [], logLinesLost: 0, couriers: couriers.facts() }, now)
    }
    return warnings.current.filter(({ subject }) => subject === 'eu').map(({ kind }) => kind)
  }
  return { report, after }
}

await t.test('a courier is silent ten minutes after its last report, or if it never came', (t) => {
  const { report, after } = setup()
  t.same(after(6), ['courier-silent'])
  t.same(after(1, report), [])
  t.same([after(9), after(1)], [[], ['courier-silent']])
  t.end()
})

await t.test('it is stuck after 15 minutes of failures, whatever others report', (t) => {
  const { report, after } = setup()
  const failing = (): void => {
    report('UNREACHABLE')
    report('', { person: 'uma' })
  }
  t.same([after(15, failing), after(1, failing), after(1, report)], [[], ['courier-stuck'], []])
  t.end()
})

await t.test(
  'people are asked for a missing secret at once, and until they have sealed it',
  (t) => {
    const { report, after } = setup()
    const lacking = (): void => report('SECRET_MISSING')
    t.same(
      [after(1, lacking), after(15, lacking), after(1, report)],
      [['secret-missing'], ['secret-missing', 'courier-stuck'], []],
    )
    t.end()
  },
)

await t.test(
  'only a member reports, about a followed cluster, by signing that very report',
  (t) => {
    const { report } = setup()
    t.throws(() => report('', { person: 'stranger' }), { code: 'TOKEN_REFUSED' })
    t.throws(() => report('', { signed: 'UNREACHABLE' }), { code: 'TOKEN_REFUSED' })
    t.throws(() => report('', { source: 'other' }), { code: 'MALFORMED_REQUEST' })
    t.throws(() => report('Call me'), { code: 'MALFORMED_REQUEST' })
    t.end()
  },
)
