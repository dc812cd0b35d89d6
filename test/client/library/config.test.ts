// @slow
/** The configuration of a service: proven, followed, and kept for the day on which nobody answers. */
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import os from 'node:os'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import {
  openConfig,
  type Config,
  type ConfigEvents,
  type ConfigOptions,
  type ConfigValues,
} from '../../../src/client/library/index.js'
import { openReplica } from '../../../src/client/library/open-config.js'
import { LibraryProgram } from '../../../src/client/library/service.js'
import { generateIdentity, sealValue } from '../../../src/client/api/index.js'
import { Reporter } from '../../../src/client/replica/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import { encodeCanonical, sha256OfText, type Json } from '../../../src/core/signing/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import {
  upstream,
  edgeBelow,
  newHarness,
  type Upstream,
  type EdgeHarness,
} from '../../daemons/edge/upstream.js'

interface Setup extends Upstream {
  readonly cacheDir: string
  open(options?: Partial<ConfigOptions>): Promise<Config>
}

async function setup(
  t: Test,
  limits: Parameters<typeof upstream>[2] = {},
  harness = newHarness(),
): Promise<Setup> {
  const on = await upstream(t, harness, limits)
  const cacheDir = mkdtempSync(path.join(os.tmpdir(), 'countersign-config-'))
  t.teardown(() => {
    rmSync(cacheDir, { recursive: true, force: true })
  })
  return {
    ...on,
    cacheDir,
    async open(options = {}) {
      const config = await openConfig({
        cluster: { addresses: on.addresses },
        prefix: '/prod/',
        cacheDir,
        trust: { genesis: encodeCanonical(on.harness.genesis as unknown as Json) },
        startWithinMs: 10_000,
        ...options,
      })
      t.teardown(() => config.close())
      return config
    },
  }
}

/** The last level at which a plain value may look sealed. */
function sealingHarness(): ReceiptHarness {
  const harness = new ReceiptHarness({}, 14)
  harness.tick(60_000)
  return harness
}

/** Registers a service, and seals /prod/token for it. */
async function sealToken(on: Setup) {
  const { secret: identity, recipient } = await generateIdentity()
  const service = { name: 'payments', reads: [], calls: [], recipient }
  on.harness.activated({ '/sys/services/payments': service }, { kind: 'policy' })
  const sealed = await sealValue('/prod/token', 'open sesame', [service])
  on.harness.activated(undefined, { ops: [{ action: 'put', path: '/prod/token', sealed }] })
  on.cluster.deliver()
  return { identity, service }
}

function next<E extends keyof ConfigEvents>(config: Config, event: E): Promise<ConfigEvents[E]> {
  return new Promise((resolve) => {
    const end = config.on(event, (told) => {
      end()
      resolve(told)
    })
  })
}

async function codeOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => 'none',
    (error: unknown) => CountersignError.from(error).code,
  )
}

await t.test('addresses are read without verifying only if the program says so', async (t) => {
  const on = await setup(t)
  on.harness.activated({ '/prod/limit': 10 })
  await t.rejects(openConfig({ cluster: { addresses: on.addresses }, prefix: '/prod/' }), {
    code: 'INPUT_INVALID',
    message: /`addresses` needs `trust`/,
  })
  t.equal((await on.open({ trust: false })).get('limit', 5), 10)
})

await t.test(
  'a service gets values of the type of its defaults, and hears of changes',
  async (t) => {
    const on = await setup(t)
    on.write('/prod/limit', 10)
    on.write('/prod/log/level', 'info')
    const config = await on.open()
    t.equal(config.get('limit', 5), 10)
    t.equal(config.get('/prod/limit'), 10)
    t.equal(config.get('missing', true), true)
    t.throws(() => config.get('missing'), { code: 'UNKNOWN_PATH' })
    t.same([...config.list('log/')], [['level', 'info']])
    t.equal(config.status.isFresh, true)

    const levels: string[] = []
    const end = config.watch('log/level', 'warn', (level) => levels.push(level))
    const changed = next(config, 'change')
    const revision = on.write('/prod/log/level', 'debug')
    t.same(await changed, { revision, paths: ['/prod/log/level'] })
    t.same(levels, ['info', 'debug'])
    end()
    const changedAgain = next(config, 'change')
    on.write('/prod/log/level', 'error')
    await changedAgain
    t.same(levels, ['info', 'debug'], 'nobody asks for it any more')
  },
)

await t.test(
  'a service may edit what it gets, and no other reader or cache sees that',
  async (t) => {
    const on = await setup(t)
    const pool = '{"__proto__":{"size":2},"servers":[{"name":"db-2"},{"name":"db-1"}]}'
    on.write('/prod/pool', JSON.parse(pool) as Json)
    const spoil = (value: unknown): void => {
      if (typeof value !== 'object' || value === null) return
      for (const inner of Object.values(value)) spoil(inner)
      if (Array.isArray(value)) value.length = 0
      else Object.assign(value, { size: 'spoilt' })
    }
    const spoilAll = (values: ConfigValues): void => {
      const lists = [...values.list().values()]
      spoil([values.get('pool'), values.get('pool', {}), values.tree(), values.tree('pool'), lists])
    }
    const config = await on.open({ validate: spoilAll })
    spoilAll(config)
    config.watch('pool', {}, spoil)
    t.equal(JSON.stringify(config.get('pool')), pool)

    config.on('change', spoil)
    const sizes: number[] = []
    config.watch('size', 0, (size) => sizes.push(size))
    const changed = next(config, 'change')
    on.write('/prod/size', 3)
    t.same((await changed).paths, ['/prod/size'], 'each listener has its own list of paths')
    t.same(sizes, [0, 3])

    await config.close()
    const cached = await on.open({ cluster: { addresses: ['127.0.0.1:1'] }, startWithinMs: 50 })
    t.equal(JSON.stringify(cached.get('pool')), pool)
  },
)

await t.test('a layout orders the tree, and is no value and no change', async (t) => {
  const on = await setup(t)
  on.write('/prod/mail/host', 'mx')
  on.write('/prod/mail/retry/count', 4)
  const config = await on.open()
  const changed = next(config, 'change')
  on.write('/prod/~layout', { order: { '/mail': ['retry', 'host'] } })
  on.write('/prod/limit', 1)
  t.same((await changed).paths, ['/prod/limit'])
  t.equal(JSON.stringify(config.tree()), '{"limit":1,"mail":{"retry":{"count":4},"host":"mx"}}')
  t.same(
    ['mail/retry', 'mail/retry/', 'mail/host', 'none'].map((name) => config.tree(name)),
    [{ count: 4 }, { count: 4 }, 'mx', {}],
  )
  t.same([...config.list().keys()].sort(), ['limit', 'mail/host', 'mail/retry/count'])
  t.throws(() => config.get('~layout'), { code: 'UNKNOWN_PATH' })
})

await t.test('a value of another type is told once, and the default serves', async (t) => {
  const on = await setup(t)
  on.write('/prod/limit', 'ten')
  const config = await on.open()
  const problems: string[] = []
  config.on('problem', ({ code }) => problems.push(code))
  t.equal(config.get('limit', 5), 5)
  t.equal(config.get('limit', 6), 6)
  await new Promise(setImmediate)
  t.same(problems, ['VALUE_TYPE'])
})

await t.test(
  'it starts with what it had while nobody answers, and goes on from there',
  async (t) => {
    const on = await setup(t)
    on.write('/prod/limit', 10)
    on.write('/prod/old', 1)
    await (await on.open()).close()
    for (const api of on.apis) await api.stop()
    const config = await on.open()
    t.equal(config.get('limit', 5), 10)
    t.equal(config.status.isFresh, false)
    t.match(
      await codeOf(on.open({ prefix: '/other/', startWithinMs: 100 })),
      'UNREACHABLE',
      'it has nothing of this',
    )

    const changed = next(config, 'change')
    const fresh = next(config, 'fresh')
    on.write('/prod/limit', 11)
    await on.restart(on.node)
    t.match(await changed, { paths: ['/prod/limit'] })
    await fresh
    t.equal(config.get('limit', 5), 11)
    t.equal(config.get('old', 0), 1)
  },
)

await t.test(
  'when the last one that serves it is gone, it is told, and keeps its values',
  async (t) => {
    const on = await setup(t)
    on.write('/prod/limit', 10)
    const config = await on.open()
    const stale = next(config, 'stale')
    for (const api of on.apis) await api.stop()
    t.equal(typeof (await stale).code, 'string')
    t.equal(config.get('limit', 5), 10)
  },
)

await t.test('it never goes back to what an older copy shows', async (t) => {
  const on = await setup(t)
  on.write('/prod/limit', 10)
  const behind = await upstream(t, newHarness())
  behind.write('/prod/limit', 10)
  on.write('/prod/limit', 11)
  on.write('/prod/new', 1)
  await (await on.open()).close()
  const config = await on.open({ cluster: { addresses: behind.addresses } })
  t.equal(config.get('limit', 5), 11)
  t.equal(config.get('new', 0), 1)
})

await t.test('it opens what is sealed for it, and keeps it sealed', async (t) => {
  const on = await setup(t, {}, sealingHarness())
  const { identity } = await sealToken(on)
  const config = await on.open({ identity })
  t.equal(await config.secret('token'), 'open sesame')
  t.equal(await codeOf(config.secret('missing')), 'UNKNOWN_PATH')
  t.equal(await codeOf((await on.open()).secret('token')), 'CANNOT_OPEN', 'without the identity')
  await config.close()
  const [file = ''] = readdirSync(on.cacheDir)
  t.notMatch(readFileSync(path.join(on.cacheDir, file), 'utf8'), 'sesame')
})

await t.test(
  'a plain value is not opened, also from a cache of this or an older build',
  async (t) => {
    const on = await setup(t, {}, sealingHarness())
    const { identity, service } = await sealToken(on)
    on.write('/prod/plain', { ...(await sealValue('/prod/plain', 'unseen', [service])) })
    const opened = async (options: Partial<ConfigOptions> = {}): Promise<string[]> => {
      const config = await on.open({ identity, ...options })
      const results = [await config.secret('token'), await codeOf(config.secret('plain'))]
      await config.close()
      return results
    }
    const ageCache = (): void => {
      const file = path.join(on.cacheDir, readdirSync(on.cacheDir)[0] ?? '')
      const content = (readFileSync(file, 'utf8').split('\n')[1] ?? '').replace(
        /,"signed":\{.*?\}/,
        '',
      )
      writeFileSync(file, `${sha256OfText(content)}\n${content}`)
    }
    t.same(await opened(), ['open sesame', 'CANNOT_OPEN'])
    ageCache()
    t.same(await opened(), ['open sesame', 'CANNOT_OPEN'], 'the cluster corrects an older cache')
    for (const api of on.apis) await api.stop()
    t.same(await opened({ startWithinMs: 100 }), ['open sesame', 'CANNOT_OPEN'])
    ageCache()
    t.equal((await opened({ startWithinMs: 100 }))[0], 'open sesame')
  },
)

await t.test('a damaged cache, or that of another reader, is none', async (t) => {
  const on = await setup(t)
  on.write('/prod/limit', 10)
  await (await on.open()).close()
  for (const api of on.apis) await api.stop()
  t.equal(
    await codeOf(on.open({ reader: { unit: 'payments-7' }, startWithinMs: 100 })),
    'UNREACHABLE',
  )
  const [file = ''] = readdirSync(on.cacheDir)
  const text = readFileSync(path.join(on.cacheDir, file), 'utf8')
  writeFileSync(path.join(on.cacheDir, file), text.replace('"value":10', '"value":99'))
  t.equal(await codeOf(on.open({ startWithinMs: 100 })), 'UNREACHABLE')
})

await t.test(
  'an edge serves it as a node does; one that proves nothing is not believed',
  async (t) => {
    const on = await setup(t)
    on.write('/prod/limit', 10)
    const { edge } = await edgeBelow(t, on.harness, {
      join: on.addresses,
      directory: path.join(on.cacheDir, 'edge'),
    })
    const addresses = [edge.grpcAddress ?? '']
    while (!edge.status().ready) await new Promise(setImmediate)
    t.equal((await on.open({ cluster: { addresses } })).get('limit', 5), 10)
    on.node.receipt = () => Promise.resolve(new Uint8Array())
    t.equal(await codeOf(on.open({ cacheDir: path.join(on.cacheDir, 'other') })), 'UNPROVEN')
  },
)

function validate(candidate: ConfigValues): void {
  if (candidate.get('limit', 1) < 0) throw new Error('the limit is negative')
}

await t.test('refused values reach neither the service nor its cache', async (t) => {
  const on = await setup(t)
  on.write('/prod/limit', 10)
  const first = await on.open({ validate })
  const refused = next(first, 'problem')
  const revision = on.write('/prod/limit', -1)
  t.equal((await refused).code, 'VALUES_REFUSED')
  t.same(first.status.problem, { kind: 'refused', revision, why: 'the limit is negative' })
  await first.close()
  const elsewhere = { validate, cacheDir: path.join(on.cacheDir, 'other') }
  t.equal((await on.open(elsewhere)).get('limit', 5), 10, 'a new replica gets the same')
  const never = { ...elsewhere, validate: () => Promise.reject(new Error('no')) }
  t.equal(await codeOf(on.open(never)), 'VALUES_REFUSED', 'a start without good values')

  const config = await on.open({ validate })
  t.equal(config.get('limit', 5), 10)
  t.equal((await next(config, 'problem')).code, 'VALUES_REFUSED', 'a late listener hears of it')
  const changed = next(config, 'change')
  on.write('/prod/limit', 11)
  await changed
  t.same([config.get('limit', 5), config.status.problem], [11, undefined])
})

await t.test('a reporting service waits for the values that it misses', async (t) => {
  const on = await setup(t)
  on.write('/prod/other', 1)
  const warned = new Promise((resolve) => {
    t.capture(process, 'emitWarning', resolve)
  })
  const opened = on.open({
    report: true,
    reader: { unit: 'new-1' },
    validate: (candidate) => candidate.get('limit'),
  })
  t.match(await warned, /^Waiting for the first values.*\/prod\/limit/)
  on.write('/prod/limit', 10)
  t.equal((await opened).get('limit'), 10)
})

await t.test('a unit that has read nothing does not report as running', async (t) => {
  const on = await setup(t)
  on.write('/prod/limit', 10)
  const starts = t.capture(Reporter.prototype, 'start')
  const genesis = encodeCanonical({ ...on.harness.genesis, name: 'other' } as unknown as Json)
  await t.rejects(on.open({ report: true, service: 'shop', trust: { genesis } }), {
    code: 'UNPROVEN',
  })
  t.equal(starts().length, 0)
  await on.open({ report: true, service: 'shop' })
  t.equal(starts().length, 1)
})

await t.test('a reporting service counts the requests of its server', async (t) => {
  const on = await setup(t)
  on.write('/prod/limit', 10)
  const counted = t.capture(
    LibraryProgram.prototype,
    'requests',
    Reflect.get(LibraryProgram.prototype, 'requests'),
  )
  await on.open({ service: 'shop', report: { everyMs: 100 } })
  const server = createServer((_request, response) => response.writeHead(500).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/cart`)
  const reported = () => counted.calls.find((call) => 'returned' in call && call.returned?.total)
  while (reported() === undefined) await delay(20)
  t.match(reported(), { returned: { total: 1, errors: 1 } })
})

await t.test('a restart gets the newest values, and none in between', async (t) => {
  // A node that takes several heartbeats to catch a reader up sends one early, and the tests' heartbeats are short.
  const on = await setup(t, { watchProgressMs: 10_000 })
  on.write('/prod/limit', 10)
  await (await on.open()).close()
  for (const limit of [-1, -2, 12]) on.write('/prod/limit', limit)
  const seen: number[] = []
  const config = await on.open({ validate: (candidate) => seen.push(candidate.get('limit', 5)) })
  t.same([config.get('limit', 5), seen.filter((limit) => limit < 0)], [12, []])
})

await t.test('the reason of a refusal does not quote an opened secret', async (t) => {
  const on = await setup(t, {}, sealingHarness())
  const { identity } = await sealToken(on)
  const opening = on.open({
    identity,
    async validate(candidate) {
      throw new Error(`"${await candidate.secret('token')}" is wrong`)
    },
  })
  await t.rejects(opening, { message: /: "\(secret\)" is wrong$/ })
})

await t.test('options of a unit that cannot work are refused at once', async (t) => {
  const on = await setup(t)
  const service = 'shop'
  const cases: readonly (readonly [Partial<ConfigOptions>, string])[] = [
    [{ report: true }, 'INPUT_INVALID'],
    [{ service, report: { everyMs: 1 } }, 'INPUT_INVALID'],
    [{ service, report: { key: 'no key' } }, 'KEY_FILE'],
    [{ revertAfterMs: 0 }, 'INPUT_INVALID'],
  ]
  for (const [options, code] of cases) t.equal(await codeOf(on.open(options)), code)
})

await t.test('a key that the cluster does not know is a problem, and values go on', async (t) => {
  const on = await setup(t)
  on.write('/prod/limit', 10)
  const config = await on.open({ service: 'shop', report: { key: generateSigner() } })
  t.match((await next(config, 'problem')).message, /report/)
  const changed = next(config, 'change')
  on.write('/prod/limit', 11)
  await changed
  t.equal(config.get('limit', 5), 11)
})

await t.test('a service that starts from its cache is told, whatever it listens to', async (t) => {
  const on = await setup(t)
  const revision = on.write('/prod/limit', 10)
  await (await on.open()).close()
  const open = () => on.open({ cluster: { addresses: ['127.0.0.1:1'] } })
  const message = new RegExp(`^Cannot follow the cluster. Using the values of index ${revision}.`)
  for (const event of ['stale', 'problem'] as const) {
    const config = await open()
    t.match(await next(config, event), { code: 'UNREACHABLE', message }, event)
    t.match(config.status, { isFresh: false, why: { code: 'UNREACHABLE', message } })
  }
  await open()
  t.match(await once(process, 'warning'), [{ name: 'CountersignWarning', message }])
})

await t.test('a service is stale while a change waits for its receipt', async (t) => {
  const on = await setup(t, { watchProgressMs: 20 })
  const config = await on.open()
  const receipt = on.node.receipt.bind(on.node)
  on.node.receipt = () => Promise.reject(new CountersignError('NOT_CERTIFIED', 'Not yet.'))
  on.write('/prod/limit', 10)
  t.match(await next(config, 'stale'), { code: 'NOT_CERTIFIED' })
  on.node.receipt = receipt
  await next(config, 'change')
  t.equal(config.get('limit'), 10)
})

await t.test('an edge that is cut off tells its probe, its metrics and its readers', async (t) => {
  const on = await setup(t)
  on.write('/prod/limit', 10)
  const directory = path.join(on.cacheDir, 'edge')
  const through = ({ edge }: EdgeHarness) =>
    on.open({ cluster: { addresses: [edge.grpcAddress ?? ''] } })
  const first = await edgeBelow(t, on.harness, { join: on.addresses, directory })
  await (await through(first)).close()
  t.match(await first.get('/readyz'), [200, { freshness: { isFresh: true } }])
  await first.edge.stop()

  const cut = await edgeBelow(t, on.harness, { join: ['127.0.0.1:1'], directory })
  t.match(await next(await through(cut), 'stale'), { message: /The edge at .* is stale itself/ })
  const freshness = { isFresh: false, why: { code: 'UNREACHABLE' } }
  t.match(await cut.get('/readyz'), [200, { ready: true, freshness }])
  const metrics = await (await fetch(`${cut.edge.url}/metrics`)).text()
  t.match(metrics, 'countersign_reader_fresh{why="UNREACHABLE"} 0')
})

await t.test(
  'a service gets past a change that it may not read, once that is replaced',
  async (t) => {
    const on = await setup(t)
    on.write('/prod/limit', 1)
    const config = await on.open()
    const hidden = on.harness.activated({ '/prod/limit': 2 })
    const receipt = on.node.receipt.bind(on.node)
    on.node.receipt = (changeId, how) =>
      changeId === hidden
        ? Promise.reject(new CountersignError('TOKEN_NEEDED', 'Only named readers can read it.'))
        : receipt(changeId, how)
    on.cluster.deliver()
    t.match(await next(config, 'stale'), { code: 'UNPROVEN', message: '/sys/readers/' })
    t.equal(config.get('limit'), 1)
    on.write('/prod/limit', 3)
    await next(config, 'fresh')
    t.equal(config.get('limit'), 3)
  },
)

await t.test('a node that is behind the unit is not believed that nothing is staged', async (t) => {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
  const harness = new ReceiptHarness({ prod: { bake: { for: '5m' }, rollback } }, 7)
  harness.tick(60_000)
  const on = await setup(t, {}, harness)
  const behind = on.node.status()
  on.write('/prod/a', 1)
  const stages = [
    { labels: [{ name: 'canary', value: 'yes' }], bake: '5m' },
    { share: 100, bake: '5m' },
  ] as const
  const changeId = harness.activated({ '/prod/b': 2 }, { stages })
  on.cluster.deliver()
  const replica = await openReplica(
    {
      cluster: { addresses: on.addresses },
      prefix: '/prod/',
      startWithinMs: 10_000,
    },
    {
      listener: {
        stale: () => undefined,
        fresh: () => undefined,
        problem: (error) => t.error(error),
      },
    },
  )
  t.teardown(() => replica.close({ hasLeft: true }))

  on.node.status = () => behind
  t.same((await on.client.status()).rollouts, [])
  const entries = await replica.latestEntries(new AbortController().signal)
  t.same(
    entries.flatMap(({ rollout }) => rollout?.changeId ?? []),
    [changeId],
  )
})
