/** Compares files with the cluster, three ways. `import`, `drift` and `pull` all start here. */
import { isSealedJson, isAtOrBelow } from '../../../core/approval/index.js'
import type { DiffView, EntryView, HistoryView } from '../../../domain/queries/index.js'
import type { CountersignClient } from '../../../client/api/index.js'
import { contentLine, isSameWritten } from '../../../domain/differences/index.js'
import { writtenBy } from '../plan/change-ids.js'
import { FileBase } from './file-base.js'
import type { KnownSecrets, SecretComparer } from '../secrets/known-secrets.js'
import { LocalState } from './local-state.js'
import { compareSettings, plainOf, readActive, type ValueRemark } from '../read/read-settings.js'
import type { Setting } from '../read/setting.js'
import { shapeForCluster, type ClusterShaping } from '../read/shape-for-cluster.js'
import { shapeFiles, shapeSettings, type StoredSetting } from '../read/shape-settings.js'
import {
  closedJson,
  gapsIn,
  isEmptyMapping,
  listOfPart,
  withoutFilledMappings,
} from '../../../domain/formats/index.js'
import { flagsOutside } from '../../../domain/flags/index.js'
import type { Json } from '../../../core/signing/index.js'
import { findMovedSecrets, readProposedSecrets } from '../secrets/former-secrets.js'
import { reshapedPaths } from '../layouts/plan-layouts.js'
import { readPrinted } from './printed.js'
import { ignoring } from '../../../base/failures.js'
import {
  readReadership,
  readTemporaryValues,
  type TemporaryValue,
} from '../../../client/changes/index.js'
import { verdictOf, type FileDivergence } from './verdicts.js'

export interface WorkingCopy {
  readonly clusterId: string
  readonly below: string
  /** The real path of the file or folder. Without one, no base is kept. */
  readonly place: string | undefined
  readonly state: LocalState
  readonly secrets: KnownSecrets
}

export interface FileComparison {
  readonly settings: readonly Setting[]
  readonly entries: readonly EntryView[]
  readonly revision: number
  readonly divergences: readonly FileDivergence[]
  readonly temporary: ReadonlyMap<string, TemporaryValue>
  /** The plain values that agree only until a temporary change ends. They are counted in `same`. */
  readonly agreeingForNow: readonly FileDivergence[]
  /** The number of plain values that agree. */
  readonly same: number
  /** The secrets that agree. */
  readonly sameSecrets: readonly DiffView[]
  /** Sealed values that are in no file. They are no difference, because many teams keep secrets out of their files. */
  readonly otherSecrets: readonly string[]
  /** Warnings about values whose type is ambiguous. */
  readonly remarks: readonly ValueRemark[]
  /** It has taken in what agrees now, and is not saved yet. */
  readonly base: FileBase
}

/** Without `shaping`, a list has only the parts that it has in the cluster, or had in an import. */
export async function compareFiles(
  client: CountersignClient,
  copy: WorkingCopy,
  read: readonly Setting[],
  shaping?: ClusterShaping,
): Promise<FileComparison> {
  const { below, place, state, secrets } = copy
  const { entries: all, revision } = await readActive(client, below, read)
  const active = new Map(all.map(({ path, content }) => [path, content]))
  const kept = place === undefined ? await LocalState.open(undefined) : state
  const base = await FileBase.read(kept, below, place ?? '')
  await base.catchUp(client, revision, all)
  for (const path of await readProposedSecrets(client, copy, read, all)) base.secrets.add(path)
  const { stored, opened } = await readShapes(all, base, secrets)
  const known = { opened, remembered: base.secrets }
  const settings =
    shaping === undefined
      ? shapeSettings(read, stored, known)
      : await shapeForCluster(client, read, stored, { ...shaping, ...known })
  base.followSealing(settings, active, () => shapeFiles(read, stored, known))
  const needed = new Set(
    settings.flatMap(({ path, value }) => gapsIn(path, value).map((gap) => gap.path)),
  )
  const inFiles = new Map(settings.map((setting) => [setting.path, setting]))
  const filled = filledInBoth(settings, all)
  const entries = all.filter((entry) => !filled.has(entry))

  const isOutside = flagsOutside(settings)
  const compared = entries.filter(({ path }) => !isOutside(path))
  const { differences, same, sealed, remarks } = compareSettings(settings, compared)
  for (const path of await findMovedSecrets(differences, sealed, secrets)) base.secrets.add(path)
  const inTheWay = reshapedPaths(
    settings,
    sealed.filter(({ after }) => after === undefined),
  )
  const differing = differences.map((item) => ({ item, isUncertain: false }))
  const sameSecrets: DiffView[] = []
  const otherSecrets: string[] = []
  for (const item of sealed) {
    const setting = inFiles.get(item.path)
    if (setting === undefined) {
      const mayStay =
        listOfPart(item.path) === undefined ? !inTheWay.has(item.path) : needed.has(item.path)
      if (mayStay) otherSecrets.push(item.path)
      else differing.push({ item, isUncertain: false })
      continue
    }
    const isSame = !isRetyped(item, setting) && (await hasValue(item.before, item, secrets))
    if (isSame === true) sameSecrets.push(item)
    else differing.push({ item, isUncertain: isSame === undefined })
  }

  const temporary = await readTemporaryValues(
    client,
    (path) => inFiles.has(path) || isAtOrBelow(path, below),
  )
  const returning = new Set<string>()
  for (const { item } of differing.filter((one) => temporary.has(one.item.path))) {
    const { lasting } = temporary.get(item.path) ?? {}
    if ((await hasValue(lasting, item, secrets)) !== true) continue
    returning.add(item.path)
    base.settle(item.path, inFiles.get(item.path), lasting)
  }

  const printedAt = await readPrinted(kept, below, read[0]?.format ?? 'env', place)
  const divergences = differing.map(({ item, isUncertain }): FileDivergence => {
    const willReturn = returning.has(item.path)
    const wasPrinted = item.before !== undefined && item.modRevision <= printedAt
    const verdict = verdictOf({
      willReturn,
      wasPrinted,
      ...base.look(item, inFiles.get(item.path)),
    })
    return { item, verdict, isUncertain: isUncertain && !willReturn }
  })
  const unsettled = new Set([...differing.map(({ item }) => item.path), ...otherSecrets])
  const agreeingForNow = entries
    .filter(({ path }) => temporary.has(path) && inFiles.has(path) && !unsettled.has(path))
    .flatMap(({ path, modRevision, content }): FileDivergence[] => {
      if (content.kind === 'sealed' || isSameWritten(content, temporary.get(path)?.lasting))
        return []
      const item: DiffView = {
        path,
        modRevision,
        before: content,
        after: { kind: 'value', value: content.value },
      }
      return [{ item, isUncertain: false, verdict: 'file' }]
    })
  for (const path of new Set([...inFiles.keys(), ...base.paths])) {
    if (!unsettled.has(path) && !temporary.has(path))
      base.settle(path, inFiles.get(path), active.get(path))
  }
  // An author who later deletes the whole mapping means the empty one too.
  for (const { path, modRevision, content } of filled)
    base.overrule({ path, modRevision, before: content })
  return {
    settings,
    entries,
    revision,
    divergences: withEmptiedMappings(divergences),
    temporary,
    agreeingForNow,
    same,
    sameSecrets,
    otherSecrets,
    remarks,
    base,
  }
}

/** Returns the stored empty mappings that have settings beneath them on both sides. No reader gets them. */
export function filledInBoth(
  settings: readonly Setting[],
  entries: readonly EntryView[],
): ReadonlySet<EntryView> {
  const delivered = new Map(
    withoutFilledMappings(entries.map(({ path, content }) => [path, plainOf(content)] as const)),
  )
  return new Set(
    entries.filter(
      ({ path }) => !delivered.has(path) && settings.some((one) => one.path.startsWith(`${path}/`)),
    ),
  )
}

/** An empty mapping that shows again because the cluster has deleted all beneath it is no edit of the file. */
function withEmptiedMappings(all: readonly FileDivergence[]): readonly FileDivergence[] {
  return all.map((one): FileDivergence => {
    const { path, before, after } = one.item
    if (after !== undefined || !isEmptyMapping(plainOf(before))) return one
    const beneath = all.filter(({ item }) => item.path.startsWith(`${path}/`))
    const isEmptied =
      beneath.length > 0 &&
      beneath.every(({ item, verdict }) => !item.before && verdict === 'cluster')
    return isEmptied ? { ...one, verdict: 'cluster' } : one
  })
}

/** A list leaves out what the user may not read, so that looks deleted. Reading such a path gives the refusal. */
export async function refuseUnreadable(
  client: CountersignClient,
  { divergences }: FileComparison,
): Promise<void> {
  const readership = await readReadership(client)
  const missing = divergences.flatMap(({ item }) => (item.before === undefined ? item.path : []))
  for (const path of new Map(missing.map((one) => [readership.of(one).key, one])).values()) {
    if (readership.of(path).lists.length > 0) await client.get(path).catch(ignoring('UNKNOWN_PATH'))
  }
}

/** Saves what the comparison has shown, so that the next one needs neither a key nor an identity for it. */
export async function saveComparison(
  { secrets }: WorkingCopy,
  { base, sameSecrets }: FileComparison,
): Promise<void> {
  for (const { before, after } of sameSecrets) {
    if (before?.kind === 'sealed') await secrets.remember(before, plainOf(after) ?? null)
  }
  await base.save()
}

/** Says whether `content` is the file's value, or undefined if that cannot be known. */
export async function hasValue(
  content: HistoryView['content'] | undefined,
  item: DiffView,
  secrets: SecretComparer,
): Promise<boolean | undefined> {
  if (content?.kind !== 'sealed')
    return contentLine(content ?? { kind: 'deleted' }) === writtenBy(item)
  const value = plainOf(item.after)
  return value !== undefined && secrets.holds(item.path, content, value)
}

/** Quotes around a sealed number leave its text as it is. */
function isRetyped({ before }: DiffView, { isTyped, value }: Setting): boolean {
  const isJson = before?.kind === 'sealed' && isSealedJson(before.ciphertext)
  return isJson && isTyped && typeof value === 'string'
}

/** A file is also read against what the cluster has deleted since the base. Otherwise such a setting could look new. */
async function readShapes(
  entries: readonly EntryView[],
  base: FileBase,
  secrets: KnownSecrets,
): Promise<{
  readonly stored: readonly StoredSetting[]
  readonly opened: ReadonlyMap<string, Json>
}> {
  const active = new Set(entries.map(({ path }) => path))
  const deleted = base.shapes.flatMap(({ path, isStructured }) => {
    const content = { kind: 'value', value: isStructured ? closedJson : null } as const
    return active.has(path) ? [] : { path, content }
  })
  const opened = new Map<string, Json>()
  for (const { path, content } of entries) {
    const value = content.kind === 'sealed' ? await secrets.open(path, content) : undefined
    if (value !== undefined) opened.set(path, value)
  }
  return { stored: [...entries, ...deleted], opened }
}
