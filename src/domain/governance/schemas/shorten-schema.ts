/**
 * Makes a schema smaller without changing which values pass. A schema is signed whole, and those of large Helm charts
 * exceed a signed body mostly by their descriptions. This runs before signing, and never on a node.
 */
import { isObject } from '../../../base/unknown-json.js'
import { canonicalText, type Json, type JsonObject } from '../../../core/signing/index.js'
import type { ValueSchema } from '../../../core/approval/documents/types.js'
import { formOfKeyword, mapSubschemas } from '../../../core/approval/schemas/keywords.js'
import { outlineSchema } from '../../../core/approval/schemas/outline.js'

/** Returns ever shorter forms of a valid schema. One with dynamic references has none. */
export function* shorterForms(schema: ValueSchema): Iterable<Json> {
  const bare = withoutNotes(schema)
  if (bare === undefined) return
  yield bare
  yield withSharedParts(bare)
}

// prettier-ignore
const dropped = new Set([
  'title', 'description', 'default', 'examples', '$comment', '$defs', 'definitions', '$id', '$anchor', '$dynamicAnchor',
  '$recursiveAnchor', '$ref', '$dynamicRef', '$recursiveRef',
])

/** Refusals name a schema under these keywords by its title. */
const showsTitle = new Set(['anyOf', 'oneOf', 'not'])

/** Keeps only the rules. What references name goes into `$defs`, and other definitions are left out. */
function withoutNotes(root: Json): JsonObject | undefined {
  const { parts } = outlineSchema(root)
  const links = [...parts.values()].map((part) => part.links)
  const isPlain = links.every((all) => all.length <= 1 && all[0]?.dynamicAnchor === undefined)
  if (!isObject(root) || !isPlain) return undefined
  const targets = new Map<Json, string>()
  const taken = new Set<string>()
  const copyOf = (schema: Json, hasTitle = false): Json => {
    if (!isObject(schema)) return schema
    const copy: Record<string, Json> = {}
    for (const [keyword, value] of Object.entries<Json>(schema)) {
      const isKept = keyword === 'title' ? hasTitle : !dropped.has(keyword)
      if (!isKept || !formOfKeyword.has(keyword)) continue
      copy[keyword] = mapSubschemas(keyword, value, (one) => copyOf(one, showsTitle.has(keyword)))
    }
    const target = parts.get(schema)?.links[0]?.target as Json | undefined
    if (target === undefined) return copy
    const place = isObject(target) ? parts.get(target)?.place : undefined
    const name = targets.get(target) ?? freeName(place ?? '', taken)
    targets.set(target, name)
    return { ...copy, $ref: `#/$defs/${name}` }
  }
  const top = copyOf(root) as JsonObject
  const definitions: [string, Json][] = []
  // Copying a target can add more targets, which this loop then reaches too.
  for (const [target, name] of targets) definitions.push([name, copyOf(target)])
  return withDefinitions(top, definitions)
}

/** Replaces a part that appears several times by references to one definition. */
function withSharedParts(root: JsonObject): Json {
  const counts = new Map<string, number>()
  const count = (schema: Json): Json => {
    const text = canonicalText(schema)
    counts.set(text, (counts.get(text) ?? 0) + 1)
    return counts.get(text) === 1 ? mapParts(schema, count) : schema
  }
  count(root)
  const taken = new Set(Object.keys(root['$defs'] ?? {}))
  const names = new Map<string, string>()
  const definitions: [string, Json][] = []
  const share = (schema: Json, place: string): Json => {
    const text = canonicalText(schema)
    const times = counts.get(text) ?? 1
    if ((times - 1) * text.length <= (times + 1) * referenceBytes) return mapParts(schema, share)
    let name = names.get(text)
    if (name === undefined) {
      names.set(text, (name = freeName(place, taken, 'like-')))
      definitions.push([name, mapParts(schema, share)])
    }
    return { $ref: `#/$defs/${name}` }
  }
  return withDefinitions(mapParts(root, share) as JsonObject, definitions)
}

/** The usual size of a reference. */
const referenceBytes = 32

function mapParts(schema: Json, replace: (part: Json, place: string) => Json): Json {
  if (!isObject(schema)) return schema
  return Object.fromEntries(
    Object.entries<Json>(schema).map(([keyword, value]) => [
      keyword,
      mapSubschemas(keyword, value, (part, step) => replace(part, keyword + step)),
    ]),
  )
}

function withDefinitions(schema: JsonObject, added: readonly [string, Json][]): JsonObject {
  if (added.length === 0) return schema
  const present = Object.entries<Json>((schema['$defs'] ?? {}) as JsonObject)
  return { ...schema, $defs: Object.fromEntries([...present, ...added]) }
}

/** Names a definition after the end of its place, so that approvers can still read the schema. */
function freeName(place: string, taken: Set<string>, prefix = ''): string {
  const stem = prefix + (place.slice(place.lastIndexOf('.') + 1).replace(/[^\w-]/g, '') || 'part')
  let name = stem
  for (let number = 2; taken.has(name); number++) name = `${stem}${number}`
  taken.add(name)
  return name
}
