/** The entry point for services: verified configuration that stays available while the cluster is down. */
export {
  openConfig,
  type ClusterPlace,
  type Config,
  type ConfigEvents,
  type ConfigOptions,
  type ConfigStatus,
  type Plain,
} from './config.js'
export type { ConfigChange } from './values.js'
export { CountersignError, type ErrorCode } from '../../base/errors.js'
export type { TrustOptions } from '../index.js'
export type { Json } from '../../signing/index.js'
