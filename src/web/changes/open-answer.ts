/** Decodes the node's HTTP answer about a change, and opens it with the checks of `openChange`. */
import { diffRollbackPlan, openRevision, type OpenedRevision } from '../../client/api/in-browser.js'
import { CountersignError } from '../../base/errors.js'
import {
  compareRevisions,
  compareWithCurrent,
  openChange,
  type RequestedChange,
  type RevisionDifference,
} from '../../domain/review/index.js'
import { rollbackWrites, type RollbackWrites } from '../../domain/rollbacks/index.js'
import { withoutProof, type ShownDiff } from '../../domain/differences/index.js'
import type { ChangeView, EntryView } from '../../domain/queries/index.js'
import { readReport, type RiskReport } from '../../domain/risk/index.js'
import { envelopeFromJson, fromBase64, type Envelope, type Json } from '../../core/signing/index.js'
import type { ChangeAnswer } from '../../server/api/status-port/index.js'
import { failureOf, fetchJson, type Settled } from '../http.js'
import { momentText } from '../parts/moments.js'

export interface OpenedChange {
  readonly change: ChangeView
  readonly opened: OpenedRevision
  /** Set once `useVerified` has ended its check, whatever it has found. */
  readonly isChecked?: boolean
  /** Its old values are unverified until `useVerified` has checked them. */
  readonly diff: readonly ShownDiff[]
  /** The writes of the change's own rollback plan. */
  readonly rollbackDiff: readonly ShownDiff[]
  /** Paths that others have written since this was proposed. */
  readonly moved: readonly string[]
  /** Null if there is no report, or the node did not send its findings. */
  readonly report: RiskReport | null
  readonly groups: ChangeAnswer['groups']
  /** The change that wrote each old value of the diff. */
  readonly writers: ReadonlyMap<string, string>
}

/** `asker` makes the node return that person's next sequence number. */
export function changePath(changeId: string, asker: string | undefined): string {
  return `/changes/${changeId}${asker === undefined ? '' : `?asker=${asker}`}`
}

/** Fetches the change past every cache, and verifies it. */
export async function readOpened(
  { changeId, clusterId }: RequestedChange,
  asker: string | undefined,
): Promise<Settled<OpenedChange>> {
  const path = changePath(encodeURIComponent(changeId), asker)
  const answer = await fetchJson<ChangeAnswer>(path, { cache: 'no-store' })
  return answer.kind === 'failed' ? answer : openAnswer(answer.value, { changeId, clusterId })
}

export function openAnswer(
  answer: ChangeAnswer,
  requested: RequestedChange,
): Settled<OpenedChange> {
  try {
    return { kind: 'ready', value: opened(answer, requested) }
  } catch (thrown) {
    return { kind: 'failed', failure: failureOf(thrown) }
  }
}

function opened(
  { change: json, before, groups }: ChangeAnswer,
  requested: RequestedChange,
): OpenedChange {
  const found = openChange(changeIn(json), requested)
  const entries = new Map(before.map((entry) => [entry.path, entry as EntryView]))
  const { claimed, moved } = compareWithCurrent(found, entries)
  return {
    change: found.change,
    opened: found.opened,
    diff: withoutProof(claimed, 'its proof has not arrived yet'),
    rollbackDiff: diffRollbackPlan(found.opened),
    moved,
    report: readReport(found.risk?.report),
    groups,
    writers: claimed.writers,
  }
}

export function changeIn({
  checks,
  trials,
  comments,
  ...json
}: ChangeAnswer['change']): ChangeView {
  return {
    ...json,
    revisions: json.revisions.map(withBytes),
    decisions: json.decisions.map(withBytes),
    actions: json.actions.map(withBytes),
    reports: json.reports.map(withBytes),
    ...(comments && { comments: comments.map(withBytes) }),
    ...(trials && {
      trials: trials.map((trial) => ({ ...trial, results: trial.results.map(withBytes) })),
    }),
    ...(checks && {
      checks: checks.map((check) => ({ ...check, results: check.results.map(withBytes) })),
    }),
  }
}

export function rollbackWritesOf({ change, opened, diff }: OpenedChange): RollbackWrites {
  return rollbackWrites({ change, body: opened.body, diff, planned: diffRollbackPlan(opened) })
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
