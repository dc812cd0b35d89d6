// @integration
/** The audit commands after every founding node was replaced. */
import { rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import type { CountersignClient } from '../../../src/client/api/index.js'
import { cosign, cosignerName, renderCheckpoint } from '../../../src/core/audit/index.js'
import { asJson, encodeCanonical, renderNote } from '../../../src/core/signing/index.js'
import { factsOf } from '../../support/state-machine/audit-harness.js'
import { minute, signerOf } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { nodesOf } from '../../support/state-machine/restores.js'
import { StaticLog } from '../static-log.js'
import { run } from '../terminal.js'

const away = () => Promise.reject(new CountersignError('UNREACHABLE', 'nobody answers'))
const nobody = { get: away, list: away, close: () => undefined } as unknown as CountersignClient

await t.test('a policy of the founders serves monitor, backup, fsck and proofs', async (t) => {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  const log = new StaticLog([])
  const url = await log.listen()
  t.teardown(() => log.close())
  const publish = async (): Promise<void> => {
    harness.activated({ '/prod/a': harness.index })
    log.entries = harness.leaves.map(({ bytes }) => bytes)
    log.checkpoint = factsOf(harness.machine).certified?.note ?? ''
    log.nodes = await harness.nodesProof()
  }
  const { clusterId, genesis } = harness
  const nodes = [{ id: 'node-1', client: '127.0.0.1:1', status: new URL(url).host }]
  const workingDirectory = t.testdir({
    policy: harness.trustPolicy(),
    '.countersign': {
      'cluster.json': JSON.stringify({ format: 1, clusterId, name: 'x', ca: 'ca.pem', nodes }),
      'genesis.json': Buffer.from(encodeCanonical(asJson(genesis))),
      'ca.pem': '',
    },
  })
  const cs = (line: string) => run(line.split(' '), { workingDirectory, client: nobody })
  const monitor = `audit monitor ${url} --policy policy --once`

  await publish()
  t.match(await cs(monitor), { exit: 0 })
  harness.replaceByChanges('node-1', 'node-4', ['node-2', 'node-3', 'node-4'])
  await publish()
  t.match(await cs(monitor), { exit: 0 })
  harness.replaceByChanges('node-2', 'node-5', ['node-3', 'node-4', 'node-5'])
  harness.replaceByChanges('node-3', 'node-6', ['node-4', 'node-5', 'node-6'])
  await publish()
  t.match(await cs(monitor), { exit: 0, stdout: /grew/ })
  t.match(await cs(`backup copy --from ${url} --policy policy`), { exit: 0 })
  t.match(await cs('audit fsck'), { exit: 0, stdout: /cosigned by node-4, node-5, node-6/ })
  t.match(await cs('audit fsck copy/log --policy policy'), { exit: 0 })
  t.match(await cs('audit proof --index 0 --out first.tlog-proof'), { exit: 0 })
  await writeFile(path.join(workingDirectory, 'leaf'), harness.leaves[0]?.bytes ?? '')
  t.match(await cs('audit verify first.tlog-proof --leaf leaf'), { exit: 0 })

  await publish()
  log.nodes = null
  t.match(await cs(monitor), { exit: 0, stdout: /grew/ }, 'the mirror remembers the nodes')
  await rm(path.join(workingDirectory, '.countersign/mirror/nodes'))
  t.match(await cs(monitor), { exit: 10 }, 'without the proof they are strangers')
})

await t.test(
  'the evidence of a diverged node needs no founder, also after a restore',
  async (t) => {
    const harness = new ReceiptHarness()
    harness.tick(minute)
    const workingDirectory = t.testdir({
      'genesis.json': Buffer.from(encodeCanonical(asJson(harness.genesis))),
    })
    async function verifyAfterReplacing(old: readonly string[], ...options: readonly string[]) {
      const heirs = old.map((id) => `after-${id}`)
      for (const [at, id] of old.entries())
        harness.replaceByChanges(id, `after-${id}`, [
          ...old.slice(at + 1),
          ...heirs.slice(0, at + 1),
        ])
      const { origin, certified } = factsOf(harness.machine)
      const [node = ''] = heirs
      const size = BigInt(certified?.size ?? 0)
      const text = renderCheckpoint({ origin, size, root: new Uint8Array(32) })
      const cosigner = { name: cosignerName(origin, node), signer: signerOf(`${node} cosigner`) }
      const evidence = {
        format: 'countersign.divergence.v1',
        node,
        cluster: certified?.note,
        own: renderNote({ text, signatures: [cosign(text, 1n, cosigner)] }),
      }
      const verify = async (nodes: string | null): Promise<number> => {
        const file = path.join(workingDirectory, 'diverged.json')
        await writeFile(file, JSON.stringify({ ...evidence, nodes }))
        const words = ['audit', 'verify', file, '--genesis=genesis.json', ...options]
        return (await run(words, { workingDirectory })).exit
      }
      return { verify, nodes: new TextDecoder().decode(await harness.nodesProof()) }
    }
    const founded = await verifyAfterReplacing(['node-1', 'node-2', 'node-3'])
    t.equal(await founded.verify(founded.nodes), 0)
    t.equal(await founded.verify(null), 10, 'without the proof they are strangers')
    t.equal(await founded.verify('{}'), 3)

    harness.restore()
    const ids = nodesOf(1).map(({ id }) => id)
    const restored = await verifyAfterReplacing(ids, `--restore=${harness.restores.join()}`)
    t.equal(await restored.verify(restored.nodes), 0)
    t.equal(await founded.verify(restored.nodes), 10, 'a restore needs its name')
  },
)
