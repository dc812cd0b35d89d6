import type { Command } from 'commander'
import { epochStartIndex } from '../../core/approval/index.js'
import { earlyEndText } from '../../domain/wording/index.js'
import { differenceLine, flagLine } from '../../domain/review/index.js'
import type { HistoryView } from '../../domain/queries/index.js'
import { contentLine, writerText, type PresentedContent } from '../present/content.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine, shellWord } from '../terminal-text.js'
import { countOption } from '../shared-options.js'
import { plainJson } from '../present/plain-json.js'
import { pendingRolloutText } from '../present/rollout.js'
import { timeText } from '../../base/time-text.js'
import { definedFields } from '../../base/defined-fields.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import {
  Reasons,
  relatedIfKnown,
  timeOfWrite,
  type HistoryRequest,
} from '../../client/changes/index.js'
import { reasonLines } from '../present/reason.js'
import { relatedChangeLines } from '../present/related.js'
import { parseSince } from '../../domain/formats/index.js'
import type { Session } from '../session.js'
import { showPrefixHistory } from './prefix-history.js'
import { readServiceNames } from './service-names.js'

interface Options {
  readonly since?: string
  readonly limit: number
  readonly local?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[path]', 'e.g. /prod/payments/timeout_ms, or a prefix that ends with "/"', '/')
    .option('--since <time>', 'only what took effect since then: 1h, 14:00, yesterday, 2026-03-01')
    .option('--limit <count>', 'show at most this many, newest first', countOption, 50)
    .option('--local', 'read from any node, without the leader; may be out of date')
    .action(async (prefix: string, { since, limit, ...options }: Options) => {
      const session = open()
      const from = since === undefined ? 0 : parseSince(since, session.environment.wallMs())
      const local = options.local === true
      const reasons = new Reasons(await session.client(), (await session.cluster()).clusterId, {
        local,
      })
      const show = prefix.endsWith('/') ? showPrefixHistory : showPathHistory
      const related = relatedIfKnown(await session.client(), { path: prefix, local })
      await show(session, { prefix, from, limit, local }, reasons)
      const sheet = { style: session.output.style, nowMs: session.environment.wallMs() }
      session.output.note(relatedChangeLines(await related, sheet))
    })
}

async function showPathHistory(
  session: Session,
  { prefix: path, from, limit, local }: HistoryRequest,
  reasons: Reasons,
): Promise<void> {
  const { output } = session
  const client = await session.client()
  // One more write is read, which is what the oldest one shown has replaced.
  const { value: stored, revision } = await client.history(path, { limit: limit + 1, local })
  const all = await mapInGroups(stored, async (write) => ({
    ...write,
    at: await timeOfWrite(client, write, local),
  }))
  const services = (await readServiceNames(client, local))([path])
  // The last write before the period may have reached further replicas within it.
  const candidates = all.slice(0, limit).filter((_, at) => (all[at - 1]?.at ?? from) >= from)
  const explained = await mapInGroups(candidates, async (write) => ({
    ...write,
    ...definedFields({
      reason: write.isEnd === true ? undefined : await reasons.ofWrite(write),
      stages: await stagesOf(write, reasons),
    }),
  }))
  const signers = await mapInGroups(candidates, (write) => whoText(write, reasons))
  const value = explained
    .map((write, at) => {
      const before = all[at + 1]?.content
      const difference = differenceLine({ writes: [{ path, before, after: write.content }] })
      return { write, before, difference, who: signers[at] }
    })
    .filter(({ write }) => (write.stages?.at(-1) ?? write).at >= from)
  const writes = value.map(({ write, difference }) => ({ ...write, difference }))
  const { style } = output
  output.result({ path, services, writes: plainJson(writes), revision }, () =>
    value.flatMap(({ write, before, difference, who }) => [
      `${style.bold(`index ${write.modRevision}`)}  ${timeText(write.at)}  ${writerText(write)}  ${escapeLine(write.title)}`,
      ...valueLines(path, before, write.content, difference),
      ...(who === undefined ? [] : [`  ${who}`]),
      ...reasonLines('  reason', write.reason, write.title),
      ...(write.stages ?? []).map(
        ({ number, of, at }) => `  stage ${number} of ${of} began ${timeText(at)}`,
      ),
      ...(write.rollout === undefined
        ? []
        : [`  ${style.yellow(pendingRolloutText(write.rollout, write.modRevision))}`]),
    ]),
  )
  if (all[0] === undefined) {
    output.note(
      `${escapeLine(path)} was never written.`,
      `For the changes under it: countersign history ${escapeLine(shellWord(`${path}/`))}`,
    )
    return
  }
  output.note(
    value.length === 0 &&
      `Nothing took effect since ${timeText(from)}. The last write was at ${timeText(all[0].at)}.`,
    (all[limit]?.at ?? -1) >= from && 'There are more writes. Raise --limit to see them.',
    services.length > 0 && `Read by ${escapeLine(services.join(', '))}.`,
  )
}

interface StageStart {
  readonly number: number
  readonly of: number
  readonly at: number
}

async function stagesOf(
  { changeId, author }: HistoryView,
  reasons: Reasons,
): Promise<readonly StageStart[] | undefined> {
  // Rollbacks, restores and genesis have no author, and reach all replicas at once.
  if (author === '') return undefined
  const { rollout } = await reasons.ofChange(changeId)
  return rollout?.moves.map(({ stage, at }) => ({ number: stage + 1, of: rollout.stages, at }))
}

/** Two longer values would not fit into one line. */
const shortLengthMax = 36

/** The written value is always shown whole. */
function valueLines(
  path: string,
  before: PresentedContent | undefined,
  after: PresentedContent,
  difference: string,
): string[] {
  const is = contentLine(after)
  const ofFlag = flagLine({ path, before, after })
  if (ofFlag !== undefined) return [`  ${ofFlag}`, `  value: ${is}`]
  if (before === undefined || before.kind === 'deleted') return [`  ${is}`]
  const was = contentLine(before)
  if (Math.max(was.length, is.length) <= shortLengthMax) return [`  ${was} -> ${is}`]
  return 'value' in after ? [`  ${is}`, `  changed: ${difference}`] : [`  ${is}`]
}

/** Undefined if nothing is known, as for genesis and at an edge. */
async function whoText(write: HistoryView, reasons: Reasons): Promise<string | undefined> {
  const { changeId, title, author, approvers, modRevision, standing, isEnd } = write
  if (title === '') return undefined
  const people = approvers.map(escapeLine).join(', ')
  if (isEnd === true) return people === '' ? 'its time was over' : earlyEndText(people)
  if (standing !== undefined) {
    const approved = people === '' ? '' : `, approved by ${people}`
    return `by ${escapeLine(author)}${approved}, under the standing approval ${escapeLine(standing)}`
  }
  if (author !== '') return `by ${escapeLine(author)}, approved by ${people}`
  if (modRevision === epochStartIndex(modRevision))
    return 'rolled back by the restore of the cluster'
  if (people !== '') return `by ${people}`
  // An edge names nobody for any write, so only the change can say why this one has no signer.
  const { hasLapsed } = await reasons.ofChange(changeId)
  return hasLapsed === true ? 'rolled back automatically: it was not ratified in time' : undefined
}
