/** Runs a whole scrub on a stopped node, because a running node scrubs only once a day: `node scrub.js NODE.JSON`. */
import { systemClock } from '../../../src/server/node/clock.js'
import { loadNodeConfig } from '../../../src/server/node/config/index.js'
import { findSelf, readGenesis } from '../../../src/server/node/membership/identity.js'
import { recoverNode } from '../../../src/server/node/recovery/recover-node.js'
import { Scrub } from '../../../src/server/node/recovery/scrub.js'
import { identityOf } from '../../../src/server/start/parts.js'
import { openStores } from '../../../src/server/storage/index.js'

const config = await loadNodeConfig({ file: process.argv[2] ?? '', environment: {} })
const { genesis, clusterId } = await readGenesis(config.genesisFile)
const identity = identityOf({ clusterId, self: findSelf(genesis, config) })
const { snapshots: snapshotStore, ...stores } = await openStores({
  directory: config.dataDirectory,
  identity,
})
const { machine } = await recoverNode({ genesis, clusterId, ...stores, snapshotStore })
// The probe is loaded only now, so that the start is not measured.
await new Promise((resolve) => setTimeout(resolve, 10))
await import('../../../cluster/testing/harness/turn-probe.js')
await new Promise<void>((resolve, reject) => {
  const info = (...fields: unknown[]): void => {
    if (fields.includes('audit log verified')) resolve()
  }
  new Scrub({
    ...stores,
    snapshotStore,
    machine,
    isUnchecked: false,
    everyHours: 0,
    // The scrub's pauses are shortened. The work between two pauses stays the same.
    clock: { ...systemClock, after: (_ms, callback) => systemClock.after(1, callback) },
    log: { info, error: reject },
    failed: reject,
    leavesLost: reject,
  }).now()
})
const { logStore, stateStore, auditLog, signedTrees } = stores
for (const store of [snapshotStore, signedTrees, auditLog, stateStore, logStore])
  await store.close()
