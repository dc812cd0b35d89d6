/** A real state machine with real signatures and receipts, behind the real gRPC server and its read filter. */
import type { Op } from '../../../../../src/core/approval/index.js'
import {
  generateIdentity,
  sealValue,
  type ClusterDirectory,
} from '../../../../../src/client/api/index.js'
import { startApi, type Api } from '../../../../../src/server/api/grpc/index.js'
import { encodeCanonical } from '../../../../../src/core/signing/index.js'
import { FakeCluster } from '../../../../support/fake-cluster.js'
import { withEmergencies } from '../../../../support/state-machine/emergencies.js'
import {
  day,
  json,
  minute,
  outcome,
  person,
  type ProposeFields,
} from '../../../../support/state-machine/harness.js'
import { quorum, ReceiptHarness } from '../../../../support/state-machine/receipt-harness.js'
import type { Writes } from '../sim-log.js'
import { firstScopeOf, folderOf, isLayout, services, storedText } from './readers.js'

export const identities = new Map(
  await Promise.all(services.map(async (name) => [name, await generateIdentity()] as const)),
)
const recipientOf = (name: string): string => identities.get(name)?.recipient ?? ''

export function serviceDocuments(
  name: string,
  scope: readonly string[],
): NonNullable<ProposeFields['set']> {
  return {
    [`/sys/people/${name}`]: json(person(name, { kind: 'service', scope })),
    [`/sys/services/${name}`]: { name, reads: scope, calls: [], recipient: recipientOf(name) },
  }
}

export class Cluster {
  readonly harness: ReceiptHarness
  readonly genesis: Uint8Array
  readonly #nodes: FakeCluster
  /** An inverse must have the same ciphertext. */
  readonly #sealed = new Map<string, Op>()
  #api: Api | undefined
  #queue: Promise<unknown> = Promise.resolve()

  constructor(level: number) {
    const prod = {
      bake: { for: '1d', overlap: 'allow' },
      rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
    } as const
    const harness = (this.harness = new ReceiptHarness({ ...withEmergencies, prod }, level))
    this.genesis = encodeCanonical(json(harness.genesis))
    // A replica also ends a temporary value by its own clock, which must not be ahead of the log's.
    harness.tickTo(Date.now() + 60 * minute)
    for (const name of services) {
      const key = { ...harness.newKey(name), uses: ['report'] }
      const documents = serviceDocuments(name, firstScopeOf(name))
      const set = { [`/sys/keys/${key.keyId}`]: json(key), ...documents }
      harness.carry({ by: 'alice', set }, quorum)
      harness.acknowledge(name)
    }
    this.#nodes = new FakeCluster({ harness, size: 1 })
    this.#nodes.first.receipt = (changeId, asked) =>
      this.#inTurn(() => harness.receiptBytes(changeId, asked.level, asked.lineage))
  }

  get address(): string {
    return this.#nodes.first.clientAddress
  }

  /** A reader takes from its cluster folder what it trusts. */
  get folder(): ClusterDirectory {
    const { clusterId, genesis } = this.harness
    return {
      directory: '',
      clusterId,
      name: genesis.name,
      ca: '',
      caNow: () => '',
      nodes: [],
      restores: [],
      genesis,
      genesisBytes: this.genesis,
    }
  }

  async start(): Promise<void> {
    const node = this.#nodes.first
    // A node gives up waiting for a receipt after two intervals, which a busy machine must not cause.
    const limits = { stopGraceMs: 0, watchProgressMs: 2000 }
    this.#api = await startApi({ node, listen: '127.0.0.1:0', tls: 'plaintext', limits })
    node.clientAddress = this.#api.address
  }

  async stop(): Promise<void> {
    await this.#api?.stop()
  }

  /** Proposes or revises a change. Returns its state, or the code of the refusal. */
  propose(fields: Omit<ProposeFields, 'by'>, staysOpen = false): string {
    const { harness } = this
    const { changeId = harness.newChangeId() } = fields
    const isSecret = (op: Op): boolean =>
      'sealed' in op || harness.machine.reads.get(op.path, 'tree')?.content.kind === 'sealed'
    // The histories roll secrets back like other values, so their authors say that the old ones still work.
    const keeps = fields.standing === undefined && fields.ops?.some(isSecret) === true
    const rollback = keeps && { rollback: { plan: 'inverse' } as const }
    const proposal = { ...rollback, ...fields, changeId, by: 'alice' }
    const isNew = harness.state(changeId) === 'none'
    const state = outcome(isNew ? harness.propose(proposal) : harness.revise(changeId, proposal))
    return state === 'OPEN' && !staysOpen ? this.approve(changeId) : state
  }

  /** A change that cannot take effect now is withdrawn, so that it does not do so during a later step. */
  approve(changeId: string): string {
    const { harness } = this
    let state = 'OPEN'
    for (const by of quorum) if (state === 'OPEN') state = outcome(harness.approve(by, changeId))
    if (harness.state(changeId) === 'APPROVED') harness.withdraw('alice', changeId)
    return state
  }

  /** Proposes a standing approval whose one choice is these values. Returns its name. */
  allow(ops: readonly Op[]): string {
    const choice = ops.flatMap((op) => ('value' in op ? { path: op.path, values: [op.value] } : []))
    const terms = {
      people: ['alice'],
      groups: [],
      until: this.harness.now + day,
      perDay: 1,
      stages: 'none',
    }
    this.propose({ kind: 'policy', set: { '/sys/standing/it': { ...terms, choices: [choice] } } })
    return 'it'
  }

  /** Runs `apply`, certifies the log, and tells the watches. */
  publish<T>(apply: () => Promise<T>): Promise<T> {
    return this.#inTurn(async () => {
      const result = await apply()
      this.harness.apply(this.harness.checkpointCommand())
      this.#nodes.deliver()
      return result
    })
  }

  /** The harness stores its log while it makes a receipt, so nothing else may happen meanwhile. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(work)
    this.#queue = done.catch(() => undefined)
    return done
  }

  opsOf(writes: Writes): Promise<readonly Op[]> {
    const paths = [...writes.keys()].sort()
    return Promise.all(paths.map((path) => this.#opOf(path, writes.get(path) ?? null)))
  }

  async #opOf(path: string, value: string | null): Promise<Op> {
    if (value === null) return { action: 'delete', path }
    if (isLayout(path)) {
      const order = { '': value.split(','), ...(value.includes('vault') && { '/vault': ['key'] }) }
      return { action: 'put', path, value: { order } }
    }
    const text = storedText(path, value)
    if (!/^(secret|foreign|binary)/.test(value))
      return { action: 'put', path, value: value === 'null' ? null : text }
    const isForeign = value.startsWith('foreign')
    const name = services.find((one) => path.startsWith(folderOf(one)) !== isForeign) ?? ''
    const bytes = Buffer.from(value.startsWith('binary') ? `\xff${text}` : text, 'latin1')
    const op = this.#sealed.get(text) ?? {
      action: 'put',
      path,
      sealed: await sealValue(path, bytes, [{ name, recipient: recipientOf(name) }]),
    }
    this.#sealed.set(text, op)
    return op
  }
}
