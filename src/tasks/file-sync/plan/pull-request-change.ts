/**
 * Finds the change of a pull request, and compares it with the files. Its id follows from the pull request, so no job
 * has to remember it, and of two concurrent jobs only one can open it.
 */
import { failure } from '../../../base/failures.js'
import { pullNumberIn, pullRequestIn } from '../../../base/stored-marks.js'
import { canonicalText, sha256OfText } from '../../../core/signing/index.js'
import type { DiffView, HistoryView } from '../../../domain/queries/index.js'
import { lookUpDerivedId } from '../../../client/changes/index.js'
import type { CountersignClient } from '../../../client/api/index.js'
import { exactlyWrittenBy, type ImportOrigin } from './change-ids.js'
import { openEarlier, type EarlierChange } from './earlier-imports.js'

export interface PipelineOrigin extends ImportOrigin {
  readonly clusterId: string
  readonly person: string
  readonly repository: string
}

export interface PullRequestOrigin extends PipelineOrigin {
  readonly number: number
}

export interface PullRequestChange {
  /** The latest change, open or not. A closed change cannot be revised, so a pull request may have several in turn. */
  readonly latest: EarlierChange | undefined
  readonly unusedId: string
}

export async function changeOfPullRequest(
  client: CountersignClient,
  origin: PullRequestOrigin,
): Promise<PullRequestChange> {
  const { clusterId, person } = origin
  let latest: EarlierChange | undefined
  for (let time = 0; time < changesMax; time += 1) {
    const changeId = idOf(origin, time)
    const change = await lookUpDerivedId(client, changeId, { asker: person })
    if (change === 'free') return { latest, unusedId: changeId }
    // Anybody can propose under any id, and a sponsor can take a change over.
    if (change !== 'taken' && change.author === person)
      latest = openEarlier(change, clusterId, origin)
  }
  throw failure(
    'QUOTA_EXCEEDED',
    `A pull request has at most ${changesMax} changes in turn.`,
    'Open a new pull request.',
  )
}

function idOf(
  { person, repository, number, below, source }: Omit<PullRequestOrigin, 'clusterId'>,
  time: number,
): string {
  const name = ['pull request', person, repository, number, below, source, time]
  return sha256OfText(canonicalText(name)).slice(0, 32)
}

/** Says whether a pull request has imported one of these sources. Undefined if the reason names no pull request. */
export function isOfPullRequestFor(
  origins: readonly ImportOrigin[],
  { changeId, author: person }: HistoryView,
  reason: string,
): boolean | undefined {
  const pull = pullRequestIn(reason)
  if (pull === undefined) return undefined
  const candidates = pull.repositories.flatMap((repository) =>
    origins.map((origin) => ({ ...origin, person, repository, number: pull.number })),
  )
  for (let time = 0; time < changesMax; time += 1) {
    if (candidates.some((one) => idOf(one, time) === changeId)) return true
  }
  return false
}

/** Each one costs every job of the pull request a read. */
const changesMax = 200

/** Returns the number of the pull request whose latest change this is. The reason names it, and the id confirms it. */
export async function findPullNumber(
  client: CountersignClient,
  origin: PipelineOrigin,
  { change, opened }: EarlierChange,
): Promise<number | undefined> {
  const number = pullNumberIn(opened.rationale ?? '')
  if (number === undefined) return undefined
  const { latest } = await changeOfPullRequest(client, { ...origin, number })
  return latest?.change.changeId === change.changeId ? number : undefined
}

/** Every job on the base branch lists them, so the first job after a merge finds its change among them. */
const closedListedMax = 1000

/** Lists the changes that closed without taking effect, and have a value that the files still wait for. */
export async function lostChanges(
  client: CountersignClient,
  origin: PipelineOrigin,
  readDifferences: () => Promise<readonly DiffView[]>,
): Promise<readonly EarlierChange[]> {
  const { value: closed } = await client.listChanges({
    author: origin.person,
    prefix: origin.below,
    states: ['STALE', 'EXPIRED', 'REJECTED', 'WITHDRAWN', 'SUPERSEDED', 'VOIDED'],
    limit: closedListedMax,
  })
  if (closed.length === 0) return []
  const differences = new Map((await readDifferences()).map((item) => [item.path, item]))
  const lost: EarlierChange[] = []
  for (const { changeId, paths, updatedIndex } of closed) {
    // A later write has settled what the path holds.
    const unsettled = paths
      .flatMap((path) => differences.get(path) ?? [])
      .filter(({ modRevision }) => modRevision <= updatedIndex)
    if (unsettled.length === 0) continue
    const found = openEarlier((await client.getChange(changeId)).value, origin.clusterId, origin)
    if (unsettled.some((item) => holds(found, item))) lost.push(found)
  }
  return lost
}

export interface PullRequestWrite extends DiffView {
  /** The exact lines of the waiting sealed values that are known to hold another secret. */
  readonly unlike?: readonly string[]
}

/** A sealed value that the job could not compare may hold the secret of the files. */
export function holds({ written, sealed }: EarlierChange, item: PullRequestWrite): boolean {
  const line = written.get(item.path) ?? ''
  const mayHold =
    sealed.has(item.path) && item.after !== undefined && item.unlike?.includes(line) !== true
  return line === exactlyWrittenBy(item) || mayHold
}

/**
 * Returns true if the change writes exactly these differences, on the same base. A secret that the job could not
 * compare counts as equal only if the change was made from the same commit.
 */
export function writesExactly(
  earlier: EarlierChange,
  differences: readonly DiffView[],
  isSameCommit: boolean,
): boolean {
  const { written, opened } = earlier
  const base = new Map(opened.body.base.map(({ path, modRevision }) => [path, modRevision]))
  return (
    differences.length === written.size &&
    differences.every((item) => {
      const line = written.get(item.path)
      if (line === undefined || base.get(item.path) !== item.modRevision) return false
      return isSameCommit ? holds(earlier, item) : line === exactlyWrittenBy(item)
    })
  )
}

/**
 * Returns the differences that are not the work of other changes. Jobs run in any order, so the files may lack what a
 * later change has written, or have what an earlier merge has yet to activate.
 */
export function withoutOthers(
  { change, written }: EarlierChange,
  differences: readonly DiffView[],
  others: readonly EarlierChange[],
): readonly DiffView[] {
  const proposedAt = change.revisions.find(({ revision }) => revision === change.revision)?.index
  return differences.filter((item) => {
    const isNewer = item.modRevision > (proposedAt ?? Infinity)
    if (written.has(item.path)) return change.state !== 'ACTIVE' || !isNewer
    return !isNewer && !others.some((other) => holds(other, item))
  })
}
