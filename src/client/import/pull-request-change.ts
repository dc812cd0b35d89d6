/**
 * Finds the change of a pull request, and compares it with the files. Its id follows from the pull request, so no job
 * has to remember it, and of two concurrent jobs only one can open it.
 */
import { CountersignError } from '../../base/errors.js'
import { ignoring } from '../../base/failures.js'
import { canonicalText, sha256OfText } from '../../signing/index.js'
import type { DiffView } from '../../queries/index.js'
import type { CountersignClient } from '../index.js'
import {
  isSealed,
  openEarlier,
  writtenBy,
  type EarlierChange,
  type ImportOrigin,
} from './earlier-imports.js'

export interface PullRequestOrigin extends ImportOrigin {
  readonly clusterId: string
  readonly person: string
  readonly repository: string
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
  const { clusterId, person, repository, number, below, source } = origin
  let latest: EarlierChange | undefined
  for (let time = 0; time < changesMax; time += 1) {
    const name = ['pull request', person, repository, number, below, source, time]
    const changeId = sha256OfText(canonicalText(name)).slice(0, 32)
    const found = await client
      .getChange(changeId, { asker: person })
      .catch(ignoring('UNKNOWN_CHANGE'))
    const change = found?.value
    if (change === undefined) return { latest, unusedId: changeId }
    // Anybody can propose under any id, and a sponsor can take a change over.
    if (change.author === person) latest = openEarlier(change, clusterId, origin)
  }
  throw new CountersignError(
    'QUOTA_EXCEEDED',
    `A pull request has at most ${changesMax} changes in turn.`,
    {
      details: { next: 'Open a new pull request.' },
    },
  )
}

/** Each one costs every job of the pull request a read. */
const changesMax = 200

/**
 * Returns true if the change writes exactly these differences, on the same base. A sealed value cannot be compared, so
 * it counts as equal only if the change was made from the same commit.
 */
export function writesExactly(
  { written, opened }: EarlierChange,
  differences: readonly DiffView[],
  isSameCommit: boolean,
): boolean {
  const base = new Map(opened.body.base.map(({ path, modRevision }) => [path, modRevision]))
  return (
    differences.length === written.size &&
    differences.every((item) => {
      const line = written.get(item.path)
      if (line === undefined || base.get(item.path) !== item.modRevision) return false
      return isSealed(line) ? isSameCommit && item.after !== undefined : line === writtenBy(item)
    })
  )
}

/**
 * Returns the differences that are not the work of other changes. Jobs run in any order, so the files may lack what a
 * later change has written, or have what an earlier merge has yet to activate. `others` are those still open.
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
    return !isNewer && !others.some((other) => other.written.get(item.path) === writtenBy(item))
  })
}
