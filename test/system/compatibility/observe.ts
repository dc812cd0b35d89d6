/** Relaxes the assertions of the release's tests by tolerate.ts, and writes down what happens. */
import { appendFileSync } from 'node:fs'
import path from 'node:path'
import { inspect } from 'node:util'
import root, { type Test } from 'tap'
import { commands, exitsOf, fieldsOf, recordChildProcesses } from './commands.js'
import { tolerate } from './tolerate.js'
import type { Finding } from './verdict.js'

type Method = (...given: unknown[]) => unknown

/** Tests that share a helper differ by the name, and assertions by their line in the test's file. */
function note(t: Test, kind: Finding['kind'], text: string, stack = ''): void {
  const file = process.env['TEST_FILE'] ?? ''
  const [, place = '0'] = `${stack}${new Error().stack ?? ''}`.split(`${path.basename(file)}:`)
  const finding: Finding = {
    kind,
    file,
    test: t.parent === undefined ? '' : t.name,
    line: parseInt(place),
    text,
  }
  appendFileSync(process.env['TEST_FINDINGS'] ?? '', `${JSON.stringify(finding)}\n`)
}

function observe(t: Test): void {
  const methods = t as unknown as Record<string, Method>
  const before = (name: string, edit: (...given: unknown[]) => unknown[]): void => {
    const original = methods[name]!
    methods[name] = (...given) => original(...edit(...given))
  }
  for (const name of ['equal', 'same', 'strictSame', 'has', 'hasStrict', 'match']) {
    const onWording = (wanted: string): void => {
      note(t, 'wording', wanted)
    }
    before(name, (found, wanted, ...rest) => [
      ...tolerate(found, wanted, { commands, isPattern: name === 'match', onWording }),
      ...rest,
    ])
  }
  let hasThrown = t.parent === undefined
  before('threw', (...given) => {
    hasThrown = true
    return given
  })
  before('fail', (message, extra = {}) => {
    const { diff, stack, found, wanted, doNotWant } = extra as Record<string, string | undefined>
    const details =
      diff ?? stack ?? inspect({ found, ...(doNotWant === undefined ? { wanted } : { doNotWant }) })
    note(t, hasThrown ? 'cut short' : 'failure', `${String(message)}\n${details}`, stack)
    return [message, extra]
  })
}

// The test's own frame must be in each stack, below those of tap and of helpers.
Error.stackTraceLimit = 50
recordChildProcesses()
observe(root)

root.beforeEach((t: Test) => {
  observe(t)
  const first = commands.length
  t.teardown(() => {
    note(t, 'exits', exitsOf(commands.slice(first)))
    note(t, 'fields', fieldsOf(commands.slice(first)).join('\n'))
  })
})
