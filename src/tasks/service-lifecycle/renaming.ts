/**
 * Plans a rename. The documents that guard the old name are extended to the new one, then that gets the settings, and
 * then the old name is retired. No run writes a document twice, since the second write would be stale.
 */
import { isStandingPath, type Id, type Path, type PersonKey } from '../../core/approval/index.js'
import type { ProposedOp } from '../../client/api/index.js'
import { servicePath } from '../../client/api/invitations/index.js'
import {
  putDocument,
  putKey,
  putPerson,
  valuesOf,
} from '../../client/changes/governed-documents.js'
import { inList, inService } from './documents.js'
import type { Holdings } from './holdings.js'
import type { NewNames } from './new-names.js'
import { documentParts, partOfOps, type LifecyclePart } from './parts.js'
import { editOthers, leavingOut, retiringParts } from './retirement.js'

export interface NewKeys {
  readonly keys: readonly PersonKey[]
  readonly recipient: string
}

const isGuard = ({ path }: ProposedOp): boolean =>
  /^\/sys\/(policies|readers|schemas|freezes)\//.test(path)

const oldPeople = ({ ids }: NewNames): readonly Path[] =>
  [...ids.keys()].map((id) => `/sys/people/${id}`)

function asserting(
  parts: readonly LifecyclePart[],
  paths: readonly Path[],
): readonly LifecyclePart[] {
  const asserts = paths.map((path) => ({ path }))
  return parts.map((part) => ({ ...part, asserts: [...(part.asserts ?? []), ...asserts] }))
}

/** Returns what must be in force before anything is proposed for the new name. Its assertions tell approvers both names. */
export function planPreparation(holdings: Holdings, names: NewNames): readonly LifecyclePart[] {
  const ops = editOthers(holdings, { ...names.both, id: (id) => [id] }).filter(isGuard)
  return asserting(documentParts(ops), [
    ...oldPeople(names),
    ...[...names.ids.values()].map(servicePath),
  ])
}

/** A check can name a service only once that is added. The edit of its rule would void the approvals of the settings. */
export function awaitsChecks(holdings: Holdings, names: NewNames): boolean {
  return editOthers(holdings, names.both).some(({ path }) => path.startsWith('/sys/policies/'))
}

interface Renaming {
  /** By the new ids. */
  readonly keys: ReadonlyMap<Id, NewKeys>
  /** The parts that write the settings. */
  readonly copies: readonly LifecyclePart[]
  /** The documents that the first parts have written already. */
  readonly done?: readonly Path[]
}

export function planRenaming(
  holdings: Holdings,
  names: NewNames,
  { keys, copies, done = [] }: Renaming,
): readonly LifecyclePart[] {
  const early = editOthers(holdings, names.both)
  const isUnwritten = ({ path }: ProposedOp): boolean =>
    !done.includes(path) && early.every((op) => op.path !== path)
  // Any substitution that alters the old name finds the documents that spell it out.
  const marked = (text: string, renamed = text): readonly string[] => [
    renamed === text ? text : `${text}~`,
  ]
  const guards = editOthers(holdings, {
    glob: (glob) => marked(glob, names.inGlob(glob)),
    id: (id) => marked(id, names.ids.get(id)),
  }).flatMap((op) => (isUnwritten(op) && !op.path.startsWith('/sys/people/') ? op.path : []))
  const added = partOfOps(
    `add ${[...names.ids.values()].join(', ')}`,
    addRecords(holdings, names, keys),
  )
  // The nodes accept copies only from the services that the first part asserts.
  const first = [
    ...asserting(added, [...oldPeople(names), ...guards]),
    ...asserting(documentParts(early), guards),
  ]
  if (awaitsChecks(holdings, names)) return first
  const old = { ...holdings, folders: [...names.folders.keys()] }
  const [removal, ...rest] = retiringParts(
    old,
    // These parts may wait for days. Writing a standing approval then would lift a suspension that came meanwhile.
    editOthers(old, leavingOut(old)).filter(
      (op) => isUnwritten(op) && (op.action === 'delete' || !isStandingPath(op.path)),
    ),
  )
  const isBeside = holdings.runningUnits > 0
  return [
    ...first,
    ...asserting(copies, guards),
    ...(removal ? [{ ...removal, ...(isBeside && { activate: 'manual' as const }) }] : []),
    ...rest,
  ]
}

function addRecords(
  { governed, documents }: Holdings,
  names: NewNames,
  made: ReadonlyMap<Id, NewKeys>,
): readonly ProposedOp[] {
  const by = names.substitution
  return [...names.ids].flatMap(([from, id]) => {
    const person = governed.person(from)
    const own = made.get(id)
    // An earlier run may have got as far as adding it.
    if (person === undefined || own === undefined || governed.person(id) !== undefined) return []
    const scope = inList(person.scope ?? [], by.glob)
    const described = valuesOf(documents, 'service').find(({ name }) => name === from)
    const service = described ? inService(described, by) : { reads: scope, calls: [] }
    return [
      putPerson({
        ...person,
        id,
        displayName: person.displayName === from ? id : person.displayName,
        scope,
      }),
      ...own.keys.map(putKey),
      putDocument(servicePath(id), { ...service, name: id, recipient: own.recipient }),
    ]
  })
}
