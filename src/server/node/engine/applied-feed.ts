/** Reports applied entries at once, in log order, to waiting callers, configuration watchers and live views. */
import type { Logger } from 'pino'
import type { Entry, SnapshotMeta } from '../../../core/raft/index.js'
import { batchesOf } from '../../../domain/queries/index.js'
import type { Applied, Command, MachineEvent } from '../../../core/state-machine/index.js'
import { requestIdOf } from '../../../wire/index.js'
import type { AppliedListener, Subscription } from '../ports/index.js'
import type { Latencies } from './latencies.js'
import type { Submissions } from './submissions.js'
import type { WatchHub } from './watch-hub.js'

interface AppliedFeedParts {
  /** The applied index at startup. */
  readonly appliedIndex: number
  readonly submissions: Submissions
  readonly latencies: Latencies
  readonly watches: WatchHub
  readonly log: Logger
}

export class AppliedFeed {
  readonly #parts: AppliedFeedParts
  readonly #listeners = new Set<AppliedListener>()
  readonly #storedListeners = new Set<() => void>()
  #appliedIndex: number

  constructor(parts: AppliedFeedParts) {
    this.#parts = parts
    this.#appliedIndex = parts.appliedIndex
  }

  get appliedIndex(): number {
    return this.#appliedIndex
  }

  listen(listener: AppliedListener): Subscription {
    this.#listeners.add(listener)
    return { close: () => this.#listeners.delete(listener) }
  }

  /** Calls `listener` after the leaves of each batch are written to the audit log. */
  onStored(listener: () => void): Subscription {
    this.#storedListeners.add(listener)
    return { close: () => this.#storedListeners.delete(listener) }
  }

  stored(): void {
    for (const listener of [...this.#storedListeners]) listener()
  }

  entryApplied(entry: Entry, { events, result }: Applied, command: Command | null): void {
    const { index, term } = entry
    const { submissions, latencies, watches, log } = this.#parts
    this.#appliedIndex = index
    latencies.applied(entry)
    const batches = batchesOf(events)
    // Lazy, because the request id costs a hash and most entries log nothing.
    const requestId = () =>
      command?.kind === 'submit' ? { requestId: requestIdOf(command.envelope) } : {}
    for (const event of withoutWritesOfEnds(events))
      logEvent(log, { index, term, requestId }, event)
    if (command?.kind === 'submit' && log.isLevelEnabled('debug')) {
      log.debug({ index, ...requestId() }, 'a signed message was applied')
    }
    submissions.applied(index, term, result)
    if (batches.length > 0) watches.written(batches)
    for (const listener of [...this.#listeners]) listener({ index, events })
  }

  /** Moves to the snapshot's index. Watchers catch up on the skipped entries from the new state. */
  restored({ index }: SnapshotMeta): void {
    const deliveredTo = this.#appliedIndex
    this.#appliedIndex = index
    this.#parts.watches.restored(deliveredTo)
  }

  /** Must be the last step of a restore. */
  notifyRestored({ index }: SnapshotMeta): void {
    for (const listener of [...this.#listeners]) listener({ index, events: [] })
    this.stored()
  }
}

/** An end writes as a rollback does. Its own event says what it is. */
function withoutWritesOfEnds(events: readonly MachineEvent[]): readonly MachineEvent[] {
  const ended = new Set(events.flatMap((event) => (event.kind === 'ended' ? event.changeId : [])))
  return events.filter(
    (event) =>
      event.kind !== 'activated' ||
      event.activation.mode !== 'rollback' ||
      !ended.has(event.activation.changeId),
  )
}

/** Logs an event that an operator may search for. Never logs a value, or a path, which can reveal as much. */
export function logEvent(
  log: Logger,
  entry: {
    readonly index: number
    readonly term: number
    /** The request id of the entry's signed message. Empty for a Tick, the entry that only advances time. */
    readonly requestId: () => { readonly requestId?: string }
  },
  event: MachineEvent,
): void {
  const { index, term } = entry
  switch (event.kind) {
    case 'activated': {
      const { changeId, mode } = event.activation
      const paths = event.written.length
      const facts = { changeId, revision: index, paths, mode, ...entry.requestId() }
      log.info(facts, mode === 'rollback' ? 'a change was rolled back' : 'a change is active')
      return
    }
    case 'ended': {
      const { changeId, kept } = event
      if (kept === undefined) log.info({ index, changeId }, 'a temporary change has ended')
      else
        log.warn({ index, changeId }, 'a temporary change has ended, but some of its values stay')
      return
    }
    case 'suspended':
      log.warn(
        { index, changeId: event.changeId, why: event.why },
        'a standing approval is suspended',
      )
      return
    case 'staged': {
      const { changeId, stage, stages } = event
      const facts = { index, changeId, stage: stage + 1, stages: stages.length }
      log.info(facts, 'a change has reached its next stage')
      return
    }
    case 'selected':
      log.info({ index, changeId: event.changeId }, 'the nodes have selected replicas for a stage')
      return
    case 'recovered':
      log.info({ index, changeId: event.changeId }, 'the replicas have recovered from a change')
      return
    case 'paused':
      log.info({ index, changeId: event.changeId, ...entry.requestId() }, 'a rollout was paused')
      return
    case 'resumed':
      log.info({ index, changeId: event.changeId, ...entry.requestId() }, 'a rollout was resumed')
      return
    case 'stateChanged': {
      // Only transitions that the cluster decides have a code: STALE, EXPIRED, VOIDED. An end has its own event.
      if (event.code === undefined || event.code === 'ENDED') return
      const { changeId, from, to, code } = event
      log.info(
        { index, changeId, from, to, code, ...entry.requestId() },
        'the cluster closed a change',
      )
      return
    }
    case 'unratified': {
      const facts = { index, changeId: event.changeId, code: event.refusal.code }
      log.warn(facts, 'an emergency change was not ratified in time and could not be rolled back')
      return
    }
    case 'refused': {
      const { person, changeId, refusal } = event
      const facts = { index, person, changeId, code: refusal.code }
      if (log.isLevelEnabled('debug')) {
        log.debug({ ...facts, ...entry.requestId() }, 'a signed message was refused')
      }
      return
    }
    case 'noise':
      log.error(
        { index, term, code: event.refusal.code },
        'entry ignored: the leader of this term wrote an unchecked command',
      )
      return
    default:
      return
  }
}
