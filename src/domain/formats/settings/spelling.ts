/** How the members of a mapping were written, where that is no part of a name or value but changes what readers see. */
import type { Quote } from '../../../core/approval/index.js'
import type { RawMap, RawValue } from './raw-value.js'

export interface Spelling {
  /** The name had no quotes in YAML, although some readers then take it for another type. */
  readonly isBareName?: true
  /** The member comes from a merge key of YAML, so it follows the mapping's own members. */
  readonly isMerged?: true
  /** The quotes around the value in INI. */
  readonly quote?: Quote
  /** What `.env` expands in the value. Empty if all that looks like a variable is meant literally. */
  readonly expands?: readonly string[]
}

/** The spellings lie beside the mappings, so that code that does not write files sees ordinary names and strings. */
const spellings = new WeakMap<RawMap, Map<string, Spelling>>()

export function setMember(
  mapping: Map<string, RawValue>,
  name: string,
  value: RawValue,
  spelling: Spelling | undefined,
): void {
  mapping.set(name, value)
  if (spelling === undefined) return
  spellings.set(
    mapping,
    (spellings.get(mapping) ?? new Map<string, Spelling>()).set(name, spelling),
  )
}

export const spellingOf = (mapping: RawMap, name: string): Spelling | undefined =>
  spellings.get(mapping)?.get(name)
