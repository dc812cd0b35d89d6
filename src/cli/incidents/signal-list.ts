import type { Command } from 'commander'
import type { ListSignalsResponse, SignalStatusView } from '../../client/api/index.js'
import type { OpenSession } from '../command-module.js'
import { table } from '../columns.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { distanceText } from '../../base/time-text.js'
import { answersJson, askNodes, valueText } from './metrics.js'

export function define(command: Command, open: OpenSession): void {
  command.action(async () => {
    const session = open()
    const { output } = session
    const answers = await askNodes(session)
    const responses = answers.flatMap(({ answer }) => answer ?? [])
    const names = [...new Set(responses.flatMap(({ signals }) => signals.map(({ name }) => name)))]
    const rows = names.sort().map((name) => ({ name, views: viewsOf(name, responses) }))
    const failing = rows.filter(({ views }) => views.some(isFailing)).map(({ name }) => name)
    output.result({ nodes: answersJson(answers), failing }, () =>
      table(
        ['METRIC', 'BAD WHEN', 'LATEST', 'AGE', 'NODES', 'STATE'],
        rows.map(({ name, views }) => rowOf(name, views, output.style)),
      ),
    )
    if (names.length === 0) output.note('No metrics are defined under /sys/signals/.')
    for (const { address, error } of answers) {
      if (error !== undefined) output.warn(`${escapeLine(address)}: ${escapeLine(error.message)}`)
    }
  })
}

interface NodeView {
  readonly signal: SignalStatusView
  readonly nowMs: number
}

function viewsOf(name: string, responses: readonly ListSignalsResponse[]): readonly NodeView[] {
  return responses.flatMap(({ signals, nowMs }) =>
    signals.filter((metric) => metric.name === name).map((signal) => ({ signal, nowMs })),
  )
}

const isFailing = ({ signal }: NodeView): boolean => signal.critical && signal.state === 'missing'

function rowOf(name: string, views: readonly NodeView[], style: Style): string[] {
  const latest = views
    .flatMap(({ signal, nowMs }) =>
      signal.sources.flatMap(({ samples }) => samples.map((sample) => ({ ...sample, nowMs }))),
    )
    .sort((a, b) => b.at - a.at)[0]
  const [first] = views
  const withData = views.filter(({ signal }) => ['fresh', 'partial'].includes(signal.state)).length
  return [
    escapeLine(name),
    first?.signal.direction ?? '',
    latest === undefined ? '-' : valueText(latest.value, first?.signal.unit ?? ''),
    latest === undefined ? '-' : distanceText(latest.at, latest.nowMs),
    `${withData} of ${views.length}`,
    stateText(views, style),
  ]
}

/** Returns the worst state that any node reports. */
function stateText(views: readonly NodeView[], style: Style): string {
  if (views.some(isFailing)) return style.red('FAILING: critical metric without data')
  const states = new Set(views.map(({ signal }) => signal.state))
  const worst = (['missing', 'partial', 'waiting'] as const).find((state) => states.has(state))
  if (worst === undefined) return style.green('fresh')
  return style.yellow(worst === 'partial' ? 'a source is missing' : worst)
}
