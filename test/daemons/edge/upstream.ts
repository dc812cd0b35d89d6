/** The upstream of an edge: a fake node that serves the audit log and receipts of a ReceiptHarness. */
import type { Test } from 'tap'
import { proveConsistency } from '../../../src/core/audit/index.js'
import { startEdge, type Edge, type EdgeOptions } from '../../../src/daemons/edge/index.js'
import type { NodeStatus } from '../../../src/server/node/ports/index.js'
import type { ApiLimits } from '../../../src/server/api/grpc/index.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import type { FakeNode } from '../../support/fake-cluster.js'
import { grpcHarness, type GrpcHarness } from '../../support/grpc-harness.js'
import { NaiveTree } from '../../support/naive-tree.js'
import { minute } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'

export interface Upstream extends GrpcHarness {
  readonly node: FakeNode
  readonly address: string
  readonly harness: ReceiptHarness
  /** If false, the node has no checkpoint to return. */
  showsCheckpoint: boolean
  /** Activates and certifies a change, and returns its revision. */
  write(path: string, value: Json): number
}

/** Harnesses are deterministic: the same calls give the same log. */
export function newHarness(): ReceiptHarness {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  return harness
}

export async function upstream(
  t: Test,
  harness = newHarness(),
  limits: Partial<ApiLimits> = {},
): Promise<Upstream> {
  const on = await grpcHarness(t, { harness, limits, size: 1 })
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
    ...on,
    node,
    address,
    harness,
    showsCheckpoint: true,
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
  /** How often the edge has reported a complete configuration. */
  completions(): number
  /** Returns the status and body of a GET request. */
  get(path: string, headers?: Record<string, string>): Promise<readonly [number, unknown]>
}

/** Starts an edge for the harness's cluster, and stops it when the test ends. */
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
    edge,
    alarms,
    completions: () => completions,
    async get(path, headers = {}) {
      const answer = await fetch(`${edge.url}${path}`, { headers })
      const text = await answer.text()
      return [answer.status, text === '' ? null : (JSON.parse(text) as unknown)]
    },
  }
}
