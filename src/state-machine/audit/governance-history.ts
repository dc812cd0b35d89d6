/**
 * Every version of the people, keys, groups and policies, with the activation that wrote it. History never changes,
 * so what was read from the disk once is kept.
 */
import type { Path, Revision } from '../../approval/index.js'
import type { Json } from '../../signing/index.js'
import { writeOfRowId, writeRowId, type WriteRow } from '../state/records.js'
import type { State } from '../state/state.js'

/** The key of an activation row; they sort in log order. Empty for genesis. */
export type Position = string

export interface Version {
  readonly modRevision: Revision
  readonly position: Position
  /** Undefined: it was deleted. */
  readonly value: Json | undefined
}

const policiesPrefix = '/sys/policies/'

export class GovernanceHistory {
  readonly #state: State
  readonly #versions = new Map<Path, Version[]>()
  #policies: { readonly version: number; readonly paths: readonly Path[] } | null = null

  constructor(state: State) {
    this.#state = state
  }

  /** Of all policies that there ever were. */
  policyPaths(): readonly Path[] {
    const { governance, writes } = this.#state
    if (this.#policies?.version !== governance.policiesVersion) {
      const paths = new Set([...writes.idsFrom(policiesPrefix)].map((id) => writeOfRowId(id).path))
      this.#policies = { version: governance.policiesVersion, paths: [...paths] }
    }
    return this.#policies.paths
  }

  /** What was written at the path before the position, oldest first. */
  before(path: Path, position: Position): readonly Version[] {
    return this.#all(path).filter((version) => version.position < position)
  }

  #all(path: Path): readonly Version[] {
    const { writes } = this.#state
    const versions = this.#versions.get(path) ?? []
    this.#versions.set(path, versions)
    const known = versions.at(-1)?.modRevision ?? 0
    if (known > 0 && known === this.#state.modRevision(path)) return versions
    for (const id of writes.idsFrom(`${path}@`, writeRowId(path, known + 1))) {
      const row = writes.get(id)
      if (row === undefined) continue
      const value = row.content.kind === 'value' ? row.content.value : undefined
      versions.push({ modRevision: row.modRevision, position: positionOf(this.#state, row), value })
    }
    return versions
  }
}

/** Empty where neither a change nor its rollback wrote it: genesis, a restore, detectors. */
export function positionOf(state: State, { changeId, modRevision }: WriteRow): Position {
  const { activation = '', takenBack = '' } = state.changes.get(changeId) ?? {}
  const isAt = (id: string): boolean => {
    const found = state.activations.get(id)
    return found?.index === modRevision && found.changeId === changeId
  }
  return [takenBack, activation].find((id) => id !== '' && isAt(id)) ?? ''
}
