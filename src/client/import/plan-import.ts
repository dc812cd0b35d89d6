import { groupedBy } from '../../base/grouped-by.js'
import { readLevel, type CountersignClient } from '../index.js'
import { readPolicies } from '../proposals/policies.js'
import type { DiffView, EntryView } from '../../queries/index.js'
import { editedSecretLines, sealSecrets, type Sealing } from './seal-secrets.js'
import type { Author } from '../changes/index.js'
import { writtenBy, type ImportOrigin } from './change-ids.js'
import {
  earlierChanges,
  isOfPullRequest,
  isOutdated,
  isSameOrSealed,
  isSealed,
  isUntouched,
  type EarlierChange,
} from './earlier-imports.js'
import { mayHold, type LeftOut } from './read-folder.js'
import { planLayouts, reshapedPaths, writesLayouts, type OrderChoice } from './plan-layouts.js'
import { compareSettings, plainOf, readActive, type Setting } from './read-settings.js'
import { shapeSettings } from './shape-settings.js'
import type { Readership } from '../../approval/index.js'
import { readReadership } from '../restrictions.js'

export interface ImportRequest extends Sealing {
  readonly settings: readonly Setting[]
  readonly leftOut: readonly LeftOut[]
  readonly origin: ImportOrigin
  readonly author: Author
  readonly prune: boolean
  /** A pull request's change holds all differences, whatever other changes wait. */
  readonly isOfPullRequest?: true
  readonly order: OrderChoice
}

export interface ImportPlan {
  readonly entries: readonly EntryView[]
  readonly readership: Readership
  readonly same: number
  readonly waiting: number
  /** The ids of the open changes that hold the waiting values, oldest first. */
  readonly waitingIn: readonly string[]
  /** The differences that still have to be proposed. */
  readonly differences: readonly DiffView[]
  /** Older changes of this import that no longer match the files. */
  readonly overtaken: readonly EarlierChange[]
  /** The same person's other open changes that write different or outdated values to the same paths. */
  readonly rivals: readonly EarlierChange[]
  /** Paths whose sealed value waits for approval. It cannot be compared with the files. */
  readonly sealedWaiting: readonly string[]
  /** Paths in the files whose active value is sealed. */
  readonly sealed: readonly string[]
  /** Paths that are not pruned, because a skipped file may set them. */
  readonly kept: readonly string[]
  /** Warnings about values whose type is ambiguous. */
  readonly remarks: readonly string[]
  /** One for each string that looks like a number or a boolean. */
  readonly stringRemarks: readonly string[]
}

export async function planImport(
  client: CountersignClient,
  request: ImportRequest,
): Promise<ImportPlan> {
  const { leftOut, origin, prune, author, order } = request
  const { entries } = await readActive(client, origin.below, request.settings)
  const settings = shapeSettings(request.settings, entries)
  const compared = compareSettings(settings, entries)
  const isUnread = (path: string): boolean => leftOut.some((each) => mayHold(each, path))
  const gone = compared.differences.filter(({ after }) => after === undefined)
  const kept = prune ? gone.filter(({ path }) => isUnread(path)).map(({ path }) => path) : []
  const isKept = new Set(kept)
  const reshaped = reshapedPaths(
    settings,
    gone.filter(({ path }) => !isUnread(path)),
  )
  const replaces = prune || writesLayouts(order, entries)
  const plain = compared.differences.filter(
    ({ path, after }) =>
      after !== undefined || (prune && !isKept.has(path)) || (replaces && reshaped.has(path)),
  )
  const inFiles = compared.sealed.filter(({ after }) => after !== undefined)
  const isNamed = ({ path }: DiffView): boolean => request.secret?.has(path) === true
  const untouched = inFiles.filter((item) => !isNamed(item))
  const {
    differences: values,
    again,
    remarks,
  } = await sealSecrets(
    [...plain, ...inFiles.filter(isNamed)],
    settings,
    entries,
    request,
    request.origin.below,
  )
  const [governed, level] = await Promise.all([readPolicies(client), readLevel(client)])
  const readership = await readReadership(client)
  const layouts = planLayouts({
    settings,
    entries,
    differences: values,
    order,
    governed,
    level,
    readership,
  })
  const wanted = [...values, ...layouts.differences].sort((a, b) => (a.path < b.path ? -1 : 1))

  const inEffect = new Map(entries.map(({ path, content }) => [path, content]))
  const lines = new Map(wanted.map((item) => [item.path, writtenBy(item)]))
  for (const { path, value } of settings) {
    if (lines.has(path)) continue
    // An unchanged setting keeps its stored type: `8080` in a file may be stored as a string.
    lines.set(
      path,
      writtenBy({ after: { kind: 'value', value: plainOf(inEffect.get(path)) ?? value } }),
    )
  }
  const open = request.isOfPullRequest ? [] : await earlierChanges(client, { ...author, ...origin })
  const earlier = open.filter((each) => !isOfPullRequest(each))
  const old = new Set(earlier.filter((each) => isOutdated(each, lines, isUnread)))
  const overtaken = [...old].filter(({ change }) => isUntouched(change))
  const remaining = earlier.filter((each) => !overtaken.includes(each))
  const waitingAt = groupedBy(
    remaining.flatMap(({ written }) => [...written]),
    ([path]) => path,
  )
  const linesWaiting = (path: string): readonly string[] =>
    (waitingAt.get(path) ?? [])
      .map(([, line]) => line)
      .filter((line) => isSameOrSealed(line, lines.get(path) ?? ''))
  const differences = wanted.filter(({ path }) => linesWaiting(path).length === 0)
  return {
    entries,
    readership,
    same: compared.same - again,
    waiting: wanted.length - differences.length,
    waitingIn: remaining
      .filter(({ written }) =>
        [...written].some(([path, line]) => isSameOrSealed(line, lines.get(path) ?? '')),
      )
      .map(({ change }) => change.changeId)
      .reverse(),
    differences,
    overtaken,
    rivals: remaining.filter(
      (each) =>
        old.has(each) ||
        [...each.written].some(([path, line]) => !isSameOrSealed(line, lines.get(path) ?? line)),
    ),
    sealedWaiting: wanted
      .filter(({ path }) => linesWaiting(path).some(isSealed))
      .map(({ path }) => path),
    sealed: untouched.map(({ path }) => path),
    kept,
    remarks: [
      ...editedSecretLines(untouched),
      ...remarks,
      ...layouts.remarks,
      ...(replaces ? [] : [...reshaped]).map(
        (path) =>
          `${path} stays, so one path will be both a value and a folder. --prune deletes it.`,
      ),
      ...unprunedLines(prune ? [] : gone.filter(({ path }) => !reshaped.has(path))),
    ],
    // A remark quotes its value.
    stringRemarks: compared.remarks.filter(
      (text) => ![...(request.secret ?? [])].some((path) => text.includes(path)),
    ),
  }
}

function unprunedLines([first, ...others]: readonly DiffView[]): readonly string[] {
  if (first === undefined) return []
  const more = others.length === 0 ? '' : ` and ${others.length} more`
  return [`in no file, and kept without --prune: ${first.path}${more}`]
}
