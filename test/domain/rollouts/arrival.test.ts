import t from 'tap'
import type { ReadMode, ReplicaReport } from '../../../src/core/approval/index.js'
import { atOnce } from '../../../src/base/steps.js'
import { flagFoldersOf } from '../../../src/domain/flags/index.js'
import {
  explainArrival,
  Reach,
  TurnTimes,
  type KnownReplica,
} from '../../../src/domain/rollouts/index.js'
import { roundsOf } from '../../../src/domain/rollouts/arrival.js'
import { queueKeyOf, queueOf, turnAt } from '../../../src/domain/rollouts/restart-order.js'

const reportOf = (unit: string, kind: ReadMode['kind'] = 'environment'): ReplicaReport => ({
  unit,
  run: '0'.repeat(32),
  reads: ['/shop/'],
  revision: 5,
  readMode: { kind, service: 'shop', hasIdentity: false },
})

function replicaOf(name: string, kind?: ReadMode['kind']): KnownReplica {
  const { unit, reads, revision, readMode } = reportOf(name, kind)
  const times = { startedAt: 0, revisionSince: 0, heardAt: 0 }
  return {
    unit,
    reads,
    revision,
    ...(readMode && { readMode }),
    signer: 'shop',
    person: 'shop',
    presence: 'reporting',
    ...times,
  }
}

const said = (replicas: readonly KnownReplica[], times = new TurnTimes()): string =>
  atOnce(explainArrival(replicas, times.msOf)).join(' ')

await t.test('the time follows from the slowest healthy turn with the last change', async (t) => {
  const times = new TurnTimes()
  const replicas = ['a', 'b', 'c'].map((name) => replicaOf(name))
  const after = (
    revision: number,
    seconds: number,
    end: Partial<ReplicaReport> = {},
    signer = 'shop',
  ): string => {
    const report = { ...reportOf('earlier'), person: 'shop' }
    for (const at of [0, 500])
      times.hear(signer, { ...report, turn: { state: 'taking', revision } }, at)
    times.hear(signer, { ...report, ...end }, seconds * 1000)
    return said(replicas, times)
  }
  t.match(said(replicas), /3 replicas of shop .* a few at a time, in up to 3 rounds. .* not known/)
  t.match(after(6, 1, {}, 'stranger'), 'not known')
  t.match(after(6, 1, { presence: 'left' }), 'not known')
  t.match(after(6, 1, { problem: { kind: 'failing', revision: 6 } }), 'not known')
  t.match(after(6, 15), /about 45 ?s, because a round took 15 ?s/)
  t.match(after(6, 2), /about 45 ?s/)
  t.match(after(7, 2), /about 6 ?s/)
})

await t.test('only the library is promised a change within seconds', async (t) => {
  const library = replicaOf('a', 'library')
  t.match(said([library]), '1 replica within seconds')
  t.match(said([]), 'not known')
  for (const fields of [
    { isOnlyWritten: true },
    { presence: 'unreporting' },
    { problem: { kind: 'silent', revision: 5, since: 0 } },
  ] as const)
    t.match(said([{ ...library, ...fields }]), /^For 1 replica the time is not known/)
  const { readMode: _readMode, ...ownProgram } = library
  t.match(said([ownProgram]), /^For 1 replica the time is not known/)
})

await t.test('the number of rounds is that of the real queue', async (t) => {
  const reach = new Reach({
    delivery: { changeId: 'c', moves: [{ index: 9, at: 0 }] },
    paths: ['/shop/a'],
  })
  for (const size of [1, 3, 7, 8, 20, 250]) {
    let replicas = Array.from({ length: size }, (_, n) => replicaOf(`unit-${n}`))
    let rounds = 0
    for (; rounds <= size && replicas.some(({ revision }) => revision < 9); rounds++) {
      const queue = atOnce(queueOf(replicas, [{ reach, applied: 90 }]))
      replicas = replicas.map((replica) =>
        turnAt(queue, queueKeyOf(replica), 0).state === 'go'
          ? { ...replica, revision: 9 }
          : replica,
      )
    }
    t.equal(roundsOf(size), rounds, `${size} replicas`)
  }
})

await t.test('what a local port serves needs no turn, unless a variable comes with it', (t) => {
  const readMode: ReadMode = {
    kind: 'environment',
    hasIdentity: false,
    live: flagFoldersOf(['/shop/']),
  }
  const saidOf = (...paths: readonly string[]): string =>
    atOnce(explainArrival([{ ...replicaOf('a'), readMode }], new TurnTimes().msOf, paths)).join()
  t.match(saidOf('/shop/flags/a', '/mail/POOL'), 'within seconds, without a restart')
  t.match(saidOf('/shop/flags/a', '/shop/POOL'), 'restarts or reloads for it')
  t.end()
})
