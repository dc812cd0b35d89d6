/** Turns the differences of an import into changes that the nodes have previewed, ready to sign. */
import { isLayoutPath, type ProposeBody } from '../../approval/index.js'
import { CountersignError, type Refusal } from '../../base/errors.js'
import { timeText } from '../../base/time-text.js'
import { counted } from '../../base/wording.js'
import { requestOf, type Composed, type CountersignClient } from '../../client/index.js'
import type { PlainWrite } from '../../risk/index.js'
import type { Json } from '../../signing/index.js'
import type { DiffView, EntryView } from '../../queries/index.js'
import {
  composeChange,
  previewMessage,
  refuseUntimely,
  tierIn,
  type ChangeRequest,
} from '../../changes/index.js'
import { ratingAuthor } from '../changes/rating-author.js'
import { rotationLines } from '../changes/rotation-hint.js'
import { joinStages, type PromptedChange } from '../present/review.js'
import { gistIn } from '../present/risk.js'
import { nodeWarningLines } from '../present/rollout.js'
import { fieldTerms, overwriteMarks, needText, plainText } from '../../review/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import {
  expansionNotes,
  ImportIds,
  opOf,
  pullRequestTool,
  withoutMaskFindings,
  type ImportOrigin,
  type EarlierChange,
  type ImportPlan,
  type RolledBack,
} from '../../sync/index.js'
import { momentText } from '../../formats/index.js'
import { rolledBackText } from './import-retry.js'
import { definedFields } from '../../base/defined-fields.js'

export interface PreparedChange extends PromptedChange {
  readonly message: Composed<ProposeBody>
  readonly written: readonly DiffView[]
  /** Notes to show before the change is signed. */
  readonly remarks: readonly string[]
  readonly risk: Json
}

/** The one change of a pull request. It waits to be activated. */
export interface SingleChange {
  readonly next: NonNullable<Parameters<typeof composeChange>[3]>
  /** True if it revises an open change, or takes the place of one. */
  readonly replaces: boolean
}

interface PrepareOptions {
  readonly single: SingleChange | undefined
  readonly title: string
  readonly most: number
  readonly reason?: string
  readonly notSecret?: readonly string[]
  readonly ticket?: string
  readonly model?: string
  readonly requestedBy?: readonly string[]
  readonly origin: ImportOrigin
  readonly plan: Pick<
    ImportPlan,
    'entries' | 'readership' | 'open' | 'overwrites' | 'overtaken' | 'comparison'
  >
  readonly rolledBack: readonly RolledBack[]
  /** True if older changes will be withdrawn first. A preview may then exceed the quota. */
  readonly freesQuota: boolean
  /** The original writes, if the batches have placeholders for their secrets. */
  readonly masked: readonly PlainWrite[]
}

/**
 * Returns a client that answers `get` from the entries that the files were compared with. A concurrent write then makes
 * the change stale, and no path is read twice. Under `below`, there are no other entries.
 */
export function onBaseOf(
  entries: readonly EntryView[],
  below: string | null,
  client: CountersignClient,
): CountersignClient {
  const found = new Map(entries.map((entry) => [entry.path, entry]))
  return {
    ...client,
    get(path, options) {
      if ((below === null || !path.startsWith(below)) && !found.has(path))
        return client.get(path, options)
      const value = found.get(path)
      return value === undefined
        ? Promise.reject(new CountersignError('UNKNOWN_PATH', `Nothing is set at ${path}.`))
        : Promise.resolve({ value, revision: value.modRevision })
    },
  }
}

/** The nodes check every change before the first is sent. If they refuse one, none is sent. */
export async function prepareChanges(
  session: Session,
  client: CountersignClient,
  batches: readonly (readonly DiffView[])[],
  {
    title,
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
  }: PrepareOptions,
): Promise<readonly PreparedChange[]> {
  const { output } = session
  const { signer } = await session.signer()
  const author = await ratingAuthor(session)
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
    const place = batches.length === 1 ? '' : ` (${index + 1} of ${batches.length})`
    output.progress(`checking${place}`)
    const paths = new Set(written.map(({ path }) => path))
    const retried = rolledBack
      .filter((earlier) => earlier.paths.some((path) => paths.has(path)))
      .map(rolledBackText)
    const marks = overwriteMarks(plan.overwrites.filter(({ path }) => paths.has(path)))
    const notes = expansionNotes(written, plan.comparison.settings)
    const why = [...retried, reason ?? [], notes, marks].flat().join('\n')
    const request = {
      ops,
      title: `${title}${place}`,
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
    if (preview?.result.kind === 'refused') {
      const { refusal } = preview.result
      if (refusal.code === 'SCHEMA_INVALID') throw refusedBySchema(refusal, batches.length > 1)
      const settings = ops.filter(({ path }) => !isLayoutPath(path))
      if (settings.length < ops.length && refusal.code !== 'QUOTA_EXCEEDED') {
        if (settings.length === 0) throw refusedForLayout(refusal)
        const without = await composeChange(client, { ...request, ops: settings }, author, next)
        const second = await previewMessage(client, without.message, signer)
        if (second?.result.kind !== 'refused') throw refusedForLayout(refusal)
      }
      const fitsSoon = freesQuota && refusal.code === 'QUOTA_EXCEEDED'
      if (!fitsSoon) throw CountersignError.fromRefusal(refusal)
    }
    refuseUntimely(preview, session.options.yes === true || single !== undefined)
    const { rules = [], risk: rated = null } = preview ?? {}
    const risk = withoutMaskFindings(
      rated,
      masked.filter(({ path }) => paths.has(path)),
    )
    const needs = rules.map(({ rule }) => needText(rule, tierIn(risk))).join('; ')
    const { remarkStyle } = output
    const context = { body: message.body, timeText, momentText }
    const terms = fieldTerms(
      [
        'ticket',
        'requestedBy',
        'stages',
        'schedule',
        'lasts',
        'dependsOn',
        'rollback',
        ...(single ? [] : (['activate'] as const)),
      ],
      context,
    )
    prepared.push({
      message,
      written,
      title: request.title,
      risk,
      ...gistIn(risk),
      warnings: preview?.warnings,
      remarks: [
        `${remarkStyle.bold(escapeLine(request.title))}: ${counted(ops.length, 'path')}${needs && `, needs ${needs}`}`,
        ...retried.map((line) => `  ${line}`),
        ...marks.map((line) => `${remarkStyle.yellow('warning')}: ${escapeLine(line)}`),
        ...joinStages(terms).map(({ name, lines }) => `  ${name} ${plainText(lines)}`),
        ...nodeWarningLines(preview, remarkStyle, risk),
        ...(await rotationLines(client, message.body, written, preview)).map(remarkStyle.yellow),
      ],
    })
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
