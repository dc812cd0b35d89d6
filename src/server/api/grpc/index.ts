export { startApi, startConfigApi, type Api, type ServerIdentity } from './server.js'
export { defaultLimits, type ApiLimits } from './limits.js'
export { fittingShare, openFilesMax } from './connections.js'
export { logInTunnel } from './log-in-tunnel.js'
