/** Opens a sandbox, and answers each script that its parent sends with the output. The parent chooses the user. */
import type { SandboxSpec } from '../../../src/daemons/sandbox/index.js'
import { open, startShell, stdoutOf } from './harness.js'

const spec = JSON.parse(process.argv[2]!) as Partial<SandboxSpec>
const sandbox = await open(spec)
process.on('message', (script: string) => {
  void stdoutOf(startShell(sandbox, script, spec.folders?.[0])).then((text) => process.send!(text))
})
process.send!('ready')
