/** Turns a form into the message that its author will sign, and fetches the cluster's preview of it. */
import { pushAll } from '../../base/lists.js'
import {
  ordinaryInstead,
  ordinaryInsteadText,
  type Proposal,
  verifiedDocuments,
} from '../../client/api/in-browser.js'
import {
  copyAsEmergency,
  mayRepeatValues,
  mergeRequests,
  plainHistoryWarnings,
  wholeReason,
  type ChangeRequest,
  type ClusterReads,
} from '../../client/changes/index.js'
import { withoutFalseAlarms } from '../../domain/risk/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { timelyResult } from '../../domain/changes/index.js'
import type { PreviewAnswer } from '../../server/api/status-port/index.js'
import { delivered, verifyDiff } from '../changes/old-values.js'
import type { OpenedChange } from '../changes/open-answer.js'
import { checkTexts } from '../changes/secret-texts.js'
import type { PageSigner } from '../keys/signer.js'
import { composeCovered, type CoveredDraft } from './compose-covered.js'
import { opOf, type ValueEdit } from './edits.js'
import type { OldSecret } from './old-secret.js'
import { nodeClient } from '../node-client.js'
import { valueIn } from '../settled.js'
import { stillCurrent } from './revising.js'

export interface ChangeDraft {
  readonly edits: readonly ValueEdit[]
  readonly title: string
  readonly reason: string
  readonly ticket: string
  /** Empty if the change has no end. */
  readonly lasts: string
  /** Asks for the usual approvals although a standing approval covers it. */
  readonly isOrdinary?: boolean
  readonly isEmergency: boolean
  readonly isManual: boolean
  readonly oldSecret?: OldSecret
}

export interface PreparedProposal extends Proposal, Pick<CoveredDraft, 'use'> {
  readonly answer: PreviewAnswer
  /** Warnings about paths that others have written since the form was opened. */
  readonly warnings: readonly string[]
  /** The reason whose digest the message has. Empty if there is none. */
  readonly rationale: string
  /** True if that has more than its author typed, such as the reason of a promoted change. */
  readonly isReasonExtended: boolean
  /** For a revision: the change as it is now. */
  readonly replaced: OpenedChange | undefined
}

interface Circumstances {
  readonly signer: PageSigner
  /** The open change that the form revises, if any. */
  readonly revises: OpenedChange | undefined
  /** The change with whose values the form began, if any. */
  readonly copies?: OpenedChange | undefined
  /** Set for a change that writes the same values again. It answers with those from which that was planned. */
  readonly rewrites?: ClusterReads | undefined
  /** Lines that the reason gets whatever its author types. */
  readonly notes?: string | undefined
  /** The log index at which the view was opened. */
  readonly openedAt: number
}

/** `fixed` holds the fields that the form cannot edit, such as the stages of a copied change. */
export async function prepare(
  draft: ChangeDraft,
  fixed: ChangeRequest,
  { signer, revises, copies, rewrites, notes, openedAt }: Circumstances,
): Promise<PreparedProposal> {
  const failure = checkTexts({
    ...(draft.title !== fixed.title && { title: draft.title }),
    ...(withoutFalseAlarms(draft.reason) !== fixed.reason && {
      reason: withoutFalseAlarms(draft.reason),
    }),
  })
  if (failure !== null) valueIn({ kind: 'failed', failure })
  const replaced = revises && (await stillCurrent(revises))
  const { edits, isEmergency, isManual } = draft
  const isHurried = isEmergency && copies?.change.kind === 'config'
  const ticket = draft.ticket.trim()
  const lasts = draft.lasts.trim()
  const documents = verifiedDocuments(nodeClient, (claimed) =>
    verifyDiff(claimed, signer.clusterId),
  )
  const ops = await Promise.all(edits.map((edit) => opOf(edit, documents)))
  const given = { ops, asserts: [], dependsOn: [], reason: draft.reason.trim() }
  const copiedReason = withoutFalseAlarms(copies?.opened.rationale) ?? ''
  const merged = isHurried
    ? copyAsEmergency(copies.opened, { ...fixed, reason: copiedReason }, given)
    : mergeRequests(fixed, given)
  // The form decides on these.
  const {
    reason: _reason,
    activate: _activate,
    emergency: _emergency,
    ticket: _ticket,
    lasts: _lasts,
    ...terms
  } = merged
  const reason = [wholeReason(merged)?.trim(), notes].filter(Boolean).join('\n')
  const request = {
    ...terms,
    title: draft.title.trim(),
    ...(reason !== '' && { reason }),
    ...(ticket !== '' && { ticket }),
    ...(lasts !== '' && { lasts }),
    // An end that was deleted from the form must not come back from a standing approval.
    ...(lasts === '' && fixed.lasts !== undefined && { isPermanent: true as const }),
    ...(isEmergency && { emergency: true as const }),
    ...(isManual && { activate: 'manual' as const }),
  }
  const { clusterId } = signer
  const isExtension = fixed.isUnstaged === true && fixed.lasts !== undefined
  const copied = [...fixed.ops, ...edits.filter(({ text, loggedText }) => text === loggedText)]
  const entered = {
    ...request,
    isEntered: edits.length > 0,
    copied: copied.map(({ path }) => path),
  }
  const { proposal, answer, use, remarks } = await composeCovered(entered, {
    signer,
    replaced,
    isExtension,
    mayRepeat:
      isExtension || rewrites !== undefined || (isHurried && mayRepeatValues(copies.change)),
    client: rewrites ?? nodeClient,
    isOrdinary: draft.isOrdinary === true,
  })
  const moved = proposal.diff.filter(({ path, modRevision }) => {
    const seen = edits.find((edit) => edit.path === path)?.seenRevision
    return seen === undefined ? modRevision > openedAt : seen !== modRevision
  })
  const warnings = await Promise.all(moved.map(({ path }) => warningFor(path)))
  const diff = await verifyDiff({ ...proposal, base: proposal.message.body.base }, clusterId)
  // A revision cannot change its kind.
  const ordinary =
    answer.result.kind === 'refused' &&
    !revises &&
    !isExtension &&
    ordinaryInstead(fixed, answer.result.refusal)
  if (ordinary) {
    const staged = await prepare(draft, ordinary, { signer, revises, rewrites, notes, openedAt })
    return { ...staged, warnings: [...(rewrites ? [] : [ordinaryInsteadText]), ...staged.warnings] }
  }
  // The refusal is shown by itself, so only its advice is left to say.
  const advice = answer.timing?.refusal?.details?.['next']
  pushAll(
    warnings,
    (typeof advice === 'string' ? [advice] : (answer.warnings ?? [])).map(escapeLine),
  )
  pushAll(warnings, plainHistoryWarnings(diff))
  const diffs = await delivered({ ...proposal, diff }, clusterId)
  return {
    ...proposal,
    ...diffs,
    use,
    warnings: [...remarks, ...warnings],
    answer: { ...answer, result: timelyResult(answer) },
    rationale: proposal.rationale ?? '',
    isReasonExtended: (proposal.rationale ?? '').trim() !== given.reason,
    replaced,
  }
}

async function warningFor(path: string): Promise<string> {
  const [last] = (await nodeClient.history(path, { limit: 1 })).value
  const who = last === undefined || last.author === '' ? 'Somebody' : escapeLine(last.author)
  return `${who} changed ${escapeLine(path)} while you were editing. The difference shows what you would overwrite.`
}
