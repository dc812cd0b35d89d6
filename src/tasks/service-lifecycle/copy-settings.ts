/** Plans the settings of a renamed service. A secret is bound to its path and names its services, so it is sealed again. */
import { readSealedFor, type Id } from '../../core/approval/index.js'
import { badInput, usage } from '../../base/failures.js'
import { shellWord } from '../../base/shell-word.js'
import { shortId } from '../../base/short-id.js'
import {
  readTemporaryValues,
  resealValue,
  temporaryChangeText,
  readTargets,
  refuseUnverified,
  type SealedValue,
  type ClusterAccess,
  type Warn,
} from '../../client/changes/index.js'
import { opOf } from '../file-sync/index.js'
import { sealGivenSecret } from '../file-sync/index.js'
import { isSameWritten } from '../../domain/differences/index.js'
import type { DiffView, EntryView } from '../../domain/queries/index.js'
import type { Json } from '../../core/signing/index.js'
import { readEntries, type Holdings } from './holdings.js'
import type { NewNames } from './new-names.js'
import { inSettingBatches, type LifecyclePart } from './parts.js'

export type CopiedSecret = Pick<SealedValue, 'entry' | 'services'>

/** Returns the secrets that the service can open, also in the folders that it shares. */
export async function readSecrets(
  access: ClusterAccess,
  { entries, shared, records }: Holdings,
): Promise<readonly CopiedSecret[]> {
  const others = await readEntries(await access.client(), [...shared.keys()])
  const all = new Map([...entries, ...others].map((entry) => [entry.path, entry]))
  return [...all.values()].flatMap(({ content, ...entry }) => {
    if (content.kind !== 'sealed') return []
    const services = readSealedFor(content)?.map(({ service }) => service) ?? []
    const isOwn = services.length > 0 && entries.some(({ path }) => path === entry.path)
    return isOwn || records.some(({ name }) => services.includes(name))
      ? { entry: { ...entry, content }, services }
      : []
  })
}

/** Returns what an earlier run has put into the new folders. Settings from before the new name belong to others. */
export async function readMoved(
  access: ClusterAccess,
  { sources }: Holdings,
  names: NewNames,
): Promise<readonly EntryView[]> {
  const added = [...names.ids.values()].map((id) => `/sys/people/${id}`)
  const addedAt = sources.find(({ path }) => added.includes(path))?.createRevision ?? Infinity
  const folders = [...names.folders.values()]
  const there = await readEntries(await access.client(), folders)
  const taken = folders.find((to) =>
    there.some(({ path, modRevision }) => path.startsWith(to) && modRevision < addedAt),
  )
  if (taken === undefined) return there
  throw badInput(`${taken} has settings already.`, 'Choose another name.')
}

/** Reports whether an earlier run has sealed the secret for the new name. */
export function isSealedAgain(
  { entry, services }: CopiedSecret,
  names: NewNames,
  moved: readonly EntryView[],
): boolean {
  const to = names.inGlob(entry.path)
  if (to !== entry.path) return moved.some(({ path }) => path === to)
  return services.every((id) => services.includes(names.ids.get(id) ?? id))
}

/** A copy would give all replicas for good what only some have, or what is about to end. */
export async function refuseUnsettled(
  access: ClusterAccess,
  entries: readonly EntryView[],
  isMoved: (path: string) => boolean,
): Promise<void> {
  const client = await access.client()
  const [temporary] = await readTemporaryValues(client, isMoved)
  if (temporary !== undefined) {
    const [path, { change }] = temporary
    throw badInput(
      `${path} is set by ${temporaryChangeText(change)}.`,
      `Wait for its end, or end it now: countersign withdraw ${shortId(change.changeId)}`,
    )
  }
  for (const idPrefix of new Set(
    entries.flatMap(({ path, changeId }) => (isMoved(path) && changeId) || []),
  )) {
    const [change] = (await client.listChanges({ idPrefix, limit: 1 })).value
    const isStaged = entries.some(
      ({ changeId, rollout }) => changeId === idPrefix && rollout !== undefined,
    )
    if (!isStaged && !(change?.state === 'ACTIVE' && change.review?.state === 'open')) continue
    const id = shortId(idPrefix)
    throw badInput(
      `Change ${id} ${isStaged ? 'is still rolling out' : 'is not ratified yet'}.`,
      `Let it finish first: countersign show ${id}`,
    )
  }
}

interface Sealing {
  readonly secrets: readonly CopiedSecret[]
  /** By the old paths. */
  readonly given: ReadonlyMap<string, Uint8Array | Json>
  /** The text of all identity files. */
  readonly identities: string
  /** By the new ids. */
  readonly keys: ReadonlyMap<Id, { readonly recipient: string }>
  /** True while replicas run under the old name. The file agent opens only a secret that names its service. */
  readonly keepsOldName: boolean
}

/** `sealed` and `notSecret` are by the old paths. */
export function planCopies(
  holdings: Holdings,
  names: NewNames,
  moved: readonly EntryView[],
  sealed: ReadonlyMap<string, EntryView['content']>,
  notSecret: readonly string[] = [],
): readonly LifecyclePart[] {
  const partsOf = (
    writes: readonly DiffView[],
    fields: Omit<LifecyclePart, 'ops'>,
  ): readonly LifecyclePart[] =>
    inSettingBatches(holdings, writes).map((batch) => ({ ...fields, ops: batch.map(opOf) }))
  const copies = [...names.folders].flatMap(([from, to]) => {
    const writes = holdings.entries
      .filter(({ path }) => path.startsWith(from))
      .map(({ path, content }) => ({
        path: names.inGlob(path),
        modRevision: 0,
        after: sealed.get(path) ?? content,
      }))
    const owner = holdings.records.find(({ prefixes }) => prefixes.includes(from))?.name ?? ''
    return partsOf(withoutCopied(writes, moved, holdings.name), {
      what: `copy ${from} to ${to}`,
      asserts: [{ path: `/sys/people/${owner}` }],
      notSecret: notSecret.map((path) => ({ path: names.inGlob(path) })),
    })
  })
  const inPlace = [...sealed].flatMap(([path, after]) =>
    names.inGlob(path) === path ? { path, modRevision: 0, after } : [],
  )
  return [...copies, ...partsOf(inPlace, { what: 'seal shared secrets again' })]
}

/** An earlier run may have copied some. What differs by now is somebody's edit, which only they can merge. */
function withoutCopied(
  writes: readonly DiffView[],
  there: readonly EntryView[],
  name: string,
): readonly DiffView[] {
  const copied = new Map(there.map(({ path, content }) => [path, content]))
  const edited = writes.find(
    ({ path, after }) =>
      copied.has(path) && after?.kind !== 'sealed' && !isSameWritten(copied.get(path), after),
  )
  if (edited === undefined) return writes.filter(({ path }) => !copied.has(path))
  throw badInput(
    `The settings were copied before, and ${edited.path} now differs from its original.`,
    `If the new folder is as you want it, finish with: countersign services retire ${name}`,
  )
}

/** Returns the new contents by the old paths. */
export async function sealForNewNames(
  access: ClusterAccess,
  names: NewNames,
  { secrets, given, identities, keys, keepsOldName }: Sealing,
  warn: Warn,
): Promise<ReadonlyMap<string, EntryView['content']>> {
  const sealed = new Map<string, EntryView['content']>()
  if (secrets.length === 0) return sealed
  await refuseUnverified(access, secrets)
  const known = await readTargets(access, secrets, warn)
  for (const {
    entry: { path, content },
    services,
  } of secrets) {
    const secret = given.get(path)
    const to = names.inGlob(path)
    const before = known.filter(({ name }) => services.includes(name))
    const renamed = before.map((target) => {
      const name = names.ids.get(target.name) ?? target.name
      return { name, recipient: (keys.get(name) ?? target).recipient }
    })
    const all = keepsOldName && to === path ? [...before, ...renamed] : renamed
    const targets = [...new Map(all.map((one) => [one.name, one])).values()]
    const sealing =
      secret === undefined
        ? resealValue(path, content, identities, targets, to)
        : sealGivenSecret(to, secret, targets)
    sealed.set(path, { kind: 'sealed', ...(await sealing) })
  }
  return sealed
}

/** `lacking` are the services whose identity was not given. */
export function refuseUnopened(secrets: readonly CopiedSecret[], lacking: readonly Id[]): void {
  const closed = secrets.filter(({ services }) => lacking.some((id) => services.includes(id)))
  if (closed.length === 0) return
  const needed = lacking.filter((id) => closed.some(({ services }) => services.includes(id)))
  const seals = closed.map(({ entry }) => `--seal ${shellWord(entry.path)}=FILE`)
  const identities = needed.map((id) => `--identity sealed/${id}.identity`)
  throw usage(
    `The secrets of ${needed.join(' and ')} must be sealed again for the new name.`,
    `Give them again, which needs no private key: ${seals.join(' ')}. Or let the file from the service's key folder open them: ${identities.join(' ')}`,
  )
}
