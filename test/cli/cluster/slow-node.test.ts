// @integration
/** Commands that ask each node by itself: a silent one holds nobody up, unless the caller wants to wait. */
import path from 'node:path'
import t from 'tap'
import type { CountersignClient } from '../../../src/client/api/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const lone = await loneMachine(path.join(workingDirectory, 'c'))

const asking: Readonly<Record<string, readonly string[]>> = {
  status: ['status'],
  'node list': ['node', 'list'],
  'signal list': ['signal', 'list'],
  'signal show': ['signal', 'show', 'errors'],
}

for (const [name, words] of Object.entries(asking)) {
  await t.test(name, async (t) => {
    const waited: unknown[] = []
    const silent = (_address: string, options?: { readonly deadlineMs?: number }) => {
      waited.push(options?.deadlineMs)
      return Promise.reject(new CountersignError('UNREACHABLE', 'No answer.'))
    }
    const client: CountersignClient = { ...lone, status: silent, signals: silent }
    const here = { workingDirectory, client }
    await run([...words, '--dir', 'c'], here)
    await run([...words, '--dir', 'c', '--timeout', '20s'], here)
    t.same(waited, [2_000, 20_000])
  })
}
