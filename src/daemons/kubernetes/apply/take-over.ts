/**
 * Server-side apply removes a field only if the one who leaves it out is its only owner. So the agent first becomes the only
 * owner of what must go. That changes no value, and the apply then makes the whole edit at once, as the webhook demands.
 */
import { pushAll } from '../../../base/lists.js'
import { isDeepStrictEqual } from 'node:util'
import { listOf, membersOf } from '../../../base/unknown-json.js'
import { own } from '../../../domain/kubernetes/comparison/index.js'
import { entriesOf, isLeaf, isToolMark, namesItem, ownerOf, type FieldSet } from './field-owners.js'
import { fieldManager, type LiveObject } from './kubectl.js'
import { at, kindOf, podSpecsOf } from './objects.js'

/** The keys that lead to one leaf of a field set. */
type Field = readonly string[]

const fieldAt = (path: string): Field => path.split('.').map((name) => `f:${name}`)
const replicas = fieldAt('spec.replicas')

/** A release often states only a part of these. A Namespace has the labels of the platform's team, for example. */
const sharedKinds = /^(Namespace|PersistentVolume|PersistentVolumeClaim)$/

/** Returns the `managedFields` that the object needs before the apply, or null if it has them. */
export function takeOver(wanted: LiveObject, live: LiveObject): readonly LiveObject[] | null {
  const entries = entriesOf(live)
  if (entries.length === 0) return null
  const ours = entries.find((one) => one['manager'] === fieldManager && ownerOf(one).isExplicit)
  const owned = membersOf(ours?.['fieldsV1'])
  const taken = [...obstructions(wanted, live)]
  const others = entries
    .filter((entry) => entry !== ours)
    .map((entry) => {
      const { role, fields } = ownerOf(entry)
      const mustGo = (field: Field): boolean =>
        isDropped(wanted, field) &&
        (at(owned, field) !== undefined ||
          (role === 'installer' && !sharedKinds.test(kindOf(wanted))) ||
          (role === 'person' && isBoundToRelease(wanted, field)))
      pushAll(taken, fieldsIn(fields).filter(mustGo))
      return { ...entry, fieldsV1: setOf(fieldsIn(fields).filter((field) => !mustGo(field))) }
    })
  const entryOf = (manager: string, fields: readonly Field[]): LiveObject => ({
    manager,
    operation: 'Apply',
    apiVersion: live['apiVersion'],
    fieldsType: 'FieldsV1',
    fieldsV1: setOf(fields),
  })
  // Without an owner, the count would fall to 1. A count of 0 should, because no autoscaler leaves it.
  const keepsCount =
    at(owned, replicas) !== undefined &&
    at(wanted, 'spec', 'replicas') == null &&
    at(live, 'spec', 'replicas') !== 0
  if (taken.length === 0 && !keepsCount) return null
  return [
    ...others.filter(({ fieldsV1 }) => !isLeaf(fieldsV1)),
    entryOf(fieldManager, [...fieldsIn(owned), ...taken]),
    ...(keepsCount ? [entryOf(`${fieldManager}-replicas`, [replicas])] : []),
  ]
}

/** What the API server has filled in has no owner. Some of it contradicts the release, or brings an old value back. */
function* obstructions(wanted: LiveObject, live: LiveObject): Generator<Field> {
  for (const name of ['strategy', 'updateStrategy']) {
    const type = at(wanted, 'spec', name, 'type')
    if (type == null || type === at(live, 'spec', name, 'type')) continue
    const path = `spec.${name}.rollingUpdate`
    const parts = Object.keys(membersOf(at(live, path.split('.'))))
    yield* parts.map((part) => fieldAt(`${path}.${part}`))
  }
  const names = ['serviceAccountName', 'serviceAccount']
  for (const spec of kindOf(wanted) === 'Pod' ? [] : podSpecsOf(wanted)) {
    const accountOf = (object: LiveObject): unknown =>
      names.map((name) => at(object, spec.split('.'), name)).find(Boolean)
    if (accountOf(wanted) !== accountOf(live))
      yield* names.map((name) => fieldAt(`${spec}.${name}`))
  }
}

function isDropped(wanted: LiveObject, field: Field): boolean {
  const last = field.at(-1) ?? ''
  if (field[0] === 'f:status' || isDeepStrictEqual(field, replicas)) return false
  // Labels and annotations go one by one, because those of the tools stay.
  if (field[0] === 'f:metadata' && (last === '.' || isToolMark(last.slice(2)))) return false
  if (last.endsWith('/restartedAt')) return false
  const inner = (value: unknown, key: string): unknown => {
    if (key.startsWith('f:')) return own(value, key.slice(2))
    return key === '.' ? value : listOf(value).find((item) => namesItem(key, item))
  }
  return field.reduce<unknown>(inner, wanted) == null
}

/** Admission would have denied a manual edit here. */
function isBoundToRelease(wanted: LiveObject, field: Field): boolean {
  const parts = kindOf(wanted) === 'ConfigMap' ? ['data', 'binaryData'] : podSpecsOf(wanted)
  return parts.some((part) => fieldAt(part).every((key, n) => field[n] === key))
}

function fieldsIn(set: FieldSet): readonly Field[] {
  return Object.entries(set).flatMap(([key, inner]) =>
    isLeaf(inner) ? [[key]] : fieldsIn(membersOf(inner)).map((rest) => [key, ...rest]),
  )
}

interface Tree {
  [key: string]: Tree | undefined
}

function setOf(fields: readonly Field[]): FieldSet {
  const root: Tree = {}
  for (const field of fields) field.reduce((node, key) => (node[key] ??= {}), root)
  return root
}
