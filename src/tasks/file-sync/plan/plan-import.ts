/** Works out what an import proposes and withdraws. */
import { isLayoutPath, type Readership } from '../../../core/approval/index.js'
import { ignoring } from '../../../base/failures.js'
import { firstFew } from '../../../base/wording.js'
import type { DiffView, EntryView } from '../../../domain/queries/index.js'
import type { Author } from '../../../client/changes/index.js'
import type { CountersignClient } from '../../../client/api/index.js'
import { exactlyWrittenBy } from './change-ids.js'
import {
  compareFiles,
  saveComparison,
  type FileComparison,
  type WorkingCopy,
} from '../compare/compare-files.js'
import { earlierChanges, sortOutEarlier, type EarlierPlan } from './earlier-imports.js'
import { findDrift, readLayoutRules, type Drift } from '../compare/find-drift.js'
import { withDigests } from '../read/named-settings.js'
import { proposeLayouts } from '../layouts/propose-layouts.js'
import { mayHold } from '../read/read-folder.js'
import type { Setting } from '../read/setting.js'
import { findMovedParts } from '../secrets/former-secrets.js'
import { carrySecrets, sealSecrets, type Sealing } from '../secrets/seal-secrets.js'
import { refuseReferences } from './refuse-references.js'
import { selectEdits, type Selecting, type EditSelection } from './select-edits.js'
import { WaitingSecrets } from '../secrets/waiting-secrets.js'
import { temporaryLines } from '../compare/temporary-settings.js'

export interface ImportRequest extends Sealing, Selecting {
  readonly settings: readonly Setting[]
  readonly author: Author
  /** True if nobody can be asked. */
  readonly isUnattended?: boolean
}

export interface ImportPlan extends EarlierPlan, Omit<EditSelection, 'edits'> {
  readonly comparison: FileComparison
  /** What `drift` finds. Set if the import has nothing to propose, and nothing of it waits. */
  readonly drift?: Drift
  /** True if it also proposes to undo what only the cluster has changed. */
  readonly restores: boolean
  readonly entries: readonly EntryView[]
  readonly readership: Readership
  readonly same: number
  /** The ids of the author's open changes that the plan has taken into account. */
  readonly open: ReadonlySet<string>
  /** Paths in the files whose sealed value stays. */
  readonly sealed: readonly string[]
  /** What approvers must know too. It goes into the signed reason. */
  readonly caveats: readonly string[]
  /** One for each string that looks like a number or a boolean. */
  readonly stringRemarks: readonly string[]
}

/** A job that prunes is there to make the cluster like the files. With no new edit to propose, it proposes the drift. */
export async function planImport(
  client: CountersignClient,
  request: ImportRequest,
): Promise<ImportPlan> {
  const { prune, isUnattended = false, choosing, origin } = request
  const plan = await planEdits(client, request)
  if (!prune || !isUnattended || choosing.sidesAmong(plan.comparison)(origin.below) === 'cluster')
    return plan
  const { differences, drift, staying } = plan
  if (drift?.values.length === 0 && drift.layouts.length === 0) return plan
  const restore = (): Promise<ImportPlan> => planEdits(client, { ...request, restores: true })
  if (differences.length === 0) return restore()
  // Beside the edits alone, a waiting change that also undoes drift looks outdated. That part must stay proposed.
  const outdated = [...plan.overtaken, ...plan.rivals].filter(({ isOwn }) => isOwn)
  if (outdated.length === 0) return plan
  const undoesDrift = staying.some(({ item }) =>
    outdated.some(({ written }) => written.get(item.path) === exactlyWrittenBy(item)),
  )
  if (undoesDrift) return restore()
  // The drift may also be in a layout alone.
  const whole = await restore().catch(ignoring('EDIT_CONFLICT'))
  return whole?.differences.length === 0 ? whole : plan
}

async function planEdits(client: CountersignClient, request: ImportRequest): Promise<ImportPlan> {
  const { leftOut, origin, author, keepOrder } = request
  // These are read before the values, so that a change that is activated in between is among one of the two.
  const open = await earlierChanges(client, { ...author, ...origin })
  const waiting = new WaitingSecrets(client, open, request.copy.secrets)
  const comparison = await compareFiles(client, request.copy, request.settings, {
    ...request,
    waiting: waiting.paths,
  })
  const { settings: allSettings, entries, base } = comparison
  const named = { ...request, secret: withDigests(request.secret ?? [], allSettings) }
  const { edits, ...selection } = await selectEdits(client, named, comparison)
  refuseReferences(edits, allSettings)
  const sealing = await sealSecrets(named, { edits, comparison, waiting })
  const staying = new Set(selection.staying.map(({ item }) => item.path))
  const settings = allSettings.filter(({ path }) => !staying.has(path))

  const rules = await readLayoutRules(client, origin.below, keepOrder)
  const layouts = await proposeLayouts(client, origin.below, open, {
    settings,
    allSettings,
    base: request.restores ? undefined : base.compareForm(allSettings),
    entries,
    differences: sealing.differences,
    ...rules,
  })
  const carried = request.isOfPullRequest ? [] : await carrySecrets(waiting, comparison)
  const wanted = [...sealing.differences, ...carried, ...layouts.differences].sort(byPath)
  if (keepOrder !== false && !wanted.some(({ path }) => isLayoutPath(path)))
    base.settleForm(allSettings)

  const written = new Set(wanted.map(({ path }) => path))
  const inFiles = new Set(allSettings.map(({ path }) => path))
  const unchanged = entries.filter(({ path }) => inFiles.has(path) && !written.has(path))
  const isUnread = (path: string): boolean => leftOut.some((each) => mayHold(each, path))
  const unquoted = [
    ...staying,
    ...wanted.flatMap(({ path, after }) => (after?.kind === 'sealed' ? path : [])),
  ]
  const caveats = [
    ...movedPartLines(await findMovedParts(edits, request.copy.secrets)),
    ...temporaryLines(
      comparison,
      written,
      (paths, change) => `This import sets ${paths} permanently, over ${change}.`,
    ),
    ...selection.overwrites.flatMap(({ path, write: { author: by, standing } }) =>
      standing === undefined || by === '' || comparison.temporary.has(path)
        ? []
        : `This import replaces what ${by} has set at ${path} under the standing approval ${standing}.`,
    ),
  ]
  return {
    caveats,
    ...selection,
    ...sortOutEarlier(request.isOfPullRequest ? [] : open, wanted, unchanged, isUnread),
    comparison,
    entries,
    readership: rules.readership,
    ...(wanted.length === 0 && {
      drift: findDrift(comparison, rules),
    }),
    restores: request.restores === true,
    same: comparison.same - sealing.again - comparison.agreeingForNow.length,
    open: new Set(open.map(({ change }) => change.changeId)),
    sealed: unchanged.flatMap(({ path, content }) => (content.kind === 'sealed' ? path : [])),
    remarks: [
      ...carried.map(
        ({ path }) =>
          `${path} is in no file now, and its secret stays proposed. To drop it, withdraw its change.`,
      ),
      ...caveats.map((text) => `warning: ${text}`),
      ...temporaryLines(comparison, staying, (paths, change) => `left to ${change}: ${paths}`),
      ...sealing.remarks,
      ...layouts.remarks,
      ...selection.remarks,
    ],
    // A remark quotes its value.
    stringRemarks: comparison.remarks.flatMap(({ path, text }) =>
      unquoted.some((one) => path.startsWith(one)) ? [] : text,
    ),
  }
}

/** Saves the base with the changes that will move it, and remembers the secrets in them. */
export async function saveImport(
  copy: WorkingCopy,
  { comparison, waitingIn }: ImportPlan,
  proposed: ImportPlan['waitingIn'],
): Promise<void> {
  const { base, settings } = comparison
  const values = new Map(settings.map(({ path, value }) => [path, value]))
  for (const { changeId, writes } of [...waitingIn, ...proposed]) {
    base.propose(changeId, writes, settings)
    for (const { path, after } of writes) {
      const value = values.get(path)
      if (after?.kind === 'sealed' && value !== undefined) await copy.secrets.remember(after, value)
    }
  }
  await saveComparison(copy, comparison)
}

/** Approvers cannot see that such a secret is not new. */
function movedPartLines(paths: readonly string[]): readonly string[] {
  if (paths.length === 0) return []
  return [
    `This import seals ${firstFew(paths, namedMax)} again, with what the list already has. An item without an id or a name needs that whenever it is edited or moved.`,
  ]
}

const namedMax = 10

const byPath = (a: DiffView, b: DiffView): number => (a.path < b.path ? -1 : 1)
