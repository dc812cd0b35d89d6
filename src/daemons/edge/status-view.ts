/** The answer of an edge's `/status`, and its schema in the OpenAPI document. */
import {
  anyObject,
  boolean,
  explained,
  integer,
  number,
  objectOf,
  objects,
  orNull,
  text,
  texts,
} from '../../server/api/http/index.js'
import type { CopyStatus } from './copy.js'
import type { ReportsStatus } from './reports.js'

export interface EdgeStatus extends CopyStatus {
  readonly watchers: number
  readonly reports: ReportsStatus
  /** The certificate of the gRPC port, or null without one. */
  readonly certificate: { readonly endsAtMs: number; readonly problem: string | null } | null
}

const problem = orNull(objectOf<NonNullable<CopyStatus['stuck']>>({ code: text, message: text }))

export const edgeStatus = objectOf<EdgeStatus>(
  {
    clusterId: text,
    ready: boolean,
    freshness: explained(anyObject, 'Whether an upstream confirms the values.'),
    stuck: explained(problem, 'Why the edge cannot follow upstreams that do answer.'),
    viewAgeMs: explained(orNull(number), 'The age of its data.'),
    viewSeenAt: orNull(number),
    revision: integer,
    paths: integer,
    skippedPaths: integer,
    above: objectOf<EdgeStatus['above']>({
      addresses: texts,
      following: orNull(text),
      problem,
      refused: integer,
    }),
    alarms: objectOf<EdgeStatus['alarms']>({ count: integer, latest: objects }),
    watchers: integer,
    reports: objectOf<ReportsStatus>({
      as: orNull(text),
      units: integer,
      refused: integer,
      problem,
    }),
    certificate: orNull(anyObject),
  },
  'EdgeStatus',
)
