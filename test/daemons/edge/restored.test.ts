// @slow
/** Edges of a cluster that was restored from a backup which lacks what they have seen. */
import path from 'node:path'
import t, { type Test } from 'tap'
import { startConfigApi } from '../../../src/server/api/grpc/index.js'
import { Sightings } from '../../../src/server/api/replicas/index.js'
import { day, json, minute, signerOf } from '../../support/state-machine/harness.js'
import { until } from '../../support/in-process-cluster.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { EdgeStore } from '../../../src/server/storage/index.js'
import { readDataFolder } from '../../../src/daemons/edge/index.js'
import { compareWithReaders } from '../../../src/tasks/backups/index.js'
import { upstream, edgeBelow, type Upstream } from './upstream.js'

/** What is in the backup. */
function backedUp(): ReceiptHarness {
  const harness = new ReceiptHarness({}, 8)
  harness.tick(minute)
  harness.activated({ '/prod/both': 1, '/prod/kept': 'x'.repeat(20_000) })
  return harness
}

/** A folder of an edge that has seen what is lost, and the nodes that have it. */
async function before(t: Test): Promise<{ readonly directory: string; readonly old: Upstream }> {
  const old = await upstream(t, backedUp())
  old.write('/prod/lost', 1)
  const revision = old.write('/prod/both', 2)
  const directory = path.join(t.testdir(), 'edge')
  const { edge } = await edgeBelow(t, old.harness, { join: [old.address], directory })
  await until(() => edge.status().ready && edge.status().revision === revision)
  await edge.stop()
  return { directory, old }
}

const restoredFrom = 999_999_999

function restoredHarness(): ReceiptHarness {
  const harness = backedUp()
  harness.restore()
  return harness
}

await t.test('an edge goes over to the restored cluster, and never back', async (t) => {
  const { directory, old } = await before(t)
  const [api] = old.apis
  await api?.stop()
  const on = await upstream(t, restoredHarness())
  const join = [old.address, on.address]
  const switches: unknown[] = []
  const switched = (to: unknown) => switches.push(to)
  const first = await edgeBelow(t, on.harness, { join, directory, switched })
  await until(() => first.edge.status().revision > restoredFrom)
  t.same(await first.get('/config/prod/both'), [200, 1])
  const paths = ['/prod/both', '/prod/lost']
  t.same(switches, [{ name: on.harness.restores[0], epoch: 1, setBack: 2, paths }])
  t.match(await first.get('/config/prod/lost'), [404, { error: { code: 'UNKNOWN_PATH' } }])
  const revision = on.write('/prod/after', 1)
  await until(() => first.edge.status().revision === revision)
  await first.edge.stop()

  await old.restart(old.node)
  const back = await edgeBelow(t, on.harness, { join: [old.address], directory })
  old.write('/prod/both', 3)
  await until(() => back.edge.status().above.problem?.code === 'CHECKPOINT_UNDECIDED')
  t.match(back.edge.status(), { ready: true, revision })
  t.same(await back.get('/config/prod/both'), [200, 1])
  t.same([...first.alarms, ...back.alarms], [], 'another log is no contradiction of the first')
})

await t.test('the folder of a running edge shows what a restore would lose', async (t) => {
  const old = await upstream(t, backedUp())
  old.write('/prod/both', 2)
  const revision = old.write('/prod/kept', null)
  const directory = path.join(t.testdir(), 'edge')
  const { edge } = await edgeBelow(t, old.harness, { join: [old.address], directory })
  await until(() => edge.status().ready && edge.status().revision === revision)
  const { machine, index, genesis, clusterId } = backedUp()
  const held = await readDataFolder(directory, { genesis, clusterId })
  const { lostValues } = compareWithReaders(machine.reads, index, [held])
  t.strictSame(
    lostValues?.map((one) => [one.path, one.held]),
    [
      ['/prod/both', 2],
      ['/prod/kept', undefined],
    ],
  )
  await t.rejects(readDataFolder(directory, { genesis, clusterId: 'ab'.repeat(32) }), {
    code: 'INPUT_INVALID',
    message: /IDENTITY_MISMATCH/,
  })
})

await t.test('a new edge, one below it, and who watches them', async (t) => {
  const on = await upstream(t, restoredHarness())
  const revision = on.write('/prod/after', 1)
  const folder = t.testdir()
  const place = (name: string, address: string) => ({
    join: [address],
    directory: path.join(folder, name),
    restores: on.harness.restores,
  })
  const upper = await edgeBelow(t, on.harness, place('upper', on.address))
  await until(() => upper.edge.status().ready && upper.edge.status().revision === revision)
  const lower = await edgeBelow(t, on.harness, place('lower', upper.edge.grpcAddress ?? ''))
  await until(() => lower.edge.status().ready && lower.edge.status().revision === revision)
  t.same(await lower.get('/config/prod/both'), [200, 1])
  const later = on.write('/prod/both', 3)
  await until(() => lower.edge.status().revision === later)
  t.same(await lower.get('/config/prod/both'), [200, 3])
})

await t.test('a restore that too few people have signed is none', async (t) => {
  const { directory } = await before(t)
  const on = await upstream(t, restoredHarness())
  const receipt = on.node.receipt.bind(on.node)
  on.node.receipt = async (changeId, how) => {
    const file = JSON.parse(new TextDecoder().decode(await receipt(changeId, how))) as {
      readonly epoch: { readonly signatures: unknown[] }
    }
    file.epoch.signatures.pop()
    return new TextEncoder().encode(JSON.stringify(file))
  }
  const below = await edgeBelow(t, on.harness, { join: [on.address], directory })
  await until(() => below.edge.status().above.problem?.code === 'UNPROVEN')
  t.same(await below.get('/config/prod/both'), [200, 2])
})

const impatient = { checkpointEveryMs: 20, followAgainMs: 10, refusedForMs: 0 }

/** An edge of this folder meets the cluster; resolves with why it cannot follow. */
async function refusing(t: Test, on: Upstream, directory: string) {
  const below = await edgeBelow(t, on.harness, { join: [on.address], directory, pace: impatient })
  await until(() => below.edge.status().stuck?.code === 'UNPROVEN')
  return { ...below, why: below.edge.status().stuck?.message }
}

await t.test('an edge that refuses what it is sent says so to its upstream', async (t) => {
  const { directory } = await before(t)
  const drill = backedUp()
  drill.restore('lives')
  const on = await upstream(t, drill)
  const sightings = new Sightings()
  const told = t.capture(sightings, 'passedOn')
  const port = { listen: '127.0.0.1:0', tls: 'plaintext', sightings } as const
  const api = await startConfigApi({ ...port, source: on.node })
  t.teardown(() => api.stop())
  const { edge } = await refusing(t, { ...on, address: api.address }, directory)
  await until(() => told.calls.length > 0)
  t.match(told.calls[0]?.args[1], [
    { kind: 'stuck', isEdge: true, revision: edge.status().revision },
  ])
})

await t.test('an edge takes no restore that is dated in the future', async (t) => {
  const { directory } = await before(t)
  const ahead = backedUp()
  ahead.tickTo(Math.max(ahead.now, Date.now()) + 7 * 24 * 3_600_000)
  ahead.restore()
  const on = await upstream(t, ahead)
  const options = { join: [on.address], directory, pace: impatient, wallMs: Date.now }
  const below = await edgeBelow(t, ahead, options)
  await until(() => below.edge.status().stuck?.code === 'UNPROVEN')
  t.same(await below.get('/config/prod/both'), [200, 2])
})

await t.test('an edge takes no drill, says so, and is ready again with production', async (t) => {
  const { directory, old } = await before(t)
  const drill = backedUp()
  drill.restore('lives')
  const met = await refusing(t, await upstream(t, drill), directory)
  t.match(await met.get('/readyz'), [503, { error: { message: /cannot follow.*restore drill/ } }])
  t.same(await met.get('/config/prod/both'), [200, 2], 'it serves what it has')
  await met.edge.stop()
  const back = await edgeBelow(t, old.harness, { join: [old.address], directory, pace: impatient })
  const revision = old.write('/prod/both', 3)
  await until(() => back.edge.status().revision === revision)
  t.match(await back.get('/readyz'), [200])
})

await t.test('the copy of a drill is dropped where the drill is not named', async (t) => {
  const { directory, old } = await before(t)
  const drill = backedUp()
  drill.restore('lives')
  const on = await upstream(t, drill)
  const revision = on.write('/prod/practice', 1)
  const { restores } = drill
  const practice = await edgeBelow(t, drill, { join: [on.address], directory, restores })
  await until(() => practice.edge.status().revision === revision)
  await practice.edge.stop()
  const back = await edgeBelow(t, old.harness, { join: [old.address], directory })
  await until(() => back.edge.status().ready)
  t.same(await back.get('/config/prod/both'), [200, 2])
  t.match(await back.get('/config/prod/practice'), [404])
})

await t.test('keys that the edge knows as revoked restore nothing', async (t) => {
  const old = await upstream(t, backedUp())
  const key = `/sys/keys/${signerOf('bob').keyId}`
  const revoked = json({ ...(old.harness.value(key) as object), status: 'revoked' })
  const laptop = signerOf('bob, new laptop')
  const added = json(old.harness.newKey('bob', laptop))
  const changeId = old.harness.activated({ [key]: revoked, [`/sys/keys/${laptop.keyId}`]: added })
  const revision = old.harness.change(changeId).activation?.index
  const directory = path.join(t.testdir(), 'edge')
  const { edge } = await edgeBelow(t, old.harness, { join: [old.address], directory })
  await until(() => edge.status().ready && edge.status().revision === revision)
  await edge.stop()
  const on = await upstream(t, restoredHarness())
  const { why } = await refusing(t, on, directory)
  t.match(why, `--restore ${on.harness.restores.join()}`)
})

await t.test('a restore that the old cluster outlived by a day needs its name', async (t) => {
  for (const [livedMs, needsName] of [
    [day / 4, false],
    [2 * day, true],
  ] as const) {
    await t.test(`${livedMs / day} days`, async (t) => {
      const harness = backedUp()
      harness.tick(livedMs)
      const old = await upstream(t, harness)
      const revision = old.write('/prod/both', 2)
      const directory = path.join(t.testdir(), 'edge')
      const { edge } = await edgeBelow(t, harness, { join: [old.address], directory })
      await until(() => edge.status().ready && edge.status().revision === revision)
      await edge.stop()
      const on = await upstream(t, restoredHarness())
      const restores = needsName ? on.harness.restores : []
      if (needsName) {
        const met = await refusing(t, on, directory)
        t.match(met.why, `--restore ${restores.join()}`)
        await met.edge.stop()
      }
      const below = await edgeBelow(t, on.harness, { join: [on.address], directory, restores })
      await until(() => below.edge.status().revision > restoredFrom)
      t.same(await below.get('/config/prod/both'), [200, 1])
    })
  }
})

await t.test('a new edge needs the name, and so does a document without a statement', async (t) => {
  const { directory } = await before(t)
  const unmarked = backedUp()
  unmarked.restore(null)
  for (const [harness, folder] of [
    [restoredHarness(), `${directory}-new`],
    [unmarked, directory],
  ] as const) {
    const { why } = await refusing(t, await upstream(t, harness), folder)
    t.match(why, `--restore ${harness.restores.join()}`)
  }
})

await t.test(
  'a restore that an edge has stored needs no name, also in the older layout',
  async (t) => {
    const on = await upstream(t, restoredHarness())
    const place = { join: [on.address], directory: path.join(t.testdir(), 'edge') }
    const first = await edgeBelow(t, on.harness, { ...place, restores: on.harness.restores })
    await until(() => first.edge.status().ready && first.edge.status().revision > restoredFrom)
    await first.edge.stop()
    const store = await EdgeStore.open(place.directory, on.harness.clusterId)
    await store.write([{ key: 'receipt/restore', content: null }])
    await store.close()
    const again = await edgeBelow(t, on.harness, place)
    const revision = on.write('/prod/both', 3)
    await until(() => again.edge.status().revision === revision)
    t.same(await again.get('/config/prod/both'), [200, 3])
  },
)
