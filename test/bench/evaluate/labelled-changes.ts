/** Reads changes that are labelled as bad or good, one JSON object a line (docs/internals/accuracy.md#risk-reports). */
import { readFileSync } from 'node:fs'
import { membersOf, textOf } from '../../../src/base/unknown-json.js'
import type { Json } from '../../../src/core/signing/index.js'

export type Values = Readonly<Record<string, Json>>

export interface LabelledChange {
  readonly id: string
  /** The repository of a commit, or else the kind of harm. */
  readonly group: string
  readonly isBad: boolean
  /** Values by path. */
  readonly before: Values
  /** The written values by path. Null deletes. */
  readonly after: Values
}

export function readLabelledChanges(file: string): readonly LabelledChange[] {
  return readFileSync(file, 'utf8')
    .split('\n')
    .flatMap((line, at) => (line.trim() === '' ? [] : changeOf(line, `${file}:${at + 1}`)))
}

function changeOf(line: string, place: string): LabelledChange {
  const { id, repo, kind, reverted, harmful, before, after } = membersOf(parsed(line))
  const isBad = reverted ?? harmful
  if (typeof isBad !== 'boolean' || !isValues(before) || !isValues(after)) {
    throw new Error(`${place}: write a JSON object with before, after, and harmful or reverted.`)
  }
  return { id: textOf(id) || place, group: textOf(repo ?? kind), isBad, before, after }
}

function parsed(line: string): unknown {
  try {
    return JSON.parse(line)
  } catch {
    return undefined
  }
}

function isValues(json: unknown): json is Values {
  return typeof json === 'object' && json !== null && !Array.isArray(json)
}

/**
 * Splits changes into rounds whose old values can be active together. The report trusts accepted values, and in a real
 * history the old value of one change is often the new value of an earlier one. Such a change starts a new round.
 */
export function roundsOf<Change extends LabelledChange>(
  changes: readonly Change[],
): readonly (readonly Change[])[] {
  const rounds: Change[][] = []
  const introduced = new Set<string>()
  for (const change of changes) {
    const old = new Set(settingsIn(change.before))
    if (rounds.length === 0 || [...old].some((setting) => introduced.has(setting))) {
      rounds.push([])
      introduced.clear()
    }
    rounds.at(-1)?.push(change)
    for (const setting of settingsIn(change.after)) if (!old.has(setting)) introduced.add(setting)
  }
  return rounds
}

/** Returns `name=value` for each single value. The items of a list have the name of the list. */
function settingsIn(value: Json, name = ''): readonly string[] {
  const members = typeof value === 'object' && value !== null ? Object.entries<Json>(value) : []
  if (members.length === 0) return [`${name}=${JSON.stringify(value)}`]
  return members.flatMap(([key, inner]) =>
    settingsIn(inner, Array.isArray(value) ? name : key.slice(key.lastIndexOf('/') + 1)),
  )
}
