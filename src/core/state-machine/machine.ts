/**
 * The replicated state machine: a pure function of state and entry, the same on every node. Each entry runs in a
 * journal transaction that is committed at its end. Previews and the leader's check run the same code and drop the
 * transaction.
 */
import { refusal, type Refusal } from '../../base/errors.js'
import { features, predates } from '../approval/bodies/features.js'
import type { Hex32, Ms, ProposeBody, Revision } from '../approval/types.js'
import type { LeafDraft } from '../audit/leaf.js'
import { invariant } from '../../base/invariant.js'
import { unpaced } from '../../base/pacing.js'
import type { Verify } from '../signing/verify.js'
import { certify, checkCheckpointEntry, type CheckpointVerdict } from './audit/certify.js'
import { beginLog, commitWithLeaves, draftLeaves, type Leaf } from './audit/leaves.js'
import { logOriginOf } from './audit/log-keys.js'
import { ChangeReader, type ApplyContext, type ClusterConstants } from './apply-context.js'
import { isBasisOpen, mayChangeNodes } from './check-basis.js'
import type { Command, CommittedCommand } from './commands.js'
import { MultisetDigest, recordHash } from './state/digest.js'
import type { RecordSource, StateWrite, Unsaved } from './state/record-reader.js'
import type { CommandResult, MachineEvent } from './events.js'
import { refuse } from './refused.js'
import { genesisState } from './state/genesis-state.js'
import { advance, checkStamps } from './log-time.js'
import { admit, ParseCache, type AdmittedMessage } from './admit.js'
import { checkBuilds, type MemberBuild } from './check-builds.js'
import { checkMessageLimits } from './message-limits.js'
import { countNoise } from './noise-alarm.js'
import { checkRightToRead } from './readers/right-to-read.js'
import { findFirstResult, repeatedResult } from './replay-protection.js'
import { checkTally } from './stages/take-tally.js'
import { checkState, stateFrom, openStoredState } from './state/restore.js'
import type { State } from './state/state.js'
import { checkActive, submit } from './submit.js'
import { runAndHash, type Hashed } from './state/large-change.js'

export interface Applied {
  /** Null for a no-op, and for an entry that has no caller to answer. */
  readonly result: CommandResult | null
  readonly events: readonly MachineEvent[]
  readonly writes: readonly StateWrite[]
  /** The state digest after this index, in hex. */
  readonly digest: Hex32
  /** The leaves that the entry adds to the audit log. Empty below feature level 3. */
  readonly leaves: readonly Leaf[]
}

export type MachineCheck =
  /**
   * Refuse without appending: the message is not authenticated (checks 1 to 6), its key or person is inactive, it
   * exceeds a limit, or it is a tally that would not count.
   */
  | { readonly kind: 'noise'; readonly refusal: Refusal }
  /** The same message was already applied. This is its first result. */
  | { readonly kind: 'known'; readonly result: CommandResult }
  | { readonly kind: 'append' }

/** Everything that writes the state. queries/machine.ts adds what only reads it. */
export class StateMachine {
  protected readonly constants: ClusterConstants
  protected state: State
  protected reader: ChangeReader
  protected readonly parseCache = new ParseCache()

  constructor(constants: ClusterConstants, state: State) {
    this.constants = constants
    this.state = state
    this.reader = new ChangeReader(state, constants)
  }

  get logTime(): Ms {
    return this.state.logTime
  }

  get featureLevel(): number {
    return this.state.governance.featureLevel
  }

  /** 0 before the first Tick. */
  get lastTickIndex(): Revision {
    return this.state.stored.lastTickIndex
  }

  /** Throws VERSION_UNKNOWN if the entry raises the feature level above this build's. */
  apply({ index, term, command }: CommittedCommand, verify: Verify): Applied {
    return this.commit(
      { index, term, command, run: (context) => this.run(context, command) },
      verify,
    )
  }

  /** Applies a Raft no-op or configuration entry, which only advances the applied index. */
  skip(index: Revision, term: number): Applied {
    return this.commit({ index, term, command: null, run: () => null }, neverVerify)
  }

  /**
   * Skips to `index` and advances log time to `ms`. A replay of the audit log needs this, because entries without an
   * effect have no leaves.
   */
  elapse(index: Revision, ms: Ms): Applied {
    const { state } = this
    state.journal.begin()
    state.setMeta({ appliedIndex: index - 1 })
    state.journal.commit()
    const run = (context: ApplyContext): null => {
      if (ms > state.logTime) advance({ ...context, isTick: true }, ms, [])
      return null
    }
    return this.commit({ index, term: 0, command: null, run }, neverVerify)
  }

  /**
   * The leader's check before it appends a command. It has no effect. `builds` covers every member of the Raft
   * configuration, including the leader.
   */
  check(command: Command, verify: Verify, builds: Iterable<MemberBuild> = []): MachineCheck {
    switch (command.kind) {
      case 'undecodable':
        return { kind: 'noise', refusal: undecodable(command.reason) }
      case 'tick': {
        const verdict = checkStamps(this.constants, this.state, command.stamps, verify)
        return verdict.kind === 'refused'
          ? { kind: 'noise', refusal: verdict.refusal }
          : this.checkBuilds('tick', command, verify, builds)
      }
      case 'checkpoint': {
        const verdict = this.checkCheckpoint(command.note)
        return verdict.kind === 'refused'
          ? { kind: 'noise', refusal: verdict.refusal }
          : { kind: 'append' }
      }
      case 'submit': {
        const read = this.parseCache.keep(command, this.state.governance.featureLevel)
        const admission = admit(this.constants, this.state, read, verify)
        if (admission.kind === 'noise') return admission
        const { admitted } = admission
        const first = findFirstResult(this.state, admitted)
        if (first !== undefined) return { kind: 'known', result: repeatedResult(first) }
        const fault = checkActive(admitted) ?? checkMessageLimits(this.state, admitted)
        if (fault !== null) return { kind: 'noise', refusal: fault }
        const { message } = admitted
        // Below this level `apply` would compare a guess with the values, so the leader keeps it out of the log.
        if (message.word === 'propose' && predates(this.state.governance, 'rightToRead')) {
          const { constants, state, reader } = this
          const hidden = checkRightToRead({ constants, state, reader }, admitted)
          if (hidden !== null) return { kind: 'noise', refusal: hidden }
        }
        if (message.word === 'tally') {
          const { constants, state, reader } = this
          const found = checkTally({ constants, state, reader }, admitted, message.body)
          if (found.kind === 'refused') return { kind: 'noise', refusal: found.refusal }
        }
        return this.checkBuilds(message, command, verify, builds)
      }
    }
  }

  /** Reports whether an open change could alter the result of {@link check} for this command (check-basis.ts). */
  isBasisOpen(command: Command): boolean {
    return isBasisOpen(this.state, command)
  }

  /** Reports whether this command could, with no open change, alter how a Tick or a checkpoint is checked. */
  mayChangeNodes(command: Command): boolean {
    if (command.kind !== 'submit') return false
    const read = this.parseCache.take(command, this.state.governance.featureLevel)
    return read.kind === 'ok' && mayChangeNodes(read.parsed.message)
  }

  /** Returns the body if the command is a well-formed proposal. After {@link check}, it is not decoded again. */
  proposalIn(command: Command): ProposeBody | null {
    if (command.kind !== 'submit') return null
    const read = this.parseCache.take(command, this.state.governance.featureLevel)
    if (read.kind === 'refused') return null
    const { message } = read.parsed
    return message.word === 'propose' ? message.body : null
  }

  /** Returns the refusal that the command would get as the next entry. It has no effect. */
  dryRun(command: Command, verify: Verify): Refusal | null {
    return this.attempt(command, verify, (_context, result) =>
      result?.kind === 'refused' ? result.refusal : null,
    )
  }

  /**
   * Replaces the state with that of a snapshot. The machine stays the same object. `records` are in any order,
   * or a store that is read on demand. Throws STORE_DAMAGED, and then nothing has changed.
   */
  replaceState(
    records: Iterable<readonly [key: string, value: Uint8Array]> | RecordSource,
    applied: { readonly index: Revision; readonly digest: Hex32 },
  ): void {
    // The new state is built completely first, so that a damaged snapshot changes nothing.
    const state =
      Symbol.iterator in records ? stateFrom(records) : openStoredState(records, applied.digest)
    checkState(state, applied)
    this.state.recordReader.close()
    this.state = state
    this.reader = new ChangeReader(state, this.constants)
  }

  /**
   * Returns the derived data to store in one batch with the writes of all entries since the last call. Empty for a
   * machine without a store.
   */
  unsaved(): Unsaved {
    return this.state.unsaved()
  }

  /** Verifies the whole store, one record a step. Entries may be applied in between. Throws STORE_DAMAGED. */
  *verifyStored(): Iterable<void> {
    const { state } = this
    for (const step of state.verify()) {
      yield step
      if (this.state !== state) return
    }
  }

  /** Returns every record of the state as it is stored, in no defined order. */
  *records(): Iterable<readonly [key: string, value: Uint8Array]> {
    for (const table of this.state.tables()) yield* table.records()
  }

  /** Returns the records of a new state store. */
  genesisWrites(): readonly StateWrite[] {
    return genesisState(this.constants).writes
  }

  genesisLeaves(): readonly Leaf[] {
    return genesisState(this.constants).leaves
  }

  /** Recomputes the digest from all records. It must equal the incremental one. */
  recomputeDigest(): Hex32 {
    const digest = new MultisetDigest()
    for (const [key, value] of this.records()) digest.add(recordHash(key, value))
    return digest.hex()
  }

  private commit({ index, term, command, run }: EntryToCommit, verify: Verify): Applied {
    const { state } = this
    invariant(
      index === state.stored.appliedIndex + 1,
      'The state machine is given an entry out of order.',
      { index, appliedIndex: state.stored.appliedIndex },
    )
    const runEntry = (): Outcome => {
      const context = this.contextAt(index, term, verify)
      const { isAudited } = state
      const result = run(context)
      state.setMeta({ appliedIndex: index })
      // The entry may have raised the feature level so that the audit log begins.
      const drafts = unpaced(() =>
        isAudited ? draftLeaves(context, command) : beginLog(context, this.constants.clusterId),
      )
      return { result, drafts, events: context.events }
    }
    state.journal.begin()
    let hashed: Hashed<Outcome>
    try {
      hashed = runAndHash(state, runEntry)
    } catch (thrown) {
      unpaced(() => state.journal.drop())
      throw thrown
    }
    const { result, events, drafts } = hashed.outcome
    const last = unpaced(() => commitWithLeaves(this.constants, state, drafts, command))
    const writes = hashed.writes.concat(last.writes)
    return { result, events, digest: state.journal.digest.hex(), writes, leaves: last.leaves }
  }

  private checkCheckpoint(note: Uint8Array): CheckpointVerdict {
    const { constants, state } = this
    if (!state.isAudited) return refuse(noLog())
    return checkCheckpointEntry(state, logOriginOf(constants, state), note)
  }

  private checkBuilds(
    message: AdmittedMessage | 'tick',
    command: Command,
    verify: Verify,
    builds: Iterable<MemberBuild>,
  ): MachineCheck {
    const { state, reader } = this
    const levelAfter = (): number =>
      this.attempt(command, verify, () => state.governance.featureLevel)
    const tooHigh = checkBuilds(message, { state, reader, builds, levelAfter })
    return tooHigh === null ? { kind: 'append' } : { kind: 'noise', refusal: tooHigh }
  }

  /** Runs a command in a transaction, passes the outcome to `look`, and drops the transaction. `atMs` stands in for an older log time. */
  protected attempt<Seen>(
    command: Command,
    verify: Verify,
    look: (context: ApplyContext, result: CommandResult | null) => Seen,
    atMs: Ms = 0,
  ): Seen {
    const { state } = this
    const context = this.contextAt(state.stored.appliedIndex + 1, 0, verify)
    state.journal.begin()
    try {
      if (atMs > state.logTime) state.setMeta({ logTime: Math.floor(atMs) })
      return look(context, this.run(context, command))
    } finally {
      unpaced(() => state.journal.drop())
    }
  }

  private contextAt(index: Revision, term: number, verify: Verify): ApplyContext {
    const { constants, state, reader } = this
    return {
      constants,
      state,
      reader,
      verify,
      index,
      term,
      events: [],
      activated: 0,
      isTick: false,
    }
  }

  private run(context: ApplyContext, command: Command): CommandResult | null {
    switch (command.kind) {
      case 'undecodable':
        return noise(context, undecodable(command.reason))
      case 'tick': {
        const verdict = checkStamps(this.constants, this.state, command.stamps, context.verify)
        if (verdict.kind === 'refused') return noise(context, verdict.refusal)
        advance({ ...context, isTick: true }, verdict.ms, command.stamps)
        return { kind: 'accepted', index: context.index, repeated: false }
      }
      case 'submit': {
        const read = this.parseCache.take(command, this.state.governance.featureLevel)
        const admission = admit(this.constants, this.state, read, context.verify)
        if (admission.kind === 'noise') return noise(context, admission.refusal)
        const { message, messageDigest, parts } = admission.admitted
        context.signer = { person: message.body.person, messageDigest, parts }
        return submit(context, admission.admitted)
      }
      case 'checkpoint': {
        const verdict = this.checkCheckpoint(command.note)
        if (verdict.kind === 'refused') return noise(context, verdict.refusal)
        return certify(context, verdict)
      }
    }
  }
}

function noise(context: ApplyContext, refused: Refusal): CommandResult {
  const { term: accusedTerm } = context
  countNoise(context.state, context.index)
  context.events.push({ kind: 'noise', refusal: refused, accusedTerm })
  return { kind: 'refused', refusal: refused, index: context.index, repeated: false }
}

function undecodable(reason: string): Refusal {
  return refusal('MALFORMED_REQUEST', `The entry cannot be decoded: ${reason}`)
}

function noLog(): Refusal {
  return refusal('FEATURE_LEVEL', `There is no audit log below feature level ${features.auditLog}.`)
}

type Outcome = Pick<Applied, 'result' | 'events'> & { readonly drafts: readonly LeafDraft[] }

interface EntryToCommit {
  readonly index: Revision
  readonly term: number
  /** Null for a no-op or a configuration entry. */
  readonly command: Command | null
  readonly run: (context: ApplyContext) => CommandResult | null
}

const neverVerify: Verify = () => false
