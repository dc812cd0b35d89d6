/** The function that signs in the page, without a browser: what was shown goes to the node, or nothing does. */
import t from 'tap'
import type { Consequence } from '../../src/domain/review/index.js'
import type { ChangeAction } from '../../src/domain/changes/index.js'
import { openAnswer, type OpenedChange } from '../../src/web/changes/open-answer.js'
import { signShown, type NodeCalls, type Signed } from '../../src/web/changes/sign-shown.js'
import { envelopeToJson, toBase64, type Envelope } from '../../src/core/signing/index.js'
import type { ChangeAnswer } from '../../src/server/api/status-port/index.js'
import { activeEmergency, harnessOf } from '../support/state-machine/emergencies.js'
import { startRollout, stagedHarness } from '../support/state-machine/staged-changes.js'
import { ReceiptHarness } from '../support/state-machine/receipt-harness.js'
import { stages, withDetectors } from '../support/state-machine/tallies.js'
import { minute, signerOf, StateMachineHarness } from '../support/state-machine/harness.js'

/** What the node answers about a change. */
function answerOf(harness: StateMachineHarness, changeId: string): ChangeAnswer {
  const change = harness.change(changeId)
  const shown = <T extends { envelope: Envelope; detached: readonly Uint8Array[] }>(
    signed: readonly T[],
  ) =>
    signed.map((one) => ({
      ...one,
      envelope: envelopeToJson(one.envelope),
      detached: one.detached.map(toBase64),
    }))
  const {
    revisions,
    decisions,
    actions,
    reports,
    checks: _checks,
    trials: _trials,
    comments: _none,
    ...rest
  } = change
  return {
    change: {
      ...rest,
      revisions: shown(revisions),
      decisions: shown(decisions),
      actions: shown(actions),
      reports: shown(reports),
    },
    before: [],
    groups: { operators: ['alice', 'bob', 'carol'] },
    revision: harness.index,
  }
}

interface Tried {
  readonly shown: OpenedChange
  readonly signed: Signed
  /** Bodies that a signature was asked for. */
  readonly sent: readonly object[]
}

/** Somebody is shown the change, then something happens in the cluster, then he signs. */
async function tried(
  action: ChangeAction,
  harness: StateMachineHarness,
  changeId: string,
  happens: () => unknown,
  calls: Partial<NodeCalls> = {},
  told: Pick<Partial<Consequence>, 'effect'> = {},
): Promise<Tried> {
  const { clusterId } = harness
  const opened = openAnswer(answerOf(harness, changeId), { changeId, clusterId })
  if (opened.kind === 'failed') throw new Error(opened.failure.message)
  happens()
  const { keyId, publicKeySpki } = signerOf('carol')
  const sent: object[] = []
  const signed = await signShown(
    {
      action,
      shown: opened.value,
      comment: 'because',
      logTimeMs: harness.machine.logTime,
      ...told,
      // The port below signs nothing.
      signer: { person: 'carol', keyId, publicKeySpki, clusterId, privateKey: {} as CryptoKey },
    },
    {
      read: () => Promise.resolve({ kind: 'ready', value: answerOf(harness, changeId) }),
      send: ({ body }) => {
        sent.push(body)
        return Promise.resolve({ kind: 'ready', value: { index: 1 } })
      },
      ...calls,
    },
  )
  return { shown: opened.value, signed, sent }
}

function openHarness(): { readonly harness: StateMachineHarness; readonly changeId: string } {
  const harness = new StateMachineHarness()
  const set = { '/prod/limit': 60 }
  const { changeId } = harness.propose({ by: 'alice', set, activate: 'manual' })
  return { harness, changeId }
}

function approvedHarness() {
  const { harness, changeId } = openHarness()
  for (const person of ['bob', 'carol']) harness.approve(person, changeId)
  return { harness, changeId }
}

const setups: Readonly<
  Record<ChangeAction, () => { readonly harness: StateMachineHarness; readonly changeId: string }>
> = {
  approve: openHarness,
  reject: openHarness,
  revoke: approvedHarness,
  withdraw: openHarness,
  activate: approvedHarness,
  ratify: () => {
    const harness = harnessOf()
    return { harness, changeId: activeEmergency(harness) }
  },
  rollback: () => {
    const harness = stagedHarness()
    return { harness, changeId: startRollout(harness) }
  },
  pause: () => {
    const harness = stagedHarness()
    return { harness, changeId: startRollout(harness) }
  },
  waive: () => {
    const harness = new ReceiptHarness(withDetectors(), 15)
    harness.tick(minute)
    const { changeId } = harness.carry({ by: 'alice', set: { '/prod/a': 2 }, stages }, [
      'bob',
      'carol',
    ])
    harness.tick()
    harness.tick(6 * minute)
    return { harness, changeId }
  },
  resume: () => {
    const harness = stagedHarness()
    const changeId = startRollout(harness)
    harness.steer('pause', 'dave', changeId)
    return { harness, changeId }
  },
}

for (const [name, setup] of Object.entries(setups)) {
  const action = name as ChangeAction
  await t.test(`${action}: signs the content that was shown`, async (t) => {
    const { harness, changeId } = setup()
    const { shown, signed, sent } = await tried(action, harness, changeId, () => undefined)
    t.equal(signed.kind, 'signed', JSON.stringify(signed).slice(0, 300))
    t.match(sent, [{ changeId, contentDigest: shown.opened.contentDigest }])
  })
}

for (const action of ['approve', 'reject', 'revoke', 'withdraw', 'activate'] as const) {
  await t.test(`${action}: signs nothing when the change was revised`, async (t) => {
    const { harness, changeId } = setups[action]()
    const { signed, sent } = await tried(action, harness, changeId, () =>
      harness.revise(changeId, { by: 'alice', set: { '/prod/limit': 525600 } }),
    )
    t.match(signed, { kind: 'moved', now: { change: { revision: 2 } } })
    t.same(sent, [])
  })
}

for (const action of ['rollback', 'pause', 'resume'] as const) {
  await t.test(`${action}: signs nothing when others have rolled it back`, async (t) => {
    const { harness, changeId } = setups[action]()
    const { signed, sent } = await tried(action, harness, changeId, () =>
      harness.askRollback('dave', changeId),
    )
    t.match(signed, { kind: 'moved', now: { change: { state: 'ROLLED_BACK' } } })
    t.same(sent, [])
  })
}

await t.test('waive: signs nothing for a stage that was not shown', async (t) => {
  const { harness, changeId } = setups.waive()
  const { signed, sent } = await tried('waive', harness, changeId, () => {
    for (const by of ['bob', 'carol']) harness.steer('resume', by, changeId, { withoutReports: 0 })
    harness.tick()
    harness.tick(6 * minute)
  })
  t.match(signed, { kind: 'moved', now: { change: { waiver: Object } } })
  t.same(sent, [])
})

await t.test('a node that does not answer gets no signature', async (t) => {
  const { harness, changeId } = openHarness()
  const failure = { code: 'UNREACHABLE', message: 'No answer.', retryable: true }
  const read = () => Promise.resolve({ kind: 'failed', failure } as const)
  const { signed, sent } = await tried('approve', harness, changeId, () => undefined, { read })
  t.match(signed, { kind: 'failed', failure: { message: 'Nothing was signed. No answer.' } })
  t.same(sent, [])
})

await t.test('a revision that comes between the last look and the node', async (t) => {
  const { harness, changeId } = openHarness()
  const refused = { code: 'CONTENT_MISMATCH', message: 'Two digests.', retryable: false }
  const { signed } = await tried('approve', harness, changeId, () => undefined, {
    send: () => {
      harness.revise(changeId, { by: 'alice', set: { '/prod/limit': 525600 } })
      return Promise.resolve({ kind: 'failed', failure: refused })
    },
  })
  t.match(signed, { kind: 'moved', now: { change: { revision: 2 } } }, 'says what changed')
})

await t.test(
  'an approval that has become the last one is not signed as one of several',
  async (t) => {
    const { harness, changeId } = openHarness()
    const told = { effect: 'recorded' } as const
    const calm = await tried('approve', harness, changeId, () => undefined, {}, told)
    t.equal(calm.signed.kind, 'signed')
    const late = await tried(
      'approve',
      harness,
      changeId,
      () => harness.approve('bob', changeId),
      {},
      told,
    )
    t.match(late.signed, { kind: 'moved', now: { change: { approvals: 1 } } })
    t.same(late.sent, [])
  },
)
