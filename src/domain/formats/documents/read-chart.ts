/** Finds the defaults of the Helm chart that a schema belongs to, so that they are signed with it. */
import { existsSync } from 'node:fs'
import path from 'node:path'
import {
  defaultsOf,
  validateAgainst,
  workOfEntry,
  type ValueSchema,
} from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { isObject, listOf, membersOf } from '../../../base/unknown-json.js'
import type { Json, JsonObject } from '../../../core/signing/index.js'
import { readDelivered } from '../settings/read-delivered.js'

interface Choice {
  readonly defaults: JsonObject | undefined
  readonly remarks: readonly string[]
}

/** Returns ever smaller choices, of which the first that fits a change counts. `source` is the file of the schema. */
export async function readChartDefaults(
  schema: ValueSchema,
  source: string,
): Promise<readonly Choice[]> {
  const own = defaultsOf(schema)
  if (own !== undefined || path.basename(source) !== 'values.schema.json')
    return [{ defaults: own, remarks: [] }]
  const beside = (name: string): string => path.join(path.dirname(source), name)
  if (!existsSync(beside('Chart.yaml'))) return [without('no Chart.yaml is beside the schema.')]
  let chart: Json
  let values: Json = {}
  try {
    chart = await readDelivered(beside('Chart.yaml'), true)
    if (existsSync(beside('values.yaml'))) values = await readDelivered(beside('values.yaml'), true)
  } catch (error) {
    if (!(error instanceof CountersignError)) throw error
    return [without(error.message)]
  }
  if (!isObject(values)) return [without('values.yaml is no mapping.')]
  const hasSubcharts =
    listOf(membersOf(chart)['dependencies']).length > 0 || existsSync(beside('charts'))
  const remarks = [
    "Values are checked merged with the defaults in the chart's values.yaml, as Helm does.",
    ...(hasSubcharts ? ['The schemas and defaults of its subcharts are not included.'] : []),
  ]
  // Helm 4 drops a default that is null, and Helm 3 keeps it. The schema shows which one the chart was written for.
  const kept = signable(values, true)
  const dropped = signable(values, false)
  const all = countFaults(schema, dropped) < countFaults(schema, kept) ? dropped : kept
  const fewer =
    'To fit a change, only the defaults of required names are kept. A null for another name is checked as null.'
  return [
    { defaults: pruned(all, schema, true) as JsonObject, remarks },
    { defaults: pruned(all, schema, false) as JsonObject, remarks: [...remarks, fewer] },
    without('they do not fit into a change together with the schema.'),
  ]
}

const without = (why: string): Choice => ({
  defaults: undefined,
  remarks: [`Values are checked without the defaults of a chart: ${why}`],
})

const countFaults = (schema: ValueSchema, value: Json): number =>
  validateAgainst(schema, value, workOfEntry(), { faultsMax: 100 }).faults.length

/** A number beyond ±(2^53−1) cannot be signed, and the bounds of the schema are reduced likewise. */
function signable(value: Json, keepsNull: boolean): Json {
  const most = Number.MAX_SAFE_INTEGER
  if (typeof value === 'number') return Math.max(-most, Math.min(value, most))
  if (Array.isArray(value)) return (value as readonly Json[]).map((item) => signable(item, true))
  if (!isObject(value)) return value
  const members = Object.entries<Json>(value).filter(([, member]) => keepsNull || member !== null)
  return Object.fromEntries(members.map(([name, member]) => [name, signable(member, keepsNull)]))
}

/** Under these keywords, any member of a mapping can matter. */
// prettier-ignore
const seeingAll = [
  '$ref', '$dynamicRef', '$recursiveRef', 'allOf', 'anyOf', 'oneOf', 'not', 'if', 'enum', 'const', 'patternProperties',
  'propertyNames', 'minProperties', 'maxProperties', 'dependencies', 'dependentRequired', 'dependentSchemas',
  'unevaluatedProperties',
]

const seesAll = (schema: ValueSchema): boolean =>
  typeof schema === 'object' && seeingAll.some((keyword) => keyword in schema)

/** Leaves out the defaults that no rule looks at, and unless `keepsOptional`, also those that no rule demands. */
function pruned(defaults: Json, schema: ValueSchema, keepsOptional: boolean): Json {
  if (!isObject(defaults) || seesAll(schema)) return defaults
  if (typeof schema === 'boolean') return {}
  const { properties = {}, required = [], additionalProperties = true } = schema
  const members = Object.entries<Json>(defaults).flatMap(([name, member]) => {
    const own =
      (Object.hasOwn(properties, name) ? properties[name] : undefined) ?? additionalProperties
    const inner = pruned(member, own, keepsOptional)
    const matters = keepsOptional ? own !== true : isObject(inner) && Object.keys(inner).length > 0
    return matters || required.includes(name) ? [[name, inner] as const] : []
  })
  return Object.fromEntries(members)
}
