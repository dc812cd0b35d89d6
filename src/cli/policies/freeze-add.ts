import type { Command } from 'commander'
import {
  featureLevelMax,
  isFrozenBy,
  isId,
  openStates,
  parseGlob,
  Effect,
  type Freeze,
  type RuleKind,
} from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import { splitList } from '../../base/typed-text.js'
import { readPolicies } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { notSecretTextOption, ticketOption, type TextOptions } from '../shared-options.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { badInput, usage } from '../../base/failures.js'
import { momentText, parseMoment } from '../../domain/formats/index.js'
import { lengthText, parseTime } from '../../base/time-text.js'
import { proposeOps } from '../changes/propose-change.js'
import { freezePrefix, putDocument, readFreezes } from '../../client/changes/governed-documents.js'
import type { Session } from '../session.js'

interface Options extends TextOptions {
  readonly from?: string
  readonly until?: string
  readonly for?: string
  readonly stops: string
  readonly name?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<paths...>', 'the paths to freeze: /prod/** or /prod/payments/')
    .option('--from <time>', 'when it starts: "friday 18:00" (default: as soon as it is approved)')
    .option('--until <time>', 'when it ends: "monday 8:00", "2027-01-02 8:00"')
    .option('--for <duration>', 'how long it lasts, instead of --until: "3 days", 48h')
    .option(
      '--stops <kinds>',
      'the kinds of change that it blocks: ordinary, rollback, emergency',
      'ordinary',
    )
    .option('--name <id>', 'name of the freeze (default: freeze-<first day>)')
    .option('--reason <text>', 'why; shown by `freeze list`')
    .option('--title <text>', 'title of the change')
    .option(...ticketOption)
    .option(...notSecretTextOption)
    .addHelpText('after', remarks)
    .action(async (paths: readonly string[], options: Options) => {
      const session = open()
      const { output } = session
      const freeze = freezeOf(session, paths, options)
      await session.signer() // Report a missing key first.
      const client = await session.client()
      const known = (await readFreezes(client)).map((each) => each.id)
      const name = nameFor(freeze, options.name, known)
      const waiting = await frozenChanges(client, freeze)
      const from =
        options.from === undefined ? 'as soon as it is approved' : momentText(freeze.from)
      output.note(
        `Freezes ${freeze.paths.map(escapeLine).join(', ')}`,
        `  from   ${from}`,
        `  until  ${momentText(freeze.until)}`,
        `  for    ${lengthText(Math.round((freeze.until - freeze.from) / 1000))}`,
        waiting.map((title) => `  blocks ${escapeLine(title)}`),
        options.from !== undefined &&
          'Get it approved before it starts. Until it is approved, it blocks nothing.',
        '',
      )
      const request = {
        ops: [putDocument(`${freezePrefix}${name}`, freeze)],
        title: options.title ?? `Freeze ${freeze.paths.join(', ')}: ${freeze.reason}`.slice(0, 120),
        reason: freeze.reason,
      }
      await proposeOps(session, request, { freeze: name, ...freeze })
      output.note(`To end it early: countersign freeze lift ${name}`)
    })
}

const remarks = `
Times are in this machine's time zone unless you give one: "2026-12-24 18:00 UTC".
A freeze needs approvals like any change. It never blocks lifting a freeze.`

function freezeOf(session: Session, given: readonly string[], options: Options): Freeze {
  const { reason, until: end, for: length } = options
  const nowMs = session.environment.wallMs()
  if (reason === undefined || reason.trim() === '') {
    throw usage('A freeze needs a reason.', 'Add --reason "...".')
  }
  if ((end === undefined) === (length === undefined)) {
    throw usage(
      'A freeze needs either --until or --for.',
      'Add --until "monday 8:00" or --for "3 days".',
    )
  }
  const from = options.from === undefined ? nowMs : parseMoment(options.from, nowMs)
  const until = end === undefined ? from + parseTime(length ?? '') : endOf(end, from, nowMs)
  if (until <= nowMs) throw badInput(`${momentText(until)} is in the past.`, 'Give a later end.')
  if (until <= from) {
    throw badInput(
      `It would end on ${momentText(until)}, before it starts on ${momentText(from)}.`,
      'Add the date, e.g. --until "2027-01-02 8:00".',
    )
  }
  return { paths: [...new Set(given.map(globOf))], from, until, ...stopsOf(options), reason }
}

/** Parses `--until`. A time such as "monday 8:00" means the first one after the freeze starts. */
function endOf(text: string, from: number, nowMs: number): number {
  const until = parseMoment(text, nowMs)
  const isNextOne =
    /^(on )?((mon|tue|wed|thu|fri|sat|sun)[a-z]* )?(at )?\d{1,2}(:\d\d)? ?([ap]m)?$/i
  return until <= from && isNextOne.test(text.trim()) ? parseMoment(text, from) : until
}

/** Converts `/prod/` to `/prod/**`. */
function globOf(text: string): string {
  const glob = text.endsWith('/') ? `${text}**` : text
  if (parseGlob(glob) !== null) return glob
  throw badInput(
    `"${text}" is not a path.`,
    'Write /prod/payments/timeout_ms, /prod/payments/ or /prod/**.',
  )
}

function stopsOf({ stops }: Options): Pick<Freeze, 'stops'> {
  const known: readonly RuleKind[] = ['emergency', 'ordinary', 'rollback']
  const words = splitList(stops)
  const unknown = words.find((word) => !known.some((kind) => kind === word))
  if (unknown !== undefined) {
    throw usage(
      `--stops: "${unknown}" is not a kind of change.`,
      'Use ordinary, rollback or emergency.',
    )
  }
  const kinds = known.filter((kind) => words.includes(kind))
  return kinds.join() === 'ordinary' ? {} : { stops: kinds }
}

function nameFor(freeze: Freeze, wanted: string | undefined, known: readonly string[]): string {
  if (wanted !== undefined) {
    if (!isId(wanted))
      throw badInput(`"${wanted}" is not a valid name.`, 'Use lower-case letters, digits and "-".')
    if (!known.includes(wanted)) return wanted
    throw badInput(
      `The freeze ${wanted} already exists.`,
      `Choose another name, or end that one: countersign freeze lift ${wanted}`,
    )
  }
  const day = `freeze-${new Date(freeze.from).toISOString().slice(0, 10)}`
  let name = day
  for (let count = 2; known.includes(name); count++) name = `${day}-${count}`
  return name
}

async function frozenChanges(
  client: CountersignClient,
  freeze: Freeze,
): Promise<readonly string[]> {
  const { value } = await client.listChanges({ states: openStates, limit: 100 })
  const governed = { ...(await readPolicies(client)), featureLevel: featureLevelMax }
  return value
    .filter((change) =>
      isFrozenBy(freeze, { ...change, effect: new Effect(change.paths, governed) }, freeze.from),
    )
    .map(({ changeId, title }) => `${shortId(changeId)} ${title}`)
}
