/** Each node collects its own samples, so all nodes are asked. */
import { maxOf, minOf } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import type {
  ListSignalsResponse,
  SignalStatusView,
  UnitsComparisonView,
} from '../../client/api/index.js'
import { askEach, throwIfAllFailed, type NodeAnswer } from '../nodes/ask-every-node.js'
import { failureJson } from '../output.js'
import { plainJson } from '../present/plain-json.js'
import type { Session } from '../session.js'
import { table } from '../columns.js'
import { escapeLine, type Style } from '../terminal-text.js'
import type { Sample } from '../../domain/incidents/index.js'

type MetricsAnswer = NodeAnswer<ListSignalsResponse>

/** Throws the first failure when no node answers. */
export async function askNodes(
  { client: connect, eachNodeMs }: Pick<Session, 'client' | 'eachNodeMs'>,
  query: { readonly name?: string; readonly samples?: number } = {},
): Promise<readonly MetricsAnswer[]> {
  const client = await connect()
  const options = { ...query, deadlineMs: eachNodeMs }
  const answers = await askEach(client, (address) => client.signals(address, options))
  throwIfAllFailed(answers)
  return answers
}

export function answersJson(answers: readonly MetricsAnswer[]): readonly object[] {
  return answers.map(({ address, answer, error }) => ({
    address,
    ...(answer === undefined ? {} : (plainJson(answer) as object)),
    ...(error !== undefined && { error: failureJson(error) }),
  }))
}

export function comparedLines(responses: readonly ListSignalsResponse[], style: Style): string[] {
  const rows = responses.flatMap(({ nodeId, signals }) =>
    signals.flatMap((metric) =>
      metric.comparisons.map((comparison) => [
        escapeLine(nodeId),
        escapeLine(comparison.source),
        escapeLine(shortId(comparison.changeId)),
        String(comparison.stage + 1),
        String(comparison.units.with),
        String(comparison.units.without),
        verdictText(comparison, metric, style),
      ]),
    ),
  )
  if (rows.length === 0) return []
  const headings = ['NODE', 'SOURCE', 'CHANGE', 'STAGE', 'REPLICAS WITH', 'WITHOUT', 'RESULT']
  return ['', ...table(headings, rows)]
}

function verdictText(
  { verdict, units, rounds, shift, usual }: UnitsComparisonView,
  { unit }: SignalStatusView,
  style: Style,
): string {
  const way = shift < 0 ? 'less' : 'more'
  const difference = `${valueText(Math.abs(shift), unit)} ${way} than before (usual: ${valueText(usual, unit)})`
  switch (verdict) {
    case 'worse':
      return style.red(`worse: ${difference}`)
    case 'silent':
      return style.red('stopped reporting')
    case 'no difference':
      return style.green(`no difference after ${rounds} intervals`)
    case 'no data':
      return style.yellow(
        units.with === 0 ? 'no known replica has the change' : 'not enough data yet',
      )
  }
}

/** Formats a value with four significant digits, for easy comparison. From 10,000 on, it is a whole number. */
export function valueText(value: number, unit: string): string {
  const text = Math.abs(value) >= 10_000 ? String(Math.round(value)) : value.toPrecision(4)
  const plain = text.includes('e') ? text : String(Number(text))
  return unit === '' ? plain : `${plain} ${escapeLine(unit)}`
}

const bars = Array.from('▁▂▃▄▅▆▇█')

/** Plots one column per interval, newest on the right. An interval without a sample stays blank. */
export function plotText(
  samples: readonly Sample[],
  { intervalMs, nowMs, columns }: Readonly<Record<'intervalMs' | 'nowMs' | 'columns', number>>,
): string {
  const values = samples.map(({ value }) => value)
  const least = minOf(values)
  const greatest = maxOf(values)
  // The scale spans at least 5% of the value, so that small noise does not look dramatic.
  const range = Math.max(greatest - least, Math.abs(greatest) / 20)
  const plot = Array.from({ length: columns }, () => ' ')
  for (const { at, value } of samples) {
    const column = columns - 1 - Math.max(0, Math.floor((nowMs - at) / intervalMs))
    const height = range === 0 ? 0 : Math.round(((value - least) / range) * (bars.length - 1))
    if (column >= 0) plot[column] = bars[height] ?? ' '
  }
  return plot.join('')
}
