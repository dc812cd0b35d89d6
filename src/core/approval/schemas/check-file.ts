/** Validates a whole file. Nodes and `schema check` both ask here, so that they agree. */
import type { Steps } from '../../../base/steps.js'
import type { Json } from '../../signing/json.js'
import type { ValueSchema } from '../documents/types.js'
import { defaultsOf, withDefaults } from './chart-defaults.js'
import { validateAgainst, type SchemaFault, type SchemaReport } from './check-value.js'
import { buildTree, type StoredFile } from './file-tree.js'
import type { Work } from './work.js'

/** Errors of one file that are looked for. */
export const fileFaultsMax = 200

export interface SchemaFileReport {
  readonly tree: Json
  readonly faults: readonly SchemaFault[]
  readonly deprecated: () => SchemaReport['deprecated']
}

/** Returns undefined for a file without values. */
export function* validateFile(
  schema: ValueSchema,
  file: StoredFile,
  work: Work,
): Steps<SchemaFileReport | undefined> {
  const defaults = defaultsOf(schema)
  const built = yield* buildTree(file, defaults !== undefined, work)
  if (built.tree === undefined) return undefined
  const tree = withDefaults(built.tree, defaults, work)
  const report = validateAgainst(schema, tree, work, { faultsMax: fileFaultsMax, hasSecrets: true })
  const strays = built.strays.slice(0, fileFaultsMax).map((path): SchemaFault => {
    const names = path.slice(file.at.length).split('/')
    const why = 'has no place in the file: it lies beneath a value, or repeats a name'
    return { names, place: names.join('.'), barePlace: '*', why, code: 'other' }
  })
  yield 0
  return { tree, faults: [...strays, ...report.faults], deprecated: () => report.deprecated }
}

/** Returns the errors that a change brings, so that a file which fails already can be repaired bit by bit. */
export function findNewFaults(
  before: SchemaFileReport | undefined,
  after: SchemaFileReport,
): readonly SchemaFault[] {
  if (before === undefined) return after.faults
  // The list is cut, so an error that a repair uncovers would seem new.
  if (before.faults.length >= fileFaultsMax) return []
  const known = new Set(before.faults.map((fault) => identityOf(fault, before.tree)))
  return after.faults.filter((fault) => !known.has(identityOf(fault, after.tree)))
}

/** Another wrong scalar at the same place is a new error. */
function identityOf({ names, place, why }: SchemaFault, tree: Json): string {
  let value: unknown = tree
  for (const name of names) value = (value as Record<string, unknown> | null | undefined)?.[name]
  const scalar = typeof value === 'string' ? value.slice(0, comparedLengthMax) : value
  return JSON.stringify([place, why, typeof scalar === 'object' ? null : scalar])
}

const comparedLengthMax = 4096
