// @slow
/** When commits are slow, the leader spends no analysis on a change that a command in flight closes. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { pino } from 'pino'
import t from 'tap'
import { noPauses } from '../../../src/base/turns.js'
import { Analyser } from '../../../src/node/analysis/analyser.js'
import type { Machine } from '../../../src/queries/index.js'
import { generateSigner } from '../../../src/signing/key-file.js'
import { command, InProcessCluster } from '../../support/in-process-cluster.js'
import { ManualClock } from '../../support/manual-clock.js'

await t.test('a change is looked at only when the commands in flight are applied', async (t) => {
  const clock = new ManualClock()
  const lookedAt: string[] = []
  const reads = {
    openChanges: () => [{ changeId: 'open', isRated: false }],
    reported: (changeId: string): void => {
      lookedAt.push(changeId)
    },
  }
  let apply = (): void => undefined
  const unused = (): Promise<never> => Promise.reject(new Error('not expected'))
  new Analyser({
    ...{ key: generateSigner(), clusterId: '', clock, turns: noPauses },
    ...{ log: pino({ level: 'silent' }), assess: unused, submit: unused },
    machine: { reads, status: () => ({ featureLevel: 1 }) } as unknown as Machine,
    leads: () => true,
    settled: () => new Promise((resolve) => (apply = resolve)),
  }).start()
  clock.pass(1000)
  await nextTurn()
  t.same(lookedAt, [])
  apply()
  await nextTurn()
  t.same(lookedAt, ['open'])
})

await t.test('commands that never cease do not keep a report away', async (t) => {
  const cluster = new InProcessCluster({ nodes: 1, analyses: true })
  t.teardown(() => cluster.stopAll())
  await cluster.startAll()
  const leader = await cluster.leader()
  const { changeId, message } = cluster.propose('alice', '/prod/a', 1)
  await leader.submit(command(message))
  const reports = async () =>
    (await leader.read('local', (reads) => reads.change(changeId))).value?.reports
  const load = async (): Promise<void> => {
    while ((await reports())?.length === 0) {
      await leader.submit(command(cluster.propose('bob', '/prod/b', 1).message))
      await nextTurn()
    }
  }
  await Promise.all([load(), load(), load()])
  t.match(await reports(), [{ person: 'analyser' }])
})
