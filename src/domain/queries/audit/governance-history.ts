/**
 * Tracks when people, keys, groups and policies were written, and during which span each group had a member and each
 * policy a rule. History never changes, so it is read from disk once. The versions themselves are not kept: for a large
 * group they would take quadratic memory.
 */
import {
  locateDocument,
  rulesText,
  type Group,
  type Id,
  type Path,
  type PolicyDocument,
  type Revision,
  type Rule,
} from '../../../core/approval/index.js'
import {
  writeOfRowId,
  writeRowId,
  type WriteRow,
} from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { positionOf } from '../../../core/state-machine/readers/rewrites.js'

/** The key of an activation row. Keys sort in log order. Empty for genesis. */
export type HistoryPosition = string

/** The lifetime of a group member or a policy rule, from the write that added it to the one that removed it. */
export interface HistorySpan {
  readonly from: HistoryPosition
  to: HistoryPosition | null
  readonly rule: Rule | null
}

interface PathHistory {
  modRevision: Revision
  readonly writes: HistoryPosition[]
  /** Spans by member or by rule text, oldest first. */
  readonly spans: Map<string, HistorySpan[]>
}

const policiesPrefix = '/sys/policies/'

export class GovernanceHistory {
  readonly #state: State
  readonly #paths = new Map<Path, PathHistory>()
  #policies: { readonly version: number; readonly names: readonly Id[] } | null = null

  constructor(state: State) {
    this.#state = state
  }

  /** Returns the names of all current and former policies. */
  policyNames(): readonly Id[] {
    const { governance, writes } = this.#state
    if (this.#policies?.version !== governance.policiesVersion) {
      const paths = new Set([...writes.idsFrom(policiesPrefix)].map((id) => writeOfRowId(id).path))
      const names = [...paths].map((path) => path.slice(policiesPrefix.length))
      this.#policies = { version: governance.policiesVersion, names }
    }
    return this.#policies.names
  }

  /** Returns the position of the last write to the path before `at`. */
  latest(path: Path, at: HistoryPosition): HistoryPosition {
    return this.#of(path).writes.findLast((position) => position < at) ?? ''
  }

  /** Returns the position at which the person's membership as of `at` began. Empty for genesis or a non-member. */
  joined(group: Id, person: Id, at: HistoryPosition): HistoryPosition {
    const spans = this.#of(`/sys/groups/${group}`).spans.get(person)
    return spans?.find((span) => span.from < at && !hasEnded(span, at))?.from ?? ''
  }

  /** Returns every rule that the policy had at some point before `at`. */
  rules(policy: Id, at: HistoryPosition): readonly HistorySpan[] {
    const { spans } = this.#of(`${policiesPrefix}${policy}`)
    return [...spans.values()].flat().filter(({ from }) => from < at)
  }

  #of(path: Path): PathHistory {
    const { writes } = this.#state
    const history = this.#paths.get(path) ?? { modRevision: 0, writes: [], spans: new Map() }
    this.#paths.set(path, history)
    const known = history.modRevision
    if (known > 0 && known === this.#state.modRevision(path)) return history
    for (const id of writes.idsFrom(`${path}@`, writeRowId(path, known + 1))) {
      const row = writes.get(id)
      if (row !== undefined) addWrite(history, row, positionOf(this.#state, row))
    }
    return history
  }
}

export function hasEnded(
  span: HistorySpan,
  at: HistoryPosition,
): span is HistorySpan & { readonly to: HistoryPosition } {
  return span.to !== null && span.to < at
}

function addWrite(history: PathHistory, row: WriteRow, position: HistoryPosition): void {
  history.modRevision = row.modRevision
  history.writes.push(position)
  const items = itemsOf(row)
  for (const [name, spans] of history.spans) {
    const last = spans.at(-1)
    if (last?.to === null && !items.has(name)) last.to = position
  }
  for (const [name, rule] of items) {
    const spans = history.spans.get(name) ?? []
    history.spans.set(name, spans)
    if (spans.at(-1)?.to !== null) spans.push({ from: position, to: null, rule })
  }
}

function itemsOf({ path, content }: WriteRow): ReadonlyMap<string, Rule | null> {
  const kind = locateDocument(path)?.kind
  const value: unknown = content.kind === 'value' ? content.value : null
  if (value === null) return new Map()
  if (kind === 'group') return new Map((value as Group).members.map((person) => [person, null]))
  const rules = kind === 'policy' ? (value as PolicyDocument).rules : []
  return new Map(rules.map((rule) => [rulesText([{ policy: '', rule }]), rule]))
}

/**
 * Returns the position of a write. Empty if genesis, a restore or detectors made it, and not a change or its rollback.
 */
