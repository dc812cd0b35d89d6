/** Reads from `managedFields` who has set a field of an object. */
import { tryParseJson } from '../../../base/parse-json.js'
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import { fieldManager, type LiveObject } from './kubectl.js'
import { at, targetAnnotation } from './objects.js'

/** A tree with keys such as `f:containers`, `k:{"name":"web"}` for an item of a list, and `.` for the node itself. */
export type FieldSet = Readonly<Record<string, unknown>>

export interface Owner {
  readonly manager: string
  /** An installer applies whole manifests. A person edits single fields with kubectl. */
  readonly role: 'installer' | 'person' | 'controller'
  /** False if it may own the field only because the API server filled it in. */
  readonly isExplicit: boolean
  readonly fields: FieldSet
}

const installers: ReadonlySet<string> = new Set([
  fieldManager,
  'helm',
  'helm-controller',
  'kustomize-controller',
  'argocd-controller',
  'argocd-application-controller',
  'before-first-apply',
  'kubectl',
  'kubectl-client-side-apply',
  'kubectl-create',
])

export function entriesOf(live: LiveObject): readonly LiveObject[] {
  return listOf(at(live, 'metadata', 'managedFields')).map(membersOf)
}

export function ownerOf(entry: LiveObject): Owner {
  const manager = textOf(entry['manager'])
  const fields = membersOf(entry['fieldsV1'])
  const isEngine = at(fields, 'f:metadata', 'f:annotations', `f:${targetAnnotation}`) !== undefined
  const installs = entry['subresource'] === undefined && (isEngine || installers.has(manager))
  const other = manager.startsWith('kubectl') ? 'person' : 'controller'
  const isExplicit = entry['operation'] === 'Apply'
  return { manager, role: installs ? 'installer' : other, isExplicit, fields }
}

export const isLeaf = (fields: unknown): boolean => Object.keys(membersOf(fields)).length === 0

export function namesItem(key: string, item: unknown): boolean {
  if (!key.startsWith('k:')) return key === `v:${JSON.stringify(item)}`
  // The protocol is part of the key of a port, also if the manifest leaves it out.
  return Object.entries(membersOf(tryParseJson(key.slice(2)))).every(
    ([name, value]) => (at(item, name) ?? (name === 'protocol' ? 'TCP' : undefined)) === value,
  )
}

export function ownersOfMember(owners: readonly Owner[], name: string): readonly Owner[] {
  return narrowed(owners, (fields) => fields[`f:${name}`])
}

export function ownersOfItem(owners: readonly Owner[], item: unknown): readonly Owner[] {
  return narrowed(
    owners,
    (fields) => Object.entries(fields).find(([key]) => namesItem(key, item))?.[1],
  )
}

function narrowed(owners: readonly Owner[], find: (fields: FieldSet) => unknown): readonly Owner[] {
  return owners.flatMap((owner) => {
    // Some lists and objects are owned as a whole.
    if (isLeaf(owner.fields)) return { ...owner, isExplicit: false }
    const fields = find(owner.fields)
    return fields === undefined ? [] : { ...owner, fields: membersOf(fields) }
  })
}

const toolMarks = [
  /^(meta\.helm\.sh|argocd\.argoproj\.io|\w+\.toolkit\.fluxcd\.io)\//,
  /^kubectl\.kubernetes\.io\/(last-applied-configuration|restartedAt)$/,
  /^app\.kubernetes\.io\/(managed-by|instance)$/,
  /^(deprecated\.daemonset\.template\.generation|deployment\.kubernetes\.io\/revision)$/,
]

/** True for a label or annotation in which a tool keeps its own records. */
export function isToolMark(name: string): boolean {
  return toolMarks.some((mark) => mark.test(name))
}
