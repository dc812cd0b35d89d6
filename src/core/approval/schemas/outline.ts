/**
 * Reads a schema from feature level 12 on: checks its keywords, and finds what each reference means. The time is linear
 * in the size of the schema. Nothing outside the document is ever read.
 */
import { caches } from '../../../base/caches.js'
import { isObject } from '../../../base/unknown-json.js'
import type { Json, JsonObject } from '../../signing/json.js'
import { limits } from '../limits.js'
import type { ValueSchema } from '../documents/types.js'
import { cut } from './fault-text.js'
import {
  appliesInPlace,
  draftOf,
  formOfKeyword,
  mapSubschemas,
  type Draft,
  type SchemaKeywords,
} from './keywords.js'
import { meantKeyword } from './unknown-keyword.js'
import { namesInPointer, resolveAddress, splitFragment } from './uri-reference.js'

export interface SchemaOutline {
  readonly faults: readonly Fault[]
  /** Every schema of the document that is an object. */
  readonly parts: ReadonlyMap<SchemaKeywords, OutlinePart>
  /** The addresses of other documents that references name. Each is a fault too. */
  readonly missing: ReadonlySet<string>
}

interface Fault {
  /** Such as `.properties.a.type`. */
  readonly place: string
  readonly why: string
}

export interface OutlinePart {
  readonly place: string
  readonly resource: Resource
  readonly draft: Draft | undefined
  readonly links: Link[]
  /** The schemas that it applies to the same value. */
  readonly inPlace: Json[]
}

export interface Link {
  readonly target: ValueSchema
  /** If a schema that is being applied has this dynamic anchor in its resource, the outermost one replaces `target`. */
  readonly dynamicAnchor: string | undefined
}

/** The document, or a schema in it with an `$id` of its own. */
interface Resource {
  readonly address: string
  readonly root: JsonObject
  readonly anchors: Named<JsonObject>
  /** `$recursiveAnchor` has the empty name. */
  readonly dynamicAnchors: Map<string, ValueSchema>
}

/** A name that is given twice is an error only where a reference uses it. */
type Named<T> = Map<string, T | 'ambiguous'>

const outlines = caches.byObject<JsonObject, SchemaOutline>()

/** The caller bounds the nesting of `schema`. */
export function outlineSchema(schema: Json): SchemaOutline {
  if (!isObject(schema)) return new Reader().read(schema)
  return outlines.of(schema, () => new Reader().read(schema))
}

/** Returns the documents that a schema refers to and lacks, if they are in its own folder or under it. */
export function findMissingNeighbours(
  schema: Json,
): readonly { readonly address: string; readonly file: string }[] {
  const { parts, missing } = outlineSchema(schema)
  const own = parts.get(schema as SchemaKeywords)?.resource.address ?? '/'
  const folder = resolveAddress(own, '.')
  return [...missing]
    .filter((address) => address.startsWith(folder))
    .map((address) => ({ address, file: address.slice(folder.length) }))
}

const referenceKeywords = ['$ref', '$dynamicRef', '$recursiveRef'] as const

class Reader {
  /** `misspelled` is the value of a keyword that looks like a typing error. */
  readonly #faults: (Fault & { readonly misspelled?: Json })[] = []
  /** There is no fault but such keywords. */
  #isSound = true
  /** The objects that pointers have led to or through. */
  readonly #followed = new Set<Json | undefined>()
  readonly #parts = new Map<JsonObject, OutlinePart>()
  readonly #missing = new Set<string>()
  readonly #resources: Named<Resource> = new Map()

  read(root: Json): SchemaOutline {
    this.#visit(root, '', undefined, true)
    // A reference into an unknown keyword adds parts, which this loop then reaches too.
    if (this.#isSound) for (const [schema, part] of this.#parts) this.#link(schema, part)
    if (this.#isSound) this.#checkLoops()
    // An unknown keyword that a reference leads into holds definitions, and is no typing error.
    const faults = this.#faults.filter(({ misspelled }) => !this.#followed.has(misspelled))
    return { faults, parts: this.#parts, missing: this.#missing }
  }

  /** `hasNames` is false inside an unknown keyword, where `$id` and anchors mean nothing. */
  #visit(schema: Json, place: string, above: OutlinePart | undefined, hasNames: boolean): void {
    if (typeof schema === 'boolean') return
    if (!isObject(schema)) return this.#fail(place, 'must be a schema: an object, true or false')
    if (this.#parts.has(schema)) return
    const draft = typeof schema['$schema'] === 'string' ? draftOf(schema) : above?.draft
    const resource =
      above === undefined || hasNames
        ? this.#register(schema, place, above?.resource, draft)
        : above.resource
    const part: OutlinePart = { place, resource, draft, links: [], inPlace: [] }
    this.#parts.set(schema, part)
    for (const [keyword, value] of Object.entries<Json>(schema)) {
      if (!this.#hasForm(keyword, value, place)) continue
      mapSubschemas(keyword, value, (inner, step) => {
        if (appliesInPlace.has(keyword)) part.inPlace.push(inner)
        this.#visit(inner, `${place}.${keyword}${step}`, part, hasNames)
        return inner
      })
    }
    if (schema['prefixItems'] !== undefined && Array.isArray(schema['items'])) {
      this.#fail(`${place}.items`, 'must be one schema beside prefixItems, for the remaining items')
    }
  }

  #hasForm(keyword: string, value: Json, place: string): boolean {
    const form = formOfKeyword.get(keyword)
    if (form === undefined) {
      const meant = meantKeyword(keyword, value)
      if (meant === undefined) return false
      const why = `is not a known keyword: write ${meant}, or x-${keyword} if it is only a note`
      this.#faults.push({ place: `${place}.${keyword}`, why, misspelled: value })
      return false
    }
    const fault = form(value, keyword)
    if (fault === null) return true
    const field = String(fault.details?.['field'])
    this.#fail(`${place}.${field}`, fault.message.slice(field.length + 1))
    return false
  }

  /** Records the names that a schema gives itself, and returns the resource that it belongs to. */
  #register(
    schema: JsonObject,
    place: string,
    outer: Resource | undefined,
    draft: Draft | undefined,
  ): Resource {
    // Up to draft 7, an id beside `$ref` is ignored.
    const hasId = outer === undefined || schema['$ref'] === undefined || (draft ?? 7) > 7
    const id = hasId ? (schema['$id'] ?? ((draft ?? 4) === 4 ? schema['id'] : '')) : ''
    const [written, fragment] = splitFragment(typeof id === 'string' ? id : '')
    let resource = outer
    if (resource === undefined || written !== '') {
      let address = resolveAddress(outer?.address ?? '/', written)
      if (address.length > limits.schemaAddressLengthMax) {
        this.#fail(`${place}.$id`, `must have at most ${limits.schemaAddressLengthMax} characters`)
        address = '/'
      }
      if (resource?.address !== address) {
        resource = { address, root: schema, anchors: new Map(), dynamicAnchors: new Map() }
        name(this.#resources, address, resource)
      }
    }
    const { $anchor, $dynamicAnchor, $recursiveAnchor } = schema
    for (const anchor of [fragment, $anchor, $dynamicAnchor]) {
      if (typeof anchor === 'string' && anchor !== '') name(resource.anchors, anchor, schema)
    }
    if (typeof $dynamicAnchor === 'string') resource.dynamicAnchors.set($dynamicAnchor, schema)
    if ($recursiveAnchor === true && resource.root === schema)
      resource.dynamicAnchors.set('', schema)
    return resource
  }

  #link(schema: JsonObject, part: OutlinePart): void {
    for (const keyword of referenceKeywords) {
      const reference = schema[keyword]
      if (typeof reference !== 'string') continue
      const found = this.#find(reference, part.resource)
      if (typeof found === 'string') {
        this.#fail(`${part.place}.${keyword}`, `names ${cut(reference, 200)}, ${found}`)
        continue
      }
      const { target, resource } = found
      const [, anchor] = splitFragment(reference)
      const isDynamic = keyword !== '$ref' && resource.dynamicAnchors.get(anchor) === target
      part.links.push({ target, dynamicAnchor: isDynamic ? anchor : undefined })
      // A loop through a dynamic reference depends on the value, so only validation can end it.
      if (!isDynamic) part.inPlace.push(target)
    }
  }

  /** Returns the schema that a reference means, or why there is none. */
  #find(
    reference: string,
    base: Resource,
  ): { readonly target: ValueSchema; readonly resource: Resource } | string {
    const [address, fragment] = splitFragment(reference)
    const resolved = resolveAddress(base.address, address)
    const resource = address === '' ? base : this.#resources.get(resolved)
    if (resource === undefined) {
      this.#missing.add(resolved)
      return 'which is another document, and nodes fetch nothing: copy it into $defs, with its address as its $id'
    }
    const isPointer = fragment === '' || fragment.startsWith('/')
    if (resource === 'ambiguous') return ambiguous
    const target = isPointer ? this.#follow(resource, fragment) : resource.anchors.get(fragment)
    if (target === 'ambiguous') return ambiguous
    return target === undefined ? 'which is not a schema in this document' : { target, resource }
  }

  #follow({ root }: Resource, pointer: string): ValueSchema | undefined {
    const names = namesInPointer(pointer)
    if (names === undefined) return undefined
    let found: Json = root
    let above = this.#parts.get(root) as OutlinePart
    let { place } = above
    for (const step of names) {
      if (typeof found !== 'object' || found === null || !Object.hasOwn(found, step))
        return undefined
      found = (found as JsonObject)[step] as Json
      if (isObject(found)) this.#followed.add(found)
      const part = isObject(found) ? this.#parts.get(found) : undefined
      above = part ?? above
      place = part?.place ?? `${place}.${cut(step)}`
    }
    if (typeof found !== 'boolean' && !isObject(found)) return undefined
    this.#visit(found, place, above, false)
    return found
  }

  /** Recursion must descend into the value. Schemas that apply each other to the same value would never end. */
  #checkLoops(): void {
    const heights = new Map<OutlinePart, number>()
    const heightOf = (schema: Json, left: number): number => {
      const part = isObject(schema) ? this.#parts.get(schema) : undefined
      if (part === undefined) return 1
      const known = heights.get(part) ?? (left === 0 ? Infinity : undefined)
      if (known !== undefined) return known
      heights.set(part, Infinity)
      const height =
        part.inPlace.reduce<number>((most, one) => Math.max(most, heightOf(one, left - 1)), 0) + 1
      heights.set(part, height)
      return height
    }
    const most = limits.schemaDepthMax
    for (const [schema, { place }] of this.#parts) {
      if (heightOf(schema, most) <= most) continue
      const why = `refers to itself for the same value, or to schemas in schemas deeper than ${most}`
      return this.#fail(place, `${why}: recursion must pass through properties or items`)
    }
  }

  #fail(place: string, why: string): void {
    this.#isSound = false
    this.#faults.push({ place, why })
  }
}

const ambiguous = 'which is the name of several schemas: give each its own $id or anchor'

function name<T>(named: Named<T>, key: string, thing: T): void {
  named.set(key, (named.get(key) ?? thing) === thing ? thing : 'ambiguous')
}
