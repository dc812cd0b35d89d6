export { createPeers } from './peers.js'
export { askForTransfer, showRestore } from './calls.js'
export type { PeersOptions } from './options.js'
