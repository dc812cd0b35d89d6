/** One of the clusters that are compared: a real state machine, with the leader's checks, an audit log and receipts. */
import type { Genesis } from '../../../../src/core/approval/index.js'
import { cosign, recordHashHex, renderCheckpoint } from '../../../../src/core/audit/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import { timeSlices } from '../../../../src/base/time-slices.js'
import { serveReceipts } from '../../../../src/server/node/certification/receipts.js'
import { refusalOfSecrets } from '../../../../src/server/node/engine/plain-secrets.js'
import type { NodePort } from '../../../../src/server/node/ports/index.js'
import { sha256OfText } from '../../../../src/core/signing/hash.js'
import {
  decodeDetached,
  detachedDigest,
  encodeDetached,
  renderNote,
  signNote,
} from '../../../../src/core/signing/index.js'
import type { Leaf } from '../../../../src/core/state-machine/audit/leaves.js'
import type { Command, CommandResult } from '../../../../src/core/state-machine/index.js'
import { MemoryAuditLogDisk } from '../../../support/memory-stores.js'
import { factsOf, fieldsOf } from '../../../support/state-machine/audit-harness.js'
import { signerOf } from '../../../support/state-machine/harness.js'
import { Cluster } from '../driver/cluster.js'
import { idOf, messageCommand } from '../driver/commands.js'
import { clusterId } from '../driver/keys.js'
import { nodeSeenBy, type Submit } from '../driver/routes.js'
import type { Message } from '../history.js'
import { withValues } from './history.js'

const anySignature = (): boolean => true
const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

/** A refusal is an answer too. */
function refusalIn(error: unknown): object {
  if (!(error instanceof CountersignError)) throw error
  return { code: error.code, message: error.message, details: error.details }
}

export class Twin {
  readonly cluster: Cluster
  readonly #stem: string
  readonly #entropy: string
  readonly #auditLog = new MemoryAuditLogDisk().open()
  readonly #salts = new Set<string>()
  readonly #unstored: Leaf[]
  #hashes: Record<string, string> = {}

  /** `stem` begins each restricted value. `entropy` stands for the readers' private keys and random numbers. */
  constructor(genesis: Genesis, stem: string, entropy: string) {
    this.cluster = new Cluster(genesis, true)
    this.#stem = stem
    this.#entropy = entropy
    this.#unstored = [...this.cluster.machine.genesisLeaves()]
  }

  readonly isSalt = (hex: string): boolean => this.#salts.has(hex)

  /** Only the signature of a restricted message, and the salt of a part with a restricted value, are unknown to others. */
  commandOf(message: Message, isRestricted: boolean): Submit {
    const { envelope, detached } = messageCommand(this.cluster, withValues(message, this.#stem))
    const mayQuote = isRestricted || message.word === 'check'
    let body = textOf(envelope.body)
    const parts = detached.map((part) => {
      const decoded = decodeDetached(part)
      if (!mayQuote || decoded.kind !== 'ok') return part
      const { bytes, digest } = encodeDetached(decoded.value, this.#draw(textOf(part), 32))
      body = body.replace(detachedDigest(part), digest)
      return bytes
    })
    const signature = isRestricted
      ? Buffer.from(this.#draw(`r ${body}`, 64) + this.#draw(`s ${body}`, 64), 'hex')
      : envelope.signature
    return {
      kind: 'submit',
      envelope: { ...envelope, body: Buffer.from(body), signature },
      detached: parts,
    }
  }

  #draw(purpose: string, digits: number): string {
    const hex = sha256OfText(`${this.#entropy} ${purpose}`).slice(0, digits)
    this.#salts.add(hex)
    return hex
  }

  /** Answers as a leader does (node/engine/submissions.ts). */
  submit(command: Command): CommandResult | null {
    const { machine } = this.cluster
    const found = machine.check(command, anySignature)
    if (found.kind === 'known') return found.result
    const refusal =
      found.kind === 'append' ? refusalOfSecrets(machine, command, anySignature) : found.refusal
    const result: CommandResult | null = refusal
      ? { kind: 'refused', refusal, index: 0, repeated: false }
      : this.#apply(command)
    if (result?.kind !== 'refused') return result
    return { ...result, refusal: machine.reads.explained(command, result.refusal) }
  }

  #apply(command: Command): CommandResult | null {
    const { result, leaves, writes } = this.cluster.apply(command)
    this.#unstored.push(...leaves)
    for (const { key, value } of writes) {
      if (value === null) continue
      // The key of a row in the replay set has the digest of its message, and is only shown hashed.
      const name = key.startsWith('seen/') ? 'seen' : key
      this.#hashes[`record ${name}`] = recordHashHex(key, value)
      const text = textOf(value)
      if (text.includes(this.#stem))
        for (const [, salt = ''] of text.matchAll(/"salt":"(\w+)"/g)) this.#salts.add(salt)
    }
    for (const { bytes } of leaves) {
      // A receipt shows the root of the state, so that is no salt for a leaf.
      const { post, type, ri, k } = fieldsOf(bytes)
      this.#hashes[`leaf ${type} ${ri}/${k}`] = sha256OfText(textOf(bytes).replace(post, ''))
    }
    return result
  }

  /**
   * The hashes of all leaves are public. That of a record can be a neighbour in the proof of an open one, and is a term
   * of the sum that `status` shows as the state digest.
   */
  takeNewHashes(): object {
    const hashes = this.#hashes
    this.#hashes = {}
    return hashes
  }

  preview(caller: string | null, command: Command): Promise<unknown> {
    return nodeSeenBy(this.cluster, caller)
      .read('local', (reads) => reads.preview(command))
      .catch(refusalIn)
  }

  async receipt(
    caller: string | null,
    change: number,
    level: 'certified' | 'promised',
  ): Promise<unknown> {
    await this.#store()
    return nodeSeenBy(this.cluster, caller, this.#receipts())
      .receipt(idOf(change), { level, lineage: true, consistency: 'local' })
      .catch(refusalIn)
  }

  #receipts(): NodePort['receipt'] {
    const { machine, index } = this.cluster
    return serveReceipts({
      machine,
      read: (_, query) => Promise.resolve({ value: query(machine.reads), revision: index }),
      timeSlices,
      checkpoint: () => factsOf(machine).certified?.note ?? null,
      cosigned: { covering: (size) => this.#certify(size) },
      auditLog: this.#auditLog,
      clock: { monotonicMs: () => 0, wallMs: () => machine.logTime, after: () => () => undefined },
      identity: { nodeId: 'node-1', clusterId },
      nodeKey: signerOf('node-1 node'),
      onStored: () => ({ close: () => undefined }),
    })
  }

  /** The voters cosign their tree and the leader appends the checkpoint, until one covers this many leaves. */
  async #certify(wanted: number): Promise<{ size: number; root: Uint8Array; note: string }> {
    const { machine } = this.cluster
    const { origin, size, root, exposedLeaf } = factsOf(machine)
    const text = renderCheckpoint({ origin, size: BigInt(size), root })
    const seconds = BigInt(Math.floor(machine.logTime / 1000))
    const voters = machine.membership().nodes.filter(({ role }) => role === 'voter')
    const cosignatures = voters.map(({ id }) =>
      cosign(text, seconds, { name: `${origin}/node/${id}`, signer: signerOf(`${id} cosigner`) }),
    )
    const note = renderNote({
      text,
      signatures: [signNote(text, origin, signerOf('node-1 log')), ...cosignatures],
    })
    const result = this.#apply({ kind: 'checkpoint', note: Buffer.from(note) })
    await this.#store()
    // Below level 16, the leader certifies once more if the last leaf is one that no receipt should show.
    if (size >= wanted && exposedLeaf !== size - 1) return { size, root, note }
    if (result?.kind !== 'accepted') throw new Error(`No checkpoint covers ${wanted} leaves.`)
    return this.#certify(wanted)
  }

  async #store(): Promise<void> {
    if (this.#auditLog.size === 0) await this.#auditLog.startAt({ size: 0, frontier: [] })
    await this.#auditLog.append(this.#unstored.splice(0))
  }
}
