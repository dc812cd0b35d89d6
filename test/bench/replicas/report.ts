/**
 * `npm run bench -- --units`: many replicas report through edges during a rollout whose stages wait for them. It measures
 * what that costs each node, and how many log entries a stage takes.
 */
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { startServer, type ServerProcess } from '../../../cluster/testing/harness/server-process.js'
import type { Stage } from '../../../src/core/approval/index.js'
import {
  composeDecision,
  composePropose,
  readCurrent,
  sign,
} from '../../../src/client/api/index.js'
import { progress, type BenchFlags } from '../command-line.js'
import { cores, cpuSeconds } from '../cost.js'
import { entriesBetween } from './entries.js'
import { prefix, report, statusOf } from './fleet.js'

const full = { units: 10_000, edges: 4, seconds: 20 }
const quick = { units: 1_000, edges: 2, seconds: 5 }
const waitMsMax = 300_000

type Edge = ServerProcess & { readonly url: string }

const rule = {
  id: 'fleet',
  paths: [`${prefix}**`],
  bake: { for: '15m', reports: { from: ['operators'], applied: 100 } },
  rollback: {
    plan: 'inverse',
    by: [
      { count: 2, group: 'detectors' },
      { count: 1, group: 'operators' },
    ],
  },
}

export async function runReplicas(flags: BenchFlags): Promise<number> {
  const size = flags.quick === true ? quick : full
  const harness = await ProcessCluster.open({ environment: { COUNTERSIGN_LOG_LEVEL: 'warn' } })
  const edges: Edge[] = []
  try {
    await harness.carry('A rule for the fleet', {
      '/sys/policies/fleet': { format: 1, rules: [rule] },
    })
    while (edges.length < size.edges) edges.push(await startEdge(harness, edges.length))
    const figures = await measure(harness, edges, size)
    progress('')
    if (flags.json === true) console.log(JSON.stringify({ cores, ...size, ...figures }))
    else print(size, figures)
    return 0
  } finally {
    await Promise.all(edges.map((edge) => edge.kill('SIGTERM')))
    await harness.close()
  }
}

async function startEdge(harness: ProcessCluster, number: number): Promise<Edge> {
  const { directory } = harness
  const place = ['--data', path.join(directory, `edge-${number}`), '--http', '127.0.0.1:0']
  const edge: Edge = await startServer(['edge', '--dir', directory, '--as', 'alice', ...place])
  await harness.until(
    'an edge',
    () => statusOf(edge.url),
    ({ ready }) => ready,
    waitMsMax,
  )
  return edge
}

type Figures = Awaited<ReturnType<typeof measure>>

async function measure(harness: ProcessCluster, edges: readonly Edge[], size: typeof full) {
  const pids = harness.cluster.nodes.map(({ pid }) => pid ?? 0)
  const wait = (): Promise<void> => delay(size.seconds * 1000)
  progress('idle')
  // A node that has just started is still compiling, which would flatter the figures above idle.
  await wait()
  const idle = await sharesDuring(pids, wait)
  const stop = new AbortController()
  let isCounting = false
  const names = Array.from({ length: size.units }, (_, n) => `unit-${n}`)
  const fleet = Promise.all(
    edges.map(({ url }, at) => {
      const own = names.filter((_name, n) => n % edges.length === at)
      return report(url, own, stop.signal, () => isCounting)
    }),
  )
  async function underLoad() {
    progress(`${size.units} units report`)
    await wait()
    const steady = await sharesDuring(pids, wait)
    progress('they count their requests')
    isCounting = true
    await wait()
    const counting = await sharesDuring(pids, wait)
    progress('a rollout')
    const rollout = await sharesDuring(pids, () => rollOut(harness, size))
    stop.abort()
    const nodes = harness.cluster.nodes.map(({ id }, at) => {
      const own = idle.shares[at] ?? 0
      const above = ({ shares }: Pick<typeof idle, 'shares'>): number => (shares[at] ?? 0) - own
      return {
        id,
        idle: own,
        steady: above(steady),
        counting: above(counting),
        rollout: above(rollout),
      }
    })
    const logUrl = `http://${harness.cluster.file.nodes[0]?.status ?? ''}/tlog`
    const entries = await entriesBetween(logUrl, rollout.value)
    return { nodes, rolloutSeconds: rollout.seconds, entries }
  }
  try {
    return (await Promise.all([underLoad(), fleet]))[0]
  } finally {
    stop.abort()
  }
}

/** Returns the share of a core that each process has used during the work. */
async function sharesDuring<T>(pids: readonly number[], work: () => Promise<T>) {
  const before = pids.map(cpuSeconds)
  const beginMs = performance.now()
  const value = await work()
  const seconds = (performance.now() - beginMs) / 1000
  const shares = pids.map((pid, at) => (cpuSeconds(pid) - (before[at] ?? 0)) / seconds)
  return { value, seconds, shares }
}

/** Resolves when every replica has the change. Returns the log index at which each stage began. */
async function rollOut(harness: ProcessCluster, { seconds, units }: typeof full) {
  const { client } = harness
  const early = [1, 10, 50].map((share) => ({ share, bake: `${seconds}s` }))
  const changeId = await activated(harness, [...early, { share: 100, bake: '15m' }])
  const deadlineMs = performance.now() + waitMsMax
  for (;;) {
    await delay(2000)
    const moves = (await client.getChange(changeId)).value.rollout?.moves ?? []
    const isLate = performance.now() > deadlineMs
    if (moves.length <= early.length && !isLate) continue
    const [adoption] = (await client.adoption({ changeIds: [changeId] })).value
    if (adoption?.applied === units) {
      return moves.map(({ index }) => index)
    }
    if (isLate) throw new Error(`The rollout did not end: ${JSON.stringify(adoption)}`)
  }
}

async function activated(harness: ProcessCluster, stages: readonly Stage[]): Promise<string> {
  const { client } = harness
  const authorOf = async (person: string) => {
    const signer = await harness.signerOf(person)
    const head = { clusterId: harness.cluster.file.clusterId, person, keyId: signer.keyId }
    return { signer, head }
  }
  const alice = await authorOf('alice')
  const ops = [{ action: 'put', path: `${prefix}timeout_ms`, value: 500 }] as const
  const { base } = await readCurrent(client, [ops[0].path])
  const composed = composePropose({ ...alice.head, title: 'Set the timeout', base, ops, stages })
  const { changeId } = composed.body
  await client.propose(sign(composed, alice.signer))
  for (const person of ['bob', 'carol']) {
    const { signer, head } = await authorOf(person)
    const { value: change } = await client.getChange(changeId, { asker: person })
    await client.decide(sign(composeDecision({ ...head, decision: 'approve', change }), signer))
  }
  return changeId
}

function print({ units, edges }: typeof full, { nodes, entries, rolloutSeconds }: Figures): void {
  const percent = (share: number): string => `${(share * 100).toFixed(1)} %`.padStart(12)
  const rows = nodes.map(
    ({ id, idle, steady, counting, rollout }) =>
      id.padEnd(16) + [idle, steady, counting, rollout].map(percent).join(''),
  )
  const stages = entries.map((counts, at) => {
    const all = Object.values(counts).reduce((sum, count) => sum + count, 0)
    const kinds = Object.entries(counts).map(([kind, count]) => `${count} ${kind}`)
    return `log entries of stage ${at + 1}: ${all} (${kinds.join(', ')})`
  })
  console.log(`${cores} cores, Node ${process.version}; ${units} units report through ${edges} edges to three nodes; \
a rollout of ${rolloutSeconds.toFixed(0)} s

share of a core         idle   + reports with counts   + rollout
${rows.join('\n')}

${stages.join('\n')}`)
}
