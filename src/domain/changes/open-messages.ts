/**
 * Decodes a change from its signed bytes. Everything shown to a person comes from here, not from a server's summary.
 */
import {
  validateCheckReport,
  type CheckBody,
  type CheckReport,
  type Hex16,
  type Hex32,
  type RiskBody,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type {
  ActionView,
  ChangeView,
  CommentView,
  DecisionView,
  DetectionView,
  RiskReportView,
} from '../queries/index.js'
import { messageDigest, type Json } from '../../core/signing/index.js'
import type { CheckResultView } from '../../core/state-machine/index.js'
import type { ShownDiff } from '../differences/index.js'
import {
  decodeOrThrow,
  diffOps,
  mismatch,
  openContent,
  openParts,
  type OpenedRevision,
} from './decode-revision.js'

/**
 * Decodes the envelope of a revision (default: the latest) and compares it with the server's view. Throws
 * CONTENT_MISMATCH with the field that differs, WRONG_CLUSTER or NON_CANONICAL.
 */
export function openRevision(
  change: ChangeView,
  options: { readonly clusterId: Hex32; readonly revision?: number },
): OpenedRevision {
  const number = options.revision ?? change.revision
  const view = change.revisions.find(({ revision }) => revision === number)
  if (view === undefined) {
    throw mismatch(`The server did not send revision ${number}.`, {})
  }
  const opened = openContent(view.envelope, view.detached)
  const { body } = opened
  if (body.clusterId !== options.clusterId) {
    throw new CountersignError('WRONG_CLUSTER', 'The revision was signed for another cluster.', {
      details: { ours: options.clusterId, theirs: body.clusterId },
    })
  }
  const contentDigest = messageDigest(view.envelope.type, view.envelope.body)
  assertMatches('contentDigest', view.contentDigest, contentDigest)
  assertMatches('changeId', change.changeId, body.changeId)
  assertMatches('revision', number, body.revision)
  assertMatches('author', view.author, body.person)
  if (number === change.revision) {
    assertMatches('contentDigest', change.contentDigest, contentDigest)
    assertMatches('title', change.title, body.title)
    assertMatches('kind', change.kind, body.kind)
    assertMatches('paths', change.paths.join(' '), body.ops.map((op) => op.path).join(' '))
  } else {
    assertMatches('previousDigest', contentDigest, signedDigestOf(change, number))
  }
  return { ...opened, contentDigest }
}

/**
 * Returns the digest of an earlier revision by following `previousDigest` back from the latest. Otherwise a node could
 * invent an earlier revision from which the latest seems not to differ.
 */
function signedDigestOf(change: ChangeView, revision: number): Hex32 | undefined {
  const envelopes = new Map(change.revisions.map((view) => [view.revision, view.envelope]))
  let digest: Hex32 | undefined = change.contentDigest
  for (let later = change.revision; later > revision; later -= 1) {
    const envelope = envelopes.get(later)
    if (envelope === undefined || messageDigest(envelope.type, envelope.body) !== digest) {
      return undefined
    }
    digest = openContent(envelope, []).body.previousDigest
  }
  return revision < change.revision ? digest : undefined
}

/**
 * Returns the fields that the next revision of a change must have. The digest is computed, not taken from the server.
 */
export function nextRevisionOf(
  change: ChangeView,
  options: { readonly clusterId: Hex32 },
): { readonly changeId: Hex16; readonly revision: number; readonly previousDigest: Hex32 } {
  const { body, contentDigest } = openRevision(change, options)
  return {
    changeId: body.changeId,
    revision: body.revision + 1,
    previousDigest: contentDigest,
  }
}

export interface OpenedRisk {
  readonly body: RiskBody
  /** The findings (docs/reference/risk.md), or undefined if the server did not send them. */
  readonly report: Json | undefined
  /** Computed from the envelope. */
  readonly digest: Hex32
}

/**
 * Returns the risk report that counts for the latest revision, or null if there is none. Throws RISK_CHANGED if the
 * server sent another report than it claims.
 */
export function openRisk(
  change: ChangeView,
  opened: Pick<OpenedRevision, 'contentDigest'>,
): OpenedRisk | null {
  const { riskDigest, reports } = change
  if (riskDigest === 'none') return null
  const view = reports.find(({ messageDigest: claimed }) => claimed === riskDigest)
  const risk = view === undefined ? null : openReport(view)
  if (risk?.digest === riskDigest && risk.body.contentDigest === opened.contentDigest) return risk
  throw new CountersignError(
    'RISK_CHANGED',
    'The server did not send the risk report that it names for this revision. Nothing was signed.',
    { details: { claimed: riskDigest } },
  )
}

/** Decodes a signed risk report. Throws CONTENT_MISMATCH if the envelope holds something else. */
export function openReport({
  envelope,
  detached,
}: Pick<RiskReportView, 'envelope' | 'detached'>): OpenedRisk {
  const signed = decodeOrThrow(envelope)
  if (signed.word !== 'risk')
    throw mismatch('The server sent something else in place of a risk report.', {})
  const { body } = signed
  const report = openParts(detached).get(body.reportDigest)
  return { body, report, digest: messageDigest(envelope.type, envelope.body) }
}

/** The text and link are absent if the service gave none, or if the server withheld them. */
export interface OpenedCheckResult extends CheckReport {
  readonly body: CheckBody
}

/** Decodes the signed result of a check. Throws CONTENT_MISMATCH if it does not match the view. */
export function openCheckResult(result: CheckResultView): OpenedCheckResult {
  const { word, body } = decodeOrThrow(result.envelope)
  if (word !== 'check') {
    throw mismatch('The server sent something else in place of the result of a check.', {})
  }
  assertMatches('person', result.person, body.person)
  assertMatches('outcome', result.outcome, body.outcome)
  const report = openParts(result.detached).get(body.reportDigest ?? '')
  // The nodes refuse a link of another scheme, but a dishonest one could still serve it.
  const isValid = report !== undefined && validateCheckReport(report) === null
  return { body, ...(isValid && (report as CheckReport)) }
}

/**
 * Returns the evidence of a detector's report, if it is still stored. Throws CONTENT_MISMATCH if the signed message
 * does not match the view.
 */
export function openEvidence(detection: DetectionView): Json | undefined {
  const { word, body } = decodeOrThrow(detection.envelope)
  if (word !== 'detect' || 'node' in body) {
    throw mismatch('The server sent something else in place of a detector report.', {})
  }
  assertMatches('person', detection.person, body.person)
  assertMatches('trigger', detection.trigger, body.trigger)
  return openParts(detection.detached).get(body.evidenceDigest)
}

/**
 * Returns the text of a comment, or the comment of a decision or action, if it is still stored. Throws CONTENT_MISMATCH
 * if the signed message is not what the view claims.
 */
export function openComment(view: DecisionView | ActionView | CommentView): string | undefined {
  const { word, body } = decodeOrThrow(view.envelope)
  const claimed = 'decision' in view ? view.decision : 'action' in view ? view.action : 'comment'
  assertMatches('word', claimed, word === 'stage' ? body.action : word)
  if (word === 'comment' && 'unanswered' in view) {
    assertMatches('person', view.person, body.person)
    assertMatches('revision', view.revision, body.revision)
    assertMatches('path', view.path, body.path)
  }
  const digest = 'commentDigest' in body ? body.commentDigest : undefined
  if (digest === undefined) return undefined
  const value = openParts(view.detached).get(digest)
  return typeof value === 'string' ? value : undefined
}

/** Returns the writes of the change's explicit rollback plan, without old values. */
export function diffRollbackPlan({
  body,
  values,
}: Pick<OpenedRevision, 'body' | 'values'>): readonly ShownDiff[] {
  return diffOps({ ops: body.rollback?.ops ?? [], values }, { entries: new Map() })
}

function assertMatches(field: string, claimed: unknown, signed: unknown): void {
  if (claimed === signed) return
  throw mismatch(`The server's ${field} does not match the signed message. Nothing was signed.`, {
    field,
    claimed,
    signed,
  })
}
