/** Reads PetShop (CLeaR 2024): five-minute metrics of a web shop's services, with and without a fault. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { Measurement } from '../../../src/domain/incidents/blame/incident.js'
import type { BlamedCall, BlameSeries } from '../../../src/domain/incidents/index.js'

export interface Issue {
  readonly symptom: Symptom
  readonly rootCause: string
  readonly metrics: Metrics
}

export interface Symptom {
  readonly service: string
  readonly metric: string
  readonly statistic: string
}

export interface Scenario {
  readonly name: string
  readonly calls: readonly BlamedCall[]
  readonly calm: Metrics
  readonly issues: readonly Issue[]
}

export interface Metrics {
  readonly services: readonly string[]
  /** Milliseconds since 1970. */
  readonly times: readonly number[]
  /** Returns a value for each time, or null where none was measured. */
  column(service: string, metric: string, statistic: string): readonly (number | null)[]
}

/** Each folder with calm metrics is a scenario. Its issues are in subfolders at any depth. */
export function readScenarios(folder: string): readonly Scenario[] {
  return readdirSync(folder)
    .filter((name) => existsSync(path.join(folder, name, 'noissue')))
    .sort()
    .map((name) => {
      const root = path.join(folder, name)
      const targets = readdirSync(root, { recursive: true, encoding: 'utf8' })
        .filter((file) => path.basename(file) === 'target.json')
        .sort()
      return {
        name,
        calls: readCalls(path.join(root, 'graph.csv')),
        calm: readMetrics(path.join(root, 'noissue', 'metrics.csv')),
        issues: targets.map((file) => readIssue(path.join(root, path.dirname(file)))),
      }
    })
}

/** Returns each service's series for the symptom's metric, joined over several periods. */
export function seriesOf(
  stretches: readonly Metrics[],
  { metric, statistic }: Symptom,
): readonly BlameSeries[] {
  const services = new Set(stretches.flatMap((stretch) => stretch.services))
  return [...services].map((service) => ({
    service,
    signal: metric,
    samples: stretches.flatMap((stretch): readonly Measurement[] => {
      const values = stretch.column(service, metric, statistic)
      const requests = stretch.column(service, 'requests', 'Sum')
      return stretch.times.flatMap((at, row) => {
        const value = values[row] ?? null
        return value === null ? [] : [{ at, value, requests: requests[row] ?? 0 }]
      })
    }),
  }))
}

function readIssue(folder: string): Issue {
  const { target, root_cause: cause } = JSON.parse(
    readFileSync(path.join(folder, 'target.json'), 'utf8'),
  ) as {
    target: { node: string; metric: string; agg: string }
    root_cause: { node: string }
  }
  return {
    symptom: { service: target.node, metric: target.metric, statistic: target.agg },
    rootCause: cause.node,
    metrics: readMetrics(path.join(folder, 'metrics.csv')),
  }
}

/** The first four rows are headers. An empty cell was not measured. */
function readMetrics(file: string): Metrics {
  const [services = [], metrics = [], statistics = [], , ...rows] = readRows(file)
  const keyOf = (...names: readonly (string | undefined)[]): string => names.join('\n')
  const columns = new Map(
    services.map((service, at) => [
      keyOf(service, metrics[at], statistics[at]),
      rows.map((row) => (row[at] === undefined || row[at] === '' ? null : Number(row[at]))),
    ]),
  )
  return {
    services: [...new Set(services.slice(1))],
    times: rows.map((row) => Number(row[0]) * 1000),
    column: (...names) => columns.get(keyOf(...names)) ?? [],
  }
}

/** Reads an adjacency matrix whose rows are callers and whose columns are callees. */
function readCalls(file: string): readonly BlamedCall[] {
  const [[, ...callees] = [], ...rows] = readRows(file)
  return rows.flatMap(([caller = '', ...cells]) =>
    callees.filter((_, at) => Number(cells[at]) > 0).map((callee) => ({ caller, callee })),
  )
}

const readRows = (file: string): string[][] =>
  readFileSync(file, 'utf8')
    .trimEnd()
    .split(/\r?\n/)
    .map((line) => line.split(','))
