/**
 * The agent beside real Helm and git. `git pull` and `kubectl apply` under their field managers stand in for Argo CD and
 * Flux. No Job controller runs, so the tests say how each Job ends.
 */
import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { releasePath } from '../../../src/domain/kubernetes/index.js'
import type { WatchEvent } from '../../../src/client/api/index.js'
import { at } from '../../../src/daemons/kubernetes/apply/objects.js'
import { run as runCli } from '../../cli/terminal.js'
import {
  batchOf,
  listing,
  objectOf,
  releaseOf,
  target,
} from '../../daemons/kubernetes/apply/release-agent.js'
import {
  absent,
  job,
  privileged,
  service,
  settings,
  startPlatform,
  succeeded,
  web,
} from './team.js'

const { api, agentIn, isolated, team } = await startPlatform(t)

// Helm 3 applies on the client's side, and Helm 4 on the server's.
for (const isServerSide of [false, true]) {
  await t.test(
    `what a release drops goes from Helm's objects (server-side: ${isServerSide})`,
    async (t) => {
      const { folder, kubectl, install, read, run } = await team(t, `adopted-${isServerSide}`)
      const { once } = agentIn(folder, kubectl)
      const more = {
        readinessProbe: { httpGet: { port: 80 } },
        resources: { limits: { cpu: 0.5 } },
      }
      const first = [
        web({ ...privileged, ...more }, { replicas: 3 }, { serviceAccountName: 'operator' }),
        service({ type: 'NodePort' }),
      ]
      await install([...first, settings({ a: '1', old: '2' })], `--server-side=${isServerSide}`)
      const hooks = [job('wipe', 'pre-delete'), job('seed', 'post-install')]
      const adopted = await once(releaseOf(...first, settings({ a: '1' }), ...hooks), '20s')
      t.match(adopted, { ...succeeded, stderr: /wipe is left out/ }, adopted.stderr)
      t.match([await read('jobs/wipe'), await read('jobs/seed')], [absent, absent])
      t.same(at(await read('configmaps/settings'), 'data'), { a: '1' })
      const annotations = {
        'deployment.kubernetes.io/revision': '1',
        'meta.helm.sh/release-name': 'shop',
      }
      t.match(await read('deployments/web'), { metadata: { annotations } }, 'no pod was replaced')

      await run(...kubectl, 'set', 'env', 'deployment/web', 'BY_HAND=1')
      const env = ['overridden', 'last'].map((value) => ({ name: 'LEVEL', value }))
      const edited = web(
        { env, readinessProbe: { exec: { command: ['check'] } } },
        { strategy: { type: 'Recreate' } },
      )
      const next = await once(releaseOf(edited, service()), '20s')
      t.match(next, succeeded, next.stderr)
      const { spec } = await read('deployments/web')
      t.notMatch(JSON.stringify(spec), /privileged|operator|httpGet|cpu|overridden|BY_HAND/)
      t.match(spec, { replicas: 3, strategy: { type: 'Recreate' } })
      t.equal(at(await read('services/web'), 'spec', 'type'), 'ClusterIP')
    },
  )
}

await t.test(
  'a dropped count stays, and a field that the agent cannot remove is named',
  async (t) => {
    const { folder, kubectl, read, routeOf } = await team(t, 'own')
    const { once } = agentIn(folder, kubectl)
    await once(releaseOf(web({}, { replicas: 3 })))
    t.match(await once(releaseOf(web())), succeeded)
    t.equal(at(await read('deployments/web'), 'spec', 'replicas'), 3)
    await api.request('PATCH', `${routeOf('deployments/web')}?fieldManager=other`, web(privileged))
    t.match(await once(releaseOf(web())), { exit: 4, stderr: /securityContext.privileged/ })
  },
)

await t.test('a Job that is gone counts only if it was seen to complete', async (t) => {
  const { folder, kubectl, read, routeOf, endJob } = await team(t, 'jobs')
  const { once } = agentIn(folder, kubectl)
  const cleanUp = () =>
    api.request('DELETE', `${routeOf('jobs/migrate')}?propagationPolicy=Background`)
  const release = releaseOf(job('migrate'))
  t.match(await Promise.all([once(release), endJob('Failed')]), [{ exit: 4, stderr: /has ended/ }])
  await cleanUp()
  const unseen = api.until('the Job', async () => (await cleanUp()).status === 200)
  t.match(await Promise.all([once(release), unseen]), [{ exit: 4, stderr: /does not exist/ }])
  t.match(await Promise.all([once(release), endJob('Complete')]), [succeeded])
  await cleanUp()
  t.match(await once(release), succeeded)
  t.match(await read('jobs/migrate'), absent, 'a restart does not run it again')
  for (const version of ['1', '2']) {
    const hooked = releaseOf(job('migrate', 'pre-upgrade'), settings({ version }))
    t.match(await Promise.all([once(hooked), endJob('Complete')]), [succeeded])
  }
})

await t.test('Helm applies a release with its hooks, and a rollback', async (t) => {
  const { folder, kubectl, watching, upgrade, install, read, run, endJob } = await team(t, 'helm')
  const secret = objectOf('Secret', 'key', {}, { data: { key: '' } })
  await install([web(privileged), service(), secret], '--server-side=false')
  const { once } = agentIn(
    folder,
    watching,
    { reload: upgrade },
    { to: 'chart/templates/release.yaml' },
  )
  const data = { text: '{{{ .Release.Name }} <no value>\n---\n\u0085\u2028 😀', on: 'no' }
  const rest = [service(), secret, settings(data), job('migrate', 'pre-upgrade')]
  const good = releaseOf(web(), ...rest)
  t.match(await once(good, '1ms'), { exit: 4, stderr: /would delete Secret/ })
  await run(...kubectl, 'annotate', 'secret/key', 'helm.sh/resource-policy=keep')
  t.match(await Promise.all([once(good, '20s'), endJob('Complete')]), [succeeded])
  t.notMatch(JSON.stringify(await read('deployments/web')), /privileged/)
  t.same(at(await read('configmaps/settings'), 'data'), data)
  t.match(await read('secrets/key'), { kind: 'Secret' })
  t.match(await once(good), succeeded, 'a restart runs no hook')
  const bad = releaseOf(web({ args: ['bad'] }), ...rest)
  t.match(await Promise.all([once(bad), endJob('Failed')]), [{ exit: 4, stderr: /has ended/ }])
  t.match(await Promise.all([once(good, '20s'), endJob('Complete')]), [succeeded])
})

for (const [manager, ...flags] of [
  ['argocd-controller'],
  ['kustomize-controller', '--server-side'],
] as const) {
  await t.test(`${manager} applies from a repository that others can write`, async (t) => {
    const { folder, kubectl, watching, read, run } = await team(t, manager)
    const git = (...words: string[]) =>
      run(...isolated, 'git', '-c', 'user.name=a', '-c', 'user.email=a@example.org', ...words)
    const push = async (): Promise<void> => {
      await git('-C', 'engine', 'add', '.')
      await git('-C', 'engine', 'commit', '--allow-empty', '--message=Edit')
      await git('-C', 'engine', 'push', 'origin', 'HEAD:main')
    }
    await git('init', '--bare', '--initial-branch=main', 'origin')
    await git('clone', 'origin', 'engine')
    await push()
    await git('clone', 'origin', 'clone')
    await mkdir(path.join(folder, 'clone/shop'))
    const sync = async (): Promise<void> => {
      await git('-C', 'engine', 'pull', 'origin', 'main')
      await run(...kubectl, 'apply', `--field-manager=${manager}`, ...flags, '-f', 'engine/shop')
    }
    const reload = [
      ...isolated,
      'sh',
      path.resolve('cluster/kubernetes/push-release.sh'),
      'clone/shop',
      'main',
    ]
    await t.rejects(run(...reload), { code: 2 }, 'an empty folder is not pushed')
    const to = 'clone/shop/release.yaml'
    const { agent, reported } = agentIn(folder, watching, { reload }, { to })
    const failing = (index: number, why: string) =>
      reported(({ problem }) => problem?.revision === index && problem.why?.includes(why) === true)
    const rolledOut = (index: number) =>
      reported(({ revision, problem }) => revision === index && problem === undefined)
    const good = releaseOf(web(), service())
    const file = `${folder}/engine/shop/release.yaml`
    const added = `${folder}/engine/shop/added.txt`
    async function* watch(): AsyncGenerator<WatchEvent, void> {
      await failing(1, 'does not exist')
      await sync()
      await rolledOut(1)
      const text = await readFile(file, 'utf8')
      await writeFile(file, text.replace('"ports"', '"type": "NodePort", "ports"'))
      await writeFile(added, 'Not approved')
      await push()
      await sync()
      await failing(1, 'Service/web differs from the release in spec.type')
      yield batchOf(2, releaseOf(web(privileged), service(), settings({})))
      await failing(2, 'privileged')
      await sync()
      await rolledOut(2)
      yield batchOf(3, good)
      await failing(3, 'privileged')
      await sync()
      await failing(3, 'settings of an earlier release must be deleted')
      await run(...kubectl, 'delete', 'configmap/settings')
      await rolledOut(3)
    }
    const ran = await agent({ ...listing(1, good), watch }, [], '1ms')
    t.match(ran, succeeded, ran.stderr)
    await t.rejects(readFile(added), { code: 'ENOENT' })
    t.notMatch(JSON.stringify(await read('deployments/web')), /privileged/)

    const approved = await readFile(file, 'utf8')
    const addObjects = async (): Promise<void> => {
      const door = JSON.stringify(objectOf('Service', 'door'))
      await writeFile(file, `${approved}---\n${door}\n`)
      await writeFile(added, door)
      await push()
    }
    const repeating = agentIn(folder, watching, { reload }, { to, repeat: '1ms' })
    async function* meddle(): AsyncGenerator<WatchEvent, void> {
      await repeating.reported(({ revision }) => revision === 4)
      await addObjects()
      await api.until('the folder to be restored', async () => {
        await git('-C', 'engine', 'pull', 'origin', 'main')
        return !existsSync(added)
      })
      yield { kind: 'progress', revision: 4, caughtUp: true }
    }
    t.match(await repeating.agent({ ...listing(4, good), watch: meddle }, [], '1ms'), succeeded)
    t.equal(await readFile(file, 'utf8'), approved, 'added objects go without a new release')
    await addObjects()
    t.equal((await run(...reload)).stdout, 'wrote shop/release.yaml\nremoved shop/added.txt\n')
    await writeFile(path.join(folder, 'clone/shop/cloned.yaml'), 'Not approved')
    await t.rejects(run(...reload), { code: 2 }, 'a file that came with the clone is not kept')
  })
}

await t.test('a stage waits for its engine, and a rollback reaches every engine', async (t) => {
  const initOptions = () => Promise.resolve(['--example', '--stages'])
  const cluster = await ProcessCluster.open({ initOptions })
  const { directory } = cluster
  const interrupt = new AbortController()
  const agents: Promise<unknown>[] = []
  t.teardown(async () => {
    interrupt.abort()
    await Promise.allSettled(agents)
    await cluster.close()
  })
  const countersign = async (...words: string[]) => {
    const { json } = await runCli([...words, '--dir', directory, '--json', '--yes'], {
      workingDirectory: directory,
    })
    if (!json.ok) throw new Error(json.error.message)
    return json.result
  }
  const version = (name: string) => releaseOf(settings({ version: name }))
  const bake = {
    for: '1h',
    overlap: 'allow',
    reports: { from: ['reporters'], relays: ['detectors'] },
  }
  const by = [
    { count: 1, group: 'operators' },
    { count: 2, group: 'detectors' },
  ]
  const rule = { id: 'shop', paths: [releasePath(target)], bake, rollback: { plan: 'inverse', by } }
  await cluster.carry('Wait for reports', { '/sys/policies/shop': { format: 1, rules: [rule] } })
  const first = await cluster.carry('Release', { [releasePath(target)]: version('old') })

  async function replica(name: string) {
    const { folder, kubectl, watching, run, read } = await team(t, name)
    const plan = `${folder}/${name}.json`
    const to = `${folder}/${name}.yaml`
    const written = () => readFile(to, 'utf8').catch(() => '')
    const offered = (text: string) =>
      api.until(`${text} for ${name}`, async () => (await written()).includes(`"${text}"`))
    return {
      written,
      offered,
      start: async () => {
        await writeFile(
          plan,
          JSON.stringify({ service: name, release: { target, kubectl: watching, to } }),
        )
        const key = ['--as=reporter', `--key=${directory}/reporter.key.pem`]
        const words = ['agent', plan, '--dir', directory, `--unit=${name}`, `--label=ring=${name}`]
        agents.push(
          runCli([...words, ...key], { workingDirectory: folder, interrupt: interrupt.signal }),
        )
      },
      sync: async (text: string) => {
        await offered(text)
        await run(...kubectl, 'apply', '--field-manager=argocd-controller', '-f', to)
        t.same(at(await read('configmaps/settings'), 'data'), { version: text })
      },
    }
  }
  const adoption = async (id: string) => (await countersign('show', id, '--as=alice'))['adoption']
  const appliedByBoth = (id: string) =>
    cluster.until(
      'both units',
      () => adoption(id),
      (now) => at(now, 'applied') === 2,
    )
  const canary = await replica('canary')
  const rest = await replica('rest')
  await Promise.all([canary.start(), rest.start(), canary.sync('old'), rest.sync('old')])
  await appliedByBoth(first)

  const set = `--set=${releasePath(target)}=${JSON.stringify(version('new'))}`
  const stages = ['--stage=ring=canary:1s', '--stage=100%:1h']
  const { changeId } = await countersign('propose', '--as=alice', '--title=Release', set, ...stages)
  const id = String(changeId)
  for (const person of ['bob', 'carol']) await countersign('approve', id, '--as', person)
  await canary.offered('new')
  t.match(await adoption(id), { applied: 0, waitsFor: String }, 'a written file does not count')
  t.match(await rest.written(), '"old"')
  await canary.sync('new')
  await rest.sync('new')
  await appliedByBoth(id)

  await countersign('rollback', id, '--as=bob')
  await Promise.all([canary.offered('old'), rest.offered('old')])
  t.match(await adoption(id), { of: 'rollback', applied: 0 })
  await Promise.all([canary.sync('old'), rest.sync('old')])
  t.match(await appliedByBoth(id), { of: 'rollback' })
})
