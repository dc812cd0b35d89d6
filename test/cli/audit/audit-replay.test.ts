// @integration
/** Replays a cluster's log from its genesis alone, over HTTP and from a mirror. */
import { rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { decodeLeaf } from '../../../src/core/audit/index.js'
import { detachedDigest, encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { AuditHarness, story } from '../../support/state-machine/audit-harness.js'
import { hour } from '../../support/state-machine/harness.js'
import { chosen, flag, pass, routineHarness } from '../../core/audit/receipt/standing-cases.js'
import { StaticLog } from '../static-log.js'
import { run } from '../terminal.js'

const harness = new AuditHarness()
story(harness)
const cosigners = ['node-1', 'node-2', 'node-3']
const note = new TextDecoder().decode(harness.checkpointCommand({ cosigners }).note)
const bytes = harness.leaves.map((leaf) => leaf.bytes)
const parts = harness.leaves.flatMap((leaf) => leaf.parts)

async function served(
  t: Test,
  leaves: readonly Uint8Array[],
  checkpoint = note,
  { genesis } = harness,
) {
  const workingDirectory = t.testdir()
  await writeFile(
    path.join(workingDirectory, 'genesis.json'),
    encodeCanonical(genesis as unknown as Json),
  )
  const log = new StaticLog(leaves)
  log.checkpoint = checkpoint
  for (const part of parts) log.parts.set(detachedDigest(part), part)
  const url = await log.listen()
  t.teardown(() => log.close())
  const replay = (...more: readonly string[]) =>
    run(['audit', 'replay', url, '--genesis', 'genesis.json', ...more], { workingDirectory })
  return { log, url, workingDirectory, replay }
}

await t.test('a log in order comes out as it stands', async (t) => {
  const { replay } = await served(t, bytes)
  const ran = await replay('--json')
  t.equal(ran.exit, 0, ran.stderr)
  const { result } = JSON.parse(ran.stdout) as { readonly result: Readonly<Record<string, Json>> }
  t.match(result, { verdict: 'valid', size: String(bytes.length) })
  t.equal(result['logTime'], harness.machine.logTime)
  t.same(result['changesByState'], harness.machine.status().changesByState)
  const said = await replay()
  t.match(said.stdout, /valid .* all 31 leaves verified in example\//)
})

await t.test(
  'a use of a standing approval replays, and its end counts as no rollback',
  async (t) => {
    const routine = routineHarness()
    chosen(routine, { [flag]: 'off' }, { lasts: '1h' })
    pass(routine, hour)
    const checkpoint = new TextDecoder().decode(routine.checkpointCommand().note)
    const { replay } = await served(
      t,
      routine.leaves.map((leaf) => leaf.bytes),
      checkpoint,
      routine,
    )
    t.match(await replay(), { exit: 0, stdout: /changes: 2 ACTIVE, 1 ENDED\n/ })
  },
)

await t.test('the same out of a mirror', async (t) => {
  const { url, workingDirectory } = await served(t, bytes)
  const { keys } = harness.machine.audit() ?? { keys: [] }
  t.ok(keys.length > 0)
  const policy = harness.trustPolicy()
  await writeFile(path.join(workingDirectory, 'policy'), policy)
  const mirrored = await run(
    ['audit', 'monitor', url, '--policy', 'policy', '--mirror', 'mirror', '--once'],
    { workingDirectory },
  )
  t.equal(mirrored.exit, 0, mirrored.stderr)
  const argv = ['audit', 'replay', 'mirror', '--genesis', 'genesis.json']
  const ran = await run(argv, { workingDirectory })
  t.equal(ran.exit, 0, ran.stderr)
  const [part] = parts
  if (part === undefined) throw new Error('no detached part in the story')
  await rm(path.join(workingDirectory, 'mirror', 'parts', detachedDigest(part)))
  const without = await run([...argv, '--json'], { workingDirectory })
  t.equal(without.exit, 10, 'a detached part was deleted')
  const { code, details } = without.json.error
  t.match({ code, ...details }, { code: 'REPLAY_UNDECIDED', verdict: 'undecided' })
  t.match(details['unjudged'], { why: /detached part/, unknownKeys: 0 })
  t.ok(Number(details['judged']) < bytes.length, 'what hangs on it does not count as judged')
})

await t.test(
  'a log that does not keep its first leaves cannot be judged, nor exported',
  async (t) => {
    const { log, url, workingDirectory, replay } = await served(t, bytes)
    log.instead = (asked, response) => {
      if (!asked.startsWith('tile/entries/')) return false
      response.statusCode = 404
      response.end(JSON.stringify({ error: { details: { entriesFrom: 256 } } }))
      return true
    }
    const exported = await run(['audit', 'export', url, '--format', 'jsonl'], { workingDirectory })
    for (const ran of [await replay(), exported]) {
      t.equal(ran.exit, 6, ran.stderr)
      t.match(ran.stderr, /no longer keeps the leaves before 256/)
      t.notMatch(ran.stdout, /valid/)
    }
  },
)

await t.test('a leaf that the cluster cannot have made is named', async (t) => {
  const index = harness.fields.findIndex(({ type }) => type === 'activated')
  const decoded = decodeLeaf(bytes[index] as Uint8Array)
  if (decoded.kind === 'refused') throw new Error(decoded.why)
  const forged = { ...decoded.value, actor: 'mallory' } as unknown as Json
  const { replay } = await served(t, bytes.with(index, encodeCanonical(forged)))
  const ran = await replay()
  t.equal(ran.exit, 9)
  t.match(ran.stderr, `Leaf ${index}: actor is mallory`)
  t.match(ran.stderr, 'REPLAY_DIFFERS')
})

await t.test('a checkpoint of another tree, or of too few nodes, does not pass', async (t) => {
  const other = new TextDecoder().decode(
    harness.checkpointCommand({ root: new Uint8Array(32), cosigners }).note,
  )
  t.match(
    (await (await served(t, bytes, other)).replay()).stderr,
    'the checkpoint does not match the leaves',
  )
  const few = new TextDecoder().decode(harness.checkpointCommand({ cosigners: ['node-2'] }).note)
  t.match((await (await served(t, bytes, few)).replay()).stderr, /1 nodes have cosigned it, 3 must/)
})
