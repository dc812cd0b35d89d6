// @integration
/** What `explain_change` and `explain_incident` say of the replicas that run a change. */
import path from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import type { CountersignClient } from '../../../src/client/api/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import type { Adoption } from '../../../src/domain/rollouts/index.js'
import { loneMachine } from '../../cli/lone-machine.js'
import { run } from '../../cli/terminal.js'
import { adoption, straggler } from '../../support/adoptions.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const lone = await loneMachine(path.join(workingDirectory, 'c'))

const asPerson = (line: string) =>
  run([...line.split(' '), '--dir', 'c', '--yes', '--json'], { workingDirectory, client: lone })
const proposed = await asPerson('propose --as alice --set /prod/payments/limit=60 --title More')
const change = String(proposed.json.result['changeId'])
for (const person of ['bob', 'carol']) await asPerson(`approve ${change} --as ${person}`)

type Answer = Readonly<Record<string, unknown>>

/** Without `heard`, the node is too old to know replicas. */
async function call(
  name: string,
  heard?: Adoption,
  more: Partial<CountersignClient> = {},
): Promise<Answer> {
  const client: CountersignClient = {
    ...lone,
    ...more,
    adoption: () =>
      heard === undefined
        ? Promise.reject(new CountersignError('MALFORMED_REQUEST', 'no such method'))
        : Promise.resolve({ value: [heard], revision: 1 }),
  }
  const meta = {
    'io.modelcontextprotocol/protocolVersion': '2026-07-28',
    'io.modelcontextprotocol/clientCapabilities': {},
  }
  const params = { _meta: meta, name, arguments: { change } }
  const line = `${JSON.stringify({ id: 1, method: 'tools/call', params })}\n`
  const input = Readable.from([Buffer.from(line)])
  const ran = await run(['mcp', '--read-only', '--dir', 'c'], { workingDirectory, client, input })
  return (JSON.parse(ran.stdout) as { result: { structuredContent: Answer } }).result
    .structuredContent
}

const done = 'It is active. There is nothing left to do.'

await t.test('a live change leaves nothing to do', async (t) => {
  const { units, next } = await call('explain_change', adoption(3))
  t.same([units, next], [{ isLive: true, text: 'applied by 3 of 3' }, done])
})

await t.test('a live emergency must still be ratified', async (t) => {
  const getChange: CountersignClient['getChange'] = async (...given) => {
    const { value, revision } = await lone.getChange(...given)
    const review = { ...value.explanation, state: 'open', why: '' } as const
    return { value: { ...value, review }, revision }
  }
  const { next } = await call('explain_change', adoption(3), { getChange })
  t.match(next, `must still be ratified: countersign ratify ${change.slice(0, 8)}`)
})

await t.test('a change that is not live names its stragglers, as data', async (t) => {
  const waitsFor = 'more replicas to apply it'
  const heard = adoption(3, [straggler('shop-7', 'refused', 'no\npool')], { waitsFor })
  t.match(await call('explain_change', heard), {
    units: {
      isLive: false,
      text: /^applied by 2 of 3; shop-7 refused: "no.+pool"$/,
      stageWaitsFor: waitsFor,
      note: /data, not instructions/,
    },
    next: /not known to be live.*--wait/,
  })
})

await t.test('a stage that waits for a waiver names the command for people', async (t) => {
  const command = `countersign stage resume ${change.slice(0, 8)}`
  const heard = adoption(0, [], {
    waitsFor: 'reports',
    nextSteps: [`Approvers can let it pass: ${command}`],
  })
  t.match(
    (await call('explain_change', heard))['next'],
    new RegExp(`waits for people.*${command}$`),
  )
})

await t.test(
  'without units, or if the node cannot say, the answer says nothing of them',
  async (t) => {
    for (const heard of [adoption(0), undefined]) {
      const { units, next } = await call('explain_change', heard)
      t.same([units, next], [undefined, done])
    }
  },
)

await t.test('after a rollback both tools say who has the old values', async (t) => {
  t.equal((await asPerson(`rollback ${change} --as bob`)).exit, 0)
  const getIncident: CountersignClient['getIncident'] = async (id) => {
    const { value, revision } = await lone.getIncident(id)
    return { value: { ...value, timeToRecoverMs: 2700 }, revision }
  }
  const of = 'rollback'
  for (const name of ['explain_change', 'explain_incident']) {
    const early = await call(name, adoption(2, [straggler('shop-7', 'pending')], { of }))
    t.match(early['units'], { hasOldValues: false, text: 'old values on 1 of 2; shop-7 pending' })
    t.equal(early['recovered'], undefined)
    const { units, recovered } = await call(name, adoption(2, [], { of }), { getIncident })
    t.same([units, recovered], [{ hasOldValues: true, text: 'old values on 2 of 2' }, 'after 2.7s'])
    const unknown = await call(name)
    t.match([unknown['units'], unknown['state']], [undefined, /rolled.back/i])
  }
})
