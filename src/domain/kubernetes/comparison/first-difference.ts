/**
 * Compares a part of a release with what the API server made of it. Every field counts, also one that a later
 * Kubernetes adds, except as the tables here and in pod-defaults.ts say.
 * They name a field by its parent and its own name.
 */
import { amountOf } from '../quantities.js'
import { withoutOverridden } from '../env-variables.js'
import { isObject, membersOf, textOf } from '../../../base/unknown-json.js'
import { defaults, quantities, unsetIfZero } from './pod-defaults.js'

const containers = ['containers', 'initContainers']

/** Autoscalers and limit ranges set resources, and with a digest it does not matter how an image is pulled. */
const free: ReadonlySet<string> = new Set([
  'resources.requests',
  'resources.limits',
  'spec.imagePullSecrets',
  'image.pullPolicy',
  ...containers.flatMap((list) => [`${list}.imagePullPolicy`, `${list}.resizePolicy`]),
  'metadata.creationTimestamp',
])

const images: ReadonlySet<string> = new Set([
  ...containers.map((list) => `${list}.image`),
  'image.reference',
])

/** A release is not as deep, so this only ends the descent into a hostile object. */
const depthMax = 40

/**
 * Returns the first field that differs, such as `.containers[web].env[LEVEL].value`, or null. It has names and never
 * values. `name` is the name of the field that holds the two values.
 */
export function firstDifference(released: unknown, given: unknown, name: string): string | null {
  return differenceAt(released, given, { name, rule: name, depth: 0 })
}

interface Place {
  readonly name: string
  /** The key in the tables. */
  readonly rule: string
  readonly depth: number
}

function differenceAt(released: unknown, given: unknown, place: Place): string | null {
  if (released === given || free.has(place.rule)) return null
  if (place.depth > depthMax) return ''
  const one = released ?? emptyLike(given)
  const other = given ?? emptyLike(released)
  if (Array.isArray(one) && Array.isArray(other)) {
    const isShortened = place.name === 'env' && other.length < one.length
    return inLists(isShortened ? withoutOverridden(one) : one, other, place)
  }
  if (isObject(one) && isObject(other)) return inObjects(one, other, place)
  return meaningOf(one, place.rule) === meaningOf(other, place.rule) ? null : ''
}

function emptyLike(value: unknown): unknown {
  if (Array.isArray(value)) return []
  return isObject(value) ? {} : undefined
}

function inObjects(
  released: Readonly<Record<string, unknown>>,
  given: Readonly<Record<string, unknown>>,
  { name: parent, depth }: Place,
): string | null {
  const at = (name: string): string | null => {
    const place = { name, rule: `${parent}.${name}`, depth: depth + 1 }
    const found = differenceAt(own(released, name), own(given, name), place)
    return found === null ? null : `.${name}${found}`
  }
  return (
    firstOf(Object.keys(released), at) ??
    firstOf(Object.keys(given), (name) => (Object.hasOwn(released, name) ? null : at(name)))
  )
}

/** The order counts: a later variable overrides an earlier one, and init containers run in turn. */
function inLists(released: readonly unknown[], given: readonly unknown[], place: Place) {
  const inner = { ...place, depth: place.depth + 1 }
  for (let at = 0; at < Math.max(released.length, given.length); at++) {
    const one = released[at]
    const other = given[at]
    const isOdd = one === undefined || other === undefined || itemName(one) !== itemName(other)
    const found = isOdd ? '' : differenceAt(one, other, inner)
    if (found === null) continue
    const name = itemName(given.length < released.length ? one : other)
    return `[${name === '' ? at : name}]${found}`
  }
  return null
}

function meaningOf(value: unknown, rule: string): unknown {
  const isZero = value === 0 || value === false
  const isUnset = value === undefined || value === '' || (isZero && unsetIfZero.has(rule))
  const meant = isUnset ? defaults.get(rule) : value
  if (quantities.has(rule)) return amountOf(meant)
  // Only the digest says what runs, so a mirror may have another name.
  if (images.has(rule) && typeof meant === 'string') return imageIdOf(meant)
  return meant
}

export function imageIdOf(image: string): string {
  return image.slice(Math.max(0, image.lastIndexOf('@')))
}

export function itemName(item: unknown): string {
  return textOf(membersOf(item)['name'])
}

export function own(object: unknown, name: string): unknown {
  const members = membersOf(object)
  return Object.hasOwn(members, name) ? members[name] : undefined
}

export function firstOf<Item>(
  items: Iterable<Item>,
  find: (item: Item) => string | null,
): string | null {
  for (const item of items) {
    const found = find(item)
    if (found !== null) return found
  }
  return null
}
