// @integration
/** `countersign incident`, with what a real state machine tells. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { encodeDetached } from '../../../src/core/signing/index.js'
import { badChange, watchedHarness } from '../../support/state-machine/watched-changes.js'
import { second } from '../../support/state-machine/harness.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const lone = await loneMachine(path.join(workingDirectory, 'c'))

const harness = watchedHarness()
const changeId = badChange(harness)
const began = harness.machine.logTime
harness.tick(20 * second)
const samples = [-2, -1, 0, 1, 2].map((n) => [began + n * 5 * second, n < 0 ? 1 : 9])
for (const by of ['detector-1', 'detector-2']) {
  const why = 'the value is 9 <1/s>, the nearest ever seen 1 1/s'
  const shown = { why, blamed: 'it stands out', unit: '1/s', sources: [{ id: 'prom', samples }] }
  const part = encodeDetached(shown, '00'.repeat(16))
  const fields = { from: began, to: began + 10 * second, evidenceDigest: part.digest }
  harness.apply({ ...harness.detectCommand(by, changeId, fields), detached: [part.bytes] })
}
const { reads } = harness.machine
const client = {
  ...lone,
  listIncidents: () => Promise.resolve({ value: reads.incidents({ limit: 10 }), revision: 9 }),
  getIncident: (id: string) => {
    const value = reads.incident(id)
    return value === undefined ? lone.getIncident(id) : Promise.resolve({ value, revision: 9 })
  },
}

const cs = (line: string): Promise<Ran> =>
  run([...line.split(' '), '--dir', 'c'], { workingDirectory, client })

await t.test('the list says how long it took', async (t) => {
  const { stdout } = await cs('incident list')
  const row = new RegExp(`${changeId.slice(0, 8)} +rolled-back +errors .* 20s +20s `)
  t.match(stdout, row)
  const { result } = (await cs('incident list --json')).json
  t.match(result, { incidents: [{ changeId, timeToRestoreMs: 20_000 }], revision: 9 })
})

await t.test('one tells what happened when, what was seen, and where it is proved', async (t) => {
  const { stdout } = await cs(`incident show ${changeId}`)
  t.match(stdout, / 0s +- +errors goes bad\n/)
  t.match(stdout, /\+20s +\d+ +detector-1 on node-1 blames it for errors and asks for a rollback\n/)
  t.match(stdout, /rolled back by detector-1, detector-2\n/)
  t.match(stdout, /the nearest ever seen 1 1\/s\n/)
  t.match(stdout, /▁▁███ {2}1 to 9/)
  t.match(stdout, /activation in leaf \d+, rollback in leaf \d+/)
  const { result } = (await cs(`incident show ${changeId} --json`)).json
  t.match(result, { incident: { state: 'rolled-back' }, evidence: [{ unit: '1/s' }, {}] })
  t.match((await cs(`incident show ${'ee'.repeat(16)}`)).stderr, /UNKNOWN_INCIDENT/)
})

await t.test(
  '--html writes a page with the course of the signal, and nothing as markup',
  async (t) => {
    t.match((await cs(`incident show ${changeId} --html out.html`)).stdout, /out\.html\n/)
    const page = await readFile(path.join(workingDirectory, 'out.html'), 'utf8')
    t.match(page, /<polyline points="24\.0,136\.0 /)
    t.match(page, /the value is 9 &lt;1\/s&gt;/)
    t.notMatch(page, /<script|src=|href=/)
  },
)
