/** Reads what an import is to do from its options, the files and the job that runs it. */
import { limits, listOfPart } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { importTitle } from '../../base/stored-marks.js'
import { truncate } from '../../base/wording.js'
import {
  conversionsOf,
  earlierChanges,
  findCarriedMarks,
  findNamed,
  findWaitingMarks,
  sourceOf,
  sealTargetsOf,
  type ImportRequest,
  type ImportTask,
  type ImportTerms,
  type Setting,
} from '../../tasks/file-sync/index.js'
import { falseAlarmsIn } from '../../domain/risk/index.js'
import { lookUpRequesters, requestersOf } from '../changes/requesters.js'
import type { WaitOptions } from '../changes/wait.js'
import { ciRunOf, type CiRun } from '../deployments/ci-run.js'
import { mayAsk, type Session } from '../session.js'
import { textNames, type TextOptions } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { placingOf, readPlace, type PlacingOptions } from './placing-options.js'
import { choosingOf, type SideOptions } from './choose-side.js'
import { openCopy } from './working-copy.js'

export interface ImportOptions extends PlacingOptions, SideOptions, TextOptions, WaitOptions {
  readonly prune?: true
  readonly sealSecrets?: readonly string[]
  readonly secret?: readonly string[]
  readonly perChange?: number
  readonly model?: string
  readonly requestedBy?: readonly string[]
  readonly retry?: readonly string[]
  readonly pullRequest?: true
  readonly dryRun?: true
}

export async function readTask(
  session: Session,
  place: string,
  options: ImportOptions,
): Promise<ImportTask> {
  const { output } = session
  const placing = placingOf(options)
  const requesters = requestersOf(session, options.requestedBy)
  output.progress('reading the files and the active values ...')
  const resolved = session.resolve(place)
  const { settings, leftOut } = await readPlace(session, place, placing)
  const author = await session.author()
  const client = await session.client()
  const origin = { below: placing.below, source: sourceOf(place, resolved) }
  // A setting can be called `title` too.
  const named = (options.notSecret ?? []).filter(
    (name) => !textNames.includes(name) || settings.some(({ path }) => path.endsWith(`/${name}`)),
  )
  const marked = [
    ...(await findNamed(client, named, placing.below, settings)),
    ...(await findCarriedMarks(client, author.clusterId, settings)),
  ]
  const secret = await findNamed(client, options.secret ?? [], placing.below, settings)
  const notSecret = [
    // The nodes know false alarms by whole values.
    ...new Set(marked.map((path) => listOfPart(path) ?? path)),
    ...findWaitingMarks(await earlierChanges(client, { ...author, ...origin }), settings),
  ].filter((path) => !secret.has(path))
  const { sealFor, sealedFor } = sealTargetsOf(
    session,
    output.warn,
    placing.below,
    options.sealSecrets,
  )
  // A wrong name is refused even if the files have no secret today.
  if (options.sealSecrets !== undefined) await sealFor()
  const copy = await openCopy(session, place, options)
  const isUnattended = !mayAsk(session)
  const request: ImportRequest = {
    settings,
    leftOut,
    author,
    notSecret: new Set([
      ...marked.filter((path) => !secret.has(path)),
      ...notSecret,
      ...falseAlarmsIn(options.reason),
    ]),
    secret,
    keepsApproved: options.sealSecrets === undefined,
    prune: options.prune === true,
    keepOrder: options.keepOrder,
    origin,
    sealFor,
    sealedFor,
    retry: options.retry ?? [],
    copy,
    isUnattended,
    isPipeline: isUnattended && (copy.place === undefined || options.model !== undefined),
    choosing: choosingOf(session, placing.below, options),
  }
  const asked = await lookUpRequesters(session, client, requesters)
  output.note(asked.caveats.map(escapeLine))
  const job = ciRunOf(session.environment.variables)
  const converted = conversionLines(settings)
  const reason = [options.reason ?? [], jobLines(job), asked.caveats, converted].flat().join('\n')
  const terms: ImportTerms = {
    ...(job.started !== undefined && { model: 'none (a pipeline)' }),
    ...definedFields(options, ['model', 'ticket', 'perChange', 'reason']),
    isDryRun: options.dryRun === true,
    isAgreed: session.options.yes === true,
    notSecret,
    title: options.title ?? titleOf(place),
    isDefaultTitle: options.title === undefined,
    requestedBy: asked.requestedBy,
    ...(reason !== '' && { reason }),
  }
  return { request, terms, asked }
}

/** Approvers learn what differs from the other product. The author has seen all the lines. */
function conversionLines(settings: readonly Setting[]): readonly string[] {
  const lines = conversionsOf(settings).flatMap(({ notes }) => notes)
  const more = lines.length > linesMax ? [`... and ${lines.length - linesMax} more lines`] : []
  return [...lines.slice(0, linesMax).map((line) => truncate(escapeLine(line), 300)), ...more]
}

const linesMax = 20

/** These lines go into the signed reason. They are the pipeline's claims, which no node verifies. */
function jobLines({ source: { repository, commit }, started }: CiRun): readonly string[] {
  const from = [commit && `commit ${commit}`, repository].filter(Boolean).join(' of ')
  return [from === '' ? [] : `Imported from ${from}`, started ?? []].flat()
}

/** Leaves room for " and delete 2,500 values (12 of 345)". */
const titleBytesMax = limits.titleBytesMax - 44

/** A long place loses its start, because its end says most. */
function titleOf(place: string): string {
  const whole = importTitle(place)
  if (Buffer.byteLength(whole) <= titleBytesMax) return whole
  const kept = Array.from(place).slice(-titleBytesMax)
  while (Buffer.byteLength(`Import ...${kept.join('')}`) > titleBytesMax) kept.shift()
  return `Import ...${kept.join('')}`
}
