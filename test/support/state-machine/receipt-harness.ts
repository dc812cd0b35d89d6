/** A harness that stores its audit log, so that it can issue receipts without a cluster. */
import { timeSlices } from '../../../src/base/time-slices.js'
import { restoreName, stateOldCluster, type OldCluster } from '../../../src/core/approval/index.js'
import { cosign, type Cosigner } from '../../../src/core/audit/index.js'
import { renderSignatureLine, type Signer } from '../../../src/core/signing/index.js'
import { PreviousValues, Receipts } from '../../../src/server/node/certification/receipts.js'
import type { ServedReceiptLevel } from '../../../src/server/node/ports/index.js'
import {
  decodeReceiptFile,
  type Receipt,
  type Trust,
} from '../../../src/core/audit/receipt/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import type { AuditLogStore } from '../../../src/server/storage/index.js'
import { MemoryAuditLogDisk } from '../memory-stores.js'
import { AuditHarness, quorum } from './audit-harness.js'
import { begun, restored, signed } from './restores.js'
import { json, monday, nodeAt, signerOf, type ProposeFields } from './harness.js'

export { founders, quorum } from './audit-harness.js'

export class ReceiptHarness extends AuditHarness {
  #store: AuditLogStore | null = null
  #appended: Promise<unknown> = Promise.resolve()
  #stored = 0
  #witness: Cosigner | null = null

  /** Stores the audit log in `store` instead of memory, from the first leaf on. */
  keepIn(store: AuditLogStore): void {
    this.#store = store
    this.#stored = 0
  }

  /** The names of the restores so far. */
  readonly restores: string[] = []

  /**
   * Restores the cluster from its whole state, on new nodes. With `old` null the reason does not state the old
   * cluster's fate, as in older builds.
   */
  restore(old: OldCluster | null = 'gone', by: readonly string[] = quorum): void {
    const epoch = begun(this, by, old === null ? 'Fire' : stateOldCluster('Fire', old))
    this.restores.push(restoreName(signed(epoch.body, []), epoch.body))
    restored(this, epoch)
    this.#store = null
    this.#stored = 0
    this.certify()
  }

  /** Certifies the current tree, by default with the nodes in `majority`. */
  certify(fields: Parameters<AuditHarness['checkpointCommand']>[0] = {}): void {
    const { result } = this.apply(this.checkpointCommand(fields))
    if (result?.kind !== 'accepted') throw new Error(JSON.stringify(result))
  }

  /**
   * Has alice propose these values, bob and carol approve them and the nodes certify the log. Returns the change's id.
   */
  activated(set: ProposeFields['set'], fields: Partial<ProposeFields> = {}): string {
    const { changeId } = this.carry({ by: 'alice', ...(set && { set }), ...fields }, quorum)
    this.certify()
    return changeId
  }

  /** Activates new paths, then deletes them by a change of kind `rollback`. Returns the id of the first change. */
  undone(set: NonNullable<ProposeFields['set']>): string {
    const changeId = this.activated(set)
    const target = { changeId, contentDigest: this.change(changeId).contentDigest }
    const deleted = Object.fromEntries(Object.keys(set).map((path) => [path, null]))
    this.activated(deleted, { kind: 'rollback', target })
    return changeId
  }

  async receiptBytes(
    changeId: string,
    level: ServedReceiptLevel = 'certified',
    lineage = false,
  ): Promise<Uint8Array> {
    const found = this.machine.reads.evidence(changeId, lineage)
    if (found.kind === 'refused') throw CountersignError.fromRefusal(found.refusal)
    if (found.kind === 'stood') {
      return new PreviousValues(await this.#auditLog()).compose(found.evidence)
    }
    return (await this.#receipts()).compose(found.evidence, level)
  }

  async nodesProof(): Promise<Uint8Array> {
    return (await this.#receipts()).composeNodes(this.machine.nodesEvidence())
  }

  /** Adds one node and removes another, each by an approved change. `signers` certify both, and all that follows. */
  replaceByChanges(old: string, added: string, signers: readonly string[]): void {
    this.majority = signers
    this.activated({ [`/sys/nodes/${added}`]: json(nodeAt(added, 7200 + (this.index % 30_000))) })
    this.activated({ [`/sys/nodes/${old}`]: null })
  }

  async #receipts(): Promise<Receipts> {
    return new Receipts({
      timeSlices,
      checkpoint: (asked) => this.#noteOf(asked),
      cosigned: { covering: () => Promise.resolve(null) },
      auditLog: await this.#auditLog(),
      clock: impatient(),
      identity: { nodeId: 'node-1', clusterId: this.clusterId },
      nodeKey: signerOf('node-1 node'),
      onStored: () => ({ close: () => undefined }),
    })
  }

  async receipt(changeId: string, level?: ServedReceiptLevel, lineage = false): Promise<Receipt> {
    const decoded = decodeReceiptFile(await this.receiptBytes(changeId, level, lineage))
    if (decoded.kind === 'refused') throw new Error(decoded.why)
    if (decoded.value.kind !== 'receipt') throw new Error(`it is of kind ${decoded.value.kind}`)
    return decoded.value.receipt
  }

  /** Makes this witness cosign every certified checkpoint. */
  witnessBy(name: string, signer: Signer): void {
    this.#witness = { name, signer }
  }

  #noteOf(level: ServedReceiptLevel): string | null {
    const note = this.machine.audit()?.certified?.note ?? null
    if (level === 'certified' || note === null) return note
    if (this.#witness === null) return null
    const text = note.slice(0, note.lastIndexOf('\n\n') + 1)
    return note + renderSignatureLine(cosign(text, 1_767_600_000n, this.#witness))
  }

  get trust(): Trust {
    return { kind: 'genesis', clusterId: this.clusterId, restores: this.restores }
  }

  /** Receipts that are asked for together must not append the same leaves twice. */
  #auditLog(): Promise<AuditLogStore> {
    const store = this.#appended.then(() => this.#appendLeaves())
    this.#appended = store
    return store
  }

  async #appendLeaves(): Promise<AuditLogStore> {
    if (this.#store === null) {
      this.#store = new MemoryAuditLogDisk().open()
      await this.#store.startAt({ size: 0, frontier: [] })
    }
    const leaves = this.leaves.slice(this.#stored)
    this.#stored += leaves.length
    await this.#store.append(leaves)
    return this.#store
  }
}

/** Returns a clock that jumps ahead to each timer. */
function impatient() {
  let now = 0
  return {
    monotonicMs: () => now,
    wallMs: () => monday + now,
    after(ms: number, callback: () => void) {
      const waiting = setImmediate(() => {
        now += ms
        callback()
      })
      return () => {
        clearImmediate(waiting)
      }
    },
  }
}
