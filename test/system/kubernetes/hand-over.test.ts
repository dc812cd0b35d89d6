/** With the plans of the manual, no engine ends a running hook, and none keeps a rollback out. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import type { WatchEvent } from '../../../src/client/api/index.js'
import {
  kustomizeFault,
  manifestText,
} from '../../../src/daemons/kubernetes/apply/engines/manifest-text.js'
import { at } from '../../../src/daemons/kubernetes/apply/objects.js'
import type { Json, JsonObject } from '../../../src/core/signing/index.js'
import {
  batchOf,
  listing,
  objectOf,
  releaseOf,
} from '../../daemons/kubernetes/apply/release-agent.js'
import { openShop, type ManualPlan, type Shop } from './manual-plans.js'
import { kustomize, pushed, standInForArgo, standInForFlux } from './stand-in-engines.js'
import {
  absent,
  definition,
  job,
  privileged,
  service,
  settings,
  startPlatform,
  succeeded,
  web,
} from './team.js'

const platform = await startPlatform(t)
const { api } = platform
const shopWith = openShop.bind(null, platform)

const migration = (version: string, phase = 'pre'): JsonObject =>
  job('migrate', `${phase}-install,${phase}-upgrade`, { args: [version] })
const release = (version: string, ...more: readonly JsonObject[]): Json =>
  releaseOf(settings({ version }), ...more)
const good = release('good', migration('good'))
const bad = release('bad', migration('bad'))

/** Makes it a plan of release 0.3. */
function unnamed(plan: ManualPlan): void {
  delete plan.release.engine
  plan.reload = plan.reload.filter((word) => !/^--(server-side|force-conflicts)/.test(word))
}

const failing = (shop: Shop, revision: number, why: RegExp): Promise<void> =>
  shop.reported(
    ({ problem }) =>
      problem?.kind === 'failing' && problem.revision === revision && why.test(problem.why ?? ''),
  )
const rolledOut = (shop: Shop, index: number): Promise<void> =>
  shop.reported(({ revision, problem }) => revision === index && problem === undefined)

for (const limit of ['helm', 'plan']) {
  await t.test(`a hook that outlasts the time limit of ${limit} runs once`, async (t) => {
    const shop = await shopWith(t, 'helm', `limit-${limit}`, (plan) => {
      if (limit === 'helm') plan.reload.push('--timeout=2s')
      else plan.timeout = '5s'
    })
    const first = release('good', migration('good'), job('seed', 'post-install'))
    async function* watch(): AsyncGenerator<WatchEvent, void> {
      const uid = await shop.nextRun()
      await failing(shop, 1, /migrate (is still running|has not completed)/)
      await shop.endJob('Complete')
      await shop.endJob('Complete', 'seed')
      await rolledOut(shop, 1)
      t.same([await shop.uid(), await shop.version()], [uid, 'good'])
      yield { kind: 'progress', revision: 1, caughtUp: true }
    }
    t.match(await shop.agent({ ...listing(1, first), watch }, [], '1ms'), succeeded)
  })
}

await t.test(
  'Helm rolls back beside a hook that never ends, and past one that fails',
  async (t) => {
    const shop = await shopWith(t, 'helm', 'stuck')
    await Promise.all([shop.once(good), shop.endJob('Complete')])
    const last = await shop.uid()
    async function* watch(): AsyncGenerator<WatchEvent, void> {
      const uid = await shop.nextRun(last)
      t.equal(await shop.version(), 'bad')
      yield batchOf(102, good)
      await failing(shop, 102, /migrate is still running/)
      t.same([await shop.uid(), await shop.version()], [uid, 'good'])
      await shop.follow(shop.reports.at(-1)?.problem?.why)
      await shop.endJob('Complete')
      await rolledOut(shop, 102)
    }
    const stuck = release('bad', migration('bad', 'post'), service())
    t.match(await shop.agent({ ...listing(101, stuck), watch }, [], '1ms'), succeeded)
    t.match(await shop.read('services/web'), absent, 'what Helm has forgotten is deleted')
    t.match(await shop.once(release('bad')), succeeded)
    t.match(await Promise.all([shop.once(good), shop.endJob('Failed')]), [
      { exit: 4, stderr: /migrate has not/ },
    ])
    t.equal(await shop.version(), 'good')
  },
)

for (const [name, edit] of [
  ['named', undefined],
  ['unnamed', unnamed],
] as const) {
  await t.test(`Helm rolls back over edits by hand (${name})`, async (t) => {
    const shop = await shopWith(t, 'helm', `edited-${name}`, edit)
    const account = objectOf('ServiceAccount', 'clerk')
    const first = release('good', web({}, { replicas: 1 }), account)
    if (name === 'named') await shop.install([web(privileged)], '--server-side=false')
    t.match(await shop.once(first, '30s'), succeeded)
    await shop.once(release('bad', web({ args: ['bad'] }, { replicas: 1 })))
    await shop.run(...shop.kubectl, 'scale', 'deployment/web', '--replicas=2')
    await shop.run(...shop.kubectl, 'rollout', 'pause', 'deployment/web')
    await shop.run(...shop.kubectl, 'create', 'serviceaccount', 'clerk')
    t.match(await shop.once(first, '30s'), succeeded)
    t.match(await shop.read('deployments/web'), { spec: { replicas: 1 } })
    await shop.run(...shop.kubectl, 'create', 'configmap', 'theirs')
    await shop.run(
      ...shop.kubectl,
      'annotate',
      'configmap/theirs',
      'meta.helm.sh/release-name=other',
    )
    t.match(await shop.once(release('next', objectOf('ConfigMap', 'theirs')), '1ms'), {
      exit: 4,
      stderr: /"theirs"/,
    })
  })

  await t.test(
    `Flux runs hooks again, and rolls back beside a running one (${name})`,
    async (t) => {
      const shop = await shopWith(t, 'flux', `flux-${name}`, edit)
      const flux = standInForFlux(shop)
      const offer = (value: Json) => shop.once(value, '1ms')
      const carry = async (value: Json): Promise<void> => {
        await offer(value)
        await flux()
        await shop.endJob('Complete')
        t.match(await offer(value), succeeded)
      }
      await carry(release('${HOME}', migration('good')))
      for (const lock of ['index', 'HEAD', 'refs/remotes/origin/main'])
        await writeFile(path.join(shop.folder, `clone/.git/${lock}.lock`), '')
      await carry(good)
      t.notMatch(await pushed(shop), /ttlSeconds/)
      await offer(bad)
      await flux()
      const uid = await shop.uid()
      for (const [value, version] of [
        [release('next'), 'bad'],
        [good, 'good'],
      ] as const) {
        t.match(await offer(value), { exit: 4, stderr: /migrate is still running/ })
        await flux()
        t.same([await shop.uid(), await shop.version()], [uid, version])
      }
      await shop.endJob('Failed')
      await carry(good)
    },
  )
}

for (const whose of ['own', 'foreign', 'forbidden']) {
  await t.test(`a killed Helm does not keep a rollback out (${whose})`, async (t) => {
    const shop = await shopWith(t, 'helm', `killed-${whose}`, (plan) => {
      if (whose === 'forbidden') plan.release.kubectl.push('--as=watcher')
    })
    await shop.once(release('good'))
    const killed = shop.once(release('bad', migration('bad', 'post')), '1ms')
    await shop.nextRun()
    const file = path.join(shop.folder, 'plan.json.memory')
    process.kill(
      Number(at(JSON.parse(await readFile(file, 'utf8')), 'release', 'helm', 'pid')),
      'SIGKILL',
    )
    await killed
    await shop.endJob('Complete')
    if (whose === 'foreign')
      await writeFile(file, (await readFile(file, 'utf8')).replace('"helm":', '"forgotten":'))
    if (whose !== 'own') {
      const { stderr } = await shop.once(release('good'), '1ms')
      t.match(stderr, whose === 'foreign' ? /another Helm is at work/ : /interrupted Helm blocks/)
      await shop.follow(stderr)
    }
    t.match(await shop.once(release('good'), '1ms'), succeeded)
    t.equal(await shop.version(), 'good')
  })
}

await t.test(
  'a Helm that an earlier agent has left running is stopped, and its hook is not',
  { skip: process.platform !== 'linux' && 'it needs /proc' },
  async (t) => {
    const shop = await shopWith(t, 'helm', 'orphan')
    await shop.once(release('good'))
    const earlier = shop.once(bad, '1ms')
    const uid = await shop.nextRun()
    await shop.once(release('good'), '1ms')
    t.match(await earlier, { exit: 4 })
    t.equal(await shop.uid(), uid)
    await shop.endJob('Complete')
    t.match(await shop.once(release('good'), '1ms'), succeeded)
  },
)

await t.test('Helm brings a definition with its resource, also in an upgrade', async (t) => {
  const shop = await shopWith(t, 'helm', 'definitions')
  const pair = (kind: string) => [
    definition(kind, 'shop.example'),
    objectOf(`${kind}.shop.example`, 'one'),
  ]
  const carry = (...objects: JsonObject[]) =>
    Promise.all([
      shop.once(release('good', migration('good'), ...objects)),
      shop.endJob('Complete'),
    ])
  const uid = async () => at(await shop.read('configmaps/settings'), 'metadata', 'uid')
  t.match(await carry(...pair('Cart')), [succeeded])
  const before = await uid()
  t.match(await carry(...pair('Cart'), ...pair('Coupon')), [succeeded])
  t.equal(await uid(), before, 'the first step deletes nothing')
})

await t.test(
  'the object that blocks Flux is named, and a grown claim blocks no rollback',
  async (t) => {
    const shop = await shopWith(t, 'flux', 'blocked')
    const flux = standInForFlux(shop)
    const sized = (storage: string) => ({
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'growing',
      resources: { requests: { storage } },
    })
    await api.create('/apis/storage.k8s.io/v1/storageclasses', {
      metadata: { name: 'growing' },
      provisioner: 'none',
      allowVolumeExpansion: true,
    })
    const version = (name: string, size: string, role = 'view') =>
      release(
        name,
        objectOf('PersistentVolumeClaim', 'data', {}, { spec: sized(size) }),
        objectOf(
          'RoleBinding.rbac.authorization.k8s.io',
          'clerk',
          {},
          { roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role } },
        ),
      )
    const carry = async (value: Json) => {
      await shop.once(value, '1ms')
      await flux()
      return shop.once(value, '1ms')
    }
    t.match(await carry(version('good', '1Gi')), succeeded)
    t.match(await shop.once(version('bad', '1Gi', 'edit'), '1ms'), {
      stderr: /clerk differs.*cannot change its roleRef/,
    })
    await t.rejects(flux())
    const status = { phase: 'Bound', capacity: { storage: '2Gi' } }
    await api.request('PATCH', `${shop.routeOf('persistentvolumeclaims/data')}/status`, { status })
    t.match(await carry(version('bad', '2Gi')), succeeded)
    t.match(await carry(version('good', '1Gi')), { exit: 4, stderr: /data differs.*cannot shrink/ })
    t.equal(await shop.version(), 'good')
  },
)

await t.test('Flux is refused exactly what kustomize cannot pass on', async (t) => {
  const shop = await shopWith(t, 'flux', 'kustomize')
  const texts = ['\u007f', '\u0085', '\uffff', '\u2028\ufeff\u0001\u00a0{{']
  const names = ['80', '1.5', '1e3', '0x1f', 'true', 'null', '2024-01-02', 'on', '1.2.3']
  for (const object of [
    ...texts.map((text) => settings({ text: `a${text}b` })),
    ...names.map((name) => objectOf('ConfigMap', 'a', { annotations: { [name]: 'a' } })),
  ]) {
    const built = await kustomize(shop, manifestText([object])).catch(() => [])
    t.equal(
      kustomizeFault([object]) === null,
      isDeepStrictEqual(built, [object]),
      JSON.stringify(object).replace(/[^ -~]/g, encodeURI),
    )
  }
  t.match(await shop.once(release('\u0085'), '1ms'), {
    exit: 4,
    stderr: /settings has the character U\+0085/,
  })
  await t.rejects(pushed(shop))
})

await t.test(
  'Argo CD syncs whenever hooks are due, and no sync keeps a rollback out',
  async (t) => {
    const shop = await shopWith(t, 'argocd', 'argo')
    const argo = await standInForArgo(shop)
    const carry = async (value: Json, outcome?: Parameters<typeof argo>[0]) => {
      await shop.once(value, '1ms')
      t.ok(await argo(outcome), 'it syncs')
      return shop.once(value, '1ms')
    }
    t.match(await carry(good), succeeded)
    t.match(await carry(release('good', migration('bad')), 'hook fails'), {
      exit: 4,
      stderr: /has ended/,
    })
    t.match(await carry(good), succeeded)
    const unready = release('bad', migration('bad'), job('never'))
    t.match(
      await carry(unready, 'unhealthy'),
      { stderr: /shop-eu says: unhealthy/ },
      'its own sync goes on',
    )
    await shop.run(...shop.kubectl, 'delete', 'job/never')
    t.match(await carry(good, 'hook fails'), { exit: 4, stderr: /has ended/ })
    await argo()
    t.equal(await shop.version(), 'good', 'the rollback arrives without the hook that failed')
    const kept = objectOf('ConfigMap', 'kept', {
      annotations: { 'helm.sh/resource-policy': 'keep' },
    })
    await carry(release('bad', migration('bad'), kept), 'hook runs')
    t.match(await pushed(shop), /compare-options": "IgnoreExtraneous/)
    t.match(await shop.once(good, '1ms'), { stderr: /says: hook runs/ })
    t.notOk(await argo(), 'a sync with a running hook is not ended')
  },
)
