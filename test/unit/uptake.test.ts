/** Which values a unit runs with and what it reports, with a service, a cluster and a clock that the test controls. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { decodeReport, type UnitReport } from '../../src/approval/index.js'
import { CountersignError } from '../../src/base/errors.js'
import { Reporter, Uptake, type KeptValues } from '../../src/unit/index.js'
import { retryRevertedMs } from '../../src/unit/limits.js'
import { withoutSecrets } from '../../src/unit/reasons.js'
import { textsIn } from '../../src/formats/settings/deliver.js'
import type { Clock } from '../../src/unit/time.js'
import { generateSigner } from '../../src/signing/key-file.js'

class TestClock implements Clock {
  #now = 1_000_000
  readonly #waits = new Map<() => void, number>()

  now(): number {
    return this.#now
  }

  pause(ms: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        this.#waits.delete(end)
        signal.removeEventListener('abort', end)
        resolve()
      }
      this.#waits.set(end, this.#now + ms)
      signal.addEventListener('abort', end)
      if (signal.aborted) end()
    })
  }

  async pass(ms: number): Promise<void> {
    const until = this.#now + ms
    for (;;) {
      await nextTurn()
      const [first] = [...this.#waits].sort((a, b) => a[1] - b[1])
      if (first === undefined || first[1] > until) break
      this.#now = first[1]
      first[0]()
    }
    this.#now = until
  }
}

const afterMs = 4_000
const key = { clusterId: 'a'.repeat(64), person: 'shop', signer: generateSigner() }

/** The service refuses the value `bad`, and the value `cut` cuts it off from the cluster. */
function unit(kept: KeptValues | null = { revision: 1, values: [] }, everyMs = 60_000) {
  const clock = new TestClock()
  const reports: UnitReport[] = []
  const problems: string[] = []
  const used: unknown[] = []
  const world = {
    isDown: false,
    needsValues: false,
    refusal: null as CountersignError | null,
    health: (): unknown => undefined,
    listeners: Promise.resolve(),
    disk: (): Promise<void> => Promise.resolve(),
  }
  const valueAt = (path: string): unknown => uptake.running.get(path)?.value
  const isCut = (): boolean => world.isDown || valueAt('/a') === 'cut'
  const reporter = new Reporter({
    clock,
    key,
    everyMs,
    reader: { unit: 'shop-1' },
    reads: ['/'],
    client: {
      report(report) {
        if (isCut()) throw new CountersignError('UNREACHABLE', 'nobody answers')
        if (world.refusal) throw world.refusal
        const decoded = 'envelope' in report ? decodeReport(report.envelope) : null
        if (decoded === null || decoded.kind === 'refused') throw new Error('not a signed report')
        reports.push(...decoded.body.units)
        return Promise.resolve()
      },
    },
    health: { ask: () => world.health() },
    hide: (why) => Promise.resolve(why),
    refused: ({ code }) => problems.push(code),
  })
  const uptake: Uptake = new Uptake({
    kept,
    reporter,
    revert: {
      afterMs,
      clock,
      async reach(withinMs, signal) {
        if (isCut()) await clock.pause(withinMs, signal)
        return !isCut()
      },
    },
    service: {
      isRepeatable: true,
      accept: (candidate) =>
        [...candidate].some(([, { value }]) => value === 'bad') ||
        (world.needsValues && [...candidate].length === 0)
          ? Promise.reject(new CountersignError('VALUES_REFUSED', 'it is bad'))
          : Promise.resolve(),
      use() {
        used.push(valueAt('/a'))
        return world.listeners
      },
      keep: () => world.disk(),
      problem: ({ code }) => problems.push(code),
    },
  })
  const receive = (revision: number, path: string, value: string): void => {
    uptake.receive(revision, new Map([[path, { value, revision }]]))
  }
  return {
    clock,
    reports,
    problems,
    used,
    world,
    uptake,
    reporter,
    valueAt,
    receive,
    said: () => {
      const { revision, problem } = reports.at(-1) ?? {}
      return problem ? [revision, problem.kind, problem.revision] : [revision]
    },
    async start(isReached = true) {
      reporter.start()
      await uptake.start({ isReached })
      await nextTurn()
    },
    async change(revision: number, path: string, value: string) {
      receive(revision, path, value)
      await uptake.take()
      await nextTurn()
    },
    receiveRollback(revision: number, path: string, value: string) {
      const rolledBack = new Set([path])
      uptake.receive(revision, new Map([[path, { value, revision }]]), { rolledBack })
    },
    receiveListing(revision: number, path: string, value: string) {
      uptake.receive(revision, new Map([[path, { value, revision }]]), { isListed: true })
    },
    async loseCluster() {
      world.isDown = true
      await clock.pass(3 * afterMs)
    },
  }
}

const good: KeptValues = { revision: 2, values: [['/a', { value: 'good', revision: 2 }]] }

function keptOf({ uptake }: { readonly uptake: Uptake }): KeptValues {
  return JSON.parse(JSON.stringify(uptake.kept())) as KeptValues
}

await t.test('a refusal lasts until the rollback, and blames only the bad change', async (t) => {
  const shop = unit(good)
  await shop.start()
  await shop.change(3, '/a', 'bad')
  t.same(shop.said(), [2, 'refused', 3])
  await shop.change(4, '/b', 'harmless')
  t.same([shop.said(), shop.valueAt('/b')], [[2, 'refused', 3], undefined])
  await shop.change(5, '/a', 'good')
  t.same([shop.said(), shop.valueAt('/b')], [[5], 'harmless'])
})

await t.test('a unit without values waits, and refuses only what it was given', async (t) => {
  const shop = unit(null, 2_000)
  const rollBack = async (revision: number) => {
    shop.uptake.receive(revision, new Map([['/a', null]]))
    await shop.uptake.take()
    await nextTurn()
  }
  shop.world.needsValues = true
  shop.world.health = () => Promise.reject(new Error('nothing runs'))
  await shop.start()
  await shop.clock.pass(5_000)
  t.same(shop.said(), [0])
  await shop.change(3, '/a', 'bad')
  t.same(shop.said(), [0, 'refused', 3])
  await rollBack(4)
  t.same([shop.said(), shop.used], [[0], []])
  t.match(shop.reports.at(-1)?.labels, [{ name: 'countersign/waiting' }])
  await shop.change(5, '/a', 'good')
  t.same(shop.said(), [5])
  t.equal(shop.reports.at(-1)?.labels, undefined)
  await rollBack(6)
  t.match(shop.reports.at(-1)?.problem?.why, 'still runs with values that were rolled back')
})

await t.test('of several missed changes, the bad one is blamed', async (t) => {
  const shop = unit(good)
  shop.receive(3, '/b', 'harmless')
  shop.receive(4, '/a', 'bad')
  shop.receive(5, '/c', 'harmless')
  await shop.start()
  t.same([shop.said(), shop.used], [[2, 'refused', 4], ['good']])
})

await t.test('a change is applied when the listeners are done', async (t) => {
  const shop = unit(good)
  await shop.start()
  let done = (): void => undefined
  shop.world.listeners = new Promise((resolve) => (done = resolve))
  await shop.change(3, '/a', 'new')
  t.same(shop.said(), [2])
  done()
  await nextTurn()
  t.same(shop.said(), [3])
  await shop.reporter.stop({ hasLeft: true })
  t.equal(shop.reports.at(-1)?.presence, 'left')
})

await t.test('each start reports a new run before the service gets values', async (t) => {
  const runs = new Set<unknown>()
  for (const shop of [unit(good), unit(good)]) {
    shop.reporter.start()
    await shop.reporter.announced()
    t.same([shop.said(), shop.used], [[2], []])
    runs.add(shop.reports[0]?.run)
  }
  t.equal(runs.size, 2)
})

await t.test('a health check that hangs fails, from the revision at which it began', async (t) => {
  const shop = unit(good, 2_000)
  await shop.start()
  shop.world.health = () => new Promise(() => undefined)
  await shop.clock.pass(4_000)
  t.match(shop.reports.at(-1)?.problem?.why, 'took longer than 2000 ms')
  await shop.change(3, '/a', 'new')
  await shop.clock.pass(4_000)
  t.same(shop.said(), [3, 'failing', 2])
  shop.world.health = () => undefined
  await shop.clock.pass(4_000)
  t.same(shop.said(), [3])
})

await t.test('refused reports are one problem, and values go on', async (t) => {
  const shop = unit(good, 2_000)
  shop.world.refusal = new CountersignError('MALFORMED_REQUEST', 'too old')
  await shop.start()
  await shop.change(3, '/a', 'new')
  await shop.clock.pass(10_000)
  t.same([shop.problems, shop.valueAt('/a')], [['MALFORMED_REQUEST'], 'new'])
})

await t.test('a change that cuts the unit off is undone, and tried only once more', async (t) => {
  const shop = unit(good)
  await shop.start()
  await shop.change(3, '/a', 'cut')
  await shop.clock.pass(2 * afterMs)
  t.same([shop.said(), shop.problems], [[2, 'reverted', 3], ['VALUES_REVERTED']])
  t.equal(shop.reports.at(-1)?.problem?.forMs, 1000 + afterMs, 'it began with the change')
  await shop.uptake.take()
  t.same(shop.used, ['good', 'cut', 'good'])
  for (let round = 0; round < 3; round++) {
    await shop.clock.pass(retryRevertedMs)
    await shop.uptake.take()
  }
  t.same(shop.used, ['good', 'cut', 'good', 'cut', 'good'])
  await shop.change(4, '/a', 'fixed')
  t.same([shop.said(), shop.valueAt('/a')], [[4], 'fixed'])
})

await t.test('if the cluster was only down, the change is taken again unblamed', async (t) => {
  const shop = unit(good)
  await shop.start()
  await shop.change(3, '/a', 'new')
  shop.world.isDown = true
  await shop.clock.pass(3 * afterMs)
  t.equal(shop.valueAt('/a'), 'good')
  shop.world.isDown = false
  await shop.uptake.take()
  await shop.clock.pass(2 * afterMs)
  t.same([shop.said(), shop.valueAt('/a')], [[3], 'new'])
  t.notOk(shop.reports.some(({ problem }) => problem !== undefined))
  shop.world.isDown = true
  await shop.clock.pass(3 * afterMs)
  t.equal(shop.valueAt('/a'), 'new', 'a later outage undoes nothing')
})

await t.test('it goes back, and stays there, across restarts', async (t) => {
  const first = unit(good)
  await first.start()
  await first.change(3, '/a', 'cut')
  const second = unit(keptOf(first))
  await second.start(false)
  t.same([new Set(second.used), second.said()], [new Set(['good']), [2, 'reverted', 3]])
  const third = unit(keptOf(second))
  third.receive(3, '/a', 'cut')
  await third.start()
  t.same([third.used, third.said()], [['good'], [2, 'reverted', 3]])
})

await t.test('it does not take a change again while the cluster is still down', async (t) => {
  const shop = unit(good)
  await shop.start()
  await shop.change(3, '/a', 'new')
  const restarted = unit(keptOf(shop))
  await shop.loseCluster()
  await shop.uptake.take({ isReached: false })
  t.same(shop.used, ['good', 'new', 'good'])

  // The start is still writing its cache when the unit finds that going back has not helped.
  restarted.world.disk = () => restarted.clock.pause(2 * afterMs, new AbortController().signal)
  await Promise.all([restarted.start(false), restarted.loseCluster()])
  t.same(new Set(restarted.used), new Set(['good']))
})

await t.test('two changes on trial are undone together, and the later is blamed', async (t) => {
  const shop = unit(good)
  await shop.start()
  await shop.change(3, '/b', 'harmless')
  await shop.change(4, '/a', 'cut')
  await shop.clock.pass(2 * afterMs)
  t.same(
    [shop.said(), shop.valueAt('/a'), shop.valueAt('/b')],
    [[2, 'reverted', 4], 'good', undefined],
  )
  shop.receiveRollback(5, '/a', 'good')
  await shop.uptake.take()
  await nextTurn()
  t.same([shop.said(), shop.valueAt('/b')], [[5], 'harmless'])
  await shop.loseCluster()
  t.equal(shop.valueAt('/b'), undefined, 'the earlier one was on trial again')
})

await t.test('it does not go back from a rollback, also after a restart', async (t) => {
  const shop = unit(good)
  await shop.start()
  await shop.change(3, '/a', 'harmful')
  await shop.clock.pass(2 * afterMs)
  shop.receiveRollback(4, '/a', 'good')
  await shop.uptake.take()
  const restarted = unit(keptOf(shop))
  await shop.loseCluster()
  t.same([shop.used, shop.problems], [['good', 'harmful', 'good'], []])
  await restarted.start(false)
  t.same(restarted.used, ['good'])
})

await t.test('from a change after a rollback it goes back to the restored value', async (t) => {
  for (const isTakenAlone of [true, false]) {
    const shop = unit({ revision: 3, values: [['/a', { value: 'harmful', revision: 3 }]] })
    await shop.start()
    shop.receiveRollback(4, '/a', 'good')
    if (isTakenAlone) await shop.uptake.take()
    await shop.change(5, '/a', 'cut')
    await shop.clock.pass(2 * afterMs)
    t.same([shop.valueAt('/a'), shop.uptake.problem?.revision], ['good', 5])
  }
})

await t.test('a rollback ends the trials of its own paths only', async (t) => {
  const shop = unit({ revision: 3, values: [['/a', { value: 'harmful', revision: 3 }]] })
  await shop.start()
  await shop.change(4, '/a', 'worse')
  await shop.change(5, '/b', 'new')
  shop.receiveRollback(6, '/a', 'harmful')
  shop.receiveRollback(7, '/a', 'good')
  await shop.uptake.take()
  await shop.loseCluster()
  t.same([shop.valueAt('/a'), shop.valueAt('/b')], ['good', undefined])
})

await t.test('it does not go back from a listing, which may hide a rollback', async (t) => {
  const shop = unit({ revision: 3, values: [['/a', { value: 'harmful', revision: 3 }]] })
  shop.receiveListing(9, '/a', 'new')
  await shop.start()
  await shop.loseCluster()
  t.same(shop.used, ['new'])
})

await t.test('a listing neither ends a trial nor spares a suspect its next one', async (t) => {
  const first = unit(good)
  await first.start()
  await first.change(3, '/a', 'cut')
  const second = unit(keptOf(first))
  second.receiveListing(3, '/a', 'cut')
  await second.start(false)
  const third = unit(keptOf(second))
  third.receiveListing(3, '/a', 'cut')
  await third.start()
  await third.clock.pass(retryRevertedMs)
  await third.uptake.take()
  await third.clock.pass(2 * afterMs)
  t.same(third.used, ['good', 'cut', 'good'])
})

await t.test('a reason has no secret, no long part of one, and no encoding of one', (t) => {
  const secret = 'p@ss w0rd/xyzzy'
  for (const quoted of [secret, secret.slice(2, 10), encodeURIComponent(secret), btoa(secret)]) {
    t.equal(withoutSecrets(`bad: "${quoted}"`, [secret, '']), 'bad: "(secret)"')
  }
  t.end()
})

await t.test('a reason has none of the texts inside a list or mapping', async (t) => {
  const opened = { logins: [{ password: 'tr0ub4dor' }, 'xyzzy-42'], spare: null }
  t.equal(
    withoutSecrets('bad password tr0ub4dor or xyzzy-42', textsIn(opened)),
    'bad password (secret) or (secret)',
  )
})
