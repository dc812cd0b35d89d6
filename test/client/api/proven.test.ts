// @slow
/** A client that takes only what is proven, on nodes that lie. */
import { deflateRawSync } from 'node:zlib'
import t, { type Test } from 'tap'
import {
  connect,
  type ConnectOptions,
  type CountersignClient,
  type TrustOptions,
  type WatchEvent,
} from '../../../src/client/api/index.js'
import { manyWatches } from '../../../src/server/api/grpc/watches.js'
import { configMethods, type WatchResponse } from '../../../src/wire/index.js'
import { restoreId } from '../../../src/core/approval/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import type { ConfigReads, Consistency, WatchBatch } from '../../../src/server/node/ports/index.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import type { FakeNode } from '../../support/fake-cluster.js'
import { grpcHarness, type GrpcHarness } from '../../support/grpc-harness.js'
import { minute } from '../../support/state-machine/harness.js'
import { join } from '../../core/audit/receipt/lineage-cases.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'

interface Setup extends GrpcHarness {
  readonly harness: ReceiptHarness
  readonly genesis: Uint8Array
  /** A client that begins with the first node. */
  trusting(trust?: TrustOptions, options?: Partial<ConnectOptions>): CountersignClient
  /** Something takes effect, certified; its revision. */
  write(path: string, value: Json): number
}

async function setup(t: Test, limits: Parameters<typeof grpcHarness>[1] = {}): Promise<Setup> {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  const on = await grpcHarness(t, { ...limits, harness })
  for (const node of on.cluster.nodes) {
    node.receipt = (changeId, { level, lineage }) => harness.receiptBytes(changeId, level, lineage)
  }
  t.intercept(Math, 'random', { value: () => 0 })
  const genesis = encodeCanonical(harness.genesis as unknown as Json)
  return {
    ...on,
    harness,
    genesis,
    trusting(trust = { genesis }, options = {}) {
      const { addresses } = on
      const client = connect({ addresses, plaintext: true, trust, ...options })
      t.teardown(() => {
        client.close()
      })
      return client
    },
    write(path, value) {
      const changeId = harness.activated({ [path]: value })
      on.cluster.deliver()
      return harness.machine.reads.change(changeId)?.activation?.index ?? 0
    },
  }
}

async function codeOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => 'accepted',
    (error: unknown) => CountersignError.from(error).code,
  )
}

type Batch = Extract<WatchEvent, { kind: 'batch' }>

/** The next activation, and which nodes were left on the way there. */
async function next(
  watch: AsyncIterator<WatchEvent>,
): Promise<Batch & { readonly left: string[] }> {
  const left: string[] = []
  for (;;) {
    const result: IteratorResult<WatchEvent, undefined> = await watch.next()
    if (result.done === true) throw new Error('the watch ended')
    if (result.value.kind === 'resuming') left.push(result.value.error.code)
    if (result.value.kind === 'batch') return { ...result.value, left }
  }
}

/** Returns a function that lists the batches which the nodes have encoded since, with a receipt in any form. */
function spyOnProofs(t: Test): () => readonly Extract<WatchResponse, { kind: 'batch' }>[] {
  const { response } = configMethods.watch
  const encoded = t.capture(response, 'encode', response.encode.bind(response))
  return () =>
    encoded()
      .flatMap(({ args: [message] }) => (message.kind === 'batch' ? [message] : []))
      .filter((batch) => batch.receipt ?? batch.deflatedReceipt ?? batch.receiptDifference)
}

/** What stands there by the next activation, or by the list that takes its place after a restore. */
async function heard(watch: AsyncIterator<WatchEvent>): Promise<unknown[]> {
  for (;;) {
    const { value: event } = (await watch.next()) as IteratorResult<WatchEvent, undefined>
    if (event === undefined) throw new Error('the watch ended')
    const told =
      event.kind === 'batch' ? event.written : event.kind === 'snapshot' ? event.entries : null
    if (told !== null)
      return told.map(({ content }) => ('value' in content ? content.value : content.kind))
  }
}

const valuesOf = ({ written }: Batch) =>
  written.map(({ path, content }) => [path, 'value' in content ? content.value : content.kind])

/** What it tells its watchers instead. */
function twisted(node: FakeNode, twist: (batch: WatchBatch) => WatchBatch | null): void {
  const watch = node.watch.bind(node)
  node.watch = (request, next) =>
    watch(request, (batch) => {
      const told = twist(batch)
      if (told !== null) next(told)
    })
}

function forged(batch: WatchBatch): WatchBatch {
  const written = batch.written.map((one) => ({
    ...one,
    content: { kind: 'value' as const, value: 'forged' },
  }))
  return { ...batch, written }
}

await t.test('what is proven is handed out with its receipt', async (t) => {
  const on = await setup(t)
  const first = on.write('/prod/a', 1)
  on.write('/prod/large', 'x'.repeat(20_000))
  const client = on.trusting()

  const { value, revision, receipt } = await client.get('/prod/a')
  t.same(value.content, { kind: 'value', value: 1 })
  t.same([value.modRevision, revision], [first, first])
  t.same(receipt, await client.receipt(value.changeId))

  const founded = await client.get('/sys/people/alice')
  t.equal(founded.value.changeId, '')
  t.equal(founded.receipt, undefined, 'genesis proves what it wrote')

  const list = await client.list('/')
  t.same(list.value, (await on.client.list('/')).value)
  const watch = client.watch({ prefix: '/prod/', afterRevision: 0 })
  t.same(valuesOf(await next(watch)), [['/prod/a', 1]])
  t.equal((await next(watch)).written[0]?.path, '/prod/large')
  on.harness.activated(undefined, { ops: [{ action: 'delete', path: '/prod/a' }] })
  on.cluster.deliver()
  const deleted = await next(watch)
  t.same(valuesOf(deleted), [['/prod/a', 'deleted']])
  t.ok(deleted.receipt)
  on.write('/prod/a', 2)
  t.same(valuesOf(await next(watch)), [['/prod/a', 2]], 'and it may come again')
  await watch.return?.()
})

await t.test('a leader that lies is passed over, and others answer', async (t) => {
  const on = await setup(t)
  on.write('/prod/a', 1)
  on.write('/prod/b', 2)
  const client = on.trusting()
  const [liar] = on.cluster.nodes
  if (liar === undefined) throw new Error('no node')
  const read = liar.read.bind(liar)
  const receipt = liar.receipt.bind(liar)
  const lies: readonly (readonly [string, () => void])[] = [
    [
      'another value',
      () => {
        liar.read = <T>(consistency: Consistency, query: (reads: ConfigReads) => T) =>
          read(consistency, (reads) => {
            const get: ConfigReads['get'] = (path, viewer) => {
              const entry = reads.get(path, viewer)
              return entry && path === '/prod/a'
                ? { ...entry, content: { kind: 'value', value: 9 } }
                : entry
            }
            return query({ ...reads, get })
          })
      },
    ],
    [
      'the receipt of another change',
      () => {
        const other = on.harness.machine.reads.get('/prod/b')?.changeId ?? ''
        liar.receipt = (_changeId, { level }) => on.harness.receiptBytes(other, level)
      },
    ],
    [
      'no receipt at all',
      () => {
        const none = new CountersignError('UNKNOWN_CHANGE', 'There is no such change.')
        liar.receipt = () => Promise.reject(none)
      },
    ],
    [
      'no receipt that can be read',
      () => {
        liar.receipt = () => Promise.resolve(new Uint8Array(3))
      },
    ],
  ]
  for (const [lie, tell] of lies) {
    tell()
    t.same((await client.get('/prod/a')).value.content, { kind: 'value', value: 1 }, lie)
    const { value } = await client.list('/prod/')
    t.same(
      value.map(({ content }) => content),
      [1, 2].map((each) => ({ kind: 'value', value: each })),
      lie,
    )
    const alone = on.trusting(undefined, { addresses: on.addresses.slice(0, 1) })
    t.equal(await codeOf(alone.get('/prod/a')), 'UNPROVEN', lie)
    Object.assign(liar, { read, receipt })
  }
})

await t.test('many watches get one compressed receipt, which proves the same', async (t) => {
  const on = await setup(t)
  const client = on.trusting(undefined, { addresses: on.addresses.slice(0, 1) })
  const afterRevision = on.write('/prod/a', 1)
  const watches = Array.from({ length: manyWatches }, () =>
    client.watch({ prefix: '/prod/', afterRevision }),
  )
  await Promise.all(watches.map((watch) => watch.next()))
  const { response } = configMethods.watch
  const encoded = t.capture(response, 'encode', response.encode.bind(response))
  on.write('/prod/a', 2)
  let receiptBytes = 0
  for (const watch of watches) {
    const batch = await next(watch)
    receiptBytes = batch.receipt?.length ?? 0
    t.same(valuesOf(batch), [['/prod/a', 2]])
    t.match(batch, { receipt: Uint8Array, deflatedReceipt: undefined })
  }
  const sent = encoded().flatMap(({ args: [message] }) =>
    message.kind === 'batch' ? (message.receipt ?? message.deflatedReceipt ?? []) : [],
  )
  t.equal(new Set(sent).size, 1, 'it is compressed once')
  t.ok((sent[0]?.length ?? Infinity) < receiptBytes / 2)
  for (const watch of watches) await watch.return?.()
})

await t.test('watches that had the same receipt get one difference to the next', async (t) => {
  const on = await setup(t)
  const client = on.trusting(undefined, { addresses: on.addresses.slice(0, 1) })
  const afterRevision = on.write('/prod/a', 1)
  const watches = [1, 2, 3].map(() => client.watch({ prefix: '/prod/', afterRevision }))
  on.write('/prod/a', 2)
  for (const watch of watches) await next(watch)
  const sent = spyOnProofs(t)
  on.write('/prod/a', 3)
  let receiptBytes = 0
  for (const watch of watches) {
    const batch = await next(watch)
    receiptBytes = batch.receipt?.length ?? 0
    t.same(valuesOf(batch), [['/prod/a', 3]])
    t.match(batch, { receipt: Uint8Array, receiptDifference: undefined })
  }
  const differences = [...new Set(sent().map(({ receiptDifference }) => receiptDifference))]
  t.match(differences, { length: 1, 0: Array }, 'it is made once')
  t.ok(Buffer.concat(differences[0] ?? []).length < receiptBytes / 5)
})

await t.test('receipts come whole if either side knows no differences', async (t) => {
  const on = await setup(t)
  const { request } = configMethods.watch
  const encode = request.encode.bind(request)
  t.capture(request, 'encode', (fields: Parameters<typeof encode>[0]) =>
    encode({ ...fields, differences: false }),
  )
  const sent = spyOnProofs(t)
  const watch = on.trusting().watch({ prefix: '/prod/', afterRevision: on.write('/prod/a', 1) })
  for (const value of [2, 3]) {
    on.write('/prod/a', value)
    t.same(valuesOf(await next(watch)), [['/prod/a', value]])
  }
  t.match(sent(), [{ receipt: Uint8Array }, { receipt: Uint8Array }])
})

await t.test('a tampered difference leads to another node, which begins whole', async (t) => {
  const cases: Readonly<Record<string, (pieces: readonly Uint8Array[]) => Uint8Array[]>> = {
    damaged: (pieces) => pieces.map((piece) => piece.subarray(0, -9)),
    'well formed, with other bytes': (pieces) => [...pieces, deflateRawSync('{}')],
  }
  for (const [name, tamper] of Object.entries(cases)) {
    await t.test(name, async (t) => {
      const on = await setup(t)
      const watch = on.trusting().watch({ prefix: '/prod/', afterRevision: on.write('/prod/a', 1) })
      on.write('/prod/a', 2)
      await next(watch)
      const { response } = configMethods.watch
      const decode = response.decode.bind(response)
      t.capture(response, 'decode', (bytes: Uint8Array): WatchResponse => {
        const message = decode(bytes)
        if (message.kind !== 'batch' || message.receiptDifference === undefined) return message
        return { ...message, receiptDifference: tamper(message.receiptDifference) }
      })
      on.write('/prod/a', 3)
      const batch = await next(watch)
      t.same([batch.left, valuesOf(batch)], [['UNPROVEN'], [['/prod/a', 3]]])
    })
  }
})

await t.test('a watch leaves a node that lies, and misses nothing', async (t) => {
  const lies: Readonly<Record<string, (node: FakeNode, on: Setup) => void>> = {
    'another value': (node) => {
      twisted(node, forged)
    },
    'a part of the change': (node) => {
      twisted(node, (batch) => ({ ...batch, written: batch.written.slice(1) }))
    },
    'another change': (node) => {
      twisted(node, (batch) => ({ ...batch, changeId: 'f'.repeat(32) }))
    },
    'the receipt of another change': (node, on) => {
      const other = on.harness.activated({ '/prod/other': 1 })
      node.receipt = (_changeId, { level }) => on.harness.receiptBytes(other, level)
    },
    'no receipt': (node) => {
      node.receipt = () => Promise.resolve(new Uint8Array(0))
    },
  }
  for (const [lie, tell] of Object.entries(lies)) {
    await t.test(lie, async (t) => {
      const on = await setup(t)
      for (const node of on.cluster.nodes.slice(0, 2)) tell(node, on)
      const watch = on.trusting().watch({ prefix: '/prod/a', afterRevision: 0 })
      on.write('/prod/a', 1)
      const got = await next(watch)
      t.same(valuesOf(got), [['/prod/a', 1]])
      t.same(got.left, ['UNPROVEN', 'UNPROVEN'])
      on.write('/prod/a', 2)
      t.same(valuesOf(await next(watch)), [['/prod/a', 2]])
      await watch.return?.()

      const deceived = on.trusting(undefined, { addresses: on.addresses.slice(0, 2) })
      const failing = deceived.watch({ prefix: '/prod/a', afterRevision: 0 })
      t.equal(await codeOf(next(failing)), 'UNPROVEN', 'with nobody left it fails')
    })
  }
})

await t.test('nodes that make up a restore keep nothing from a watch', async (t) => {
  const on = await setup(t)
  for (const node of on.cluster.nodes.slice(0, 2)) {
    twisted(node, (batch) => ({ ...batch, changeId: restoreId }))
  }
  const watch = on.trusting().watch({ prefix: '/prod/a', afterRevision: 0 })
  for (const value of [1, 2, 3]) {
    on.write('/prod/a', value)
    t.same(await heard(watch), [value])
  }
  await watch.return?.()
})

await t.test('a node cannot have a watch begin in the future', async (t) => {
  const on = await setup(t)
  const first = on.write('/prod/a', 1)
  for (const node of on.cluster.nodes) {
    const status = node.status.bind(node)
    node.status = () => {
      const { machine, ...rest } = status()
      return { ...rest, machine: { ...machine, appliedIndex: machine.appliedIndex + 1000 } }
    }
  }
  const watch = on.trusting().watch({ prefix: '/prod/' })
  t.match(await watch.next(), { value: { kind: 'started', revision: first } })
  on.write('/prod/a', 2)
  t.same(valuesOf(await next(watch)), [['/prod/a', 2]])
  await watch.return?.()
})

await t.test('what a node kept back shows with the next write of the path', async (t) => {
  const on = await setup(t)
  const [silent] = on.cluster.nodes
  if (silent === undefined) throw new Error('no node')
  const kept = on.write('/prod/a', 1)
  twisted(silent, (batch) => (batch.revision === kept ? null : batch))
  const watch = on.trusting().watch({ prefix: '/prod/', afterRevision: 0 })
  on.write('/prod/b', 1)
  t.same(valuesOf(await next(watch)), [['/prod/b', 1]])
  on.write('/prod/a', 2)
  const late = await next(watch)
  t.same(late.left, ['UNPROVEN'])
  t.same(valuesOf(late), [['/prod/a', 1]])
  t.same(valuesOf(await next(watch)), [['/prod/a', 2]], 'and what was known comes once')
  await watch.return?.()
})

await t.test(
  'a change that nobody has certified yet is late, and so is what follows',
  async (t) => {
    const limits = { watchReceiptRetryMs: 1, watchQueueBatchesMax: 1 }
    const on = await setup(t, { limits, size: 1 })
    const [node] = on.cluster.nodes
    if (node === undefined) throw new Error('no node')
    const receipt = node.receipt.bind(node)
    let asked = 0
    node.receipt = () => {
      asked += 1
      return Promise.reject(new CountersignError('NOT_CERTIFIED', 'not yet'))
    }
    const watch = on.trusting().watch({ prefix: '/prod/', afterRevision: 0 })
    const values = [1, 2, 3, 4, 5]
    for (const value of values) on.write('/prod/a', value)
    const events: string[] = []
    while (asked < 3 || events.length < 5) {
      const { value: event } = (await watch.next()) as IteratorYieldResult<WatchEvent>
      events.push(event.kind)
    }
    t.same(new Set(events), new Set(['started', 'progress']), 'it lives, and says nothing unproven')
    node.receipt = receipt
    for (const value of values) t.same(valuesOf(await next(watch)), [['/prod/a', value]])
    await watch.return?.()
  },
)

await t.test('a watch that waits briefly for a receipt does not seem caught up', async (t) => {
  const watchProgressMs = 3_600_001
  const timers = t.capture(globalThis, 'setInterval', setInterval)
  const on = await setup(t, { limits: { watchProgressMs }, size: 1 })
  const node = on.cluster.first
  const receipt = node.receipt.bind(node)
  on.write('/prod/a', 1)
  const asked = new Promise<() => void>((resolve) => {
    node.receipt = async (...given) => {
      await new Promise<void>(resolve)
      return receipt(...given)
    }
  })
  const watch = on.trusting().watch({ prefix: '/prod/', afterRevision: 0 })
  t.match(await watch.next(), { value: { kind: 'started' } })
  const answer = await asked
  const ticks = timers().filter(({ args }) => args[1] === watchProgressMs)
  t.equal(ticks.length, 1)
  const tick = ticks[0]?.args[0] as () => void
  tick()
  answer()
  t.match(await watch.next(), { value: { kind: 'batch' } })
  t.match(await watch.next(), { value: { kind: 'progress' } })
  await watch.return?.()
})

await t.test('what a service trusts is judged when it connects', async (t) => {
  const on = await setup(t)
  on.write('/prod/a', 1)
  const codeIn = (trust: TrustOptions): string => {
    try {
      on.trusting(trust)
      return 'accepted'
    } catch (thrown) {
      return CountersignError.from(thrown).code
    }
  }
  t.equal(codeIn({}), 'INPUT_INVALID')
  t.equal(codeIn({ genesis: '{}' }), 'GENESIS_INVALID')
  t.equal(codeIn({ policy: 'trust me' }), 'TRUST_POLICY_INVALID')
  t.equal(codeIn({ genesis: on.genesis, level: 'witnessed' }), 'INPUT_INVALID')
  const other = encodeCanonical(
    new ReceiptHarness({ genesis: { name: 'other' } }).genesis as unknown as Json,
  )
  t.equal(await codeOf(on.trusting({ genesis: other }).get('/prod/a')), 'UNPROVEN')
  const nobody = on.trusting({ policy: 'quorum none\n' })
  t.equal(await codeOf(nobody.get('/prod/a')), 'UNPROVEN')
  t.equal(
    await codeOf(nobody.get('/sys/people/alice')),
    'UNPROVEN',
    'of genesis, which is not known',
  )
})

await t.test('reads and watches ask for the lineage only if the policy requires it', async (t) => {
  const on = await setup(t)
  const { harness } = on
  join(harness, 'frank', ['operators'])
  const afterRevision = harness.index
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, ['bob', 'frank'])
  harness.certify()
  on.cluster.deliver()
  const policy = `${harness.trustPolicy()}require lineage\n`
  for (const [client, isAsked] of [
    [on.trusting(), false],
    [on.trusting({ policy }), true],
  ] as const) {
    const read = await client.get('/prod/a')
    const watch = client.watch({ prefix: '/prod/', afterRevision })
    for (const { receipt = [] } of [read, await next(watch)]) {
      t.equal(Buffer.from(receipt).includes('"lineage"'), isAsked)
    }
    await watch.return?.()
  }
  for (const node of on.cluster.nodes) node.receipt = (changeId) => harness.receiptBytes(changeId)
  const client = on.trusting({ policy })
  // The client retries until its deadline, and on a busy machine no node may have answered by then.
  let code = 'UNREACHABLE'
  for (let deadlineMs = 500; code === 'UNREACHABLE'; deadlineMs *= 2) {
    code = await codeOf(client.get('/prod/a', { deadlineMs }))
  }
  t.equal(code, 'UNPROVEN', 'older nodes cannot prove it')
})
