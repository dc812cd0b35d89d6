/** Chooses the changes that one decision covers: the named ones and what is proven to belong with them, or all that wait. */
import { findAccountOwners, partOf, type Hex16, type Id } from '../../core/approval/index.js'
import { ignoreFailure } from '../../base/failures.js'
import { pushAll } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import { firstFew } from '../../base/wording.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import type { OpenChange } from '../../client/changes/index.js'
import { openRevision } from '../../client/api/index.js'
import {
  groupLinked,
  groupSameEdits,
  linkedTitle,
  whyStranded,
} from '../../domain/promotions/index.js'
import { planBatch, type Skipped } from '../../domain/review/index.js'
import { possibleActions } from '../../domain/changes/index.js'
import type { ReviewWord } from '../present/review.js'
import { gistOf } from '../present/risk.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { findRelated, unprovenLines, type ReadChanges } from './related.js'
import { isCodeOf } from './fingerprints.js'

export interface Selector {
  readonly session: Session
  readonly person: Id
  readonly read: ReadChanges
}

export interface ChangeSelection {
  /** In the order of signing. */
  readonly changes: readonly OpenChange[]
  /** Set if the person has not named each change. One that closes meanwhile then does not stop the others. */
  readonly isGathered: boolean
  readonly leftOut?: readonly Skipped<OpenChange>[]
  /** They name the linked changes that still need this decision afterwards. */
  readonly warnings?: readonly string[]
  /** Lines to show before the question. */
  readonly notes: readonly string[]
}

const linkedWords: ReadonlySet<ReviewWord> = new Set(['approve', 'reject', 'revoke', 'withdraw'])

/** With `codes`, the person has read the changes elsewhere, so a linked one needs its own code. */
export async function selectNamed(
  { session, person, read }: Selector,
  word: ReviewWord,
  ids: readonly Hex16[],
  codes: readonly string[],
): Promise<ChangeSelection> {
  const named = await read(ids)
  const related = linkedWords.has(word) ? await findRelated(session, named, read) : []
  if (related.every(({ claimed }) => claimed.length === 1)) {
    return { changes: named, isGathered: false, notes: [] }
  }
  const isSignable = (one: OpenChange): boolean =>
    possibleActions({ ...one, groups: {} }, person).includes(word) &&
    (word !== 'approve' || whyStranded(one.change) === undefined)
  const covered = related.flatMap((each) => each.covered)
  const comesAlong = (one: OpenChange): boolean => {
    const { body, contentDigest } = one.opened
    if (codes.length > 0) return codes.some((code) => isCodeOf(code, contentDigest))
    // An author who withdraws has linked the changes themselves.
    return covered.includes(one) || (word === 'withdraw' && body.person === person)
  }
  const chosen = related.map(({ claimed }) => {
    const signable = claimed.filter(
      (one) => isSignable(one) && (named.includes(one) || comesAlong(one)),
    )
    // If there is nothing to sign, the nodes say why.
    return signable.length > 0 ? signable : claimed.filter((one) => named.includes(one))
  })
  const left = related
    .flatMap(({ claimed }) => claimed)
    .filter((one) => !chosen.flat().includes(one))
  const unsigned = left.filter(isSignable)
  const notes = [
    ...overviewLines(chosen.flatMap(groupSameEdits)),
    ...left
      .filter((one) => one.change.state === 'ACTIVE')
      .map((one) => `Change ${idOf(one)} is active already, and stays so.`),
  ]
  const warnings =
    codes.length > 0
      ? unsigned.map(
          (one) => `The linked change ${idOf(one)} is left out, because no --fingerprint names it.`,
        )
      : unprovenLines(session, unsigned, word)
  // A waiting job withdraws the second change once the first is closed, so the second is stopped first.
  const changes = chosen.flatMap((group) => (word === 'approve' ? group : group.toReversed()))
  const why = 'It is linked to a named change, but is not verified to do the same.'
  const leftOut = codes.length === 0 &&
    unsigned.length > 0 && [{ group: unsigned, why, isApprovable: true }]
  return {
    changes,
    isGathered: changes.every(isSignable),
    notes,
    warnings,
    ...(leftOut && { leftOut }),
  }
}

/** Each is read, verified and shown whole. */
const batchMax = 200
/** Each is read whole. */
const explainedMax = 20

export async function selectWaiting({ session, person, read }: Selector): Promise<ChangeSelection> {
  const client = await session.client()
  const { value } = await client.listWaiting({ person, limit: 1000 })
  const waiting = groupLinked(value.changes.filter(({ needs }) => needs === 'approval'))
  const ids = waiting.slice(0, batchMax).flatMap((group) => group.map(({ changeId }) => changeId))
  const { groups, leftOut } = planBatch(await read(ids), person)
  const approvable = leftOut.flatMap(({ group, isApprovable }) =>
    isApprovable ? group.map(idOf) : [],
  )
  const notes = [
    ...overviewLines(groups),
    ...leftOut.map(({ group, why }) => `Left out: ${entryText(group)}. ${why}`),
  ]
  if (approvable.length > 0)
    notes.push(
      `To review what is left out: countersign approve ${approvable.join(' ')}${session.dirOption}`,
    )
  if (waiting.length > batchMax)
    notes.push(`${waiting.length - batchMax} more wait. Run the command again for them.`)
  if (waiting.length === 0)
    pushAll(notes, (await startedLines(session, person).catch(ignoreFailure)) ?? [])
  return { changes: groups.flat(), isGathered: true, leftOut, notes }
}

/** A pipeline's change does not look like one's own, so its sponsor and its starter are told why it is not offered. */
async function startedLines(session: Session, person: Id): Promise<readonly string[]> {
  const client = await session.client()
  const { clusterId, genesis } = await session.cluster()
  const { value: open } = await client.listChanges({ states: ['OPEN'], limit: explainedMax })
  const sponsored = open.filter(({ sponsor }) => sponsor !== undefined)
  if (sponsored.length === 0) return []
  const { governed } = await readGovernance(client, genesis)
  const lines: string[] = []
  for (const { changeId, sponsor, author } of sponsored) {
    const { value: change } = await client.getChange(changeId)
    const { requestedBy = [] } = openRevision(change, { clusterId }).body
    const why =
      sponsor === person ? `you sponsor ${author}` : 'you started the job that proposed it'
    if (sponsor === person || findAccountOwners(governed, requestedBy).includes(person))
      lines.push(escapeLine(`You cannot approve ${shortId(changeId)}: ${why}.`))
  }
  return lines
}

const idOf = ({ change }: OpenChange): string => shortId(change.changeId)

/** The sheets of many changes fill several screens, so the question follows a list of them. */
function overviewLines(groups: readonly (readonly OpenChange[])[]): readonly string[] {
  if (groups.length === 0) return []
  return [
    'This covers:',
    ...groups.flatMap((group) => [
      `  ${entryText(group)}${riskText(group)}`,
      ...group.flatMap(partLines),
    ]),
  ]
}

/** The title is the author's, and need not tell what a part writes. */
function partLines(one: OpenChange): readonly string[] {
  const { changeId, kind, ops } = one.opened.body
  if (partOf(changeId) === undefined) return []
  const folders = new Set(ops.map(({ path }) => path.split('/', 3).join('/')))
  return [`    ${idOf(one)}  ${kind}: ${escapeLine(firstFew([...folders], 5))}`]
}

function riskText(group: readonly OpenChange[]): string {
  const gists = group.map(({ change }) => gistOf(change))
  const ratings = gists.map(({ rating }) => rating)
  const worst = (['high', 'medium'] as const).find((rating) => ratings.includes(rating))
  if (worst !== undefined) return `  (${worst} risk)`
  const tier = (['high', 'medium'] as const).find((one) => gists.some((each) => each.tier === one))
  if (tier !== undefined) return `  (counts as ${tier} risk)`
  return ratings.includes(undefined) ? '  (no risk report yet)' : ''
}

function entryText(group: readonly OpenChange[]): string {
  const rows = group.map(({ opened: { body } }) => ({
    changeId: body.changeId,
    title: body.title,
    paths: body.ops.map(({ path }) => path),
  }))
  return `${group.map(idOf).join('+')}  ${escapeLine(linkedTitle(rows))}`
}
