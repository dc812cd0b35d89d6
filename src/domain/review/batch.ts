/** Selects and orders what a person approves in one step. What needs attention is left for them to name. */
import { deploymentsPrefix, isSystemPath, partOf, type Id } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { shortId } from '../../base/short-id.js'
import { releaseTargetAt } from '../kubernetes/index.js'
import type { Adoption } from '../rollouts/index.js'
import type { ChangeView } from '../queries/index.js'
import type { SignedRevision } from '../differences/index.js'
import { escapeLine } from '../wording/index.js'
import { findSourceFailure, groupSameEdits, whyStranded } from '../promotions/index.js'
import { possibleActions, rejectersOf, shownReport } from '../changes/index.js'
import { signedRating } from '../risk/words/index.js'
import {
  areDifferentBuilds,
  deploymentIn,
  evidenceIn,
  orderOf,
  versionKey,
} from '../deployments/index.js'
import { newerVersionText } from '../deployments/words/index.js'
import { shownTrials, trialWarning } from '../trials/index.js'

interface Found {
  readonly change: ChangeView
  readonly opened: SignedRevision
  /** Earlier rejections and revocations of what it deploys. */
  readonly objections?: readonly unknown[]
  readonly sourceUnits?: readonly Adoption[]
}

export interface Skipped<T> {
  readonly group: readonly T[]
  /** A sentence that is safe to print. */
  readonly why: string
  /** False if approving it would be in vain, or would deploy an older version. */
  readonly isApprovable: boolean
}

export interface Batch<T> {
  /** In the order of signing: the oldest first, and the same edits for several environments together. */
  readonly groups: readonly (readonly T[])[]
  readonly leftOut: readonly Skipped<T>[]
}

/**
 * If the person has asked for a part by its id, `named`, its other parts are offered too, each by itself. If they have
 * asked for one of several changes with the same edits, all of these are offered, whatever attention they need.
 */
export function planBatch<T extends Found>(found: readonly T[], person: Id, named = ''): Batch<T> {
  const all = found.toSorted((a, b) => a.change.openedIndex - b.change.openedIndex)
  const versions = new Map(groupedBy(all, ({ opened }) => versionKey(opened.body)))
  versions.delete(undefined)
  const versionsOf = ({ opened: { body } }: T): readonly T[] =>
    (versions.get(versionKey(body)) ?? []).filter((one) => one.opened.body.person === body.person)
  const approvable = all.filter((one) =>
    possibleActions({ ...one, groups: {} }, person).includes('approve'),
  )
  const namedParts = partOf(named)?.all ?? []
  const groups: (readonly T[])[] = []
  const leftOut: Skipped<T>[] = []
  for (const group of groupSameEdits(approvable)) {
    const [futile] = group.flatMap((one) => whyFutile(one, versionsOf(one)) ?? [])
    const isNamed =
      group.every(({ change }) => namedParts.includes(change.changeId)) ||
      (group.length > 1 && group.some(({ change }) => change.changeId === named))
    const [doubt] = [
      ...group.flatMap((one) => whyGivesWay(one, versionsOf(one)) ?? []),
      ...group.flatMap(whyNotRoutine),
    ]
    const why = futile ?? (isNamed ? undefined : doubt)
    if (why === undefined) groups.push(group)
    else leftOut.push({ group, why, isApprovable: futile === undefined })
  }
  return { groups, leftOut }
}

function whyFutile({ change, opened }: Found, versions: readonly Found[]): string | undefined {
  const { body } = opened
  const stranded = whyStranded(change)
  if (stranded !== undefined) return escapeLine(stranded)
  const digest = deploymentIn(body)
  // Without a registry or a tag, the name may be that of a file, and two files called `up.sql` are both needed.
  if (digest !== null && !/[/:]/.test(digest.artifact)) return undefined
  const own = evidenceIn(change, opened)
  const isNewer = (other: Found): boolean => {
    // Nothing builds a setting, so its author's last proposal is the one that they want.
    if (!body.ops.some(({ path }) => path.startsWith(deploymentsPrefix)))
      return other.change.openedIndex > change.openedIndex
    const theirs = evidenceIn(other.change, other.opened)
    return areDifferentBuilds(own.build, theirs.build) && orderOf(own, theirs) === 'older'
  }
  const newer = versions.findLast(isNewer)
  return newer && newerVersionText(newer.change.changeId)
}

/** A target has one release, so approving the earlier of two first would make the later one stale. */
function whyGivesWay({ change, opened }: Found, versions: readonly Found[]): string | undefined {
  if (opened.body.ops.every(({ path }) => releaseTargetAt(path) === null)) return undefined
  const own = evidenceIn(change, opened)
  const later = versions.findLast(
    (other) =>
      other.change.openedIndex > change.openedIndex &&
      rejectersOf(other.change).length === 0 &&
      orderOf(own, evidenceIn(other.change, other.opened)) === 'unknown',
  )
  return (
    later &&
    `Change ${shortId(later.change.changeId)} was proposed later, and only one of the two releases can take effect. Nothing shows which is newer.`
  )
}

/** Returns why the change needs more attention than a batch usually gets, the gravest first. The sentences are safe to print. */
export function whyNotRoutine(found: Found): readonly string[] {
  const {
    change,
    opened: { body },
    objections = [],
  } = found
  const report = shownReport(change)
  const warnings = [findSourceFailure(found)?.text, trialWarning(shownTrials(change))]
  return [
    body.ops.some(({ path }) => isSystemPath(path)) && 'It changes who may do what, under /sys/.',
    partOf(body.changeId) !== undefined && 'It is part of a retirement, a rename or a redaction.',
    body.kind === 'emergency' && 'It is an emergency.',
    ...warnings.map((warning) => warning !== undefined && `${warning}.`),
    report !== undefined && signedRating(report) === 'high' && 'Its risk is high.',
    rejectersOf(change).length > 0 && 'Somebody has rejected it.',
    objections.length > 0 && 'It was rejected or revoked before.',
    (change.revokedSigners ?? []).length > 0 && 'A key that signed it is revoked.',
  ].filter((why) => why !== false)
}
