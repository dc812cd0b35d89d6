/** Selects the differences that an import proposes: those that its author has made. */
import { hasPlaceholder, listOfPart } from '../../../domain/formats/index.js'
import type { DiffView, HistoryView } from '../../../domain/queries/index.js'
import type { CountersignClient } from '../../../client/api/index.js'
import { isOfSource, type ImportOrigin } from './change-ids.js'
import { chooseSides, type Choosing, type SyncSide } from '../compare/choose-sides.js'
import type { FileComparison, WorkingCopy } from '../compare/compare-files.js'
import { findUnseenParts } from '../secrets/former-secrets.js'
import { findOverwrites, type Overwrite } from './overwrites.js'
import { reshapedPaths } from '../layouts/plan-layouts.js'
import { mayHold, type LeftOutFile } from '../read/read-folder.js'
import { plainOf } from '../read/read-settings.js'
import { rolledBackAmong, type RolledBackSettings } from './rolled-back.js'
import type { Sealing } from '../secrets/seal-secrets.js'
import { isSurelyNoSecret, standsForSecret } from '../secrets/secrets.js'
import { traceWrites, type Traced } from '../compare/trace-writes.js'

export interface Selecting extends Pick<Sealing, 'secret' | 'notSecret'> {
  readonly copy: WorkingCopy
  readonly choosing: Choosing
  readonly leftOut: readonly LeftOutFile[]
  readonly origin: ImportOrigin
  readonly author: { readonly person: string }
  readonly prune: boolean
  readonly keepOrder: boolean | undefined
  /** The ids of rolled-back changes whose values are wanted again, or their first digits. */
  readonly retry: readonly string[]
  /** A pull request's change holds all differences, whatever other changes wait. */
  readonly isOfPullRequest?: true
  /** Also proposes the plain values that only the cluster has changed. */
  readonly restores?: true
  /** Its files often have references in the place of secrets. */
  readonly isPipeline?: boolean
}

export interface EditSelection {
  /** Secrets in them are not sealed yet. */
  readonly edits: readonly DiffView[]
  /** The differences at which the cluster's value stays. */
  readonly staying: readonly Traced[]
  readonly overwrites: readonly Overwrite[]
  readonly rolledBack: readonly RolledBackSettings[]
  /** Paths that are not pruned, because a skipped file may set them. */
  readonly kept: readonly string[]
  readonly remarks: readonly string[]
}

export async function selectEdits(
  client: CountersignClient,
  request: Selecting,
  comparison: FileComparison,
): Promise<EditSelection> {
  const { copy, origin, author, choosing, retry } = request
  for (const path of request.secret ?? []) comparison.base.secrets.add(path)
  const { isDeleted, kept, remarks } = planDeletions(request, comparison)
  const traced = await traceWrites(
    client,
    copy,
    [...comparison.divergences, ...comparison.agreeingForNow].filter(
      ({ item }) => item.after !== undefined || isDeleted(item.path),
    ),
  )
  for (const { item, writes } of traced) {
    if (item.before === undefined && writes[1]?.content.kind === 'sealed')
      comparison.base.secrets.add(item.path)
  }
  const repeated = await rolledBackAmong(
    client,
    copy,
    traced.map(({ item }) => item),
  )
  const retried = new Set(
    repeated.flatMap(({ change, paths }) =>
      retry.some((id) => change.changeId.startsWith(id)) ? paths : [],
    ),
  )
  const isOwn = (write: HistoryView | undefined): boolean =>
    write?.author === author.person &&
    (request.isOfPullRequest === true || isOfSource(write.changeId, origin))

  const harmful = new Set(repeated.flatMap(({ paths }) => paths))
  const isUnclaimed = ({ item, verdict }: Traced): boolean =>
    verdict === 'unknown' ||
    (request.restores === true && verdict === 'cluster' && !comparison.temporary.has(item.path))
  const replaced = traced.filter((one) => isUnclaimed(one) && one.item.before?.kind !== 'sealed')
  const undone = new Set(replaced.map(({ writes }) => writes[0]?.changeId))
  const unseen = await findUnseenParts(
    traced.filter(({ item, writes }) => item.before === undefined || !isOwn(writes[0])),
    copy.secrets,
  )
  const choices = await chooseSides(comparison, traced, choosing, (one) => {
    const { path } = one.item
    if (unseen.has(path)) return undefined
    // No question is needed: without --retry, such a value is refused.
    if (retried.has(path) || (harmful.has(path) && one.verdict === 'unknown')) return 'file'
    if (isUnclaimed(one) && one.item.before?.kind !== 'sealed') return 'file'
    const side = correctsRollback(one, isOwn) ? 'file' : usualSide(one, request, isOwn)
    // A key must not stay while the certificate that came with it is undone.
    const splitsChange =
      side === 'cluster' && isUnclaimed(one) && undone.has(one.writes[0]?.changeId)
    return splitsChange ? undefined : side
  })
  const proposed = choices.filter(({ side }) => side === 'file')
  // An import that would do nothing but repeat a rolled-back value must not end as if the value were active.
  const meant =
    proposed.length > 0
      ? proposed
      : choices.filter(({ isDecided, verdict }) => !isDecided && verdict !== 'returning')
  const paths = new Set(meant.map(({ item }) => item.path))
  return {
    edits: proposed.map(({ item }) => item),
    staying: choices.filter(({ side }) => side === 'cluster'),
    overwrites: findOverwrites(proposed, comparison, isOwn),
    rolledBack: repeated
      .map((one) => ({ ...one, paths: one.paths.filter((path) => paths.has(path)) }))
      .filter((one) => one.paths.length > 0),
    kept,
    remarks: [
      ...namingLines(
        'warning: sealed again, because it cannot be compared with the sealed value here',
        proposed.flatMap(({ item, isUncertain, isDecided }) =>
          isUncertain && !isDecided && request.notSecret?.has(item.path) !== true ? item.path : [],
        ),
      ),
      ...remarks,
    ],
  }
}

/** Another value after the rollback of one's own import is its correction. The mark on its line is enough. */
function correctsRollback(
  { item, verdict, writes: [last, previous] }: Traced,
  isOwn: (write: HistoryView | undefined) => boolean,
): boolean {
  const isRollback = last?.author === '' && last.changeId === previous?.changeId
  return verdict === 'both' && isRollback && isOwn(previous) && item.before?.kind !== 'sealed'
}

/** Returns undefined if the author must be asked. `isOwn` recognises a write by an import of these files. */
function usualSide(
  { item: { path, before, after }, verdict, writes, isEarlier, unlike }: Traced,
  { secret, notSecret, isPipeline }: Selecting,
  isOwn: (write: HistoryView | undefined) => boolean,
): SyncSide | undefined {
  if (verdict === 'cluster' || verdict === 'returning') return 'cluster'
  if (verdict === 'both') return undefined
  if (before?.kind !== 'sealed') return 'file'
  if (after === undefined) return listOfPart(path) === undefined ? undefined : 'file'
  if (secret?.has(path) === true || notSecret?.has(path) === true) return 'file'
  // Only its author's request splits a sealed list, and approvers can read the result.
  if (hasPlaceholder(plainOf(after) ?? null)) return 'file'
  // Approvers cannot see what replaces a secret, so a mark would not be enough.
  const plain = plainOf(after) ?? null
  if (standsForSecret(plain))
    return isPipeline === true && verdict === 'unknown' && isSurelyNoSecret(plain)
      ? 'cluster'
      : undefined
  if (verdict === 'file' || isOwn(writes[0])) return 'file'
  // The history stands in for the base: the file has an older secret, or has been edited since its last import.
  if (isEarlier) return 'cluster'
  const imported = writes.find(isOwn)
  return imported !== undefined && unlike.includes(imported) ? 'file' : undefined
}

/** Says which of the active paths that are in no file this import may delete. */
function planDeletions(
  { leftOut, prune, keepOrder }: Selecting,
  { settings, divergences, otherSecrets }: FileComparison,
): Pick<EditSelection, 'kept' | 'remarks'> & { readonly isDeleted: (path: string) => boolean } {
  const inFiles = new Set(settings.map(({ path }) => path))
  const isUnread = (path: string): boolean => leftOut.some((each) => mayHold(each, path))
  const gone = divergences
    .map(({ item }) => item)
    .filter(({ path, after }) => after === undefined && listOfPart(path) === undefined)
  const reshaped = reshapedPaths(
    settings,
    gone.filter(({ path }) => !isUnread(path)),
  )
  const replaces = prune || keepOrder !== false
  const isDeleted = (path: string): boolean => {
    const list = listOfPart(path)
    if (list !== undefined) return inFiles.has(list) || isDeleted(list)
    return (prune && !isUnread(path)) || (replaces && reshaped.has(path))
  }
  const paths = gone.map(({ path }) => path)
  return {
    isDeleted,
    kept: prune ? paths.filter(isUnread) : [],
    remarks: [
      ...(replaces ? [] : [...reshaped]).map(
        (path) =>
          `${path} stays, so one path will be both a value and a folder. --prune deletes it.`,
      ),
      ...namingLines(
        'in no file, and kept without --prune',
        prune ? [] : paths.filter((path) => !reshaped.has(path)),
      ),
      ...namingLines('sealed and in no file, so kept until `propose --delete`', otherSecrets),
    ],
  }
}

function namingLines(text: string, [first, ...others]: readonly string[]): readonly string[] {
  if (first === undefined) return []
  return [`${text}: ${first}${others.length === 0 ? '' : ` and ${others.length} more`}`]
}
