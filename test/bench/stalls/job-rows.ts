/** The rows for background jobs and operator actions. The last row stops the cluster. */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { runProgram } from '../../../cluster/harness/program.js'
import { runBeside } from './large-cluster.js'
import { fresh, until, type Row, type Scene } from './scene.js'

async function run(scene: Scene, ...words: readonly string[]): Promise<void> {
  const { directory } = scene.cluster.running.file
  const { code, stderr } = await runProgram([...words, '--dir', directory, '--timeout', '60s'])
  if (code !== 0) throw new Error(stderr)
}

/** Writes until the leader has begun a snapshot, and waits for its end. */
async function causeSnapshot(scene: Scene): Promise<void> {
  const { index } = (await scene.status()).snapshot
  const isSaved = async (): Promise<boolean> => (await scene.status()).snapshot.index > index
  while (!(await scene.status()).snapshot.isSaving && !(await isSaved())) {
    // Snapshots are triggered by log bytes, and a long reason adds bytes with the least work.
    const rationale = randomBytes(450_000).toString('hex')
    await scene.act('withdraw', await scene.propose({ [fresh()]: 1 }, { rationale }))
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
    run: (scene) => run(scene, 'transfer', '--to', scene.follower.id),
    elections: 1,
  },
  {
    name: 'make a snapshot',
    covers: ['snapshots', 'stores'],
    before: (scene) => {
      away = scene.follower.id
      return scene.cluster.running.node(away).stop()
    },
    run: causeSnapshot,
  },
  {
    name: 'send and install a snapshot, and fetch the missing leaves',
    covers: ['Peer.Fetch'],
    run: async (scene) => {
      const node = scene.nodes.find(({ id }) => id === away)
      if (node === undefined) throw new Error('no node has missed a snapshot: make one first')
      const { running, turns } = scene.cluster
      const status = () => scene.status(node).catch(() => undefined)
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
    run: async (scene) => {
      const kept = ((await scene.status()).audit?.certified?.size ?? 0) - 1000
      await scene.carry({ '/sys/cluster/auditFrom': kept })
      await causeSnapshot(scene)
    },
  },
  {
    name: 'scrub: snapshot, state, log and leaves',
    covers: ['scrub', 'recovery'],
    before: ({ cluster }) => cluster.running.stop(),
    run: ({ cluster, leader }) =>
      runBeside('scrub.js', [leader.config], { STALLS_FILE: cluster.turns.file }),
  },
]
