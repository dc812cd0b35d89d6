/** The work of the page's overview does not grow with the values that the listed changes wrote. */
import t from 'tap'
import { startStatus } from '../../../../src/server/api/status-port/index.js'
import { storedCopyOf } from '../../../core/state-machine/stored-copy.js'
import { FakeNode } from '../../../support/fake-admin-node.js'
import { StateMachineHarness } from '../../../support/state-machine/harness.js'
import { manySettings } from '../../../support/state-machine/many-settings.js'

const harness = new StateMachineHarness()
for (let part = 0; part < 10; part++) {
  harness.carry({ by: 'alice', set: manySettings(50, 1, `/prod/p${part}/`) }, ['bob', 'carol'])
}
// The tables cache next to nothing, as when a few large changes have filled them.
const { machine, keysRead } = await storedCopyOf(harness, 0.0001)
const node = new FakeNode()
node.read = (_consistency, query) => Promise.resolve({ value: query(machine.reads), revision: 1 })
const server = await startStatus({ node, listen: '127.0.0.1:0' })
t.teardown(() => server.close())

const lists = ['/events', '/search?order=decided&limit=8', '/timeline?from=0&to=8000000000000000']

/** Returns the answer, or the first event of a stream. */
async function read(route: string): Promise<string> {
  let text = ''
  for await (const part of (await fetch(server.url + route)).body ?? []) {
    text += Buffer.from(part as Uint8Array).toString()
    if (/"changes":.*\n\n/.test(text)) break
  }
  return text
}

/** Returns the keys of the records that a visit reads from the store. */
async function visit(): Promise<readonly string[]> {
  const before = keysRead.length
  for (const route of ['/waiting', '/rollbacks', '/freezes']) await read(route)
  for (const route of lists)
    t.match(await read(route), '"pathCount":50', `${route} has the changes`)
  return keysRead.slice(before)
}

const first = await visit()
const countIn = (table: string): number => first.filter((key) => key.startsWith(`${table}/`)).length
t.equal(countIn('revision'), 0, 'the first visit reads no signed body')
t.equal(countIn('write') + countIn('entry'), 30, 'and three values of each change')
t.same(await visit(), [], 'the next visit reads nothing')
