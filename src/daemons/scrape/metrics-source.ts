/** The option `--metrics` of `exec`, and the key `metrics` of a plan. */
import { badInput } from '../../base/failures.js'
import { parseHealthUrl, type HealthCheck } from '../health.js'

/** What is left out is looked for among the usual ones. */
export type MetricsSource = 'off' | { readonly url?: URL; readonly metric?: string }

const isMetricName = (text: string): boolean => /^[a-z]\w*_\w+$/i.test(text)

/** Reads `URL`, `METRIC`, `URL#METRIC` or `off`. `place` names the option or key. Throws INPUT_INVALID. */
export function parseMetricsSource(
  place: string,
  text: string,
  health: HealthCheck | undefined,
): MetricsSource {
  if (text === 'off') return text
  const url = parseHealthUrl(text)
  const metric = url === undefined ? text : url.hash.slice(1) || undefined
  if (metric !== undefined && !isMetricName(metric)) {
    throw badInput(
      `${place} is no HTTP URL or name of a metric.`,
      'Write it like http://127.0.0.1:9464/metrics, shop_requests_total, or both with # between them.',
    )
  }
  if (health === undefined) throw badInput(`${place} needs a health check.`, 'Add one.')
  if (url === undefined && !(health instanceof URL)) {
    throw badInput(
      `${place} needs a URL, because the health check has none.`,
      `Write it like http://127.0.0.1:9464/metrics#${text}`,
    )
  }
  return { ...(url && { url }), ...(metric !== undefined && { metric }) }
}
