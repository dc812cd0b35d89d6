/**
 * Drives the large cluster for the rows of the benchmark: its clients, its people, and the steps that many rows share.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type { LaunchedNode } from '../../../src/tasks/provisioning/launcher/cluster-file.js'
import { CountersignError } from '../../../src/base/errors.js'
import {
  composeAction,
  composeDecision,
  composePropose,
  connect,
  sign,
  type ConnectOptions,
  type CountersignClient,
  type ProposeInput,
  type SignedMessage,
} from '../../../src/client/api/index.js'
import type { HttpStatusView } from '../../../src/server/api/status-port/status-view.js'
import type { Json } from '../../../src/core/signing/index.js'
import type { BenchPeople, BenchPerson } from '../bench-cluster.js'
import type { LargeCluster } from './large-cluster.js'
import { nextChangeId } from '../../../cluster/testing/harness/change-ids.js'

/** One line of the table. */
export interface Row {
  readonly name: string
  /** The RPCs (`Config.List`), routes (`GET /values`) and jobs that the row exercises. */
  readonly covers: readonly string[]
  /** The number of elections that the row causes on purpose. The default is 0. */
  readonly elections?: number
  /** Preparation, which is not measured. */
  readonly before?: (driver: ClusterDriver) => Promise<unknown>
  /** Rejects when the node has not done the work. */
  readonly run: (driver: ClusterDriver) => Promise<unknown>
}

export type Values = Readonly<Record<string, Json>>
type Terms = Partial<Pick<ProposeInput, 'activate' | 'stages' | 'rationale'>>

const waitMaxMs = 600_000

export const fresh = (prefix = '/prod/fresh/'): string => prefix + randomBytes(6).toString('hex')

export async function until(what: string, holds: () => Promise<boolean> | boolean): Promise<void> {
  const deadline = performance.now() + waitMaxMs
  while (!(await holds())) {
    if (performance.now() > deadline) throw new Error(`waited in vain until ${what}`)
    await delay(100)
  }
}

export class ClusterDriver {
  readonly cluster: LargeCluster
  readonly people: BenchPeople
  readonly client: CountersignClient
  /** The change that a row's `before` has prepared. */
  changeId = ''
  /** Requests go to the leader, because its stalls do the most harm. */
  leader: LaunchedNode
  readonly #clients: CountersignClient[] = []

  constructor(cluster: LargeCluster, people: BenchPeople) {
    this.cluster = cluster
    this.people = people
    this.leader = cluster.running.file.nodes[0] as LaunchedNode
    this.client = this.connect({ addresses: this.nodes.map(({ client }) => client) })
  }

  get nodes(): readonly LaunchedNode[] {
    return this.cluster.running.file.nodes
  }

  get follower(): LaunchedNode {
    return this.nodes.findLast(({ id }) => id !== this.leader.id) as LaunchedNode
  }

  /** Connects to the leader, unless the options name other addresses. */
  connect(options: Partial<ConnectOptions> = {}): CountersignClient {
    const { ca } = this.cluster.running.file
    const client = connect({ addresses: [this.leader.client], ca, deadlineMs: 120_000, ...options })
    this.#clients.push(client)
    return client
  }

  close(): void {
    for (const client of this.#clients) client.close()
  }

  /** Updates `leader`, and returns its term. */
  async findLeader(): Promise<number> {
    let term = 0
    await until('a node leads', async () => {
      for (const node of this.nodes) {
        const status = await this.status(node).catch(() => undefined)
        if (status?.role !== 'leader' || !status.node.ready || status.term < term) continue
        this.leader = node
        term = status.term
      }
      return term > 0
    })
    return term
  }

  async fetch(route: string, how: RequestInit = {}, node = this.leader): Promise<Response> {
    const response = await fetch(`http://${node.status}${route}`, how)
    if (response.ok) return response
    throw new Error(`${route}: ${response.status} ${await response.text()}`)
  }

  async get(route: string, how: RequestInit = {}): Promise<string> {
    return (await this.fetch(route, how)).text()
  }

  async status(node = this.leader): Promise<HttpStatusView> {
    return (await (await this.fetch('/status', {}, node)).json()) as HttpStatusView
  }

  head(person: BenchPerson) {
    const { clusterId, signers } = this.people
    return { clusterId, person, keyId: signers[person].keyId }
  }

  async compose(values: Values, terms: Terms = {}): Promise<ReturnType<typeof composePropose>> {
    const puts = Object.entries(values)
    const base = await Promise.all(puts.map(([path]) => this.#baseOf(path)))
    const ops = puts.map(([path, value]) => ({ action: 'put', path, value }) as const)
    return composePropose({
      changeId: nextChangeId(),
      ...this.head('alice'),
      title: 'Measured',
      ops,
      base,
      ...terms,
    })
  }

  async proposal(values: Values, terms: Terms = {}): Promise<SignedMessage> {
    return sign(await this.compose(values, terms), this.people.signers.alice)
  }

  async propose(values: Values, terms: Terms = {}): Promise<string> {
    const { changeId = '' } = await this.client.propose(await this.proposal(values, terms))
    this.changeId = changeId
    return changeId
  }

  async change(asker: BenchPerson, changeId = this.changeId) {
    return (await this.client.getChange(changeId, { asker })).value
  }

  async approve(changeId = this.changeId): Promise<void> {
    for (const person of ['bob', 'carol'] as const) {
      await until(`${person} has approved`, async () => {
        const change = await this.change(person, changeId)
        const decision = composeDecision({ ...this.head(person), decision: 'approve', change })
        return this.client.decide(sign(decision, this.people.signers[person])).then(
          () => true,
          // A risk report may have arrived in the meantime. Then the approval is repeated.
          (thrown: unknown) => !expect(thrown, 'RISK_CHANGED'),
        )
      })
    }
  }

  async carry(values: Values, terms: Terms = {}): Promise<void> {
    await this.approve(await this.propose(values, terms))
  }

  async act(action: 'withdraw' | 'activate' | 'rollback', changeId = this.changeId): Promise<void> {
    const change = await this.change('alice', changeId)
    const composed = composeAction({ ...this.head('alice'), action, change })
    await this.client[action](sign(composed, this.people.signers.alice))
  }

  async reported(changeId = this.changeId): Promise<void> {
    const has = async () => (await this.change('bob', changeId)).reports.length > 0
    await until('the change has its risk report', has)
  }

  async #baseOf(path: string): Promise<{ readonly path: string; readonly modRevision: number }> {
    const modRevision = await this.client.get(path, { reader: 'tree' }).then(
      ({ value }) => value.modRevision,
      (thrown: unknown) => Number(!expect(thrown, 'UNKNOWN_PATH')),
    )
    return { path, modRevision }
  }
}

/** Rethrows any error that does not have this code. */
export function expect(thrown: unknown, code: string): true {
  if (thrown instanceof CountersignError && thrown.code === code) return true
  throw thrown
}
