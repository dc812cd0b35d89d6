// @slow
/** Replicas start while the first values of their service are in a stage that reaches none of them. */
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { run } from '../../cli/terminal.js'
import { openHomes, wordsOf, type Started } from './homes.js'

const host = loopbackHosts(1).join()
const homes = await openHomes(t)
const workingDirectory = homes.folderOf('team')
const at = (name: string): string => path.join(workingDirectory, name)

const start = (line: string): Started =>
  homes.start('team', wordsOf(line.replace(/(?= -- )|$/, ' --dir c --timeout 60s')))

async function countersign(line: string): Promise<string> {
  const words = [...wordsOf(line), '--dir', at('c'), '--json', '--yes', '--timeout=2m']
  const { exit, stdout, json } = await run(words, { workingDirectory })
  if (exit !== 0) throw new Error(stdout)
  return String(json.result['changeId'])
}

async function stage(edits: string): Promise<string> {
  const stages = '--stage=canary=yes:1h --stage=100%:15m'
  const id = await countersign(`propose ${edits} ${stages} --title=Set --as=alice`)
  for (const who of ['bob', 'carol']) await countersign(`approve ${id} --as=${who}`)
  return id
}

await countersign(`init --example --node=node-1=${host}`)
await homes.start('team', wordsOf('node --config c/nodes/node-1/node.json')).says(/("serving")/)
await stage('--set=/prod/mail/PORT=25 --set=/prod/chat/PORT=5222')
await stage('--set=/prod/mail/HOST=relay')

await t.test('a job gets all of them', async (t) => {
  const job = start('exec /prod/mail/ --once -- sh -c "echo $HOST:$PORT"')
  t.match(await job.ended, { code: 0, text: 'relay:25' })
})

await t.test('an init container writes them, also when it runs again', async (t) => {
  const plan = { service: 'chat', files: [{ from: '/prod/chat/', to: 'chat.env' }] }
  writeFileSync(at('plan.json'), JSON.stringify(plan))
  for (const round of ['first', 'second']) {
    const { code, text } = await start('agent plan.json --once').ended
    t.equal(code, 0, `${round} run: ${text}`)
    t.match(readFileSync(at('chat.env'), 'utf8'), 'PORT=5222')
  }
})

await t.test('an edge is not taken to be behind the files that have them', async (t) => {
  await countersign(`edge certificate ${host} --out edge`)
  const tls = '--certificate edge.pem --certificate-key edge.key.pem'
  start(`edge --http ${host}:7500 --grpc ${host}:7600 ${tls}`)
  while (!(await fetch(`http://${host}:7500/readyz`).catch(() => undefined))?.ok) await delay(100)
  const agent = start(`agent plan.json --once --address ${host}:7600`)
  t.match(await agent.ended, { code: 0, text: 'An edge has answered' })
  t.match(readFileSync(at('chat.env'), 'utf8'), 'PORT=5222')
})

await t.test('a waiting replica starts with them, and stops at their rollback', async (t) => {
  const script = 'sh -c "echo size=$SIZE.; exec sleep 600"'
  const replica = start(`exec /prod/queue/ --as alice --unit queue-1 -- ${script}`)
  await replica.says(/(Waiting for the first values)/)
  const id = await stage('--set=/prod/queue/SIZE=1')
  t.equal(await replica.says(/size=(\d*)\./), '1')
  await countersign(`rollback ${id} --as=bob`)
  await replica.says(/(were rolled back. Stopping the program)/)
  await stage('--set=/prod/queue/SIZE=2')
  await replica.says(/size=(2)\./)
})

await t.test('they stand in for an emergency that the program cannot take', async (t) => {
  await stage('--set=/prod/cache/TTL=60')
  const emergency = '--emergency --reason=Stale --set=/prod/cache/TTL=null'
  const id = await countersign(`propose ${emergency} --title=Set --as=alice`)
  await countersign(`approve ${id} --as=bob`)
  const replica = start('exec /prod/cache/ -- sh -c "echo ttl=$TTL."')
  t.match(await replica.ended, { code: 0, text: 'ttl=60.' })
})
