/**
 * Reads ChangeRCA (FSE 2024): incidents of a web shop during several simultaneous rollouts, one of which is the cause.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { Incident, Suspect } from '../../../src/domain/incidents/blame/incident.js'
import type { BlameSeries } from '../../../src/domain/incidents/index.js'

export interface Case {
  readonly name: string
  /** The service whose change caused the incident. Each change is named after its service. */
  readonly guilty: string
  readonly incident: Incident
}

interface Facts {
  /** In seconds, like all times in these files. */
  readonly detect_timestamp: number
  readonly alert_service: { readonly gied: string }
  readonly changes: Readonly<
    Record<
      string,
      readonly {
        readonly t: number
        readonly complete_t: number
        readonly release_pod: readonly string[]
        readonly delete_pod: readonly string[]
      }[]
    >
  >
}

/** The columns of a pod's file that are used. The others are not symptoms that a caller sees. */
const metrics: Readonly<Record<string, string>> = { SuccessRate: 'success', Latency: 'latency' }

export function readCases(folder: string): readonly Case[] {
  const [, ...labels] = readRows(path.join(folder, 'labels.tsv'), '\t')
  return labels
    .filter(([name = '']) => existsSync(path.join(folder, name, 'case.json')))
    .map(([name = '', guilty = '']) => ({
      name,
      guilty,
      incident: readIncident(path.join(folder, name)),
    }))
}

function readIncident(folder: string): Incident {
  const facts = readJson(path.join(folder, 'case.json')) as Facts
  const { edges } = readJson(path.join(folder, 'callgraph.json')) as { edges: [string, string][] }
  const suspects: readonly Suspect[] = Object.entries(facts.changes).map(([service, stages]) => ({
    id: service,
    services: [service],
    stages: stages
      .toSorted((a, b) => a.t - b.t)
      .map(({ t, complete_t: done, release_pod: units }) => ({
        at: t * 1000,
        done: done * 1000,
        units,
      })),
  }))
  // A deleted pod's file continues with the samples of its replacement, so it is cut at the deletion.
  const deletions = new Map(
    Object.values(facts.changes)
      .flat()
      .flatMap(({ t, delete_pod: pods }) => pods.map((pod) => [pod, t * 1000] as const)),
  )
  const whileThere = (one: BlameSeries): BlameSeries => ({
    ...one,
    samples: one.samples.filter(({ at }) => at <= (deletions.get(one.unit ?? '') ?? Infinity)),
  })
  return {
    alert: {
      at: facts.detect_timestamp * 1000,
      service: facts.alert_service.gied,
      signal: 'success',
      direction: 'down',
    },
    suspects,
    calls: edges.map(([caller, callee]) => ({ caller, callee })),
    series: [
      ...['source', 'destination'].flatMap((side) =>
        readEdges(path.join(folder, `${side}_success.csv`)),
      ),
      ...readPods(path.join(folder, 'pods')),
    ].map(whileThere),
  }
}

/** Reads a file with one column per `caller_callee`, which holds the share of successful calls. */
function readEdges(file: string): readonly BlameSeries[] {
  const [[, ...edges] = [], ...rows] = readRows(file, ',')
  return edges.map((edge, at) => {
    const [caller = '', service = ''] = edge.split('_')
    return { service, caller, signal: 'success', samples: samplesOf(rows, at + 1) }
  })
}

function readPods(folder: string): readonly BlameSeries[] {
  return readdirSync(folder)
    .sort()
    .flatMap((file) => {
      const [unit = '', caller = '', service = ''] = path.basename(file, '.csv').split('__')
      const [columns = [], ...rows] = readRows(path.join(folder, file), ',')
      return columns.flatMap((column, at) => {
        const signal = metrics[column]
        return signal === undefined
          ? []
          : [{ service, caller, unit, signal, samples: samplesOf(rows, at) }]
      })
    })
}

function samplesOf(rows: readonly (readonly string[])[], column: number): BlameSeries['samples'] {
  return rows.flatMap((row) => {
    const cell = row[column] ?? ''
    const value = Number(cell)
    return cell === '' || Number.isNaN(value) ? [] : [{ at: Number(row[0]) * 1000, value }]
  })
}

const readJson = (file: string): unknown => JSON.parse(readFileSync(file, 'utf8'))

const readRows = (file: string, separator: string): string[][] =>
  readFileSync(file, 'utf8')
    .trimEnd()
    .split(/\r?\n/)
    .map((line) => line.split(separator))
