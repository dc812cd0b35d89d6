/** Edges of a cluster that was restored from a backup which lacks what they have seen. */
import path from 'node:path'
import t, { type Test } from 'tap'
import { minute } from '../state-machine/world.js'
import { until } from '../node/in-process-cluster.js'
import { ReceiptWorld } from '../audit/receipt/receipt-world.js'
import { above, edgeBelow, type Above } from './above.js'

/** What is in the backup. */
function backedUp(): ReceiptWorld {
  const world = new ReceiptWorld({}, 8)
  world.tick(minute)
  world.activated({ '/prod/both': 1, '/prod/kept': 'x'.repeat(20_000) })
  return world
}

/** A folder of an edge that has seen what is lost, and the nodes that have it. */
async function before(t: Test): Promise<{ readonly directory: string; readonly old: Above }> {
  const old = await above(t, backedUp())
  old.write('/prod/lost', 1)
  const revision = old.write('/prod/both', 2)
  const directory = path.join(t.testdir(), 'edge')
  const { edge } = await edgeBelow(t, old.world, { join: [old.address], directory })
  await until(() => edge.status().ready && edge.status().revision === revision)
  await edge.stop()
  return { directory, old }
}

const restoredFrom = 999_999_999

function restoredWorld(): ReceiptWorld {
  const world = backedUp()
  world.restore()
  return world
}

await t.test('an edge goes over to the restored cluster, and never back', async (t) => {
  const { directory, old } = await before(t)
  const [api] = old.apis
  await api?.stop()
  const on = await above(t, restoredWorld())
  const join = [old.address, on.address]
  const first = await edgeBelow(t, on.world, { join, directory })
  await until(() => first.edge.status().revision > restoredFrom)
  t.same(await first.get('/config/prod/both'), [200, 1])
  t.match(await first.get('/config/prod/lost'), [404, { error: { code: 'UNKNOWN_PATH' } }])
  const revision = on.write('/prod/after', 1)
  await until(() => first.edge.status().revision === revision)
  await first.edge.stop()

  await old.restart(old.node)
  const back = await edgeBelow(t, on.world, { join: [old.address], directory })
  old.write('/prod/both', 3)
  await until(() => back.edge.status().above.problem?.code === 'CHECKPOINT_UNDECIDED')
  t.match(back.edge.status(), { ready: true, revision })
  t.same(await back.get('/config/prod/both'), [200, 1])
  t.same([...first.alarms, ...back.alarms], [], 'another log is no contradiction of the first')
})

await t.test('a new edge, one below it, and who watches them', async (t) => {
  const on = await above(t, restoredWorld())
  const revision = on.write('/prod/after', 1)
  const folder = t.testdir()
  const place = (name: string, address: string) => ({
    ...{ join: [address], directory: path.join(folder, name), restores: on.world.restores },
  })
  const upper = await edgeBelow(t, on.world, place('upper', on.address))
  await until(() => upper.edge.status().ready && upper.edge.status().revision === revision)
  const lower = await edgeBelow(t, on.world, place('lower', upper.edge.grpcAddress ?? ''))
  await until(() => lower.edge.status().ready && lower.edge.status().revision === revision)
  t.same(await lower.get('/config/prod/both'), [200, 1])
  const later = on.write('/prod/both', 3)
  await until(() => lower.edge.status().revision === later)
  t.same(await lower.get('/config/prod/both'), [200, 3])
})

await t.test('a restore that too few people have signed is none', async (t) => {
  const { directory } = await before(t)
  const on = await above(t, restoredWorld())
  const receipt = on.node.receipt.bind(on.node)
  on.node.receipt = async (changeId, how) => {
    const file = JSON.parse(new TextDecoder().decode(await receipt(changeId, how))) as {
      readonly epoch: { readonly signatures: unknown[] }
    }
    file.epoch.signatures.pop()
    return new TextEncoder().encode(JSON.stringify(file))
  }
  const below = await edgeBelow(t, on.world, { join: [on.address], directory })
  await until(() => below.edge.status().above.problem?.code === 'UNPROVEN')
  t.same(await below.get('/config/prod/both'), [200, 2])
})
