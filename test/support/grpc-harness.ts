/** A FakeCluster with gRPC servers on loopback, and a client. All of them are closed when the test ends. */
import type { Test } from 'tap'
import { startApi, type Api, type ApiLimits } from '../../src/server/api/grpc/index.js'
import {
  composePropose,
  connect,
  readCurrent,
  sign,
  type CountersignClient,
  type ProposedOp,
  type SignedMessage,
} from '../../src/client/api/index.js'
import { signerOf } from './state-machine/harness.js'
import { FakeCluster, type FakeClusterOptions, type FakeNode } from './fake-cluster.js'

export interface GrpcHarness {
  readonly cluster: FakeCluster
  readonly client: CountersignClient
  /** The client address of each node, in order. */
  readonly addresses: readonly string[]
  readonly apis: readonly Api[]
  /** Starts the client port of a node again, on its old address. */
  restart(node: FakeNode): Promise<Api>
  propose(by: string, ops: readonly ProposedOp[]): Promise<SignedMessage>
}

export async function grpcHarness(
  t: Test,
  options: FakeClusterOptions & {
    readonly limits?: Partial<ApiLimits>
    readonly deadlineMs?: number
    readonly watchSilenceMs?: number
  } = {},
): Promise<GrpcHarness> {
  const cluster = new FakeCluster(options)
  const limits = { stopGraceMs: 100, watchProgressMs: 50, ...options.limits }
  const start = async (node: FakeNode): Promise<Api> => {
    const listen = node.clientAddress === '' ? '127.0.0.1:0' : node.clientAddress
    const api = await startApi({ node, listen, tls: 'plaintext', limits })
    node.clientAddress = api.address
    t.teardown(() => api.stop())
    return api
  }
  const apis: Api[] = []
  for (const node of cluster.nodes) apis.push(await start(node))
  const addresses = cluster.nodes.map(({ clientAddress }) => clientAddress)
  const client = connect({
    addresses,
    plaintext: true,
    deadlineMs: options.deadlineMs ?? 30_000,
    ...(options.watchSilenceMs === undefined ? {} : { watchSilenceMs: options.watchSilenceMs }),
  })
  t.teardown(() => {
    client.close()
  })
  return {
    cluster,
    client,
    addresses,
    apis,
    restart: start,
    propose: async (by, ops) => proposal(client, cluster, by, ops),
  }
}

export async function proposal(
  client: CountersignClient,
  cluster: FakeCluster,
  by: string,
  ops: readonly ProposedOp[],
): Promise<SignedMessage> {
  const { base } = await readCurrent(
    client,
    ops.map(({ path }) => path),
  )
  const signer = signerOf(by)
  const composed = composePropose({
    clusterId: cluster.harness.clusterId,
    person: by,
    keyId: signer.keyId,
    title: 'A change',
    ops,
    base,
  })
  return sign(composed, signer)
}
