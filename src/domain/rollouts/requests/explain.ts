/** Puts the requests of a service into words. */
import { counted } from '../../../base/wording.js'
import type { RequestHarm, RequestSummary, ServiceRequests } from './types.js'

export const errorShareText = ({ total, errors }: RequestSummary): string =>
  `${Number(((100 * errors) / total).toPrecision(2))} %`

function summaryText(summary: RequestSummary, harm: RequestHarm): string {
  const { total, errors, typicalMs } = summary
  const requests = counted(total, 'request')
  if (harm === 'slowness') return `${requests} typically took up to ${typicalMs ?? 0} ms`
  return `${errors} of ${requests} failed (${errorShareText(summary)})`
}

/** The failures, and the time if the program measures it. */
export function requestSummaryText(summary: RequestSummary): string {
  const time = summary.typicalMs === undefined ? '' : `, typically in up to ${summary.typicalMs} ms`
  return summaryText(summary, 'errors') + time
}

/** Returns the counts behind a finding, as a clause without its full stop. It holds no text of users. */
export function requestCountsText({ harm = 'errors', ...groups }: ServiceRequests): string {
  const sides = [
    ['with the change', groups.with],
    ['without it', groups.without],
    ['before it', groups.before],
  ] as const
  return sides
    .flatMap(([side, summary]) =>
      summary.total > 0 ? `${side}, ${summaryText(summary, harm)}` : [],
    )
    .join('; ')
}

/** The same for a change that is blamed. If the counts alone do not show the harm, a comparison has. */
export function blamedRequestsText(requests: ServiceRequests): string {
  const counts = requestCountsText(requests)
  return requests.finding === 'harmed'
    ? counts
    : `${counts}; a replica did better with the earlier values, and a restart did not help`
}
