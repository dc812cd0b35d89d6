// @slow
/** A verified list gets its receipts in as few calls as the node allows, and verifies each. */
import { deflateRawSync } from 'node:zlib'
import t, { type Test } from 'tap'
import { packReceipts, receiptSetMax } from '../../../src/core/audit/receipt/index.js'
import { inflateSet } from '../../../src/client/api/inflate.js'
import { CountersignError } from '../../../src/base/errors.js'
import { atOnce } from '../../../src/base/steps.js'
import { connect } from '../../../src/client/api/index.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { auditMethods, configMethods } from '../../../src/wire/index.js'
import { grpcHarness } from '../../support/grpc-harness.js'
import { minute } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'

interface Added {
  readonly receiptSet?: Uint8Array
  readonly moreReceipts?: readonly Uint8Array[]
}

async function setup(t: Test, changes: number) {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  const on = await grpcHarness(t, { harness })
  // A node's time for further receipts must not run out on a busy machine.
  t.intercept(performance, 'now', { value: () => 0 })
  const files = new Map<string, Uint8Array>()
  const ids = Array.from({ length: changes }, (_, n) =>
    harness.activated({ [`/prod/v${100 + n}`]: n }),
  )
  for (const id of ids) files.set(id, await harness.receiptBytes(id))
  const answers = { receipt: (id: string) => Promise.resolve(files.get(id)!) }
  for (const node of on.cluster.nodes) node.receipt = (id) => answers.receipt(id)
  on.cluster.deliver()
  const trust = { genesis: encodeCanonical(harness.genesis as unknown as Json) }
  const client = connect({ addresses: on.addresses, plaintext: true, trust })
  t.teardown(() => client.close())

  const wire = { twist: (added: Added): Added => added }
  for (const { response } of [configMethods.list, auditMethods.getReceipt]) {
    const decode: (bytes: Uint8Array) => Added = response.decode.bind(response)
    t.capture(response, 'decode', (bytes: Uint8Array) => {
      const { receiptSet, moreReceipts, ...rest } = inflateSet(decode(bytes))
      const added = { ...(receiptSet && { receiptSet }), ...(moreReceipts && { moreReceipts }) }
      return { ...rest, ...wire.twist(added) }
    })
  }
  const { request } = auditMethods.getReceipt
  const asked = t.capture(request, 'encode', request.encode.bind(request))
  const { value: entries } = await on.client.list('/prod/')
  /** Checks the list, and returns how many calls for receipts it took. */
  const calls = async (): Promise<number> => {
    t.same((await client.list('/prod/')).value, entries)
    return asked().length
  }
  return { client, ids, files, answers, wire, calls, asked }
}

await t.test('the receipts come with the list', async (t) => {
  const { calls } = await setup(t, 20)
  t.equal(await calls(), 0)
})

await t.test('a prefix without its slash lists what is under it', async (t) => {
  const { client } = await setup(t, 3)
  t.same((await client.list('/prod')).value, (await client.list('/prod/')).value)
})

await t.test('those that do not fit come in further sets', async (t) => {
  const { calls, wire } = await setup(t, receiptSetMax.count + 20)
  t.equal(await calls(), 2)
  wire.twist = () => ({})
  t.equal(await calls(), receiptSetMax.count + 20, 'an older node sends one at a time')
})

await t.test('what an answer leaves out is asked for together', async (t) => {
  const { calls, wire, ids, files } = await setup(t, 10)
  const left = ids.map((changeId) => ({ changeId, file: files.get(changeId)! }))
  // Each answer adds one more receipt, from the end of the list.
  wire.twist = () => ({ receiptSet: atOnce(packReceipts(left.splice(-1))) })
  t.equal(await calls(), 5)
})

await t.test('a large receipt comes by itself, and the later ones with the list', async (t) => {
  const { calls, files, ids } = await setup(t, 20)
  // White space does not change a receipt.
  files.set(ids[0]!, Buffer.concat([files.get(ids[0]!)!, Buffer.alloc(2_000_000, ' ')]))
  t.equal(await calls(), 1)
})

await t.test('a receipt that the list does not need is not decoded', async (t) => {
  const { calls, wire, files, ids } = await setup(t, 3)
  const needed = ids.map((changeId) => ({ changeId, file: files.get(changeId)! }))
  const other = { changeId: 'f'.repeat(32), file: Buffer.from('{"format":"none"}') }
  wire.twist = () => ({ receiptSet: atOnce(packReceipts([other, ...needed])) })
  t.equal(await calls(), 0)
})

await t.test('a receipt that has to wait does not hold the list back', async (t) => {
  const { calls, answers, ids } = await setup(t, 3)
  const { receipt } = answers
  let isFirst = true
  answers.receipt = (id) => {
    if (id !== ids[2] || !isFirst) return receipt(id)
    isFirst = false
    return new Promise(() => undefined)
  }
  t.equal(await calls(), 1)
})

await t.test('a watch that starts over gets files, several with each call', async (t) => {
  const { client, asked, wire, files, ids } = await setup(t, 10)
  const watch = client.watch({ prefix: '/prod/' })
  t.match((await watch.next()).value, { kind: 'started' })
  await watch.return?.()
  t.match(asked(), [{ args: [{ asSet: false, moreChangeIds: ids.slice(1) }] }])

  const other = files.get(ids[0]!)!
  wire.twist = ({ moreReceipts = [] }) => ({ moreReceipts: moreReceipts.map(() => other) })
  await t.rejects(client.watch({ prefix: '/prod/' }).next(), { code: 'UNPROVEN' })
})

await t.test('a set that does not prove the values fails the list', async (t) => {
  const { client, wire, files, ids, answers } = await setup(t, 3)
  const file = files.get(ids[0]!)!
  const ofAnother = atOnce(packReceipts(ids.map((changeId) => ({ changeId, file }))))
  for (const receiptSet of [ofAnother, Buffer.from('{}'), new Uint8Array(3)]) {
    wire.twist = () => ({ receiptSet })
    await t.rejects(client.list('/prod/'), { code: 'UNPROVEN' })
  }

  wire.twist = (added) => added
  const { receipt } = answers
  const refusal = new CountersignError('UNKNOWN_CHANGE', 'It is gone.')
  answers.receipt = (id) => (id === ids[1] ? Promise.reject(refusal) : receipt(id))
  await t.rejects(client.list('/prod/'), { code: 'UNPROVEN', message: /It is gone/ })
})

await t.test('a compressed set cannot grow beyond the limit', async (t) => {
  const inflated = (receiptSet: Uint8Array) =>
    inflateSet({ receiptSet, isDeflated: true }).receiptSet
  const { bytes } = receiptSetMax
  t.equal(inflated(deflateRawSync(Buffer.alloc(bytes))).length, bytes)
  for (const set of [deflateRawSync(Buffer.alloc(bytes + 1)), Buffer.from('{}')])
    t.throws(() => inflated(set), { code: 'UNPROVEN' })
})
