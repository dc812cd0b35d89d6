import t from 'tap'
import type { ChangeState } from '../../../src/core/approval/index.js'
import { parseDuration } from '../../../src/core/approval/index.js'
import { durationText } from '../../../src/core/approval/index.js'
import type { RequestFinding, ServiceRequests } from '../../../src/domain/rollouts/index.js'
import { reportOf } from '../../../src/tasks/federation/courier.js'
import { findTrouble } from '../../../src/tasks/federation/kept-values.js'
import { nextStep, type ChangeStates } from '../../../src/tasks/federation/survey.js'
import type { FederationStep } from '../../../src/tasks/federation/surveyed.js'

await t.test('what follows here from where a change stands there', (t) => {
  const rows: readonly (readonly [
    there: ChangeState,
    here: string,
    back: string,
    FederationStep,
  ])[] = [
    ['ACTIVE', '', '', 'propose'],
    ['ACTIVE', 'OPEN', '', 'none'],
    ['ACTIVE', 'ACTIVE', '', 'none'],
    ['ACTIVE', 'STALE', '', 'propose'],
    ['ACTIVE', 'EXPIRED', '', 'propose'],
    // People in this cluster have rejected the change, or undone it themselves.
    ['ACTIVE', 'REJECTED', '', 'none'],
    ['ACTIVE', 'WITHDRAWN', '', 'none'],
    ['ACTIVE', 'ROLLED_BACK', '', 'none'],
    ['ROLLED_BACK', '', '', 'none'],
    ['ROLLED_BACK', 'OPEN', '', 'withdraw'],
    ['ROLLED_BACK', 'APPROVED', '', 'withdraw'],
    ['ROLLED_BACK', 'ACTIVE', '', 'take-back'],
    ['ROLLED_BACK', 'ACTIVE', 'STALE', 'take-back'],
    ['ROLLED_BACK', 'ACTIVE', 'OPEN', 'none'],
    ['ROLLED_BACK', 'ACTIVE', 'REJECTED', 'none'],
    ['ROLLED_BACK', 'ROLLED_BACK', '', 'none'],
  ]
  for (const [there, here, back, next] of rows) {
    const standing = { there, ...(here && { here }), ...(back && { back }) } as ChangeStates
    t.equal(nextStep(standing), next, `${there} ${here} ${back}`)
  }
  t.end()
})

await t.test('a duration says whole seconds, and never more than there were', (t) => {
  for (const [ms, text] of [
    [0, '0s'],
    [999, '0s'],
    [90_000, '1m30s'],
    [90_061_999, '1d1h1m1s'],
  ] as const) {
    t.equal(durationText(ms), text)
    t.equal(parseDuration(text), 1000 * Math.floor(ms / 1000))
  }
  t.end()
})

const requestsOf = (finding: RequestFinding, typicalMs: number): ServiceRequests => ({
  service: 'shop',
  finding,
  replicasWith: 2,
  replicasWithout: 0,
  with: { total: 400, errors: 2, typicalMs },
  without: { total: 0, errors: 0 },
  before: { total: 0, errors: 0 },
  intervals: [],
})

await t.test('doubtful requests hold a change back, and worse ones withdraw it', (t) => {
  const rows: readonly (readonly [RequestFinding, holds: boolean, withdraws: boolean])[] = [
    ['warming-up', false, false],
    ['too-few', false, false],
    ['no-harm', false, false],
    ['doubtful', true, false],
    ['raised', true, true],
    ['harmed', true, true],
  ]
  for (const [finding, ...expected] of rows) {
    const trouble = findTrouble({ reached: 2, failed: 0, requests: [requestsOf(finding, 32)] }, 100)
    t.same([trouble !== undefined, trouble?.isTroubled === true], expected, finding)
  }
  t.end()
})

await t.test('a report adds up the requests of all services, and has the slowest time', (t) => {
  const replicas = { reached: 2, applied: 2, failed: 0 }
  const rest = {
    changeId: '',
    of: 'change',
    units: 2,
    states: {},
    stragglers: [],
    isComplete: true,
  } as const
  const requests = [requestsOf('no-harm', 32), requestsOf('no-harm', 45)]
  t.strictSame(reportOf({ ...replicas, ...rest, requests }, []), {
    replicas,
    requests: { total: 800, errors: 4, typicalMs: 45 },
  })
  t.end()
})
