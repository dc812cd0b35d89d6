/**
 * A receipt shows a whole change, so somebody who may read only a part of it can verify none of its values. These checks
 * keep such a change from arising (docs/reference/access-rules.md#the-same-readers).
 */
import { predates } from '../../approval/bodies/features.js'
import { decodeDocuments } from '../../approval/documents/registry.js'
import { overlay } from '../../approval/documents/transition.js'
import { globCovers, globsOverlap, isSystemPath, parsedGlobs } from '../../approval/forms/path.js'
import { isOpen } from '../../approval/change-state.js'
import { isLayoutPath, layoutPathOf } from '../../approval/layout-path.js'
import { limits } from '../../approval/limits.js'
import { globsThatDiffer, pathsNamedBy, Readership } from '../../approval/readership.js'
import { isRedaction } from '../../approval/redaction.js'
import { isFolderGlob } from '../../approval/service-scope.js'
import type { Glob, Op, Path, ProposeBody } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { aside } from '../../../base/pacing.js'
import { atOnce, mapInSteps, type Steps } from '../../../base/steps.js'
import { compareCodeUnits } from '../../signing/json.js'
import { decodeParts, decodeStoredRevision, type ReadContext } from '../apply-context.js'
import { isRollingOut, isUnderReview } from '../state/change-index.js'
import type { Parts } from '../state/config-tree.js'
import type { ChangeRow, RevisionRow, WriteRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { checkNothingNeeded, checkRedactable, checkRestoresNoRedacted } from './redactions.js'
import {
  findSplits,
  isSplitByUndoing,
  isWriteSplit,
  layoutsIn,
  type Split,
  isUnderChoices,
} from './splits.js'

/** Runs at proposal and before activation. `digest` is that of the revision. */
export function checkReaders(
  context: ReadContext,
  body: ProposeBody,
  digest: string,
  partsOf: () => Parts,
): Refusal | null {
  const { governance, changes } = context.state
  if (predates(governance, 'sameReaders')) return null
  if (body.ops.every(({ path }) => isSystemPath(path))) {
    if (predates(governance, 'redactions')) return checkSplitsNothing(context, body.ops)
    // The rewrites that it needs may be proposed with it. It cannot take effect before them, and is checked then.
    const mayWait = (body.dependsOn ?? []).flatMap((id) => changes.get(id) ?? []).some(isOpen)
    return mayWait ? checkRedactable(context, body.ops) : checkSplitsNothing(context, body.ops)
  }
  // A mixed change from an earlier level must still be able to end.
  const target = body.target && changes.get(body.target.changeId)
  if (target !== undefined && (isUnderReview(target) || isRollingOut(target))) return null
  const paths = findMixed(context, body, digest, partsOf)
  if (paths === null) return null
  const where = body.revision === 1 ? '' : ', counting its earlier revisions'
  const message = `The change shows ${paths.join(' and ')}${where}, which have different readers. Anybody who may read only one of them could not verify it.`
  return refusal('READERS_DIFFER', message, { paths })
}

type Pair = readonly [Path, Path]

/** Every Tick asks about each approved change. */
const knownPairs = caches.bounded<string, Pair | null>(4096)

/** Returns two paths with different readers, among all that this revision and the earlier ones show. */
function findMixed(
  { state, reader }: ReadContext,
  body: ProposeBody,
  digest: string,
  partsOf: () => Parts,
): Pair | null {
  if (state.governance.readers.size === 0) return null
  const readership = readershipOf(state)
  const name = `readers of ${digest} under ${readership.digest}`
  return knownPairs.of(name, () => {
    const earlier = Array.from({ length: body.revision - 1 }, (_, at) =>
      reader.revision(body.changeId, at + 1),
    )
    const hasLayout = body.ops.some(({ path }) => isLayoutPath(path))
    const steps = compareShown(readership, body, hasLayout ? partsOf() : new Map(), earlier)
    const isSmall = !hasLayout && earlier.length === 0 && body.ops.length <= limits.opsMax
    return isSmall ? atOnce(steps) : aside(name, steps)
  })
}

function* compareShown(
  readership: Readership,
  body: ProposeBody,
  parts: Parts,
  earlier: readonly RevisionRow[],
): Steps<Pair | null> {
  const first = body.ops[0]?.path ?? ''
  const { key } = readership.of(first)
  for (const row of [undefined, ...earlier]) {
    const paths = row
      ? pathsShownBy(decodeStoredRevision(row), () => decodeParts(row.detached))
      : pathsShownBy(body, () => parts)
    const keys = yield* mapInSteps(paths, (path) => readership.of(path).key)
    const other = paths.find((_, at) => keys[at] !== key)
    if (other !== undefined) return [first, other]
    yield 0
  }
  return null
}

export const pathsShownBy = (body: ProposeBody, partsOf: () => Parts): readonly Path[] => [
  ...body.ops.map(({ path }) => path),
  ...layoutsIn(body, partsOf).flatMap(([path, value]) => pathsNamedBy(path, value)),
]

/** Every change asks for the present one several times, and it takes all people to make. */
const presentReaderships = caches.byObject<
  State['governance'],
  { readonly accessVersion: number; readonly readership: Readership }
>()

/** Returns who could read what after these writes. */
export function readershipOf({ governance }: State, ops: readonly Op[] = []): Readership {
  if (ops.some(mayAlterReaders)) return readershipAfter(governance, ops.filter(mayAlterReaders))
  const { accessVersion } = governance
  const known = presentReaderships.get(governance)
  if (known?.accessVersion === accessVersion) return known.readership
  const readership = readershipAfter(governance, [])
  presentReaderships.set(governance, { accessVersion, readership })
  return readership
}

function readershipAfter(governance: State['governance'], ops: readonly Op[]): Readership {
  const decoded = decodeDocuments(ops, governance.featureLevel)
  const documents = decoded.kind === 'refused' ? [] : decoded.documents
  const readers = new Map(governance.readers)
  for (const document of documents) {
    if (document.kind !== 'readers') continue
    if (document.value === 'deleted') readers.delete(document.name)
    else readers.set(document.name, document.value)
  }
  const ofValues = [...readers.values()].filter((one) => !isRedaction(one))
  return new Readership(ofValues, overlay(governance, documents).people())
}

export const mayAlterReaders = ({ path }: Op): boolean => /^\/sys\/(readers|people)\//.test(path)

/** Refuses a restriction, a scope or a redaction that newly splits a change which readers still need. */
export function checkSplitsNothing(context: ReadContext, ops: readonly Op[]): Refusal | null {
  const { state } = context
  if (predates(state.governance, 'sameReaders')) return null
  if (!ops.some(mayAlterReaders)) return null
  const premature = checkRedactable(context, ops) ?? checkNothingNeeded(context, ops)
  if (premature !== null) return premature
  const before = readershipOf(state)
  const after = readershipOf(state, ops)
  if (before.digest === after.digest) return null
  const splits = findSplits(context, before, after)
  const [first] = splits
  if (first === undefined) return null
  const { changeId, paths, hidden, isByRollback } = first
  const more = splits.length === 1 ? '' : ` and ${splits.length - 1} more`
  const what = isByRollback ? 'a rollback of change' : 'change'
  const wait = isByRollback ? 'Wait until it can no longer be rolled back, or' : 'First'
  const message = `Some readers of ${paths[0] ?? ''} could no longer verify ${what} ${changeId}${more}, because it also shows ${hidden}. ${wait} write the values again, and let that reach all readers: ${cureOf(state, splits, before, after)}`
  return refusal('SPLITS_CHANGE', message, { changeId })
}

/** A rewrite does not hold up a restriction. So its rollback must not bring back the layout with the restricted names. */
export function checkRewriteUndoable(context: ReadContext, change: ChangeRow): Refusal | null {
  const { governance } = context.state
  if (predates(governance, 'sameReaders')) return null
  if (governance.readers.size === 0) return null
  if (!isSplitByUndoing(context, change, readershipOf(context.state)))
    return checkRestoresNoRedacted(context, change)
  const what = isUnderChoices(context.state, change) ? 'is overwritten' : 'altered no value'
  const message = `The change ${what}, and its rollback would show paths that some of its readers may not read.`
  return refusal('NO_GRANT', message, { changeId: change.changeId })
}

/** A write beneath choices holds up no restriction and no redaction, so its change may be hidden by now. */
export function isHiddenFromReaders(context: ReadContext, write: WriteRow): boolean {
  const { readers } = context.state.governance
  if (readers.size === 0) return false
  const redactions = new Readership([...readers.values()].filter(isRedaction), [])
  return [readershipOf(context.state), redactions].some((one) => isWriteSplit(context, write, one))
}

const foldersNamedMax = 8

/** Returns the command that writes the needed values again, apart from those that are about to get other readers. */
export function cureOf(...given: Parameters<typeof placesToRewrite>): string {
  const options = placesToRewrite(...given).map(
    (place) => `--rewrite ${place.includes('*') ? `"${place}"` : place}`,
  )
  return `countersign propose ${options.join(' ')}`
}

export function placesToRewrite(
  { entries }: State,
  splits: readonly Split[],
  before: Readership,
  after: Readership,
): readonly string[] {
  // A whole file is named, because naming a part of it would take that part out of its layout.
  const files = ownFoldersOf(splits.flatMap(({ paths }) => paths)).map(
    (folder) => foldersOver(folder).find((over) => entries.has(layoutPathOf(over))) ?? folder,
  )
  const all = new Set(files)
  const tops = [...all].filter(
    (one) => !foldersOver(one).some((over) => over !== one && all.has(over)),
  )
  const common = foldersOver(tops[0] ?? '/').find((over) =>
    tops.every((one) => one.startsWith(over)),
  )
  const folders = tops.length > foldersNamedMax ? [common ?? '/'] : tops
  const parting = globsThatDiffer(before, after)
    .filter((glob) => folders.some((folder) => dividesFolder(glob, folder)))
    .map((glob) => (isFolderGlob(glob) ? glob.slice(0, -2) : glob))
  return [...new Set([...folders, ...parting])].sort(compareCodeUnits)
}

export const ownFoldersOf = (paths: readonly Path[]): readonly string[] => [
  ...new Set(paths.map((path) => path.slice(0, path.lastIndexOf('/') + 1))),
]

function dividesFolder(glob: Glob, folder: string): boolean {
  const [part = [], whole = []] = parsedGlobs([glob, `${folder}**`])
  return globsOverlap(part, whole) && !globCovers(part, whole)
}

/** The nearest comes first. */
const foldersOver = (prefix: string): readonly string[] =>
  [...prefix.matchAll(/\//g)].map(({ index }) => prefix.slice(0, index + 1)).reverse()
