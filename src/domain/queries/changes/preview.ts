import { withRewrites } from '../access/needed-rewrites.js'
import {
  decodeBody,
  isStandingPath,
  type Op,
  type SignedBody,
  type Ms,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { verifyPreview, type Verify } from '../../../core/signing/index.js'
import {
  decodeParts,
  type ApplyContext,
  type BindingRules,
  type ReadContext,
} from '../../../core/state-machine/apply-context.js'
import type { Command } from '../../../core/state-machine/commands.js'
import type { CommandResult, EntryContent } from '../../../core/state-machine/events.js'
import { findReplaced } from '../../../core/state-machine/stages/replacement.js'
import { isChoice } from '../../../core/state-machine/standing/use.js'
import { contentAfter, type Parts } from '../../../core/state-machine/state/config-tree.js'
import { inOwnSlice, loadValues } from '../../../core/state-machine/state/large-change.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import { idleAfterMs } from '../deadlines.js'
import { safeguardsOf, type RiskProposal } from '../risk/subject.js'
import { withTiming } from '../timing/timing-view.js'
import type { DiffView, PreviewView } from '../views.js'
import { explain, explainRefusal } from './explain.js'
import { rollbackView } from './rollback-view.js'
import { warnOfSideEffects, warnOfChoice } from './side-effects.js'

export type PreviewAttempt = <Seen>(
  command: Command,
  verify: Verify,
  look: (context: ApplyContext, result: CommandResult | null) => Seen,
  atMs?: Ms,
) => Seen

interface Subject {
  readonly ops: readonly Op[]
  readonly parts: Parts
  readonly binding?: BindingRules
}

/** Returns what the command would do now. It runs the same checks as apply and writes nothing. */
export function previewOf(
  context: ReadContext,
  command: Command,
  attempt: PreviewAttempt,
  nowMs?: number,
): PreviewView {
  const signed = signedBodyOf(context, command)
  const subject = subjectOf(context, command, signed)
  loadValues(context.state, subject.ops)
  const diff = inOwnSlice(context.state, 'diff', subject.ops, () =>
    subject.ops.map((op) => diffOf(context, op, subject.parts)),
  )
  const look = (step: ApplyContext, result: CommandResult | null): PreviewView => {
    const change = changeOf(step, signed)
    const rollbackPlan = change && rollbackView(step, change)
    // A refused revision leaves the previous one in the state, whose rules may be other ones.
    const binding = subject.binding ?? (change && step.reader.binding(change))
    return {
      result:
        result?.kind === 'refused'
          ? {
              kind: 'refused',
              refusal: withRewrites(
                context,
                subject.ops,
                explainRefusal(context, command, result.refusal),
              ),
            }
          : { kind: 'accepted' },
      diff,
      rules: binding?.rules ?? [],
      rulesDigest: binding?.digest ?? '',
      ...(change !== undefined && { explanation: explain(step, change) }),
      ...definedFields({ wayBack: rollbackPlan }),
      ...(change &&
        result?.kind === 'accepted' &&
        (change.isChoice && signed?.word === 'propose'
          ? warnOfChoice(step, change)
          : withTiming(warnOfSideEffects(step, change), step, change, nowMs))),
      events: step.events,
    }
  }
  if (dependsOnClock(signed)) return attempt(command, verifyPreview, look, nowMs)
  const seen = attempt(command, verifyPreview, look)
  const isIdle = (nowMs ?? 0) - context.state.logTime > idleAfterMs
  if (seen.result.kind === 'accepted' || !isIdle) return seen
  // A client sends nothing that was refused here, so no Tick would ever end a key's cool-off or the day of a quota.
  const now = attempt(command, verifyPreview, look, nowMs)
  return now.result.kind === 'accepted' ? now : seen
}

/** Other proposals wait for their time, but these are refused. On an idle cluster, a Tick goes before the real one. */
function dependsOnClock(signed: SignedBody | undefined): boolean {
  if (signed?.word !== 'propose') return false
  const { standing, ops } = signed.body
  return standing !== undefined || ops.some(({ path }) => isStandingPath(path))
}

/** Returns undefined if the command is not a proposal, if it is a choice, which was rated with its approval, or if a detached value is missing. */
export function proposalIn(context: ReadContext, command: Command): RiskProposal | undefined {
  const signed = signedBodyOf(context, command)
  if (signed?.word !== 'propose' || command.kind !== 'submit') return undefined
  if (isChoice(context.state, signed.body)) return undefined
  const { changeId, title, person: author, ops, rollback, dependsOn = [] } = signed.body
  const planOps = rollback?.ops ?? []
  const parts = decodeParts(command.detached)
  const isWhole = [...ops, ...planOps].every(
    (op) => !('detached' in op) || parts.has(op.detached.digest),
  )
  if (!isWhole) return undefined
  const safeguards = safeguardsOf(
    context.state,
    signed.body,
    context.reader.bindRules(signed.body, parts),
  )
  const replaced = findReplaced(context.state, signed.body)
  return { changeId, title, author, ops, planOps, dependsOn, replaced, parts, safeguards }
}

/** Returns undefined for a Tick or an undecodable message. The checks report the reason. */
function signedBodyOf({ state }: ReadContext, command: Command): SignedBody | undefined {
  if (command.kind !== 'submit') return undefined
  const decoded = decodeBody(command.envelope, state.governance.featureLevel)
  return decoded.kind === 'ok' ? decoded.signed : undefined
}

/** Returns the ops of the proposal, or else those of the change that the message names. */
function subjectOf(
  context: ReadContext,
  command: Command,
  signed: SignedBody | undefined,
): Subject {
  if (signed?.word === 'propose' && command.kind === 'submit') {
    const { body } = signed
    const parts = decodeParts(command.detached)
    return { ops: body.ops, parts, binding: context.reader.bindRules(body, parts) }
  }
  const change = changeOf(context, signed)
  if (change === undefined) return { ops: [], parts: new Map() }
  return { ops: context.reader.body(change).ops, parts: context.reader.parts(change) }
}

function changeOf(
  { state }: Pick<ReadContext, 'state'>,
  signed?: SignedBody,
): ChangeRow | undefined {
  if (signed === undefined || !('changeId' in signed.body)) return undefined
  return state.changes.get(signed.body.changeId)
}

function diffOf({ state }: ReadContext, op: Op, parts: Parts): DiffView {
  const row = state.entries.get(op.path)
  const after = contentIfKnown(op, parts)
  return {
    path: op.path,
    modRevision: row?.modRevision ?? 0,
    ...(row !== undefined && { before: row.content }),
    ...definedFields({ after }),
  }
}

/** The diff leaves out a value whose detached part is missing. The checks refuse it. */
function contentIfKnown(op: Op, parts: Parts): EntryContent | undefined {
  return 'detached' in op && !parts.has(op.detached.digest) ? undefined : contentAfter(op, parts)
}
