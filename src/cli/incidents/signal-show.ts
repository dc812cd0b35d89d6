import type { Command } from 'commander'
import type {
  ListSignalsResponse,
  SignalStatusView,
  SourceStatusView,
} from '../../client/api/index.js'
import type { OpenSession } from '../command-module.js'
import { table } from '../columns.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { distanceText } from '../../base/time-text.js'
import { answersJson, askNodes, comparedLines, plotText, valueText } from './metrics.js'

const columns = 40

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<name>', 'the metric, as `signal list` names it')
    .action(async (name: string) => {
      const session = open()
      const { output } = session
      const answers = await askNodes(session, { name, samples: columns })
      output.result({ name, nodes: answersJson(answers) }, () =>
        linesOf(
          answers.flatMap(({ answer }) => answer ?? []),
          output.style,
        ),
      )
      for (const { address, error } of answers) {
        if (error !== undefined) output.warn(`${escapeLine(address)}: ${escapeLine(error.message)}`)
      }
    })
}

function linesOf(responses: readonly ListSignalsResponse[], style: Style): string[] {
  const rows = responses.flatMap(({ nodeId, nowMs, signals }) =>
    signals.flatMap((signal) =>
      signal.sources.map((source) => ({ nodeId, nowMs, signal, source })),
    ),
  )
  const [first] = rows
  if (first === undefined) return []
  const { name, direction, critical, intervalMs } = first.signal
  const bad =
    direction === 'either' ? 'bad when it goes up or down' : `bad when it goes ${direction}`
  return [
    `${style.bold(escapeLine(name))}: ${bad}, every ${intervalMs / 1000} s${critical ? ', critical (missing data counts as a failure)' : ''}`,
    '',
    ...table(
      ['NODE', 'SOURCE', 'KIND', 'STATE', 'LATEST', 'AGE', `LAST ${columns} INTERVALS`],
      rows.map(({ nodeId, nowMs, signal, source }) => [
        escapeLine(nodeId),
        escapeLine(source.id),
        source.units === 0 ? source.kind : `${source.kind}, ${source.units} replicas`,
        stateText(signal, source, style),
        ...latestOf(source, signal, nowMs),
        plotText(source.samples, { intervalMs, nowMs, columns }),
      ]),
    ),
    ...rows.flatMap(({ nodeId, source }) =>
      source.problem === null
        ? []
        : [style.yellow(`${escapeLine(nodeId)}, ${source.id}: ${escapeLine(source.problem)}`)],
    ),
    ...comparedLines(responses, style),
  ]
}

function latestOf({ samples }: SourceStatusView, { unit }: SignalStatusView, nowMs: number) {
  const last = samples.at(-1)
  return last === undefined
    ? ['-', '-']
    : [valueText(last.value, unit), distanceText(last.at, nowMs)]
}

function stateText({ critical, state }: SignalStatusView, source: SourceStatusView, style: Style) {
  if (source.state === 'fresh') return style.green('fresh')
  if (critical && state === 'missing') return style.red('FAILING')
  return style.yellow(source.state)
}
