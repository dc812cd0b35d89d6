/**
 * Preloaded into the processes of `npm test`, to stop tap from tracking every promise. tap does that to attribute an
 * uncaught error to its test, at up to a quarter of a test's time. Without the tracking such an error ends the process,
 * and test.js reports it.
 */
import asyncHooks from 'node:async_hooks'
import { syncBuiltinESMExports } from 'node:module'

const nothing = { enable: () => nothing, disable: () => nothing }
asyncHooks.createHook = () => nothing
syncBuiltinESMExports()
