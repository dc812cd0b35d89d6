// @integration
/** With `--local`, a short id needs no majority. */
import path from 'node:path'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import type { CountersignClient } from '../../../src/client/api/index.js'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const lone = await loneMachine(path.join(workingDirectory, 'c'))
const cs = (line: string, client: CountersignClient = lone) =>
  run([...line.split(' '), '--dir', 'c', '--yes', '--json'], { workingDirectory, client })

const proposed = await cs('propose --as alice --title x --set /prod/a=1')
const id = String(proposed.json.result['changeId'])
for (const person of ['bob', 'carol']) await cs(`approve ${id} --as ${person}`)

const withoutMajority: CountersignClient = {
  ...lone,
  listChanges: (query) =>
    query?.local === true
      ? lone.listChanges(query)
      : Promise.reject(new CountersignError('NO_QUORUM', 'No majority.')),
}

for (const command of ['show', 'receipt', 'incident show']) {
  await t.test(`${command} answers as it does for the whole id`, async (t) => {
    const { exit } = await cs(`${command} ${id} --local`)
    const short = await cs(`${command} ${id.slice(0, 8)} --local`, withoutMajority)
    t.equal(short.exit, exit)
    t.notMatch(short.stdout, 'NO_QUORUM')
    t.match((await cs(`${command} ${id.slice(0, 8)}`, withoutMajority)).stdout, 'NO_QUORUM')
  })
}
