/** What the job of a pull request signs: the revision that matches the files, a withdrawal, or the activation. */
import { isOpen, isTicket, limits } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { pullRequestMark } from '../../base/stored-marks.js'
import {
  isDrillFolder,
  refuseProductionChange,
  type AuthorAccess,
} from '../../client/changes/index.js'
import { proseHoldsSecret } from '../../domain/risk/index.js'
import { namesOf } from '../../client/changes/path-names.js'
import {
  changeOfPullRequest,
  earlierChanges,
  holds,
  planImport,
  withoutOthers,
  writesExactly,
  idleText,
  prepareImport,
  type EarlierChange,
  type PullRequestOrigin,
  type ImportTask,
} from '../file-sync/index.js'
import {
  composeAction,
  nextRevisionOf,
  openRevision,
  signAsync,
  titleOf,
} from '../../client/api/index.js'
import type { ChangeView, DiffView } from '../../domain/queries/index.js'
import type { PullRequest } from './forge/index.js'
import type { JobDialog } from './dialog.js'
import type { PullRequestStatus } from './status.js'

/** The pull request is its change's ticket, unless its address does not allow that. */
export function ticketOf({ url }: PullRequest): { readonly ticket?: string } {
  return isTicket(url) ? { ticket: url } : {}
}

const headLine = ({ head }: PullRequest): string => `Head of the pull request: ${head}`

export const isMadeFrom = ({ opened }: EarlierChange, pull: PullRequest): boolean =>
  opened.rationale?.split('\n').includes(headLine(pull)) === true

export function taskOfPullRequest(task: ImportTask, pull: PullRequest, title?: string): ImportTask {
  const reason = [
    pullRequestMark(pull.number, pull.author, pull.url),
    headLine(pull),
    task.terms.reason ?? [],
    'The change has every difference between the files and the active values, also those that the pull request did not make.',
  ]
    .flat()
    .join('\n')
  // The title of a pull request can be edited later, but that of a change stays for ever.
  const about = proseHoldsSecret(pull.title) ? task.terms.title : pull.title
  return {
    ...task,
    request: { ...task.request, isOfPullRequest: true },
    terms: {
      ...task.terms,
      title: title ?? titleOf({ reason: `#${pull.number} ${about}` }) ?? task.terms.title,
      isDefaultTitle: false,
      reason,
      perChange: limits.largeOpsMax,
    },
  }
}

interface Following {
  readonly task: ImportTask
  readonly origin: PullRequestOrigin
  readonly pull: PullRequest
  readonly isMerged: boolean
  /** The changes of other merged pull requests that are not active. */
  readonly alsoMerged: readonly EarlierChange[]
  readonly isLate: () => Promise<boolean>
  readonly status: Pick<PullRequestStatus, 'note'>
}

/** Returns the change that holds the files' differences, after proposing or revising it if necessary. */
export async function followFiles(
  access: AuthorAccess,
  dialog: JobDialog,
  following: Following,
): Promise<{ readonly changeId: string } | { readonly whyNone: string } | 'late'> {
  const { task, origin, pull, isMerged, alsoMerged, isLate, status } = following
  const client = await access.client()
  const { latest, unusedId } = await changeOfPullRequest(client, origin)
  const isFixed = isMerged || (latest !== undefined && isMadeFrom(latest, pull))
  // These are read before the values, or a change that is activated in between would explain no difference.
  const others = isFixed ? await earlierChanges(client, origin) : []
  const plan = await planImport(client, task.request)
  dialog.onPlan(plan)
  await dialog.warnOfStoredSecrets(plan, task.request)
  if (latest !== undefined) {
    // Only a new push can have changed the files on purpose.
    const own = isFixed
      ? ownDifferences({ latest, pull }, plan.differences, others, alsoMerged)
      : plan.differences
    if (standsFor({ latest, pull }, own)) {
      const owned = new Set(own)
      const left = plan.differences.filter((item) => !owned.has(item)).map(({ path }) => path)
      if (left.length > 0) {
        status.note(
          `Left as they are, because other changes write them: ${namesOf(left)}. \`countersign drift\` compares all values.`,
        )
      }
      return latest.change
    }
  }
  const open = latest !== undefined && isOpen(latest.change) ? latest.change : undefined
  if (
    plan.differences.every(
      (item) => open === undefined && alsoMerged.some((other) => holds(other, item)),
    )
  ) {
    if (await isLate()) return 'late'
    if (open !== undefined)
      await signAction(access, dialog, 'withdraw', open, 'The files leave nothing to propose.')
    const isOfOthers = plan.differences.length > 0
    return {
      whyNone: isOfOthers
        ? 'other merged changes have the differences'
        : idleText(plan, task.request),
    }
  }

  const { genesis } = await access.cluster()
  const revised =
    open !== undefined && open.revision < genesis.limits.revisionsPerChange ? open : undefined
  const next = revised === undefined ? { changeId: unusedId } : nextRevisionOf(revised, origin)
  const asOne = { ...task, single: { next, replaces: open !== undefined } }
  const ready = await prepareImport(access, dialog, asOne)
  const [prepared] = ready.prepared
  if (prepared === undefined)
    throw new CountersignError('STALE_BASE', 'The active values have just changed.')
  await dialog.confirmProposal(asOne, ready, prepared)
  // If a newer job proposes after this check, the nodes refuse this revision, and the check is made again.
  if (await isLate()) return 'late'
  if (open !== undefined && revised === undefined) {
    await signAction(
      access,
      dialog,
      'withdraw',
      open,
      `It has no revision left. Change ${shortId(unusedId)} follows it.`,
    )
  }
  await client.propose(await signAsync(prepared.message, (await access.signer()).signer))
  if (isMerged) {
    status.note(
      `No open change had what pull request ${pull.number} merged, on the values that are active now. The merged files are proposed instead, and need new approvals.`,
    )
  }
  return next
}

export interface PullWithChange {
  readonly pull: PullRequest
  readonly latest: EarlierChange
}

/** Returns the differences that no other change accounts for. */
export function ownDifferences(
  { latest, pull }: PullWithChange,
  differences: readonly DiffView[],
  open: readonly EarlierChange[],
  merged: readonly EarlierChange[] = [],
): readonly DiffView[] {
  const own = withoutOthers(latest, differences, [...open, ...merged])
  if (!isMadeFrom(latest, pull)) return own
  // This pull request is as it was proposed, so an unexpected value at the path of another one comes from there.
  return own.filter(
    ({ path }) => latest.written.has(path) || !merged.some(({ written }) => written.has(path)),
  )
}

/** Returns true if the latest change still stands for these differences, so that its decisions stay. */
export function standsFor({ latest, pull }: PullWithChange, own: readonly DiffView[]): boolean {
  const { change } = latest
  if (change.state === 'ACTIVE') return own.length === 0
  // A rejection must not be undone by running the job again.
  const isStanding = isOpen(change) || change.state === 'REJECTED'
  return isStanding && writesExactly(latest, own, isMadeFrom(latest, pull))
}

/** The message names the digest of the revision that was compared, so it applies to no other content. */
export async function signAction(
  access: AuthorAccess,
  dialog: JobDialog,
  action: 'activate' | 'withdraw',
  change: ChangeView,
  comment?: string,
): Promise<void> {
  const client = await access.client()
  const author = await access.author()
  const { body, contentDigest } = openRevision(change, author)
  if (isDrillFolder(await access.cluster())) refuseProductionChange(body)
  await dialog.confirmAction(action, body.title)
  const message = composeAction({
    ...author,
    notAfter: await client.notAfter(),
    action,
    change,
    contentDigest,
    ...(comment !== undefined && { comment }),
  })
  await client[action](await signAsync(message, (await access.signer()).signer))
}
