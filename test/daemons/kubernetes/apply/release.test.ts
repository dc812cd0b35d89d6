// @slow
/** `countersign agent` with a plan for a release, and a script in the place of kubectl. */
import { readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { CountersignError } from '../../../../src/base/errors.js'
import type { WatchEvent } from '../../../../src/client/api/index.js'
import { batchOf, listing, objectOf, releaseAgents, releaseOf } from './release-agent.js'

const agentIn = await releaseAgents(t.testdir())
const script = await readFile('test/daemons/kubernetes/apply/fake-kubectl.mjs')

interface Call {
  readonly verb: string
  readonly keys: readonly string[]
  readonly words: readonly string[]
}

function shop(t: Test, more = {}, engine = {}) {
  const folder = t.testdir({ 'kubectl.mjs': script, calls: '' })
  const read = (name: string) => readFile(path.join(folder, name), 'utf8')
  const calls = async (): Promise<Call[]> =>
    (await read('calls'))
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as Call)
  const objects = async () => JSON.parse(await read('objects.json')) as Record<string, object>
  return {
    ...agentIn(folder, [process.execPath, 'kubectl.mjs', '--context=eu'], more, engine),
    folder,
    calls,
    objects,
    read,
    hold: (held: object) => writeFile(path.join(folder, 'objects.json'), JSON.stringify(held)),
    keys: async () => Object.keys(await objects()).sort(),
    called: async (verb: string, key: string): Promise<void> => {
      while (!(await calls()).some((one) => one.verb === verb && one.keys.includes(key))) {
        await delay(20)
      }
    },
  }
}

const faked = (fake: string) => ({ labels: { fake } })
const deployment = (name: string, fake = 'ready') =>
  objectOf('Deployment.apps', name, faked(fake), { spec: { replicas: 1 } })
const settings = (name: string, fake = 'ready') => objectOf('ConfigMap', name, faked(fake))
const good = releaseOf(deployment('web'))

await t.test('it applies in steps, never a Secret, and nothing through arguments', async (t) => {
  const { once, calls, objects } = shop(t)
  const secret = objectOf('Secret', 'key', {}, { data: { key: '' } })
  const ran = await once(
    releaseOf(deployment('web'), secret, settings('--all'), objectOf('Namespace', 'shop')),
  )
  t.equal(ran.exit, 0, ran.stderr)
  t.match(ran.stdout, /rolled out the release of prod\/shop/)
  const all = await calls()
  t.same(
    all.map(({ verb, keys }) => [verb, ...keys].join(' ')),
    [
      ...['Namespace/shop', 'ConfigMap/--all', 'Deployment/web'].flatMap((key) => [
        `get ${key}`,
        `apply ${key}`,
      ]),
      'get Deployment/web ConfigMap/--all Namespace/shop',
    ],
  )
  t.equal(
    all[1]?.words.join(' '),
    '--context=eu apply --server-side --force-conflicts --field-manager=countersign --filename=-',
  )
  t.match((await objects())['Deployment/web'], {
    metadata: { annotations: { 'countersign/target': 'prod/shop' } },
  })
})

await t.test('it removes only what it applied, and nothing that holds data', async (t) => {
  const { once, keys, objects, folder } = shop(t)
  const kept = [
    objectOf('PersistentVolumeClaim', 'data'),
    objectOf('Database.example.org', 'db', { annotations: { 'helm.sh/resource-policy': 'keep' } }),
  ]
  await once(releaseOf(settings('same'), settings('old'), settings('moved'), ...kept))
  const moved = objectOf('ConfigMap', 'moved', { annotations: { 'countersign/target': 'other' } })
  const more = { 'ConfigMap/moved': moved, 'ConfigMap/by-hand': settings('by-hand') }
  await writeFile(
    path.join(folder, 'objects.json'),
    JSON.stringify({ ...(await objects()), ...more }),
  )
  const ran = await once(releaseOf(objectOf('ConfigMap', 'same', { namespace: 'shop' })))
  t.same(ran.stdout.match(/^deleted .*/gm), ['deleted ConfigMap/shop/old'])
  t.match(ran.stderr, /PersistentVolumeClaim\/shop\/data is not in the release, but may hold data/)
  t.same(await keys(), [
    'ConfigMap/by-hand',
    'ConfigMap/moved',
    'ConfigMap/same',
    'Database/db',
    'PersistentVolumeClaim/data',
  ])
})

await t.test('a denial is tried again, and workloads wait for their ConfigMaps', async (t) => {
  const { once, calls } = shop(t)
  const ran = await once(releaseOf(deployment('web'), settings('a', 'denied-twice')))
  t.equal(ran.exit, 0, ran.stderr)
  t.same(
    (await calls()).flatMap(({ verb, keys }) => (verb === 'apply' ? keys : [])),
    ['ConfigMap/a', 'ConfigMap/a', 'ConfigMap/a', 'Deployment/web'],
  )
})

await t.test('a lasting denial is reported, and the last release is not applied', async (t) => {
  const { once, reports, calls } = shop(t)
  await once(good)
  const ran = await once(releaseOf(deployment('cart', 'denied')), '1ms')
  t.equal(ran.exit, 4)
  t.match(ran.stderr, /ROLLOUT_FAILED/)
  const why =
    'kubectl apply failed with exit code 1: Error from server (Forbidden): Deployment/cart is denied'
  t.same(reports.at(-1)?.problem, { kind: 'refused', revision: 102, why })
  t.match(reports.at(-1), { revision: 101, presence: undefined })
  t.match((await calls()).slice(4), { length: 1, 0: { keys: ['Deployment/cart'] } })
})

await t.test('a rollout that takes too long is failing, and nothing is removed', async (t) => {
  const { once, reports, keys } = shop(t)
  await once(good)
  t.equal((await once(releaseOf(deployment('cart', 'never-ready')), '1ms')).exit, 4)
  const why = 'Deployment.apps/cart has 0 of 1 pods available'
  t.same(reports.at(-1)?.problem, { kind: 'failing', revision: 102, why })
  t.same(await keys(), ['Deployment/cart', 'Deployment/web'])
})

for (const fake of ['never-ready', 'hangs']) {
  await t.test(`a rollback interrupts a release that ${fake}`, async (t) => {
    const { agent, reported, reports, called, keys } = shop(t)
    async function* watch(): AsyncGenerator<WatchEvent, void> {
      await reported(({ revision }) => revision === 1)
      yield batchOf(2, releaseOf(settings('new'), deployment('cart', fake)))
      await called('apply', 'Deployment/cart')
      yield batchOf(3, good)
      await reported(({ revision }) => revision === 3)
    }
    const ran = await agent({ ...listing(1, good), watch }, ['--unit', 'eu'])
    t.equal(ran.exit, 0, ran.stderr)
    t.same(await keys(), ['Deployment/web'])
    t.notOk(reports.some(({ revision, problem }) => revision === 2 || problem !== undefined))
    t.match(reports.at(-1), { unit: 'eu', reads: ['/deployments/prod/shop/release'] })
  })
}

await t.test('without a release nothing is deleted, and it says what keeps running', async (t) => {
  const { once, reports, keys, folder } = shop(t)
  t.match(await once(null), { exit: 0, stdout: /prod\/shop has no release/ })
  await once(good)
  t.equal((await once(null)).exit, 4)
  const why = /last one keeps running. Approve another, or delete Deployment.apps\/shop\/web$/
  t.match(reports.at(-1), { revision: 102, problem: { kind: 'refused', revision: 103, why } })
  t.same(await keys(), ['Deployment/web'])
  await writeFile(path.join(folder, 'objects.json'), '{}')
  t.equal((await once(null)).exit, 0)
})

await t.test('a release that may be outdated is not applied', async (t) => {
  const { agent, once, calls } = shop(t)
  await once(good)
  const away = { list: () => Promise.reject(new CountersignError('UNREACHABLE', 'no answer')) }
  for (const client of [away, listing(50, releaseOf(deployment('older')))]) {
    t.match(await agent(client, ['--once']), { exit: 4, stderr: /no node has confirmed/ })
  }
  t.match(await agent(listing(200, good), ['--no-reload']), { stderr: /--no-reload is for files/ })
  t.equal((await calls()).length, 3)
})

await t.test('what was missed in an outage is applied in one step', async (t) => {
  const { agent, reported, calls } = shop(t)
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    await reported(({ revision }) => revision === 1)
    yield { kind: 'started', revision: 1, address: '' }
    yield* [batchOf(2, releaseOf(deployment('bad'))), batchOf(3, good)]
    yield { kind: 'progress', revision: 3, caughtUp: true }
    await reported(({ revision }) => revision === 3)
  }
  const ran = await agent({ ...listing(1, good), watch }, [])
  t.equal(ran.stdout.match(/applying/g)?.length, 1)
  t.equal((await calls()).length, 3)
})

await t.test('a failed health command counts against the release that rolled out', async (t) => {
  const { agent, reported, reports } = shop(t, {
    health: [process.execPath, '-e', 'process.exit(7)'],
  })
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    yield batchOf(2, good)
    await reported(({ problem }) => problem !== undefined)
  }
  await agent({ ...listing(1, releaseOf(deployment('web', 'never-ready'))), watch }, [])
  const why = 'the health command failed with exit code 7'
  t.same(reports.at(-1)?.problem, { kind: 'failing', revision: 2, why })
})

await t.test('a missing kubectl is named', async (t) => {
  const ran = await agentIn(t.testdir(), ['./no-kubectl']).once(good, '1ms')
  t.match(ran, { exit: 4, stderr: /kubectl apply could not be started \(.*ENOENT\)/ })
})

const hook = objectOf('Job.batch', 'migrate', {
  annotations: { 'helm.sh/hook': 'pre-install,pre-upgrade' },
})
const toFile = { to: 'release.yaml' }

await t.test('a hook is not applied over a run that cannot be read', async (t) => {
  const { once, calls, folder } = shop(t)
  await writeFile(path.join(folder, 'unreadable'), '')
  t.equal((await once(releaseOf(hook), '1ms')).exit, 4)
  t.notOk((await calls()).some(({ verb }) => verb === 'apply'))
})

await t.test('the running hook of another target is not deleted', async (t) => {
  const { once, calls, hold } = shop(t)
  const annotations = { 'countersign/target': 'other', 'countersign/digest': '1' }
  await hold({ 'Job/migrate': objectOf('Job.batch', 'migrate', { annotations }) })
  t.match(await once(releaseOf(hook), '1ms'), { exit: 4, stderr: /another target/ })
  t.notOk((await calls()).some(({ verb }) => verb !== 'get'))
})

await t.test('an engine gets no first release while its Secrets cannot be checked', async (t) => {
  const own = shop(t, {}, toFile)
  const forbid = (): Promise<void> => writeFile(path.join(own.folder, 'no-secrets'), '')
  const withSecret = (name: string) => releaseOf(settings(name), objectOf('Secret', 'key'))
  await forbid()
  t.match(await own.once(withSecret('one'), '1ms'), { exit: 4, stderr: /would keep Secret.*key/ })
  await t.rejects(own.read(toFile.to), { code: 'ENOENT' })
  await rm(path.join(own.folder, 'no-secrets'))
  await own.once(withSecret('one'), '1ms')
  await sync(own, '1', {})
  t.match(await own.once(withSecret('one'), '1ms'), { exit: 0 })
  await forbid()
  await own.once(withSecret('two'), '1ms')
  t.match(await own.read(toFile.to), '"two"', 'a later release does not wait for the right')
})

/** Stands in for an engine that applies each object of the file, and gives it this identity and state. */
async function sync(
  { read, hold }: ReturnType<typeof shop>,
  uid: string,
  state: object,
): Promise<void> {
  const documents = (await read(toFile.to)).split(/^---\n#.*/m).slice(1)
  const entries = documents.map((text) => {
    const one = JSON.parse(text) as { kind: string; metadata: { name: string } }
    return [
      `${one.kind}/${one.metadata.name}`,
      { ...one, metadata: { ...one.metadata, uid }, ...state },
    ] as const
  })
  await hold(Object.fromEntries(entries))
}

await t.test('a hook that an engine only annotates has not run again', async (t) => {
  const team = shop(t, {}, toFile)
  const complete = { status: { conditions: [{ type: 'Complete', status: 'True' }] } }
  const first = releaseOf(hook)
  const second = releaseOf(hook, settings('a'))
  await team.once(first, '1ms')
  await sync(team, 'first', complete)
  t.equal((await team.once(first, '1ms')).exit, 0)
  await team.once(second, '1ms')
  await sync(team, 'first', complete)
  t.match(await team.once(second, '1ms'), { exit: 4, stderr: /has not run again/ })
  await sync(team, 'second', complete)
  t.equal((await team.once(second, '1ms')).exit, 0)
})

await t.test('a rollback does not wait for a Pod that no engine runs again', async (t) => {
  const team = shop(t, {}, toFile)
  const pod = { ...hook, apiVersion: 'v1', kind: 'Pod' }
  const first = releaseOf(pod)
  const second = releaseOf(pod, settings('a'))
  for (const [release, uid] of [
    [first, '1'],
    [second, '2'],
    [first, '2'],
  ] as const) {
    await team.once(release, '1ms')
    await sync(team, uid, { status: { phase: 'Succeeded' } })
    const { exit, stderr } = await team.once(release, '1ms')
    t.equal(exit, 0, stderr)
  }
})

await t.test('naming the engine leaves a release that has rolled out as it is', async (t) => {
  const engine: Record<string, string> = { ...toFile }
  const team = shop(t, {}, engine)
  const release = releaseOf(hook, settings('a'))
  await team.once(release, '1ms')
  await sync(team, 'first', { status: { conditions: [{ type: 'Complete', status: 'True' }] } })
  await team.once(release, '1ms')
  const before = await team.read(toFile.to)
  await rm(path.join(team.folder, toFile.to))
  Object.assign(engine, { engine: 'argocd', repeat: '1m' })
  t.equal((await team.once(release, '1ms')).exit, 0)
  t.equal(await team.read(toFile.to), before)
})

await t.test('a Job that somebody suspends has not completed', async (t) => {
  const team = shop(t, {}, toFile)
  const release = releaseOf(objectOf('Job.batch', 'migrate'))
  await team.once(release, '1ms')
  await sync(team, 'first', { spec: { suspend: true } })
  t.match(await team.once(release, '1ms'), { exit: 4, stderr: /has not completed/ })
})

await t.test('a first release is not rolled back while an engine can still apply it', async (t) => {
  const { once, folder } = shop(t, {}, toFile)
  await once(good, '1ms')
  t.match(await once(null), { exit: 4, stderr: /can still apply/ })
  await rm(path.join(folder, toFile.to))
  t.equal((await once(null)).exit, 0)
})

await t.test('a Secret that Argo CD tracks by a label is not left to be pruned', async (t) => {
  const { once, hold, read } = shop(t, {}, toFile)
  const managedFields = [{ manager: 'argocd-controller' }]
  await hold({ 'Secret/key': objectOf('Secret', 'key', { managedFields }) })
  const release = releaseOf(settings('a'), objectOf('Secret', 'key'))
  t.match(await once(release, '1ms'), { exit: 4, stderr: /Prune=false/ })
  await t.rejects(read(toFile.to), { code: 'ENOENT' })
})

await t.test('repeat needs an engine', async (t) => {
  t.match(await shop(t, {}, { repeat: '1m' }).once(good), { exit: 2, stderr: /needs release.to/ })
})
