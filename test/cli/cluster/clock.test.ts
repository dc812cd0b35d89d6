// @integration
/** A cluster that is ahead, because the clocks of its nodes were, at the command line. */
import path from 'node:path'
import t from 'tap'
import type { CountersignClient, StatusView } from '../../../src/client/api/index.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const day = 86_400_000
const workingDirectory = t.testdir({})
const directory = path.join(workingDirectory, 'c')
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const machine = await loneMachine(directory)

/** By node: how far its clock is ahead; null: it does not answer. */
let clocks: Readonly<Record<string, number | null>> = { 'node-1': 0, 'node-2': 0, 'node-3': 0 }
const voters = ['node-1', 'node-2', 'node-3']
const client: CountersignClient = {
  ...machine,
  addresses: [...voters, 'learner'],
  status(nodeId = 'node-1') {
    const aheadMs = clocks[nodeId] ?? null
    if (aheadMs === null) return Promise.reject(new Error('it is down'))
    const { logTime, featureLevel } = machine.machine.status()
    const wallTime = Date.now() + aheadMs
    const status = { nodeId, logTime, featureLevel, wallTime, voters }
    return Promise.resolve(status as unknown as StatusView)
  },
}

const cs = (...argv: string[]): Promise<Ran> =>
  run([...argv, '--dir', 'c'], { workingDirectory, client })
const json = async (...argv: string[]): Promise<Ran['json']> =>
  (await cs(...argv, '--json', '--yes')).json
const setBack = () => json('clock', 'set-back', '--as', 'alice')

await t.test('a clock that is right is left alone', async (t) => {
  await tick(machine, directory)
  t.match((await setBack()).error, { code: 'INPUT_INVALID', message: /time is not ahead/ })
})

await t.test('people set it back', async (t) => {
  await tick(machine, directory, Date.now() + 3 * day)
  const soon = ['propose', '--as', 'alice', '--set', '/prod/a=1', '--title', 'a']
  t.match((await json(...soon, '--not-before', 'in 1h')).error, {
    message: /would not wait until/,
    details: { next: /clock set-back/ },
  })
  t.ok((await json(...soon)).ok, 'without a start it is proposed')

  clocks = { 'node-1': 0, 'node-2': 3 * day, 'node-3': 3 * day }
  t.match((await setBack()).error, { message: /clocks do not agree/ })
  clocks = { ...clocks, learner: 0 }
  t.match((await setBack()).error, { message: /clocks do not agree/ }, 'a learner has no say')
  clocks = { 'node-1': 0, 'node-2': null, 'node-3': null }
  t.match((await setBack()).error, { code: 'NO_QUORUM', message: /Only 1 of 3 nodes/ })

  clocks = { 'node-1': 0, 'node-2': 0, 'node-3': 3 * day }
  const { ok, result } = await setBack()
  t.ok(ok)
  const id = String(result['changeId'])
  const sheet = await cs('show', id)
  t.match(sheet.stdout, /The cluster's time goes back to /)
  for (const person of ['bob', 'carol']) await json('approve', id, '--as', person)
  t.equal((await client.getChange(id)).value.state, 'ACTIVE')
  t.ok(Math.abs(machine.machine.logTime - Date.now()) < 60_000)
  t.ok((await json(...soon, '--not-before', 'in 1h')).ok)
})
