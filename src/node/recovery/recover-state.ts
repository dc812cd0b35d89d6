/**
 * The state machine after a restart. In order of preference it comes from:
 *
 * 1. the newest snapshot, plus the records of the state store that changed since;
 * 2. all records of the state store;
 * 3. the newest snapshot or genesis, and the log applied again.
 *
 * The state store is not synced, so an old or torn one is normal after a power cut. Its digest is computed again to
 * find that out. The newest leaves of the audit log are not synced either. A state without its leaves is useless,
 * because only applying the log again can rebuild them.
 *
 * The state is always checked before the node serves, also after a clean stop: restarts must be fast after a kill.
 * With 1, a damaged record from before the snapshot is not read, and nothing is answered from it. The next snapshot
 * finds it: the node then exits, and its next start rebuilds the state.
 */
import type { Genesis } from '../../approval/index.js'
import { decodeLeaf } from '../../audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { toHex } from '../../signing/index.js'
import {
  createMachine,
  restoreMachine,
  restoreMachineAfter,
  type Machine,
} from '../../state-machine/index.js'
import type { AppliedPoint, AuditLogStore, SnapshotStore, StateStore } from '../../storage/index.js'
import { readSnapshot, replaceStore, treeOf } from '../engine/apply-loop.js'

interface RecoveredState {
  readonly machine: Machine
  readonly appliedIndex: number
  /** Why the stored state was thrown away; null when it was used, or there was none. */
  readonly rebuilt: string | null
  /** Why what was held of the audit log was set aside; null when it was not. */
  readonly setAside: string | null
}

interface RecoverStateOptions {
  readonly genesis: Genesis
  readonly clusterId: string
  readonly stateStore: StateStore
  readonly auditLog: AuditLogStore
  readonly snapshotStore: SnapshotStore
  /** First index that the log still holds: an older state cannot be brought up to date by it. */
  readonly firstIndex: number
  /** End of the durable log: nothing beyond it can have been applied. */
  readonly lastIndex: number
}

/** Throws STORE_DAMAGED when the snapshot that is needed is missing or broken. */
export async function recoverState(options: RecoverStateOptions): Promise<RecoveredState> {
  const { genesis, clusterId, stateStore, snapshotStore, firstIndex, lastIndex } = options
  const leaves = new PlacedAuditLog(options.auditLog)
  const read = (await readFromSnapshot(options)) ?? (await readStored(options))
  const why = read.kind === 'whole' ? await misfit(leaves, read.machine) : null
  const stored: Stored = why === null ? read : { kind: 'broken', why }
  if (stored.kind === 'whole') {
    const { machine, applied } = stored
    return { machine, appliedIndex: applied.index, rebuilt: null, setAside: leaves.setAside }
  }
  const snapshot = snapshotStore.latest()
  const from = snapshot?.index ?? 0
  const rebuilt =
    stored.kind === 'broken' ? `${stored.why}; ${String(lastIndex - from)} entries` : null
  if (snapshot !== null) {
    const machine = await fromSnapshot(options, snapshot.index, snapshot)
    await leaves.startAt(machine)
    return { machine, appliedIndex: snapshot.index, rebuilt, setAside: leaves.setAside }
  }
  if (firstIndex > 1) throw missingSnapshot(firstIndex)
  if (stored.kind === 'broken') await stateStore.clear()
  const machine = createMachine(genesis, clusterId)
  await leaves.found(machine)
  await stateStore.write(machine.genesisWrites(), {
    index: 0,
    term: 0,
    digest: machine.recomputeDigest(),
  })
  return { machine, appliedIndex: 0, rebuilt, setAside: leaves.setAside }
}

async function misfit(leaves: PlacedAuditLog, machine: Machine): Promise<string | null> {
  if (!(await leaves.continueAt(machine))) return 'the audit log has lost leaves'
  if (!(await leaves.namesStateOf(machine))) return 'the audit log does not match the state'
  return null
}

async function fromSnapshot(
  { genesis, clusterId, stateStore, snapshotStore }: RecoverStateOptions,
  index: number,
  snapshot: { readonly term: number; readonly stateDigest: string },
): Promise<Machine> {
  const records = await readSnapshot(snapshotStore, index)
  const machine = restoreMachine(genesis, clusterId, records)
  if (machine.status().stateDigest !== snapshot.stateDigest) {
    throw new CountersignError(
      'STORE_DAMAGED',
      `The records of the snapshot at ${String(index)} do not match its state digest.`,
      { details: { index } },
    )
  }
  const { term, stateDigest: digest } = snapshot
  await replaceStore(stateStore, records, { index, term, digest })
  return machine
}

function missingSnapshot(firstIndex: number): CountersignError {
  return new CountersignError(
    'STORE_DAMAGED',
    `The log begins at ${String(firstIndex)}, but the snapshot of the earlier entries is missing.`,
    { details: { firstIndex } },
  )
}

type Stored =
  | { readonly kind: 'whole'; readonly machine: Machine; readonly applied: AppliedPoint }
  | { readonly kind: 'none' }
  | { readonly kind: 'broken'; readonly why: string }

/**
 * Most of the state stands in the newest snapshot, which was verified when it was opened; the state
 * store says what changed since. Null when it cannot, or when that does not come to the digest of
 * the applied point: then everything is read.
 */
async function readFromSnapshot(options: RecoverStateOptions): Promise<Stored | null> {
  const { genesis, clusterId, stateStore, snapshotStore, lastIndex } = options
  try {
    const snapshot = snapshotStore.latest()
    const applied = await stateStore.readApplied()
    if (snapshot === null || applied === null) return null
    if (applied.index < snapshot.index || applied.index > lastIndex) return null
    const changes = await stateStore.readSince(snapshot.index)
    if (changes === null) return null
    const records = await readSnapshot(snapshotStore, snapshot.index)
    const known = { records, digest: snapshot.stateDigest }
    const machine = restoreMachineAfter(genesis, clusterId, known, changes)
    const { stateDigest, appliedIndex } = machine.status()
    if (stateDigest !== applied.digest || appliedIndex !== applied.index) return null
    return { kind: 'whole', machine, applied }
  } catch {
    // Whatever it was, reading everything meets it again and names it.
    return null
  }
}

async function readStored(options: RecoverStateOptions): Promise<Stored> {
  const { genesis, clusterId, stateStore, firstIndex, lastIndex } = options
  try {
    const applied = await stateStore.readApplied()
    const records: (readonly [string, Uint8Array])[] = []
    for await (const record of stateStore.readAll()) records.push(record)
    if (applied === null) {
      const { thrownAway } = stateStore
      if (thrownAway !== undefined) return { kind: 'broken', why: thrownAway }
      if (records.length === 0) return { kind: 'none' }
      return { kind: 'broken', why: 'it has records but no applied index' }
    }
    if (applied.index > lastIndex) {
      return { kind: 'broken', why: 'it is ahead of the durable log' }
    }
    if (applied.index + 1 < firstIndex) {
      return { kind: 'broken', why: 'it is older than the first entry of the log' }
    }
    const machine = restoreMachine(genesis, clusterId, records)
    if (machine.status().stateDigest !== applied.digest) {
      return { kind: 'broken', why: 'its digest does not match its records' }
    }
    if (machine.status().appliedIndex !== applied.index) {
      return { kind: 'broken', why: 'its records do not match its applied index' }
    }
    return { kind: 'whole', machine, applied }
  } catch (thrown) {
    // Rotten records fail in any way; whatever it was, snapshot and log make the state again.
    return { kind: 'broken', why: CountersignError.from(thrown).message }
  }
}

/**
 * The audit log given its place behind a state, at a start. Leaves that are damaged do not end the node:
 * what is held is set aside, and everything is fetched again from the others.
 */
class PlacedAuditLog {
  readonly #store: AuditLogStore
  #setAside: string | null = null

  constructor(store: AuditLogStore) {
    this.#store = store
  }

  /** Why what was held was set aside; null when it was not. */
  get setAside(): string | null {
    return this.#setAside
  }

  /** False when leaves of this state are lost and an older one is to be taken. */
  async continueAt(machine: Machine): Promise<boolean> {
    let isThere = true
    await this.#orAnew(async () => {
      if (this.#setAside !== null) await this.#store.startAt(treeOf(machine))
      else isThere = (await this.#store.continueAt(treeOf(machine))) === 'ready'
    })
    return isThere
  }

  /**
   * The last leaf names the state after it. A store that somebody has altered, with a digest that fits, is
   * found here.
   */
  async namesStateOf(machine: Machine): Promise<boolean> {
    const facts = machine.audit()
    if (facts === null) return true
    // What is damaged there is found when it is read.
    const bytes = await this.#store.entry(facts.size - 1).catch(() => null)
    const leaf = bytes === null ? null : decodeLeaf(bytes)
    return leaf?.kind !== 'ok' || leaf.value.post === toHex(facts.post)
  }

  async startAt(machine: Machine): Promise<void> {
    await this.#orAnew(() => this.#store.startAt(treeOf(machine)))
  }

  /** Behind genesis, which may make leaves itself. */
  async found(machine: Machine): Promise<void> {
    await this.#orAnew(async () => {
      await this.#store.startAt({ size: 0, frontier: [] })
      await this.#store.append(machine.genesisLeaves())
    })
  }

  async #orAnew(place: () => Promise<void>): Promise<void> {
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
