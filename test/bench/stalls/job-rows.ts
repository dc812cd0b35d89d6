/** The rows for background jobs and operator actions. The last row stops the cluster. */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { runScript } from '../run-script.js'
import { fresh, until, type Row, type ClusterDriver } from './cluster-driver.js'

async function run(driver: ClusterDriver, ...words: readonly string[]): Promise<void> {
  const { directory } = driver.cluster.running.file
  const { code, stderr } = await runProgram([...words, '--dir', directory, '--timeout', '60s'])
  if (code !== 0) throw new Error(stderr)
}

/** Writes until the leader has begun a snapshot, and waits for its end. */
async function causeSnapshot(driver: ClusterDriver): Promise<void> {
  const { index } = (await driver.status()).snapshot
  const isSaved = async (): Promise<boolean> => (await driver.status()).snapshot.index > index
  while (!(await driver.status()).snapshot.isSaving && !(await isSaved())) {
    // Snapshots are triggered by log bytes, and a long reason adds bytes with the least work.
    const rationale = randomBytes(450_000).toString('hex')
    await driver.act('withdraw', await driver.propose({ [fresh()]: 1 }, { rationale }))
  }
  await until('the snapshot is saved', isSaved)
}

/** The id of the node that misses a snapshot. */
let away = ''

export const jobRows: readonly Row[] = [
  {
    name: 'at rest: health, log time, clocks, certificates',
    covers: ['health', 'ownClock', 'certificates', 'membership', 'transport'],
    run: () => delay(12_000),
  },
  {
    name: 'hand leadership over',
    covers: ['Peer.TransferLeadership', 'drain'],
    run: (driver) => run(driver, 'transfer', '--to', driver.follower.id),
    elections: 1,
  },
  {
    name: 'make a snapshot',
    covers: ['snapshots', 'stores'],
    before: (driver) => {
      away = driver.follower.id
      return driver.cluster.running.node(away).stop()
    },
    run: causeSnapshot,
  },
  {
    name: 'send and install a snapshot, and fetch the missing leaves',
    covers: ['Peer.Fetch'],
    run: async (driver) => {
      const node = driver.nodes.find(({ id }) => id === away)
      if (node === undefined) throw new Error('no node has missed a snapshot: make one first')
      const { running, turns } = driver.cluster
      const status = () => driver.status(node).catch(() => undefined)
      running.node(away).start()
      await until('the node answers', async () => (await status()) !== undefined)
      // Discards the turns of the node's start, when no request waits for it yet.
      turns.take()
      await until('it has all leaves', async () => {
        const { node: { ready = false } = {}, snapshot, audit } = (await status()) ?? {}
        return ready && typeof snapshot?.lastRestoreMs === 'number' && audit?.missing === null
      })
    },
  },
  {
    name: 'remove old leaves, with the next snapshot',
    covers: [],
    run: async (driver) => {
      const kept = ((await driver.status()).audit?.certified?.size ?? 0) - 1000
      await driver.carry({ '/sys/cluster/auditFrom': kept })
      await causeSnapshot(driver)
    },
  },
  {
    name: 'scrub: snapshot, state, log and leaves',
    covers: ['scrub', 'recovery'],
    before: ({ cluster }) => cluster.running.stop(),
    run: ({ cluster, leader }) =>
      runScript('stalls/scrub.js', [leader.config], { STALLS_FILE: cluster.turns.file }),
  },
]
