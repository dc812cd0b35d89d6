/** Whoever is above an edge: a node whose audit log and receipts are those of a signed world. */
import type { Test } from 'tap'
import { proveConsistency } from '../../../src/audit/index.js'
import { startEdge, type Edge, type EdgeOptions } from '../../../src/daemons/edge/index.js'
import type { NodeStatus } from '../../../src/node/ports/index.js'
import { encodeCanonical, type Json } from '../../../src/signing/index.js'
import type { FakeNode } from '../../support/fake-cluster.js'
import { stage, type Stage } from '../../support/grpc-harness.js'
import { NaiveTree } from '../../support/naive-tree.js'
import { minute } from '../../support/state-machine/harness.js'
import { ReceiptWorld } from '../../support/state-machine/receipt-harness.js'

export interface Above extends Stage {
  readonly node: FakeNode
  readonly address: string
  readonly world: ReceiptWorld
  /** False: it answers no question for its latest checkpoint. */
  showsCheckpoint: boolean
  /** Something takes effect, certified; its revision. */
  write(path: string, value: Json): number
}

/** Worlds in which the same has happened have the same log. */
export function youngWorld(): ReceiptWorld {
  const world = new ReceiptWorld()
  world.tick(minute)
  return world
}

export async function above(t: Test, world = youngWorld()): Promise<Above> {
  const on = await stage(t, { world, size: 1 })
  const [node] = on.cluster.nodes
  const [address] = on.addresses
  if (node === undefined || address === undefined) throw new Error('no node')
  node.receipt = (changeId, { level }) => world.receiptBytes(changeId, level)
  const status = node.status.bind(node)
  node.status = (): NodeStatus => {
    const certified = world.machine.audit()?.certified ?? null
    const audit = { size: 0, flushed: 0, missing: null, differing: [] }
    return { ...status(), audit: { ...audit, certified: certified && { ...certified, ageMs: 0 } } }
  }
  Object.defineProperty(node, 'audit', {
    value: {
      upToDate: () => Promise.resolve(),
      checkpoint: () =>
        scene.showsCheckpoint ? (world.machine.audit()?.certified?.note ?? null) : null,
      consistency: (from: number, to: number) => {
        const tree = new NaiveTree(world.leaves.map(({ bytes }) => bytes))
        const isHeld = to <= world.leaves.length
        return Promise.resolve(
          isHeld ? proveConsistency(BigInt(from), BigInt(to), tree.read) : null,
        )
      },
    },
  })
  if (world.machine.audit()?.certified === null) world.certify()
  const scene: Above = {
    ...{ ...on, node, address, world, showsCheckpoint: true },
    write(path, value) {
      const changeId = world.activated({ [path]: value })
      on.cluster.deliver()
      return world.machine.reads.change(changeId)?.activation?.index ?? 0
    },
  }
  return scene
}

export interface EdgeStage {
  readonly edge: Edge
  readonly alarms: string[]
  /** How often it was told that there is a whole configuration. */
  completions(): number
  /** Status and body of an answer. */
  get(path: string, headers?: Record<string, string>): Promise<readonly [number, unknown]>
}

/** An edge of this world's cluster; it stops at the end of the test, or before. */
export async function edgeBelow(
  t: Test,
  world: ReceiptWorld,
  options: Pick<EdgeOptions, 'join' | 'directory'> & Partial<EdgeOptions>,
): Promise<EdgeStage> {
  const alarms: string[] = []
  let completions = 0
  const edge = await startEdge({
    genesis: encodeCanonical(world.genesis as unknown as Json),
    level: 'certified',
    http: { listen: '127.0.0.1:0', callers: 'loopback' },
    grpc: { listen: '127.0.0.1:0', tls: 'plaintext' },
    wallMs: () => world.now,
    completed: () => {
      completions += 1
    },
    alarmed: ({ kind }) => alarms.push(kind),
    failed: (error) => {
      throw error
    },
    pace: { checkpointEveryMs: 20, followAgainMs: 10 },
    ...options,
  })
  t.teardown(() => edge.stop())
  return {
    ...{ edge, alarms, completions: () => completions },
    async get(path, headers = {}) {
      const answer = await fetch(`${edge.url}${path}`, { headers })
      const text = await answer.text()
      return [answer.status, text === '' ? null : (JSON.parse(text) as unknown)]
    },
  }
}
