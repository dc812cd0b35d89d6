/** Decides which of two versions is newer, from what their changes have signed. The order of their arrival says nothing. */
import type { Hex32, ProposeBody, Revision } from '../../core/approval/index.js'
import type { Json } from '../../core/signing/index.js'
import { ancestorsIn, gateRequestIn } from '../../base/stored-marks.js'
import { splitTag } from './names.js'
import { buildIn, type Build } from './versions.js'

/** What a version is, compared with another. */
export type VersionOrder = 'newer' | 'older' | 'unknown'

export interface OrderEvidence {
  readonly build: Build
  /** Some ancestors of its commit. */
  readonly ancestors: readonly string[]
  /** Set if it was asked for with `--again`. It then takes the place of the newer versions that were there already. */
  readonly goesBack: boolean
  readonly openedIndex: Revision
}

interface Signed {
  readonly body: Pick<ProposeBody, 'ops'>
  readonly values: ReadonlyMap<Hex32, Json>
  readonly rationale?: string
}

export function evidenceIn(
  { openedIndex }: Pick<OrderEvidence, 'openedIndex'>,
  { body, values, rationale = '' }: Signed,
): OrderEvidence {
  // The path of a release sorts before those of its images.
  const [op] = body.ops
  const value =
    op && ('detached' in op ? values.get(op.detached.digest) : 'value' in op && op.value)
  return {
    build: buildIn(value),
    ancestors: ancestorsIn(rationale),
    goesBack: gateRequestIn(rationale) === 'again',
    openedIndex,
  }
}

export function orderOf(one: OrderEvidence, other: OrderEvidence): VersionOrder {
  const isNewer = comesAfter(one, other)
  if (isNewer === comesAfter(other, one)) return 'unknown'
  const [newer, older] = isNewer ? [one, other] : [other, one]
  const wanted = older.goesBack && older.openedIndex > newer.openedIndex ? older : newer
  return wanted === one ? 'newer' : 'older'
}

/** Returns the commits of two builds, if both have one and they differ. */
export function differentCommits(
  { commit: one }: Build,
  { commit: other }: Build,
): readonly [string, string] | undefined {
  return one === undefined || other === undefined || isSameCommit(one, other)
    ? undefined
    : [one, other]
}

/** Tags do not overrule commits, because an old commit that is built again can get a higher number. */
function comesAfter(one: OrderEvidence, other: OrderEvidence): boolean {
  const commits = differentCommits(one.build, other.build)
  return commits === undefined
    ? hasLaterNumber(one.build, other.build)
    : one.ancestors.some((ancestor) => isSameCommit(ancestor, commits[1]))
}

/** Git abbreviates a commit to 7 digits or more. */
function isSameCommit(one: string, other: string): boolean {
  const [short, long] = one.length < other.length ? [one, other] : [other, one]
  return short === long || (/^[0-9a-f]{7,}$/.test(short) && long.startsWith(short))
}

/** A single number may only count builds, so it is no version number. */
function versionNumberOf({ name = '' }: Build): readonly number[] | undefined {
  return /^v?(\d{1,6}(?:\.\d{1,6})+)(?:-|$)/.exec(splitTag(name).tag)?.[1]?.split('.').map(Number)
}

export function hasLowerVersion(one: Build, other: Build): boolean {
  const [ours = [], theirs = []] = [one, other].map(versionNumberOf)
  const differences = ours.map((number, at) => number - (theirs[at] ?? number))
  return (differences.find((difference) => difference !== 0) ?? 0) < 0
}

/** 1.5.0 comes after 1.4.0, but not after 1.4.1, which may be a later fix. */
function hasLaterNumber(one: Build, other: Build): boolean {
  const [ours, theirs] = [one, other].map(versionNumberOf)
  if (ours === undefined || theirs === undefined) return false
  const at = ours.findIndex((number, place) => number !== (theirs[place] ?? 0))
  return (ours[at] ?? 0) > (theirs[at] ?? 0) && theirs.slice(at + 1).every((number) => number === 0)
}
