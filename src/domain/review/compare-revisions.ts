/** Compares two revisions of a change, for people who have read or signed the earlier one. */
import type { Path, ProposeBody } from '../../core/approval/index.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import {
  contentLine,
  holdsFields,
  isSameWritten,
  retypedText,
  writtenAt,
  type ShownDiff,
  type SignedRevision,
  type WrittenContent,
} from '../differences/index.js'
import type { ChangeView, DecisionView } from '../queries/index.js'
import { escapeLine, type TimeText } from '../wording/index.js'
import { comparedTexts } from './signed-terms.js'

export interface RevisionDifference {
  /** Paths at which the two revisions write different values, sorted. */
  readonly writes: readonly WriteDifference[]
  /** The same for the explicit rollback plans. */
  readonly rollbackWrites: readonly WriteDifference[]
  /** Other signed fields that differ, such as title, reason or schedule. */
  readonly terms: readonly TermDifference[]
}

export interface WriteDifference {
  readonly path: Path
  /** Absent if the earlier revision does not write the path. */
  readonly before?: WrittenContent
  /** Absent if the later revision does not write the path. */
  readonly after?: WrittenContent
}

export interface TermDifference {
  /** The display name, such as `title` or `not before`. */
  readonly name: string
  /** One line, safe to print. Absent if the revision does not set the field. */
  readonly before?: string
  readonly after?: string
}

/** Compares by meaning: it makes no difference whether a value is inline or detached. */
export function compareRevisions(
  before: SignedRevision,
  after: SignedRevision,
  timeText: TimeText,
): RevisionDifference {
  const later = comparedTexts(after, timeText)
  return {
    writes: writeDifferences(before, after, ({ ops }) => ops),
    rollbackWrites: writeDifferences(before, after, ({ rollback }) => rollback?.ops ?? []),
    terms: [...comparedTexts(before, timeText)].flatMap(([name, was]) => {
      const is = later.get(name)
      return was === is ? [] : [{ name, ...sides(shown(was), shown(is)) }]
    }),
  }
}

/** Reports whether two revisions differ at most in their base. */
export function isSameContent({ writes, rollbackWrites, terms }: RevisionDifference): boolean {
  return writes.length + rollbackWrites.length + terms.length === 0
}

/** Returns this person's latest decision if it approved or rejected an earlier revision. */
export function earlierDecision(
  { decisions, revision }: Pick<ChangeView, 'decisions' | 'revision'>,
  person: string,
): DecisionView | undefined {
  const last = decisions.findLast((said) => said.person === person && said.decision !== 'ratify')
  return last?.decision === 'revoke' || last?.revision === revision ? undefined : last
}

function writeDifferences(
  before: SignedRevision,
  after: SignedRevision,
  opsOf: (body: ProposeBody) => ProposeBody['ops'],
): readonly WriteDifference[] {
  const earlier = writtenAt(opsOf(before.body), before.values)
  const later = writtenAt(opsOf(after.body), after.values)
  const paths = [...new Set([...earlier.keys(), ...later.keys()])].sort(compareCodeUnits)
  return paths.flatMap((path) => {
    const was = earlier.get(path)
    const is = later.get(path)
    return isSameWritten(was, is) ? [] : [{ path, ...sides(was, is) }]
  })
}

function sides<T>(
  before: T | undefined,
  after: T | undefined,
): { readonly before?: T; readonly after?: T } {
  return { ...(before !== undefined && { before }), ...(after !== undefined && { after }) }
}

function shown(text: string | undefined): string | undefined {
  return text === undefined ? undefined : escapeLine(text)
}

/** Longer values are only reported as changed, because truncated ones could look equal. */
const lengthMax = 40
const itemsMax = 3

/** One line for prompts and notices, such as `60 -> 525600` or `/prod/a: 60 -> 5; /prod/b: now deleted`. */
export function differenceText({ writes, rollbackWrites, terms }: RevisionDifference): string {
  const [first] = writes
  if (first !== undefined && writes.length + rollbackWrites.length + terms.length === 1) {
    const text = writeText(first)
    return text.includes(' -> ') ? text : `${escapeLine(first.path)}: ${text}`
  }
  const items = [
    ...writes.map((write) => `${escapeLine(write.path)}: ${writeText(write)}`),
    ...rollbackWrites.map((write) => `rollback of ${escapeLine(write.path)}: ${writeText(write)}`),
    ...terms.map((term) => `${term.name}: ${termText(term)}`),
  ]
  const more = items.length - itemsMax
  return [...items.slice(0, itemsMax), ...(more > 0 ? [`${more} more`] : [])].join('; ')
}

/** Describes the write to one path: `/prod/a: 25 -> 60`, or `/prod/a: deleted`. */
export function pathText({ path, before, after, unverified, missing }: ShownDiff): string {
  const place = escapeLine(path)
  if (missing !== undefined) return `${place}: (value not available)`
  if (after === undefined) return `${place}: deleted`
  const is = contentLine(after)
  if (unverified !== undefined) {
    return `${place}: ${is.length > lengthMax ? 'replaced' : is} (old value not verified)`
  }
  if (isSameWritten(before, after)) return `${place}: unchanged`
  if (before !== undefined) return `${place}: ${fromTo(contentLine(before), is)}`
  return `${place}: ${is.length > lengthMax ? 'new' : is}`
}

/** Reports whether `pathText` says all: both values fit, neither is an object with its fields, and no warning is due. */
export function isSpelledOut({ before, after }: ShownDiff): boolean {
  if (retypedText(before, after) !== undefined) return false
  return [before, after].every(
    (side) => side === undefined || (contentLine(side).length <= lengthMax && !hasFields(side)),
  )
}

export function hasFields(content: WrittenContent | undefined): boolean {
  return content !== undefined && 'value' in content && holdsFields(content.value)
}

function writeText({ before, after }: WriteDifference): string {
  if (before === undefined) return 'added to the change'
  if (after === undefined) return 'removed from the change'
  if (after.kind === 'deleted') return 'now deleted'
  return fromTo(before.kind === 'deleted' ? 'deleted' : contentLine(before), contentLine(after))
}

function termText({ before = 'none', after = 'none' }: TermDifference): string {
  return fromTo(before, after)
}

function fromTo(before: string, after: string): string {
  return Math.max(before.length, after.length) > lengthMax || before === after
    ? 'changed'
    : `${before} -> ${after}`
}
