// @integration
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const second = 1000

const workingDirectory = t.testdir({
  'search.yaml': 'name: search\nreads: [/prod/search/**]\ncalls: []\n',
  'shop.yaml': `
name: shop
reads: [/prod/shop/**]
calls: [{service: search, timeoutMs: 100, retries: 0, milliCalls: 1000}]
`,
  'broken.json':
    '{"signal": "errors", "direction": "up", "series": [{"service": "shop", "samples": [1]}]}',
})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))

const cs = (line: string): Promise<Ran> =>
  run([...line.split(' '), '--dir', 'c', '--yes'], { workingDirectory, client })

async function activate(what: string): Promise<string> {
  const { json } = await cs(`propose --as alice --title some --json ${what}`)
  const changeId = String(json.result['changeId'])
  for (const person of ['bob', 'carol']) await cs(`approve ${changeId} --as ${person} --json`)
  return changeId
}

await activate(
  '--set-file /sys/services/shop=shop.yaml --set-file /sys/services/search=search.yaml',
)
const mail = await activate('--set /prod/mail/sender=me')
const search = await activate('--set /prod/search/limit=1')
const liveAt = (await client.getChange(search)).value.activation?.at ?? 0
const alert = `--at ${new Date(liveAt + 5 * second).toISOString()}`

await t.test('what is known of services and times makes an order, and no culprit', async (t) => {
  const { exit, stdout, stderr } = await cs(`blame shop ${alert}`)
  t.equal(exit, 0, stderr)
  t.match(stdout, new RegExp(`^${search.slice(0, 8)}  0\\.\\d\\d  some$`, 'm'))
  t.match(stdout, 'shop calls a service that it touches')
  t.ok(stdout.indexOf(search.slice(0, 8)) < stdout.indexOf(mail.slice(0, 8)))
  t.match(stderr, 'No change is a clear cause')
})

await t.test('with what was measured it names the one', async (t) => {
  const errors = (service: string) => ({
    service,
    samples: Array.from({ length: 30 }, (_, at) => {
      const offset = (at - 25) * second
      return [liveAt + offset, offset > 0 ? 0.5 : 0.01 * (at % 2)]
    }),
  })
  const samples = { signal: 'errors', direction: 'up', series: ['shop', 'search'].map(errors) }
  await writeFile(path.join(workingDirectory, 'samples.json'), JSON.stringify(samples))
  const { json } = await cs(`blame shop ${alert} --samples samples.json --json`)
  t.match(json.result, { service: 'shop', culprit: search, ranking: [{ changeId: search }] })
})

await t.test('a change that was taken back since is still a suspect', async (t) => {
  const { json } = await cs(`rollback ${mail} --propose --as alice --json`)
  const back = String(json.result['changeId'])
  for (const person of ['bob', 'carol']) await cs(`approve ${back} --as ${person} --json`)
  const { stdout } = await cs(`blame shop ${alert}`)
  t.match(stdout, new RegExp(`^${mail.slice(0, 8)}  0\\.\\d\\d  some  \\(rolled back\\)$`, 'm'))
})

await t.test(
  'a moment without changes, an unknown service and a wrong file are said',
  async (t) => {
    const { stderr } = await cs('blame attic --at 2020-01-01T00:00:00Z')
    t.match(stderr, '/sys/services/attic does not exist, so the ranking cannot use the call graph.')
    t.match(stderr, 'No change took effect between 2019-12-31')
    for (const [file, wrong] of [
      ['broken.json', 'series[0].samples[0] must be'],
      ['shop.yaml', 'contains no samples'],
    ] as const) {
      const { exit, json } = await cs(`blame shop --samples ${file} --json`)
      t.equal(exit, 2)
      t.match(json.error, { code: 'INPUT_INVALID', message: wrong })
    }
  },
)
