/** Says what will watch a change, the same for the terminal, the page and MCP. All results are escaped. */
import { counted } from '../../../base/wording.js'
import {
  forecastErrorRate,
  type WatchForecast,
  type ForecastLimit,
  type ServiceForecast,
} from '../index.js'
import { wordText } from './rollout-texts.js'

const errors = `${100 * forecastErrorRate} % errors`

const countAdvice: Readonly<Record<NonNullable<ServiceForecast['reader']>, string>> = {
  environment: 'If it has Prometheus metrics, add --metrics URL to its exec.',
  files: 'If it has Prometheus metrics, add `metrics` to the plan of its agent.',
  library: 'See docs/reference/requests.md#how-replicas-count',
}

const healthAdvice: Readonly<Record<NonNullable<ServiceForecast['reader']>, string>> = {
  environment: 'Add --health URL to its exec.',
  files: 'Add `health` to the plan of its agent.',
  library: 'Give the library the option `health`.',
}

const limitTexts: Readonly<Record<ForecastLimit, string>> = {
  'no-reports': 'Replicas cannot roll it back, because its rule has no `bake.reports`.',
  'no-rollback': 'Replicas cannot roll it back, because it has no such pre-approved rollback.',
  protected: 'Requests never roll back a secret, a switch or an emergency.',
  'all-at-once': 'No stage would stop it, because all its replicas get it at once.',
  'short-stage': 'The first stage ends before that, so give it more time.',
  unreached: 'The first stage reaches none of its replicas.',
}

/** Returns at most two lines. They begin with the service that is watched least. */
export function forecastTexts({
  forecast,
}: {
  readonly forecast?: WatchForecast
}): readonly string[] {
  if (forecast === undefined) return []
  const { services, servicesTotal, hasMetrics } = forecast
  const named = servicesTotal > services.length ? services.slice(0, -1) : services
  const lines = named.map((one) => {
    const limit = one.limit === undefined ? [] : limitTexts[one.limit]
    const [sight, ...advice] = sightTexts(one, hasMetrics)
    return [`${wordText(one.service)} ${sight}`, limit, advice].flat().join(' ')
  })
  const more = servicesTotal - named.length
  return more > 0 ? [...lines, `${more} more services read it, and none is watched less.`] : lines
}

/** The first sentence lacks its subject, the service. */
function sightTexts(
  forecast: ServiceForecast,
  hasMetrics: boolean,
): readonly [string, ...string[]] {
  const { sees, reader } = forecast
  const so = hasMetrics ? 'so apart from watched metrics,' : 'so'
  if (sees === 'requests') return trafficTexts(forecast)
  if (sees === 'health') {
    const noticed = 'only crashes and failed health checks would be noticed'
    return [`does not count its requests, ${so} ${noticed}.`, countAdvice[reader ?? 'library']]
  }
  // The file agent does not run the program, so it sees no crash.
  const noticed = reader === 'files' ? 'a failed check or reload' : 'crashes'
  const advice = reader === undefined ? [] : [healthAdvice[reader]]
  return [`has no health check, ${so} only ${noticed} would be noticed.`, ...advice]
}

function trafficTexts({
  perSecond,
  noticedMs,
  limit,
}: ServiceForecast): readonly [string, ...string[]] {
  if (perSecond === undefined)
    return ['has only just begun to count its requests, so its traffic is not known yet.']
  const has = `has ${rateText(perSecond)}`
  if (limit === 'unreached') return [`${has}.`]
  const isStaged = limit === undefined || limit === 'short-stage'
  if (noticedMs === undefined) {
    const who = isStaged ? ' for the first stage' : ''
    const advice = isStaged ? 'A larger first stage or test traffic' : 'Test traffic'
    return [`${has}, which is too little${who} to notice ${errors}.`, `${advice} would help.`]
  }
  const time = roughTimeText(noticedMs)
  if (limit === undefined) return [`${has}, so the first stage would notice ${errors} in ${time}.`]
  return limit === 'short-stage'
    ? [`${has}, so it would take ${time} to notice ${errors}.`]
    : [`${has}, so people would be told of ${errors} after ${time}.`]
}

function rateText(perSecond: number): string {
  if (perSecond < 0.01) return 'almost no requests'
  return `${counted(Number(perSecond.toPrecision(2)), 'request')} a second`
}

function roughTimeText(ms: number): string {
  const minutes = Math.max(1, Math.round(ms / 60_000))
  return minutes === 1 ? 'about a minute' : `about ${minutes} minutes`
}
