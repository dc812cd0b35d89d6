/** The entry point for services: verified configuration that stays available while the cluster is down. */
export type {
  Config,
  ConfigChange,
  ConfigEvents,
  ConfigStatus,
  ConfigValues,
  Plain,
} from './config.js'
export { openConfig, type ClusterPlace, type ConfigOptions } from './open-config.js'
export type { ReportOptions } from './replica-options.js'
export type { ErrorCode } from '../../base/error-table.js'
export { CountersignError } from '../../base/errors.js'
export type { TrustOptions } from '../api/index.js'
export type { Json } from '../../core/signing/index.js'
