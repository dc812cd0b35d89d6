/** Whose word the gate needs for "the approval still holds". */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { askMajority, proveVoters } from '../../../src/tasks/pipeline-gate/ask-majority.js'
import {
  checkDeployment,
  deploymentPath,
  type DeploymentEntry,
} from '../../../src/domain/deployments/index.js'
import type { ClusterDirectory, CountersignClient } from '../../../src/client/api/index.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'

const deployment = { artifact: 'shop', target: 'prod', digest: `sha256:${'5'.repeat(64)}` }
const path = deploymentPath(deployment)
const standing = {
  path,
  revision: 10,
  holds: (write: DeploymentEntry) => checkDeployment(write, deployment).kind === 'approved',
}
const approvedAt = (modRevision: number) => ({
  path,
  modRevision,
  content: { kind: 'value', value: deployment },
})
const revokedAt = (modRevision: number) => ({ path, modRevision, content: { kind: 'deleted' } })

interface Node {
  /** What its certificate says, at each handshake of one client. */
  readonly names: readonly (string | null)[]
  /** Its last write of the path, at each read; the last one repeats. */
  readonly reads?: readonly { readonly write: object; readonly revision: number }[]
  readonly ready?: false
}

const holds = [{ write: approvedAt(10), revision: 20 }]
const node = (id: string | null, more: Partial<Node> = {}): Node => ({ names: [id], ...more })
const knowing = (id: string, write: object) => node(id, { reads: [{ write, revision: 20 }] })

/** An address leads to its nodes in turn, and to nobody if it has none. The log of each ends at 20. */
async function outcomeOf(
  addresses: readonly (readonly Node[])[],
  timeoutMs = 60_000,
  approvals = [standing],
) {
  const dialled = addresses.map(() => 0)
  const dial = (address: string, certified: (nodeId: string | null) => void) => {
    const at = Number(address)
    const nodes = addresses[at] ?? []
    const turn = dialled[at] ?? 0
    dialled[at] = turn + 1
    const found = nodes[turn % nodes.length]
    const reads = [...(found?.reads ?? holds)]
    found?.names.forEach((name) => {
      certified(name)
    })
    const client = {
      status: () =>
        found === undefined
          ? Promise.reject(new CountersignError('UNREACHABLE', 'Nobody is there.'))
          : Promise.resolve({ ready: found.ready ?? true, lastIndex: 20 }),
      history() {
        const read = reads.length > 1 ? reads.shift() : reads[0]
        return Promise.resolve({ value: [read?.write], revision: read?.revision })
      },
      close: () => undefined,
    }
    return Promise.resolve(client as unknown as CountersignClient)
  }
  const poll = {
    approvals,
    voters: ['a', 'b', 'c'],
    dial,
    timeoutMs,
    addresses: Object.keys(addresses),
    signal: new AbortController().signal,
  }
  return askMajority(poll).then(
    (dissent) => (dissent === null ? 'holds' : `${dissent.nodeId} knows better`),
    (thrown: unknown) => CountersignError.from(thrown).code,
  )
}

await t.test('a majority of the voters is enough', async (t) => {
  t.equal(await outcomeOf([[node('a')], [], [node('c')]]), 'holds')
  t.equal(await outcomeOf([[node('a'), node('a'), node('b')]]), 'holds', 'behind a balancer')
  t.equal(await outcomeOf([[node('a')], [knowing('b', approvedAt(15))]]), 'holds', 'approved anew')
  const behind = knowing('c', revokedAt(5))
  t.equal(await outcomeOf([[node('a')], [node('b')], [behind]]), 'holds', 'an older revocation')
})

await t.test('one node that knows of a revocation stops it', async (t) => {
  const revoked = revokedAt(15)
  t.equal(await outcomeOf([[node('a')], [node('b')], [knowing('c', revoked)]]), 'c knows better')
  t.equal(await outcomeOf([[node('a')], [node('b')], [knowing('d', revoked)]]), 'd knows better')
  const reads = [
    { write: approvedAt(10), revision: 14 },
    { write: revoked, revision: 20 },
  ]
  t.equal(await outcomeOf([[node('a')], [node('b', { reads })]]), 'b knows better', 'in its log')
})

await t.test('nobody else is a second node', async (t) => {
  const others: Readonly<Record<string, readonly Node[]>> = {
    'nobody there': [],
    'the same node at another address': [node('a')],
    'no voter': [node('d')],
    'an edge': [node(null)],
    'no certificate': [{ names: [] }],
    'two nodes on one connection': [{ names: ['b', 'a'] }],
    'cut off from its leader': [node('b', { ready: false })],
    'before the approval': [knowing('b', approvedAt(3))],
  }
  const checks = Object.entries(others).map(async ([name, nodes]) => {
    t.equal(await outcomeOf([[node('a')], nodes], 50), 'NO_QUORUM', name)
  })
  await Promise.all(checks)
})

await t.test('the voters are those of the receipt, also after a restore', async (t) => {
  const harness = new ReceiptHarness({}, 8)
  harness.tick(60_000)
  const changeId = harness.activated({ '/prod/limit': 1 })
  const client = { listChanges: () => Promise.resolve({ value: [] }) } as never
  const folder = { clusterId: harness.clusterId, restores: [] } as unknown as ClusterDirectory
  const proven = async () =>
    proveVoters(client, await harness.receiptBytes(changeId), folder, harness.trust)
  const members = () => harness.machine.membership().nodes.map(({ id }) => id)
  t.same(await proven(), members())
  harness.restore()
  t.same(await proven(), members())
})

await t.test('each of several approvals must hold, as the images of a release must', async (t) => {
  const reads = [...holds, { write: revokedAt(15), revision: 20 }]
  const nodes = [[node('a')], [node('b')], [node('c', { reads })]]
  t.equal(await outcomeOf(nodes, undefined, [standing]), 'holds')
  t.equal(await outcomeOf(nodes, undefined, [standing, standing]), 'c knows better')
})
