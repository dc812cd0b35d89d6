/** A node hears roots that are not its own: who is asked, and when it is the wrong one. */
import { pino } from 'pino'
import t from 'tap'
import { cosign, cosignerName, renderCheckpoint } from '../../../../src/core/audit/index.js'
import { DivergenceDetector } from '../../../../src/server/node/certification/divergence.js'
import { toHex } from '../../../../src/core/signing/index.js'
import { factsOf, keysOfNodes, origin, rootAt } from './facts.js'
import type { CertifiedCheckpoint } from '../../../../src/core/state-machine/index.js'

const ids = ['a', 'b', 'c', 'd', 'e']
const keys = keysOfNodes(ids)
const size = 8

function signedBy(node: string, root: Uint8Array) {
  const signer = keys.get(node)?.cosigner
  if (signer === undefined) throw new Error(node)
  const text = renderCheckpoint({ origin, size: BigInt(size), root })
  const { signature } = cosign(text, 1n, { name: cosignerName(origin, node), signer })
  return { size, root, signature, logSignature: new Uint8Array(64) }
}

function nodeA(own = (at: number) => Promise.resolve(rootAt(at))) {
  const asked: string[] = []
  const told: string[] = []
  const outvoted: CertifiedCheckpoint[] = []
  const trees = new DivergenceDetector({
    nodeId: 'a',
    machine: {
      audit: () => factsOf(keys, { cosignQuorum: 3 }),
      membership: () => ({
        revision: 1,
        removed: [],
        departed: [],
        nodes: ids.map((id) => {
          const role = id === 'e' ? ('learner' as const) : ('voter' as const)
          return { id, address: '', role, incarnation: '', nodeKey: new Uint8Array() }
        }),
      }),
    },
    auditLog: { rootAt: own },
    log: pino({ level: 'silent' }),
    answer: (to) => told.push(to),
    ask: (to) => asked.push(to),
    outvoted: (by) => outvoted.push(by),
  })
  return { trees, asked, told, outvoted }
}

await t.test(
  'whoever hears of another tree asks the other voters which one is right',
  async (t) => {
    const { trees, asked, told, outvoted } = nodeA()
    await trees.received('b', signedBy('b', rootAt(size)))
    t.same(asked, [])
    const other = rootAt(size + 1)
    await trees.received('c', signedBy('c', other))
    t.same([asked, told], [['b', 'd'], ['c']])
    t.same(outvoted, [])
    await trees.received('d', signedBy('d', other))
    t.same(trees.differing, [
      { node: 'c', size },
      { node: 'd', size },
    ])
    t.same(outvoted, [], 'two of four voters are no majority')
    await trees.received('b', signedBy('b', other))
    t.match(outvoted, [{ size, root: other }])
  },
)

await t.test('a node whose own tree is damaged on the disk is not the wrong one', async (t) => {
  const { trees, outvoted } = nodeA(() => Promise.reject(new Error('rotten')))
  const root = rootAt(size)
  trees.applied([{ kind: 'certified', size, root: toHex(root), note: '' }])
  await trees.stored()
  for (const id of ['b', 'c', 'd']) await trees.received(id, signedBy(id, root))
  t.same([trees.differing, outvoted], [[], []])
})
