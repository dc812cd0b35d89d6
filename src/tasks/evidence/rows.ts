/** Joins a write from the log with what its receipt adds. Users' text is escaped here, once, for every format. */
import type { EffectiveRule, ProposeBody } from '../../core/approval/index.js'
import {
  recordedRollback,
  type ProvenRollback,
  type Receipt,
} from '../../core/audit/receipt/index.js'
import { redactedText } from '../../base/redacted.js'
import { fromBase64, type Json } from '../../core/signing/index.js'
import { differenceLine } from '../../domain/review/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { openParts } from '../../domain/changes/index.js'
import { writtenAt, type WrittenContent } from '../../domain/differences/index.js'
import type { PeriodWrite } from './period-writes.js'
import { Redactions } from './redactions.js'
import { isUnder } from './scope.js'
import type { StandingRow } from './standing-approvals.js'
import { WholeDifferences, type PathWrite, type WholeDifference } from './whole-differences.js'

/** Characters of a value, as JSON. Exceeded: the next row lacks it as the old value. See docs/reference/limits.md#evidence. */
const rememberedLengthMax = 2048

const reasonMissing = '(signed, but not in the proof)'

/** A text is empty, and a time null, if it does not apply or the receipt is missing. */
export interface EvidenceRow extends Pick<
  PeriodWrite,
  'event' | 'changeId' | 'leaf' | 'at' | 'ratified' | 'rolledBack' | 'ended'
> {
  /** `none`: the nodes acted on a node, and no change has a receipt for that. */
  readonly receipt: 'included' | 'missing' | 'none'
  readonly paths: readonly string[]
  readonly kind: string
  readonly title: string
  /** The reason given for the change. For other events, the reason of those who asked for them. */
  readonly reason: string
  readonly difference: string
  readonly writes: readonly WholeDifference[]
  readonly author: string
  /** The proposers of earlier revisions, sponsors, and the people who requested the change. */
  readonly otherAuthors: readonly string[]
  readonly approvers: readonly string[]
  readonly requestedBy: readonly string[]
  readonly rules: readonly string[]
  readonly risk: string
  readonly ticket: string
  readonly proposedAt: number | null
  readonly approvedAt: number | null
  readonly ratification: '' | 'ratified' | 'not ratified yet' | 'not ratified in time'
  readonly rollsBack: string | null
  /** Set for a use. `approvers` of the row are then only those who approved the use itself. */
  readonly standing?: Pick<StandingRow, 'name' | 'changeId' | 'approvers'>
  /** The signed length of a temporary change. */
  readonly lasts?: string
}

interface ChangeRecord {
  readonly openedAt?: number
  readonly approvedAt?: number
  readonly authorSet?: readonly string[]
}

interface Activated {
  readonly index: number
  readonly counted: readonly { readonly person: string }[]
}

export class RowMaker {
  /** The latest listed value of each path. A receipt has no old values, so they are known only within the list. */
  readonly #values = new Map<string, { revision: number; content: WrittenContent }>()

  readonly #whole = new WholeDifferences()

  /** By a digest that is computed here, so a reason that nobody signed is never found. */
  readonly #reasons: ReadonlyMap<string, Json> | undefined

  readonly #standing: ReadonlyMap<string, StandingRow>

  readonly #redactions: Redactions

  readonly #prefix: string

  /** Without `reasons`, the rows are those of a build that listed none. They show no path outside `prefix`. */
  constructor(
    reasons?: readonly string[],
    standing: readonly StandingRow[] = [],
    redactions = new Redactions(),
    prefix = '/',
  ) {
    this.#prefix = prefix
    this.#redactions = redactions
    this.#standing = new Map(standing.map((row) => [row.changeId, row]))
    this.#reasons = reasons && openParts(reasons.flatMap((part) => fromBase64(part) ?? []))
  }

  /** `receipt` must have been checked. */
  rowOf(
    write: PeriodWrite,
    receipt: Receipt | null,
    undone: ProvenRollback | null = null,
  ): EvidenceRow {
    const listed = write.paths?.filter(this.#isShown) ?? null
    const bare = { ...bareRow({ ...write, paths: listed }), ...this.#standingOf(write) }
    if (receipt === null) return bare
    const body = JSON.parse(new TextDecoder().decode(receipt.revision.body)) as ProposeBody
    const { index, counted } = receipt.leaf['body'] as unknown as Activated
    const record = (receipt.state.records[`change/${write.changeId}`] ?? {}) as ChangeRecord
    const rules = receipt.rules as unknown as readonly EffectiveRule[]
    const row: EvidenceRow = {
      ...bare,
      receipt: 'included',
      paths: listed ?? unlistedPaths(write, body, receipt).filter(this.#isShown),
      title: escapeLine(body.title),
      reason: escapeLine(
        this.#reason(write, body)
          .replace(/[\r\n]+/g, ' ')
          .trim(),
      ),
      author: body.person,
      otherAuthors: (record.authorSet ?? []).filter((id) => id !== body.person).map(escapeLine),
      approvers: counted.map(({ person }) => person),
      rules: rules.map(({ policy, rule }) => `${policy}/${rule.id}`),
      ticket: escapeLine(body.ticket ?? this.#standing.get(write.standing ?? '')?.ticket ?? ''),
      proposedAt: record.openedAt ?? null,
      approvedAt: record.approvedAt ?? null,
      ...(this.#redactions.changeIds.has(write.changeId) && {
        title: redactedText,
        reason: redactedText,
        ...(body.ticket !== undefined && { ticket: redactedText }),
      }),
    }
    if (undone !== null) {
      const written = undone.written.filter(({ path }) => this.#isShown(path))
      const restored = this.#redactions.ofRollback(written, undone.index)
      // The row of a rollback has no difference, because released builds must derive the same list.
      return write.event === 'end'
        ? { ...row, ...this.#noteWrites(restored, undone.index) }
        : { ...row, writes: this.#whole.add(restored, undone.index) }
    }
    if (write.event !== 'change') return row
    return {
      ...row,
      kind: body.kind,
      ...(body.lasts !== undefined && { lasts: body.lasts }),
      ...this.#difference(body, receipt, index),
      ratification: body.kind === 'emergency' ? row.ratification || 'not ratified yet' : '',
      rollsBack: body.target?.changeId ?? null,
    }
  }

  readonly #isShown = (path: string): boolean => isUnder(path, this.#prefix)

  #standingOf({ standing: changeId }: PeriodWrite): Pick<EvidenceRow, 'standing'> {
    if (changeId === undefined) return {}
    const { name = '(no receipt)', approvers = [] } = this.#standing.get(changeId) ?? {}
    return { standing: { name, changeId, approvers } }
  }

  #reason({ event, causes }: PeriodWrite, { rationaleDigest }: ProposeBody): string {
    if (this.#reasons === undefined) return ''
    const textOf = (digest: string): string => {
      const text = this.#reasons?.get(digest)
      return typeof text === 'string' ? text : reasonMissing
    }
    if (event === 'change') return rationaleDigest === undefined ? '' : textOf(rationaleDigest)
    return causes
      .map(
        (cause) => `${cause.person}: ${'digest' in cause ? textOf(cause.digest) : cause.trigger}`,
      )
      .join('; ')
  }

  #difference(
    { changeId, ops, base }: ProposeBody,
    { parts }: Receipt,
    revision: number,
  ): Pick<EvidenceRow, 'difference' | 'writes'> {
    const bases = new Map(base.map(({ path, modRevision }) => [path, modRevision]))
    const written = [...writtenAt(ops, openParts(parts))]
      .filter(([path]) => this.#isShown(path))
      .map(([path, content]) => ({
        path,
        content,
        previousModRevision: bases.get(path),
      }))
    return this.#noteWrites(this.#redactions.ofChange(changeId, written), revision)
  }

  /** Returns their difference, and remembers them as the old values of later rows. */
  #noteWrites(
    written: readonly PathWrite[],
    revision: number,
  ): Pick<EvidenceRow, 'difference' | 'writes'> {
    const writes = written.map(({ path, content: after, previousModRevision }) => {
      const known = this.#values.get(path)
      const isKnown = known !== undefined && known.revision === previousModRevision
      const before = previousModRevision === 0 ? undefined : isKnown ? known.content : unknown
      if (JSON.stringify(after).length <= rememberedLengthMax) {
        this.#values.set(path, { revision, content: after })
      }
      return { path, before, after }
    })
    return {
      difference: differenceLine({ writes, isFlagAsJson: true }),
      writes: this.#whole.add(written, revision),
    }
  }
}

function unlistedPaths(
  { event, changeId }: PeriodWrite,
  { ops }: ProposeBody,
  { state }: Receipt,
): readonly string[] {
  const restored =
    event === 'rollback' || event === 'end'
      ? recordedRollback(state.records, changeId)?.written
      : undefined
  return (restored ?? ops).map(({ path }) => path)
}

const unknown: WrittenContent = { kind: 'missing', digest: '' }

function bareRow(write: PeriodWrite): EvidenceRow {
  const { event, changeId, leaf, at, by, paths, tier, ratified, rolledBack, isOverdue } = write
  const isChange = event === 'change'
  return {
    event,
    changeId,
    leaf,
    at,
    ...(ratified && { ratified }),
    ...(rolledBack && { rolledBack }),
    ...(write.ended && { ended: write.ended }),
    kind: '',
    title: '',
    difference: '',
    writes: [],
    author: '',
    otherAuthors: [],
    rules: [],
    ticket: '',
    proposedAt: null,
    approvedAt: null,
    rollsBack: null,
    reason: '',
    receipt: write.isOfChange ? 'missing' : 'none',
    paths: paths ?? ['(too many for the log entry)'],
    approvers: isChange ? by : [],
    requestedBy: isChange ? [] : by,
    risk: tier === 'none' ? '' : tier,
    ratification: ratified ? 'ratified' : isOverdue ? 'not ratified in time' : '',
  }
}

/** A list without such rows looks as it did before they existed, so that other builds can still verify it. */
export const isRoutine = ({ standing, lasts, event }: EvidenceRow): boolean =>
  (standing ?? lasts) !== undefined || event === 'end'
