import { mapInGroups } from '../../base/map-in-groups.js'
import type { CountersignClient } from '../../client/api/index.js'
import type { Direction, BlameSeries } from '../../domain/incidents/index.js'
import type { Json } from '../../core/signing/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import {
  DocumentFields,
  looksLikeTime,
  readSamplesText,
  readSeries,
  readTimes,
} from '../../domain/formats/index.js'
import { badInput } from '../../base/failures.js'
import { notJsonText } from '../../base/pasted-text.js'

/** Limited because each change costs one RPC. */
export const changesMax = 200
const callsAtOnce = 10

/** Among the newest `changesMax` changes, those that took effect between the two moments, newest first. */
export async function recentChanges(
  client: CountersignClient,
  between: { readonly from: number; readonly to: number },
  local: boolean,
): Promise<readonly ChangeView[]> {
  const { value: listed } = await client.listChanges({
    // A change that has since been rolled back is the most likely cause.
    states: ['ACTIVE', 'ROLLED_BACK'],
    limit: changesMax,
    local,
  })
  const ids = listed.map(({ changeId }) => changeId)
  const read = await mapInGroups(ids, (id) => client.getChange(id, { local }), callsAtOnce)
  const found = read.map(({ value }) => value)
  return found.filter((change) => {
    const activatedAt = activationTime(change)
    return activatedAt >= between.from && activatedAt <= between.to
  })
}

export const activationTime = ({ activation }: ChangeView): number => activation?.at ?? 0

export interface Samples {
  readonly signal: string
  readonly direction: Direction
  readonly series: readonly BlameSeries[]
}

const directions: readonly Direction[] = ['up', 'down', 'either']

/**
 * Reads a samples file. Our own format is plain JSON, not the canonical JSON of signed documents. In
 * an export from a monitoring system or spreadsheet, each series is named after its service.
 */
export async function readSamples(file: string): Promise<Samples> {
  const text = await readSamplesText(file)
  if (!/^\s*\{[^]*"signal"\s*:/.test(text)) {
    const series = (await readSeries(file, text)).map(({ name, samples }) => ({
      service: /\bservice(?:_name)?="([^"]+)"/.exec(name)?.[1] ?? name,
      signal: '',
      samples: samples.filter(({ value }) => !Number.isNaN(value)),
    }))
    return { signal: '', direction: 'either', series }
  }
  const fields = new DocumentFields(parse(text, file), '')
  const signal = fields.text('signal')
  const wanted = fields.text('direction')
  const direction = directions.find((each) => each === wanted)
  if (direction === undefined) throw badInput('direction must be up, down or either.')
  const series = fields
    .list('series')
    .map((one, at) => readOneSeries(new DocumentFields(one, `series[${at}]`), signal))
  fields.end()
  return { signal, direction, series }
}

function readOneSeries(fields: DocumentFields, signal: string): BlameSeries {
  const samples = fields.list('samples').map((sample, at) => {
    if (isPair(sample)) return { at: millisOf(sample[0]), value: sample[1] }
    const place = `${fields.place('samples')}[${at}]`
    throw badInput(`${place} must be [milliseconds since 1970, value].`)
  })
  const series = {
    service: fields.text('service'),
    signal,
    ...fields.givenTexts(['caller', 'unit']),
    samples: samples.sort((a, b) => a.at - b.at),
  }
  fields.end()
  return series
}

/** Converts a Unix time to milliseconds. Its unit can be anything from seconds to nanoseconds. */
function millisOf(time: number): number {
  const text = String(time)
  return looksLikeTime(text) ? (readTimes({ cells: [text], placeOf: () => text })[0] ?? time) : time
}

const isPair = (sample: Json): sample is [number, number] =>
  Array.isArray(sample) && sample.length === 2 && sample.every((each) => typeof each === 'number')

function parse(text: string, file: string): Json {
  try {
    return JSON.parse(text) as Json
  } catch {
    throw badInput(
      notJsonText(file, text),
      'See docs/reference/rollout-rules.md#blame for the format.',
    )
  }
}
