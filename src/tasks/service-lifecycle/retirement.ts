/** Plans the end of a service: its record and keys, then its settings, then all that names either. */
import {
  isWithin,
  kindOfPath,
  pathOf,
  type GovernedDocument,
  type Path,
} from '../../core/approval/index.js'
import type { ProposedOp } from '../../client/api/index.js'
import { servicePath } from '../../client/api/invitations/index.js'
import { putPerson, revokeKey, valuesOf } from '../../client/changes/governed-documents.js'
import { substituteAll, type NameSubstitution } from './documents.js'
import { overlapsFolder, type Holdings } from './holdings.js'
import { documentParts, inSettingBatches, partOfOps, type LifecyclePart } from './parts.js'

const deletion = (path: Path): ProposedOp => ({ action: 'delete', path })

export function leavingOut({
  records,
  folders,
}: Pick<Holdings, 'records' | 'folders'>): NameSubstitution {
  return {
    glob: (glob) => (isWithin(folders, glob) ? [] : [glob]),
    id: (id) => (records.some(({ name }) => name === id) ? [] : [id]),
  }
}

/** Returns the writes to all documents but the service's own descriptions. */
export function editOthers(
  { documents, records, dormant }: Holdings,
  by: NameSubstitution,
): readonly ProposedOp[] {
  const others = documents.filter(
    ({ kind, name }) => kind !== 'service' || records.every((one) => one.name !== name),
  )
  return substituteAll(others, by).filter(
    (op) => op.action === 'delete' || !dormant.includes(op.path),
  )
}

export function planRetirement(holdings: Holdings): readonly LifecyclePart[] {
  const edits = editOthers(holdings, leavingOut(holdings))
  return retiringParts(holdings, [...edits, ...unusedMetrics(holdings, edits)])
}

/** `edits` are the writes to the documents that name the service. */
export function retiringParts(
  holdings: Holdings,
  edits: readonly ProposedOp[],
): readonly LifecyclePart[] {
  const { records, governed, folders, entries, documents } = holdings
  const ids = records.map(({ name }) => name)
  const people = ids
    .flatMap((id) => governed.person(id) ?? [])
    .filter(({ status }) => status !== 'removed')
  const keys = [...governed.keys()].filter(
    ({ person, status }) => ids.includes(person) && status === 'active',
  )
  const described = valuesOf(documents, 'service').filter(({ name }) => ids.includes(name))
  // A description with one-way paths or metrics guards the settings, so it outlasts them.
  const plain = described.flatMap(({ name, oneWay = [], signals = [] }) =>
    oneWay.length + signals.length === 0 && people.some(({ id }) => id === name)
      ? servicePath(name)
      : [],
  )
  const goesWithPerson = ({ path }: ProposedOp): boolean =>
    kindOfPath(path) === 'identity' || plain.includes(path)
  const all = [
    ...people.map((person) => putPerson({ ...person, status: 'removed' })),
    ...keys.map(revokeKey),
    ...described.map(({ name }) => deletion(servicePath(name))),
    ...edits,
  ]
  const settings = folders.flatMap((folder) => {
    const writes = entries.flatMap(({ path, modRevision, content }) =>
      path.startsWith(folder) ? { path, modRevision, before: content } : [],
    )
    return inSettingBatches(holdings, writes).map((batch) => ({
      what: `delete ${folder}`,
      ops: batch.map(({ path }) => deletion(path)),
    }))
  })
  return [
    ...partOfOps(`remove ${ids.join(', ')}`, all.filter(goesWithPerson)),
    ...settings,
    ...documentParts(all.filter((op) => !goesWithPerson(op))),
  ]
}

/** Returns each document as JSON text, as these writes leave it. */
function textsAfter(
  documents: readonly GovernedDocument[],
  ops: readonly ProposedOp[],
): ReadonlyMap<Path, string> {
  const texts = new Map(documents.map((one) => [pathOf(one), JSON.stringify(one.value)]))
  for (const op of ops.filter(({ path }) => texts.has(path)))
    texts.set(op.path, 'value' in op ? JSON.stringify(op.value) : '')
  return texts
}

/** A metric of the service stays while a rule or another service still has its name. */
function unusedMetrics(
  { documents, records }: Holdings,
  edits: readonly ProposedOp[],
): readonly ProposedOp[] {
  const own = valuesOf(documents, 'service').filter(({ name }) =>
    records.some((one) => one.name === name),
  )
  const users = documents.filter(({ kind }) => kind === 'policy' || kind === 'service')
  const texts = [
    ...textsAfter(users, [
      ...edits,
      ...own.map(({ name }) => deletion(servicePath(name))),
    ]).values(),
  ]
  return documents
    .filter(
      ({ kind, name }) => kind === 'signal' && own.some(({ signals }) => signals?.includes(name)),
    )
    .filter(({ name }) => !texts.some((text) => text.includes(`"${name}"`)))
    .map((metric) => deletion(pathOf(metric)))
}

/** Returns a sentence for each one-way path in a shared prefix that only the description of this service declares. */
export function lostOneWays({ documents, records, shared }: Holdings): readonly string[] {
  const declared = (isOwn: boolean): readonly string[] =>
    valuesOf(documents, 'service')
      .filter(({ name }) => records.some((one) => one.name === name) === isOwn)
      .flatMap(({ oneWay = [] }) => oneWay)
  return declared(true)
    .filter((glob) => !declared(false).includes(glob))
    .filter((glob) => [...shared.keys()].some((prefix) => overlapsFolder(glob, prefix)))
    .map(
      (glob) =>
        `${glob} will no longer be one-way. To keep that, first add it to the description of another service.`,
    )
}

/** Returns a sentence for everything of the service that these parts do not take away. */
export function whatStays(
  { shared, documents, records, folders }: Holdings,
  parts: readonly LifecyclePart[],
): readonly string[] {
  const names = [
    ...folders,
    ...records.flatMap(({ name }) => [`"${name}"`, `"${name}\\"`, `/${name}/`]),
  ]
  const open = documents.filter(({ kind }) => !['key', 'person', 'freeze'].includes(kind))
  const naming = [
    ...textsAfter(
      open,
      parts.flatMap(({ ops }) => ops),
    ),
  ]
    .filter(([, text]) => names.some((name) => text.includes(name)))
    .map(([path]) =>
      path.startsWith('/sys/readers/')
        ? `${path} stays, because it also hides the history of its paths.`
        : `${path} still mentions the name. Edit it if that is no longer needed.`,
    )
  return [...[...shared].map(([prefix, why]) => `${prefix} stays, because ${why}.`), ...naming]
}
