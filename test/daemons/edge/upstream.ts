/** Whoever is above an edge: a node whose audit log and receipts are those of a signed world. */
import type { Test } from 'tap'
import { proveConsistency } from '../../../src/audit/index.js'
import { startEdge, type Edge, type EdgeOptions } from '../../../src/daemons/edge/index.js'
import type { NodeStatus } from '../../../src/node/ports/index.js'
import { encodeCanonical, type Json } from '../../../src/signing/index.js'
import type { FakeNode } from '../../support/fake-cluster.js'
import { grpcHarness, type GrpcHarness } from '../../support/grpc-harness.js'
import { NaiveTree } from '../../support/naive-tree.js'
import { minute } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'

export interface Upstream extends GrpcHarness {
  readonly node: FakeNode
  readonly address: string
  readonly harness: ReceiptHarness
  /** False: it answers no question for its latest checkpoint. */
  showsCheckpoint: boolean
  /** Something takes effect, certified; its revision. */
  write(path: string, value: Json): number
}

/** Worlds in which the same has happened have the same log. */
export function newHarness(): ReceiptHarness {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  return harness
}

export async function upstream(t: Test, harness = newHarness()): Promise<Upstream> {
  const on = await grpcHarness(t, { harness, size: 1 })
  const [node] = on.cluster.nodes
  const [address] = on.addresses
  if (node === undefined || address === undefined) throw new Error('no node')
  node.receipt = (changeId, { level }) => harness.receiptBytes(changeId, level)
  const status = node.status.bind(node)
  node.status = (): NodeStatus => {
    const certified = harness.machine.audit()?.certified ?? null
    const audit = { size: 0, flushed: 0, missing: null, differing: [] }
    return { ...status(), audit: { ...audit, certified: certified && { ...certified, ageMs: 0 } } }
  }
  Object.defineProperty(node, 'audit', {
    value: {
      upToDate: () => Promise.resolve(),
      checkpoint: () =>
        setup.showsCheckpoint ? (harness.machine.audit()?.certified?.note ?? null) : null,
      consistency: (from: number, to: number) => {
        const tree = new NaiveTree(harness.leaves.map(({ bytes }) => bytes))
        const isHeld = to <= harness.leaves.length
        return Promise.resolve(
          isHeld ? proveConsistency(BigInt(from), BigInt(to), tree.read) : null,
        )
      },
    },
  })
  if (harness.machine.audit()?.certified === null) harness.certify()
  const setup: Upstream = {
    ...{ ...on, node, address, harness, showsCheckpoint: true },
    write(path, value) {
      const changeId = harness.activated({ [path]: value })
      on.cluster.deliver()
      return harness.machine.reads.change(changeId)?.activation?.index ?? 0
    },
  }
  return setup
}

export interface EdgeHarness {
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
  harness: ReceiptHarness,
  options: Pick<EdgeOptions, 'join' | 'directory'> & Partial<EdgeOptions>,
): Promise<EdgeHarness> {
  const alarms: string[] = []
  let completions = 0
  const edge = await startEdge({
    genesis: encodeCanonical(harness.genesis as unknown as Json),
    level: 'certified',
    http: { listen: '127.0.0.1:0', callers: 'loopback' },
    grpc: { listen: '127.0.0.1:0', tls: 'plaintext' },
    wallMs: () => harness.now,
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
