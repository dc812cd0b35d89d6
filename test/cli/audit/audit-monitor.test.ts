// @integration
/**
 * `countersign audit monitor` against a log over HTTP that grows, splits, rolls back, serves what is wrong,
 * is slow, and is away: what is an alarm, and what is none.
 */
import { readFile, readdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { encodeBundle, parseTrustPolicy, type TrustPolicy } from '../../../src/core/audit/index.js'
import { followOnce, type FollowRound } from '../../../src/tasks/verify-log/follow-log.js'
import { LogClient } from '../../../src/tasks/verify-log/log-client.js'
import type { CountersignError } from '../../../src/base/errors.js'
import { renderNote } from '../../../src/core/signing/index.js'
import { LogMirror } from '../../../src/server/storage/index.js'
import { ExampleLog, exampleCosigner, utf8, vkeyOf } from '../../support/example-log.js'
import { NaiveTree } from '../../support/naive-tree.js'
import { StaticLog } from '../static-log.js'
import { run } from '../terminal.js'

const sizeMax = 900
const entriesFrom = (word: (i: number) => string): Uint8Array[] =>
  Array.from({ length: sizeMax }, (_, i) => utf8(word(i)))
const entries = entriesFrom((i) => `entry ${i}`)
/** The same up to 299, then another. */
const forkedEntries = entriesFrom((i) => (i < 299 ? `entry ${i}` : `forked ${i}`))
const tree = new NaiveTree(entries)
const fork = new NaiveTree(forkedEntries)
const log = new ExampleLog(1)
const witness = exampleCosigner(11)
const policyText = `log ${log.vkey}\nwitness w ${vkeyOf(witness)}\nquorum w\n`
const policy = policyOf(policyText)
const workingDirectory = t.testdir({ policy: policyText })

function policyOf(text: string): TrustPolicy {
  const policy = parseTrustPolicy(utf8(text))
  if (policy.kind === 'refused') throw new Error(policy.why)
  return policy.value
}

class Followed {
  readonly served = new StaticLog(entries)
  readonly directory: string
  url = ''
  readonly waits: number[] = []
  timeoutMs = 10_000

  constructor(name: string) {
    this.directory = path.join(workingDirectory, name)
  }

  show(size: number, shown: NaiveTree = tree): void {
    this.served.checkpoint = renderNote(log.note(shown, size, [witness]))
    this.served.entries = shown === tree ? entries : forkedEntries
  }

  /** One look, by a monitor that has just been started; nothing waits. */
  async look(): Promise<FollowRound> {
    const mirror = await LogMirror.open(this.directory)
    const { signal } = new AbortController()
    const wait = (ms: number): Promise<void> => {
      this.waits.push(ms)
      return Promise.resolve()
    }
    try {
      const client = new LogClient({ url: this.url, signal, wait, timeoutMs: this.timeoutMs })
      return await followOnce({
        client,
        mirror,
        policy,
        url: this.url,
        signal,
        wait,
        wallMs: () => 1_700_000_000_000,
        onFetched: () => undefined,
      })
    } finally {
      await mirror.close()
    }
  }

  async size(): Promise<string> {
    return (await readFile(path.join(this.directory, 'checkpoint'), 'utf8')).split('\n')[1] ?? ''
  }

  /** Code, kind of contradiction, and the evidence that was kept. */
  async failure(): Promise<{ code: string; kind: unknown; evidence: Record<string, unknown> }> {
    const thrown = await this.look().then(
      () => null,
      (thrown: unknown) => thrown as CountersignError,
    )
    if (thrown === null) return { code: 'none', kind: null, evidence: {} }
    const file = thrown.details['evidence']
    const evidence = typeof file === 'string' ? await readFile(file, 'utf8') : '{}'
    return {
      code: thrown.code,
      kind: thrown.details['kind'],
      evidence: JSON.parse(evidence) as Record<string, unknown>,
    }
  }

  async alarms(): Promise<readonly string[]> {
    return readdir(path.join(this.directory, 'alarms')).catch(() => [])
  }
}

let logs = 0
async function followed(t: Test, size?: number): Promise<Followed> {
  const one = new Followed(`mirror-${++logs}`)
  one.url = await one.served.listen()
  t.teardown(() => one.served.close())
  if (size !== undefined) {
    one.show(size)
    await one.look()
    one.served.asked.length = 0
  }
  return one
}

const fsck = (name: string): ReturnType<typeof run> =>
  run(['audit', 'fsck', name, '--policy', 'policy', '--json'], { workingDirectory })

await t.test('a log that grows is mirrored, and only what is new is fetched', async (t) => {
  const one = await followed(t)
  for (const [size, bundles] of [
    [0, []],
    [3, ['000.p/3']],
    [3, []],
    [300, ['000', '001.p/44']],
    [512, ['001']],
    [900, ['002', '003.p/132']],
  ] as const) {
    one.served.asked.length = 0
    one.show(size)
    t.match(await one.look(), { checkpoint: { size: BigInt(size) } })
    const asked = ['checkpoint', ...bundles.map((each) => `tile/entries/${each}`)]
    t.same(one.served.asked.toSorted(), asked, 'several may be on their way')
    t.equal(await one.size(), String(size))
  }
  t.match((await fsck(path.basename(one.directory))).json, { ok: true, result: { size: '900' } })
  t.same(await one.alarms(), [])
})

await t.test('two trees of one size are an alarm, with both notes', async (t) => {
  const one = await followed(t, 300)
  one.show(300, fork)
  const { code, kind, evidence } = await one.failure()
  t.same([code, kind], ['LOG_CONTRADICTED', 'other-root'])
  t.match(evidence, {
    format: 'countersign-log-contradiction/v1',
    origin: log.origin,
    before: { size: '300', note: renderNote(log.note(tree, 300, [witness])) },
    seen: { size: '300', note: renderNote(log.note(fork, 300, [witness])) },
  })
  await one.failure()
  t.equal((await one.alarms()).length, 1, 'the same again is not kept twice')
  t.equal(await one.size(), '300')
})

await t.test('a smaller tree that is not the beginning is a split view', async (t) => {
  const one = await followed(t, 600)
  one.show(400, fork)
  const { code, kind } = await one.failure()
  t.same([code, kind, one.waits], ['LOG_CONTRADICTED', 'split-view', []])
})

await t.test('a larger tree that is not a continuation is an alarm', async (t) => {
  const one = await followed(t, 512)
  one.show(900, fork)
  const { code, kind, evidence } = await one.failure()
  t.same([code, kind], ['LOG_CONTRADICTED', 'entries'])
  t.match(evidence, { before: { size: '512' }, seen: { size: '900' } })
  t.equal(await one.size(), '512')
  const sound = await fsck(path.basename(one.directory))
  t.match(sound.json, { ok: true }, 'the mirror is what it was')
  const inside = await followed(t, 300)
  inside.show(900, fork)
  t.match((await inside.failure()).evidence, { found: 'entry 299 has changed' })
})

await t.test('a log that goes back and stays there is an alarm; a cache is none', async (t) => {
  const one = await followed(t, 600)
  one.show(300)
  const { code, kind } = await one.failure()
  t.same([code, kind], ['LOG_CONTRADICTED', 'roll-back'])
  t.same(one.waits, [1000, 2000, 4000], 'it was asked again, at growing distances')
  let asked = 0
  one.served.instead = (name) => {
    if (name === 'checkpoint' && ++asked === 2) one.show(900)
    return false
  }
  t.match(await one.look(), { from: 600n, checkpoint: { size: 900n } })
})

await t.test(
  'a bundle that was tampered with is an alarm, once it was fetched again',
  async (t) => {
    const one = await followed(t, 256)
    one.show(900)
    one.served.instead = (name, response, bytes) => {
      if (name !== 'tile/entries/002') return false
      bytes[bytes.length - 1]! ^= 1
      response.end(bytes)
      return true
    }
    const { code, kind, evidence } = await one.failure()
    t.same([code, kind], ['LOG_CONTRADICTED', 'entries'])
    t.match(evidence, {
      found: /^the entries do not match the signed root \(they hash to [0-9a-f]{8}\)$/,
    })
    t.equal(one.served.asked.filter((each) => each === 'tile/entries/002').length, 2)
    t.equal(await one.size(), '256')
    t.same(await readdir(path.join(one.directory, 'tile', 'entries')), ['000'], 'nothing is left')
    one.served.instead = () => false
    await one.look()
    t.equal(await one.size(), '900')
  },
)

await t.test('a bundle that is cut short or too long is an alarm', async (t) => {
  const one = await followed(t, 256)
  one.show(600)
  for (const [change, found] of [
    [(bytes: Buffer) => bytes.subarray(0, -1), /bundle 1: the bundle ends inside an entry/],
    [(bytes: Buffer) => Buffer.concat([bytes, bytes]), /bundle 1: .* more than 256 entries/],
    [() => Buffer.alloc(256 * (2 + 65_535) + 1), /bundle 1: .* larger than a bundle can be/],
  ] as const) {
    one.served.instead = (name, response, bytes) => {
      if (name !== 'tile/entries/001') return false
      response.end(change(bytes))
      return true
    }
    const { kind, evidence } = await one.failure()
    t.equal(kind, 'entries')
    t.match(evidence, { found })
  }
})

await t.test('a log that is away, slow or broken is no alarm', async (t) => {
  const one = await followed(t, 256)
  one.show(600)
  one.timeoutMs = 50
  const broken: Record<string, StaticLog['instead']> = {
    'an error of the server': (_name, response) => {
      response.statusCode = 503
      response.end()
      return true
    },
    'a bundle that is not there': (name, response) => {
      if (name === 'checkpoint') return false
      response.statusCode = 404
      response.end()
      return true
    },
    'an answer that ends before its length': (name, response, bytes) => {
      if (name === 'checkpoint') return false
      response.setHeader('content-length', bytes.length)
      response.write(bytes.subarray(0, 100), () => response.destroy())
      return true
    },
    'no answer in time': (name) => name !== 'checkpoint',
  }
  for (const [what, instead] of Object.entries(broken)) {
    one.served.instead = instead
    const { code } = await one.failure()
    t.equal(code, 'LOG_UNAVAILABLE', what)
  }
  t.ok(one.waits.includes(4000))
  await one.served.close()
  t.equal((await one.failure()).code, 'LOG_UNAVAILABLE', 'nobody listens')
  t.same(await one.alarms(), [])
  t.equal(await one.size(), '256')
  t.match((await fsck(path.basename(one.directory))).json, { ok: true })
  one.served.close = () => Promise.resolve()
})

await t.test('leaves that a cluster has removed are said to be gone for good', async (t) => {
  const one = await followed(t, 600)
  const late = await followed(t)
  const error = { code: 'UNKNOWN_TILE', details: { entriesFrom: 512 } }
  for (const { served } of [one, late]) {
    served.instead = (asked, response) => {
      if (!/^tile\/entries\/00[01]$/.test(asked)) return false
      response.statusCode = 404
      response.end(JSON.stringify({ error }))
      return true
    }
  }
  one.show(900)
  t.match(await one.look(), { checkpoint: { size: 900n } }, 'a mirror from before goes on')
  late.show(900)
  await t.rejects(late.look(), { ...error, message: /no longer keeps the leaves before 512/ })
  t.same(late.waits, [])
  t.same(await late.alarms(), [])
})

await t.test('after an interruption what is there is not fetched again', async (t) => {
  const one = await followed(t, 0)
  one.show(900)
  one.served.instead = (name, response) => {
    if (name !== 'tile/entries/003.p/132') return false
    response.statusCode = 400
    response.end()
    return true
  }
  t.equal((await one.failure()).code, 'LOG_UNAVAILABLE')
  one.served.asked.length = 0
  one.served.instead = () => false
  await one.look()
  t.same(one.served.asked, ['checkpoint', 'tile/entries/003.p/132'])
  t.match((await fsck(path.basename(one.directory))).json, { ok: true, result: { size: '900' } })
})

await t.test('what an interrupted run has left is not held against the log', async (t) => {
  const one = await followed(t, 256)
  const mirror = await LogMirror.open(one.directory)
  const store = await mirror.openStore()
  await store.append(forkedEntries.slice(256, 800))
  await mirror.close()
  one.show(900)
  t.match(await one.look(), { checkpoint: { size: 900n } })
  t.match((await fsck(path.basename(one.directory))).json, { ok: true })
})

await t.test('nor when the first thing that was left is wrong', async (t) => {
  const one = await followed(t, 300)
  const wrong = encodeBundle(entries.slice(0, 256))
  await writeFile(path.join(one.directory, 'tile', 'entries', '001'), wrong)
  one.show(900)
  t.match(await one.look(), { checkpoint: { size: 900n } })
})

await t.test('a checkpoint that could not be mirrored is held against the log', async (t) => {
  const away: StaticLog['instead'] = (name, response) => {
    if (name === 'checkpoint') return false
    response.statusCode = 400
    response.end()
    return true
  }
  for (const [size, kind] of [
    [600, 'other-root'],
    [900, 'split-view'],
    [400, 'roll-back'],
  ] as const) {
    const one = await followed(t)
    const own = new Followed(`pending-${size}`)
    own.url = one.url
    one.show(600)
    one.served.instead = away
    t.equal((await own.failure()).code, 'LOG_UNAVAILABLE')
    one.served.instead = () => false
    one.show(size, fork)
    t.equal((await own.failure()).kind, kind)
  }
})

await t.test(
  'a checkpoint that the policy does not accept is neither kept nor an alarm',
  async (t) => {
    const one = await followed(t, 256)
    const good = renderNote(log.note(tree, 600, [witness]))
    const stranger = new ExampleLog(2, 'example.com/other')
    for (const [note, code] of [
      [renderNote(log.note(tree, 600)), 'CHECKPOINT_UNDECIDED'],
      [renderNote(stranger.note(tree, 600, [witness])), 'CHECKPOINT_UNDECIDED'],
      [good.replace('\n600\n', '\n601\n'), 'CHECKPOINT_INVALID'],
      ['<html>not here</html>\n', 'CHECKPOINT_MALFORMED'],
      ['x'.repeat(1024 * 1024 + 1), 'CHECKPOINT_MALFORMED'],
    ] as const) {
      one.served.checkpoint = note
      t.equal((await one.failure()).code, code)
    }
    t.equal(await one.size(), '256')
    t.same(await one.alarms(), [])
  },
)

await t.test('the command: what it says and how it ends', async (t) => {
  const one = await followed(t)
  one.show(600)
  const monitor = (...more: string[]): ReturnType<typeof run> =>
    run(['audit', 'monitor', one.url, '--policy', 'policy', '--mirror', 'cli', '--once', ...more], {
      workingDirectory,
    })
  const first = await monitor()
  t.equal(first.exit, 0, first.stderr)
  t.same(first.stdout.split('\n').slice(0, -1), [
    `following ${one.url} into a new mirror`,
    'grew       0 -> 600',
  ])
  const second = await monitor('--json')
  const events = second.stdout
    .trimEnd()
    .split('\n')
    .map((line) => (JSON.parse(line) as { result: unknown }).result)
  t.match(events, [
    { event: 'started', origin: log.origin, size: '600' },
    { event: 'unchanged', from: '600', size: '600' },
  ])
  const proof = await run(['audit', 'proof', 'cli', '--index', '5', '--out', 'p'], {
    workingDirectory,
  })
  t.equal(proof.exit, 0)
  one.show(600, fork)
  const third = await monitor()
  t.equal(third.exit, 11)
  t.match(third.stderr, /error LOG_CONTRADICTED: .*two different trees of 600 entries.*alarms/)
  for (const argv of [['ftp://x'], ['http://x?a=b'], ['http://x', '--every', '5']]) {
    const ran = await run(
      ['audit', 'monitor', ...argv, '--policy', 'policy', '--mirror', 'm', '--once'],
      { workingDirectory },
    )
    t.equal(ran.exit, 2, argv.join(' '))
  }
  const late = ['audit', 'monitor', 'http://x', '--policy', 'policy', '--mirror', 'm']
  t.equal((await run([...late, '--every', '86401'], { workingDirectory })).exit, 2)
})

await t.test('it looks again and again, over what passes, until an alarm', async (t) => {
  const one = await followed(t)
  const shown = [
    () => (one.served.checkpoint = renderNote(log.note(tree, 300))),
    () => one.show(300),
    () => one.show(300, fork),
  ]
  let isAway = true
  one.served.instead = (name, response) => {
    if (name !== 'checkpoint') return false
    if (!isAway) shown.shift()?.()
    if (!isAway) response.end(one.served.checkpoint)
    else response.writeHead(404).end()
    isAway = false
    return true
  }
  const ran = await run(
    [
      'audit',
      'monitor',
      one.url,
      '--policy',
      'policy',
      '--mirror',
      'loop',
      '--every',
      '1',
      '--json',
    ],
    { workingDirectory },
  )
  t.equal(ran.exit, 11)
  const lines = ran.stdout.trimEnd().split('\n')
  t.match(
    lines.map((line) => JSON.parse(line) as unknown),
    [
      { ok: true, result: { event: 'started', origin: null, size: null } },
      { ok: true, result: { event: 'unavailable', error: { code: 'LOG_UNAVAILABLE' } } },
      { ok: true, result: { event: 'refused', error: { code: 'CHECKPOINT_UNDECIDED' } } },
      { ok: true, result: { event: 'grew', from: '0', size: '300' } },
      { ok: false, error: { code: 'LOG_CONTRADICTED', details: { kind: 'other-root' } } },
    ],
  )
})
