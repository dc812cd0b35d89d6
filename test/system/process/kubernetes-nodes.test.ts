// @slow
/** The recipes for nodes on Kubernetes and for backups, with names that pods resolve and laptops do not. */
import { copyFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { readManifests } from '../../../cluster/testing/harness/admission-webhook.js'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { listOf, membersOf } from '../../../src/base/unknown-json.js'
import { openConfig } from '../../../src/client/library/index.js'
import { balancer } from '../../support/balancer.js'
import { readRepositoryFile } from '../../support/repository.js'
import { openHomes, wordsOf, type Started } from './homes.js'

interface Container {
  readonly args: readonly string[]
  readonly env: readonly { readonly name: string; readonly value: string }[]
}

function containerOf(file: string, kind: string, ...above: readonly string[]): Container {
  const manifest = readManifests(file, '').find((one) => one.kind === kind)
  const names = [...above, 'spec', 'template', 'spec', 'containers']
  return listOf(
    names.reduce<unknown>((part, name) => membersOf(part)[name], manifest),
  )[0] as Container
}

const manual = ['kubernetes-nodes', 'backup']
  .map((page) => readRepositoryFile(`docs/operating/${page}.md`))
  .join('')
  .replaceAll('\\\n', '')
const typed = (command: string): string =>
  new RegExp(`^countersign (${command} .*)`, 'm').exec(manual)?.[1] ?? ''

const homes = await openHomes(t)
const at = (who: string, ...names: string[]): string => path.join(homes.folderOf(who), ...names)
const hosts = loopbackHosts(3)
const names = hosts.map((_, n) => `countersign-${n}.countersign.countersign.svc`)

/** Returns the variables of a process that resolves only these names, and asks no DNS server. */
function resolving(known: readonly string[]): NodeJS.ProcessEnv {
  const file = at('dns', `${known.length}.cjs`)
  writeFileSync(
    file,
    `const dns = require('node:dns')
const table = ${JSON.stringify(Object.fromEntries(known.map((name, n) => [name, hosts[n]])))}
dns.promises.lookup = async (name, options) => {
  const address = /^127\\./.test(name) ? name : table[name]
  if (!address) throw Object.assign(new Error('ENOTFOUND ' + name), { code: 'ENOTFOUND' })
  return options?.all ? [{ address, family: 4 }] : { address, family: 4 }
}
dns.promises.Resolver.prototype.resolveTxt = async () => []
dns.lookup = (name, options, done = options) =>
  dns.promises.lookup(name, options).then((found) => done(null, found.address ?? found, 4), done)
`,
  )
  return { NODE_OPTIONS: `--require ${file}` }
}
const inside = resolving(names)
const outside = resolving([])

const laptop = (line: string, who = 'team', variables = {}): Started =>
  homes.start(who, wordsOf(`--yes --timeout 60s ${line}`), { ...outside, ...variables })

async function done({ ended }: Started): Promise<string> {
  const { code, text } = await ended
  if (code !== 0) throw new Error(text)
  return text
}

async function approve(proposing: Started, pattern = /\b([0-9a-f]{8,32}) +OPEN/): Promise<string> {
  const id = await proposing.says(pattern)
  for (const who of ['bob', 'carol']) await done(laptop(`approve ${id} --as ${who}`))
  return done(proposing)
}

async function startNodes(id: string): Promise<readonly Started[]> {
  const { env } = containerOf('countersign.yaml', 'StatefulSet')
  const variables = {
    ...inside,
    ...Object.fromEntries(env.map(({ name, value }) => [name, value])),
    COUNTERSIGN_ADVERTISE_PAGE: /COUNTERSIGN_ADVERTISE_PAGE=(\S+)/.exec(manual)?.[1],
  }
  const started = hosts.map((_, n) =>
    homes.start(
      'team',
      wordsOf(`node --config .countersign/nodes/${id}-${n}/node.json`),
      variables,
    ),
  )
  await Promise.all(started.map((node) => node.says(/serving/)))
  for (const host of hosts) {
    const get = (route: string) => fetch(`http://${host}:7300/${route}`)
    while (!(await get('readyz')).ok || !(await get('tlog/checkpoint')).ok) await delay(50)
    while ((await (await get('status')).text()).includes('"clientAddress":null')) await delay(50)
  }
  return started
}

// The nodes share this machine, so each listens only at its own name.
await done(
  laptop(
    typed('init --genesis-file').replace(
      '--genesis-file founding.yaml --listen 0.0.0.0',
      '--example',
    ),
  ),
)
const nodes = await startNodes('countersign')
const ports = hosts.map((host) => `${host}:7200`)
const { address: balanced } = await balancer(t, ports)
const { address: forwarded } = await balancer(t, ports.slice(0, 1))
const allAnswer = /(countersign-\d\S+:7200 +(leader|follower).*\n.*){3}/

await t.test('a laptop is told what it lacks', async (t) => {
  for (const [line, advice] of [
    ['status', 'resolve only inside Kubernetes. Add --via'],
    [`status --via ${hosts[0] ?? ''}:7201`, 'but nothing answers at'],
    [`status --via ${hosts[0] ?? ''}:7300`, 'opens no tunnel'],
    ['status --via https://shop', '--via must be host:port'],
    ['status', 'Add --via'],
  ] as const)
    t.match((await laptop(line).ended).text, advice, line)
})

await t.test('one forwarded port of a follower serves a laptop', async (t) => {
  await done(homes.start('team', wordsOf('transfer --to countersign-1 --timeout 60s'), inside))
  t.match(await done(laptop(`status --via ${forwarded}`)), allAnswer)
  await approve(laptop('propose --set /prod/shop/MODE=calm --title Mode --as alice'))
  t.match(await done(laptop('exec /prod/shop/ -- printenv MODE')), /^calm$/m)
  t.match(await done(laptop('backup own')), 'backed up')
  t.match(await done(laptop('certificate renew')), /(, in use\n.*){3}/)
  await done(laptop('audit replay'))
  const config = await openConfig({ cluster: at('team', '.countersign'), via: forwarded })
  t.teardown(() => config.close())
  t.equal(config.get('/prod/shop/MODE'), 'calm')
})

await t.test('the gate meets a majority through that port, and links to the page', async (t) => {
  writeFileSync(at('team', 'shop.tar'), 'shop')
  const gate = laptop('gate shop.tar --for prod/shop --as pipeline')
  t.match(await approve(gate, /Proposed change (\w{8})/), 'http://localhost:7300/#/changes/')
})

await t.test('a colleague joins through the load balancer with the printed line', async (t) => {
  const invite = laptop('invite dora --group operators --as alice', 'team', {
    COUNTERSIGN_VIA: balanced,
  })
  const join = laptop(await invite.says(/(join cs1.*)\n/), 'dora')
  t.notMatch(await approve(invite), 'A passkey needs HTTPS')
  t.match(await done(join), `Later commands also reach this cluster through ${balanced}`)
  t.match(await done(laptop('status', 'dora')), allAnswer)
  await done(laptop('status --via none', 'dora', inside))
  t.match((await laptop('status', 'dora').ended).text, 'Add --via', 'and can go back')
})

function runCronJob(): Promise<string> {
  const { args } = containerOf('backup.yaml', 'CronJob', 'spec', 'jobTemplate')
  const words = args.map((word) =>
    word.replace(/\/(volume|cluster)/, (_, name: string) => at(name)),
  )
  return done(homes.start('job', [...words, '--timeout=60s'], inside))
}

await t.test('both schedules back up with a key that can change nothing', async (t) => {
  const invite = laptop(typed('invite backup'))
  const join = laptop(typed('join').replace('INVITATION', await invite.says(/join (cs1\S+)\s/)))
  await approve(invite)
  await done(join)
  for (const file of manual.match(/(?<=--from-file=)backup-key\S+/g) ?? [])
    copyFileSync(at('team', file), at('cluster', path.basename(file)))
  t.notMatch(readFileSync(at('cluster', 'cluster.json'), 'utf8'), forwarded)
  t.match(await runCronJob(), 'verified')
  t.match(await done(laptop('status')), /^last backup: (?!none)/m)

  const [, line = ''] =
    /^ExecStart=.*main\.js (.*)$/m.exec(
      readRepositoryFile('cluster/systemd/countersign-backup.service'),
    ) ?? []
  cpSync(at('team', 'backup-key'), at('host', 'var/lib/countersign-backup/cluster'), {
    recursive: true,
  })
  t.match(
    await done(laptop(line.replaceAll('/var/', 'var/'), 'host', { COUNTERSIGN_VIA: balanced })),
    'verified',
  )
  const proposed = await laptop('propose --set /prod/shop/MODE=wild --title Mode --dir backup-key')
    .ended
  t.match(proposed.text, 'AUTHOR_NOT_ALLOWED')
})

await t.test("the CronJob's backup restores the cluster, and the schedule goes on", async (t) => {
  const source = `--backup ${at('volume', 'backup')}`
  const places = names.map((name, n) => `--node node-${n}=${name}`).join(' ')
  const prepare = `restore prepare ${source} ${places} --reason Fire`
  t.match(
    (await laptop(prepare).ended).text,
    'OLD_CLUSTER_ANSWERS',
    'the laptop sees the old nodes',
  )
  for (const node of nodes) await node.kill()
  for (const line of [
    prepare,
    'restore sign --as alice',
    'restore sign --as bob',
    `restore finish ${source}`,
  ])
    await done(laptop(line))
  await startNodes('node')
  t.match(await done(laptop(`get /prod/shop/MODE --via ${balanced}`)), 'calm')
  copyFileSync(at('team', '.countersign', 'cluster.json'), at('cluster', 'cluster.json'))
  t.match(await runCronJob(), 'verified')
})
