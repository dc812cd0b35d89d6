/** Serves the audit log (a Merkle tree): its checkpoint signed by a quorum, its files, and this copy's status. */
import { cosignedAt } from '../../../core/audit/index.js'
import { nodesProofName } from '../../../core/audit/receipt/index.js'
import { maxOf } from '../../../base/lists.js'
import {
  parseNote,
  renderNote,
  type Note,
  type NoteSignature,
} from '../../../core/signing/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { AuditFacts, CertifiedCheckpoint } from '../../../core/state-machine/index.js'
import type { AuditLogStore, SnapshotStore } from '../../storage/index.js'
import type { AuditLogFacts, AuditPort, Clock, DifferingNode } from '../ports/index.js'
import type { CheckpointWait } from './checkpoint-wait.js'
import { voterKeys, type Cosignatures } from './cosignatures.js'
import type { Witnesses } from './witnesses.js'

interface AuditParts {
  readonly note: Pick<NoteRefresher, 'of'>
  readonly checkpointWait: Pick<CheckpointWait, 'wait'>
  readonly differing: readonly DifferingNode[]
}

const snapshotPiece = /^snapshot\/([1-9]\d{0,14})\/(0|[1-9]\d{0,6})$/
const pieceBytes = 1024 * 1024

export class AuditView implements AuditPort {
  readonly #machine: Pick<Machine, 'audit'>
  readonly #store: AuditLogStore
  readonly #snapshots: Pick<SnapshotStore, 'latest' | 'whole' | 'read'> | undefined
  readonly #clock: Clock
  readonly #nodeAudit: AuditParts
  readonly #witnesses: Pick<Witnesses, 'joined' | 'latest'>
  readonly #nodesProof: (() => Promise<Uint8Array>) | undefined
  /** Snapshots from `minIndex` on have all their later leaves, until more than `entriesFrom` are pruned. */
  #usable = { entriesFrom: 0, minIndex: 0 }

  constructor(parts: {
    readonly machine: Pick<Machine, 'audit'>
    readonly auditLog: AuditLogStore
    readonly snapshotStore?: Pick<SnapshotStore, 'latest' | 'whole' | 'read'>
    readonly clock: Clock
    readonly nodeAudit: AuditParts
    readonly witnesses: Pick<Witnesses, 'joined' | 'latest'>
    readonly nodesProof?: () => Promise<Uint8Array>
  }) {
    this.#machine = parts.machine
    this.#store = parts.auditLog
    this.#snapshots = parts.snapshotStore
    this.#clock = parts.clock
    this.#nodeAudit = parts.nodeAudit
    this.#witnesses = parts.witnesses
    this.#nodesProof = parts.nodesProof
  }

  checkpoint(): string | null {
    const certified = this.#machine.audit()?.certified
    return certified ? this.#witnesses.joined(this.#nodeAudit.note.of(certified)) : null
  }

  upToDate(): Promise<void> {
    return this.#nodeAudit.checkpointWait.wait()
  }

  witnessed(): string | null {
    return this.#witnesses.latest()
  }

  resource(path: string): Promise<Uint8Array | null> {
    if (path === nodesProofName && this.#nodesProof) return this.#nodesProof()
    if (path.startsWith('snapshot/')) return this.#snapshot(path)
    return this.#store.resource(path, this.#machine.audit()?.certified?.size ?? 0)
  }

  /** Serves snapshots only once the first leaves have been pruned. A new backup then has to start from a snapshot. */
  async #snapshot(path: string): Promise<Uint8Array | null> {
    if (this.#snapshots === undefined || this.#store.entriesFrom === 0) return null
    if (path === 'snapshot/latest') {
      // The store prefers a file that it has just made for someone else, which may be from before the pruning.
      const { entriesFrom } = this.#store
      if (entriesFrom !== this.#usable.entriesFrom)
        this.#usable = { entriesFrom, minIndex: this.#snapshots.latest()?.index ?? 0 }
      const { minIndex } = this.#usable
      const info = await this.#snapshots.whole({ index: 0, minIndex, isPatient: true })
      return info && new TextEncoder().encode(JSON.stringify(info))
    }
    const [, index, piece] = snapshotPiece.exec(path) ?? []
    if (index === undefined) return null
    const bytes = await this.#snapshots.read(Number(index), Number(piece) * pieceBytes, pieceBytes)
    return bytes?.length === 0 ? null : bytes
  }

  entriesFrom(): number {
    return this.#store.entriesFrom
  }

  consistency(from: number, to: number): Promise<readonly Uint8Array[] | null> {
    return this.#store.consistency(from, to)
  }

  /** Returns null below the feature level that adds the audit log. */
  facts(): AuditLogFacts | null {
    const facts = this.#machine.audit()
    if (facts === null) return null
    const { gap, flushedTo } = this.#store
    const { certified } = facts
    const atMs = certified && cosignedAtMs(this.#nodeAudit.note.of(certified))
    const ageMs = atMs === null ? null : Math.max(0, this.#clock.wallMs() - atMs)
    return {
      size: facts.size,
      flushed: Math.min(flushedTo, facts.size),
      missing: gap && { from: gap.from, to: gap.to.size },
      certified: certified && { size: certified.size, ageMs },
      differing: this.#nodeAudit.differing,
    }
  }
}

/** Cosignatures are renewed well before two minutes, after which a checkpoint may be considered stale. */
const renewAfterMs = 90_000
/** Retry delay when too few nodes have answered. */
const retryAfterMs = 5000

interface NoteRefresherPorts {
  readonly machine: Pick<Machine, 'audit' | 'membership'>
  readonly cosignatures: Pick<Cosignatures, 'collect'>
  readonly checkpointWait: Pick<CheckpointWait, 'ask'>
  readonly clock: Clock
}

/**
 * Keeps the cosignatures of the certified checkpoint fresh. They state when the nodes last saw that tree as the latest,
 * so when nothing new is certified for a while, the node has it cosigned again. A reader can then tell an idle cluster
 * from a replay of an old checkpoint.
 */
export class NoteRefresher {
  readonly #ports: NoteRefresherPorts
  #renewed: { readonly size: number; readonly note: string } | null = null
  #cancel: () => void = () => undefined
  #stopped = false

  constructor(ports: NoteRefresherPorts) {
    this.#ports = ports
  }

  start(): void {
    this.#renewIn(0)
  }

  stop(): void {
    this.#stopped = true
    this.#cancel()
  }

  of({ size, note }: CertifiedCheckpoint): string {
    return this.#renewed?.size === size ? this.#renewed.note : note
  }

  #renewIn(ms: number): void {
    if (this.#stopped) return
    this.#cancel = this.#ports.clock.after(ms, () => {
      void this.#renew().then((nextMs) => {
        this.#renewIn(nextMs)
      })
    })
  }

  /** Renews the cosignatures if they are old. Returns the delay until the next check. */
  async #renew(): Promise<number> {
    const { machine, clock } = this.#ports
    const facts = machine.audit()
    const certified = facts?.certified ?? null
    if (facts === null || certified === null) return renewAfterMs
    const ageMs = clock.wallMs() - (cosignedAtMs(this.of(certified)) ?? 0)
    if (ageMs < renewAfterMs) return Math.min(renewAfterMs, renewAfterMs - ageMs)
    // Only the latest tree gets new signatures.
    if (this.#ports.checkpointWait.ask() !== null) return retryAfterMs
    const cosigned = await cosignAgain(this.#ports, facts, certified)
    if (cosigned === null) return retryAfterMs
    this.#renewed = { size: certified.size, note: withNewer(certified.note, cosigned) }
    return renewAfterMs
  }
}

/** Asks all voters to cosign a certified tree again. Returns null if too few do. */
export function cosignAgain(
  { machine, cosignatures }: Pick<NoteRefresherPorts, 'machine' | 'cosignatures'>,
  facts: AuditFacts,
  { size, root }: CertifiedCheckpoint,
): Promise<readonly NoteSignature[] | null> {
  const tree = { origin: facts.origin, size: BigInt(size), root }
  const voters = voterKeys(facts, machine, size)
  const { cosignQuorum: quorum } = facts
  return cosignatures.collect({ tree, voters, quorum, votersBefore: new Map(), logKeys: null })
}

/** Returns the time of the newest cosignature, by its signer's clock; null if there is none. */
export function cosignedAtMs(note: string): number | null {
  const times = read(note).signatures.map(({ signature }) => Number(cosignedAt(signature) ?? 0n))
  const newest = maxOf([0, ...times])
  return newest === 0 ? null : newest * 1000
}

function withNewer(note: string, newer: readonly NoteSignature[]): string {
  const { text, signatures } = read(note)
  const kept = signatures.filter(({ name }) => newer.every((each) => each.name !== name))
  return renderNote({ text, signatures: [...kept, ...newer] })
}

/** Parses a note that was verified when it was applied. */
function read(note: string): Note {
  const parsed = parseNote(new TextEncoder().encode(note))
  return parsed.kind === 'ok' ? parsed.value : { text: '', signatures: [] }
}
