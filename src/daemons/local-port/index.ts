/** Serves a replica's values to its own program, live: the routes of `/config`, and flags by OFREP. */
export { createLocalServer, openLocalPort, type LocalPort } from './server.js'
