// @integration
/** What people sign in a drill, whose preparer writes cluster.json and runs the nodes. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { epochPath } from '../../src/core/approval/index.js'
import { signerFor } from '../../src/client/changes/drill.js'
import { composePropose, signAsync, type CountersignClient } from '../../src/client/api/index.js'
import type { ChangeView } from '../../src/domain/queries/views.js'
import { ReceiptHarness } from '../support/state-machine/receipt-harness.js'
import { minute, signerOf } from '../support/state-machine/harness.js'
import { harnessTerminal } from './harness-terminal.js'

const [production, drill] = [false, true].map((isDrill) => {
  const harness = new ReceiptHarness({}, 8)
  harness.tick(minute)
  if (isDrill) harness.restore('lives')
  return harness
}) as [ReceiptHarness, ReceiptHarness]

function openIn(harness: ReceiptHarness): ChangeView {
  const { command, changeId } = harness.propose({ by: 'alice', set: { '/prod/limit': 1 } })
  harness.apply(command)
  return harness.change(changeId)
}

const real = openIn(production)
const practice = openIn(drill)

/** Production's node, behind a cluster.json with these fields. */
async function terminal(t: Test, fields: object) {
  const { cs, client, sent, directory } = await harnessTerminal(production, t.testdir())
  const file = path.join(directory, 'cluster.json')
  const cluster = JSON.parse(await readFile(file, 'utf8')) as object
  await writeFile(file, JSON.stringify({ ...cluster, ...fields }))
  const approve = (value: ChangeView) => {
    const getChange: CountersignClient['getChange'] = async (_, options) => ({
      ...(await client.getChange(real.changeId, options)),
      value,
    })
    return cs(['approve', value.changeId, '--yes'], { client: { ...client, getChange } })
  }
  return { cs, sent, approve }
}

await t.test("a drill's folder signs nothing for production, whatever the node says", async (t) => {
  const { cs, sent, approve } = await terminal(t, { restores: drill.restores })
  const refusal = /not this drill's own/
  t.match((await approve({ ...real, openedIndex: practice.openedIndex })).stderr, refusal)
  t.match((await cs(['propose', '--set', '/prod/a=1', '--title', 'x', '--yes'])).stderr, refusal)
  t.same(sent, [])
  t.match((await approve(practice)).stderr, /you sign as DRILL participant carol/)
  t.equal(sent.length, 1)
})

await t.test('the word DRILL comes from the signed proposal, not from the folder', async (t) => {
  const { approve } = await terminal(t, { name: 'DRILL' })
  const { stderr } = await approve(real)
  t.match(stderr, /you sign as carol/)
  t.notMatch(stderr, /DRILL/)
  t.match((await approve(practice)).stderr, /you sign as DRILL participant carol/)
})

await t.test("the key of a drill's folder refuses a proposal of any command", async (t) => {
  const signer = signerFor(drill, signerOf('carol'))
  const signIn = (modRevision: number) =>
    signAsync(
      composePropose({
        clusterId: drill.clusterId,
        person: 'carol',
        keyId: signer.keyId,
        notAfter: 1,
        title: 'x',
        ops: [{ action: 'put', path: '/prod/a', value: 1 }],
        base: [
          { path: '/prod/a', modRevision: 0 },
          { path: epochPath, modRevision },
        ],
      }),
      signer,
    )
  await t.rejects(signIn(1_000_000_000), { code: 'EPOCH_ENDED' }, 'after a real restore')
  await t.resolves(signIn(1_001_000_000_000))
})
