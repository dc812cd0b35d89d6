/** Checks the document at `/sys/schemas/<name>`. */
import type { Refusal } from '../../../base/errors.js'
import { fieldText } from '../../../base/refusals/approval-texts.js'
import { measureDepth, valueDepthMax } from '../../signing/canonical-json.js'
import type { Json } from '../../signing/json.js'
import { featureLevelMax, predates } from '../bodies/features.js'
import { glob, parsedGlobs } from '../forms/path.js'
import { invalid, itself, object, required, uniqueListOf, type FormCheck } from '../forms/shape.js'
import { limits } from '../limits.js'
import type { SchemaDocument } from '../documents/types.js'
import type { Glob } from '../types.js'
import { findBasicFaults } from './basic-schema.js'
import { outlineSchema } from './outline.js'

/** Returns all errors of a schema at a feature level. */
export function findSchemaFaults(
  schema: Json,
  at: string,
  level: number = featureLevelMax,
): readonly Refusal[] {
  if (measureDepth(schema) > valueDepthMax) return [invalid(at, 'is nested too deep')]
  if (predates(level, 'schemaPatterns')) return findBasicFaults(schema, at)
  return outlineSchema(schema).faults.map(({ place, why }) => invalid(at + place, why))
}

const bindingGlob: FormCheck = (value, at) =>
  glob(value, at) ?? (isOnlySystem(value as Glob) ? invalid(at, fieldText.schemaUnderSys) : null)

function isOnlySystem(text: Glob): boolean {
  const [first] = parsedGlobs([text])[0] ?? []
  return first?.kind === 'literal' && first.text === 'sys'
}

export const schemaDocumentAt = (level: number): FormCheck =>
  object<SchemaDocument>({
    paths: required(uniqueListOf(bindingGlob, itself, { min: 1, max: limits.globsPerRuleMax })),
    schema: required((schema, at) => findSchemaFaults(schema, at, level)[0] ?? null),
  })

export const schemaDocument: FormCheck = schemaDocumentAt(featureLevelMax)
