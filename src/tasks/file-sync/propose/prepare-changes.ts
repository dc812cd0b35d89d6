/** Turns the differences of an import into changes that the nodes have previewed, ready to sign. */
import { isLayoutPath, type ProposeBody } from '../../../core/approval/index.js'
import { CountersignError, type Refusal } from '../../../base/errors.js'
import { partMark } from '../../../base/stored-marks.js'
import {
  requestOf,
  type Composed,
  type CountersignClient,
  type Preview,
} from '../../../client/api/index.js'
import { withDeletions } from '../../../client/api/internal.js'
import type { PlainWrite } from '../../../domain/risk/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { DiffView } from '../../../domain/queries/index.js'
import {
  composeChange,
  previewMessage,
  refuseUntimely,
  previewingAuthor,
  type ChangeRequest,
  type AuthorAccess,
} from '../../../client/changes/index.js'
import { overwriteMarks } from '../../../domain/review/index.js'
import { ImportIds, type ImportOrigin } from '../plan/change-ids.js'
import { pullRequestTool, type EarlierChange } from '../plan/earlier-imports.js'
import { expansionNotes } from '../plan/expansion-notes.js'
import type { ImportPlan } from '../plan/plan-import.js'
import type { RolledBackSettings } from '../plan/rolled-back.js'
import { withoutMaskFindings } from '../secrets/secrets.js'
import { opOf } from '../plan/split-import.js'
import { rolledBackText } from './retry.js'
import { definedFields } from '../../../base/defined-fields.js'
import type { ImportTerms, SingleChange, ImportReporter } from './task.js'

export interface PreparedChange {
  readonly message: Composed<ProposeBody>
  readonly written: readonly DiffView[]
  readonly title: string
  readonly preview: Preview | undefined
  /** A sentence for each rolled-back change whose values it repeats. */
  readonly retried: readonly string[]
  /** A sentence for each change of others that it undoes or replaces. */
  readonly marks: readonly string[]
  readonly risk: Json
}

interface PrepareOptions extends ImportTerms {
  readonly single: SingleChange | undefined
  readonly most: number
  readonly origin: ImportOrigin
  readonly plan: Pick<
    ImportPlan,
    'entries' | 'readership' | 'open' | 'overwrites' | 'overtaken' | 'comparison'
  >
  readonly rolledBack: readonly RolledBackSettings[]
  /** True if older changes will be withdrawn first. A preview may then exceed the quota. */
  readonly freesQuota: boolean
  /** The original writes, if the batches have placeholders for their secrets. */
  readonly masked: readonly PlainWrite[]
}

/** The nodes check every change before the first is sent. If they refuse one, none is sent. */
export async function prepareChanges(
  access: AuthorAccess,
  reporter: ImportReporter,
  client: CountersignClient,
  batches: readonly (readonly DiffView[])[],
  {
    title,
    isDefaultTitle = false,
    most,
    reason,
    notSecret = [],
    ticket,
    model,
    requestedBy = [],
    origin,
    plan,
    rolledBack,
    single,
    freesQuota,
    masked,
    isAgreed = false,
  }: PrepareOptions,
): Promise<readonly PreparedChange[]> {
  const { signer } = await access.signer()
  const author = await previewingAuthor(access, reporter.onTouch)
  const tool = single === undefined ? 'countersign import' : pullRequestTool
  const ids = new ImportIds(client, {
    ...origin,
    clusterId: author.clusterId,
    person: author.person,
    readership: plan.readership,
    compared: plan.open,
    lastWrite: plan.entries.reduce((last, { modRevision }) => Math.max(last, modRevision), 0),
  })
  const prepared: PreparedChange[] = []
  for (const [index, written] of batches.slice(0, most).entries()) {
    const ops = written.map(opOf)
    const place = batches.length === 1 ? '' : partMark(index + 1, batches.length)
    reporter.onProgress(`checking${place}`)
    const paths = new Set(written.map(({ path }) => path))
    const retried = rolledBack
      .filter((earlier) => earlier.paths.some((path) => paths.has(path)))
      .map(rolledBackText)
    const marks = overwriteMarks(plan.overwrites.filter(({ path }) => paths.has(path)))
    const notes = expansionNotes(written, plan.comparison.settings)
    const why = [...retried, reason ?? [], notes, marks].flat().join('\n')
    const request = {
      ops,
      title: `${isDefaultTitle ? withDeletions(title, ops) : title}${place}`,
      asserts: [],
      dependsOn: [],
      ...termsOf(
        plan.overtaken.find((earlier) => ops.some(({ path }) => earlier.written.has(path))) ??
          plan.overtaken[0],
      ),
      requestedBy,
      isOneOfSeveral: batches.length > 1,
      notSecret: notSecret.map((path) => ({ path })),
      ...(why !== '' && { reason: why }),
      ...(ticket !== undefined && { ticket }),
      ...(model !== undefined && { provenance: { model, tool } }),
      ...(single !== undefined && { activate: 'manual' as const }),
    }
    const changeId = single?.next.changeId ?? (await ids.next(written))
    const next = changeId === undefined ? undefined : { ...single?.next, changeId }
    const { message } = await composeChange(client, request, author, next)
    const preview = await previewMessage(client, message, signer)
    if (preview.result.kind === 'refused') {
      const { refusal } = preview.result
      if (refusal.code === 'SCHEMA_INVALID') throw refusedBySchema(refusal, batches.length > 1)
      const settings = ops.filter(({ path }) => !isLayoutPath(path))
      if (settings.length < ops.length && refusal.code !== 'QUOTA_EXCEEDED') {
        if (settings.length === 0) throw refusedForLayout(refusal)
        const without = await composeChange(client, { ...request, ops: settings }, author, next)
        const second = await previewMessage(client, without.message, signer)
        if (second.result.kind !== 'refused') throw refusedForLayout(refusal)
      }
      const fitsSoon = freesQuota && refusal.code === 'QUOTA_EXCEEDED'
      if (!fitsSoon) throw CountersignError.fromRefusal(refusal)
    }
    refuseUntimely(preview, isAgreed || single !== undefined)
    const risk = withoutMaskFindings(
      preview.risk,
      masked.filter(({ path }) => paths.has(path)),
    )
    prepared.push({ message, written, title: request.title, risk, preview, retried, marks })
  }
  return prepared
}

/** What the author has added with `revise` holds for the change that takes its place too. */
function termsOf(earlier: EarlierChange | undefined): Partial<ChangeRequest> {
  if (earlier === undefined) return {}
  const request = requestOf(earlier.opened, true)
  return {
    ...definedFields(request, [
      'notBefore',
      'activate',
      'open',
      'use',
      'lasts',
      'dependsOn',
      'asserts',
    ]),
    // A plan with values of its own was made for the earlier paths.
    ...(request.rollback?.ops === undefined && definedFields(request, ['rollback'])),
    ...(earlier.change.revision > 1 && definedFields(request, ['stages', 'isPlanCopied'])),
  }
}

function refusedForLayout({ code, message, details }: Refusal): CountersignError {
  const next =
    'Only the layout is refused: it counts as a change of all values under its prefix. To import without the order and spelling of the file, add --no-keep-order.'
  return CountersignError.fromRefusal({ code, message, details: { ...details, next } })
}

function refusedBySchema(refusal: Refusal, isSplit: boolean): CountersignError {
  if (!isSplit) return CountersignError.fromRefusal(refusal)
  const next =
    'This import is several changes, and each must fit the schema by itself. If the whole file fits, import it alone and without --per-change, or import the settings that depend on each other first.'
  return CountersignError.fromRefusal({ ...refusal, details: { ...refusal.details, next } })
}
