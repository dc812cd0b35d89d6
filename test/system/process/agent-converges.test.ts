// @slow
/** Agents whose program refuses a value only when it loads its file. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { run } from '../../cli/terminal.js'
import { startProgram } from '../../support/started-program.js'

t.setTimeout(400_000)
const cwd = t.testdir({
  // The program runs while its file `.up` exists, and notes each file that it has loaded.
  'reload.sh': 'test -e $1.up && ! grep -q typo $1.conf && cat $1.conf >>$1.loaded',
  'rule.yaml': `format: 1
rules:
  - id: live
    paths: [/live/**]
    propose: {groups: [operators]}
    need: [{count: 2, group: operators}]
    bake: {for: 15m, overlap: allow}
    rollback: {plan: inverse, by: [{count: 1, group: operators}]}`,
})
const [host = ''] = loopbackHosts(1)
const variables = { PATH: process.env['PATH'] ?? '' }
const at = (name: string): string => path.join(cwd, name)
const read = (name: string): string => (existsSync(at(name)) ? readFileSync(at(name), 'utf8') : '')
const start = (t: Test, line: string) => startProgram(t, line.split(' '), { cwd, variables })
const how = { timeout: 100_000 }

async function countersign(line: string) {
  const ran = await run([...line.split(' '), '--timeout=2m'], { workingDirectory: cwd })
  if (ran.exit !== 0) throw new Error(ran.stdout + ran.stderr)
  return ran
}

async function change(edits: string): Promise<string> {
  const { json } = await countersign(`propose ${edits} --title=Set --as=alice --yes --json`)
  const id = String(json.result['changeId'])
  for (const who of ['bob', 'carol']) await countersign(`approve ${id} --as=${who} --yes`)
  return id
}

async function reported(id: string, text: string): Promise<void> {
  while (!(await countersign(`show ${id} --as=alice`)).stdout.includes(text)) await delay(100)
}

async function loads(replica: string, text: string): Promise<void> {
  while (!read(`${replica}.loaded`).endsWith(`${text}\n`)) await delay(50)
}

function agent(t: Test, replica: string, options = '', fields: object = {}) {
  const service = replica.replace(/-\d$/, '')
  writeFileSync(
    at(`${replica}.template`),
    `{{ /live/${service}/size }} {{ /live/${service}/mode }}\n`,
  )
  const files = [{ template: `${replica}.template`, to: `${replica}.conf` }]
  const plan = { service, files, reload: ['sh', 'reload.sh', replica], ...fields }
  writeFileSync(at(`${replica}.json`), JSON.stringify(plan))
  return start(t, `agent ${replica}.json --unit=${replica} --as=alice ${options}`.trim())
}

await countersign(`init --example --node=node-1=${host}`)
await start(t, 'node').printed('"msg":"serving"')
await change('--set-file=/sys/policies/live=rule.yaml')

for (const service of ['probed', 'unprobed']) {
  await t.test(`a rollback to values that it has never tried: ${service}`, how, async (t) => {
    const set = `--set=/live/${service}`
    const replica = `${service}-1`
    await change(`${set}/size=small ${set}/mode=fast`)
    await change(`${set}/size=typo`)
    await change(`${set}/size=second-typo`)
    const fix = await change(`${set}/size=large`)
    writeFileSync(at(`${replica}.up`), '')
    agent(t, replica, '', service === 'probed' ? { health: ['true'] } : {})
    await reported(fix, '1 of 1')
    await countersign(`rollback ${fix} --as=alice --yes`)
    await loads(replica, 'small fast')
    await change(`${set}/mode=safe`)
    await loads(replica, 'small safe')
    t.equal(
      read(`${replica}.loaded`).split('large').length,
      2,
      'the rolled-back value is not loaded again',
    )
  })
}

await t.test(
  'a program that is down gets the files of the rollback, and no older ones',
  how,
  async (t) => {
    await change('--set=/live/down/size=small --set=/live/down/mode=fast')
    await change('--set=/live/down/size=medium')
    const last = await change('--set=/live/down/size=large')
    writeFileSync(at('down-1.up'), '')
    agent(t, 'down-1')
    await reported(last, '1 of 1')
    rmSync(at('down-1.up'))
    await countersign(`rollback ${last} --as=alice --yes`)
    await reported(last, 'the reload command')
    t.equal(read('down-1.conf'), 'medium fast\n')
    writeFileSync(at('down-1.up'), '')
    await loads('down-1', 'medium fast')
    t.equal(read('down-1.loaded'), 'large fast\nmedium fast\n')
  },
)

await t.test('a new replica starts without what a running one has rejected', how, async (t) => {
  await change('--set=/live/web/size=small --set=/live/web/mode=fast')
  writeFileSync(at('web-1.up'), '')
  agent(t, 'web-1')
  await loads('web-1', 'small fast')
  for (const size of ['typo', 'another-typo'])
    await reported(await change(`--set=/live/web/size=${size}`), 'web-1 refused')
  await reported(await change('--set=/live/web/mode=safe'), 'written on 1 of 1')

  t.equal(await agent(t, 'web-2', '--once --no-reload').ended, 0)
  t.equal(read('web-2.conf'), 'small safe\n', 'before its program starts')
  await agent(t, 'web-3').printed('RELOAD_FAILED')
  writeFileSync(at('web-3.up'), '')
  await loads('web-3', 'small safe')
  await change('--set=/live/web/size=large')
  await loads('web-3', 'large safe')
})
