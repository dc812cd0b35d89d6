/**
 * Records test/fixtures/logs/founded-at-17.ndjson: a cluster whose genesis names level 17 in a label, as `init` of 0.5
 * wrote it. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-founded-at-17.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { routineHarness, RoutineScene } from '../../support/state-machine/routine-scene.js'
import { textOfLog } from './record-level-1.js'

export function harnessFoundedAtSeventeen(): ReceiptHarness {
  const { genesis } = routineHarness()
  const nodes = genesis.nodes.map((node) => ({ ...node, owner: 'founder at level 17' }))
  return new ReceiptHarness({ genesis: { ...genesis, featureLevel: 16, nodes } }, 16)
}

export function recordFoundedAtSeventeen(): string {
  const harness = harnessFoundedAtSeventeen()
  const scene = new RoutineScene(harness, 'shop')
  scene.allow()
  scene.rollBack(scene.set({ a: 50 }))
  scene.use({ a: 0 })
  harness.certify()
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/founded-at-17.ndjson', recordFoundedAtSeventeen())
