/** Sets the requests with and without a change side by side, the same for the terminal, the page and MCP. All results are escaped. */
import {
  errorShareText,
  type RequestHarm,
  type RequestSummary,
  type ServiceRequests,
} from '../index.js'
import { wordText } from './rollout-texts.js'

export type RequestTone = 'bad' | 'warning' | 'good' | 'neutral'

export const requestTones: Readonly<Record<ServiceRequests['finding'], RequestTone>> = {
  'warming-up': 'neutral',
  'too-few': 'warning',
  'no-harm': 'good',
  doubtful: 'warning',
  raised: 'bad',
  harmed: 'bad',
}

const harmTexts: Readonly<Record<RequestHarm, string>> = {
  errors: 'more requests fail',
  slowness: 'requests take longer',
}

/** Returns a line such as `shop: too little traffic to tell whether the change does harm`. */
export function requestFindingText(requests: ServiceRequests): string {
  return `${wordText(requests.service)}: ${findingText(requests)}`
}

function findingText({ finding, harm = 'errors', without }: ServiceRequests): string {
  const worse = `${harmTexts[harm]} with the change`
  switch (finding) {
    case 'warming-up':
      return 'no replica has run the change for long enough to count'
    case 'too-few':
      return 'too little traffic to tell whether the change does harm'
    case 'no-harm':
      return 'the requests show no harm so far'
    case 'doubtful':
      return `${worse} than before, which may be chance`
    case 'raised':
      return without.total > 0
        ? `${worse} than before, but not surely more so than without it`
        : `${worse} than before, and there are none without it to compare with`
    case 'harmed':
      return `${worse} than without it, and than before`
  }
}

export const requestGroupNames = {
  with: 'with the change',
  without: 'without it',
  before: 'before it',
} as const

export interface RequestRow {
  readonly group: string
  readonly requests: string
  readonly errors: string
  readonly typicalTime: string
}

/** Returns the groups that have answered requests. There are none while nothing has run the change. */
export function requestRows(requests: ServiceRequests): readonly RequestRow[] {
  const rowOf = (group: string, summary: RequestSummary): RequestRow => ({
    group,
    requests: String(summary.total),
    errors: `${summary.errors} (${errorShareText(summary)})`,
    typicalTime: summary.typicalMs === undefined ? '-' : `up to ${summary.typicalMs} ms`,
  })
  return (['with', 'without', 'before'] as const).flatMap((side) =>
    requests[side].total > 0 ? rowOf(requestGroupNames[side], requests[side]) : [],
  )
}
