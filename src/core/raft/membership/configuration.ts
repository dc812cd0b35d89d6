import { caches } from '../../../base/caches.js'
import { invariant } from '../../../base/invariant.js'
import {
  logIndex,
  term,
  type Configuration,
  type ConfigurationInForce,
  type Entry,
  type LogAnchor,
  type LogIndex,
  type NodeId,
  type RaftOptions,
  type SnapshotMeta,
} from '../types.js'

/** The anchor of a log that was never compacted. */
export const origin: LogAnchor = { index: logIndex(0), term: term(0) }

export function configurationOf(
  voters: readonly NodeId[],
  learners: readonly NodeId[] = [],
): Configuration {
  return { voters: sorted(voters), outgoing: [], learners: sorted(learners), target: null }
}

/** Returns the snapshot at index 0, which holds the cluster's first configuration. */
export function initialSnapshot(
  voters: readonly NodeId[],
  learners: readonly NodeId[] = [],
): SnapshotMeta {
  return {
    ...origin,
    configuration: configurationOf(voters, learners),
    configurationIndex: logIndex(0),
  }
}

export function isJoint(configuration: Configuration): boolean {
  return configuration.outgoing.length > 0
}

/** All voters, including the outgoing ones, without duplicates. Every message asks this of the same configuration. */
export const votersOf = caches.memoize(({ voters, outgoing }: Configuration) =>
  union(voters, outgoing),
)

/** All nodes that receive the log. */
export const membersOf = caches.memoize((configuration: Configuration) =>
  union(votersOf(configuration), configuration.learners),
)

/** True if the node is a voter, including an outgoing one. */
export function votesIn(configuration: Configuration, id: NodeId): boolean {
  return configuration.voters.includes(id) || configuration.outgoing.includes(id)
}

/**
 * Checks what every configuration in a log must satisfy: at least one voter, sorted lists without duplicates, no
 * learner that stays a voter, and no `target` while joint.
 */
export const isValidConfiguration = caches.memoize(
  ({ voters, outgoing, learners, target }: Configuration) => {
    if (voters.length === 0 || ![voters, outgoing, learners, target ?? []].every(isSorted)) {
      return false
    }
    const members = [...voters, ...learners]
    const plans = target === null || (target.length > 0 && outgoing.length === 0)
    return (
      plans &&
      !learners.some((id) => voters.includes(id) && (target === null || target.includes(id))) &&
      (target === null || target.every((id) => members.includes(id)))
    )
  },
)

export function areEqual(one: Configuration, other: Configuration): boolean {
  const listsOf = ({ voters, outgoing, learners, target }: Configuration) =>
    JSON.stringify([voters, outgoing, learners, target])
  return listsOf(one) === listsOf(other)
}

export function sorted(ids: readonly NodeId[]): readonly NodeId[] {
  return [...ids].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0))
}

function union(one: readonly NodeId[], other: readonly NodeId[]): readonly NodeId[] {
  return sorted([...new Set([...one, ...other])])
}

/** The order must be strict, which also rules out duplicates. */
function isSorted(ids: readonly NodeId[]): boolean {
  return ids.every((id, at) => at === 0 || (ids[at - 1] ?? '') < id)
}

/**
 * The latest committed configuration and the uncommitted ones after it. The last one is in force, whether committed or
 * not (4.1). They are kept as a list so that a truncation can fall back past any number of them.
 */
export class ConfigurationHistory {
  private latestCommitted: ConfigurationInForce
  /** The configurations above the commit index, ascending. */
  private uncommitted: ConfigurationInForce[] = []

  /** Starts from the snapshot's configuration and ignores older configuration entries. */
  constructor(snapshot: SnapshotMeta, entries: RaftOptions['entries'], commit: LogIndex) {
    this.latestCommitted = ofSnapshot(snapshot)
    this.appended(entries.filter((entry) => entry.index > snapshot.configurationIndex))
    this.committedTo(commit)
  }

  get inForce(): ConfigurationInForce {
    return this.uncommitted.at(-1) ?? this.latestCommitted
  }

  get committed(): ConfigurationInForce {
    return this.latestCommitted
  }

  get isCommitted(): boolean {
    return this.uncommitted.length === 0
  }

  /** All voters of the current configuration, including the outgoing ones. */
  get voters(): readonly NodeId[] {
    return votersOf(this.inForce.configuration)
  }

  get members(): readonly NodeId[] {
    return membersOf(this.inForce.configuration)
  }

  /** Returns whether the configuration in force changed, as `truncatedAfter` and `restored` do. */
  appended(entries: readonly Entry[]): boolean {
    const before = this.inForce
    for (const { kind, index, payload } of entries) {
      if (kind !== 'configuration') continue
      const configuration = decodeConfiguration(payload)
      invariant(configuration, 'a configuration in the log can be read', { index })
      invariant(index > this.inForce.index, 'configurations stand in the log in order', { index })
      this.uncommitted.push({ configuration, index })
    }
    return this.inForce !== before
  }

  truncatedAfter(index: LogIndex): boolean {
    const before = this.inForce
    while ((this.uncommitted.at(-1)?.index ?? 0) > index) this.uncommitted.pop()
    return this.inForce !== before
  }

  /** Drops older configurations, since a committed one is never truncated. */
  committedTo(index: LogIndex): void {
    let next = this.uncommitted[0]
    while (next !== undefined && next.index <= index) {
      this.latestCommitted = next
      this.uncommitted.shift()
      next = this.uncommitted[0]
    }
  }

  /** Replaces the whole history with the configuration of an installed snapshot. */
  restored(snapshot: SnapshotMeta): boolean {
    const before = this.inForce
    this.uncommitted = []
    if (this.latestCommitted.index !== snapshot.configurationIndex) {
      this.latestCommitted = ofSnapshot(snapshot)
    }
    return this.inForce !== before
  }
}

function ofSnapshot(snapshot: SnapshotMeta): ConfigurationInForce {
  return { configuration: snapshot.configuration, index: snapshot.configurationIndex }
}

/** Encodes as UTF-8 JSON with sorted keys and no white space, so that equal configurations have equal bytes. */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  return new TextEncoder().encode(textOf(configuration))
}

/** Returns null unless the bytes are exactly what {@link encodeConfiguration} gives for a valid configuration. */
export function decodeConfiguration(payload: Uint8Array): Configuration | null {
  const text = textFrom(payload)
  if (text === null) return null
  const value = valueFrom(text)
  if (typeof value !== 'object' || value === null) return null
  const { voters, outgoing, learners, target } = value as Record<string, unknown>
  if (!isIds(voters) || !isIds(outgoing) || !isIds(learners)) return null
  if (target !== null && !isIds(target)) return null
  const configuration: Configuration = { voters, outgoing, learners, target }
  return isValidConfiguration(configuration) && textOf(configuration) === text
    ? configuration
    : null
}

function textOf({ learners, outgoing, target, voters }: Configuration): string {
  return JSON.stringify({ learners, outgoing, target, voters })
}

function textFrom(payload: Uint8Array): string | null {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(payload)
  } catch {
    return null
  }
}

function valueFrom(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

function isIds(value: unknown): value is readonly NodeId[] {
  return Array.isArray(value) && value.every((id) => typeof id === 'string')
}
