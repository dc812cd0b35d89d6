import type { Forecast } from '../../domain/rollouts/index.js'
import { countersign } from '../protobuf.js'
import {
  explicit,
  flag,
  list,
  message,
  number,
  optional,
  text,
  uint64,
  word,
  type Converts,
} from './message.js'

const v1 = countersign.v1

export const forecast = message(() => v1.Forecast, {
  services: list(
    message(() => v1.ServiceForecast, {
      service: text,
      reader: optional(word('environment', 'files', 'library')),
      sees: word('crashes', 'health', 'requests'),
      perSecond: explicit(number),
      noticedMs: optional(uint64),
      limit: optional(
        word('no-reports', 'no-rollback', 'protected', 'all-at-once', 'short-stage', 'unreached'),
      ),
    }),
  ),
  servicesTotal: number,
  hasMetrics: flag,
}) satisfies Converts<Forecast>
