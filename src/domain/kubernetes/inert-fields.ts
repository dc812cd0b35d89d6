/**
 * The fields that are known to run and grant nothing. Any other may: controllers act on annotations, and policies and
 * roles select by labels.
 */
import { isObject } from '../../base/unknown-json.js'
import type { FieldDifference } from './field-differences.js'

const notes = new Set([
  'metadata.annotations."kubernetes.io/change-cause"',
  'metadata.annotations."kubernetes.io/description"',
])

const schemaNotes = new Set(['description', 'title', 'example', 'externalDocs'])

/** These only narrow what a new kind of object may hold. `default` is not among them, because it sets a value. */
const schemaChecks = new Set([
  'type',
  'format',
  'enum',
  'pattern',
  'required',
  'nullable',
  'minimum',
  'maximum',
  'minLength',
  'maxLength',
  'minItems',
  'maxItems',
  'x-kubernetes-int-or-string',
  'x-kubernetes-list-type',
  'x-kubernetes-list-map-keys',
  'x-kubernetes-map-type',
])

const innerSchemas = new Set(['items', 'additionalProperties'])

const schemaStart = /^spec\.versions\[[\w.-]+\]\.schema\.openAPIV3Schema(?=\.)/
/** One name of a place, plain or quoted. */
const step = /\.([\w-]+|"(?:[^"\\]|\\.)*")/gy
/** Far above the places of real schemas. */
const placeLengthMax = 4000

/** `key` names the object in its release. An edit of a check can loosen it, so checks are inert only in a new object. */
export function isInertField(
  { key, isNew }: { readonly key: string; readonly isNew: boolean },
  { place, before, after }: FieldDifference,
): boolean {
  if (notes.has(place)) return true
  if (!key.startsWith('CustomResourceDefinition.apiextensions.k8s.io/')) return false
  if (place.length > placeLengthMax || !schemaStart.test(place)) return false
  const inside = place.replace(schemaStart, '')
  if (inside.replace(step, '') !== '') return false
  const names = Array.from(inside.matchAll(step), ([, name = '']) => name)
  // A property can have the name of a keyword, so the field is put back into its schema.
  const inSchema = (side: unknown): unknown =>
    names.reduceRight((inner, name) => ({ [name]: inner }), side)
  // A schema that comes or goes whole changes which fields are kept, whatever it holds.
  const sides = [before, after].filter((side) => side !== undefined)
  return sides.every((side) => (isNew || !isObject(side)) && isInertSchema(inSchema(side), isNew))
}

function isInertSchema(schema: unknown, isNew: boolean): boolean {
  if (!isObject(schema)) return false
  return Object.entries(schema).every(([keyword, value]) => {
    if (innerSchemas.has(keyword)) return isInertSchema(value, isNew)
    if (keyword === 'properties')
      return isObject(value) && Object.values(value).every((one) => isInertSchema(one, isNew))
    return schemaNotes.has(keyword) || (isNew && schemaChecks.has(keyword))
  })
}
