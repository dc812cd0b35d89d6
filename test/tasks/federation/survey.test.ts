import t from 'tap'
import type { Ms } from '../../../src/core/approval/index.js'
import { survey, type Followed, type FederationRoute } from '../../../src/tasks/federation/index.js'
import { messageLifeMs } from '../../../src/client/api/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import { payloadType, signBody } from '../../../src/core/signing/index.js'
import { signerOf } from '../../support/state-machine/harness.js'

/** In seconds: the log time of a write, and when each of its people signed, by their own clock. */
type Times = readonly [logTime: number, ...signed: number[]]

const msOf = (seconds: number): Ms => Date.UTC(2026, 0) + 1000 * seconds
const move = '1'.repeat(32)
const correction = '2'.repeat(32)
const byHand = '3'.repeat(32)

function signedAt(seconds: number, index = 10) {
  const signer = signerOf('alice')
  const body = {
    v: 1,
    clusterId: 'a'.repeat(64),
    person: 'alice',
    keyId: signer.keyId,
    changeId: move,
    revision: 1,
    contentDigest: 'b'.repeat(64),
    seq: 1,
    notAfter: msOf(seconds) + messageLifeMs,
  }
  return { index, envelope: signBody(payloadType('activate'), body, signer) }
}

function changeOf([, ...signed]: Times) {
  const messages = signed.map((seconds) => signedAt(seconds))
  // A later request for a rollback says nothing about the write.
  const actions = [signedAt(9, 11)]
  return { rules: [], revisions: messages.slice(0, 1), decisions: messages.slice(1), actions }
}

const writeOf = (path: string, changeId: string, [logTime]: Times, modRevision = 10) => ({
  path,
  changeId,
  modRevision,
  at: msOf(logTime),
  content: { kind: 'value', value: changeId },
})

/** There, a change of host and port had its port corrected. Here, people wrote another host. */
async function isSettled(times: { readonly there: Times; readonly here: Times }): Promise<boolean> {
  const answer = <Value>(value: Value) => Promise.resolve({ value })
  const active = { state: 'ACTIVE', kind: 'config' }
  const there = {
    listChanges: () =>
      answer([
        { ...active, changeId: move, activatedIndex: 10, paths: ['/db/host', '/db/port'] },
        { ...active, changeId: correction, activatedIndex: 20, paths: ['/db/port'] },
      ]),
    history: (path: string, { before }: { readonly before?: number }) =>
      answer([
        path === '/db/port' && before === undefined
          ? writeOf(path, correction, times.there, 20)
          : writeOf(path, move, times.there),
      ]),
    getChange: () => answer(changeOf(times.there)),
    adoption: () => answer([]),
  }
  const here = {
    history: (path: string) =>
      answer([writeOf(path, times.here.length > 1 ? byHand : '', times.here)]),
    getChange: (changeId: string) =>
      changeId === byHand
        ? answer(changeOf(times.here))
        : Promise.reject(new CountersignError('UNKNOWN_CHANGE', 'There is none.')),
  }
  const cluster = { carry: [{ from: '/db/', to: '/db/' }], after: '1h', since: 0 }
  const [first] = await survey(
    { clusterId: 'us', here, there } as unknown as FederationRoute,
    { cluster, versions: [cluster] } as unknown as Followed,
  )
  return first?.lacking.length === 0
}

await t.test('only a value that people wrote after the change there settles it', async (t) => {
  const day = 24 * 60 * 60
  const rows: readonly (readonly [why: string, there: Times, here: Times, isSettled: boolean])[] = [
    ['long after', [0, 1, 2], [60, 61, 62], true],
    ['long before', [60, 61, 62], [0, 1, 2], false],
    ['after, while log time lags here', [5, 5, 6], [0, 7, 8], true],
    ['before, while log time lags there', [0, 7, 8], [5, 5, 6], false],
    ['proposed before, and approved after', [0, 1, 2], [5, -day, 5], true],
    ['before, and its author signs a later time', [5, 5, 6], [0, 9, 1, 2], false],
    ['before, and an approver signs a later time', [5, 5, 6], [0, 1, 2, 9], false],
    ['before, and its messages live for a week', [5, 5, 6], [0, 6 * day, 6 * day], false],
    ['before, and one person there signs an earlier time', [0, 7, 7, -day], [5, 5, 6], false],
    ['long after, and one person there signs a later time', [0, 1, day], [60, 61, 62], true],
    ['before, with a value from genesis', [5, 5, 6], [0], false],
  ]
  for (const [why, there, here, expected] of rows) {
    t.equal(await isSettled({ there, here }), expected, why)
  }
})
