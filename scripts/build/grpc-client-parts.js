/**
 * Lets src/client/ load only what a client needs of grpc-js. The package's entry point also loads its server, three load
 * balancers and its introspection services. A node imports that entry point too, and gets the same classes from both.
 */
const id = '\0grpc-client-parts'
const parts = '@grpc/grpc-js/build/src'

/** The build fails if src/client/ imports a name that is missing here. */
const code = `
// The files require each other in a circle, which only works if it is entered here.
import '${parts}/channel.js'
import { CallCredentials } from '${parts}/call-credentials.js'
import { ChannelCredentials } from '${parts}/channel-credentials.js'
import { setup as setUpPickFirst } from '${parts}/load-balancer-pick-first.js'
import { setup as setUpDns } from '${parts}/resolver-dns.js'
export { Client } from '${parts}/client.js'
export { InterceptingCall } from '${parts}/client-interceptors.js'
export { ConnectivityState as connectivityState } from '${parts}/connectivity-state.js'
export { Status as status } from '${parts}/constants.js'
export { Metadata } from '${parts}/metadata.js'

setUpDns()
setUpPickFirst()

export const credentials = {
  createSsl: ChannelCredentials.createSsl,
  createInsecure: ChannelCredentials.createInsecure,
  createFromMetadataGenerator: CallCredentials.createFromMetadataGenerator,
}
`

export const grpcClientParts = {
  name: 'grpc-client-parts',
  resolveId: {
    filter: { id: /^@grpc\/grpc-js$/ },
    handler: (_name, importer) => (/[\\/]src[\\/]client[\\/][^\\/]+$/.test(importer) ? id : null),
  },
  load: {
    filter: { id: /grpc-client-parts$/ },
    handler: () => ({ code, moduleSideEffects: true }),
  },
}
