/** A witness that cosigns the checkpoints of audit logs (C2SP tlog-witness). */
export { listenOf, logKeyOf, readLogKeys, readWitnessConfig } from './config.js'
export { createWitnessServer, WitnessService } from './server.js'
