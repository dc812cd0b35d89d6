/** Finds what a schema says and nodes do not check, so that its author and its approvers can be told. */
import { isObject } from '../../../base/unknown-json.js'
import type { Json, JsonObject } from '../../../core/signing/index.js'
import type { ValueSchema } from '../../../core/approval/documents/types.js'
import { defaultsKeyword, defaultsOf } from '../../../core/approval/schemas/chart-defaults.js'
import { cut } from '../../../core/approval/schemas/fault-text.js'
import { draftOf, formOfKeyword, isCheckedFormat } from '../../../core/approval/schemas/keywords.js'
import { outlineSchema, type OutlinePart } from '../../../core/approval/schemas/outline.js'

export interface UncheckedKeyword {
  /** A keyword, or `format` with its value. */
  readonly keyword: string
  /** Where it first appears, such as `schema.properties.port`. */
  readonly place: string
  readonly count: number
  readonly why: string
}

/** The schema must be valid. Keywords that only document, such as `description`, are left out. */
export function uncheckedIn(root: ValueSchema): readonly UncheckedKeyword[] {
  const { parts } = outlineSchema(root)
  const holdsSchema = (value: Json): boolean =>
    isObject(value) && (parts.has(value) || Object.values<Json>(value).some(holdsSchema))
  const found = new Map<string, UncheckedKeyword>()
  for (const [schema, part] of parts as ReadonlyMap<JsonObject, OutlinePart>) {
    for (const [name, value] of Object.entries<Json>(schema)) {
      if (name === defaultsKeyword && value === defaultsOf(root)) continue
      const why = formOfKeyword.has(name)
        ? whyIdle(name, schema, root)
        : holdsSchema(value) ||
            (name === 'id' && (part.draft ?? 4) === 4 && typeof value === 'string')
          ? undefined
          : whyUnknown(name, value)
      if (why === undefined) continue
      const keyword = cut(name === 'format' ? `format: ${value as string}` : name)
      const first = found.get(keyword) ?? { keyword, place: `schema${part.place}`, count: 0, why }
      found.set(keyword, { ...first, count: first.count + 1 })
    }
  }
  return [...found.values()]
}

/** Keywords that do nothing without another one. */
const partners = new Map([
  ['then', 'if'],
  ['else', 'if'],
  ['minContains', 'contains'],
  ['maxContains', 'contains'],
])

function whyIdle(name: string, schema: JsonObject, root: ValueSchema): string | undefined {
  const value = schema[name]
  if (name === 'format' && !isCheckedFormat(value as string, root)) {
    return value === 'duration'
      ? 'it means ISO 8601 only if $schema names draft 2019-09 or later; use pattern for texts such as 30s'
      : 'nodes do not know this format; use pattern, or minimum and maximum'
  }
  if (name === '$schema' && draftOf(schema) === undefined) {
    const isLatest = (value as string).includes('//json-schema.org/schema')
    return isLatest ? undefined : 'nodes do not read this meta-schema, and use the usual keywords'
  }
  if (name === 'additionalItems' && !Array.isArray(schema['items'])) {
    return 'it needs a list of schemas in items'
  }
  const isFlag = name.startsWith('exclusiveM') && value === true
  const needed = isFlag ? `m${name.slice('exclusiveM'.length)}` : partners.get(name)
  return needed === undefined || needed in schema ? undefined : `it needs ${needed}`
}

// prettier-ignore
const notes = new Set(['readOnly', 'writeOnly', 'contentEncoding', 'contentMediaType', 'contentSchema', '$vocabulary'])

function whyUnknown(name: string, value: Json): string {
  if (notes.has(name) || name.startsWith('x-')) return 'it is only a note'
  if (name === 'nullable') return 'it is from OpenAPI; to allow null, add "null" to type'
  if (name === 'min' || name === 'max') return `it is not a keyword; the rule is ${name}imum`
  if (formOfKeyword.has(`$${name}`)) return `it is not a keyword; write $${name}`
  return isObject(value) && ('type' in value || '$ref' in value)
    ? 'it is not a keyword; if it describes a member, move it into properties'
    : 'it is not a keyword of JSON Schema'
}
