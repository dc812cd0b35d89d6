// @integration
/** Below feature level 11 a change can have the id under which a restore writes. Readers tell the two apart. */
import path from 'node:path'
import t, { type Test } from 'tap'
import { restoreId } from '../../../src/core/approval/index.js'
import { connect } from '../../../src/client/api/index.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { until } from '../../support/in-process-cluster.js'
import { minute } from '../../support/state-machine/harness.js'
import { upstream, edgeBelow } from './upstream.js'

const set = { '/prod/motd': 'hello' }

const steps = {
  proposed: (harness: ReceiptHarness) => harness.propose({ by: 'alice', set, changeId: restoreId }),
  approved: (harness: ReceiptHarness) => harness.activated(set, { changeId: restoreId }),
  restored: (harness: ReceiptHarness) => {
    harness.restore()
  },
}

async function readersGoOn(t: Test, history: readonly (keyof typeof steps)[]): Promise<void> {
  const harness = new ReceiptHarness({}, 8)
  harness.tick(minute)
  for (const step of history) steps[step](harness)
  harness.certify()
  const on = await upstream(t, harness)
  const folder = t.testdir()
  const { restores } = harness
  const below = (name: string, address: string) =>
    edgeBelow(t, harness, { join: [address], directory: path.join(folder, name), restores })
  const upper = await below('upper', on.address)
  await until(() => upper.edge.status().ready)
  const lower = await below('lower', upper.edge.grpcAddress ?? '')
  const revision = on.write('/prod/limit', 7)
  await until(() => lower.edge.status().ready && lower.edge.status().revision === revision)
  const motd = history.includes('approved') ? [200, 'hello'] : [404]
  t.match(await lower.get('/config/prod/motd'), motd)

  const trust = { genesis: encodeCanonical(harness.genesis as unknown as Json), restores }
  for (const address of [on.address, upper.edge.grpcAddress ?? '']) {
    const client = connect({ addresses: [address], plaintext: true, local: true, trust })
    t.teardown(() => client.close())
    const first = await client.watch({ prefix: '/' }).next()
    t.match(first.value, { kind: 'started' })
  }
}

for (const history of [
  ['proposed'],
  ['approved'],
  ['approved', 'restored'],
  ['restored', 'approved'],
] as const) {
  await t.test(`edges and verified watches go on: ${history.join(', then ')}`, (t) =>
    readersGoOn(t, history),
  )
}
