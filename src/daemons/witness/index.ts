/** A witness that cosigns the checkpoints of audit logs (C2SP tlog-witness). */
export { readLogKeys } from './cluster-log-keys.js'
export { listenOf, logKeyOf, readWitnessConfig } from './config.js'
export { createWitnessServer, WitnessService } from './server.js'
