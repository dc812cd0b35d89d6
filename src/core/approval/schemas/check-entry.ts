/** Validates configuration values against the schemas that apply to their paths. */
import { refusal, type Refusal } from '../../../base/errors.js'
import { approvalText } from '../../../base/refusals/approval-texts.js'
import { compareCodeUnits, type Json } from '../../signing/json.js'
import { featureLevelMax, predates } from '../bodies/features.js'
import {
  globMatches,
  globMatchesSegments,
  isSystemPath,
  splitPath,
  parsedGlobs,
} from '../forms/path.js'
import { limits } from '../limits.js'
import type { SchemaDocument } from '../documents/types.js'
import type { Id, Path } from '../types.js'
import { isPlaceholder } from '../placeholders.js'
import { defaultsOf, withDefaults } from './chart-defaults.js'
import { validateAgainst } from './check-value.js'
import { fileGlobsOf } from './file-schema.js'
import type { Work } from './work.js'

type Schemas = ReadonlyMap<Id, SchemaDocument>

export const workOfEntry = (): Work => ({ left: limits.schemaStepsMax })

/** Returns the sorted names of the schemas for a path. Documents under `/sys/` have built-in shapes instead. */
export function schemasOver(schemas: Schemas, path: Path, work: Work): readonly Id[] {
  if (schemas.size === 0 || isSystemPath(path)) return []
  const names = splitPath(path)
  const found: Id[] = []
  for (const [name, { paths }] of schemas) {
    work.left -= paths.length
    if (parsedGlobs(paths).some((glob) => globMatchesSegments(glob, names))) found.push(name)
  }
  return found.sort(compareCodeUnits)
}

/** Fails with SCHEMA_INVALID and the first errors, or with TOO_LARGE if the budget runs out. */
export function validateEntry(
  schemas: Schemas,
  {
    path,
    value,
    isDetached,
  }: { readonly path: Path; readonly value: Json; readonly isDetached: boolean },
  work: Work,
  level: number = featureLevelMax,
): Refusal | null {
  const predatesFiles = predates(level, 'fileSchemas')
  for (const name of schemasOver(schemas, path, work)) {
    const document = schemas.get(name) as SchemaDocument
    const defaults = predatesFiles ? undefined : defaultsOf(document.schema)
    // The values of a chart are checked as a file, also where they are one value.
    if (defaults && parsedGlobs(fileGlobsOf(document)).some((glob) => globMatches(glob, path)))
      continue
    const { faults } = validateAgainst(document.schema, withDefaults(value, defaults, work), work, {
      faultsMax: faultsPerMessageMax,
      hasSecrets: predatesFiles ? false : !isPlaceholder(value),
    })
    if (work.left < 0) return tooMuchWork(path)
    if (faults.length === 0) continue
    // A detached value may be deleted later, so its member names must not end up in the log.
    const findings = faults.map(({ place, barePlace, why }) => ({
      place: isDetached ? barePlace : place,
      why,
    }))
    const said = findings.map(({ place, why }) => `${place === '' ? 'the value' : place} ${why}`)
    return refusal('SCHEMA_INVALID', `${path}: ${said.join('; ')} (schema ${name}).`, {
      path,
      schema: name,
      findings,
    })
  }
  return work.left < 0 ? tooMuchWork(path) : null
}

/** Errors per message. A misspelled name alone gives two: one name is missing and one is unknown. */
const faultsPerMessageMax = 3

export function tooMuchWork(path: Path): Refusal {
  const message = approvalText.tooMuchWork({ most: limits.schemaStepsMax, path })
  return refusal('TOO_LARGE', message, { path, steps: limits.schemaStepsMax })
}
