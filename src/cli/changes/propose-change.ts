/**
 * The flow behind every proposal: compose, show with its risk, confirm, sign, send. Only what was shown is signed. If
 * one of its paths is written while the author reads, the change is composed and shown again.
 */
import type { PathRevision, ProposeBody } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import type { ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { withAdvice } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import {
  signAsync,
  type CountersignClient,
  type OpenedRevision,
  type Preview,
} from '../../client/api/index.js'
import { compareRevisions, differenceText } from '../../domain/review/index.js'
import type { AsyncSigner } from '../../core/signing/index.js'
import {
  withLoginVerdict,
  composeChange,
  previewMessage,
  refuseUnchanged,
  refuseUntimely,
  verifiedSheet,
  isChoice,
  isDrillFolder,
  refuseProductionChange,
  type ChangeRequest,
  type ComposedChange,
  type Reviewed,
  adoptionIfKnown,
} from '../../client/changes/index.js'
import { createLog, type Output } from '../output.js'
import { contentLine, type PresentedContent } from '../present/content.js'
import { namesOf } from '../present/diff.js'
import {
  decisionQuestion,
  headLines,
  joinSections,
  proposalQuestion,
  reviewLines,
} from '../present/review.js'
import { pathsInFiles } from '../present/file.js'
import { gistIn, previewLines, shownFindings } from '../present/risk.js'
import { nodeWarningLines, ungrantedPlanLines } from '../present/rollout.js'
import { signingLines } from '../present/signing.js'
import { hurriedLines, useLines } from '../present/use.js'
import type { Session } from '../session.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { timeText } from '../../base/time-text.js'
import { emptyMappingLines } from './empty-mapping-hint.js'
import { dryRunJson, needLines, refusalIn } from './foresee.js'
import { withLastsAdvice } from './lasts-option.js'
import { reportSubmitted } from './outcome.js'
import { rotationLines } from './rotation-lines.js'
import { otherNameWarnings } from '../../tasks/service-lifecycle/other-name.js'
import { switchBackLine } from './switch-back.js'
import type { Awaited } from './wait.js'
import { adoptionLine } from '../present/adoption.js'

/** `compose` is called again to detect concurrent writes. It must reuse the input that was read the first time. */
export async function proposeChange(
  session: Session,
  compose: () => Promise<ComposedChange>,
  json?: object,
): Promise<readonly Awaited[]> {
  const { signer } = await session.signer()
  const client = await session.client()
  // The layouts of a diff come from a majority.
  if (!session.output.json) client.connectToAll?.()
  const agreed = await confirmUnchanged(session, client, signer, compose)
  if (agreed.isSetAlready) return reportSetAlready(session, client, agreed)
  const { message, reviewed } = agreed
  const result = await client
    .propose(await signAsync(message, signer))
    .catch((thrown: unknown) => throwConflict(client, thrown, agreed, compose))
  const { remarks = [] } = agreed
  const fields = {
    ...definedFields(message.body, ['standing', 'lasts']),
    ...(remarks.length > 0 && { remarks }),
    ...json,
  }
  const change = await reportSubmitted(session, client, result, reviewed.contentDigest, fields, {
    isProposal: true,
    switchBack: () => switchBackLine(session, agreed),
  })
  if (!agreed.isPreviewed) session.output.note(nodeWarningLines(change, session.output.remarkStyle))
  if (agreed.use) {
    for (const text of await otherNameWarnings(session, message.body, agreed.use.document))
      createLog(session).warn(escapeLine(text))
  }
  if (isChoice(agreed.use)) await reportProgress(session, client, message.body.changeId)
  return [{ changeId: message.body.changeId, of: 'change' }]
}

/** It asks only once, so that a script waits for the replicas only if it says --wait. */
async function reportProgress(
  session: Session,
  client: CountersignClient,
  changeId: string,
): Promise<void> {
  const { output, environment, options, dirOption } = session
  if (output.json || 'wait' in options) return
  const adoption = await adoptionIfKnown(client, changeId)
  if (adoption === undefined || adoption.units === 0) return
  output.note(
    `Replicas: ${adoptionLine(adoption, { style: output.remarkStyle, nowMs: environment.wallMs() })}`,
    !adoption.isComplete &&
      `To follow it until all replicas have it: countersign show ${shortId(changeId)} --wait 10m${dirOption}`,
  )
}

/** A runbook may be run twice. Returns the writers of the values, which `--wait` then follows. */
async function reportSetAlready(
  { output }: Session,
  client: CountersignClient,
  { message: { body } }: ComposedChange,
): Promise<readonly Awaited[]> {
  const paths = body.ops.map(({ path }) => path)
  const histories = await Promise.all(paths.map((path) => client.history(path, { limit: 1 })))
  const end = body.lasts === undefined ? '' : ', without an end'
  output.result({ state: 'ACTIVE', unchanged: true, standing: body.standing, paths }, () => [
    `${namesOf(paths)} ${paths.length === 1 ? 'is' : 'are'} set already${end}. Nothing was changed.`,
  ])
  const writes = histories.flatMap(({ value }) => value).filter(({ changeId }) => changeId !== '')
  const authors = new Map(writes.map(({ changeId, author }) => [changeId, author]))
  return [...authors].map(([changeId, author]) => ({
    changeId,
    of: author === '' ? 'rollback' : 'change',
  }))
}

interface OpsRequest extends Pick<
  ChangeRequest,
  'ops' | 'target' | 'rollback' | 'lasts' | 'isEntered' | 'notSecret' | 'idToken'
> {
  readonly title: string
  readonly reason: string | undefined
  readonly dependsOn?: readonly string[]
}

/** Proposes the writes that a command has planned. A `plan` function runs again each time they are composed. */
export async function proposeOps(
  session: Session,
  plan: OpsRequest | (() => Promise<OpsRequest>),
  json?: object,
): Promise<readonly Awaited[]> {
  const author = await session.author()
  const client = await session.client()
  const compose = async (): Promise<ComposedChange> => {
    const { reason, ...planned } = typeof plan === 'function' ? await plan() : plan
    const { ticket } = session.options
    const request = { dependsOn: [], ...planned, ...definedFields({ reason, ticket }), asserts: [] }
    return composeChange(client, request, author)
  }
  return proposeChange(session, compose, json)
}

async function confirmUnchanged(
  session: Session,
  client: CountersignClient,
  signer: AsyncSigner,
  compose: () => Promise<ComposedChange>,
): Promise<ComposedChange & { readonly isPreviewed: boolean }> {
  const { output, isDryRun } = session
  const asks = session.options.yes !== true
  let shown = await compose()
  let news: readonly string[] = []
  for (;;) {
    if (shown.isSetAlready) return { ...shown, isPreviewed: true }
    const isAtOnce = isChoice(shown.use)
    // The proof of an old value can take seconds. Nobody would read it before an unattended choice is in effect.
    const isHurried = isAtOnce && !asks && !isDryRun
    // A preview that nobody reads is not worth a touch of a hardware key.
    const needsTouch = signer.description !== undefined
    // Times that the author chose are checked all the same, because only a preview refuses them.
    const { schedule, open, use, dependsOn } = shown.message.body
    const isTimed = (schedule ?? open ?? use ?? dependsOn) !== undefined
    const isUnread = needsTouch && !asks && !isTimed && !isDryRun
    const needsPreview = !isUnread && shown.preview === undefined
    const { message } = shown
    const askPreview = () =>
      previewMessage(client, message, signer).catch((thrown: unknown) =>
        CountersignError.from(thrown),
      )
    // It runs beside the proofs, unless somebody would touch a key for a change that is then refused.
    const early = needsPreview && !needsTouch ? askPreview() : undefined
    const sheet = await verifiedSheet(session, shown.reviewed, !output.json && !isHurried)
    const reviewed = await withLoginVerdict(session, sheet)
    if (shown.isRewrite !== true) refuseUnchanged(reviewed.diff)
    if (needsTouch && needsPreview)
      output.note('Touch your key for the preview. Nothing is proposed yet.')
    const answer = needsPreview ? await (early ?? askPreview()) : shown.preview
    // If the preview fails, the proposal continues without a risk report. A dry run would have checked nothing.
    if (answer instanceof CountersignError && isDryRun) throw answer
    const preview = answer instanceof CountersignError ? undefined : answer
    const hints = isAtOnce || output.json ? [] : await emptyMappingLines(client, reviewed.diff)
    const refusal = refusalIn(preview)
    if (refusal !== undefined) {
      output.note(news, hints)
      await throwConflict(client, refusal, shown, compose)
    }
    refuseUntimely(preview, !asks)
    const { revision, title } = shown.message.body
    if (isDrillFolder(await session.cluster())) refuseProductionChange(reviewed.body)
    const { remarkStyle: style, detail } = output
    const notes = { findings: shownFindings(preview?.risk, detail) }
    const remarks = [
      ...ungrantedPlanLines(reviewed.body, preview?.wayBack, style),
      ...nodeWarningLines(preview, style, preview?.risk),
      ...(isAtOnce ? [] : riskLines(preview, reviewed, output)),
      ...(shown.remarks ?? []).map(style.yellow),
      ...rotationLines(reviewed.body, reviewed.diff, preview).map(style.yellow),
      ...hints.map(style.yellow),
      ...useLines(shown.use, reviewed.body, preview).map(style.bold),
      ...droppedLines(shown, style),
      ...(isDryRun && preview ? needLines(shown, preview) : []),
      ...(news.length === 0 ? [] : ['', ...news]),
    ]
    const review = isHurried
      ? [
          ...headLines(reviewed, { style, detail }),
          ...hurriedLines(shown.reviewed.diff, style, detail),
        ]
      : reviewLines(reviewed, { style, detail, notes })
    output.note(joinSections([review, remarks], detail))
    output.note(await signingLines(session, reviewed.body, reviewed))
    const prompted = { title, warnings: preview?.warnings }
    await session.confirm(
      isAtOnce
        ? decisionQuestion('activate', [prompted])
        : proposalQuestion([{ ...prompted, ...gistIn(preview?.risk) }], revision),
      () => ({ changes: [dryRunJson({ ...shown, reviewed }, preview)] }),
    )
    const agreed = { ...shown, isPreviewed: preview !== undefined }
    if (!asks) return agreed
    const now = await compose()
    const moved = await movedLines(client, shown, now)
    if (moved.length === 0) return agreed
    news = ['Nothing was signed yet.', ...moved.map(style.yellow)]
    output.note('')
    shown = now
  }
}

function riskLines(
  preview: Preview | undefined,
  reviewed: Reviewed,
  { remarkStyle, detail }: Output,
): readonly string[] {
  const placed = pathsInFiles(reviewed.diff)
  const lines = previewLines(preview?.risk ?? null, remarkStyle, detail, placed, reviewed)
  return lines.length === 0 ? ['Risk: no report yet.'] : lines
}

/** `revise --set` replaces all operations, and the diff alone does not show which ones are gone. */
function droppedLines({ previous, message }: ComposedChange, style: Style): readonly string[] {
  const kept = new Set(message.body.ops.map(({ path }) => path))
  const dropped = (previous?.body.ops ?? []).flatMap(({ path }) => (kept.has(path) ? [] : path))
  if (dropped.length === 0) return []
  return [
    `${style.yellow('warning')}: this revision no longer changes ${namesOf(dropped)}. To keep a path, give it again.`,
  ]
}

const conflictCodes: ReadonlySet<ErrorCode> = new Set([
  'STALE_BASE',
  'ASSERT_FAILED',
  'WRONG_REVISION',
  'CONTENT_MISMATCH',
])

/** Rethrows a refusal. If a concurrent write caused it, the error says who wrote what. */
async function throwConflict(
  client: CountersignClient,
  thrown: unknown,
  shown: ComposedChange,
  compose: () => Promise<ComposedChange>,
): Promise<never> {
  const error = CountersignError.from(thrown)
  if (error.code === 'UNKNOWN_OUTCOME') {
    // Its author has not seen the id yet.
    const next = `Find out before you run it again: countersign show ${shortId(shown.message.body.changeId)}`
    throw withAdvice(error, next, 'No answer came in time, so it may have been proposed.')
  }
  if (!conflictCodes.has(error.code)) throw withLastsAdvice(error)
  const lines = await compose()
    .then((now) => movedLines(client, shown, now))
    .catch(() => [])
  if (lines.length === 0) throw error
  const next = 'Nothing was proposed. Run the command again to start from the current values.'
  throw withAdvice(error, next, lines.join('\n'))
}

/** Describes the writes to the change's paths since it was shown. Returns no lines if it can be signed as is. */
async function movedLines(
  client: CountersignClient,
  shown: ComposedChange,
  now: ComposedChange,
): Promise<string[]> {
  const before = new Map(reliesOn(shown.message.body).map((each) => [each.path, each.modRevision]))
  const moved = reliesOn(now.message.body).filter(
    ({ path, modRevision }) => before.has(path) && before.get(path) !== modRevision,
  )
  const written = moved.map(async ({ path }) => {
    const [last] = (await client.history(path, { limit: 1 })).value
    const was = shown.reviewed.diff.find((item) => item.path === path)?.before
    const who = last === undefined || last.author === '' ? 'Somebody' : escapeLine(last.author)
    const change =
      last === undefined ? '' : `, in change ${shortId(last.changeId)} "${escapeLine(last.title)}"`
    return `${who} changed ${escapeLine(path)} while you were reading${valuesText(was, last?.content)}${change}`
  })
  return [...revisedLines(shown.previous, now.previous), ...(await Promise.all(written))]
}

function reliesOn({ base, asserts = [] }: ProposeBody): readonly PathRevision[] {
  return [...base, ...asserts]
}

function revisedLines(shown?: OpenedRevision, now?: OpenedRevision): string[] {
  if (shown === undefined || now === undefined) return []
  if (shown.contentDigest === now.contentDigest) return []
  const difference = differenceText(compareRevisions(shown, now, timeText))
  return [`${escapeLine(now.body.person)} changed this while you were reading: ${difference}`]
}

/** Longer values are left out of the message. They appear in the diff, which is shown again. */
const valueColumns = 40

function valuesText(was: PresentedContent | undefined, is: PresentedContent | undefined): string {
  const values = [was, is].map((each) => (each === undefined ? '(nothing)' : contentLine(each)))
  return values.some((text) => text.length > valueColumns) ? '' : `: ${values.join(' -> ')}`
}
