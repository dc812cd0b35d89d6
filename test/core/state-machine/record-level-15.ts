/**
 * Records test/fixtures/logs/level-15.ndjson: a cluster that is raised from level 14 while a change waits, and then all
 * stories about authority. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-15.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { json, rule } from '../../support/state-machine/harness.js'
import { textOfLog } from './record-level-1.js'
import {
  authorityHarness,
  authorityStories,
  Scene,
} from '../../support/state-machine/authority-stories.js'
import {
  bringFields,
  documentOf,
  documentOfEu,
  euHarness,
  proofOf,
} from '../../support/state-machine/federation.js'
import { manySettings } from '../../support/state-machine/many-settings.js'
import { joiningShop } from '../../support/state-machine/scoped-services.js'
import { approved, stages, undoable } from '../../support/state-machine/required-rollouts.js'

export async function recordLevelFifteen(): Promise<string> {
  const harness = authorityHarness(14)
  const old = new Scene(harness, 'old')
  old.rules(rule('all', ['**']), rule('db', ['db/**']))
  old.set({ 'db.port': 1 }, { activate: 'manual' })
  approved(harness, { set: { '/sys/cluster/featureLevel': 15 } })
  // A change of another cluster still comes after the document was updated.
  const eu = euHarness()
  const proof = await proofOf(eu, eu.activated({ '/prod/followed': 1 }))
  for (const since of [0, 1000])
    approved(harness, { set: { [documentOfEu]: json(documentOf(eu, { since })) } })
  const { changeId } = harness.propose(bringFields({ eu, us: harness }, proof, { by: 'alice' }))
  if (harness.change(changeId).state !== 'OPEN') throw new Error('The change has not come.')
  for (const [at, { run }] of authorityStories.entries()) run(new Scene(harness, `new${at}`))
  const large = new Scene(harness, 'large')
  large.rules(rule('all', ['**'], undoable))
  harness.askRollback('alice', large.set(manySettings(420, 1, '')))
  addScopedService(new Scene(harness, 'scoped'))
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

/** Its key cannot propose. Of two open changes with its first values, only one takes effect without stages. */
function addScopedService(scene: Scene): void {
  const { harness } = scene
  const staged = { ...undoable, stages }
  scene.rules(rule('all', ['**'], staged), rule('db', ['shop-db/**'], staged))
  approved(harness, joiningShop(harness, { scope: [scene.at('shop/**')] }))
  harness.acknowledge('shop')
  harness.propose({ by: 'shop', set: scene.under({ 'shop/a': 1 }) })
  harness.propose({ by: 'alice', set: scene.under({ 'shop/db/port': 1 }) })
  const second = scene.set({ 'shop/b': 1 }, { activate: 'manual' })
  const first = scene.set({ 'shop/a': 1 })
  harness.activate('alice', second)
  if (harness.state(first) !== 'ACTIVE' || harness.state(second) === 'ACTIVE')
    throw new Error('Only the first values may skip the stages.')
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-15.ndjson', await recordLevelFifteen())
