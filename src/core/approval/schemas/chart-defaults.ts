/** Helm checks a values file after merging it with the defaults of its chart (docs/guides/schemas.md#check-the-values-of-a-helm-chart). */
import { isObject } from '../../../base/unknown-json.js'
import type { Json, JsonObject } from '../../signing/json.js'
import type { ValueSchema } from '../documents/types.js'
import { isPlaceholder } from '../placeholders.js'
import type { Work } from './work.js'

/** It is a keyword at the top of the schema, because older verifiers refuse a new field of the document. */
export const defaultsKeyword = 'x-chart-defaults'

/** Returns undefined unless it is the schema of a chart. */
export function defaultsOf(schema: ValueSchema): JsonObject | undefined {
  const defaults = typeof schema === 'object' ? (schema as JsonObject)[defaultsKeyword] : undefined
  return isObject(defaults) ? defaults : undefined
}

/** Mappings are merged, anything else replaces its default, and null deletes a name that has a default. */
export function withDefaults(value: Json, defaults: Json | undefined, work: Work): Json {
  if (!isObject(defaults) || isPlaceholder(value) || !isObject(value)) return value
  const merged = new Map(Object.entries<Json>(defaults))
  const given = Object.entries<Json>(value)
  work.left -= merged.size + given.length
  for (const [name, member] of given) {
    if (member === null && merged.has(name)) merged.delete(name)
    else merged.set(name, withDefaults(member, merged.get(name), work))
  }
  return Object.fromEntries(merged)
}
