// @slow
/** Neither caches nor pacing change what an entry does, so an auditor can ignore both (docs/internals/core.md#caches). */
import t from 'tap'
import { caches } from '../../../src/base/caches.js'
import { paced } from '../../../src/base/pacing.js'
import { atOnce } from '../../../src/base/steps.js'
import { replaceStore, sourceIn } from '../../../src/server/node/recovery/fill-store.js'
import { createMachine, openMachine } from '../../../src/domain/queries/machine.js'
import { toLatin1 } from '../../../src/core/signing/base64.js'
import type { Applied } from '../../../src/core/state-machine/index.js'
import { MemoryStateDisk } from '../../support/memory-stores.js'
import { repositoryFiles } from '../../support/repository.js'
import { applyLine, genesisOf, linesOf, type Line } from './recorded-logs.js'

type Runner = (apply: () => Applied) => Applied

const ways: Readonly<Record<string, Runner>> = {
  'without caches': (apply) => caches.whileOff(apply),
  // With this budget, every read of the store aborts the attempt.
  'with caches, in many attempts': (apply) => atOnce(paced(apply, 1)),
}

/** Replays a log as a node does, with its state in a store. Returns all that each entry gave, as text. */
async function replay(lines: readonly Line[], run: Runner): Promise<readonly string[]> {
  const { genesis, clusterId } = genesisOf(lines)
  const first = createMachine(genesis, clusterId)
  const store = new MemoryStateDisk().open()
  const digest = first.recomputeDigest()
  await replaceStore(store, [[...first.records()]], { index: 0, term: 0, digest })
  const source = sourceIn(store)
  const machine = openMachine(genesis, clusterId, { source, digest })!
  const all: string[] = []
  for (let index = 1; index < lines.length - 1; index++) {
    const applied = run(() => applyLine(machine, lines, index))
    // A row that is read again and put back unchanged is written with the bytes that it has.
    const changed = applied.writes.filter(
      ({ key, value }) => asText(value) !== asText(source.get(key) ?? null),
    )
    all.push(asText({ ...applied, writes: changed }))
    const { writes, saved } = machine.unsaved()
    await store.write([...applied.writes, ...writes], { index, term: 1, digest: applied.digest })
    saved()
  }
  return all
}

/** Fields are sorted, because a row that comes from the store has them in another order. */
function asText(given: unknown): string {
  if (given instanceof Uint8Array) return toLatin1(given)
  if (typeof given !== 'object' || given === null) return String(given)
  const fields = Object.entries(given).map(([name, value]) => `${name}: ${asText(value)}`)
  return `{\n${fields.sort().join('\n')}\n}`
}

const names = repositoryFiles().flatMap(
  (file) => /^test\/fixtures\/logs\/(.*)\.ndjson$/.exec(file)?.[1] ?? [],
)
t.ok(names.includes('level-1'), 'the recorded logs are found')

for (const name of names) {
  await t.test(`each entry of ${name} has the same result, writes and leaves`, async (t) => {
    const lines = linesOf(name)
    const usual = await replay(lines, (apply) => apply())
    t.match(usual.at(-1), `digest: ${lines.at(-1)!.digest!}`, 'the recorded digest is reached')
    for (const [way, run] of Object.entries(ways)) {
      const other = await replay(lines, run)
      const at = usual.findIndex((applied, i) => applied !== other[i])
      t.equal(other[at], usual[at], way)
    }
  })
}
