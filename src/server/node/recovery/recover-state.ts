/**
 * Recovers the state machine after a restart. In order of preference it comes from:
 *
 * 1. the state store as it is, reading only the records needed now;
 * 2. all records of the state store, checked against its digest, with the indexes rebuilt;
 * 3. the newest snapshot or genesis, and a replay of the log.
 *
 * The state store is not synced, so a stale or torn one is normal after a power cut; the store detects lost writes. The
 * newest leaves of the audit log are not synced either. A state without its leaves is useless, because only a replay of
 * the log can rebuild them.
 *
 * With 1, a record is checked when it is read, or by the scrub. On damage the node exits, and its next start uses 2.
 */
import type { Genesis } from '../../../core/approval/index.js'
import { decodeLeaf } from '../../../core/audit/index.js'
import { CountersignError } from '../../../base/errors.js'
import { toHex } from '../../../core/signing/index.js'
import { createMachine, openMachine, type Machine } from '../../../domain/queries/index.js'
import type { AppliedPoint, AuditLogStore, SnapshotStore, StateStore } from '../../storage/index.js'
import { treeOf } from '../engine/apply-loop.js'
import { indexStore, replaceStore, sourceIn } from './fill-store.js'

interface RecoveredState {
  readonly machine: Machine
  readonly appliedIndex: number
  /** Why the stored state was discarded; null if it was used, or there was none. */
  readonly rebuilt: string | null
  readonly setAside: string | null
}

interface RecoverStateOptions {
  readonly genesis: Genesis
  readonly clusterId: string
  readonly stateStore: StateStore
  readonly auditLog: AuditLogStore
  readonly snapshotStore: SnapshotStore
  /** The first index in the log. The log cannot bring an older state up to date. */
  readonly firstIndex: number
  /** The end of the durable log. Nothing beyond it can have been applied. */
  readonly lastIndex: number
}

/** Throws STORE_DAMAGED if the required snapshot is missing or damaged. */
export async function recoverState(options: RecoverStateOptions): Promise<RecoveredState> {
  const { genesis, clusterId, stateStore, snapshotStore, firstIndex, lastIndex } = options
  const leaves = new AuditLogAligner(options.auditLog)
  const read = await readStored(options)
  const why = read.kind === 'whole' ? await mismatch(leaves, read.machine) : null
  const stored: Stored = why === null ? read : { kind: 'broken', why }
  if (stored.kind === 'whole') {
    const { machine, applied } = stored
    return { machine, appliedIndex: applied.index, rebuilt: null, setAside: leaves.setAside }
  }
  if (read.kind === 'whole') read.close()
  const snapshot = snapshotStore.latest()
  const from = snapshot?.index ?? 0
  const rebuilt = stored.kind === 'broken' ? `${stored.why}; ${lastIndex - from} entries` : null
  if (snapshot !== null) {
    const { index, term, stateDigest: digest } = snapshot
    await replaceStore(stateStore, snapshotStore.records(index), { index, term, digest })
    const machine = machineOn(options, digest)
    await leaves.startAt(machine)
    return { machine, appliedIndex: snapshot.index, rebuilt, setAside: leaves.setAside }
  }
  if (firstIndex > 1) throw missingSnapshot(firstIndex)
  const founded = createMachine(genesis, clusterId)
  await leaves.startAtGenesis(founded)
  const digest = founded.recomputeDigest()
  await replaceStore(stateStore, [[...founded.records()]], { index: 0, term: 0, digest })
  const machine = machineOn(options, digest)
  return { machine, appliedIndex: 0, rebuilt, setAside: leaves.setAside }
}

async function mismatch(leaves: AuditLogAligner, machine: Machine): Promise<string | null> {
  if (!(await leaves.continueAt(machine))) return 'the audit log has lost leaves'
  if (!(await leaves.namesStateOf(machine))) return 'the audit log does not match the state'
  return null
}

/** Opens the state machine on a store that was just filled. */
function machineOn(options: RecoverStateOptions, digest: string): Machine {
  const opened = openStored(options, digest)
  if (opened !== null) return opened.machine
  throw new CountersignError('STORE_DAMAGED', 'The state store does not give what it was given.')
}

interface Opened {
  readonly machine: Machine
  /** Releases the store's reader if the machine is not used after all. */
  readonly close: () => void
}

/** Returns null if the indexes are missing or belong to another state, or if a record needed now is damaged. */
function openStored(options: RecoverStateOptions, digest: string): Opened | null {
  const { genesis, clusterId, stateStore } = options
  const source = sourceIn(stateStore)
  const close = (): void => source.close()
  try {
    const machine = openMachine(genesis, clusterId, { source, digest })
    if (machine !== null) {
      // Read what every start needs, so that damage shows up here.
      machine.status()
      machine.audit()
      machine.membership()
      machine.timedPending()
      return { machine, close }
    }
  } catch (thrown) {
    if (CountersignError.from(thrown).code !== 'STORE_DAMAGED') {
      close()
      throw thrown
    }
  }
  close()
  return null
}

function missingSnapshot(firstIndex: number): CountersignError {
  return new CountersignError(
    'STORE_DAMAGED',
    `The log begins at ${firstIndex}, but the snapshot of the earlier entries is missing.`,
    { details: { firstIndex } },
  )
}

type Stored =
  | (Opened & { readonly kind: 'whole'; readonly applied: AppliedPoint })
  | { readonly kind: 'none' }
  | { readonly kind: 'broken'; readonly why: string }

async function readStored(options: RecoverStateOptions): Promise<Stored> {
  const { stateStore, firstIndex, lastIndex } = options
  try {
    const applied = await stateStore.readApplied()
    if (applied === null) {
      const { thrownAway } = stateStore
      if (thrownAway !== undefined) return { kind: 'broken', why: thrownAway }
      for await (const _record of stateStore.readAll()) {
        return { kind: 'broken', why: 'it has records but no applied index' }
      }
      return { kind: 'none' }
    }
    if (applied.index > lastIndex) {
      return { kind: 'broken', why: 'it is ahead of the durable log' }
    }
    if (applied.index + 1 < firstIndex) {
      return { kind: 'broken', why: 'it is older than the first entry of the log' }
    }
    let opened = (await stateStore.isWhole()) ? openStored(options, applied.digest) : null
    if (opened === null && (await indexStore(stateStore, applied))) {
      opened = openStored(options, applied.digest)
    }
    if (opened === null) return { kind: 'broken', why: 'its digest does not match its records' }
    if (opened.machine.status().appliedIndex === applied.index) {
      return { kind: 'whole', ...opened, applied }
    }
    opened.close()
    return { kind: 'broken', why: 'its records do not match its applied index' }
  } catch (thrown) {
    const { code, message } = CountersignError.from(thrown)
    if (code === 'DISK_FULL' || code === 'STORE_FAILED') throw thrown
    // Corrupt records can cause any error. In every case the snapshot and log can rebuild the state.
    return { kind: 'broken', why: message }
  }
}

/** Aligns the audit log with a state at startup. A damaged log is set aside and fetched again from the peers. */
class AuditLogAligner {
  readonly #store: AuditLogStore
  #setAside: string | null = null

  constructor(store: AuditLogStore) {
    this.#store = store
  }

  /** Why the stored audit log was set aside; null if it was kept. */
  get setAside(): string | null {
    return this.#setAside
  }

  /** Returns false if leaves of this state are lost, so that an older state must be used. */
  async continueAt(machine: Machine): Promise<boolean> {
    let isThere = true
    await this.#resetOnDamage(async () => {
      if (this.#setAside !== null) await this.#store.startAt(treeOf(machine))
      else isThere = (await this.#store.continueAt(treeOf(machine))) === 'ready'
    })
    return isThere
  }

  /** Checks the state hash in the last leaf, to detect a store that was altered together with its digest. */
  async namesStateOf(machine: Machine): Promise<boolean> {
    const facts = machine.audit()
    if (facts === null) return true
    // Damage to the leaf is reported when it is next read.
    const bytes = await this.#store.entry(facts.size - 1).catch(() => null)
    const leaf = bytes === null ? null : decodeLeaf(bytes)
    return leaf?.kind !== 'ok' || leaf.value.post === toHex(facts.post)
  }

  async startAt(machine: Machine): Promise<void> {
    await this.#resetOnDamage(() => this.#store.startAt(treeOf(machine)))
  }

  /** Starts the audit log at genesis, which may have leaves of its own. */
  async startAtGenesis(machine: Machine): Promise<void> {
    await this.#resetOnDamage(async () => {
      await this.#store.startAt({ size: 0, frontier: [] })
      await this.#store.append(machine.genesisLeaves())
    })
  }

  async #resetOnDamage(place: () => Promise<void>): Promise<void> {
    try {
      await place()
    } catch (thrown) {
      if (!(thrown instanceof CountersignError && thrown.code === 'TILES_DAMAGED')) throw thrown
      this.#setAside = thrown.message
      await this.#store.setAside()
      await place()
    }
  }
}
