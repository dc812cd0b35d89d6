import type { Command } from 'commander'
import { usage } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import {
  activationTime,
  changesMax,
  readSamples,
  recentChanges,
  type Samples,
} from './blame-input.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine, shellWord } from '../terminal-text.js'
import { parseMoment } from '../../domain/formats/index.js'
import { parseTime, timeText } from '../../base/time-text.js'
import { blame } from '../../domain/incidents/index.js'
import { configurationOf, readServices } from '../../domain/risk/index.js'

interface Options {
  readonly at?: string
  readonly within: string
  readonly samples?: string
  readonly local?: true
}

const noSamples: Samples = { signal: '', direction: 'either', series: [] }

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<service>', 'the unhealthy service, as named under /sys/services/')
    .option('--at <moment>', 'when the alert was raised (default: now)')
    .option('--within <time>', 'how far back to look for changes', '1d')
    .option(
      '--samples <file>',
      'measurements of the metric; see docs/reference/rollout-rules.md#blame for the format',
    )
    .option('--local', 'read from any node, without a majority; may be out of date')
    .action(async (service: string, options: Options) => {
      if (service.startsWith('/')) {
        throw usage(
          '`blame` takes the name of an unhealthy service, not a path.',
          `To see who changed a path and who approved it: \`countersign history ${shellWord(service)}\`.`,
        )
      }
      const { output, client: connect, resolve, environment } = open()
      const to =
        options.at === undefined
          ? environment.wallMs()
          : parseMoment(options.at, environment.wallMs())
      const from = to - parseTime(options.within)
      const { signal, direction, series } =
        options.samples === undefined ? noSamples : await readSamples(resolve(options.samples))
      const client = await connect()
      output.progress('reading the latest changes ...')
      const local = options.local === true
      const [changes, people, described] = await Promise.all([
        recentChanges(client, { from, to }, local),
        client.list('/sys/people/', { local }),
        client.list('/sys/services/', { local }),
      ])
      const documents = [...people.value, ...described.value].flatMap(({ path, content }) =>
        content.kind === 'value' ? [[path, content.value] as const] : [],
      )
      const services = readServices(configurationOf(new Map(documents)))
      const { culprit, lead, ranking } = blame({
        alert: { at: to, service, signal, direction },
        suspects: changes.map((change) => ({
          id: change.changeId,
          services: change.paths.flatMap((path) =>
            services.readersOf(path).map(({ name }) => name),
          ),
          stages: [{ at: activationTime(change) }],
        })),
        calls: [...services.byName.values()].flatMap(({ name, calls }) =>
          calls.map((call) => ({ caller: name, callee: call.service })),
        ),
        series,
      })
      const known = new Map(changes.map((change) => [change.changeId, change]))
      const ranked = ranking.map(({ id, score, votes, vetoes }) => ({
        changeId: id,
        title: known.get(id)?.title ?? '',
        state: known.get(id)?.state ?? 'ACTIVE',
        scorePpm: score,
        votes: votes.map((vote) => ({ ...vote })),
        vetoes: [...vetoes],
      }))
      output.result(
        { service, at: to, culprit: culprit ?? null, leadPpm: lead, ranking: ranked },
        () =>
          ranked.flatMap(({ changeId, title, state, scorePpm, votes, vetoes }) => [
            `${output.style.bold(shortId(changeId))}  ${(scorePpm / 1_000_000).toFixed(2)}  ${escapeLine(title)}${
              known.get(changeId)?.end?.state === 'ended'
                ? '  (ended)'
                : state === 'ROLLED_BACK'
                  ? '  (rolled back)'
                  : ''
            }`,
            ...votes.map(({ reason }) => `  ${escapeLine(reason)}`),
            ...vetoes.map((reason) => `  ruled out: ${escapeLine(reason)}`),
          ]),
      )
      if (!services.byName.has(service)) {
        output.note(
          `/sys/services/${escapeLine(service)} does not exist, so the ranking cannot use the call graph.`,
        )
      }
      if (changes.length === 0) {
        output.note(`No change took effect between ${timeText(from)} and ${timeText(to)}.`)
      } else if (culprit === undefined) {
        output.note('No change is a clear cause. Use the ranking as a hint where to look first.')
      }
    })
    .addHelpText('after', remarks)
}

const remarks = `
Ranks the latest ${changesMax} changes that took effect. It does not roll anything back.`
