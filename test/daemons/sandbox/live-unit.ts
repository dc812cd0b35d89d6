/** Holds memory as a live service does, runs one script in a trial, and prints how that ended. */
import { mebibyte, open, startShell } from './harness.js'

const [script = '', ...programs] = process.argv.slice(2)
const held = Buffer.alloc(200 * mebibyte, 1)
const sandbox = await open({ programs })
const ending = await startShell(sandbox, script).ended
await sandbox.close()
console.log(JSON.stringify({ ending, exceeded: sandbox.exceeded(), isAlive: held.at(-1) === 1 }))
