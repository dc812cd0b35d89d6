/** Reads a schema document as people have it, and makes it fit a signed body (docs/guides/schemas.md). */
import { existsSync } from 'node:fs'
import path from 'node:path'
import {
  asDocument,
  defaultsKeyword,
  findMissingNeighbours,
  findSchemaFaults,
  limits,
  schemaDocument,
  type SchemaDocument,
  type ValueSchema,
} from '../../../core/approval/index.js'
import { failure } from '../../../base/failures.js'
import { shorterForms, uncheckedIn, type UncheckedKeyword } from '../../governance/index.js'
import { isObject, listOf } from '../../../base/unknown-json.js'
import { encodeCanonical, type Json, type JsonObject } from '../../../core/signing/index.js'
import { readChartDefaults } from './read-chart.js'
import { readDocument } from './read-document.js'
import { depthMax } from './read-text.js'

export interface SchemaFile {
  /** `paths` is empty if the file is a plain JSON Schema. */
  readonly document: SchemaDocument
  readonly unchecked: readonly UncheckedKeyword[]
  /** What its author should know about the defaults of a chart. */
  readonly remarks: readonly string[]
  /** Present if the schema had to be shortened. */
  readonly shortened?: { readonly fromBytes: number; readonly toBytes: number }
}

/** The rest of a proposal needs less than this leaves. */
const documentBytesMax = limits.bodyBytesMax - 1024

/** `name` stands for the file in messages. Fails with BODY_INVALID and every error, or with TOO_LARGE. */
export async function readSchemaFile(file: string, name: string): Promise<SchemaFile> {
  const { document: written, source } = await documentIn(file, name)
  const { paths } = written
  const unchecked = uncheckedIn(written.schema)
  const bytesWith = (schema: Json): number => encodeCanonical({ paths, schema }).length
  let fromBytes: number | undefined
  let toBytes = 0
  for (const { defaults, remarks } of await readChartDefaults(written.schema, source)) {
    for (const rules of formsOf(written.schema)) {
      const schema = defaults && isObject(rules) ? { ...rules, [defaultsKeyword]: defaults } : rules
      toBytes = bytesWith(schema)
      fromBytes ??= toBytes
      if (toBytes > documentBytesMax) continue
      const read = { document: { paths, schema: schema as ValueSchema }, unchecked, remarks }
      return rules === written.schema ? read : { ...read, shortened: { fromBytes, toBytes } }
    }
  }
  throw failure(
    'TOO_LARGE',
    `${name}: the rules of the schema take ${toBytes} bytes, and a change holds ${documentBytesMax}.`,
    'Split its properties among several schemas with the same paths, and propose each by itself.',
  )
}

function* formsOf(schema: ValueSchema): Iterable<Json> {
  yield schema
  yield* shorterForms(schema)
}

/** `source` is the file that holds the schema itself. */
async function documentIn(
  file: string,
  name: string,
): Promise<{ readonly document: SchemaDocument; readonly source: string }> {
  const written = await readClamped(file)
  const isPlain = !isObject(written) || !('paths' in written || 'schema' in written)
  const given = isPlain ? written : 'schema' in written ? written['schema'] : true
  const isNamed = !isPlain && typeof given === 'string' && isData(given)
  const source = isNamed ? path.resolve(path.dirname(file), given) : file
  const schema = await withNeighbours(isNamed ? await readClamped(source) : given, source)
  refuseFaults(name, findSchemaFaults(schema, 'schema'))
  if (isPlain) return { document: { paths: [], schema: schema as ValueSchema }, source }
  for (const glob of listOf(written['paths'])) {
    if (typeof glob !== 'string' || !/.\/$/.test(glob)) continue
    throw failure(
      'BODY_INVALID',
      `${name}: ${glob} in paths ends in a slash, so it matches nothing.`,
      `Write ${glob.slice(0, -1)} to check that folder as one file, or ${glob}** to check each value in it.`,
      { findings: [`${glob} in paths ends in a slash`] },
    )
  }
  const fault = schemaDocument('schema' in written ? { ...written, schema } : written, '')
  refuseFaults(name, fault === null ? [] : [fault])
  return { document: asDocument('schema', { ...written, schema }), source }
}

const readClamped = (file: string): Promise<Json> => readDocument(file, clampBounds)

const upperBounds = new Set([
  'maximum',
  'exclusiveMaximum',
  'maxLength',
  'maxItems',
  'maxProperties',
])
const lowerBounds = new Set(['minimum', 'exclusiveMinimum'])

/** Generated schemas bound integers by 2^63. That cannot be signed, and no value comes near it. */
function clampBounds(value: unknown, depth = 0): void {
  if (typeof value !== 'object' || value === null || depth > depthMax) return
  const members = value as Record<string, unknown>
  for (const [name, inner] of Object.entries(members)) {
    if (typeof inner !== 'number') clampBounds(inner, depth + 1)
    else if (upperBounds.has(name)) members[name] = Math.min(inner, Number.MAX_SAFE_INTEGER)
    else if (lowerBounds.has(name)) members[name] = Math.max(inner, -Number.MAX_SAFE_INTEGER)
  }
}

const isData = (file: string): boolean => /\.(json|ya?ml)$/i.test(file)

/** Copies the files that references name into `$defs`. Only files in the folder of `source` or under it are read. */
async function withNeighbours(root: Json, source: string): Promise<Json> {
  let schema = root
  const tried = new Set<string>()
  while (isObject(schema)) {
    const added: [string, Json][] = []
    for (const { address, file } of findMissingNeighbours(schema)) {
      const at = path.join(path.dirname(source), file)
      const isInside = !path.relative(path.dirname(source), at).startsWith('..')
      if (tried.has(address) || !isData(file) || !isInside || !existsSync(at)) continue
      tried.add(address)
      const other = await readClamped(at)
      added.push([file, resourceOf(other, address)])
    }
    if (added.length === 0) break
    schema = {
      ...schema,
      $defs: { ...Object.fromEntries(added), ...(schema['$defs'] as JsonObject) },
    }
  }
  return schema
}

/** An `$id` beside `$ref` would be ignored in draft 7, so the reference moves into `allOf`. */
function resourceOf(schema: Json, $id: string): Json {
  if (!isObject(schema)) return { $id, allOf: [schema] }
  const { $ref, allOf = [], ...rest } = schema
  if ($ref === undefined || !Array.isArray(allOf)) return { ...schema, $id }
  return { ...rest, $id, allOf: [...(allOf as readonly Json[]), { $ref }] }
}

const shownMax = 20

function refuseFaults(name: string, faults: readonly { readonly message: string }[]): void {
  if (faults.length === 0) return
  const findings = faults.map(({ message }) => message)
  const more = findings.length > shownMax ? [`and ${findings.length - shownMax} more`] : []
  const said = [...findings.slice(0, shownMax), ...more].join('; ')
  throw failure(
    'BODY_INVALID',
    `${name}: ${said}`,
    'Correct the file. docs/reference/schema-rules.md lists the supported keywords.',
    { findings },
  )
}
