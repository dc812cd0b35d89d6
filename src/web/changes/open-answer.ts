/**
 * A change as its signed bytes say. The node hands over the bytes and what it makes of them; all that is
 * shown here, and the digest that a person signs, is computed from the bytes, and a node that claims
 * something else is refused.
 */
import {
  diffOps,
  diffWayBack,
  openReport,
  openRevision,
  openRisk,
  type OpenedRevision,
} from '../../client/in-browser.js'
import { CountersignError } from '../../base/errors.js'
import {
  compareRevisions,
  rollbackWrites,
  withoutProof,
  type RollbackWrites,
  type RevisionDifference,
  type ShownDiff,
} from '../../client/review/index.js'
import type { ChangeView, EntryView } from '../../state-machine/index.js'
import { readReport, type RiskReport } from '../../risk/index.js'
import { envelopeFromJson, fromBase64, type Envelope, type Json } from '../../signing/index.js'
import type { ChangeAnswer } from '../../server/admin/index.js'
import type { Failure } from '../http.js'
import { momentText } from '../parts/moments.js'

export interface OpenedChange {
  readonly change: ChangeView
  readonly opened: OpenedRevision
  /** Its old values are unverified until `useVerified` has checked them. */
  readonly diff: readonly ShownDiff[]
  /** Paths that others have written since this was proposed. */
  readonly moved: readonly string[]
  /** Null while there is none, or its reasons are not at hand. */
  readonly report: RiskReport | null
  readonly groups: ChangeAnswer['groups']
  /** By path: the change that wrote the value that the difference starts from. */
  readonly writers: ReadonlyMap<string, string>
}

export type OpenedAnswer =
  | { readonly kind: 'opened'; readonly value: OpenedChange }
  | { readonly kind: 'refused'; readonly failure: Failure }

/** `asker` makes the node return that person's next sequence number. */
export function changePath(changeId: string, asker: string | undefined): string {
  return `/changes/${changeId}${asker === undefined ? '' : `?asker=${asker}`}`
}

/** `asked`: what the node was asked for, and the cluster that it has to be of. */
export function openAnswer(
  answer: ChangeAnswer,
  asked: { readonly changeId: string; readonly clusterId: string },
): OpenedAnswer {
  try {
    return { kind: 'opened', value: opened(answer, asked) }
  } catch (thrown) {
    const { code, message } = CountersignError.from(thrown)
    return { kind: 'refused', failure: { code, message, retryable: false } }
  }
}

function opened(
  { change: json, before, groups }: ChangeAnswer,
  { changeId, clusterId }: { readonly changeId: string; readonly clusterId: string },
): OpenedChange {
  const change = changeIn(json)
  if (change.changeId !== changeId) {
    throw new CountersignError('CONTENT_MISMATCH', 'The node sent a different change.')
  }
  const opened = openRevision(change, { clusterId })
  const entries = new Map(before.map((entry) => [entry.path, entry as EntryView]))
  const { body, values } = opened
  const diff = diffOps({ ops: body.ops, values }, { entries })
  const risk = openRisk(change, opened) ?? latestReport(change)
  return {
    change,
    opened,
    diff: withoutProof({ diff, base: body.base }, 'its proof has not arrived yet'),
    moved: body.base.flatMap(({ path, modRevision }) =>
      !isOpen(change) || (entries.get(path)?.modRevision ?? 0) === modRevision ? [] : [path],
    ),
    report: readReport(risk?.report),
    groups,
    writers: new Map(before.map(({ path, changeId: writer }) => [path, writer])),
  }
}

export function changeIn(json: ChangeAnswer['change']): ChangeView {
  return {
    ...json,
    revisions: json.revisions.map(withBytes),
    decisions: json.decisions.map(withBytes),
    actions: json.actions.map(withBytes),
    reports: json.reports.map(withBytes),
  }
}

/** Still to be decided about, or to be activated. */
export function isOpen({ state }: Pick<ChangeView, 'state'>): boolean {
  return state === 'OPEN' || state === 'APPROVED'
}

/** Returns the writes of the change's rollback. */
export function rollbackWritesOf({ change, opened, diff }: OpenedChange): RollbackWrites {
  return rollbackWrites({ change, body: opened.body, diff, planned: diffWayBack(opened) })
}

/** Compares two revisions. Returns null if the node has not sent one of them as it was signed. */
export function betweenRevisions(
  { change, opened: { body } }: OpenedChange,
  earlier: number,
  later: number,
): RevisionDifference | null {
  const open = (revision: number) => openRevision(change, { clusterId: body.clusterId, revision })
  try {
    return compareRevisions(open(earlier), open(later), momentText)
  } catch {
    return null
  }
}

/** One that came too late, and asks for nothing. */
function latestReport({ reports, revision }: ChangeView) {
  const view = reports.findLast((report) => report.revision === revision)
  return view === undefined ? null : openReport(view)
}

function withBytes<T extends { readonly envelope: Json; readonly detached: readonly string[] }>(
  signed: T,
): Omit<T, 'envelope' | 'detached'> & {
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
} {
  const decoded = envelopeFromJson(signed.envelope)
  if (decoded.kind === 'refused') throw CountersignError.fromRefusal(decoded.refusal)
  return {
    ...signed,
    envelope: decoded.envelope,
    detached: signed.detached.flatMap((text) => fromBase64(text) ?? []),
  }
}
