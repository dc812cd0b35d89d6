/**
 * For the processes of `npm test`, before tap is loaded: it watches each promise, to know to which test
 * an error belongs that nobody catches. That took a quarter of the time of a test with many promises.
 * Without it such an error ends the process, and scripts/test/test.js says what it was.
 */
import asyncHooks from 'node:async_hooks'
import { syncBuiltinESMExports } from 'node:module'

const nothing = { enable: () => nothing, disable: () => nothing }
asyncHooks.createHook = () => nothing
syncBuiltinESMExports()
