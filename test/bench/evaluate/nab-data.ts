/** Reads time series with labelled anomalies: numenta/NAB (MIT). */
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { Sample } from '../../../src/domain/incidents/index.js'

/** The rows of one anomaly, the last one included. */
export interface Window {
  readonly first: number
  readonly last: number
}

export interface Series {
  readonly name: string
  /** The series' folder, which groups series by subject and origin. */
  readonly group: string
  readonly samples: readonly Sample[]
  readonly windows: readonly Window[]
}

/** Reads every series that has both labels and data. */
export function readSeries(folder: string): readonly Series[] {
  const labels = JSON.parse(
    readFileSync(path.join(folder, 'labels', 'combined_windows.json'), 'utf8'),
  ) as Readonly<Record<string, readonly (readonly [string, string])[]>>
  const fileOf = (name: string): string => path.join(folder, 'data', name)
  const series = Object.entries(labels)
    .filter(([name]) => existsSync(fileOf(name)))
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, spans]) => {
      const samples = samplesOf(readFileSync(fileOf(name), 'utf8'))
      const windows = spans.map(([first, last]) => rowsBetween(samples, first, last))
      return { name, group: path.posix.dirname(name), samples, windows }
    })
  if (series.length === 0) throw new Error(`${folder} holds no labelled series`)
  return series
}

function samplesOf(text: string): readonly Sample[] {
  const [, ...lines] = text.trimEnd().split('\n')
  return lines.map((line) => {
    const [time = '', value = ''] = line.split(',')
    return { at: millisOf(time), value: Number(value) }
  })
}

/** The files name no time zone. Any zone works, as long as rows and windows use the same one. */
const millisOf = (time: string): number => Date.parse(`${time.slice(0, 19).replace(' ', 'T')}Z`)

function rowsBetween(samples: readonly Sample[], from: string, to: string): Window {
  const begin = millisOf(from)
  const end = millisOf(to)
  return {
    first: samples.findIndex(({ at }) => at >= begin),
    last: samples.findLastIndex(({ at }) => at <= end),
  }
}
